"""Problems in status reach a mailbox when they begin and when they end."""
import email
import email.policy
import pathlib
import subprocess

import config
from runner import scenario
from tools import dies_with_us, environment, run as run_here, wait_for

HOST = f"{config.SERVICE_NET}.{config.CLIENT_HOST}"
SERVER = '''"""A mail server that requires STARTTLS and a login. Arguments: ADDRESS FOLDER"""
import logging, os, signal, ssl, sys
from aiosmtpd import controller, handlers
logging.disable(logging.WARNING)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[2] + "/mail.pem", sys.argv[2] + "/mail.key")
class Mailbox(handlers.Mailbox):
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("duty@") and os.path.exists(sys.argv[2] + "/refuse"):
            return "550-Sorry\\r\\n550 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"
controller.Controller(Mailbox(sys.argv[2] + "/mailbox"), hostname=sys.argv[1], port=2587, server_hostname="mail",
                      ready_timeout=60, tls_context=tls, require_starttls=True, auth_required=True,
                      auth_callback=lambda _, user, password: (user, password) == (b"lab", b"a secret")).start()
signal.pause()
'''
# The command starts the alerts' host before the lab counts the open files.
ALERT = ('  <alert command="/bin/true" severity="info"/>\n'
         f'  <alert mail="ops@example.com, duty@example.com" smtp="smtp://{HOST}:2587" user="lab"'
         ' password-file="/run/lab/mail-password" ca-file="/run/lab/mail.pem"/>\n')


def mails(base, *lines):
    """The received mails whose bodies have all of these lines."""
    every = [email.message_from_bytes(path.read_bytes(), policy=email.policy.default) for path in base.glob("mailbox/new/*")]
    return [mail for mail in every if set(lines) <= set(mail.get_content().splitlines())]


@scenario(fresh=True, extra=ALERT, **config.PATIENT)
def problems_by_mail(run):
    """`alert test` names a mail server that is down and passes once it is up. A cut link is mailed, and so is its repair,
    although the server refuses one recipient by then."""
    base = pathlib.Path(run.lab.base)
    run_here(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=mail", "-addext",
              f"subjectAltName=IP:{HOST}", "-keyout", f"{base}/mail.key", "-out", f"{base}/mail.pem"])
    for node in (run.alpha, run.beta):
        pathlib.Path(node.directory, "mail.pem").write_bytes((base / "mail.pem").read_bytes())
        pathlib.Path(node.directory, "mail-password").write_text("a secret\n")
        pathlib.Path(node.directory, "mail-password").chmod(0o600)
    run.start_both()
    failed = run.alpha.ctl("alert", "test")
    run.expect(failed.returncode == 1 and failed.stdout.count("FAILED: Failed to connect") == 2, failed.stdout + failed.stderr)
    run.lab.reap_later(subprocess.Popen(run.client.command(["/usr/bin/python3", "-Bc", SERVER, HOST, str(base)]),
                                        stdin=subprocess.DEVNULL, preexec_fn=dies_with_us, env=environment()))
    wait_for("a passed test", lambda: run.beta.ctl("alert", "test", check=True), limit=60, every=0.5)
    run.expect(all(mails(base, "kind: alert-test", f"node: {name}") for name in ("alpha", "beta")), "a test mail is missing")

    run.lab.cut(links=(1,))
    begun = wait_for("the problem's mail", lambda: mails(base, "kind: problem", "code: link-down"), limit=60, every=0.2)[0]
    run.expect(begun["Subject"].startswith("[lab] warning: ") and "duty@" in begun["X-RcptTo"], str(begun))
    (base / "refuse").touch()
    failed = run.alpha.ctl("alert", "test")
    run.expect(failed.returncode == 1 and "refused duty@example.com (550 No such user)" in failed.stdout, failed.stdout)
    wait_for("a warning", lambda: any("for duty@example.com: " in each for each in run.view(run.alpha)["warnings"]), limit=60)
    run.lab.heal()
    wait_for("the mail about its end", lambda: mails(base, "kind: problem-ended", "code: link-down"), limit=60, every=0.2)
    ended = mails(base, "kind: problem-ended", "code: link-down")
    run.expect({mail["X-RcptTo"] for mail in ended} == {"ops@example.com"}, str(ended[0]))


OPEN_SERVERS = '''"""Mail servers without a login, whose STARTTLS works, is absent, fails or hangs. Arguments: ADDRESS FOLDER"""
import asyncio, logging, signal, ssl, sys
from aiosmtpd import controller, handlers, smtp
logging.disable(logging.CRITICAL)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[2] + "/mail.pem", sys.argv[2] + "/mail.key")
class Mailbox(handlers.Mailbox):
    def prepare_message(self, session, envelope):
        message = super().prepare_message(session, envelope)
        message["X-Encrypted"] = str(session.ssl is not None)
        return message
class Hanging(smtp.SMTP):
    async def smtp_STARTTLS(self, arg):
        await self.push("220 Ready")
        await asyncio.sleep(600)
class HangingController(controller.Controller):
    def factory(self):
        return Hanging(self.handler, **self.SMTP_kwargs)
for port, kind, context in ((2501, controller.Controller, tls), (2502, controller.Controller, None),
                            (2503, controller.Controller, ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)), (2504, HangingController, tls)):
    kind(Mailbox(sys.argv[2] + "/mailbox"), hostname=sys.argv[1], port=port, server_hostname="mail", ready_timeout=60,
         tls_context=context).start()
open(sys.argv[2] + "/ready", "w").close()
signal.pause()
'''
OPEN_ALERTS = '  <alert command="/bin/true" severity="info"/>\n' + "".join(
    f'  <alert mail="{name}@example.com" smtp="smtp://{HOST}:{port}"/>\n'
    for port, name in enumerate(("works", "absent", "fails", "hangs"), 2501))


@scenario(fresh=True, extra=OPEN_ALERTS, **config.PATIENT)
def mail_tries_starttls(run):
    """Mail without a login is encrypted if the server can do that, with any certificate, and otherwise arrives all the same."""
    base = pathlib.Path(run.lab.base)
    run_here(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other", "-keyout", f"{base}/mail.key",
              "-out", f"{base}/mail.pem"])
    run.lab.reap_later(subprocess.Popen(run.client.command(["/usr/bin/python3", "-Bc", OPEN_SERVERS, HOST, str(base)]),
                                        stdin=subprocess.DEVNULL, preexec_fn=dies_with_us, env=environment()))
    wait_for("the mail servers", (base / "ready").exists, limit=60)
    run.start_both()
    run.alpha.ctl("alert", "test", check=True)
    found = {mail["X-RcptTo"].split("@")[0]: mail["X-Encrypted"] for mail in mails(base, "kind: alert-test")}
    run.expect(found == {"works": "True", "absent": "False", "fails": "False", "hangs": "False"}, str(found))
