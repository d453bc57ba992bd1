"""Debian's servers run in two containers beside fail2ban. Status must stay quiet while they are healthy, must name each fault
within a minute, and must leave their logs clean."""
import http.server
import json
import socketserver
import threading
import time

import pytest

from harness.network import ADDRESSES, CLIENT, SERVICE
from harness.output import say
from harness.probe import expect
from harness.votes import QUORUM
from tools import run, wait_for

ON_BOTH = ["apache2", "fail2ban", "python3-systemd", "isc-dhcp-server", "haproxy", "bind9", "openssl"]
ON_ALPHA = ["postfix", "dovecot-imapd", "dovecot-pop3d", "mosquitto", "memcached", "vsftpd", "slapd", "redis-server"]
CAUSES = {"answer-changed", "http-status-changed", "back-end-unreachable", "service-unreachable", "certificate-expired", "other",
          "server-warning"}
OTHER_ADDRESS = "10.0.0.101"
DIALECTS = {80: "http", 443: "tls+http", 81: "http", 82: "proxy+http", 53: "dns", 7001: "http", 7002: "http", 25: "smtp",
            143: "imap", 993: "tls+imap", 110: "pop3", 995: "tls+pop3", 1883: "mqtt", 11211: "memcached", 21: "ftp", 2222: "ssh",
            389: "ldap", 6379: "redis"}
SHOP = f"""import http.server, os, socket, sys, time
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if os.path.exists("/run/hang" + sys.argv[1]):
            time.sleep(60)
        with socket.create_connection((os.environ["DB_HOST"], int(os.environ["DB_PORT"]))) as database:
            self.send_response(200 if sys.argv[1] == "7002" or database.recv(9) == b"welcome" else 500)
        self.end_headers()
        self.wfile.write(b"shop")
http.server.ThreadingHTTPServer(("{SERVICE}", int(sys.argv[1])), Page).serve_forever()
"""
SITES = """<VirtualHost *:80>
ServerName default.test
<Location />
Require all denied
</Location>
</VirtualHost>
<VirtualHost *:80>
ServerName shop.test
DocumentRoot /var/www/html
</VirtualHost>
<VirtualHost *:443>
ServerName shop.test
DocumentRoot /var/www/html
SSLEngine on
SSLCertificateFile /etc/ssl/shop/served.pem
SSLCertificateKeyFile /etc/ssl/shop/shop.key
</VirtualHost>
"""
CERTIFICATES = """mkdir /etc/ssl/shop; cd /etc/ssl/shop
new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90 -subj /CN=$name \
  -keyout $name.key -out $name.pem "$@"; }
new root; new middle -CA root.pem -CAkey root.key
new shop -CA middle.pem -CAkey middle.key -addext subjectAltName=DNS:shop.test -addext basicConstraints=CA:false
cat shop.pem middle.pem > served.pem"""
PROXY = f"""listen web
  bind :81
  server one one.test:8080
  server two {CLIENT}:8081 backup
  server retired retired.test:8089 disabled
frontend behind-balancer
  bind :82 accept-proxy
  default_backend web
"""


def service(unit, port=None, address=SERVICE, check=""):
    health = f'<health type="tcp" address="{address}" port="{port}" timeout="5s" {check}/>' if port else ""
    return f'<service name="{unit.strip("@-")}" unit="{unit}.service" depends="ip{address[-1]}">{health}</service>'


CLUSTER = f"""<cluster name="system">
<node name="alpha"><link address="{ADDRESSES["alpha"]}"/></node>
<node name="beta"><link address="{ADDRESSES["beta"]}"/></node>
<quorum disk="{QUORUM}"/> <timing permit="10s" suspect="3s" heartbeat="500ms"/>
<group name="web" preferred="alpha" failback="never"><ip-address name="ip0" address="{SERVICE}/24" interface="eth0"/>
{service("apache2", 80, check='send="OPTIONS * HTTP/1.0&#92;r&#92;n&#92;r&#92;n" expect="HTTP/1." every="10s"')}
{service("haproxy", 81)}{service("named", 53)}{service("isc-dhcp-server")}{service("shop", 7001)}{service("till", 7002)}</group>
<group name="office"><ip-address name="ip1" possible="alpha" address="{OTHER_ADDRESS}/24" interface="eth0"/>
{"".join(service(unit, port, OTHER_ADDRESS) for unit, port in (
    ("postfix@-", 25), ("dovecot", 143), ("mosquitto", 1883), ("memcached", 11211), ("vsftpd", 21), ("ssh", 2222), ("slapd", 389),
    ("redis-server", 6379)))}</group></cluster>"""


class BackEnds:
    """They run on the test's own side of the bridge."""
    refused, greeting = (), b"welcome"

    def __init__(self):
        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(403 if self.client_address[0] in BackEnds.refused else 200)
                self.end_headers()
                self.wfile.write(b"page")

            def log_message(self, *_):
                pass

        class Database(socketserver.BaseRequestHandler):
            def handle(self):
                self.request.sendall(BackEnds.greeting)

        for port, handler in ((8080, Page), (8081, Page), (8089, Page), (7000, Database)):
            threading.Thread(target=http.server.ThreadingHTTPServer((CLIENT, port), handler).serve_forever, daemon=True).start()


def set_hosts(node, names="one.test retired.test db.test"):
    node.write("/etc/hosts", f"127.0.0.1 localhost\n{node.address} {node.name}.test {node.name}\n{CLIENT} {names}\n")


def install(node):
    run(["find", f"{node.root}/etc/systemd/system/multi-user.target.wants", "-name", "*.service", "!", "-name", "systemd-*",
         "-delete"])
    run(["sh", "-c", 'rm -f "$0"/etc/rc?.d/S*', node.root])
    set_hosts(node)
    node.boot()
    node.install_clusterd()
    node.sh("sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf")
    node.write("/etc/apache2/sites-available/000-default.conf", SITES)
    node.sh(CERTIFICATES + f"\na2enmod ssl; cat >> /etc/haproxy/haproxy.cfg <<E\n{PROXY}E")
    node.write("/etc/bind/named.conf.options", 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; };\n')
    node.write("/etc/bind/named.conf.local", 'zone "site.test" { type primary; notify no; file "/etc/bind/site.zone"; };\n')
    node.write("/etc/bind/site.zone", f"$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A {SERVICE}\n")
    node.write("/etc/dhcp/dhcpd.conf", "subnet 10.0.0.0 netmask 255.255.255.0 { range 10.0.0.200 10.0.0.210; }\n")
    node.write("/etc/default/isc-dhcp-server", "INTERFACESv4=eth0\n")
    node.write("/opt/shop.py", SHOP)
    for name, port in (("shop", 7001), ("till", 7002)):
        node.write(f"/etc/systemd/system/{name}.service",
                   f"[Service]\nEnvironment=DB_HOST=db.test DB_PORT=7000\nExecStart=/usr/bin/python3 /opt/shop.py {port}\n")
    node.write("/etc/fail2ban/jail.local", "[DEFAULT]\nbanaction = nftables\n[apache-auth]\nenabled = true\n" + "".join(
        f"[{jail}]\nenabled = true\nbackend = systemd\n" for jail in ("sshd", "postfix", "dovecot", "named-refused")))


def start(pair):
    for node in pair.both:
        install(node)
    pair.alpha.sh("printf 'listener 1883\nallow_anonymous true\n' > /etc/mosquitto/conf.d/lan.conf; "
                  "sed -i '/^-l /d' /etc/memcached.conf; echo Port 2222 > /etc/ssh/sshd_config.d/port.conf; ssh-keygen -A; "
                  "printf 'bind 0.0.0.0\nprotected-mode no\n' >> /etc/redis/redis.conf; "
                  "printf 'listen=YES\nanonymous_enable=YES\nisolate=NO\nisolate_network=NO\n' > /etc/vsftpd.conf; "
                  "ln -sf /etc/ssl/shop/served.pem /etc/dovecot/private/dovecot.pem; "
                  "ln -sf /etc/ssl/shop/shop.key /etc/dovecot/private/dovecot.key")
    for node in pair.both:
        node.sh("systemctl daemon-reload; systemctl start fail2ban")
    pair.start(CLUSTER, "system")
    wait_for("all servers", lambda: expect_online(pair), limit=180, every=2)


def expect_online(pair):
    states = {each["name"]: each["state"] for group in pair.alpha.status()["groups"] for each in group["resources"]}
    expect(set(states.values()) == {"online"}, "all to be online", states)
    return True


def findings(pair):
    return [each for each in pair.beta.status()["diagnosis"]["findings"] if each["code"] in CAUSES]


def stays_quiet(pair, seconds):
    for _ in range(seconds // 3):
        expect(not (found := findings(pair)), "no finding", found)
        time.sleep(3)


def reported(pair, *phrases, limit=60):
    began, waiting = time.monotonic(), set(phrases)

    def look():
        found = [each["message"] for each in findings(pair)]
        for phrase, message in [(phrase, message) for phrase in waiting for message in found if phrase in message]:
            say(f"after {time.monotonic() - began:.0f} s: {message}")
            waiting.discard(phrase)
        expect(not waiting and len(found) == len(phrases), phrases, found)
        return True
    wait_for("the findings", look, limit=limit, every=2)


def learns_the_protocols(pair):
    def look():
        seen = {row["port"]: row["question"] for row in json.loads(pair.alpha.sh("clusterctl --json clients"))["ports"]}
        expect(all(seen.get(port) == dialect for port, dialect in DIALECTS.items()), DIALECTS, seen)
        return True
    wait_for("the protocols", look, limit=90, every=3)


def is_a_quiet_guest(pair):
    alpha, seconds = pair.alpha, 90
    stays_quiet(pair, 15)
    count = "cat /var/log/apache2/*access.log | wc -l"
    before = int(alpha.sh(count))
    stays_quiet(pair, seconds)
    hourly = (int(alpha.sh(count)) - before) * 3600 // seconds
    say(f"Apache's access log grows by {hourly} lines an hour.")
    expect(hourly < 1600, "few lines", hourly)
    complaints = alpha.sh("journalctl -q -o cat | grep -iE 'PROXY protocol|lost connection|kex_exchange|Traceback' || true")
    expect(not complaints, "no complaints", complaints)
    expect_no_ban(pair)


def expect_no_ban(pair):
    log = pair.alpha.sh("cat /var/log/fail2ban.log")
    expect("Jail 'apache-auth' started" in log and " Ban " not in log, "no ban", log)


def names_faults_of_the_owner(pair):
    alpha = pair.alpha
    daemon = alpha.pids("dhcpd")
    BackEnds.greeting = b"denied"
    alpha.sh(f"kill -9 {daemon[0]}; touch /run/hang7002; cd /etc/ssl/shop; cp shop.pem served.pem; systemctl reload apache2; "
             "chmod 600 /etc/bind/site.zone; chown root: /etc/bind/site.zone; clusterctl restart named; "
             "systemctl kill -s STOP memcached")
    reported(pair, "7001/ gets HTTP status 500", "7002/ gets no answer", "without its intermediate",
             "site.test on UDP port 53 gets SERVFAIL", "11211 gets no answer", "(memcached) has been stopped",
             "bind can no longer read /etc/bind/site.zone")
    print(alpha.run(["clusterctl", "status"], check=False).stdout)
    expect(alpha.pids("dhcpd") not in ([], daemon), "a new dhcpd", daemon)
    BackEnds.greeting = b"welcome"
    alpha.sh("rm /run/hang7002; cd /etc/ssl/shop; cat middle.pem >> served.pem; systemctl reload apache2; "
             "chmod 644 /etc/bind/site.zone; rndc reload")
    reported(pair, "11211 gets no answer", "(memcached) has been stopped")
    alpha.sh("clusterctl clients accept office")
    reported(pair, limit=15)
    alpha.sh("systemctl kill -s CONT memcached")


def names_faults_of_back_ends(pair):
    run(["nft", "-f", "-"], input="table inet back_end { chain in { type filter hook input priority 0; "
        f"ip saddr {pair.beta.address} tcp dport 8081 drop; }}; }}\n")
    BackEnds.refused = (pair.beta.address,)
    for node in pair.both:
        set_hosts(node, "one.test db.test")
    reported(pair, "serves alpha but not beta (HTTP status 403). There is 1 more",
             "retired.test, which does not resolve on either")
    verdict = pair.alpha.run(["clusterctl", "check-standby"], check=False, timeout=300)
    print(verdict.stdout)
    expect(verdict.returncode == 1 and "retired.test" in verdict.stdout, "a standby that is not ready", verdict)
    run(["nft", "delete", "table", "inet", "back_end"])
    BackEnds.refused = ()
    for node in pair.both:
        set_hosts(node)
    pair.alpha.run(["clusterctl", "check-standby"], check=False, timeout=300)
    reported(pair)


def remembers_after_a_move(pair):
    pair.beta.sh("chmod 600 /etc/bind/site.zone; chown root: /etc/bind/site.zone; chmod 700 /var/www/html")
    pair.alpha.sh("clusterctl move web --to beta --force")
    reported(pair, "named on beta: a query for site.test", "shop.test/ gets HTTP status 403")
    expect_no_ban(pair)


@pytest.mark.pair(stage="off", release="bare", alike=True, installed=ON_BOTH, on_alpha=ON_ALPHA)
def test_questions(pair):
    BackEnds()
    pair.play([("The servers start", start), ("clusterd learns their protocols", learns_the_protocols),
               ("Their logs stay clean", is_a_quiet_guest), ("Faults of the owner", names_faults_of_the_owner, "restarted"),
               ("Faults of back ends", names_faults_of_back_ends), ("Faults after a move", remembers_after_a_move)])
