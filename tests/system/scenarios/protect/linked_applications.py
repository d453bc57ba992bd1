"""Applications that reach into the rest of the machine."""
import smtplib

from harness.application import Application
from harness.probe import expect
from tools import run

REMOTE = """module(load="imtcp")
template(name="PerHost" type="string" string="/var/log/remote/%HOSTNAME%/%PROGRAMNAME%.log")
ruleset(name="remote") { action(type="omfile" dynaFile="PerHost") }
input(type="imtcp" port="514" ruleset="remote")
"""


class LogHost(Application):
    """syslog.socket knows the service only by an alias."""
    packages, units, options = ("rsyslog",), ("rsyslog",), ("--with", "/var/log/remote")

    def configure(self):
        self.alpha.write("/etc/rsyslog.d/remote.conf", REMOTE)
        self.alpha.sh("mkdir /var/log/remote; systemctl restart rsyslog")

    def write(self, word):
        run(["logger", "--tcp", "--server", self.address, "--port", "514", "--tag", "shop", word])

    def read(self):
        return self.owner().sh("cat /var/log/remote/*/shop.log")


class Mailman(Application):
    """Only Postfix's configuration shows that the two belong together."""
    packages, units = ("mailman3", "dbconfig-sqlite3", "postfix"), ("mailman3",)
    answers = "postfix postfix/main_mailer_type select Local only\npostfix postfix/mailname string site.test\n"

    def configure(self):
        self.alpha.sh("""systemctl stop mailman3; cd /etc/mailman3; tables=hash:/var/lib/mailman3/data/postfix
            sed -i 's/^hostname: localhost/hostname: 0.0.0.0/; s/^admin_pass:.*/admin_pass: secret/' mailman.cfg
            printf '\\n[runner.%s]\\nstart: no\\n' nntp archive bounces command digest retry task >> mailman.cfg
            systemctl enable --now mailman3
            postconf -e smtpd_peername_lookup=no inet_interfaces=all transport_maps=${tables}_lmtp \\
              local_recipient_maps=${tables}_lmtp relay_domains=${tables}_domains""")

    def ask(self, path, *fields):
        return run(["curl", "-sS", "--noproxy", "*", "-u", "restadmin:secret", f"http://{self.address}:8001/3.1/{path}",
                    *(f"-d{field}" for field in fields)]).stdout

    def write(self, word):
        if not self.words:
            self.ask("domains", "mail_host=lists.site.test")
        self.ask("lists", f"fqdn_listname={word}@lists.site.test")
        if not self.words:
            self.alpha.sh("systemctl restart postfix@-")

    def read(self):
        with smtplib.SMTP(self.address, 25, "desk.site.test", 10) as session:
            session.mail("ann@site.test")
            answer = session.rcpt(f"{self.words[-1]}@lists.site.test")
        expect(answer[0] == 250, "Postfix to know the list", answer)
        return self.ask("lists")
