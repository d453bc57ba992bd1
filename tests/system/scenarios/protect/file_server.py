"""Samba: a server that exists, a new share, and a pair with a server on each node."""
from harness.application import Application
from harness.probe import expect
from tools import wait_for

SHARE = "[office]\n  path = /srv/office\n  read only = no\n  valid users = @staff\n  vfs objects = acl_xattr\n"
USERS = ("useradd -G staff dora; useradd -G staff,sudo -s /bin/bash bob; echo bob:unix | chpasswd\n"
         "printf 'secret\\nsecret\\n' | smbpasswd -s -a dora\n")


class Samba(Application):
    """dora stores the words. bob reads them and owns no file, and each word also becomes his password."""
    packages, clients, units = ("samba", "samba-vfs-modules"), ("smbclient", "samba-common-bin"), ("smbd",)
    flushes, sid = True, None

    def configure(self):
        self.alpha.sh(f"{USERS}install -d -g staff -m 2770 /srv/office; printf '{SHARE}' >> /etc/samba/smb.conf\n"
                      "systemctl restart smbd nmbd")

    def client(self, user, password, command, **options):
        return self.workstation.run(["smbclient", f"//{self.address}/office", "-U", f"{user}%{password}", "-c", command],
                                    **options).stdout

    def write(self, word):
        self.client("dora", "secret", "put - " + word, input=word)
        self.owner().run(["smbpasswd", "-s", "-a", "bob"], input=f"{word}\n{word}\n")

    def read(self):
        sid = self.owner().sh("net getlocalsid")
        self.sid = self.sid or sid
        expect(sid == self.sid, self.sid, sid)
        return self.client("bob", self.words[-1], "; ".join(f"get {word} -" for word in self.words))

    def check_protected(self):
        account = self.beta.sh("id -Gn bob; getent passwd bob; getent shadow bob")
        expect(account.startswith("bob staff\n") and "nologin\nbob:!:" in account, "bob in staff, without a login", account)
        wait_for("nmbd", lambda: self.workstation.run(["nmblookup", "-A", self.address]))
