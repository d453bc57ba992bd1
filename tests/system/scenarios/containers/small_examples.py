"""The examples of examples.py that have no fault of their own to play. Each is started, moved and rebooted.

A container has no SCSI disk, DRBD or power switch. The examples that need one say what stands in for it.
"""
import os
import re
import uuid

from harness.exampleclients import http, postgres, redis
from harness.network import SERVICE
from harness.protect_steps import await_all_well
from harness.votes import QUORUM
from scenarios.containers.fileserver import INCLUDE
from tools import run


def enable(node, *units):
    run(["systemctl", "--root", node.root, "enable", "-q", *units])


def smb(share):
    def question():
        return run(["smbclient", "-N", "-t", "1", f"//{SERVICE}/{share}", "-c", "ls"], check=False).returncode == 0
    question.every = 0.5  # Each one starts two processes.
    return question


def start_samba_at_boot(node):
    with open(node.root + "/etc/samba/smb.conf") as file:
        debian = file.read()
    node.write("/etc/samba/smb.conf", debian.replace("[global]\n", f"[global]\n   include = {INCLUDE}\n", 1))
    enable(node, "smbd.service")


class Example:
    group, content, main = "web", None, None

    def prepare(self, pair, node):
        pass


class Minimal(Example):
    group = "try"
    question = staticmethod(lambda: True)  # It has no clients.

    def adapt(self, text):
        return text.replace("/var/tmp/clusterd-quorum", QUORUM)


class Web(Example):
    question = http(SERVICE, 80, "/", "says hello")
    listen = "listen 80;"

    def prepare(self, pair, node):
        os.unlink(node.root + "/etc/nginx/sites-enabled/default")
        node.write("/etc/nginx/conf.d/example.conf",
                   f'server {{ {self.listen} location / {{ return 200 "{node.name} says hello\\n"; }}'
                   " location = /download { alias /bin/bash; limit_rate 1k; } }\n")


class First(Web):
    main = ("nginx.service", "web-server")


class Ipv6(Web):
    listen = "listen 80; listen [::]:8080;"

    def prepare(self, pair, node):
        super().prepare(pair, node)
        node.write("/etc/systemd/network/10-eth0.network.d/ipv6.conf", "[Network]\nLinkLocalAddressing=ipv6\n"
                   f"Address=fd00:50::{node.number}/64\nAddress=fd00:10::{node.number}/64\n")


class Groups(Example):
    """Python's web server stands in for the shop's own."""
    group = "db"
    question = redis("10.0.0.110")

    def prepare(self, pair, node):
        run(["useradd", "--root", node.root, "--system", "shop"])
        node.write("/etc/redis/shop.conf", 'protected-mode no\nsave ""\n')
        node.write("/opt/shop/bin/server",
                   '#!/bin/sh\nexec /usr/bin/python3 -m http.server -d /opt/shop -b "${2%:*}" "${2#*:}"\n', 0o755)
        node.write("/opt/shop/bin/cache", flag_script("warm", "drop"), 0o755)
        for name, port in (("front", 8081), ("rear", 8082)):
            node.write(f"/etc/haproxy/{name}.cfg", f"frontend {name}\n  mode http\n  timeout client 5s\n  bind :{port}\n")


def flag_script(start, stop):
    return f"#!/bin/sh\ncase $1 in {start}) touch /run/flag ;; {stop}) rm -f /run/flag ;; *) test -e /run/flag || exit 3 ;; esac\n"


class TwoGroups(Example):
    group = "cache"
    question = redis("10.0.0.101")

    def prepare(self, pair, node):
        key, certificate = (os.path.join(pair.base, name) for name in ("reports.key", "reports.pem"))
        if not os.path.exists(key):
            run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=reports.example.org", "-addext",
                 "subjectAltName=DNS:reports.example.org", "-keyout", key, "-out", certificate])
        run(["cp", key, node.root + "/etc/ssl/reports.key"])
        run(["cp", certificate, node.root + "/etc/ssl/office-ca.pem"])
        node.write("/etc/nginx/conf.d/reports.conf", "server { listen 443 ssl; ssl_certificate /etc/ssl/office-ca.pem;"
                   ' ssl_certificate_key /etc/ssl/reports.key; return 200 "ready"; }\n')
        enable(node, "nginx.service")
        node.write("/etc/clusterd/secrets/cache.env", "EXAMPLE=1\n", 0o600)
        node.write("/etc/clusterd/secrets/reports.headers", "X-Example: 1\n", 0o600)
        node.write("/usr/lib/nagios/plugins/check_load", "#!/bin/sh\necho OK\n", 0o755)
        node.write("/opt/reports/ctl", flag_script("start", "stop"), 0o755)


class FileServer(Example):
    group, content = "files", "/srv/files"
    question = staticmethod(smb("pictures"))

    def fill(self, folder):
        for name in ("docs", "pictures"):
            os.makedirs(os.path.join(folder, name))

    def prepare(self, pair, node):
        start_samba_at_boot(node)
        with open(node.root + "/etc/samba/smb.conf", "a") as file:
            file.write("[global]\nnetbios name = OFFICE\n")
        run(["groupadd", "--root", node.root, "--gid", "2000", "office"])

    def after(self, pair):
        await_all_well(pair)


class Mirror(Example):
    """A shared disk stands in for DRBD, and a quorum disk for the witness. scenarios/kernels runs DRBD itself."""
    group, content = "files", "/srv/files"
    question = staticmethod(smb("files-share"))

    def adapt(self, text):
        text = re.sub(r'<quorum url="[^"]*"', f'<quorum disk="{QUORUM}"', text)
        text = text.replace('<mirror name="files-disk" drbd="r0"/>', '<disk name="files-disk" device="/dev/data"/>')
        text = text.replace('"/dev/drbd0"', '"/dev/data" protection="permit"')
        return text.replace('protocol="smb"', 'protocol="smb" guest="yes"')

    def fill(self, folder):
        pass

    def prepare(self, pair, node):
        start_samba_at_boot(node)


class Disk(Example):
    """The permit stands in for the reservation. scenarios/kernels reserves a real SCSI disk."""
    group, content = "db", "/srv/db"
    question = postgres("10.0.0.101")
    main = ("postgresql@15-main.service", "db-server")

    def with_own_uuid(self, text):
        """One kernel mounts only one XFS with a UUID, and examples run side by side."""
        self.uuid = str(uuid.uuid4())
        return text.replace("0fc63daf-8483-4772-8e79-3d69d8477de4", self.uuid)

    def adapt(self, text):
        text = self.with_own_uuid(text)
        return text.replace(' protection="reservation"', "").replace('type="xfs"', 'type="xfs" protection="permit"')

    def fill(self, folder):
        run(["install", "-d", "-o", "postgres", "-m", "700", f"{folder}/main"])
        as_postgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"]
        run([*as_postgres, "/usr/lib/postgresql/15/bin/initdb", "-D", f"{folder}/main", "-A", "trust", "--no-sync"])
        run([*as_postgres, "/usr/lib/postgresql/15/bin/postgres", "--single", "-D", f"{folder}/main", "postgres"],
            input="CREATE ROLE clusterd LOGIN\n")

    def format(self, content, image):
        run(["mkfs.xfs", "-q", "-m", f"uuid={self.uuid}", image])
        mounted = image + ".mounted"
        os.mkdir(mounted)
        run(["mount", "-o", "loop", image, mounted])
        try:
            run(["cp", "-a", content + "/.", mounted])
        finally:
            run(["umount", mounted])

    def prepare(self, pair, node):
        settings = "/etc/postgresql/15/main"
        node.write(f"{settings}/conf.d/example.conf", "listen_addresses = '*'\n")
        run(["sed", "-i", "s|^data_directory.*|data_directory = '/srv/db/main'|", f"{node.root}{settings}/postgresql.conf"])
        node.write(f"{settings}/start.conf", "manual\n")
        node.write(f"{settings}/pg_hba.conf", "local all all trust\nhost all all 10.0.0.0/24 trust\n")


class Fenced(Disk):
    """A script that reports the power as on stands in for both fence agents."""
    no_power_cut = "not played: the lab's scenarios switch nodes off"

    def adapt(self, text):
        return self.with_own_uuid(text)

    def prepare(self, pair, node):
        super().prepare(pair, node)
        node.write("/etc/clusterd/secrets/ipmi", "example\n", 0o600)
        for agent in ("fence_ipmilan", "fence_apc_snmp"):
            node.write(f"/usr/sbin/{agent}", "#!/bin/sh\ncat >/dev/null\n", 0o755)


EXAMPLES = {"minimal": Minimal, "first": First, "web": Web, "ipv6": Ipv6, "groups": Groups, "two-groups": TwoGroups,
            "file-server": FileServer, "mirror": Mirror, "disk": Disk, "fenced": Fenced}
