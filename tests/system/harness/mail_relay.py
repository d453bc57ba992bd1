"""The site's mail relay, which runs in the test itself, and the three mail transfer agents that hand their mail to it."""
import contextlib
import dataclasses
import logging
import re

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP

from harness.network import CLIENT
from tools import wait_for

PORT, USER, PASSWORD = 2525, "site", "relay-secret"


@dataclasses.dataclass
class Received:
    source: str
    greeting: str
    text: str
    sender: str
    recipients: list


class Session(SMTP):
    async def smtp_MAIL(self, arg):  # noqa: N802
        """aiosmtpd does not know the parameter AUTH, which a client may send after its login."""
        await super().smtp_MAIL(re.sub(r" AUTH=\S*", "", arg))


class Server(Controller):
    def factory(self):
        return Session(self.handler, **self.SMTP_kwargs)


class Relay(contextlib.AbstractContextManager):
    """It accepts mail only after a login."""

    def __init__(self):
        logging.getLogger("mail.log").disabled = True
        self.mails = []
        self.server = Server(self, hostname=CLIENT, port=PORT, server_hostname="relay", ready_timeout=60, auth_require_tls=False,
                             auth_callback=lambda _, user, password: (user.decode(), password.decode()) == (USER, PASSWORD))
        self.server.start()

    def __exit__(self, *_):
        self.server.stop()

    async def handle_DATA(self, _server, session, envelope):  # noqa: N802
        if not session.authenticated:
            return "530 Log in first"
        self.mails.append(Received(session.peer[0], session.host_name, envelope.content.decode(errors="replace"),
                                   envelope.mail_from, envelope.rcpt_tos))
        return "250 OK"

    def with_text(self, text):
        return [mail for mail in self.mails if text in mail.text]

    def await_text(self, text, limit=90):
        return wait_for(f"a mail with '{text}'", lambda: self.with_text(text), limit=limit, every=0.5)[0]


@dataclasses.dataclass(frozen=True)
class Agent:
    """`script` is what an administrator runs after the installation."""
    packages: tuple
    script: str


POSTFIX = Agent(("postfix", "libsasl2-modules"), f"""cd /etc/postfix
    echo '[{CLIENT}]:{PORT} {USER}:{PASSWORD}' >sasl_passwd; chmod 600 sasl_passwd; postmap sasl_passwd
    postconf 'relayhost=[{CLIENT}]:{PORT}' smtp_sasl_auth_enable=yes smtp_sasl_security_options=noanonymous \\
      smtp_sasl_password_maps=hash:/etc/postfix/sasl_passwd smtpd_peername_lookup=no inet_protocols=ipv4
    newaliases; systemctl restart postfix""")
EXIM = Agent(("exim4-daemon-light",), f"""cd /etc/exim4; echo '*:{USER}:{PASSWORD}' >>passwd.client
    echo 'AUTH_CLIENT_ALLOW_NOTLS_PASSWORDS = 1' >>exim4.conf.localmacros
    sed -i "s/^dc_eximconfig_configtype=.*/dc_eximconfig_configtype='smarthost'/; s/^dc_minimaldns=.*/dc_minimaldns='true'/
            s/^dc_smarthost=.*/dc_smarthost='{CLIENT}::{PORT}'/" update-exim4.conf.conf
    update-exim4.conf; systemctl restart exim4""")
MSMTP = Agent(("msmtp-mta",), f"""printf '%s\\n' 'account default' 'host {CLIENT}' 'port {PORT}' 'auth plain' 'user {USER}' \\
      'password {PASSWORD}' "domain $(hostname)" "from %U@$(hostname)" >/etc/msmtprc""")
