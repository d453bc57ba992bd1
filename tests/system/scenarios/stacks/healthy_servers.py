"""A default check restarts a server that hangs, and none that refuses the check or waits for a backup."""
import time

import pytest

from harness.network import SERVICE
from harness.output import announce
from harness.probe import expect
from scenarios.containers.web_group import DISK, cluster_with
from tools import run, wait_for

SPOOL = "/var/spool/cups"
# The web servers' checks are those of their profiles, and the others are implied.
CLUSTER = cluster_with(f"""
  <group name="printing" preferred="alpha">
    <filesystem name="spool" device="{DISK}" mount="{SPOOL}" type="ext4" protection="permit"/>
    <service name="cups" unit="cups.service" depends="spool"/>
    <print-queue name="laser" device="socket://127.0.0.1:9101" model="raw" depends="cups"/>
    <ip-address name="print-ip" address="{SERVICE}/24" interface="eth0" depends="laser"/>
  </group>
  <group name="files" preferred="alpha">
    <service name="smbd" unit="smbd.service"/>
    <file-share name="docs" protocol="smb" path="/srv" guest="yes" depends="smbd"/>
  </group>
  <group name="web" preferred="alpha">
    <service name="nginx" unit="nginx.service"><health type="http" url="http://127.0.0.1/" status="200-599" every="5s"/></service>
  </group>
  <group name="behind-proxy" preferred="alpha">
    <service name="apache2" unit="apache2.service">
      <health type="tcp" address="127.0.0.1" port="81" send="OPTIONS * HTTP/1.0\\r\\n\\r\\n" expect="HTTP/1."
              every="10s" timeout="5s" patience="30s"/>
    </service>
  </group>
""")
SERVERS = ("cups", "smbd", "nginx", "apache2")
# The tests' machine has only Apache's program.
APACHE = """LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule remoteip_module /usr/lib/apache2/modules/mod_remoteip.so
ServerName localhost\nListen 127.0.0.1:81\nUser www-data\nGroup www-data\nPidFile /run/apache.pid\nErrorLog /run/apache.log
"""
APACHE_UNIT = "[Service]\nExecStart=/usr/sbin/apache2 -d /etc -f apache.conf -DFOREGROUND\nExecReload=kill -HUP $MAINPID\n"
# cupsd ends when it reloads, so it has its policy from the start.
CUPS_SETTINGS = r"""sed -i 's/^Listen localhost:631/Port 631/' /etc/cups/cupsd.conf
    sed -i '0,/<Policy default>/s//&\n<Limit Get-Jobs>\nAuthType Basic\nRequire user ann\n<\/Limit>/' /etc/cups/cupsd.conf"""
REFUSALS = r"""sed -i '/^\[global\]/a hosts allow = 10.0.0.0/24\nhosts deny = ALL' /etc/samba/smb.conf
    echo 'server { listen 80 default_server; return 444; }' >/etc/nginx/sites-available/default
    echo 'RemoteIPProxyProtocol On' >>/etc/apache.conf
    systemctl reload smbd nginx apache2"""
FIREWALL = """table inet office { chain input { type filter hook input priority 0
    tcp dport 445 ip saddr != 10.0.0.0/24 drop
    tcp dport 80 ip saddr != 10.0.0.0/24 reject with tcp reset
}; }
"""


def processes(node):
    return {name: node.sh(f"systemctl show -P MainPID {name}").strip() for name in SERVERS}


def await_check(node, name, result, words=""):
    def has_it():
        seen = next(each for group in node.status()["groups"] for each in group["resources"] if each["name"] == name)
        expect(seen["health"] == result and words in (seen["message"] or ""), f"{result} with '{words}'", seen)
        return True
    wait_for(f"the check of {name}", has_it, limit=90, every=2)


@pytest.mark.pair(storage="shared-disk")
def test_only_a_hang_is_restarted(pair):
    alpha = pair.alpha
    for node in pair.both:
        node.sh(CUPS_SETTINGS)
        node.write("/etc/apache.conf", APACHE)
        node.write("/etc/systemd/system/apache2.service", APACHE_UNIT)
        node.sh(r"sed -i '/^\[global\]/a include = /run/samba/clusterd.conf' /etc/samba/smb.conf; systemctl daemon-reload")
    pair.start(CLUSTER, "system")
    for group in ("printing", "files", "web", "behind-proxy"):
        pair.await_online(group, on=alpha)
    for name in SERVERS:
        await_check(alpha, name, "ok")
    before = processes(alpha)

    announce("A print job arrives while a backup has frozen the spool")
    alpha.sh(f"fsfreeze --freeze {SPOOL}")
    try:
        thaw = time.monotonic() + 45
        alpha.sh("systemd-run --unit=job --remain-after-exit lp -d laser -o raw /etc/hostname")
        await_check(alpha, "cups", "degraded", "a filesystem is frozen")
        time.sleep(max(0, thaw - time.monotonic()))
    finally:
        alpha.sh(f"fsfreeze --unfreeze {SPOOL}")
    await_check(alpha, "cups", "ok")
    wait_for("the job", lambda: "d00001-001" in alpha.sh(f"ls {SPOOL}"), limit=60, every=1)

    announce("Each server's policy refuses its check")
    alpha.sh(REFUSALS)
    time.sleep(50)  # A check's patience and its repetition end within this time.
    for client in ("lpstat -u clusterd", "smbclient -N -L 127.0.0.1", "curl http://127.0.0.1", "curl http://127.0.0.1:81"):
        alpha.sh(f"! {client}")
    for name in SERVERS:
        await_check(alpha, name, "ok")
    run(["smbclient", f"//{alpha.address}/docs", "--configfile=/dev/null", "-N", "-c", "ls"])
    assert processes(alpha) == before

    announce("The firewall admits only the clients' network")
    alpha.sh(f"nft -f - <<'END'\n{FIREWALL}END")
    for name in ("smbd", "nginx"):
        await_check(alpha, name, "degraded", "firewall")
    run(["smbclient", f"//{alpha.address}/docs", "--configfile=/dev/null", "-N", "-c", "ls"])
    alpha.sh("nft delete table inet office")
    for name in SERVERS:
        await_check(alpha, name, "ok")
    assert processes(alpha) == before

    announce("The same servers hang")
    with pair.expecting("restarted"):
        alpha.sh("systemctl kill --signal=STOP " + " ".join(SERVERS))
        wait_for("new processes", lambda: not set(processes(alpha).values()) & {"0", *before.values()}, limit=300, every=2)
        for group in ("printing", "files", "web", "behind-proxy"):
            pair.await_online(group, on=alpha)
