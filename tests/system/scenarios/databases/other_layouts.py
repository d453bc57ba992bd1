"""Adopts, moves and hands back databases that are laid out as in Red Hat's and PostgreSQL's own RPM packages, and follows the offer
for servers that cannot be replicated. The two containers have Debian's programs in those places, units of that shape, and in most
cases no apt. PostgreSQL 13 and MySQL are conda-forge's."""
import glob
import os
import re

import pytest

from harness.network import ADDRESSES, SERVICE
from harness.probe import expect
from harness.protect_steps import settle
from harness.votes import QUORUM
from tools import Skip

SETUP = ("setup", "--peer", ADDRESSES["beta"], "--address", SERVICE, "--quorum-disk", QUORUM, "--timing", "6s",
         "--no-test", "--yes")
VERSION = min(glob.glob("*", root_dir="/etc/postgresql"), default="")
CONDA = "/var/cache/clusterd-tests"
WITHOUT_DEBIAN = f"""systemctl stop 'postgresql*' 'mariadb*' 'redis*'
    mkdir /usr/pgsql-{VERSION}; mv /usr/lib/postgresql/{VERSION}/bin /usr/pgsql-{VERSION}; mv /usr/sbin/mariadbd /usr/libexec
    ln -s mariadbd /usr/libexec/mysqld; ln -s /usr/lib/postgresql/{VERSION}/lib /usr/pgsql-{VERSION}; mv /usr/bin/apt-get /root
    rm -rf /usr/bin/pg_*cluster* /usr/sbin/mysqld /etc/postgresql /etc/mysql /var/lib/mysql /var/lib/postgresql/* \\
      /etc/init.d/{{postgresql,mariadb,redis}}* /{{etc,lib}}/systemd/system/{{postgresql,mariadb,mysql,redis}}* \\
      /lib/systemd/system-generators/postgresql*"""


def install_unit(node, name, user, lines):
    node.write(f"/usr/lib/systemd/system/{name}.service",
               f"[Service]\nUser={user}\nGroup={user}\n{lines}\n[Install]\nWantedBy=multi-user.target\n")
    node.systemctl("daemon-reload")


class Postgres:
    """PostgreSQL's own packages, with the data directory moved by a drop-in. Nobody has initialised beta's."""
    kind, unit, data, programs = "postgres", f"postgresql-{VERSION}", "/srv/pg/data", f"/usr/pgsql-{VERSION}/bin"
    client = f"runuser -u postgres -- {programs}/psql -h /run/postgresql -XqAt -c"
    attributes = (f'data="{data}"', f'programs="{programs}"')

    def install(self, node):
        node.sh(f"install -d -o postgres -g postgres -m 700 {os.path.dirname(self.data)} {self.data}")
        node.write(f"/etc/systemd/system/{self.unit}.service.d/data.conf", f"[Service]\nEnvironment=PGDATA={self.data}/\n")
        install_unit(node, self.unit, "postgres", f"Environment=PGDATA=/var/lib/pgsql/{VERSION}/data/\nKillMode=mixed\n"
                     f"KillSignal=SIGINT\nExecStart={self.programs}/postgres -D ${{PGDATA}}\n"
                     f"ExecStartPost=/bin/sh -c 'until {self.programs}/pg_isready -h /run/postgresql; do sleep 0.2; done'")
        if node.name == "alpha":
            node.sh(f"""cd /
                runuser -u postgres -- {self.programs}/initdb -N --auth-local=peer --auth-host=ident {self.data}
                printf "logging_collector = on\nunix_socket_directories = '/run/postgresql'\n" >>{self.data}/postgresql.conf""")

    def ask(self, pair, name, statement):
        return pair[name].sh(f"cd /; {self.client} '{statement}'").strip()

    def create(self, pair):
        self.ask(pair, "alpha", "CREATE TABLE ledger (n int PRIMARY KEY)")

    def store(self, pair, name, number):
        self.ask(pair, name, f"INSERT INTO ledger VALUES ({number})")

    def count(self, pair, name):
        return int(self.ask(pair, name, "SELECT count(*) FROM ledger"))


class OldPostgres(Postgres):
    kind, unit, data, programs = "postgres", "postgresql", "/var/lib/pgsql/data", f"{CONDA}/postgresql-13/bin"
    reason = "it is PostgreSQL 13"


class Mariadb(Postgres):
    """The socket is in the data directory, which is empty until the unit's first start."""
    kind, unit, data, client = "mariadb", "mariadb", "/var/lib/mysql", "mariadb -BN -e"
    attributes = ('socket="/var/lib/mysql/mysql.sock"', 'path="/etc/my.cnf.d"')

    def install(self, node):
        node.sh(f"install -d -o mysql -g mysql {self.data} /var/log/mariadb /run/mariadb")
        node.write("/etc/my.cnf", "[client-server]\n!includedir /etc/my.cnf.d\n")
        node.write("/etc/my.cnf.d/client.cnf", f"[client]\nsocket={self.data}/mysql.sock\n")
        node.write("/etc/my.cnf.d/mariadb-server.cnf", f"[mysqld]\ndatadir={self.data}\nsocket={self.data}/mysql.sock\n"
                   "log-error=/var/log/mariadb/mariadb.log\npid-file=/run/mariadb/mariadb.pid\ninnodb_log_file_size=16M\n")
        install_unit(node, self.unit, "mysql", "Type=notify\nExecStart=/usr/libexec/mariadbd --basedir=/usr $MYSQLD_OPTS")
        # Red Hat's script has its own path of the server built in.
        node.run(["sed", "-i", "s|/sbin/mariadbd|/libexec/mariadbd|", "/usr/bin/mariadb-install-db"])
        if node.name == "alpha":
            node.sh("mariadb-install-db --user=mysql --skip-test-db")

    def create(self, pair):
        self.ask(pair, "alpha", "CREATE DATABASE shop; CREATE TABLE shop.ledger (n int PRIMARY KEY)")

    def store(self, pair, name, number):
        self.ask(pair, name, f"INSERT INTO shop.ledger VALUES ({number})")

    def count(self, pair, name):
        return int(self.ask(pair, name, "SELECT count(*) FROM shop.ledger"))


class Mysql(Mariadb):
    kind, unit, client = "mysql", "mysqld", f"{CONDA}/mysql/bin/mysql -uroot -BN -e"
    reason = "it is MySQL"

    def install(self, node):
        node.sh(f"""rm -rf /usr/libexec/mariadbd /etc/my.cnf.d /usr/lib/systemd/system/mariadb.service {self.data}
            ln -sf {CONDA}/mysql/bin/mysqld /usr/libexec; ln -sf {CONDA}/mysql/bin/my_print_defaults /usr/bin
            install -d -o mysql -g mysql {self.data}""")
        node.write("/etc/my.cnf", f"[mysqld]\ndatadir={self.data}\nmysqlx=OFF\n"
                   "innodb_redo_log_capacity=8M\nperformance_schema=OFF\n")
        install_unit(node, self.unit, "mysql", "ExecStart=/usr/libexec/mysqld\n"
                     f"ExecStartPost=/bin/sh -c 'until {self.client} \"DO 0\"; do sleep 0.5; done'")
        if node.name == "alpha":
            node.sh("/usr/libexec/mysqld --initialize-insecure --user=mysql")


class Redis:
    kind, unit, attributes = "redis", "redis", ('config="/etc/redis/redis.conf"',)

    def install(self, node):
        install_unit(node, self.unit, "redis", "Type=notify\nRuntimeDirectory=redis\n"
                     "ExecStart=/usr/bin/redis-server /etc/redis/redis.conf --daemonize no --supervised systemd")

    def create(self, _pair):
        pass

    def store(self, pair, name, number):
        pair[name].sh(f"redis-cli -e SADD ledger {number}")

    def count(self, pair, name):
        return int(pair[name].sh("redis-cli -e SCARD ledger"))


def put_into_production(pair, server):
    for node in pair.both:
        server.install(node)
    pair.alpha.systemctl("enable", "--now", server.unit, timeout=120)
    server.create(pair)
    server.store(pair, "alpha", 1)


def move_there_and_back(pair, server, group):
    for number, name in enumerate(("beta", "alpha"), 2):
        settle(pair.alpha)
        pair.alpha.clusterctl("move", group, "--to", name)
        server.store(pair, name, number)
    expect(server.count(pair, "alpha") == 3, "all three writes", server.count(pair, "alpha"))


def adopt(pair, server):
    alpha, beta = pair.alpha, pair.beta
    put_into_production(pair, server)
    alpha.clusterctl(*SETUP, "--service", server.unit, "--group", "db")
    xml = alpha.clusterctl("show", "config")
    expect(all(each in xml for each in server.attributes), server.attributes, xml)
    beta.systemctl("start", server.unit, check=False)
    state = beta.systemctl("is-active", server.unit, check=False).stdout.strip()
    expect(state == "inactive", "the unit to be blocked", state)
    move_there_and_back(pair, server, "db")
    alpha.clusterctl("status")
    alpha.clusterctl("remove", re.search(rf'<{server.kind} name="([^"]*)"', xml)[1], "--hand-back", "--keep-dependents", "--yes")
    states = [alpha.systemctl(verb, server.unit, check=False).stdout.strip() for verb in ("is-active", "is-enabled")]
    expect(states == ["active", "enabled"] and server.count(pair, "alpha") == 3, "the unit to serve all writes", states)


def follow_offer(pair, server):
    """Containers have no DRBD, so a copy takes the mirror's place."""
    alpha = pair.alpha
    put_into_production(pair, server)
    screen = alpha.clusterctl(*SETUP, "--service", server.unit, code=5)
    expect(server.reason in screen and "mirror" in screen, "the server's name, and a mirror", screen)
    alpha.clusterctl(*SETUP, "--service", "none", "--group", "db")
    screen = alpha.clusterctl("add", "database", server.kind, "--address", SERVICE, "--yes", code=5)
    for command in re.search("run: (.*)", screen)[1].replace("mirror", "copy").split(" && "):
        alpha.clusterctl(*command.split()[1:])
    move_there_and_back(pair, server, "db")


def follow_offer_with_apt(pair, server):
    for name in ADDRESSES:
        pair[name].sh("mv apt-get /usr/bin")
    put_into_production(pair, server)
    screen = pair.alpha.clusterctl(*SETUP, "--service", server.unit, "--group", "db", code=5)
    pair.alpha.clusterctl(*re.search("run: clusterctl (.*)", screen)[1].replace("mirror", "copy").split(), "--yes")
    move_there_and_back(pair, server, "db")


CASES = {"postgres": (adopt, Postgres), "mariadb": (adopt, Mariadb), "redis": (adopt, Redis),
         "postgres13": (follow_offer, OldPostgres), "mysql": (follow_offer, Mysql), "mysql-apt": (follow_offer_with_apt, Mysql)}


@pytest.mark.parametrize("steps, server", CASES.values(), ids=CASES)
def test_layout(pair, steps, server):
    if steps is not adopt and not all(os.path.isdir(f"{CONDA}/{name}") for name in ("mysql", "postgresql-13")):
        raise Skip("conda-forge's servers are missing; use 'tests/run other-layouts'")
    for node in pair.both:
        node.sh(WITHOUT_DEBIAN)
    steps(pair, server())
