"""The pairs of the second axis. Each has one kind of server, and beside it a shared filesystem, copied files and another unit."""
import contextlib
import os
import pathlib
import signal

from harness.network import SERVICE
from harness.protect_steps import patiently
from harness.votes import QUORUM
from harness.year_servers import Mariadb, Postgres, Redis
from scenarios.matrix.clients import PORT, Client, request
from scenarios.matrix.sites import ACCOUNT, GROUP, Site
from tools import LabError, run, wait_for

PAGES, SHARED, SETTINGS, MARKS = "/srv/pages", "/srv/shared", "/etc/notes/settings", "/run/notes-marks"
NEIGHBOUR = "[Service]\nType=exec\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
# A file in MARKS changes the server's behaviour on that node. SIGUSR1 makes it hang, so that only SIGKILL ends it.
SERVER = f"""#!/usr/bin/python3 -B
import os, signal, socketserver, sys, time, uuid
sys.path.append("/usr/lib/notes")
import notes_library
def hang(*_):
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    time.sleep(1e6)
def work_while(mark):
    while os.path.exists("{MARKS}/" + mark):
        end = time.process_time() + 0.02
        while time.process_time() < end:
            pass
        time.sleep(0.15)
def store(number):
    with open(os.environ["STATE_DIRECTORY"] + "/notes", "a+") as file:
        if number == "all":
            file.seek(0)
            return file.read()
        if number != "0":
            file.write(f"<{{number}}>")
            file.flush()
            os.fsync(file.fileno())
        return instance
class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        if words := self.request.recv(4096).decode().split():
            work_while("overloaded")
            is_rejected = os.path.exists("{MARKS}/rejects-writes")
            status, body = ("500 Error", "") if is_rejected else ("200 OK", store(words[1].split("/")[-1] or "0") + ".")
            self.request.sendall(f"HTTP/1.0 {{status}}\\r\\nContent-Length: {{len(body)}}\\r\\n\\r\\n{{body}}".encode())
class Server(socketserver.TCPServer):
    allow_reuse_address, request_queue_size = True, 512
    def handle_error(self, *_):
        pass
signal.signal(signal.SIGUSR1, hang)
instance = uuid.uuid4().hex
exec(open("{SETTINGS}").read())
work_while("recovering")
if os.path.exists("{MARKS}/needs-space"):
    with open(open("{MARKS}/needs-space").read(), "wb") as file:
        os.posix_fallocate(file.fileno(), 0, 1 << 20)
Server(("", {PORT}), Handler).serve_forever()
"""


class ServiceSite(Site):
    """`unit` is what an administrator types, `cgroup` has the server's processes, and it cannot start without `library`."""
    options = {"storage": "shared-disk"}
    unit = cgroup = library = ""
    is_replicated = False
    parts = 4  # So many pairs share its cells.

    def build(self):
        pair, self.version = self.pair, 1
        pair.install_and_boot()
        for node in pair.both:
            node.write("/etc/systemd/system/neighbour.service", NEIGHBOUR)
            node.sh(f"mkdir {PAGES} {SHARED} {MARKS}; systemctl daemon-reload")
            self.install_library(node)
        options, client = self.install_server()
        pair.flush()
        pair.alpha.clusterctl(f"setup --peer {pair.beta.address} --address {SERVICE} --quorum-disk {QUORUM} --group {GROUP} "
                              f"--timing {self.permit_s}s --no-test --yes {options}")
        xml = self.with_checks(pair.alpha.clusterctl("show config")).replace("</group>", f"""
            <filesystem name="shared" device="{pair.unused_disks[0]}" mount="{SHARED}" type="ext4" protection="permit">
              <health type="disk" path="{SHARED}"/>
            </filesystem>
            <files name="pages" path="{PAGES}"/> <service name="neighbour" unit="neighbour.service"/> </group>""")
        pair.alpha.clusterctl("apply --yes -", input=xml)
        wait_for("the end of the probations",
                 lambda: not any("probation" in each for each in pair.alpha.group(GROUP)["resources"]), 120, 1)
        return [client]

    def install_server(self):
        """Returns the options with which `setup` adopts it, and its client."""
        raise NotImplementedError

    def with_checks(self, xml):
        return xml

    def install_library(self, node):
        node.write("/root/library/usr/lib/notes/notes_library.py", f"VERSION = {self.version}\n")
        node.write("/root/library/DEBIAN/control", f"Package: notes-library\nVersion: {self.version}\nArchitecture: all\n"
                                                   "Maintainer: A <a@example.org>\nDescription: notes\n")
        node.sh("dpkg-deb --build library; dpkg --no-triggers --force-unsafe-io --install library.deb")

    def owner(self):
        return self.pair[patiently("the owner", lambda: self.pair.alpha.group(GROUP)["owner"])]

    def processes(self, node):
        """The server's, by this machine's numbers."""
        for path in pathlib.Path(node.payload()).glob(f"*.slice/{self.cgroup}/cgroup.procs"):
            with contextlib.suppress(OSError):
                return list(map(int, path.read_text().split()))
        return []

    def main_process(self, node):
        pids = self.processes(node)
        for pid in pids:
            with contextlib.suppress(OSError):
                if int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1]) not in pids:
                    return pid
        return None

    def send(self, node, number):
        for pid in self.processes(node):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def crash(self, node):
        self.send(node, signal.SIGKILL)

    def restart(self, node):
        """It does not wait, because the start may fail."""
        node.systemctl("restart", "--no-block", self.unit)

    def repair_copy(self):
        """The command that a person must give after damage."""


class UnitSite(ServiceSite):
    """The standby is outdated by its full disk."""
    options = ServiceSite.options | {"release": "bare", "installed": ("python3",), "alike": True}
    unit, cgroup, library = "notes", "notes.service", "/usr/lib/notes/notes_library.py"
    restart_setting = ""

    def install_server(self):
        alpha = self.pair.alpha
        alpha.write("/opt/notes/server", SERVER, 0o755)
        alpha.write(SETTINGS, "workers = 1\n")
        alpha.write("/etc/systemd/system/notes.service", f"[Service]\nExecStart=/opt/notes/server\n{ACCOUNT}\n"
                                                         f"{self.restart_setting}\n[Install]\nWantedBy=multi-user.target\n")
        alpha.sh("useradd --system notes; systemctl enable --now notes")
        patiently("the application", lambda: request("files/0", alpha.address))
        return "--protect notes --storage copy --with /etc/notes", Client("files", may_lose_s=30)

    def with_checks(self, xml):
        """Only a check in the server's protocol can see that it rejects writes."""
        assert "</service>" in xml
        return xml.replace("</service>", f'<health type="http" url="http://127.0.0.1:{PORT}/files/0"/></service>')

    def hang(self, node):
        self.send(node, signal.SIGUSR1)

    def wake(self, node):
        """Its hang ends only with the process."""

    @contextlib.contextmanager
    def marked(self, name, nodes, text=""):
        for node in nodes:
            node.sh(f"printf '{text}' >{MARKS}/{name}")
        yield
        for node in nodes:
            node.sh(f"rm {MARKS}/{name}")

    def rejecting_writes(self, nodes):
        return self.marked("rejects-writes", nodes)


class RestartingUnitSite(UnitSite):
    restart_setting = "Restart=always"


class DatabaseClient(Client):
    """It keeps its connection, as an application does. Redis, which alone may lose writes, also loses them when it is killed."""
    loses_in = (*Client.loses_in, "restarted")

    def __init__(self, site, may_lose_s):
        super().__init__("rows", may_lose_s)
        self.site, self.connection, self.server = site, None, ""

    def write(self, number):
        try:
            if not self.connection:
                self.connection = self.site.database.connect()
                self.server = self.site.instance(self.connection)
            self.site.store(self.connection, number)
        except self.site.database.errors as error:
            with contextlib.suppress(AttributeError, *self.site.database.errors):
                self.connection.close()
            self.connection = None
            raise LabError(str(error)) from error
        return self.server

    def read(self):
        return set(map(int, self.site.database.query(self.site.database.ledger_query, self.site.owner()).split()))


class DatabaseSite(ServiceSite):
    cgroup, is_replicated = "clusterd-server-*.service", True
    kind, may_lose_s, parts = None, 0, 2

    def install_server(self):
        database = self.database = self.kind(self.pair, True)
        database.put_into_production()
        self.prepare()
        self.unit, database.alone_on = database.unit, None
        return f"--database {database.kind}", DatabaseClient(self, self.may_lose_s)

    def prepare(self):
        """Adds to the stand-alone server's data."""

    def hang(self, node):
        self.send(node, signal.SIGSTOP)

    def wake(self, node):
        self.send(node, signal.SIGCONT)

    def repair_copy(self):
        owner = self.owner()
        resource = next(each for each in owner.group(GROUP)["resources"] if "replication" in each)
        for copy in resource["replication"]["copies"]:
            if copy.get("kept"):
                owner.clusterctl("copy", "discard", resource["name"], "--node", copy["node"], input=resource["name"] + "\n",
                                 code=None)


class SqlSite(DatabaseSite):
    """Each insert reads the table "rates". Nothing writes to it, so no log can repair its damaged page."""

    def prepare(self):
        self.database.query("CREATE TABLE rates (n int PRIMARY KEY, rate int); INSERT INTO rates VALUES (1, 1);"
                            "GRANT ALL ON rates TO shop")

    def instance(self, _connection):
        return ""

    def store(self, connection, number):
        with connection.cursor() as cursor:
            if cursor.execute("INSERT INTO ledger SELECT %s * rate FROM rates", [number]) == 0:
                raise LabError("the table 'rates' is empty")

    @contextlib.contextmanager
    def rejecting_writes(self, nodes):
        """The restarts empty the server's cache. A copy that has been given up stays damaged."""
        path, offset = self.page_of_rates()
        pages = {}
        for node in nodes:
            with open(node.root + path, "r+b") as file:
                pages[node] = os.pread(file.fileno(), 4096, offset)
                os.pwrite(file.fileno(), b"\xa5" * 4096, offset)
        self.restart(nodes[0])
        yield
        owner = self.owner()
        for node in nodes if owner in nodes else ():
            with contextlib.suppress(FileNotFoundError), open(node.root + path, "r+b") as file:
                os.pwrite(file.fileno(), pages[node], offset)
            self.restart(node)


class PostgresSite(SqlSite):
    kind, library = Postgres, "/usr/lib/*/libxml2.so.2"

    def page_of_rates(self):
        name = self.database.query("VACUUM FREEZE rates; CHECKPOINT; SELECT pg_relation_filepath('rates')", self.owner())
        return f"{self.database.data}/{name}", 0


class MariadbSite(SqlSite):
    kind, library = Mariadb, "/usr/lib/*/liburing.so.2"

    def page_of_rates(self):
        return f"{self.database.data}/shop/rates.ibd", 3 << 14


class RedisSite(DatabaseSite):
    kind, library, may_lose_s = Redis, "/usr/lib/*/liblzf.so.1", 3

    def instance(self, connection):
        return connection.info("server")["run_id"]

    def store(self, connection, number):
        connection.sadd("ledger", number)

    @contextlib.contextmanager
    def rejecting_writes(self, nodes):
        """Its snapshot cannot be replaced. The attribute is set below the machine's overlay."""
        snapshots = [f"{node.disk.filesystem}/up{self.database.data}/dump.rdb" for node in nodes]
        for node, snapshot in zip(nodes, snapshots):
            self.database.query("SAVE", node)
            run(["chattr", "+i", snapshot])
            self.database.query("BGSAVE", node)
        yield
        run(["chattr", "-i", *snapshots])
        for node in nodes:
            node.run([*self.database.client, "BGSAVE"], check=False)  # The server may be down.


SERVICE_SITES = {"unit": UnitSite, "restarting-unit": RestartingUnitSite, "postgres": PostgresSite, "mariadb": MariadbSite,
                 "redis": RedisSite}
