"""`clusterctl reload` also reloads the application's service and process, and says what it cannot reload."""
from harness.probe import expect
from tools import wait_for

SERVERS = ("postgres",)
SLEEPER = "[Service]\nExecStart=sleep infinity\n"
GROUP = """<group name="shop"> <service name="front" unit="front.service"/> <service name="fixed" unit="fixed.service"/>
  <process name="queue" command="/usr/local/bin/queue"/> </group>"""


def apply(db, text):
    db.nodes[0].write("/root/next.xml", text)
    db.ctl("apply", "/root/next.xml", on=db.nodes[0])


def await_marks(db, wanted):
    wait_for(wanted, lambda: "".join(db.shell(node, "ls /run/shop") for node in db.nodes).split() == wanted.split(), 60, 0.5)


def play(db):
    for node in db.nodes:
        node.write("/etc/systemd/system/front.service", SLEEPER + "ExecReload=mkdir /run/shop/front\n")
        node.write("/etc/systemd/system/fixed.service", SLEEPER)
        node.write("/usr/local/bin/queue",
                   "#!/bin/sh\ntrap 'touch /run/shop/queue' HUP\ntouch /run/shop/up\nwhile :; do sleep 1; done\n", 0o755)
        db.shell(node, "mkdir /run/shop")
    before = db.shell(db.nodes[0], "clusterctl show config")
    apply(db, before.replace("</cluster>", GROUP + "</cluster>"))
    db.ctl("online", "shop")
    db.ctl("reload", "shop", on=db.nodes[1])
    await_marks(db, "front up")
    db.ctl("reload", "queue", "--json")
    await_marks(db, "front queue up")
    for name, code, phrase in ("front", 1, "journalctl -u front"), ("fixed", 5, "clusterctl restart fixed"), ("frnt", 5, "front"):
        done = db.nodes[0].run(["clusterctl", "reload", name], check=False)
        expect(done.returncode == code and phrase in done.stderr, f"exit code {code} and '{phrase}'", done)
    apply(db, before)
