"""An office's administrator changes Unix accounts on the owner of a Samba server. It replaces beta, so it runs alone:
tests/system/protect --from tests/system/scenarios/protect/accounts.py --until protect"""
import json

from harness.application import Application, shell
from harness.probe import expect
from harness.protect_steps import INSTALL, announce, clusterctl, move, patiently, settle
from tools import wait_for

SHARES = "".join(f"[{name}]\n  path = /srv/shares/{name}\n  read only = no\n  valid users = @{name}\n"
                 for name in ("office", "sales"))
FREE_IDS = "printf 'FIRST_UID=2000\\nFIRST_GID=2000\\n' >> /etc/adduser.conf"


def hire(name, group="office"):
    return (f"adduser --quiet --disabled-password --gecos '' {name}; echo {name}:unix | chpasswd; adduser {name} {group}\n"
            f"printf 'secret\\nsecret\\n' | smbpasswd -s -a {name}\n")


def entry(node, table, name):
    return node.run(["getent", table, name], check=False).stdout.strip().split(":")


def findings(node, code):
    return [each for each in node.status()["diagnosis"]["findings"] if each["code"] == code]


class Accounts(Application):
    """With copies, the first users get IDs that are taken on beta. On a filesystem, only the step `clash` has such a user."""
    packages, clients, units = ("samba", "adduser"), ("smbclient", "openssh-client"), ("smbd",)
    available = ("e2fsprogs",)

    def __init__(self, world, address):
        super().__init__(world, address)
        self.world, self.has_copies = world, world.loses_writes
        self.admitted, self.refused = {"dora", "bob", "carl"}, set()

    def configure(self):
        if not self.has_copies:
            self.choose_free_ids()
        shell(self.alpha, "addgroup office; install -d -g office -m 2770 /srv/shares/office; mkdir /srv/shares/sales\n"
              f"printf '{SHARES}' >> /etc/samba/smb.conf; {''.join(map(hire, sorted(self.admitted)))}"
              "useradd --uid 1600 --groups staff mia\n"
              "adduser --quiet --disabled-password --gecos '' --uid 1500 boss; adduser boss sudo; systemctl restart smbd")

    def choose_free_ids(self):
        for node in (self.alpha, self.beta):
            shell(node, f"{INSTALL} adduser; {FREE_IDS}")

    def client(self, user, command, share="office", **options):
        return self.workstation.run(["smbclient", f"//{self.address}/{share}", "-U", user + "%secret", "-c", command], **options)

    def write(self, word):
        self.client("dora", "put - " + word, input=word)

    def read(self):
        return self.client("dora", "; ".join(f"get {word} -" for word in self.words)).stdout

    def check_access(self):
        """The first answer counts, because the accounts must be there before the server."""
        patiently("the server", lambda: self.client("dora", "ls"))
        for user in self.admitted:
            self.client(user, f"put - {user}.txt", input=user)
        for user in self.refused:
            answer = self.client(user, "ls", check=False)
            expect("DENIED" in answer.stdout or "LOGON_FAILURE" in answer.stdout, f"{user} to be refused", answer.stdout)

    def change(self, node, script, admitted=(), refused=()):
        shell(node, script)
        self.admitted = self.admitted - set(refused) | set(admitted)
        self.refused = self.refused - set(admitted) | set(refused)

    def move_to(self, node):
        settle(self.alpha)
        move(self, node)
        self.check_access()

    def changes_just_before_a_move(self):
        expect(entry(self.beta, "passwd", "boss") == [""], "no administrator on beta", "boss")
        expect(shell(self.beta, "id -Gn mia") == "mia\n", "no system group on beta", shell(self.beta, "id mia"))
        self.client("carl", "put - carl.txt", input="carl")
        settle(self.alpha)
        self.change(self.alpha, f"addgroup sales; chgrp sales /srv/shares/sales; chmod 2770 /srv/shares/sales\n{hire('eve')}"
                    "adduser eve sales; deluser bob office; usermod -L -e 2099-01-01 bob; deluser carl\n"
                    "clusterctl move smbd beta", ["eve"], ["bob", "carl"])
        self.check_access()
        self.client("eve", "put - offer", "sales", input="offer")
        eve, bob, carl = (entry(self.beta, "shadow", name) for name in ("eve", "bob", "carl"))
        expect(eve[1] == "*" and bob[1] == "!*" and bob[7] == "47117", "no password for eve, and bob locked", (eve, bob))
        expect(carl[1].startswith("!") and carl[7] == "1", "carl locked", carl)
        expect(entry(self.beta, "passwd", "eve")[2] == entry(self.alpha, "passwd", "eve")[2], "equal IDs", "others")
        expect(shell(self.beta, "cat /srv/shares/office/carl.txt") == "carl", "the file of carl", "none")

    def no_login(self):
        """sshd would let a user with /usr/sbin/nologin forward ports. The same key is accepted once she has a shell."""
        key = shell(self.workstation, "ssh-keygen -qN '' -f /root/eve; cat /root/eve.pub")
        self.beta.write("/home/eve/.ssh/authorized_keys", key)
        command = ["ssh", "-v", "-i", "/root/eve", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "eve@" + self.address, "true"]
        answer = self.workstation.run(command, check=False).stderr
        expect("Permission denied" in answer and "Authenticated to" not in answer, "a refusal", answer)
        shell(self.beta, "usermod -s /bin/sh eve")
        self.workstation.run(command)
        shell(self.beta, "usermod -s /nonexistent/nologin eve")

    def changes_on_the_second_owner(self):
        shell(self.beta, INSTALL + "adduser")
        self.change(self.beta, f"{hire('fay')}adduser fay sudo; deluser fay sudo; usermod -U -e '' bob; adduser bob office\n"
                    "deluser eve office", ["fay", "bob"], ["eve"])
        self.move_to(self.alpha)
        bob = entry(self.alpha, "shadow", "bob")
        expect(bob[1].startswith("$") and not bob[7], "bob unlocked, with his password", bob)
        for name in ("carl", "other1003"):
            expect(entry(self.alpha, "passwd", name) == [""], f"no {name} on alpha", name)

    def restored_files(self):
        shell(self.alpha, "mkdir /root/backup; cp -p /etc/passwd /etc/group /etc/shadow /etc/gshadow /root/backup")
        self.change(self.alpha, hire("gus") + "deluser bob office; clusterctl add accounts", ["gus"], ["bob"])
        shell(self.alpha, "cp -p /root/backup/* /etc")
        wait_for("gus to return", lambda: entry(self.alpha, "group", "office")[3].split(",").count("gus")
                 and "bob" not in entry(self.alpha, "group", "office")[3], limit=60)
        expect(entry(self.beta, "shadow", "gus")[1] == "*", "gus not locked on beta", "locked")
        self.check_access()

    def open_session(self):
        """smbd has the ID of gus meanwhile, which does not make his home the server's."""
        self.workstation.run(["systemd-run", "--unit=session", "sh", "-c",
                              f"while echo ls; do sleep 0.2; done | smbclient //{self.address}/office -U gus%secret"])
        wait_for("the session", lambda: self.alpha.run(["pgrep", "-u", "gus", "smbd"]), limit=60)
        plan = clusterctl(self.alpha, "protect", "smbd", "--dry-run")
        expect("/home/gus" not in plan, "no home", plan)
        self.workstation.systemctl("stop", "session")

    def later_administrator(self):
        shell(self.alpha, "adduser gus sudo; adduser gus sales")
        expect("gus is privileged" in clusterctl(self.alpha, "add", "accounts"), "a note", "none")
        expect(shell(self.beta, "id -Gn gus").split() == ["gus", "office"], "no further group", shell(self.beta, "id gus"))
        expect("never follow" in clusterctl(self.alpha, "add", "accounts", "--user", "gus", code=5), "a refusal", "none")
        shell(self.alpha, "deluser gus sudo")
        wait_for("gus to join sales", lambda: "sales" in shell(self.beta, "id -Gn gus"), limit=60)

    def clash(self):
        shell(self.beta, "useradd --system --uid 3000 --no-user-group first")
        shell(self.alpha, "useradd --uid 3000 --gid office hal")
        clusterctl(self.alpha, "add", "accounts")
        print(shell(self.alpha, "clusterctl status || true"))
        expect(entry(self.beta, "passwd", "first")[2] == "3000", "the ID of first to stay", "another")
        if self.has_copies:
            expect(findings(self.alpha, "accounts-note") and entry(self.beta, "passwd", "hal") != [""], "a note", "none")
            return
        finding = wait_for("the clash", lambda: findings(self.alpha, "accounts-differ"), limit=60)[0]
        clusterctl(self.alpha, "move", "smbd", "beta", code=5)
        shell(self.beta, finding["next"].split("'")[1])
        wait_for("hal", lambda: entry(self.beta, "passwd", "hal")[2:3] == ["3000"], limit=60)

    def power_cut(self):
        settle(self.alpha)
        self.change(self.alpha, hire("ida") + "deluser gus office", ["ida"], ["gus"])
        self.await_copy()
        wait_for("the change", lambda: "gus" not in entry(self.beta, "group", "office")[3], limit=60)
        self.alpha.power_cut()
        self.check_access()
        clusterctl(self.beta, "failovers")

    def await_copy(self):
        """Samba's password reaches the standby with a moment."""
        if self.has_copies:
            mark = shell(self.owner(), "cd /var/lib/samba; mktemp mark-XXXXXX").strip()
            standby = self.beta if self.owner() is self.alpha else self.alpha
            wait_for("the copy", lambda: shell(standby, "find /var/lib/clusterd-data/copies -name " + mark), limit=60)

    def node_that_was_off(self):
        """On a shared disk, alpha takes over without having met beta again."""
        self.change(self.beta, hire("joe") + "deluser ida office; clusterctl add accounts", ["joe"], ["ida"])
        if self.has_copies:
            self.alpha.boot()
            return self.move_to(self.alpha)
        self.beta.power_cut()
        self.alpha.boot()
        self.check_access()
        self.beta.boot()

    def replacement(self):
        """A deleted user's file has only a number, which is that of an account of the new machine."""
        old = self.beta
        shell(self.alpha, "chown 1000 /srv/shares/office/carl.txt")
        settle(self.alpha)
        old.down()
        new = type(old)(old.directory, self.world.run_name, "beta", old.number, old.quorum)
        self.beta = self.world.nodes["beta"] = new
        new.devices, new.address = dict(old.devices), old.address
        self.world.make_disk(new)
        self.world.furnish(new)
        new.boot()
        shell(new, f"dpkg --install /root/clusterd.deb; apt-get update; {INSTALL} samba e2fsprogs\n"
              "systemctl disable --now smbd nmbd; mkdir /mnt/smbd")
        shell(self.alpha, "rm -f /root/.ssh/known_hosts")
        clusterctl(self.alpha, "replace-node", "beta", "--yes")
        self.move_to(new)
        owners = shell(new, "cd /srv/shares/office; stat -c %U dora.txt carl.txt").split()
        expect(owners[0] == "dora" and (owners[1] == "UNKNOWN" or not self.has_copies), "dora and no owner", owners)
        self.await_copy()
        expect(entry(new, "passwd", "carl") == [""], "no removed user", "carl")

    def narrower_selection(self):
        owner = self.owner()
        clusterctl(owner, "remove", "smbd-accounts", "--yes")
        plan = clusterctl(owner, "protect", "smbd", "--dry-run", "--without", "accounts")
        expect("Accounts" not in plan and "Accounts" in clusterctl(owner, "protect", "smbd", "--dry-run"), "a choice", plan)
        shell(owner, "useradd --uid 3100 kim; useradd --uid 3101 --groups sales lee")
        clusterctl(owner, "add", "accounts", "--group", "smbd", "--members-of", "sales,office", "--except", "joe")
        expect(entry(self.alpha, "passwd", "lee") != [""] and entry(self.alpha, "passwd", "kim") == [""], "only lee", "others")
        expect("kim" in clusterctl(owner, "add", "accounts", "--user", "kim").split("Users that follow")[1], "kim too", "not")

    def check_protected(self):
        plan = json.loads(clusterctl(self.alpha, "protect", "smbd", "--dry-run", "--json"))
        expect(not plan["at_risk"], "nothing at risk", plan)
        for step in (self.changes_just_before_a_move, self.no_login, self.changes_on_the_second_owner, self.restored_files,
                     self.open_session, self.later_administrator, self.clash, self.power_cut, self.node_that_was_off,
                     self.replacement, self.narrower_selection):
            announce("accounts: " + step.__name__.replace("_", " "))
            step()


APPLICATIONS = {"accounts": Accounts}
