"""Samba as an ordinary service."""
from probe import expect

from .base import Application, shell

SHARE = "[office]\n  path = /srv/office\n  read only = no\n  valid users = @staff\n"


class Samba(Application):
    """dora stores the words. bob reads them and owns no file, and each word also becomes his password."""
    packages, clients, units = ("samba",), ("smbclient", "samba-common-bin"), ("smbd", "nmbd")

    def configure(self):
        shell(self.alpha, "useradd -G staff dora; useradd -G staff,sudo -s /bin/bash bob; echo bob:unix | chpasswd\n"
              f"install -d -g staff -m 2770 /srv/office; printf '{SHARE}' >> /etc/samba/smb.conf\n"
              "printf 'secret\\nsecret\\n' | smbpasswd -s -a dora; systemctl restart smbd nmbd")

    def client(self, user, password, command, **options):
        return self.workstation.run(["smbclient", f"//{self.address}/office", "-U", f"{user}%{password}", "-c", command],
                                    **options).stdout

    def write(self, word):
        self.client("dora", "secret", "put - " + word, input=word)
        self.owner().run(["smbpasswd", "-s", "-a", "bob"], input=f"{word}\n{word}\n")

    def read(self):
        return self.client("bob", self.words[-1], "; ".join(f"get {word} -" for word in self.words))

    def check_protected(self):
        account = shell(self.beta, "id -Gn bob; getent passwd bob; getent shadow bob")
        expect(account.startswith("bob staff\n") and "nologin\nbob:!:" in account, "bob in staff, without a login", account)
        self.workstation.run(["nmblookup", "-A", self.address])
