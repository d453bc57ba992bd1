"""An office's administrator changes Unix accounts on the owner of a Samba server."""
import json

import pytest

from harness.application import Application, options_for
from harness.output import announce
from harness.probe import expect
from harness.protect_steps import findings, install, move, patiently, settle
from harness.roots import INSTALL
from tools import wait_for

from . import trial

SHARES = "".join(f"[{name}]\n  path = /srv/shares/{name}\n  read only = no\n  valid users = @{name}\n"
                 for name in ("office", "sales"))
FREE_IDS = "printf 'FIRST_UID=2000\\nFIRST_GID=2000\\n' >> /etc/adduser.conf"


def hire(name, group="office"):
    return (f"adduser --quiet --disabled-password --gecos '' {name}; echo {name}:unix | chpasswd; adduser {name} {group}\n"
            f"printf 'secret\\nsecret\\n' | smbpasswd -s -a {name}\n")


def entry(node, table, name):
    return node.run(["getent", table, name], check=False).stdout.strip().split(":")


class Accounts(Application):
    """With copies, the first users get IDs that are taken on beta. On a filesystem, only the step `clash` has such a user."""
    packages, clients, units = ("samba", "adduser"), ("smbclient", "openssh-client"), ("smbd",)

    def __init__(self, pair, address):
        super().__init__(pair, address)
        self.has_copies = pair.options.storage == "copy"
        self.admitted, self.refused = {"dora", "bob", "carl"}, set()

    def configure(self):
        if not self.has_copies:
            self.choose_free_ids()
        self.alpha.sh("addgroup office; install -d -g office -m 2770 /srv/shares/office; mkdir /srv/shares/sales\n"
                      f"printf '{SHARES}' >> /etc/samba/smb.conf; {''.join(map(hire, sorted(self.admitted)))}"
                      "useradd --uid 1600 --groups staff mia\n"
                      "adduser --quiet --disabled-password --gecos '' --uid 1500 boss; adduser boss sudo; systemctl restart smbd")

    def choose_free_ids(self):
        for node in (self.alpha, self.beta):
            node.sh(f"{INSTALL} adduser; {FREE_IDS}")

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
        node.sh(script)
        self.admitted = self.admitted - set(refused) | set(admitted)
        self.refused = self.refused - set(admitted) | set(refused)

    def move_to(self, node):
        move(self, node)
        self.check_access()

    def changes_just_before_a_move(self):
        expect(entry(self.beta, "passwd", "boss") == [""], "no administrator on beta", "boss")
        expect(self.beta.sh("id -Gn mia") == "mia\n", "no system group on beta", self.beta.sh("id mia"))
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
        expect(self.beta.sh("cat /srv/shares/office/carl.txt") == "carl", "the file of carl", "none")

    def no_login(self):
        """sshd would let a user with /usr/sbin/nologin forward ports. The same key is accepted once she has a shell."""
        key = self.workstation.sh("ssh-keygen -qN '' -f /root/eve; cat /root/eve.pub")
        self.beta.write("/home/eve/.ssh/authorized_keys", key)
        command = ["ssh", "-v", "-i", "/root/eve", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "eve@" + self.address, "true"]
        answer = self.workstation.run(command, check=False).stderr
        expect("Permission denied" in answer and "Authenticated to" not in answer, "a refusal", answer)
        self.beta.sh("usermod -s /bin/sh eve")
        self.workstation.run(command)
        self.beta.sh("usermod -s /nonexistent/nologin eve")

    def changes_on_the_second_owner(self):
        self.beta.apt_install("adduser")
        self.change(self.beta, f"{hire('fay')}adduser fay sudo; deluser fay sudo; usermod -U -e '' bob; adduser bob office\n"
                    "deluser eve office", ["fay", "bob"], ["eve"])
        self.move_to(self.alpha)
        bob = entry(self.alpha, "shadow", "bob")
        expect(bob[1].startswith("$") and not bob[7], "bob unlocked, with his password", bob)
        for name in ("carl", "other1003"):
            expect(entry(self.alpha, "passwd", name) == [""], f"no {name} on alpha", name)

    def restored_files(self):
        self.alpha.sh("mkdir /root/backup; cp -p /etc/passwd /etc/group /etc/shadow /etc/gshadow /root/backup")
        self.change(self.alpha, hire("gus") + "deluser bob office; clusterctl add accounts", ["gus"], ["bob"])
        self.alpha.sh("cp -p /root/backup/* /etc")
        wait_for("gus to return", lambda: entry(self.alpha, "group", "office")[3].split(",").count("gus")
                 and "bob" not in entry(self.alpha, "group", "office")[3], limit=60)
        expect(entry(self.beta, "shadow", "gus")[1] == "*", "gus not locked on beta", "locked")
        self.check_access()

    def open_session(self):
        """smbd has the ID of gus meanwhile, which does not make his home the server's."""
        self.workstation.run(["systemd-run", "--unit=session", "sh", "-c",
                              f"while echo ls; do sleep 0.2; done | smbclient //{self.address}/office -U gus%secret"])
        wait_for("the session", lambda: self.alpha.run(["pgrep", "-u", "gus", "smbd"]), limit=60)
        plan = self.alpha.clusterctl("protect", "smbd", "--dry-run")
        expect("/home/gus" not in plan, "no home", plan)
        self.workstation.systemctl("stop", "session")

    def later_administrator(self):
        self.alpha.sh("adduser gus sudo; adduser gus sales")
        expect("gus is privileged" in self.alpha.clusterctl("add", "accounts"), "a note", "none")
        expect(self.beta.sh("id -Gn gus").split() == ["gus", "office"], "no further group", self.beta.sh("id gus"))
        expect("never follow" in self.alpha.clusterctl("add", "accounts", "--user", "gus", code=5), "a refusal", "none")
        self.alpha.sh("deluser gus sudo")
        wait_for("gus to join sales", lambda: "sales" in self.beta.sh("id -Gn gus"), limit=60)

    def clash(self):
        self.beta.sh("useradd --system --uid 3000 --no-user-group first")
        self.alpha.sh("useradd --uid 3000 --gid office hal")
        self.alpha.clusterctl("add", "accounts")
        print(self.alpha.sh("clusterctl status || true"))
        expect(entry(self.beta, "passwd", "first")[2] == "3000", "the ID of first to stay", "another")
        if self.has_copies:
            expect(findings(self.alpha, "accounts-note") and entry(self.beta, "passwd", "hal") != [""], "a note", "none")
            return
        finding = wait_for("the clash", lambda: findings(self.alpha, "accounts-differ"), limit=60)[0]
        self.alpha.clusterctl("move", "smbd", "beta", code=5)
        self.beta.sh(finding["next"].split("'")[1])
        wait_for("hal", lambda: entry(self.beta, "passwd", "hal")[2:3] == ["3000"], limit=60)

    def power_cut(self):
        settle(self.alpha)
        self.change(self.alpha, hire("ida") + "deluser gus office", ["ida"], ["gus"])
        self.await_copy()
        wait_for("the change", lambda: "gus" not in entry(self.beta, "group", "office")[3], limit=60)
        self.alpha.power_cut()
        self.check_access()
        self.beta.clusterctl("failovers")

    def await_copy(self):
        """Samba's password reaches the standby with a moment."""
        if self.has_copies:
            mark = self.owner().sh("cd /var/lib/samba; mktemp mark-XXXXXX").strip()
            standby = self.pair.other(self.owner())
            wait_for("the copy", lambda: standby.sh("find /var/lib/clusterd-data/copies -name " + mark), limit=60)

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
        self.alpha.sh("chown 1000 /srv/shares/office/carl.txt")
        settle(self.alpha)
        new = self.pair.replace("beta")
        new.boot()
        new.install_clusterd()
        new.apt_install("samba")
        new.sh("systemctl disable --now smbd nmbd; mkdir /mnt/smbd")
        self.alpha.sh("rm -f /root/.ssh/known_hosts")
        self.alpha.clusterctl("replace-node", "beta", "--yes")
        self.move_to(new)
        owners = new.sh("cd /srv/shares/office; stat -c %U dora.txt carl.txt").split()
        expect(owners[0] == "dora" and (owners[1] == "UNKNOWN" or not self.has_copies), "dora and no owner", owners)
        self.await_copy()
        expect(entry(new, "passwd", "carl") == [""], "no removed user", "carl")

    def narrower_selection(self):
        owner = self.owner()
        owner.clusterctl("remove", "smbd-accounts", "--yes")
        plan = owner.clusterctl("protect", "smbd", "--dry-run", "--without", "accounts")
        expect("Accounts" not in plan and "Accounts" in owner.clusterctl("protect", "smbd", "--dry-run"), "a choice", plan)
        owner.sh("useradd --uid 3100 kim; useradd --uid 3101 --groups sales lee")
        owner.clusterctl("add", "accounts", "--group", "smbd", "--members-of", "sales,office", "--except", "joe")
        expect(entry(self.alpha, "passwd", "lee") != [""] and entry(self.alpha, "passwd", "kim") == [""], "only lee", "others")
        expect("kim" in owner.clusterctl("add", "accounts", "--user", "kim").split("Users that follow")[1], "kim too", "not")

    def check_protected(self):
        plan = json.loads(self.alpha.clusterctl("protect", "smbd", "--dry-run", "--json"))
        expect(not plan["at_risk"], "nothing at risk", plan)
        for step in (self.changes_just_before_a_move, self.no_login, self.changes_on_the_second_owner, self.restored_files,
                     self.open_session, self.later_administrator, self.clash, self.power_cut, self.node_that_was_off,
                     self.replacement, self.narrower_selection):
            announce("accounts: " + step.__name__.replace("_", " "))
            step()


@pytest.mark.pair(**options_for(Accounts), stage="paired", short_timers=True)
def test_changes_follow(pair):
    app = Accounts(pair, "10.0.0.101")
    install(app)
    trial.adopt(app, is_short=True)
    app.changes_just_before_a_move()
    app.no_login()
    app.changes_on_the_second_owner()


@pytest.mark.pair(**options_for(Accounts), stage="paired", short_timers=True)
@pytest.mark.parametrize((), [pytest.param(id="copies"),
                              pytest.param(id="disk", marks=pytest.mark.pair(storage="shared-disk", release="trixie"))])
def test_all_changes(pair):
    trial.protected(pair, Accounts)
