"""The commonest stacks, each laid out as its best-known guide has it."""
import http.cookiejar
import json
import re
import urllib.parse
import urllib.request

from harness.application import Application, fetch
from harness.mail_relay import EXIM, MSMTP, POSTFIX
from harness.probe import expect
from scenarios.protect.mail import Mail

ROUNDCUBE = ("roundcube", "roundcube-sqlite3", "dbconfig-sqlite3")
PHP_MAIL = "<?php if (isset($_POST['mail'])) mail('ann@outside.test', 'Your password', $_POST['mail']); ?>"
ADMINISTRATOR = "useradd --create-home --shell /bin/bash --groups sudo sammy; chmod 755 /home/sammy"


def request(address, path, body=None, *, headers=(), cookies=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(cookies))
    with opener.open(urllib.request.Request(f"http://{address}{path}", body, dict(headers)), timeout=120) as response:
        return response.read().decode()


class Stack(Application):
    """The neighbour is a service that does not run while the stack is protected, and must go on working on alpha.

    `send_mail` makes the application send the word through the machine's `agent`. A cron job names its `directory`."""
    neighbour = "/srv/archive"
    agent, directory, receives_mail = POSTFIX, "", False
    reinstalled = ()  # Besides its `packages`.

    def add_neighbour(self):
        self.alpha.write("/etc/systemd/system/archive.service",
                         "[Service]\nType=oneshot\nUser=archive\n"
                         f"ExecStart=/usr/bin/cp {self.neighbour}/old {self.neighbour}/new\n")
        self.alpha.sh(f"useradd --system archive; install -d -o archive {self.neighbour}; echo kept >{self.neighbour}/old")

    def check_neighbour(self):
        self.alpha.sh(f"systemctl start archive; grep kept {self.neighbour}/new")

    def enable_nginx_site(self, name, text):
        self.alpha.write(f"/etc/nginx/sites-available/{name}", "server {\n  listen 80;\n" + text + "}\n")
        self.alpha.sh(f"ln -s /etc/nginx/sites-available/{name} /etc/nginx/sites-enabled; unlink /etc/nginx/sites-enabled/default\n"
                      "systemctl restart nginx")

    def write(self, word):
        fetch(self.address, "/", {"word": word})

    def read(self):
        return fetch(self.address, "/")

    def send_mail(self, word):
        fetch(self.address, "/", {"mail": word})


class Lemp(Stack):
    """A word is read only if it has both its row and its upload."""
    packages, units = ("nginx", "php-fpm", "php-mysql", "mariadb-server", "logrotate"), ("nginx",)
    available = ("mariadb-backup",)
    neighbour, sql, directory = "/var/www/archive", "mariadb", "/var/www/shop/uploads"
    page = PHP_MAIL + """<?php $db = new PDO('mysql:host=localhost;dbname=shop', 'shop', 'secret');
if (isset($_POST['word'])) {
    $db->prepare('insert into words values (?)')->execute([$_POST['word']]);
    $upload = fopen('uploads/' . $_POST['word'], 'w');
    fwrite($upload, $_POST['word']);
    fsync($upload);
}
echo 'Words: ';
foreach ($db->query('select word from words') as $row) echo @file_get_contents("uploads/$row[word]"), ' ';
"""

    def configure(self):
        self.alpha.write("/var/www/shop/index.php", self.page)
        self.alpha.sh(f"""{ADMINISTRATOR}; chown -R sammy: /var/www/shop; install -d -o www-data /var/www/shop/uploads
            {self.sql} -e "create database shop; create table shop.words (word text);
                           create user shop@localhost identified by 'secret'; grant all on shop.* to shop@localhost" """)
        socket = self.alpha.sh("ls /run/php/php?*-fpm.sock").strip()
        self.enable_nginx_site("shop", "  root /var/www/shop;\n  index index.php;\n"
                               f"  location ~ \\.php$ {{ include snippets/fastcgi-php.conf; fastcgi_pass unix:{socket}; }}\n")


class TwoSites(Stack):
    packages, units = ("apache2", "php-fpm", "logrotate"), ("apache2",)
    sites = ("one.test", "two.test")
    agent, directory = EXIM, "/var/www/one.test/data"
    page = PHP_MAIL + """<?php if (isset($_POST['word'])) file_put_contents('../data/words', $_POST['word'] . ' ', FILE_APPEND);
echo 'Words: ', @file_get_contents('../data/words');
"""

    def configure(self):
        for site in self.sites:
            self.alpha.write(f"/var/www/{site}/public_html/index.php", self.page)
            self.alpha.write(f"/etc/apache2/sites-available/{site}.conf",
                             f"<VirtualHost *:80>\n  ServerName {site}\n  DocumentRoot /var/www/{site}/public_html\n"
                             f"  ErrorLog ${{APACHE_LOG_DIR}}/{site}-error.log\n</VirtualHost>\n")
            self.alpha.sh(f"install -d -o www-data /var/www/{site}/data; a2ensite {site}")
        self.alpha.sh("a2dissite 000-default; a2enmod proxy_fcgi setenvif; a2enconf 'php*-fpm'; systemctl restart apache2")

    def write(self, word):
        for site in self.sites:
            request(self.address, "/", f"word={word}".encode(), headers={"Host": site})

    def read(self):
        first, second = (set(request(self.address, "/", headers={"Host": site}).split()) for site in self.sites)
        return " ".join(first & second)


class Gunicorn(Stack):
    """The project is in an administrator's home, and nginx reaches it through a socket unit."""
    packages, units = ("nginx", "gunicorn", "python3-psycopg2", "postgresql", "logrotate"), ("gunicorn",)
    neighbour, directory = "/home/sammy/archive", "/home/sammy/shop/static"
    code = """import smtplib
import urllib.parse
import psycopg2

def application(request, respond):
    form = urllib.parse.parse_qs(request["wsgi.input"].read().decode())
    for word in form.get("mail", []):
        with smtplib.SMTP("localhost") as server:
            server.sendmail("shop@site.test", "ann@outside.test", "Subject: Your password\\n\\n" + word)
    connection = psycopg2.connect("postgresql://shop:secret@localhost/shop")
    with connection, connection.cursor() as cursor:
        for word in form.get("word", []):
            cursor.execute("insert into words values (%s)", [word])
        cursor.execute("select word from words")
        text = "Words: " + " ".join(row[0] for row in cursor)
    connection.close()
    respond("200 OK", [("Content-Type", "text/plain")])
    return [text.encode()]
"""
    service = """[Unit]
Requires=gunicorn.socket
After=network.target
[Service]
User=sammy
Group=www-data
WorkingDirectory=/home/sammy/shop
ExecStart=/usr/bin/gunicorn --access-logfile - --workers 3 --bind unix:/run/gunicorn.sock wsgi:application
[Install]
WantedBy=multi-user.target
"""

    def configure(self):
        self.alpha.sh(ADMINISTRATOR)
        for path, text in {"/home/sammy/shop/wsgi.py": self.code, "/home/sammy/shop/static/style.css": "body {}\n",
                           "/etc/systemd/system/gunicorn.service": self.service,
                           "/etc/systemd/system/gunicorn.socket":
                               "[Socket]\nListenStream=/run/gunicorn.sock\n[Install]\nWantedBy=sockets.target\n"}.items():
            self.alpha.write(path, text)
        self.alpha.sh("""chown -R sammy: /home/sammy/shop; cd /
            runuser -u postgres -- psql -c "create user shop password 'secret'" -c 'create database shop owner shop'
            psql postgresql://shop:secret@localhost/shop -c 'create table words (word text)'
            systemctl enable --now gunicorn.socket""")
        self.enable_nginx_site("shop", "  location /static/ { root /home/sammy/shop; }\n"
                               "  location / { include proxy_params; proxy_pass http://unix:/run/gunicorn.sock; }\n")

    def read(self):
        expect("body" in fetch(self.address, "/static/style.css"), "the style sheet", "another text")
        return super().read()


class Webmail(Stack, Mail):
    """A word is a mail, which is read in Roundcube. A MariaDB runs beside it, and has nothing to do with it."""
    packages = (*Mail.packages, "apache2", "libapache2-mod-php", "php-mysql", "mariadb-server", "cron", "logrotate")
    units = ("postfix", "dovecot", "apache2")
    available = (*ROUNDCUBE, "msmtp")
    answers, directory, receives_mail, reinstalled = "", "/var/mail/homes", True, ("roundcube-core",)
    write = Mail.write

    def send_mail(self, word):
        self.owner().run(["runuser", "-u", "www-data", "--", "/usr/sbin/sendmail", "ann@outside.test"], input=f"\n{word}\n")

    def configure(self):
        self.alpha.run(["debconf-set-selections"], input="roundcube-core roundcube/database-type select sqlite3\n")
        self.alpha.apt_install(*ROUNDCUBE)
        self.alpha.sh("echo site.test >/etc/mailname; postconf inet_interfaces=all myorigin=site.test; newaliases\n"
                      "useradd --create-home bob; echo bob:secret | chpasswd; mariadb -e 'create database accounting'\n"
                      "sed -i 's/^#\\s*Alias/Alias/' /etc/roundcube/apache.conf; a2enconf roundcube\n"
                      "echo \"\\$config['imap_host'] = 'localhost:143';\" >>/etc/roundcube/config.inc.php\n"
                      "systemctl restart apache2")
        super().configure()

    def read(self):
        cookies = http.cookiejar.CookieJar()
        token = re.search(r'name="_token" value="(\w+)"', request(self.address, "/roundcube/", cookies=cookies))
        expect(token, "Roundcube's login form", "another page")
        form = {"_token": token[1], "_task": "login", "_action": "login", "_user": "ann", "_pass": "secret"}
        request(self.address, "/roundcube/?_task=login", urllib.parse.urlencode(form).encode(), cookies=cookies)
        return request(self.address, "/roundcube/?_task=mail&_action=list&_mbox=INBOX&_remote=1", cookies=cookies)

    def check_neighbour(self):
        super().check_neighbour()
        self.alpha.sh("mariadb accounting -e 'create table if not exists notes (text text)'")


class Tomcat(Stack):
    packages, units = ("tomcat10", "default-jre-headless", "nginx", "logrotate"), ("tomcat10",)
    agent, directory = MSMTP, "/var/lib/tomcat10/webapps"
    page = """<%@ page import="java.nio.file.*" %><% Path file = Path.of(application.getRealPath("/WEB-INF/words"));
if (request.getParameter("mail") != null)
    try (var mail = new ProcessBuilder("/usr/sbin/sendmail", "ann@outside.test").start().getOutputStream()) {
        mail.write(("Subject: Your password\\n\\n" + request.getParameter("mail") + "\\n").getBytes());
    }
if (request.getParameter("word") != null) Files.writeString(file, request.getParameter("word") + " ", StandardOpenOption.APPEND);
%>Words: <%= Files.readString(file) %>
"""

    def configure(self):
        root = "/var/lib/tomcat10/webapps/ROOT"
        self.alpha.write(root + "/index.jsp", self.page)
        self.alpha.write(root + "/WEB-INF/words", "")
        self.alpha.sh(f"rm {root}/index.html; chown -R tomcat: {root}; systemctl restart tomcat10")
        self.enable_nginx_site("tomcat", "  location / { include proxy_params; proxy_pass http://127.0.0.1:8080; }\n")


class Redmine(Stack):
    """A word is a project. The neighbour is a Roundcube that Apache does not serve, whose database is beside Redmine's."""
    packages = ("redmine", "redmine-sqlite", "apache2", "libapache2-mod-passenger", *ROUNDCUBE, "sqlite3", "logrotate")
    units = ("apache2",)
    databases = "/var/lib/dbconfig-common/sqlite3"
    agent, directory = EXIM, "/var/lib/redmine/default"
    login = {"Authorization": "Basic YWRtaW46YWRtaW4=", "Content-Type": "application/json"}

    def configure(self):
        self.alpha.write("/etc/redmine/default/configuration.yml",
                         "production:\n  email_delivery:\n    delivery_method: :sendmail\n")
        self.alpha.sh(f"""cp /usr/share/doc/redmine/examples/apache2-passenger-host.conf /etc/apache2/sites-available/redmine.conf
            sqlite3 {self.databases}/redmine/instances/default/redmine_default \\
              "update users set must_change_passwd = 0; insert into settings (name, value) values ('rest_api_enabled', '1')"
            a2enmod passenger; a2dissite 000-default; a2ensite redmine; systemctl restart apache2""")

    def add_neighbour(self):
        self.alpha.sh("rm -f /etc/apache2/conf-enabled/roundcube.conf")

    def check_neighbour(self):
        self.alpha.sh(f"""runuser -u www-data -- touch /var/lib/roundcube/temp/upload
            runuser -u www-data -- sqlite3 {self.databases}/roundcube/roundcube 'delete from session'""")

    def write(self, word):
        if word not in self.read():
            project = {"project": {"name": word, "identifier": word}}
            request(self.address, "/projects.json", json.dumps(project).encode(), headers=self.login)

    def read(self):
        return request(self.address, "/projects.json", headers=self.login)

    def send_mail(self, word):
        user = {"login": word, "firstname": "Ann", "lastname": "Lee", "mail": f"{word}@outside.test", "password": "long-secret"}
        request(self.address, "/users.json", json.dumps({"user": user, "send_information": True}).encode(), headers=self.login)
