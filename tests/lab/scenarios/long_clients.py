"""Status says when clients are locked out, or would be after a takeover, and stays quiet about ports that are closed by design."""
import datetime
import functools
import pathlib

import config
from clients_view import firewall, reported, shell, shown, stays_quiet
from config import ADDRESS, ADDRESS6
from replication.mariadb_adapter import MariadbAdapter
from replication.pair import Pair
from runner import scenario
from scenarios.long_mariadb import start_without_writer

patient_scenario = functools.partial(scenario, fresh=True, **config.PATIENT)
WEB = f"{ADDRESS} 80/tcp"
WELL = "reached open"
EXPOSED = ("port-exposed", "but beta would admit them")
ONLY_CLUSTER = "policy drop; ct state established,related accept; meta l4proto ipv6-icmp accept; th dport 7780 accept"
RELOAD = "kill -HUP $(cat /run/lab/nginx/nginx.pid)"
LONGER_THAN_DETECTION = 40


def edit_nginx(node, old, new):
    path = pathlib.Path(node.directory, "nginx/nginx.conf")
    path.write_text(path.read_text().replace(old, new))


@patient_scenario(ipv6=True)
def firewall_of_the_owner(run):
    """Port 80 is dropped or rejected on the owner, or its replies are dropped. Both nodes say so, and the group stays.
    `client-check="no"` ends the warning."""
    run.start_both()
    shown(run, {WEB: WELL, f"{ADDRESS6} 80/tcp": WELL})
    with firewall(run.alpha, ONLY_CLUSTER):
        reported(run, EXPOSED, *(("service-unreachable", f"{each} can't be reached from beta") for each in (ADDRESS, ADDRESS6)))
        run.step(run.beta.ctl("status").stdout + run.beta.ctl("clients").stdout)
    with firewall(run.alpha, "ip protocol tcp tcp sport 80 drop", hook="output"):
        reported(run, EXPOSED, ("service-unreachable", "outgoing firewall rules of alpha"))
    reported(run, limit=20)
    shell(run.alpha, "iptables -A INPUT -i eth0 -p tcp --dport 80 -j REJECT")
    reported(run, EXPOSED, ("service-unreachable", "Check the firewall of alpha"))
    run.alpha.ctl("apply", "-", input=run.lab.xml.replace("<group ", '<group client-check="no" '), check=True)
    reported(run, limit=20)
    shell(run.alpha, "iptables -F INPUT")
    run.settled("alpha")


@patient_scenario()
def firewall_of_the_standby(run):
    """The standby drops or rejects port 80, or admits only its peer. Rules that admit only the floating address are no fault."""
    run.start_both()
    shown(run, {WEB: WELL})
    blocked = ("standby-firewall", "The firewall of beta blocks TCP port 80")
    with firewall(run.beta, f"{ONLY_CLUSTER}; ip saddr {config.SERVICE_NET}.1 accept"):
        reported(run, blocked)
        answer = run.alpha.ctl("check-standby")
        run.expect(answer.returncode == 1 and "firewall of beta" in answer.stdout, f"check-standby says: {answer.stdout}")
    reported(run, limit=20)
    shell(run.beta, "iptables-legacy -A INPUT -p tcp --dport 80 -j REJECT")
    reported(run, blocked)
    by_address = f"{ONLY_CLUSTER}; ip daddr {ADDRESS} tcp dport 80 accept"
    with firewall(run.alpha, by_address), firewall(run.beta, by_address):
        shell(run.beta, "iptables-legacy -F INPUT")
        shown(run, {WEB: "reached untested"})
        stays_quiet(run, LONGER_THAN_DETECTION)


@patient_scenario()
def unplugged_standby_blames_no_firewall(run):
    """The standby's own cable is pulled. That is no finding about the service or either firewall."""
    run.start_both()
    shown(run, {WEB: WELL})
    run.beta.plug(0, False)
    stays_quiet(run, LONGER_THAN_DETECTION)
    shown(run, {WEB: "untested untested"})
    run.beta.plug(0)
    shown(run, {WEB: WELL})


@patient_scenario()
def checks_on_localhost(run):
    """A server whose check names the loopback address is tested on the floating address, as is a name server without a check.
    A back end on the loopback address, a closed port for administrators and a page for local callers raise no warning."""
    xml = run.lab.xml.replace("  </group>", config.server("web-names", ADDRESS, 53, "web-ip") + "  </group>")
    run.lab.write_config(xml.replace(
        f'url="http://{ADDRESS}/healthz"', 'url="http://127.0.0.1:9000/"/><health type="http" url="http://localhost/healthz"'))
    for node in (run.alpha, run.beta):
        edit_nginx(node, "listen 80 ", "listen 127.0.0.1:9000; listen 9001; listen 80 ")
        edit_nginx(node, "if (-f", 'if ($remote_addr ~ "^10") { return 403; } if (-f')
    with firewall(run.alpha, "tcp dport 9001 drop"), firewall(run.beta, "tcp dport 9001 drop"):
        run.start_both()
        shown(run, {WEB: WELL, f"{ADDRESS} 53/tcp": WELL, f"{ADDRESS} 53/udp": WELL,
                    f"{ADDRESS} 9000/tcp": "private untested", f"{ADDRESS} 9001/tcp": "private untested"})
        stays_quiet(run, 20)
    edit_nginx(run.alpha, "listen 80 ", "listen 127.0.0.1:80 ")
    edit_nginx(run.alpha, "listen [::]:80 ipv6only=on backlog=4096;", "")
    run.alpha.ctl("restart", "web-server", check=True)
    with firewall(run.beta, "udp dport 53 drop"):
        reported(run, ("service-unreachable", "listens only on 127.0.0.1"), ("standby-firewall", "UDP port 53"))
        run.expect(run.alpha.ctl("move", "web").returncode == 5, "the move behind a closed firewall was not refused")
    run.alpha.ctl("move", "web", "--to", "beta", "--force", check=True)
    reported(run, limit=20)


def restart_both(run):
    for node in (run.alpha, run.beta):
        node.terminate()
    for node in (run.alpha, run.beta):
        node.start()
    run.settled()


@patient_scenario()
def http_status_changes(run):
    """A server that passes its check with 403 instead of 200 is reported, also after a move and a restart of both nodes, until
    the new status is accepted."""
    run.lab.write_config(run.lab.xml.replace('/healthz"', '/healthz" status="200-599"'))
    run.start_both()
    shown(run, {WEB: WELL})
    for node in (run.alpha, run.beta):
        edit_nginx(node, 'return 200 "ok', 'return 403 "no')
    run.alpha.ctl("move", "web", "--to", "beta", check=True)
    changed = ("http-status-changed", "HTTP status 403 instead of the usual 200")
    reported(run, changed)
    restart_both(run)
    reported(run, changed)
    run.expect(run.alpha.ctl("clients", "accept", "wbe").returncode == 5, "an unknown group was not refused")
    standby = run.beta if run.settled() == "alpha" else run.alpha
    run.expect("403" in standby.ctl("clients", "accept", "web", check=True).stdout, "the accepted status was not shown")
    reported(run, limit=10)
    run.alpha.ctl("move", "web", "--to", standby.name, check=True)
    stays_quiet(run, 20)


def issue_certificate(node, from_day, until_day):
    now = datetime.datetime.now(datetime.timezone.utc)
    start, end = (f"{now + datetime.timedelta(days=day):%Y%m%d%H%M%SZ}" for day in (from_day, until_day))
    pathlib.Path(node.directory, "nginx/ca.conf").write_text(
        "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\npolicy=any\n[any]\ncommonName=supplied\n")
    shell(node, "cd /run/lab/nginx; : >index; "
          "openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=web -keyout key.pem -out request; "
          "openssl ca -batch -config ca.conf -selfsign -keyfile key.pem -md sha256 -rand_serial -outdir . -in request "
          f"-startdate {start} -enddate {end} -out certificate.pem")


@patient_scenario()
def served_certificate_expires(run):
    """The certificate on port 443, which no check names, is about to expire and then expired. A new one for six days is fine.
    After a move to a node that lacks the port, the port is missed."""
    edit_nginx(run.alpha, "listen 80 ", "listen 443 ssl; ssl_certificate certificate.pem; ssl_certificate_key key.pem; listen 80 ")
    issue_certificate(run.alpha, -85, 5)
    run.start_both()
    reported(run, ("certificate-expiring", "port 443"))
    for days, wanted in (((-90, -1), [("certificate-expired", "expired on")]), ((0, 6), [])):
        issue_certificate(run.alpha, *days)
        shell(run.alpha, RELOAD)
        reported(run, *wanted)
    moved = run.alpha.ctl("move", "web", "--to", "beta", check=True, timeout=180).stdout
    run.expect("still gets" in " ".join(moved.split()), f"the move has not missed the page: {moved}")
    reported(run, ("service-unreachable", "does not listen on that port"))


@patient_scenario()
def routes_to_clients(run):
    """A lost default route, a wrong gateway, a blackhole route and forwarding that is switched off are named with their node."""
    router = f'<group name="router"><ip-address name="inside" address="{config.MAIL_ADDRESS}/24"/></group></cluster>'
    run.lab.write_config(run.lab.xml.replace("</cluster>", router))
    repair = f"ip route replace default via {config.SERVICE_NET}.{config.CLIENT_HOST}; sysctl net.ipv4.ip_forward=1"
    for node in (run.alpha, run.beta):
        shell(node, repair)
    run.start_both()
    shown(run, {WEB: WELL})
    stays_quiet(run, 5)
    shell(run.beta, f"ip route del default; ip route add blackhole {config.SERVICE_NET}.64/28")
    shell(run.alpha, f"ip route replace default via {config.SERVICE_NET}.77; sysctl net.ipv4.ip_forward=0")
    phrases = ("beta discards", "beta has no IPv4 default route", ".77 does not respond to alpha", "switched off on alpha")
    reported(run, *(("client-route", each) for each in phrases))
    for node in (run.alpha, run.beta):
        shell(node, repair)
    reported(run, ("client-route", phrases[0]), limit=20)
    run.alpha.ctl("clients", "accept", check=True)
    reported(run, limit=10)
    stays_quiet(run, 20)


@patient_scenario()
def clients_view_on_ordinary_days(run):
    """Moves, reloads, a server that is down during maintenance, an offline group and a reboot raise no warning about clients."""
    run.start_both()
    for target in ("beta", "alpha") * 2:
        run.alpha.ctl("move", "web", "--to", target, check=True)
        shell(run.node(target), RELOAD)
        stays_quiet(run, 4)
    run.alpha.ctl("maintenance", "on", "web", check=True)
    with firewall(run.alpha, "tcp dport 80 drop"):
        stays_quiet(run, 20)
    run.alpha.ctl("maintenance", "off", "web", check=True)
    run.alpha.ctl("offline", "web-server", check=True)
    stays_quiet(run, LONGER_THAN_DETECTION)
    run.alpha.ctl("online", "web-server", check=True)
    run.beta.terminate()
    stays_quiet(run, 15)
    run.beta.start()
    stays_quiet(run, 15)
    shown(run, {WEB: WELL})


@scenario(daemons=False, fresh=True)
def mariadb_behind_a_firewall(run):
    """A database without a check is tested too. Neither server sees an abandoned handshake, for which it would block the peer."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        def aborted():
            return [pair.adapter.sql(node, "SHOW GLOBAL STATUS LIKE 'Aborted_connects'") for node in pair.nodes]
        primary, _ = start_without_writer(pair)
        shown(run, {f"{ADDRESS} 3306/tcp": WELL})
        before = aborted()
        with firewall(primary, f"ip daddr {ADDRESS} tcp dport 3306 reject"):
            reported(run, ("service-unreachable", "TCP port 3306"))
        reported(run, limit=20)
        run.expect(aborted() == before, f"the servers counted {before}, and then {aborted()}")
