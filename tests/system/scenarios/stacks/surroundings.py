"""An application depends on more than its own files: on logins, the host's name, trust stores and the machine's jobs."""
import http.cookiejar
import json
import re
import shlex

import pytest

from harness.application import fetch
from harness.output import announce
from harness.protect_steps import await_all_well, await_finding, patiently, run_daily_jobs, settle
from tools import wait_for

from .afterwards import NEW_AUTHORITY, commands_in_manual
from .applications import request

pytestmark = pytest.mark.pair(release="bare", stage="paired", short_timers=True)
ADDRESS = "10.0.0.101"
SHOP = """[Service]
StateDirectory=shop
ExecStartPre=/bin/sh -c '! test -e /run/broken || ! mountpoint /var/lib/shop'
ExecStart=/bin/sh -c 'mkdir -p /var/lib/shop/log; date >>/var/lib/shop/log/shop.log; exec sleep infinity 3>>/var/lib/shop/orders'
[Install]
WantedBy=multi-user.target
"""


def protect(pair, unit, *options, code=0):
    return pair.alpha.clusterctl("protect", unit, "--address", ADDRESS, "--storage", "copy", *options, code=code)


def risks(pair, unit, *options):
    return {each["name"]: each["reason"] for each in json.loads(protect(pair, unit, "--dry-run", "--json", *options))["at_risk"]}


def move(pair, group, node):
    settle(pair.alpha)
    pair.alpha.clusterctl("move", group, node.name)


@pytest.mark.pair(installed=("logrotate",))
def test_unfinished_and_then_sealed(pair):
    alpha, beta = pair.both
    alpha.write("/etc/systemd/system/shop.service", SHOP)
    alpha.sh("systemctl enable --now shop; touch /run/broken")
    with pair.expecting("restarted", "restarts-used-up"):
        protect(pair, "shop", "--yes", code=1)
    step = await_finding(beta, "The group shop is unfinished")["next"]
    assert "Failover at risk" in alpha.clusterctl("status", code=None)
    assert "unfinished" in alpha.clusterctl("move", "shop", "beta", code=5)
    alpha.sh("rm /run/broken")
    alpha.clusterctl(*shlex.split(re.search(r"on alpha: clusterctl (.*?)\. To keep", step)[1]), "--yes")
    await_all_well(pair)

    announce("The standby's housekeeping meets the seal")
    for node in pair.both:
        node.write("/etc/logrotate.d/shop", "/var/lib/shop/log/*.log {\n  missingok\n}\n")
        node.write("/etc/logrotate.d/shop-errors", "/var/lib/shop/log/errors {\n  missingok\n}\n")
        node.write("/etc/tmpfiles.d/shop.conf", "d /var/lib/shop/tmp 0755 root root 1d\n")
    run_daily_jobs(pair)
    beta.write("/etc/systemd/system/report.service", "[Service]\nType=oneshot\nReadWritePaths=-/var/lib/shop/log\nExecStart=true\n")
    beta.sh("! systemctl start report")
    step = await_finding(alpha, "report.service has failed on beta, because it needs /var/lib/shop")["next"]
    beta.write("/etc/systemd/system/report.service.d/override.conf", "[Service]\n" + re.search("'(ExecCondition.*?)'", step)[1])
    beta.sh("systemctl daemon-reload; " + step.partition("Then run: ")[2])
    await_all_well(pair)

    announce("logrotate has a mistake of its own")
    beta.write("/etc/logrotate.d/wrong", "/var/log/nothing.log {\n}\n")
    beta.sh("! systemctl start logrotate")
    settle(alpha)
    beta.systemctl("is-failed", "logrotate")


@pytest.mark.pair(on_alpha=("nginx", "ca-certificates"), available=("certbot",))
def test_certificates(pair):
    alpha, beta = pair.both
    live = "/etc/letsencrypt/live/shop"
    alpha.write("/etc/nginx/conf.d/shop.conf",
                f"server {{ listen 443 ssl; ssl_certificate {live}/cert.pem; ssl_certificate_key {live}/key.pem; }}\n")
    alpha.write("/etc/systemd/system/snap.certbot.renew.service",
                "[Service]\nType=oneshot\nExecStart=/usr/bin/snap run certbot.renew\n")
    alpha.write("/etc/systemd/system/snap.certbot.renew.timer", "[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n")
    authority = alpha.sh(NEW_AUTHORITY)
    alpha.write("/usr/local/share/ca-certificates/office.crt", authority)
    alpha.sh(f"""mkdir -p {live}; cd {live}
        openssl req -x509 -days 90 -newkey rsa:2048 -nodes -subj /CN=shop -keyout key.pem -out cert.pem
        update-ca-certificates; systemctl enable --now snap.certbot.renew.timer; systemctl restart nginx""")
    found = risks(pair, "nginx")
    assert "install the package certbot" in found.pop("snap.certbot.renew.timer")
    assert ['"Office CA"' in reason for reason in found.values()] == [True]

    alpha.sh("systemctl disable --now snap.certbot.renew.timer; rm /etc/systemd/system/snap.certbot.*")
    alpha.apt_install("certbot")
    assert "certbot.timer" in protect(pair, "nginx", "--yes")
    beta.write("/usr/local/share/ca-certificates/office.crt", authority)
    beta.sh("update-ca-certificates")
    await_all_well(pair)

    announce("One path in the copied files is too long")
    alpha.sh("cd /etc/nginx; for level in $(seq 11); do name=$(printf %0200d $level); mkdir $name; cd $name; done\n"
             "echo new >/etc/nginx/new")
    await_finding(alpha, "is not copied, because its path is longer")
    wait_for("the other file", lambda: beta.sh("cat /etc/nginx/new"), limit=60, every=1)
    alpha.sh("rm -r /etc/nginx/000*")
    await_all_well(pair)


@pytest.mark.pair(on_alpha=("nginx", "php-fpm"))
def test_neighbour_between_two_sites(pair):
    """Files are renamed from one site to the other, so the command must not separate them unasked."""
    alpha = pair.alpha
    alpha.write("/etc/nginx/sites-available/default",
                "server { listen 80; root /var/www/one; location /two { alias /var/www/two; } }\n")
    alpha.sh("""useradd --system archive; cd /var/www; install -d -o www-data one two; install -d -o archive archive
        echo one >one/index.html; echo kept >archive/file; systemctl restart nginx""")
    assert "--without /var/www/archive" in risks(pair, "nginx")["/var/www/archive"]
    assert not risks(pair, "nginx", "--with", "/var/www")
    assert "and back" in protect(pair, "nginx", "--yes", "--without", "/var/www/archive")
    await_all_well(pair)
    move(pair, "nginx", pair.beta)
    assert fetch(ADDRESS, "/") == "one\n"
    alpha.sh("grep kept /var/www/archive/file")
    await_all_well(pair)


@pytest.mark.pair(on_alpha=("samba",))
def test_user_share(pair):
    alpha = pair.alpha
    alpha.sh("install -d -m 777 /srv/scans; echo kept >/srv/scans/file; net usershare add scans /srv/scans")
    assert "--with /srv/scans" in risks(pair, "smbd")["/srv/scans"]
    protect(pair, "smbd", "--yes", "--with", "/srv/scans")
    move(pair, "smbd", pair.beta)
    pair.beta.sh("net usershare info scans | grep path=/srv/scans; grep kept /srv/scans/file")
    await_all_well(pair)


@pytest.mark.pair(on_alpha=("jupyterhub",))
def test_logins_through_pam(pair):
    alpha, beta = pair.both
    alpha.sh("useradd --create-home ann; echo ann:secret | chpasswd")

    def log_in(address):
        cookies = http.cookiejar.CookieJar()
        return "Logout" in request(address + ":8000", "/hub/login?next=/hub/home", b"username=ann&password=secret", cookies=cookies)
    patiently("a login", lambda: log_in(alpha.address))
    assert "Set them on the other node too" in risks(pair, "jupyterhub")["/etc/pam.d/login"]
    protect(pair, "jupyterhub", "--yes", "--with", "/home/ann", "--without", "/etc/pam.d/login")
    beta.sh("echo ann:secret | chpasswd")
    move(pair, "jupyterhub", beta)
    patiently("a login", lambda: log_in(ADDRESS))


@pytest.mark.parametrize("release", [pytest.param(name, marks=pytest.mark.pair(release=name, on_alpha=("rabbitmq-server",)))
                                     for name in ("bookworm", "trixie")])
def test_data_under_the_nodes_name(pair, release):
    alpha, beta = pair.both
    alpha.sh("rabbitmqctl await_startup; rabbitmqctl add_vhost orders")
    assert "not completely protected" in protect(pair, "rabbitmq-server", "--yes")
    await_finding(alpha, "rabbit@alpha")
    assert "Data under the node's name" in " ".join(alpha.clusterctl("move", "rabbitmq-server", "beta", code=5).split())
    announce(alpha.sh(commands_in_manual("Data under the node's name")))
    await_all_well(pair)
    settle(alpha)
    alpha.power_cut()
    pair.await_online("rabbitmq-server", on=beta)
    assert "orders" in beta.sh("rabbitmqctl await_startup; rabbitmqctl list_vhosts")
