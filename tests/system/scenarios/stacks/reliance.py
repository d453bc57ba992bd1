"""Whatever an application relies on is on the other node, or is named. Each scenario also has a case in which nothing acts."""
import json
import re
import shlex

import pytest

from harness.application import fetch
from harness.mail_relay import EXIM, PASSWORD, POSTFIX, Relay
from harness.output import announce
from harness.protect_steps import await_all_well, await_finding, complaints, findings, patiently, replace_standby, settle
from harness.terminal import Terminal
from tools import wait_for

from .applications import PHP_MAIL
from .surroundings import ADDRESS, move, protect, risks

pytestmark = pytest.mark.pair(release="bare", stage="paired", short_timers=True)
APACHE = ("apache2", "libapache2-mod-php")
ENABLED = "[Install]\nWantedBy=multi-user.target\n"


def write_units(node, **units):
    for name, text in units.items():
        node.write(f"/etc/systemd/system/{name}.service", text)
    node.sh("systemctl daemon-reload")


def follow(node, finding, *options):
    """Runs the first command of the next step."""
    return node.clusterctl(*shlex.split(re.search(r"'clusterctl (.*?)'", finding["next"])[1]), *options)


def is_active(node, unit):
    return node.systemctl("is-active", unit, check=False).returncode == 0


@pytest.mark.parametrize("release", [pytest.param(name, marks=pytest.mark.pair(release=name)) for name in ("bookworm", "trixie")])
def test_pulled_in_units(pair, release):
    alpha, beta = pair.both
    idle = "[Service]\nExecStart=/bin/sleep infinity\n"
    alpha.write("/usr/local/bin/migrate", "#!/bin/sh\ndate >>/run/migrations\n", 0o755)
    write_units(alpha, queue=idle, tunnel=idle + ENABLED, monitor=idle + ENABLED, worker=idle + ENABLED,
                migrate="[Service]\nType=oneshot\nExecStart=/usr/local/bin/migrate\n",
                shop="[Unit]\nRequires=queue.service migrate.service\nWants=tunnel.service worker.service\n"
                     "After=queue.service migrate.service\n[Service]\nStateDirectory=shop\n"
                     "ExecStartPre=systemctl is-active queue\nExecStart=/bin/sleep infinity\n" + ENABLED)
    alpha.sh("systemctl enable --now tunnel monitor worker shop")
    plan = json.loads(protect(pair, "shop", "--with", "worker.service", "--dry-run", "--json"))
    assert set(plan["services"]) == {"queue.service", "shop.service", "worker.service"}
    assert plan["staying_services"] == ["monitor.service"] and [each["name"] for each in plan["at_risk"]] == ["tunnel.service"]
    assert "not completely protected" in protect(pair, "shop", "--with", "worker.service", "--yes")
    await_finding(alpha, "tunnel.service")
    write_units(beta, tunnel=idle + ENABLED)
    beta.sh("systemctl enable --now tunnel")
    alpha.clusterctl("protect", "shop", "--yes")
    await_all_well(pair)

    announce("The standby runs none of its parts, whoever starts the unit")
    beta.sh("systemctl start shop; test ! -e /run/migrations; ! systemctl is-active queue")
    move(pair, "shop", beta)
    assert beta.sh("wc -l </run/migrations").strip() == "1" and is_active(beta, "queue") and not is_active(alpha, "queue")
    assert is_active(alpha, "tunnel") and is_active(alpha, "monitor")

    announce("A unit that it wants is held, and the others are not skipped")
    beta.sh("systemctl stop worker")
    beta.clusterctl("offline", "shop-server")
    beta.clusterctl("online", "shop-server")
    assert beta.sh("wc -l </run/migrations").strip() == "2" and not is_active(beta, "worker")
    beta.sh("systemctl start worker")

    announce("The service that stays is stopped on the standby")
    alpha.sh("systemctl stop tunnel monitor")
    assert "monitor" not in await_finding(beta, "On alpha, the group shop would lack tunnel.service")["message"]
    alpha.sh("systemctl start tunnel")
    await_all_well(pair)
    beta.clusterctl("remove", "shop", "--hand-back", "--yes")
    beta.sh("systemctl restart shop; ! ls /etc/systemd/system/migrate.service.d")
    assert int(beta.sh("wc -l </run/migrations")) > 2


@pytest.mark.pair(on_alpha=APACHE, available=POSTFIX.packages)
def test_mail_comes_later(pair):
    alpha, beta = pair.both
    relay = pair.enter_context(Relay())
    alpha.write("/var/www/html/index.php", PHP_MAIL + "Hello.")
    alpha.sh("rm /var/www/html/index.html")
    assert "Mail" not in protect(pair, "apache2", "--yes")
    await_all_well(pair)
    beta.apt_install(*EXIM.packages)
    alpha.apt_install(*POSTFIX.packages)
    alpha.sh(POSTFIX.script)
    finding = await_finding(alpha, "On beta, the group apache2 would lack .*a way to send mail through the relay")
    announce("The other node's own agent is not replaced")
    assert "another mail transfer agent" in risks(pair, "apache2")["setting:mail"]
    beta.sh("apt-get -qy purge 'exim4*'")
    screen = follow(alpha, finding, "--yes", "--json", "--no-test")
    assert PASSWORD not in screen + alpha.whole_log() + beta.whole_log()
    assert beta.sh("stat -c %a /etc/postfix/sasl_passwd; postconf -h myhostname inet_interfaces").split() == [
        "600", "beta", "loopback-only"]
    await_all_well(pair)
    beta.power_off()
    pair.boot(beta)
    pair.await_online("apache2")
    move(pair, "apache2", beta)
    patiently("the page", lambda: fetch(ADDRESS, "/", {"mail": "from-beta"}))
    assert relay.await_text("from-beta").source == beta.address

    announce("The standby's agent stops")
    alpha.sh("systemctl stop postfix")
    await_finding(beta, "On alpha, the group apache2 would lack a way to send mail")
    alpha.sh("systemctl start postfix")
    await_all_well(pair)


@pytest.mark.pair(on_alpha=POSTFIX.packages, available=("msmtp",))
def test_alerts_of_the_standby(pair):
    alpha, beta = pair.both
    relay = pair.enter_context(Relay())
    alpha.sh(POSTFIX.script)
    alpha.write("/root/next.xml", alpha.clusterctl("show config").replace(
        "</cluster>", '<alert mail="duty@outside.test" smtp="smtp://localhost"/></cluster>'))
    alpha.clusterctl("apply", "--yes", "/root/next.xml")
    protect(pair, "postfix", "--yes", "--without", "setting:mail", "--no-test")
    beta.sh("! sendmail root </dev/null")
    protect(pair, "postfix", "--yes", "--with", "setting:mail", "--no-test")
    beta.clusterctl("alert", "test")
    for node in pair.both:
        wait_for("its alert", lambda node=node: any(f"node: {node.name}" in each.text for each in relay.with_text("alert-test")))
    move(pair, "postfix", beta)
    assert "its own mail" not in str(alpha.status()["diagnosis"])
    assert "nothing delivers" in " ".join(beta.clusterctl("remove", "postfix", "--hand-back", "--yes").split())
    for node in pair.both:
        node.sh("test ! -e /usr/sbin/sendmail.distrib; test -z \"$(dpkg-divert --list /usr/sbin/sendmail)\"")


@pytest.mark.pair(on_alpha=APACHE, available=("dokuwiki", "php-gd"))
def test_second_site(pair):
    alpha, beta = pair.both
    protect(pair, "apache2", "--yes", "--no-test")
    await_all_well(pair)
    alpha.run(["debconf-set-selections"], input="".join(f"dokuwiki dokuwiki/{line}\n" for line in (
        "system/writeconf boolean true", "system/accessible select global", "wiki/title string On alpha",
        "system/purgepages boolean true", "wiki/password password wiki-secret", "wiki/confirm password wiki-secret",
        "wiki/fullname string Ann Lee")))
    alpha.apt_install("dokuwiki")
    patiently("the wiki", lambda: fetch(ADDRESS, "/dokuwiki/"))
    finding = await_finding(alpha, "dokuwiki")
    warnings = [each for each in complaints(alpha) if each.startswith("state-unprotected")]
    assert len(warnings) == 1, warnings
    screen = follow(alpha, finding, "--yes", "--json")
    assert "wiki-secret" not in screen + alpha.whole_log() + beta.whole_log() + beta.sh("cat /var/cache/debconf/config.dat")
    answers = beta.sh("debconf-show dokuwiki")
    assert "writeconf: true" in answers and "Ann Lee" in answers and "On alpha" not in answers and "purgepages: false" in answers
    await_all_well(pair)
    move(pair, "apache2", beta)
    beta.sh("apt-get -qy --reinstall install dokuwiki")
    for node in pair.both:
        node.sh("runuser -u www-data -- test -w /etc/dokuwiki/local.php")
    await_all_well(pair)

    announce("One more plug-in restarts nothing")
    beta.apt_install("php-gd")
    await_finding(beta, "would lack .*php.*-gd")
    server = beta.sh("systemctl show -P InvocationID apache2")
    terminal = Terminal(beta, ["clusterctl", "protect", "apache2"])
    terminal.wait("Nothing is\\s+restarted")
    terminal.answer("Continue", "y")
    terminal.finish(0)
    await_all_well(pair)
    assert beta.sh("systemctl show -P InvocationID apache2") == server

    announce("clusterd is removed from the standby")
    alpha.sh("apt-get -qy purge clusterd; apt-get -qy --reinstall install apache2")
    alpha.sh("grep -q ' /var/lib/dokuwiki proc ' /proc/mounts; ! ls /var/lib/dokuwiki")
    alpha.sh("! systemctl start apache2")


@pytest.mark.pair(stage="installed")
def test_added_disks(pair):
    alpha, beta = pair.both
    first, second = "/dev/disk/by-id/scsi-first", "/dev/disk/by-id/scsi-second"
    alpha.power_off()
    for disk in (first, second):
        pair.add_disk(disk, "64M", filesystem="ext4")
    pair.boot(alpha)
    pair.setup()
    write_units(alpha, shop="[Service]\nStateDirectory=shop/uploads\nExecStart=/bin/sleep infinity\n" + ENABLED)
    alpha.sh("systemctl enable --now shop; echo old >/var/lib/shop/uploads/old; echo 1 >/var/lib/shop/count")
    protect(pair, "shop", "--yes", "--no-test")

    def add(disk, point, word):
        alpha.sh(f"""systemctl stop shop; mount {disk} /mnt; cp -a {point}/. /mnt; umount /mnt
            echo '{disk} {point} ext4 defaults,nofail 0 0' >>/etc/fstab; systemctl daemon-reload; mount {point}
            systemctl start shop; echo {word} >/var/lib/shop/uploads/{word}; echo 2 >{point}/count; sync""")
        finding = await_finding(alpha, f"is mounted on {point}, so")
        assert "Failover at risk" in alpha.clusterctl("status", code=None)
        assert len([each for each in alpha.status()["diagnosis"]["problems"] if each["severity"] != "info"]) == 1
        return finding
    announce("A disk below the data, which is adopted at once")
    follow(alpha, add(first, "/var/lib/shop/uploads", "below"), "--yes")
    await_all_well(pair)
    assert alpha.sh("cat /var/lib/shop/uploads/below") == "below\n"
    wait_for("the copy", lambda: beta.sh("find /var/lib/clusterd-data/copies -name below"))
    announce("A disk on the data, and a reboot before anybody reads the warning")
    add(second, "/var/lib/shop", "above")
    await_finding(alpha, "beta gets all of")
    alpha.power_off()
    pair.boot(alpha)
    pair.await_online("shop", on=alpha)  # beta has not got the last copy.
    screen = follow(alpha, await_finding(beta, "on alpha, /etc/fstab .* /var/lib/shop\\b"), "--yes")
    parking = re.search(r"mounted on (/var/lib/clusterd-data/\S+)[.]", " ".join(screen.split()))[1]
    assert alpha.sh(f"cat {parking}/uploads/above") == "above\n"
    await_all_well(pair)
    move(pair, "shop", beta)
    assert beta.sh("cd /var/lib/shop/uploads; cat old below").split() == ["old", "below"]


def test_idle_sibling(pair):
    """Both applications run as one account, and each names its own folder in its settings."""
    alpha = pair.alpha
    alpha.sh("useradd --system apps; install -d /srv/data; install -d -o apps /srv/data/shop /srv/data/wiki")
    for name, command in (("shop", "exec sleep infinity 3>>$DATABASE"), ("wiki", "exec sleep infinity")):
        alpha.write(f"/etc/{name}/{name}.env", f"DATABASE=/srv/data/{name}/db.sqlite\n")
        alpha.write(f"/usr/local/bin/{name}", f"#!/bin/sh\n. /etc/{name}/{name}.env\n{command}\n", 0o755)
        write_units(alpha, **{name: f"[Service]\nUser=apps\nExecStart=/usr/local/bin/{name} /etc/{name}/{name}.env\n" + ENABLED})
        alpha.sh(f"install -o apps /etc/hostname /srv/data/{name}/db.sqlite; systemctl enable {name}")
    alpha.sh("systemctl start shop")
    plan = json.loads(protect(pair, "shop", "--yes", "--json"))
    assert plan["data"] == ["/srv/data/shop"] and plan["verdict"] == "protected"
    move(pair, "shop", pair.beta)
    alpha.sh("systemctl start wiki; runuser -u apps -- touch /srv/data/wiki/db.sqlite")
    await_all_well(pair)


SERVERS = {"mariadb": (("mariadb-server", "mariadb-backup"), "mariadb -e 'create database kept'", "mariadb -e 'use kept'"),
           "postgresql": (("postgresql",), "cd /; runuser -u postgres createdb kept",
                          "cd /; runuser -u postgres -- psql kept -c 'create table notes ()'"),
           "redis-server": (("redis-server",), "redis-cli set kept yes", "redis-cli get kept | grep yes")}


@pytest.mark.parametrize("server", [
    pytest.param(name, id=f"{name}-{release}", marks=pytest.mark.pair(release=release, on_alpha=each[0]))
    for release in ("bookworm", "trixie") for name, each in SERVERS.items()])
def test_replaced_database_node(pair, server):
    alpha = pair.alpha
    alpha.sh(SERVERS[server][1])
    group = json.loads(alpha.clusterctl("protect", server, "--address", ADDRESS, "--yes", "--no-test", "--json"))["group"]
    settle(alpha)
    new = replace_standby(pair, alpha)
    move(pair, group, new)
    new.sh(SERVERS[server][2])
    await_all_well(pair)
    assert not findings(alpha, "state-unprotected")


@pytest.mark.pair(on_alpha=("zabbix-server-pgsql", "zabbix-agent", "postgresql"))
def test_agent_of_a_monitoring_server(pair):
    alpha, beta = pair.both
    alpha.sh("""cd /; runuser -u postgres -- psql -c 'create user zabbix' -c 'create database zabbix owner zabbix'
        zcat /usr/share/zabbix-server-pgsql/{schema,images,data}.sql.gz | runuser -u zabbix -- psql -q zabbix >/dev/null
        echo DBHost= >>/etc/zabbix/zabbix_server.conf; systemctl enable zabbix-server; systemctl restart zabbix-server""")
    wait_for("the server", lambda: alpha.sh("ss -Htln sport = :10051"), limit=120, every=1)
    assert "does not run on beta" in risks(pair, "zabbix-server")["zabbix-agent.service"]
    beta.apt_install("zabbix-agent")
    assert "zabbix-agent.service" not in risks(pair, "zabbix-server")


@pytest.mark.pair(on_alpha=("mumble-server", "ejabberd", "apache2", "php-fpm"))
def test_plans(pair):
    alpha = pair.alpha
    alpha.sh("a2enmod proxy_fcgi; a2enconf 'php*-fpm'; systemctl restart apache2; systemctl start apache-htcacheclean")
    wait_for("ejabberd", lambda: alpha.sh("ss -Htln sport = :1883"), limit=120, every=1)

    def plan_of(unit):
        return json.loads(alpha.clusterctl("protect", unit, "--address", ADDRESS, "--storage", "copy", "--dry-run", "--json"))
    assert "5222" in plan_of("ejabberd")["checks"]["ejabberd.service"]
    assert "64738" in plan_of("mumble-server")["checks"]["mumble-server.service"]
    php = alpha.sh("systemctl list-units --plain --no-legend 'php*-fpm.service'").split()[0]
    assert not [note for note in plan_of(php)["notes"] if note.startswith("apache-htcacheclean") and "it uses" in note]
