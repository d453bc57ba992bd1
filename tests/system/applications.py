"""The applications that tests/system/protect runs. Each is installed as an administrator would, and has a real client."""
import imaplib
import smtplib
import urllib.parse
import urllib.request

from package import ADDRESSES
from probe import expect
from tools import run, wait_for


def shell(node, script):
    return node.run(["sh", "-ec", script], timeout=900).stdout


def fetch(address, path, form=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    data = urllib.parse.urlencode(form).encode() if form else None
    with opener.open(urllib.request.Request(f"http://{address}{path}", data), timeout=60) as response:
        return response.read().decode()


class Application:
    """`write` stores a word, and `read` returns a text with every stored word. Command-line clients run on beta."""
    packages, clients, units = (), (), ()

    def __init__(self, world, address):
        self.alpha, self.beta, self.service_address = world["alpha"], world["beta"], address
        self.address, self.words, self.group = ADDRESSES["alpha"], [], self.units[0]

    def check_jobs(self, owner, standby):
        """Only some have jobs."""


class Mosquitto(Application):
    packages, clients, units = ("mosquitto",), ("mosquitto-clients",), ("mosquitto",)

    def configure(self):
        self.alpha.write("/etc/mosquitto/conf.d/site.conf", "listener 1883\nallow_anonymous true\nautosave_interval 1\n")
        self.alpha.systemctl("restart", "mosquitto")

    def write(self, word):
        self.beta.run(["mosquitto_pub", "-h", self.address, "-q", "1", "-r", "-t", word, "-m", word])

    def read(self):
        return self.beta.run(["mosquitto_sub", "-h", self.address, "-t", "#", "-C", len(self.words), "-W", "3"]).stdout


SHOP = """#!/usr/bin/python3
import http.server, os, socket, socketserver, sqlite3, sys
def query(*statement):
    with sqlite3.connect(os.environ["STATE_DIRECTORY"] + "/shop.db") as db:
        db.execute("create table if not exists words (word)")
        return db.execute(*statement).fetchall()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            query("insert into words values (?)", [self.path])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(repr(query("select * from words")).encode())
if sys.argv[1:]:
    query("insert into words values (?)", ["job-on-" + socket.gethostname()])
else:
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer(("", 8080), Handler).serve_forever()
"""


class OwnUnit(Application):
    units = ("shop",)

    def configure(self):
        unit = "[Service]\nUser=shop\nStateDirectory=shop\nExecStart=/opt/shop/server"
        self.alpha.write("/opt/shop/server", SHOP, 0o755)
        self.alpha.write("/etc/systemd/system/shop.service", unit + "\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.write("/etc/systemd/system/report.service", unit + " report\nType=oneshot\n")
        self.alpha.write("/etc/systemd/system/report.timer",
                         "[Timer]\nOnCalendar=*:*:0/15\nAccuracySec=1\n[Install]\nWantedBy=timers.target\n")
        shell(self.alpha, "useradd --system shop; systemctl daemon-reload; systemctl enable --now shop report.timer")

    def write(self, word):
        fetch(self.address + ":8080", "/" + word)

    def read(self):
        return fetch(self.address + ":8080", "/")

    def check_jobs(self, owner, standby):
        wait_for("the job", lambda: "job-on-" + owner.name in self.read(), limit=60, every=1)
        expect(standby.systemctl("is-active", "report.timer", check=False).returncode != 0, "no timer on the standby", "a timer")


class OpenLdap(Application):
    packages, clients, units = ("slapd",), ("ldap-utils",), ("slapd",)
    answers = ("slapd slapd/domain string example.org\nslapd slapd/password1 password secret\n"
               "slapd slapd/password2 password secret\n")

    def configure(self):
        """The package's questions have done that."""

    def client(self, program, *arguments, **options):
        return self.beta.run([program, "-x", "-H", "ldap://" + self.address, "-D", "cn=admin,dc=example,dc=org", "-w", "secret",
                              *arguments], **options).stdout

    def write(self, word):
        self.client("ldapadd", input=f"dn: ou={word},dc=example,dc=org\nobjectClass: organizationalUnit\n")

    def read(self):
        return self.client("ldapsearch", "-b", "dc=example,dc=org")


class Bind(Application):
    packages, units = ("bind9",), ("named",)

    def configure(self):
        self.alpha.write("/etc/bind/named.conf.options",
                         'options { directory "/var/cache/bind"; recursion no; notify no; dnssec-validation no; };\n')
        self.alpha.write("/etc/bind/named.conf.local", 'zone "site.test" { type primary; file "/var/lib/bind/site.zone";\n'
                         "  allow-update { 10.0.0.0/24; }; allow-transfer { 10.0.0.0/24; }; };\n")
        self.alpha.write("/var/lib/bind/site.zone", "$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 10.0.0.103\n")
        shell(self.alpha, "chown bind: /var/lib/bind/site.zone; systemctl restart named")

    def write(self, word):
        run(["nsupdate", "-v"], input=f"server {self.address}\nzone site.test\nupdate add {word}.site.test 60 TXT a\nsend\n")

    def read(self):
        return run(["dig", "@" + self.address, "+time=2", "+tries=1", "site.test", "AXFR"]).stdout


class Mail(Application):
    packages, units = ("postfix", "dovecot-imapd"), ("postfix", "dovecot")
    answers = "postfix postfix/main_mailer_type select Internet Site\npostfix postfix/mailname string site.test\n"

    def configure(self):
        self.alpha.write("/etc/dovecot/users", "ann:{PLAIN}secret\n")
        self.alpha.write("/etc/dovecot/local.conf", "disable_plaintext_auth = no\nlisten = *\n")
        self.alpha.write("/etc/dovecot/conf.d/auth-system.conf.ext",
                         "passdb {\n  driver = passwd-file\n  args = /etc/dovecot/users\n}\nuserdb {\n  driver = passwd\n}\n")
        shell(self.alpha, "useradd --home-dir /var/mail/homes/ann ann; install -d -o ann /var/mail/homes/ann\n"
              "postconf mydestination=site.test myhostname=mail.site.test smtpd_peername_lookup=no inet_protocols=ipv4\n"
              "cd /etc/dovecot/private; rm -f dovecot.*\n"
              "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail -keyout dovecot.key -out dovecot.pem\n"
              "systemctl restart postfix dovecot")

    def write(self, word):
        with smtplib.SMTP(self.address, local_hostname="client.test", timeout=30) as server:
            server.sendmail("bob@client.test", "ann@site.test", f"Subject: {word}\n\nHello.\n")

    def read(self):
        with imaplib.IMAP4(self.address, timeout=30) as server:
            server.login("ann", "secret")
            server.select()
            return repr(server.fetch("1:*", "(BODY[HEADER])"))


WORDPRESS_PAGE = """<?php require '/usr/share/wordpress/wp-load.php';
$uploads = wp_upload_dir()['path'];
if (isset($_POST['word'])) {
    wp_insert_post(['post_title' => $_POST['word'], 'post_status' => 'publish']);
    wp_upload_bits($_POST['word'] . '.txt', null, $_POST['word']);
}
foreach (get_posts(['numberposts' => -1]) as $post) echo @file_get_contents("$uploads/$post->post_title.txt"), ' ';
"""


class WordPress(Application):
    """A word is read only if it has both its post and its upload."""
    packages, units = ("wordpress", "apache2", "libapache2-mod-php", "mariadb-server", "cron"), ("apache2",)

    def configure(self):
        settings = {"DB_NAME": "wordpress", "DB_USER": "wordpress", "DB_PASSWORD": "secret", "DB_HOST": "localhost",
                    "WP_CONTENT_DIR": "/var/lib/wordpress/wp-content", "WP_HTTP_BLOCK_EXTERNAL": "1", "DISABLE_WP_CRON": "1"}
        self.alpha.write("/etc/wordpress/config-default.php",
                         "<?php\n" + "".join(f"define('{name}', '{value}');\n" for name, value in settings.items()))
        self.alpha.write("/var/www/tools/words.php", WORDPRESS_PAGE)
        self.alpha.write("/etc/apache2/sites-available/blog.conf",
                         "ServerName blog\nAlias /tools /var/www/tools\nAlias /blog /usr/share/wordpress\n")
        self.alpha.write("/etc/cron.d/blog", "* * * * * www-data touch /var/lib/wordpress/wp-content/job-on-$(hostname)\n")
        shell(self.alpha, "systemctl enable --now mariadb cron; a2ensite blog; systemctl restart apache2\n"
              "chown www-data: /var/lib/wordpress/wp-content\n"
              "mariadb -e \"create database wordpress; grant all on wordpress.* to wordpress@localhost identified by 'secret'\"")
        fetch(self.address, "/blog/wp-admin/install.php?step=2",
              {"weblog_title": "Blog", "user_name": "ann", "admin_password": "secret", "admin_password2": "secret", "pw_weak": "1",
               "admin_email": "ann@site.test"})

    def write(self, word):
        fetch(self.address, "/tools/words.php", {"word": word})

    def read(self):
        return fetch(self.address, "/tools/words.php")

    def check_jobs(self, owner, standby):
        folder = "/var/lib/wordpress/wp-content"
        for node in (standby, owner):
            shell(node, f"rm -f {folder}/job-on-*")
        wait_for("the job", lambda: "job-on-" in shell(owner, "ls " + folder), limit=90, every=2)
        expect("job-on-" not in shell(standby, "ls " + folder), "no job on the standby", "its file")


APPLICATIONS = {"mosquitto": Mosquitto, "own": OwnUnit, "openldap": OpenLdap, "bind": Bind, "mail": Mail, "wordpress": WordPress}
