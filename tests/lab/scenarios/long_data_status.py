"""What the commands say about a group with <data storage="copy">."""
import os
import signal

from copied_data.pair import COPIES, GROUP, LIMIT_S, StoresPair
from runner import scenario
from scenarios.data_copies import PairWithRedis
from tools import signal_process
from var_lib import inside


def says(run, node, command, code=0, has="", lacks="DRBD", **options):
    done = node.ctl(*command.split(), timeout=4 * LIMIT_S, **options)
    text = done.stdout + done.stderr
    print(f"{node.name}$ clusterctl {command}\n{text}", flush=True)
    run.expect(done.returncode == code and has in text and not (lacks and lacks in text),
               f"'{command}' ended with {done.returncode} instead of {code}, lacks '{has}', or says '{lacks}'")


def shows(pair, node, text):
    pair.wait(f"{node.name} to show '{text}'", lambda: text in node.ctl("status").stdout, every=0.5)


@scenario(daemons=False)
def commands_know_a_copied_directory(run):
    """Both nodes show the promise, the age and the space. The other commands work, and a filling disk is reported in time."""
    with StoresPair(run, max_loss_s=60) as pair:
        for node in pair.nodes:
            shows(pair, node, " free")
            says(run, node, "status", has="the copy on beta is")
        says(run, run.beta, "status mail", has="a move loses nothing")
        says(run, run.beta, "metrics", has="clusterd_data_standby_age_seconds{")
        says(run, run.beta, "check-standby")
        says(run, run.beta, "check-standby --trial")
        says(run, run.alpha, f"plan move {GROUP}")
        says(run, run.alpha, "copy verify mail", has="are equal")
        says(run, run.alpha, "copy rebuild mail", code=5, has="is a data directory")
        says(run, run.alpha, "mirror accept-loss mail", code=5, has="no data loss to accept")
        says(run, run.alpha, f"drill {GROUP} --yes")
        pair.settle(run.alpha)
        pair.check()
        space = os.statvfs(inside(run.beta, COPIES))
        with open(inside(run.beta, "/var/lib/filler"), "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, (space.f_bavail - space.f_blocks // 12) * space.f_frsize)
        shows(pair, run.alpha, "on beta, which holds the copies of <data>, is nearly full")
        says(run, run.alpha, "status", lacks="all well")
        inside(run.beta, "/var/lib/filler").unlink()
        shows(pair, run.alpha, "all well")


@scenario(daemons=False)
def divided_data_names_its_ways_out(run):
    """Only alpha has the newest files, and only beta has the database. The operator gives up the files."""
    with PairWithRedis(run) as pair:
        pair.store_key(run.alpha, 1)
        run.beta.data_disk.fill()
        pair.wait("beta's files to be marked", lambda: len(pair.marks(run.alpha)) == 3)
        says(run, run.beta, "status", has="the copy on beta has been outdated")
        says(run, run.beta, "check-standby", code=1, has="is outdated")
        says(run, run.beta, "copy accept-loss mail", code=5, has="no data needs to be lost")
        for server in run.alpha.processes("redis-server", "redis-check-rdb"):
            signal_process(server.pid, signal.SIGKILL)
        shows(pair, run.beta, "copy on alpha: not current, read-only")
        says(run, run.beta, "status", has="--node alpha")
        says(run, run.beta, f"why {GROUP}", has="cannot run on either node")
        says(run, run.beta, "copy accept-loss db --node alpha", code=5, has="you did not type", input="no\n")
        says(run, run.beta, "mirror accept-loss mail", has="ldap, mail", input="mail\n")
        run.beta.data_disk.free()
        pair.settle(run.beta)
        run.expect(sorted(pair.ask_redis(run.beta, pair.redis.keys)) == [1], "Redis has lost a confirmed key")
