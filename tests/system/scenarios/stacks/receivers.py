"""Stacks to which the machine's mail server delivers, through its aliases. A word arrives as a mail."""
import smtplib

from harness.application import fetch
from harness.mail_relay import EXIM
from harness.probe import expect

from .applications import Stack


class Receiver(Stack):
    receives_mail, available = True, ("msmtp",)

    def deliver(self, recipient, subject, text="Hello."):
        with smtplib.SMTP(self.address, local_hostname="client.test", timeout=60) as server:
            server.sendmail("ann@outside.test", recipient,
                            f"From: ann@outside.test\nTo: {recipient}\nSubject: {subject}\nMessage-ID: <{subject}@outside.test>\n"
                            f"\n{text}\n".replace("\n", "\r\n"))


class ListServer(Receiver):
    """Sympa, whose unit wants four others. A word is read in the list's archive."""
    packages, units = ("sympa", "dbconfig-sqlite3", "libdbd-sqlite3-perl", "postfix", "rsyslog", "logrotate"), ("sympa",)
    directory = "/var/lib/sympa/list_data"
    available = ("msmtp", "sympa", "dbconfig-sqlite3", "libdbd-sqlite3-perl")
    answers = ("sympa sympa/database-type select sqlite3\nsympa sympa/hostname string lists.site.test\n"
               "sympa sympa/listmaster string ann@outside.test\nsympa wwsympa/webserver_type select Other\n")
    news = """<list><listname>news</listname><type>discussion_list</type><subject>News</subject><status>open</status>
<description>News</description><topics>news</topics><owner multiple="1"><email>ann@outside.test</email></owner></list>"""

    def configure(self):
        self.alpha.write("/var/tmp/news.xml", self.news)
        self.alpha.sh("""echo 'aliases_program postalias' >>/etc/sympa/sympa/sympa.conf
            postconf 'mydestination=lists.site.test, localhost' inet_interfaces=all smtpd_peername_lookup=no inet_protocols=ipv4 \\
              'alias_maps=hash:/etc/aliases, hash:/etc/mail/sympa/aliases'
            sympa create --input_file=/var/tmp/news.xml lists.site.test
            sed -i 's/^send .*/send public/' /var/lib/sympa/list_data/news/config
            echo bob@outside.test | sympa add --quiet news@lists.site.test
            newaliases; systemctl restart sympa postfix""")

    def write(self, word):
        self.deliver("news@lists.site.test", word)

    def read(self):
        return self.owner().sh("grep -rh ^Subject: /var/lib/sympa/arc/*/*/arctxt")

    def send_mail(self, word):
        self.deliver("news@lists.site.test", word, word)


class TicketSystem(Receiver):
    """Request Tracker in Apache. A word is a ticket, whose requestor gets an answer."""
    packages = ("request-tracker5", "rt5-db-sqlite", "rt5-apache2", "libapache2-mod-fcgid", "libfcgi-perl", "dbconfig-sqlite3",
                "sqlite3", "exim4-daemon-light", "logrotate")
    units, agent, directory = ("apache2",), EXIM, "/var/cache/request-tracker5"
    database = "/var/lib/dbconfig-common/sqlite3/request-tracker5/rtdb"

    def configure(self):
        self.alpha.write("/etc/apache2/conf-enabled/rt.conf", "Include /etc/request-tracker5/apache2-fcgid.conf\n")
        self.alpha.write("/etc/exim4/exim4.conf.localmacros", "SYSTEM_ALIASES_PIPE_TRANSPORT = address_pipe\n"
                         "SYSTEM_ALIASES_USER = nobody\nMAIN_HOST_LOOKUP = \n")
        self.alpha.sh(f"""echo 'help: "|/usr/bin/rt-mailgate --queue General --action correspond --url http://localhost/rt"' \\
              >>/etc/aliases
            sed -i "s/^dc_other_hostnames=.*/dc_other_hostnames='site.test'/; s/^dc_local_interfaces=.*/dc_local_interfaces=''/
                    s/^dc_eximconfig_configtype=.*/dc_eximconfig_configtype='internet'/" /etc/exim4/update-exim4.conf.conf
            sqlite3 {self.database} "insert into ACL (PrincipalType, PrincipalId, RightName, ObjectType, ObjectId)
                select 'Group', id, 'CreateTicket', 'RT::System', 1 from Groups where Name = 'Everyone'"
            a2enmod fcgid; update-exim4.conf; systemctl restart apache2 exim4""")

    def write(self, word):
        self.deliver("help@site.test", word)

    def read(self):
        expect("login" in fetch(self.address, "/rt/").lower(), "the login form", "another page")
        return self.owner().sh(f"runuser -u www-data -- sqlite3 -readonly {self.database} 'select Subject from Tickets'")

    def send_mail(self, word):
        self.write(word)
