"""Debian's nginx, HAProxy, Samba and PostgreSQL are set up by `setup` and `add` alone, and keep a changed configuration and a new
certificate through a power cut. `clusterctl compare` reports what is not copied."""
import glob
import json
import os
import shutil

import pytest

from harness.network import CLIENT
from harness.probe import expect
from harness.protect_steps import complaints
from harness.setup_steps import BASIC, CUT_OFF, FAILED_START, enter
from harness.votes import QUORUM
from tools import run, wait_for

pytestmark = pytest.mark.pair(short_timers=True)
WEB, PROXY, SHARE, DATABASE = (f"10.0.0.{number}" for number in range(100, 104))
CLUSTER = min(glob.glob("*/main", root_dir="/etc/postgresql"), default="")
PG = "/etc/postgresql/" + CLUSTER
SETUP = " ".join([*BASIC, "--yes --timing 6s --finish-connections 0s --group web --quorum-disk", QUORUM])
PSQL = "cd /; runuser -u postgres -- psql -Xqc"
SITE = """server { listen 80; listen 443 ssl; root /var/www/html; return 200 "first";
  ssl_certificate /etc/letsencrypt/live/shop/fullchain.pem; ssl_certificate_key /etc/letsencrypt/live/shop/privkey.pem; }
"""
FRONTEND = """frontend shop
  bind :8443 ssl crt /etc/ssl/private/proxy.pem
  http-request return status 200 content-type text/plain string first
"""
CERTIFICATES = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=$N -keyout k -out c
mkdir -p /etc/letsencrypt/{live,archive}/shop
cp c /etc/letsencrypt/archive/shop/c$N.pem; ln -sf ../../archive/shop/c$N.pem /etc/letsencrypt/live/shop/fullchain.pem
cp k /etc/letsencrypt/archive/shop/k$N.pem; ln -sf ../../archive/shop/k$N.pem /etc/letsencrypt/live/shop/privkey.pem
cat c k >/etc/ssl/private/proxy.pem
install -o postgres -m 644 c /etc/ssl/db.crt; install -o postgres -m 600 k /etc/ssl/db.key
"""


def shell(node, commands, code=0):
    return enter(node, ["env", "-C", "/root", "bash", "-ec", commands], code)


def has(output, *parts):
    for part in parts:
        expect(part in output, part, output)
    return True


def status_has(pair, text):
    def look():
        return has(" ".join(pair.alpha.run(["clusterctl", "status"], check=False).stdout.split()), text)
    wait_for(f"status to show '{text}'", look, limit=120, every=2)


def no_problem(pair):
    """The share is on no filesystem of the cluster, so the advice on that remains."""
    def look():
        text = pair.alpha.run(["clusterctl", "status"], check=False).stdout
        problems = [each for each in complaints(pair.alpha) if "warning: <file-share" not in each]
        expect(not problems and "beta: current" in text, "a current replica and no problem", text)
        return True
    wait_for("status to show no problem", look, limit=120, every=2)


def prepare(pair):
    for node in pair.both:
        node.write("/srv/docs/readme", "text\n")
        node.write("/etc/clusterd/secrets/pg", "example\n", 0o600)
        node.systemctl("start", "smbd")
    alpha = pair.alpha
    alpha.write("/etc/nginx/conf.d/shop.conf", SITE)
    alpha.write(f"{PG}/conf.d/tls.conf", "ssl = on\nssl_cert_file = '/etc/ssl/db.crt'\nssl_key_file = '/etc/ssl/db.key'\n")
    pair.alpha.sh(f"N=first; {CERTIFICATES} rm /etc/nginx/sites-enabled/default; systemctl start nginx\n"
                  f"echo '{FRONTEND}' >>/etc/haproxy/haproxy.cfg")


def failed_setup(pair):
    listing = "find /etc/nginx /etc/letsencrypt /var/tmp/clusterd-setup* -printf '%p %m %l\\n' | sort"
    before = pair.beta.sh(listing)
    # A trial start does not see the daemon's socket, so only the real start fails.
    pair.beta.write("/etc/systemd/system/nginx.service.d/fail.conf",
                    "[Service]\nExecStartPre=/bin/sh -c 'test -S /run/clusterd/clusterd.sock || exit 0; "
                    "echo edit >/etc/nginx/note; false'\n")
    has(shell(pair.alpha, SETUP, 1), "Copying /etc/nginx to beta", "All changes were undone")
    has(shell(pair.beta, "cat /etc/nginx/note; rm /etc/nginx/note"), "edit")
    pair.alpha.sh("rm -f /etc/nginx/note")
    expect(pair.beta.sh(listing) == before, "beta's own files", pair.beta.sh(listing))
    shutil.rmtree(pair.beta.root + "/etc/systemd/system/nginx.service.d")
    pair.beta.systemctl("daemon-reload")


def set_up(pair):
    pair.alpha.write("/var/www/html/shop.html", "shop\n")
    has(shell(pair.alpha, SETUP + " --no-test"), "removes these files on beta: /etc/nginx/sites-enabled/default.",
        "/var/www/html differs")
    pair.beta.write("/var/www/html/shop.html", "shop\n")
    has(shell(pair.alpha, f"clusterctl add service haproxy --yes --address {PROXY}"),
        'trial="yes"', "replaces these files on beta: /etc/haproxy/haproxy.cfg.", 'validate="/usr/sbin/haproxy -c -f')
    shell(pair.alpha, f"clusterctl add share /srv/docs --protocol smb --set guest=yes --no-protect --yes --address {SHARE}")
    status_has(pair, "has state in smbd.service")
    shell(pair.alpha, "clusterctl compare --acknowledge state:smbd.service")
    shell(pair.alpha, f"clusterctl add database postgres --cluster {CLUSTER} --password-file /etc/clusterd/secrets/pg --yes "
          f"--address {DATABASE}")
    no_problem(pair)
    has(shell(pair.beta, "clusterctl compare"), "No difference between alpha and beta needs attention")


def differences(pair):
    found = json.loads(pair.alpha.run(["clusterctl", "compare", "--json"], check=False, timeout=120).stdout)
    return {each["id"]: each["affects_takeover"] for each in found["differences"]}


def alter_system(pair):
    path = f"/var/lib/postgresql/{CLUSTER}/postgresql.auto.conf"
    shell(pair.beta, f"{PSQL} 'ALTER SYSTEM SET work_mem = 7777'")
    status_has(pair, path + " differs")
    has(shell(pair.beta, "clusterctl check-standby", 1), path)
    has(shell(pair.beta, "clusterctl compare", 1), "| work_mem = '7777'")
    seen = shell(pair.beta, "runuser -u nobody -g clusterd -- clusterctl compare", 1)
    expect(path in seen and "7777" not in seen, "the path without the content", seen)
    shell(pair.beta, "clusterctl compare --acknowledge /etc/nothing", 5)
    shell(pair.beta, f"clusterctl compare --acknowledge {path}; clusterctl compare")
    no_problem(pair)
    shell(pair.beta, f"{PSQL} 'ALTER SYSTEM SET work_mem = 8888'; clusterctl compare", 1)
    shell(pair.alpha, f"{PSQL} 'ALTER SYSTEM SET work_mem = 8888'; clusterctl compare --forget {path}; clusterctl compare")


def web_content(pair):
    shell(pair.alpha, "echo offer >/var/www/html/offer.html")
    status_has(pair, "/var/www/html differs")
    has(shell(pair.beta, "clusterctl compare", 1), "alpha | offer.html")
    shell(pair.beta, "echo offer >/var/www/html/offer.html; clusterctl compare")


def other_kinds(pair):
    drop_in = "/etc/systemd/system/haproxy.service.d/limits.conf"
    pair.alpha.write(drop_in, "[Service]\nMemoryMax=2G\n")
    changes = f"ip route add 10.9.0.0/16 via {CLIENT}; sysctl -q net.ipv4.ip_nonlocal_bind=1; usermod -aG mail www-data"
    shell(pair.alpha, changes + "; sysctl -q net.core.somaxconn=999\n"
          "nft 'add table inet site; add chain inet site web; add rule inet site web tcp dport 80 accept'\n"
          "sed -i '/^Package: haproxy$/,/^$/s/^Version: .*/&+local1/' /var/lib/dpkg/status; clusterctl compare", 1)
    quiet = dict.fromkeys(["package:haproxy", "kernel:net.core.somaxconn", "firewall:inet site web: tcp dport 80 accept"], False)
    loud = dict.fromkeys(["unit:" + drop_in, "route:10.9.0.0/16", "kernel:net.ipv4.ip_nonlocal_bind", "user:www-data"], True)
    found = differences(pair)
    expect(found == quiet | loud, quiet | loud, found)
    shell(pair.alpha, "clusterctl status || true")
    os.unlink(pair.alpha.root + drop_in)
    shell(pair.beta, changes)
    no_problem(pair)


def clients_get(version):
    def output(command):
        return run(["sh", "-c", f"timeout 20 {command} 2>&1 </dev/null"], check=False).stdout
    for server in (f"{WEB}:443", f"{PROXY}:8443"):
        has(output(f"curl -sk --noproxy '*' https://{server}/"), version)
    for server in (f"{WEB}:443", f"{PROXY}:8443", f"{DATABASE}:5432 -starttls postgres"):
        has(output(f"openssl s_client -connect {server}").replace(" = ", "="), f"subject=CN={version}")
    has(output(f"smbclient -N -L {SHARE}"), "docs", "(second)" if version == "second" else "(Samba")
    answer = output(f"psql -XwAt -h {DATABASE} -U postgres -c 'SHOW lock_timeout'")
    return has(answer, "42s" if version == "second" else "no pg_hba.conf entry")


def standby_stays_startable(pair):
    site = "/etc/nginx/conf.d/blog.conf"
    shell(pair.alpha, f"mkdir /var/log/blog; echo 'server {{ listen {WEB}:81; access_log /var/log/blog/log; }}' >{site}")
    status_has(pair, "beta is behind")
    shell(pair.beta, f"test ! -e {site}; nginx -t; mkdir /var/log/blog")
    wait_for("beta to catch up", lambda: pair.beta.run(["test", "-e", site]), limit=90, every=1)
    shell(pair.alpha, f"rm {site}")
    no_problem(pair)


def change_and_cut_power(pair):
    clients_get("first")
    shell(pair.alpha, f"""N=second; {CERTIFICATES}sed -i s/first/second/ /etc/nginx/conf.d/shop.conf /etc/haproxy/haproxy.cfg
sed -i '0,/^.global.$/s//&\\n   server string = second/' /etc/samba/smb.conf
echo 'hostssl all postgres {CLIENT}/32 trust' >>{PG}/pg_hba.conf; echo 'lock_timeout = 42s' >>{PG}/postgresql.conf""")
    files = (f"cat /etc/nginx/conf.d/* /etc/haproxy/*.cfg /etc/samba/smb.conf {PG}/*.conf /etc/ssl/db.* /etc/ssl/private/proxy.pem "
             "/etc/letsencrypt/live/shop/*")
    wait_for("beta to have the changes", lambda: pair.alpha.sh(files) == pair.beta.sh(files), limit=60, every=0.5)
    pair.alpha.power_cut()
    wait_for("beta to serve the changes", lambda: clients_get("second"), limit=120, every=2)


def test_failed_setup(pair):
    """It restores beta's files, and keeps an edit. The next setup succeeds."""
    prepare(pair)
    with pair.expecting(*CUT_OFF, *FAILED_START):
        failed_setup(pair)
    shell(pair.alpha, SETUP + " --no-test")


def test_kinds_of_differences(pair):
    for step in (prepare, set_up, alter_system, other_kinds):
        step(pair)


def test_files_and_compare(pair):
    pair.play([
        ("Only alpha has the sites and the certificates", prepare),
        ("Set up four servers", set_up),
        ("The standby keeps files that it can start with", standby_stays_startable),
        ("Web content on one node is reported", web_content),
        ("Change everything on the owner, and cut its power", change_and_cut_power),
    ])
