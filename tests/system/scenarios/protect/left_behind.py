"""Servers that run and pass their checks, although their clients cannot work."""
import pytest

from harness.machine import Machine
from harness.pair import Pair
from harness.protect_steps import findings
from tools import wait_for

from .untidy import await_no_state_finding, await_state_finding

SHARES = """[office]
path = /srv/Büro Daten
read only = no
[retired]
path = /srv/retired
available = no
[private]
path = /srv/private/%U
"""


def await_finding(node: Machine, code: str, words: str) -> dict:
    return wait_for(f"status to say '{words}'", lambda: [each for each in findings(node, code) if words in each["message"]],
                    limit=120, every=2)[0]


@pytest.mark.pair(release="bare", alike=True, installed=("samba",), short_timers=True)
def test_a_move_leaves_a_share_behind(pair: Pair) -> None:
    alpha, beta = pair.both
    alpha.run(["tee", "-a", "/etc/samba/smb.conf"], input=SHARES)
    alpha.sh("systemctl restart smbd")
    alpha.write("/srv/Büro Daten/letter", "Dear Ann\n")
    pair.setup("--service", "smbd", "--no-protect")
    await_state_finding(alpha, "/var/lib/samba")
    assert not findings(alpha, "server-warning")
    alpha.clusterctl("move", "smbd", "beta", "--force")
    dead = await_finding(beta, "server-warning", "the share office cannot be opened, because its directory /srv/Büro Daten is")
    assert "more" not in dead["message"]
    left = "without its state in /var/lib/samba, which has stayed on alpha"
    await_finding(beta, "state-unprotected", left)
    alpha.systemctl("restart", "clusterd")
    pair.await_online("smbd", on=beta)
    await_finding(alpha, "state-unprotected", left)
    print(alpha.sh("clusterctl status || true"))

    beta.sh("mkdir '/srv/Büro Daten'")
    for command in {each["next"].rpartition("run: ")[2] for each in findings(alpha, "state-unprotected")}:
        alpha.sh(command)
    await_no_state_finding(alpha)
    wait_for("the share to work", lambda: not findings(beta, "server-warning"), limit=120, every=2)


@pytest.mark.pair(release="bare", alike=True, installed=("samba", "smbclient"), short_timers=True)
def test_status_agrees_with_a_client_of_each_share(pair: Pair) -> None:
    alpha = pair.alpha
    for node in pair.both:
        node.sh("mkdir -m 777 /srv/open; useradd ann; printf 'secret\\nsecret\\n' | smbpasswd -s -a ann")
    pair.setup("--service", "smbd", "--no-protect")

    def opens(share: str) -> bool:
        return "NT_STATUS" not in alpha.sh(f"smbclient //127.0.0.1/{share} -U ann%secret -c ls 2>&1 || true")

    def add_share(share: str, setting: str) -> None:
        alpha.run(["tee", "-a", "/etc/samba/smb.conf"], input=f"[{share}]\npath = /srv/open\n{setting}\n")

    add_share("sound", "vfs objects = posixacl\nforce user = ann\nforce group = +ann")
    for share, setting, lack, remedy in (
            ("scans", "force user = scanner", "the user scanner", "useradd scanner"),
            ("team", "force group = sales", "the group sales", "groupadd sales"),
            ("bin", "vfs objects = recylce", "the VFS module recylce", "sed -i /recylce/d /etc/samba/smb.conf")):
        add_share(share, setting)
        wait_for("Samba to refuse only that share", lambda: opens("sound") and not opens(share), every=1)
        dead = await_finding(alpha, "server-warning", f"the share {share} cannot be opened, because {lack} is missing")
        print(dead)
        assert "more" not in dead["message"]
        alpha.sh(remedy + "; net cache flush")
        wait_for("the share to open", lambda: opens(share), limit=120, every=1)
        wait_for("the warning to end", lambda: not findings(alpha, "server-warning"), limit=120, every=2)


@pytest.mark.pair(release="bare", alike=True, installed=("postfix",), short_timers=True)
def test_a_milter_is_down(pair: Pair) -> None:
    for node in pair.both:
        node.sh("postconf myhostname=mail.site.test smtpd_peername_lookup=no inet_protocols=ipv4 inet_interfaces=all\n"
                "systemctl restart postfix")
    pair.setup("--service", "postfix@-", "--no-files")
    wait_for("the usual answer", lambda: "tls " in pair.alpha.sh("cat /var/lib/clusterd/clients.json"), limit=120, every=2)
    pair.alpha.sh("postconf smtpd_milters=inet:127.0.0.1:8891; postfix reload")
    finding = await_finding(pair.alpha, "answer-changed", 'gets "45')
    print(finding)
    assert "certificate" not in finding["next"]
