"""An application in a Debian package, whose second version migrates its data. It uses SQLite, PostgreSQL or MariaDB."""
import base64
import hashlib
import pathlib
import tempfile

from harness.application import Application, fetch
from tools import run

SERVER = """#!/usr/bin/python3
import http.server, os, socketserver, subprocess, time
def sql(text):
    return subprocess.run(["/etc/notes/sql"], input=text, text=True, stdout=subprocess.PIPE, check=True).stdout
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/crash":
            os._exit(1)
        if os.path.exists("/var/lib/notes/delay"):
            time.sleep(float(open("/var/lib/notes/delay").read()))
        if self.path != "/":
            sql(f"insert into TABLE values ('{self.path[1:]}');")
        body = sql("select * from TABLE order by 1;") + open("/var/lib/notes/migrations").read()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 128
socketserver.TCPServer(("", 8080), Handler).serve_forever()
"""
UNIT = """[Service]
User=notes
StateDirectory=notes
ExecStartPre=/bin/sh -c '! test -e /var/lib/notes/slow-start || sleep 3'
ExecStart=/usr/sbin/notesd
Restart=always
[Install]
WantedBy=multi-user.target
"""
# Like those of debhelper, the scripts do not start a unit that is disabled.
PREINST = '#!/bin/sh -e\n[ "$1" != upgrade ] || deb-systemd-invoke stop notes.service\n'
POSTINST = """#!/bin/sh -e
id notes || useradd --system notes
install -d -o notes -g notes /var/lib/notes
touch /var/lib/notes/migrations
systemctl daemon-reload
if [ -n "$2" ]; then
  [ ! -e /etc/fail-migration ]
  echo 'alter table words{before} rename to words{version};' | runuser -u notes /etc/notes/sql
  echo migrated to {version} >>/var/lib/notes/migrations
  deb-systemd-invoke start notes.service
else
  runuser -u notes sqlite3 /var/lib/notes/notes.db 'create table words{version} (word text)'
fi
"""


def publish(machines, version):
    """Offers that version in a repository on each machine."""
    tree = pathlib.Path(tempfile.mkdtemp(dir=machines[0].pair.base), "notes")
    control = f"Package: notes\nVersion: {version}\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: notes\n"
    control += "Depends: python3, sqlite3\n"
    files = {"DEBIAN/control": control, "DEBIAN/preinst": PREINST, "lib/systemd/system/notes.service": UNIT,
             "DEBIAN/postinst": POSTINST.format(before=version - 1, version=version),
             "usr/sbin/notesd": SERVER.replace("TABLE", f"words{version}")}
    for name, text in files.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
        (tree / name).chmod(0o755 if text.startswith("#!") else 0o644)
    package = tree.with_suffix(".deb")
    run(["dpkg-deb", "--build", tree, package])
    data = package.read_bytes()
    for machine in machines:
        machine.write("/srv/packages/Packages",
                      f"{control}Filename: ./notes.deb\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n")
        machine.write("/etc/apt/sources.list.d/notes.list", "deb [trusted=yes] file:/srv/packages ./\n")
        machine.write("/srv/packages/notes.txt", base64.b64encode(data).decode())
        machine.sh("base64 -d /srv/packages/notes.txt >/srv/packages/notes.deb")


class Notes(Application):
    packages, units = ("python3", "sqlite3"), ("notes",)
    client, creation = "sqlite3 -bail /var/lib/notes/notes.db", "true"
    options = ("--with", "/etc/notes")

    def configure(self):
        publish(self.pair.both, 1)
        self.alpha.write("/etc/notes/sql", f"#!/bin/sh\ncd /; exec {self.client}\n", 0o755)
        self.alpha.sh(f"apt-get update; apt-get install -y notes; {self.creation}\n"
                      "echo 'create table if not exists words1 (word text);' | runuser -u notes /etc/notes/sql\n"
                      "systemctl enable --now notes")

    def write(self, word):
        fetch(self.address + ":8080", "/" + word, timeout=15)

    def read(self):
        return fetch(self.address + ":8080", "/", timeout=15)


# apt is too slow under emulation.
ON_A_MIRROR = {"release": "bare", "installed": Notes.packages, "machines": "uml", "storage": "mirror", "short_timers": False}


class NotesOnPostgres(Notes):
    packages, units = (*Notes.packages, "postgresql"), ("notes", "postgresql")
    client = "psql -qAt -v ON_ERROR_STOP=1 -h /run/postgresql notes"
    creation = ("systemctl start postgresql; cd /\n"
                "runuser -u postgres -- psql -c 'create user notes' -c 'create database notes owner notes'")


class NotesOnMariaDb(Notes):
    packages, units = (*Notes.packages, "mariadb-server"), ("notes", "mariadb")
    available = ("mariadb-backup",)
    client = "mariadb -N notes"
    creation = ("systemctl enable --now mariadb\n"
                "mariadb -e 'create database notes; grant all on notes.* to notes@localhost identified via unix_socket'")
