"""The Sentinel's service starts without a password file only if the password is switched off."""
from harness.probe import expect
from tools import wait_for

SERVERS = ("redis",)


def play(db):
    node = db.replica()
    expect(node.run(["systemctl", "start", "clusterd-sentinel"], check=False).returncode, "a refusal to start", "a start")
    node.write("/etc/default/clusterd-sentinel", "OPTIONS=--no-password\n")
    node.systemctl("restart", "clusterd-sentinel")
    question = f"redis-cli -p 26379 SENTINEL get-master-addr-by-name {db.resource}"
    wait_for("the primary's address", lambda: str(db.port) in db.shell(node, question), 60, 0.5)
    node.systemctl("stop", "clusterd-sentinel")
