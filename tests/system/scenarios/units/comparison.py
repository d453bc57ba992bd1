"""Treats several servers alike on a plain machine and on a pair, and collects the differences."""
import collections
import concurrent.futures
import contextlib

from harness.output import announce, say, show, typed
from harness.protect_steps import complaints
from tools import LabError, wait_for

# Some servers overwrite their environment with their title.
PROCESS = r"""grep -v 'pending signals' limits; grep -H . oom_score_adj
grep -E '^(Cap...|NoNewPrivs|Seccomp|Umask):' status; ps -o user=,group=,nice= ${PWD#/proc/}
[ $(readlink ns/mnt) = $(readlink /proc/1/ns/mnt) ] || echo has its own mounts
tr '\0' '\n' <environ | grep -aE '^[A-Z_]+=' | grep -avE '^(INVOCATION_ID|JOURNAL_STREAM|TRIGGER_\w*|[A-Z_]*PID|HAPROXY_\w*)='
"""
DESCRIPTION = r"""for unit; do echo $unit $(systemctl is-enabled $unit) $(systemctl is-active $unit); done
for unit in "$@" $(systemctl show -P ConsistsOf "$@" | grep -o '[^ ]*@[^ ]*'); do
  eval "$(systemctl show -p MainPID,ControlGroup,Restart $unit)"
  [ $MainPID != 0 ] || MainPID=$(pgrep --oldest --cgroup "${ControlGroup:-none}") || continue
  cd /proc/$MainPID || continue
  { echo Restart=$Restart; """ + PROCESS + """ } | sed "s/^/$unit: /"
done"""
# The packaged units start these servers through a shell or pg_ctlcluster, pass them sockets, and wait for their notice.
# A MariaDB replica takes its primary's time zone.
OF_DATABASE = "systemctl is-active $1; cd /proc/$(cat $2)/fd/.. && { " + PROCESS + """ } |
  grep -vE '^(NOTIFY_SOCKET|LISTEN_.*|_WSREP_.*|TZ|PWD|MEMORY_PRESSURE_WATCH)=' |
  if [ $1 = postgresql ]; then grep -v =; else cat; fi"""


def side_by_side(work, items):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(work, items))


def exit_code(machine, command):
    done = machine.run(["bash", "-c", f"cd /; export DEBIAN_FRONTEND=noninteractive; {command}"], check=False, timeout=900)
    typed(machine.name, command)
    show(f"{done.stdout}{done.stderr}[{done.returncode}]\n")
    return done.returncode


class Comparison:
    def __init__(self, pair, servers):
        self.pair, self.servers, self.title = pair, servers, "protect"
        self.plain = pair.add_machine("plain", 4, installed=(*pair.options.installed, *pair.options.on_alpha))
        self.plain.boot()
        self.addresses = {server: f"10.0.0.{101 + number}" for number, server in enumerate(servers)}
        self.differences = collections.defaultdict(list)
        self.owner = pair.alpha

    def differs(self, servers, how):
        for server in servers:
            say(f"DIFFERENCE: {server.name}, {self.title}: {how}")
            self.differences[server.name].append(self.title)

    def run(self, servers, command, *others, may_fail=False):
        """On the plain machine, the owner and the others."""
        codes = side_by_side(lambda machine: exit_code(machine, command), (self.plain, self.owner, *others))
        assert may_fail or codes[0] == 0, command
        is_extra = servers[0].pid_file and "reload" in command and codes == [3, 0]  # The packaged unit cannot reload.
        if len(set(codes)) > 1 and not is_extra:
            self.differs(servers, f"{command} exited with {codes}")

    def run_for_each(self, command):
        side_by_side(lambda each: self.run([each], f"f={each.settings} units='{each.units}'; {command}", may_fail=True),
                     self.servers)

    def compare(self, server):
        def describe(machine):
            script = OF_DATABASE if server.pid_file else DESCRIPTION
            words = f"{server.units} {server.pid_file}".split()
            return set(machine.run(["sh", "-c", script, "sh", *words], check=False).stdout.splitlines())

        def is_alike():
            if not server.answers_at(self.addresses[server]):
                raise LabError("the client gets no answer")
            alone, protected = describe(self.plain), describe(self.owner)
            if alone != protected:
                raise LabError(f"{sorted(protected - alone)[:5]} in place of {sorted(alone - protected)[:5]}")
            return True
        wait_for(f"{server.name} on the plain machine", lambda: server.answers_at(self.plain.address), 60, 0.5)
        try:
            wait_for("the same server", is_alike, 8 if self.differences.get(server.name) else 40, 2)
        except LabError as error:
            self.differs([server], error)
        standby = self.pair.other(self.owner)
        if standby.on() and not server.pid_file and server.answers_at(standby.address):
            self.differs([server], "the standby answers")

    @contextlib.contextmanager
    def act(self, title):
        self.title = title
        announce(title)
        yield
        side_by_side(self.compare, self.servers)

    def await_calm(self):
        try:
            wait_for("all to be well", lambda: not any(map(complaints, self.pair.both)), 15 if self.differences else 90, 2)
        except LabError:
            self.differs(self.servers, complaints(self.pair.alpha) | complaints(self.pair.beta))

    def judge(self):
        say(f"{len(self.servers) - len(self.differences)} of {len(self.servers)} servers are as on the plain machine.")
        assert not self.differences
