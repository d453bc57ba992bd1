"""A mail server."""
import imaplib
import smtplib

from harness.application import Application

DOVECOT = {
    "2.3": ("disable_plaintext_auth = no",
            "passdb {\n  driver = passwd-file\n  args = /etc/dovecot/users\n}\nuserdb {\n  driver = passwd\n}\n"),
    "2.4": ("auth_allow_cleartext = yes", "passdb passwd-file {\n  passwd_file_path = /etc/dovecot/users\n}\nuserdb passwd {\n}\n"),
}


class Mail(Application):
    packages, units = ("postfix", "dovecot-imapd", "rsyslog"), ("postfix", "dovecot")
    flushes = True
    answers = "postfix postfix/main_mailer_type select Internet Site\npostfix postfix/mailname string site.test\n"

    def configure(self):
        self.alpha.write("/etc/dovecot/users", "ann:{PLAIN}secret\n")
        cleartext, accounts = DOVECOT[self.alpha.sh("dovecot --version")[:3]]
        self.alpha.write("/etc/dovecot/conf.d/99-site.conf", cleartext + "\nlisten = *\n")
        self.alpha.write("/etc/dovecot/conf.d/auth-system.conf.ext", accounts)
        self.alpha.sh("useradd --home-dir /var/mail/homes/ann ann; install -d -o ann /var/mail/homes/ann\n"
                      "postconf mydestination=site.test myhostname=mail.site.test smtpd_peername_lookup=no inet_protocols=ipv4\n"
                      "cd /etc/dovecot/private; rm -f dovecot.*\n"
                      "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail -keyout dovecot.key -out dovecot.pem\n"
                      "systemctl restart postfix dovecot")

    def write(self, word):
        if self.address == self.service_address and not word.startswith("busy") and self.owner() is self.alpha:
            # After a restart, rsyslog has a socket in the protected queue directory.
            self.alpha.sh("test -e /usr/sbin/rsyslogd || exit 0  # A replaced node has none.\n"
                          "systemctl reset-failed rsyslog; systemctl restart rsyslog; test -S /var/spool/postfix/dev/log")
        with smtplib.SMTP(self.address, local_hostname="client.test", timeout=30) as server:
            server.sendmail("bob@client.test", "ann@site.test", f"Subject: {word}\n\nHello.\n")

    def read(self):
        with imaplib.IMAP4(self.address, timeout=30) as server:
            server.login("ann", "secret")
            server.select()
            return repr(server.fetch("1:*", "(BODY[HEADER])"))
