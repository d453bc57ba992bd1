"""A witness that is off, restored or full (docs/reference/third-vote.md)."""
import json
import os
import time

import config
from runner import scenario
from tools import boot_ms, wait_for
from vote_checks import back_up, fill, restore, screen, serve_from_small_disk, takes_over, wait_for_text
from witness_faults import wait_until_usable
from witness_servers import Etcd, OwnWitness

WITH_WITNESS = {"disk": "none", "fresh": True, **config.PATIENT}


def start_with(run, vote):
    run.start_both()
    wait_until_usable(run)
    return vote


def split(run):
    run.lab.cut()
    wait_for("alpha to go on alone", lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")


def standby_boots_first(run):
    """beta lacks alpha's last decisions, and so does the witness."""
    run.beta.power_on()
    wait_for("beta to judge the witness", lambda: run.permit(run.beta) == "alone" or "older state" in screen(run.beta), every=0.3)
    wait_for("beta's start to be over", lambda: "has just started" not in screen(run.beta), every=0.5)
    run.step(screen(run.beta))
    run.expect(run.permit(run.beta) == "none", "the restored witness has voted")
    run.lab.heal()
    run.alpha.power_on()
    run.settled()
    wait_until_usable(run)


@scenario(**WITH_WITNESS)
def witness_off_and_standby_stopped(run):
    """The witness stops responding, and the standby is stopped at once. The owner keeps serving."""
    witness = start_with(run, OwnWitness(run.lab))
    with run.watching(interval_ms=20) as probe:
        witness.most_important().freeze()
        run.beta.terminate()
        probe.hold(4)
        run.judge(probe, lost=0, only_by="alpha")
    witness.repair()
    run.beta.start()


@scenario(**WITH_WITNESS)
def witness_off_and_back(run):
    """While the witness is off, the standby restarts and the owner loses power. The standby takes over when the witness returns."""
    witness = start_with(run, OwnWitness(run.lab))
    witness.most_important().kill()
    wait_for_text(run.alpha, "can't be used")
    run.beta.terminate()
    run.beta.start()
    run.settled("alpha")
    time.sleep(1)  # The moment of the power cut is part of the fault.
    with run.watching(interval_ms=20) as probe:
        run.alpha.power_cut()
        when = boot_ms()
        witness.repair()
        probe.wait_served(by="beta", since=when, limit=20)
    run.alpha.power_on()


@scenario(**WITH_WITNESS)
def witness_restored_while_joined(run):
    """A joined pair accepts a restored witness, and the standby can then take over."""
    witness = start_with(run, OwnWitness(run.lab))
    back_up(run, witness)
    split(run)
    run.lab.heal()
    run.settled("alpha")
    witness.most_important().kill()
    for node in (run.alpha, run.beta):
        wait_for_text(node, "can't be used")
    restore(run, witness, keep_times=True)
    wait_until_usable(run)
    takes_over(run)


@scenario(**WITH_WITNESS)
def witness_restored_from_snapshot(run):
    """Both nodes lose power during a split, and the witness is set back. The standby remembers newer slots, and waits."""
    witness = start_with(run, OwnWitness(run.lab))
    back_up(run, witness)
    split(run)
    run.alpha.power_cut()
    run.beta.power_cut()
    restore(run, witness, keep_times=False)
    standby_boots_first(run)


@scenario(**WITH_WITNESS)
def witness_restored_from_backup(run):
    """The standby has never seen what the restored witness has lost. The witness reports the restore, and the standby waits."""
    witness = start_with(run, OwnWitness(run.lab))
    back_up(run, witness)
    run.beta.power_cut()
    wait_for("alpha to go on alone", lambda: run.permit(run.alpha) == "alone")
    run.alpha.power_cut()
    restore(run, witness, keep_times=True)
    standby_boots_first(run)


@scenario(**WITH_WITNESS)
def etcd_out_of_space(run):
    """etcd raises its alarm for a full database. Both nodes notice that unasked, and recover when the alarm is cleared."""
    etcd = start_with(run, Etcd(run.lab))

    def alarm(action):
        request = json.dumps({"action": action, "memberID": "1", "alarm": "NOSPACE"})
        run.lab.client.run(["curl", "-sf", "--cacert", etcd.certificate, "--cert", etcd.certificate, "--key", etcd.key,
                            "-d", request, etcd.urls[0] + "/v3/maintenance/alarm"])
    alarm("ACTIVATE")
    for node in (run.alpha, run.beta):
        wait_for_text(node, "read but not written")
    run.step(screen(run.beta))
    alarm("DEACTIVATE")
    wait_until_usable(run)


@scenario(older=True, **WITH_WITNESS)
def older_witness_full_disk(run):
    """The disk of an older witness is full. It still votes."""
    filler = serve_from_small_disk(run, OwnWitness(run.lab), os.path.join(run.older, "clusterctl"))
    run.start_both()
    wait_until_usable(run)
    fill(run, filler)
    wait_until_usable(run)
    takes_over(run)
