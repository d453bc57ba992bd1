"""OpenLDAP's slapd with the mdb back end, which writes its sparse database file through mmap. It listens on a private socket."""
import collections
import ctypes
import pathlib
import resource
import signal
import subprocess
import tempfile
import time
import urllib.parse

from stores.ldap_client import ALREADY_EXISTS, LdapClient, LdapError
from stores.model import NEW, REMOVED, Damage, body

BASE = "cn=items"
PR_SET_PDEATHSIG = 1
# The object identifiers are from the range for examples (RFC 5612).
CONFIGURATION = """{module}
attributetype (1.3.6.1.4.1.32473.1 NAME 'stage' EQUALITY caseExactMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15)
attributetype (1.3.6.1.4.1.32473.2 NAME 'body' SYNTAX 1.3.6.1.4.1.1466.115.121.1.15)
objectclass (1.3.6.1.4.1.32473.3 NAME 'item' SUP top STRUCTURAL MUST cn MAY (stage $ body))
threads 2
loglevel 0
database mdb
suffix {base}
rootdn {base}
rootpw test
directory "{directory}"
maxsize 67108864
envflags writemap
index objectClass,stage eq
"""


def as_child():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))  # slapd allocates memory for each possible connection.


def output_of(*command, stdout=subprocess.PIPE):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise Damage(f"{command[0]} exits with {done.returncode}: {done.stderr.decode(errors='replace').strip()}")
    return done.stdout


class LdapStore:
    def __init__(self, directory):
        self.directory, self.client = directory, None
        self.scratch = tempfile.TemporaryDirectory(prefix="slapd-")
        self.configuration, socket = (pathlib.Path(self.scratch.name, name) for name in ("slapd.conf", "socket"))
        module = "moduleload back_mdb" if pathlib.Path("/usr/lib/ldap/back_mdb.so").exists() else ""
        self.configuration.write_text(CONFIGURATION.format(module=module, base=BASE, directory=directory))
        url = "ldapi://" + urllib.parse.quote(str(socket), safe="")
        self.server = subprocess.Popen(["/usr/sbin/slapd", "-d", "0", "-f", self.configuration, "-h", url], preexec_fn=as_child)
        try:
            self._connect(socket)
        except BaseException:
            self.close()
            raise

    def _connect(self, socket):
        while not self.client:
            if self.server.poll() is not None:
                raise Damage(f"slapd exits with {self.server.returncode} at its start")
            try:
                self.client = LdapClient(socket)
            except (FileNotFoundError, ConnectionRefusedError):
                time.sleep(0.02)
        self.client.bind(BASE, "test")
        try:
            self.client.add(BASE, objectClass="item", cn="items")
        except LdapError as error:
            if error.code != ALREADY_EXISTS:
                raise

    def close(self):
        self.server.terminate()
        self.server.wait()
        self.scratch.cleanup()
        if self.client:
            self.client.close()

    def write(self, run, item, stage):
        name = f"cn={run}-{item},{BASE}"
        if stage == NEW:
            self.client.add(name, objectClass="item", cn=f"{run}-{item}", stage=stage, body=body(run, item, stage))
        elif stage == REMOVED:
            self.client.delete(name)
        else:
            self.client.replace(name, stage=stage, body=body(run, item, stage))

    def items(self):
        """Checks the store, and yields the run, the number and the stage of each item."""
        # A compacting copy visits every page of every tree, and fails unless all other pages are in the list of free pages.
        output_of("mdb_copy", "-c", self.directory, stdout=subprocess.DEVNULL)
        dump = output_of("/usr/sbin/slapcat", "-f", self.configuration, "-o", "ldif-wrap=no").decode()
        stages = collections.Counter()
        for text in dump.strip().split("\n\n")[1:]:
            entry = dict(line.split(": ", 1) for line in text.splitlines())
            run, item = map(int, entry["cn"].split("-"))
            if entry["body"].encode() != body(run, item, entry["stage"]):
                raise Damage(f"item {item} of run {run} has the wrong body")
            stages[entry["stage"]] += 1
            yield run, item, entry["stage"]
        for stage, count in stages.items():
            if (indexed := self.client.count(BASE, "stage", stage)) != count:
                raise Damage(f"the index has {indexed} items that are {stage}, but the database has {count}")
