"""What a stack gets from its machine: mail, cron and the package manager. Each must work on the second node as on the first."""
import shlex
import socket

from harness.output import announce
from harness.protect_steps import await_all_well, patiently, store


def install_services(app, relay):
    app.alpha.sh(app.agent.script)
    app.alpha.write("/etc/cron.d/report", "MAILTO=jobs@outside.test\n"
                    f'* * * * * root ls {app.directory} >/dev/null && echo "The job ran on $(hostname)."\n')
    check_mail(app, relay, "before-the-cluster")
    app.pair.flush()


def check_mail(app, relay, word):
    patiently("the application to send a mail", lambda: app.send_mail("mail-" + word) or True)
    return relay.await_text("mail-" + word)


def accepts_mail(address):
    with socket.socket() as client:
        return client.connect_ex((address, 25)) == 0


def check_services(app, relay, word):
    announce("Mail and cron jobs")
    owner, standby = app.owner(), app.pair.other(app.owner())
    mail = check_mail(app, relay, word)
    if not app.receives_mail:
        assert mail.source == owner.address and standby.name not in mail.greeting
        assert not accepts_mail(app.beta.address)
    for node in app.pair.both:
        node.run(["runuser", "-u", "nobody", "--", "/usr/sbin/sendmail", "-FCronDaemon", "-i", "-B8BITMIME", "-oem",
                  "root@outside.test"], input=f"Subject: A warning\n\n{node.name}-{word}\n")
        relay.await_text(f"{node.name}-{word}")
    relay.await_text(f"The job ran on {owner.name}.")
    relay.mails.clear()
    relay.await_text(f"The job ran on {owner.name}.")
    assert not relay.with_text(f"The job ran on {standby.name}.")


def reinstall(app):
    """The packages' scripts run as in an upgrade, on the node on which nobody has answered their questions."""
    announce("The packages are installed again on the second node")
    present = app.beta.sh(r"dpkg-query -Wf '${db:Status-Abbrev}${Package}\n' | sed -n 's/^ii *//p'").split()
    names = [name for name in (*app.packages, *app.reinstalled, *app.agent.packages) if name in present]
    app.beta.sh("apt-get -qy --reinstall install " + shlex.join(names))
    store(app, "after-the-reinstallation")
    await_all_well(app.pair)
