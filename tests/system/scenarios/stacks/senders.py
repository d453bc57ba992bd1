"""The machine's own senders of mail. On either node, their mail must arrive as it did before there was a pair."""
import email
import email.utils

import pytest

from harness.mail_relay import EXIM, POSTFIX, Relay
from harness.output import announce, say
from harness.protect_steps import await_all_well, await_finding

from .reliance import ENABLED, follow, write_units
from .surroundings import move, protect

pytestmark = pytest.mark.pair(stage="paired", short_timers=True, installed=("cron",))
SITE = "echo site.test >/etc/mailname; printf 'root: admin@outside.test\\nnobody: root\\n' >/etc/aliases\n"
# Postfix derives its domain from its name, and refuses incomplete names from the network, as many guides advise.
STRICT_POSTFIX = """postconf myhostname=mail.example.test 'myorigin=$mydomain' 'mydestination=$myhostname, $mydomain, localhost' \\
      inet_interfaces=all smtpd_helo_restrictions=reject_non_fqdn_helo_hostname smtpd_sender_restrictions=reject_non_fqdn_sender \\
      'smtpd_recipient_restrictions=reject_non_fqdn_recipient, permit_mynetworks'
"""
LISTENING_EXIM = """sed -i "s/^dc_other_hostnames=.*/dc_other_hostnames='site.test'/
      s/^dc_local_interfaces=.*/dc_local_interfaces=''/" /etc/exim4/update-exim4.conf.conf
"""
AGENTS = {"postfix": (POSTFIX, STRICT_POSTFIX), "exim4": (EXIM, LISTENING_EXIM)}
SESSION = ("EHLO localhost\nMAIL FROM:<nobody>\nRCPT TO:<root>\nDATA\nFrom: nobody\nTo: root\nSubject: {0}\n\n..dot\n.\n"
           "MAIL FROM:<>\nRCPT TO:<ann@outside.test>\nDATA\nFrom: shop@site.test\nTo: ann@outside.test\nSubject: {0}\n\nsecond\n.\n"
           "QUIT\n").replace("\n", "\r\n")
each_agent = pytest.mark.parametrize("unit", [
    pytest.param(unit, id=f"{unit}-{release}",
                 marks=pytest.mark.pair(release=release, on_alpha=agent.packages, available=(*agent.packages, "msmtp")))
    for release in ("bookworm", "trixie") for unit, (agent, _) in AGENTS.items()])


def as_nobody(node, *command, **options):
    return node.run(["runuser", "-u", "nobody", "--", *command], **options)


def send_all(node, word):
    """Returns a text that only its mail has, for each sender."""
    node.write("/etc/cron.d/report", f"@reboot root echo {word}-cron-root\n@reboot nobody echo {word}-cron-user\n")
    node.sh("rm -f /run/crond.reboot; systemctl reset-failed cron; systemctl restart cron")
    as_nobody(node, "/usr/sbin/sendmail", "root", input=f"To: root\nSubject: {word}-user\n\nHello.\n")
    as_nobody(node, "/usr/lib/sendmail", "-t", "-i", input=f"To: root\nSubject: {word}-headers\n\nHello.\n")
    first, second = SESSION.split("MAIL FROM:<>")
    session = first.format(f"{word}-smtp") + "MAIL FROM:<>" + second.format(f"{word}-bounce")
    replies = as_nobody(node, "/usr/sbin/sendmail", "-bs", input=session).stdout
    assert {line[0] for line in replies.splitlines()} == {"2", "3"}, replies
    return {name: f"{word}-{name}" for name in ("cron-root", "cron-user", "user", "headers", "smtp", "bounce")}


def arrivals(node, relay, word):
    """The envelope, the addresses in the headers, and the text of each sender's mail."""
    found = {}
    for name, text in send_all(node, word).items():
        mail = relay.await_text(text)
        message = email.message_from_string(mail.text)
        found[name] = (mail.sender, mail.recipients, *(email.utils.parseaddr(message[header])[1] for header in ("From", "To")),
                       message.get_payload().replace(word, "").strip())
    node.sh("rm /etc/cron.d/report")
    return found


def on_one_machine(pair, unit):
    """Sets the agent up. Returns the relay, and what arrives there."""
    relay = pair.enter_context(Relay())
    agent, settings = AGENTS[unit]
    pair.alpha.sh(SITE + settings + agent.script)
    plain = arrivals(pair.alpha, relay, "plain")
    say(f"From one machine: {plain}")
    assert plain["cron-root"][1] == ["admin@outside.test"] and plain["smtp"][-1] == ".dot"
    return relay, plain


def compare(pair, relay, plain, when):
    for node in pair.both:
        announce(f"The senders of {node.name}, {when}")
        found = arrivals(node, relay, f"{node.name}-{when}")
        assert found == plain, {name: each for name, each in found.items() if each != plain[name]}


@each_agent
def test_agent_moves(pair, unit):
    alpha, beta = pair.both
    relay, plain = on_one_machine(pair, unit)
    protect(pair, unit, "--yes", "--no-test")
    compare(pair, relay, plain, "protected")
    move(pair, unit, beta)
    compare(pair, relay, plain, "moved")

    announce("The standby sends while it installs packages")
    alpha.sh("""/usr/libexec/clusterd/seal-data scratch; findmnt --source clusterd-scratch
        echo during-dpkg | sendmail root; /usr/libexec/clusterd/seal-data close""")
    relay.await_text("during-dpkg")

    announce("Another release's script is renewed")
    alpha.sh("echo '# Older.' >>/usr/sbin/sendmail")
    follow(beta, await_finding(beta, "its own mail"), "--yes", "--no-test")
    alpha.sh("echo renewed | sendmail root; ! grep Older /usr/sbin/sendmail")
    relay.await_text("renewed")
    await_all_well(pair)

    announce("While the group is down, the standby confirms no mail")
    beta.clusterctl("offline", unit)
    alpha.sh("ip neighbour flush dev eth0")  # Otherwise each attempt takes a minute.
    assert as_nobody(alpha, "/usr/sbin/sendmail", "root", input="Lost.\n", check=False).returncode != 0
    assert as_nobody(alpha, "/usr/sbin/sendmail", "-bs", input=SESSION).stdout.count("\n451 ") == 2

    announce("A hand-back leaves the packages' own files")
    beta.clusterctl("online", unit)
    beta.clusterctl("remove", unit, "--hand-back", "--yes")
    for node in pair.both:
        assert "sendmail" not in node.sh("dpkg-divert --list; find /usr/sbin /usr/lib -maxdepth 1 -name 'sendmail.*'")
    assert arrivals(beta, relay, "handed-back") == plain


@pytest.mark.pair(release="bare", on_alpha=POSTFIX.packages, available=POSTFIX.packages)
def test_password_in_a_closed_directory(pair):
    relay = pair.enter_context(Relay())
    pair.alpha.sh(SITE + POSTFIX.script + """
        install -d -m 700 closed; mv sasl_passwd* closed; chmod 644 closed/*
        postconf smtp_sasl_password_maps=hash:/etc/postfix/closed/sasl_passwd; systemctl restart postfix""")
    write_units(pair.alpha, shop="[Service]\nStateDirectory=shop\nExecStart=/bin/sleep infinity\n" + ENABLED)
    pair.alpha.sh("systemctl enable --now shop")
    protect(pair, "shop", "--yes", "--no-test")
    pair.beta.sh("test -s /etc/postfix/closed/sasl_passwd; echo from-beta | sendmail ann@outside.test")
    relay.await_text("from-beta")
    assert as_nobody(pair.beta, "cat", "/etc/postfix/closed/sasl_passwd", check=False).returncode != 0


@each_agent
def test_agent_on_each_node(pair, unit):
    relay, plain = on_one_machine(pair, unit)
    write_units(pair.alpha, shop="[Service]\nStateDirectory=shop\nExecStart=/bin/sleep infinity\n" + ENABLED)
    pair.alpha.sh("systemctl enable --now shop")
    assert "gets its own" in " ".join(protect(pair, "shop", "--yes", "--no-test").split())
    move(pair, "shop", pair.beta)
    compare(pair, relay, plain, "moved")
