"""Layouts that a plan must not overlook or refuse."""
import json

import pytest

from harness.application import fetch, options_for
from harness.network import SERVICE
from harness.protect_steps import audit, await_all_well, complaints, install, patiently, protect, store
from tools import wait_for

from .commands import COPY, has
from .python_application import PythonApplication
from .web import WordPress

HUB = """[Service]
WorkingDirectory=/opt/hub
ExecStartPre=/usr/local/bin/hub-tool /opt/hub/started-on-%H
ExecStart=/usr/bin/python3 -m http.server 8094
[Install]
WantedBy=multi-user.target
"""


@pytest.mark.pair(release="bare", installed=("python3",), short_timers=True)
def test_unit_in_the_data_and_a_large_program(pair):
    alpha, beta = pair.both
    alpha.write("/opt/hub/etc/hub.service", HUB)
    alpha.sh("cp /usr/bin/touch /usr/local/bin/hub-tool; truncate --size 520M /usr/local/bin/hub-tool\n"
             "systemctl enable --now /opt/hub/etc/hub.service")
    pair.setup()
    has(alpha.clusterctl("protect", "hub", *COPY, "--yes"), "becomes a copy of /opt/hub/etc/hub.service", "is protected. It has")
    has(patiently("the page", lambda: fetch(SERVICE + ":8094", "/")), "started-on-alpha", "started-on-beta")
    for node in pair.both:
        assert node.sh("cat /etc/systemd/system/hub.service") == HUB
        assert not node.sh("find /etc/systemd/system/*.wants -name hub.service")
    await_all_well(pair)

    beta.sh("mv /var/lib/dpkg/status /root; touch /var/lib/dpkg/status")
    wait_for("status to admit its doubt", lambda: "not known whether beta has all" in str(complaints(alpha)), limit=180, every=1)
    beta.sh("mv /root/status /var/lib/dpkg")
    await_all_well(pair)


@pytest.mark.pair(release="bare", installed=("samba", "smbclient"), short_timers=True)
def test_home_shares(pair):
    """Debian's smb.conf has [homes]. An administrator works in her home on alpha throughout."""
    alpha, beta = pair.both
    for node in pair.both:
        node.sh("useradd --create-home --shell /bin/sh --groups sudo ann")
        node.write("/home/ann/.ssh/authorized_keys", node.name)
    alpha.sh("useradd --create-home dora; echo letter >/home/dora/draft; printf 'secret\\nsecret\\n' | smbpasswd -s -a dora\n"
             "systemctl restart smbd; systemd-run --unit shell --uid ann --working-directory /home/ann sleep infinity")
    pair.setup()
    result = json.loads(alpha.clusterctl("protect", "smbd", "--with", "/home", *COPY, "--yes", "--json"))
    assert result["verdict"] == "protected" and "/home/ann" in result["stays"]
    await_all_well(pair)
    alpha.clusterctl("move", "main", "beta")
    has(beta.sh(f"smbclient -U dora%secret //{SERVICE}/dora -c 'get draft -'"), "letter")
    alpha.systemctl("is-active", "shell")
    for node in pair.both:
        assert node.sh("cat /home/ann/.ssh/authorized_keys") == node.name


@pytest.mark.pair(**options_for(WordPress), stage="paired", short_timers=True)
def test_wordpress_with_its_own_address_and_a_weak_table(pair):
    alpha, app = pair.alpha, WordPress(pair, "10.0.0.101")
    install(app)
    alpha.sh("sed -i s,/var/www/html,/usr/share/wordpress, /etc/apache2/sites-available/000-default.conf\n"
             "systemctl reload apache2\n"
             f"mariadb wordpress -e \"update wp_options set option_value = 'http://{alpha.address}'"
             " where option_name in ('home', 'siteurl'); create table hits (id int primary key) engine MyISAM\"")
    has(protect(app, *COPY, "--yes"), f"sends clients to {alpha.address}, which is this node's own address")
    assert "wordpress.hits" in str(complaints(alpha))
    wait_for("the standby", lambda: alpha.clusterctl("check-standby"), limit=180, every=3)
    alpha.clusterctl("move", app.group, "beta")
    assert "wordpress.hits" in str(complaints(pair.beta))


@pytest.mark.parametrize("kind", [pytest.param(kind, marks=pytest.mark.pair(**options_for(kind), stage="paired", short_timers=True))
                                  for kind in (WordPress, PythonApplication)])
def test_replaced_node(pair, kind):
    """The new machine gets the web server's settings before its package, and lacks the database servers."""
    alpha, app = pair.alpha, kind(pair, "10.0.0.101")
    install(app)
    protect(app, *COPY, "--yes", "--no-test")
    app.address = app.service_address
    pair.beta.power_cut()
    store(app, "alone")
    pair.install_and_boot(pair.replace("beta"))
    alpha.sh("rm -f /root/.ssh/known_hosts")
    alpha.clusterctl("replace-node", "beta", "--yes")
    await_all_well(pair)
    alpha.power_cut()
    audit(app)
