"""The examples of config/examples/ with the software they are about: each file itself, with other addresses and devices, is brought online in two
containers, its service killed, moved, and its node cut from power, while a client on a third host asks again and again."""
import functools
import json
import os
import re
import socket
import subprocess
import threading

import pytest

from harness import TOP
from harness.exampleclients import Client, Ledger, http, open_connection, postgres, redis
from harness.network import CLIENT
from harness.output import say
from harness.probe import expect
from scenarios.containers import mariadb_example, postgres_example, redis_examples, small_examples
from scenarios.containers.web_group import GIVEN_UP, TIMING, wait_active
from tools import LabError, dies_with_us, run, wait_for

SLOWEST_MOVE = 4000  # ms. A server that waits for its clients takes 5 s; a lower limit would fail on a busy machine.
FOLDER = os.path.join(TOP, "config/examples")


def adapted(text):
    """The file as it is, but for what a container has otherwise: one link, its disk, and a busy machine."""
    text = re.sub(r' <link address="192\.168\.50\.\d"( port="\d+")?/>(?= <link)', "", text)
    text = text.replace('<timing profile="default"/>', "")
    if "<timing" not in text:
        text = text.replace("<quorum ", TIMING + "<quorum ", 1)
    for there, here in (("192.168.50.", "10.0.0.1"), ("10.0.0.254", CLIENT), ("/dev/disk/by-id/scsi-36001405b", "/dev/data")):
        text = text.replace(there, here)
    return text


# ---- the examples: what stands in the software's own configuration, what is asked, what is killed

def nginx(node, listen, root=None):
    for name in os.listdir(node.root + "/etc/nginx/sites-enabled"):
        os.unlink(f"{node.root}/etc/nginx/sites-enabled/{name}")
    answer = f"root {root};" if root else f'return 200 "{node.name} says hello\\n";'
    node.write("/etc/nginx/conf.d/example.conf", f"server {{ listen {listen} default_server backlog=1024; default_type text/plain; location / {{ {answer} }}"
               " location = /download { alias /bin/bash; limit_rate 1k; } }\n")


class WebServer:
    group, content = "web", "/srv/web"
    question = staticmethod(http("10.0.0.100", 80, "/", "pages of the shop"))
    main = ("nginx.service", "web-server")

    def fill(self, folder):
        with open(f"{folder}/index.html", "w") as file:
            file.write("pages of the shop\n")

    def prepare(self, world, node):
        nginx(node, 80, "/srv/web")

    def fault(self, world, node):
        """The disk is full: shown, and nothing moves. Somebody stands in the directory: it is told who, and that ends."""
        client = Client(self.question)
        node.run(["sh", "-c", "dd if=/dev/zero of=/srv/web/full bs=64k 2>/dev/null; true"])

        def degraded():
            return [r["message"] for r in group_of(node, "web")["resources"] if r["name"] == "web-data" and r["health"] == "degraded"]
        say(wait_for("the full disk to be told", degraded, limit=30)[0])
        online(world, "web", node.name)
        waited = client.stop()
        expect(not client.unanswered, "a client that reads isn't touched by a full disk", f"{client.unanswered} questions without an answer")
        say(f"the client waited {waited} ms")
        node.run(["rm", "/srv/web/full"])
        wait_for("the disk to be well again", lambda: not degraded(), limit=30)
        node.run(["sh", "-c", "cd /srv/web && exec setsid sleep 600 </dev/null >/dev/null 2>&1 &"])
        move(world, self, world.other(node.name))
        tried = world["alpha"].run(["clusterctl", "agent", "try", "unit", "unit=nginx.service"], check=False).stdout.strip()
        other = world["beta"].run(["clusterctl", "agent", "try", "unit", "unit=nginx.service"], check=False).stdout.strip()
        expect({tried.split()[0], other.split()[0]} == {"ok", "failed"}, "the agent unit: ok on one node, failed on the other", (tried, other))
        say(f"agent unit on alpha: {tried}; on beta: {other}")
        said = [str(each["MESSAGE"]) for each in node.journal_objects() if "was in use by sleep" in str(each["MESSAGE"])]
        expect(said, "a busy mount names its holder", node.journal("-n", "20"))
        say(said[-1])


class PostgreSQL:
    group, content = "db", "/srv/pg"
    question = staticmethod(postgres("10.0.0.101"))
    main = ("postgresql@15-main.service", "db-server")
    acknowledged = ()  # at the power cut

    def fill(self, folder):
        os.makedirs(f"{folder}/main", mode=0o700)
        run(["chown", "postgres:postgres", folder, f"{folder}/main"])
        run(["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "/usr/lib/postgresql/15/bin/initdb", "-D", f"{folder}/main", "-A", "trust", "--no-sync"])

    def prepare(self, world, node):
        path = node.root + "/etc/postgresql/15/main/"
        with open(path + "postgresql.conf") as file:
            text = re.sub(r"(?m)^#?(data_directory|listen_addresses) *=.*$", "", file.read())
        node.write("/etc/postgresql/15/main/postgresql.conf", text + "\ndata_directory = '/srv/pg/main'\nlisten_addresses = '*'\n")
        node.write("/etc/postgresql/15/main/start.conf", "manual\n")
        node.write("/etc/postgresql/15/main/pg_hba.conf", "local all all trust\nhost all all 10.0.0.0/24 trust\n")
        run(["chown", "-R", "postgres:postgres", path])

    def sql(self, text):
        return run(["psql", "-h", "10.0.0.101", "-U", "postgres", "-d", "postgres", "-Atc", text]).stdout.strip()

    def begin(self, world, node):
        node.run(["sh", "-c", "for i in $(seq 100); do psql -h /var/run/postgresql -U postgres -c 'CREATE ROLE clusterd LOGIN' && exit; sleep 0.1; done; exit 1"])
        self.sql("CREATE TABLE orders (id serial, what text)")
        self.sql("INSERT INTO orders (what) SELECT 'order ' || n FROM generate_series(1, 1000) n")
        self.sql("CREATE TABLE ledger (id serial PRIMARY KEY)")

    def cut(self, node):
        """While rows are written."""
        ledger = Ledger("10.0.0.101")
        try:
            ledger.wait_rows(200)
            node.power_cut()
        finally:
            self.acknowledged = ledger.end()

    def after(self, world):
        found = self.sql("SELECT count(*) FROM orders")
        expect(found == "1000", "all orders after it all", found)
        if self.acknowledged:
            there = {int(each) for each in self.sql("SELECT id FROM ledger").split()}
            lost = [each for each in self.acknowledged if each not in there]
            expect(not lost, f"all of the {len(self.acknowledged)} rows that were acknowledged before the power cut", f"{len(lost)} are lost, from {lost[:1]} on")
            say(f"all of the {len(self.acknowledged)} rows that were acknowledged before the power cut are there")

    def fault(self, world, node):
        """The agent postgres, as an operator tries it; what the client was told is written is there after the restart."""
        expect(self.sql("SELECT count(*) FROM orders") == "1000", "all orders", self.sql("SELECT count(*) FROM orders"))
        for user, wanted in (("clusterd", "ok"), ("nobody_of_that_name", "unknown")):
            tried = node.run(["clusterctl", "agent", "try", "postgres", "address=10.0.0.101", f"user={user}", "database=postgres"], check=False).stdout.strip()
            expect(tried.split()[0] == wanted, f"the agent postgres: {wanted} for {user}", tried)
            say(f"agent postgres: {tried}")


class ActiveActive:
    group, content = "web", None
    question = staticmethod(http("10.0.0.100", 80, "/", "says hello"))
    main = ("nginx.service", "web-server")

    def prepare(self, world, node):
        nginx(node, 80)
        with open(node.root + "/etc/redis/redis.conf") as file:
            text = re.sub(r"(?m)^(bind|protected-mode) .*$", "", file.read())
        node.write("/etc/redis/redis.conf", text + "\nbind 0.0.0.0\nprotected-mode no\n")
        run(["chown", "redis:redis", node.root + "/etc/redis/redis.conf"])
        run(["systemctl", "--root", node.root, "disable", "-q", "redis-server.service"])  # its alias counts as enabled

    def begin(self, world, node):
        online(world, "cache", group_of(node, "cache")["owner"])
        node.run(["clusterctl", "move", "cache", "--to", "beta"])  # alpha was there first, and failback waits for the night
        online(world, "cache", "beta")

    def fault(self, world, node):
        """The other group's node is lost: both run on this one, and are told apart again when it is back and failback allows."""
        client = Client(redis("10.0.0.102"))
        lost = world["beta"]
        lost.power_cut()
        online(world, "cache", "alpha")
        say(f"power cut of beta: the cache's client waited {client.stop()} ms")
        lost.boot()
        online(world, "cache", "alpha")
        world["alpha"].run(["clusterctl", "move", "cache", "--to", "beta"])
        online(world, "cache", "beta")


class LoadBalanced:
    group, content = "front", None
    question = staticmethod(http("10.0.0.100", 80, "/", "says hello"))
    main = ("haproxy.service", "front-proxy")

    def prepare(self, world, node):
        nginx(node, 8080)
        run(["systemctl", "--root", node.root, "enable", "-q", "nginx.service"])
        node.write("/etc/haproxy/haproxy.cfg", """defaults
  mode http
  timeout connect 500ms
  timeout client 5s
  timeout server 5s
  retries 3
  option redispatch
frontend web
  bind 10.0.0.100:80
  default_backend servers
backend servers
  balance roundrobin
  server alpha 10.0.0.11:8080 check inter 500ms
  server beta 10.0.0.12:8080 check inter 500ms
""")

    def fault(self, world, node):
        """One of the two web servers is stopped: HAProxy takes it out of the row, and no client waits for it."""
        client = Client(self.question)
        stopped = world[world.other(node.name)]

        def state():
            return [line for line in node.run(["sh", "-c", "journalctl -u haproxy -o cat --no-pager"]).stdout.splitlines() if f"Server servers/{stopped.name} is " in line]
        stopped.systemctl("stop", "nginx")
        say(wait_for("HAProxy to see that it is down", lambda: [line for line in state() if " is DOWN" in line], limit=30)[-1])
        waited = client.stop()
        expect(not client.unanswered, "no client waits for a web server that is stopped", f"{client.unanswered} questions without an answer")
        say(f"the client waited {waited} ms")
        stopped.systemctl("start", "nginx")
        wait_for("HAProxy to see that it is up", lambda: " is UP" in (state() or [""])[-1], limit=30)


class PrintServer:
    group, content = "printing", None
    question = http("10.0.0.100", 631, "/printers/laser", "laser")
    question.every = 0.5  # Each one starts a CGI program.
    main, incidents = None, GIVEN_UP

    def __init__(self):
        self.paper = b""

    def adapt(self, text):
        """The printer is this host: no IPP, but a port that takes what comes."""
        return re.sub(r'device="[^"]*"( model="raw")?', f'device="socket://{CLIENT}:9100" model="raw"', text)

    def prepare(self, world, node):
        node.write("/etc/cups/cupsd.conf", "Port 631\nListen /run/cups/cups.sock\nBrowsing No\nWebInterface Yes\nDefaultAuthType None\nServerAlias *\nJobRetryInterval 1\n"
                   "<Location />\n  Order allow,deny\n  Allow all\n</Location>\n")
        run(["systemctl", "--root", node.root, "enable", "-q", "cups.service"])

    def begin(self, world, node):
        listener = socket.create_server((CLIENT, 9100), backlog=16)

        def printer():
            while True:
                connection, _ = listener.accept()
                with connection:
                    while more := connection.recv(4096):
                        self.paper += more
        threading.Thread(target=printer, daemon=True).start()
        self.prints("at the beginning")

    def prints(self, text):
        done = run(["lp", "-h", "10.0.0.100:631", "-d", "laser", "-"], input=text + "\n")
        wait_for(f"'{text}' to be printed", lambda: text.encode() in self.paper, limit=30)
        say(f"{done.stdout.strip()}: printed")

    def fault(self, world, node):
        """CUPS is stopped: told, and the group goes to the node where it runs."""
        self.prints("before the fault")
        client = Client(self.question)
        node.systemctl("stop", "cups.service", "cups.socket", "cups.path")
        online(world, self.group, world.other(node.name))
        said = [str(each["MESSAGE"]) for each in node.journal_objects() if "CUPS isn't running" in str(each["MESSAGE"])]
        expect(said, "the journal says that CUPS isn't running", node.journal("-n", "20"))
        say(said[-1])
        say(f"CUPS stopped: the client waited {client.stop()} ms")
        node.systemctl("start", "cups.service")
        self.prints("after the fault")
        world["alpha"].run(["clusterctl", "reset", self.group])
        wait_for("the node to notice that CUPS is back", lambda: "CUPS isn't running" not in node.run(["clusterctl", "status"]).stdout, limit=60, every=0.5)


class NamesAndRoutes:
    incidents = ("restarted", "restarts-used-up")  # of the name
    group, content = "web", None
    question = staticmethod(http("10.0.0.100", 80, "/", "says hello"))
    main = ("nginx.service", "web-server")

    def prepare(self, world, node):
        nginx(node, 80)
        if not hasattr(self, "key"):
            self._serve_names(world)
        node.write("/etc/clusterd/dns.key", self.key, 0o600)

    def _serve_names(self, world):
        """The zone's primary, on the third host."""
        run(["ip", "address", "add", "10.0.0.53/24", "dev", "br0"])
        self.folder = os.path.join(world.base, "named")
        os.makedirs(self.folder)
        self.key = run(["tsig-keygen", "web-key"]).stdout
        for name, text in (("web.key", self.key), ("zone", "$TTL 60\n@ SOA ns root 1 60 60 60 5\n@ NS ns\nns A 127.0.0.1\n"), ("conf", f"""include "{self.folder}/web.key"; controls {{ }};
options {{ directory "{self.folder}"; pid-file none; session-keyfile none; listen-on {{ 10.0.0.53; }}; listen-on-v6 {{ none; }}; recursion no; }};
zone "example.com" {{ type primary; file "zone"; update-policy {{ grant web-key subdomain www.example.com. A AAAA TXT; }}; }};
""")):
            with open(f"{self.folder}/{name}", "w") as file:
                file.write(text)
        self.named = self._start_named(world)

    def _start_named(self, world):
        with open(f"{self.folder}/log", "a") as log:
            named = subprocess.Popen(["named", "-g", "-n", "1", "-c", f"{self.folder}/conf"], stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=dies_with_us)
        wait_for("named to answer", lambda: self.dig("ns.example.com") == "127.0.0.1", limit=30)
        return named

    def dig(self, name):
        return run(["dig", "+short", "+tries=1", "+time=2", "@10.0.0.53", name, "A"], check=False).stdout.strip()

    def begin(self, world, node):
        self.stands(world)

    def stands(self, world):
        """The name points at the address; the route, from it, is on the owner only."""
        wait_for("the name", lambda: self.dig("www.example.com") == "10.0.0.100", limit=60)
        for node in world.nodes.values():
            if not node.on():
                continue
            wanted = node.name == owner_of(world, self)
            def look(node=node, wanted=wanted):
                routes = node.run(["ip", "route", "show", "proto", "79"]).stdout
                if (f"10.1.0.0/16 via {CLIENT} dev eth0 src 10.0.0.100" in routes) != wanted:
                    raise LabError(f"{node.name} has the routes: {routes}")
                return True
            wait_for("the route where it belongs", look, limit=30)
        say(f"www.example.com is {self.dig('www.example.com')}, the route to 10.1.0.0/16 is on {owner_of(world, self)} only")

    def fault(self, world, node):
        """The DNS server is down while the group moves: it serves all the same, and its name follows once the server is back."""
        self.named.kill()
        self.named.wait()
        client = Client(self.question)
        world["alpha"].run(["clusterctl", "--no-wait", "move", "web"])
        wait_for("the web server to be online on the other node", lambda: group_of(node, "web")["owner"] != node.name and
                 [r["state"] for r in group_of(node, "web")["resources"] if r["name"] == "web-server"] == ["online"], limit=90, every=0.5)
        say(f"moved without a DNS server; the client waited {client.stop()} ms")
        said = wait_for("the journal to say it", lambda: [str(each["MESSAGE"]) for each in world[owner_of(world, self)].journal_objects() if each.get("CLUSTER_RESOURCE") == "web-name" and "failed" in str(each["MESSAGE"])], limit=60, every=0.5)
        say(said[-1])
        self.named = self._start_named(world)
        online(world, "web", owner_of(world, self))
        self.stands(world)

    def after(self, world):
        self.stands(world)


class Ocf(PostgreSQL):
    """The web server is what is asked; the database is on the same node, and comes along."""
    group, content = "web", "/srv/pg"
    question = staticmethod(http("10.0.0.100", 80, "/", "says hello"))
    main, incidents = None, GIVEN_UP

    def cut(self, node):
        node.power_cut()  # its database may be on the other node

    def prepare(self, world, node):
        nginx(node, 80)

    def fill(self, folder):
        super().fill(folder)
        with open(f"{folder}/main/pg_hba.conf", "a") as file:
            file.write("host all all 10.0.0.0/24 trust\n")
        with open(f"{folder}/main/postgresql.conf", "a") as file:
            file.write("listen_addresses = '*'\nunix_socket_directories = '/var/run/postgresql'\n")

    def begin(self, world, node):
        node.run(["sh", "-c", "mkdir -p /var/run/postgresql && chown postgres:postgres /var/run/postgresql"])
        online(world, "db", "alpha")
        super().begin(world, node)

    def fault(self, world, node):
        """Both servers are killed, as a node's memory running out does it; the database moves, and its client with it."""
        for what, question, group in (("nginx", self.question, "web"), ("PostgreSQL", postgres("10.0.0.101"), "db")):
            client = Client(question)
            path = f"res-{'web' if group == 'web' else 'db'}-server"
            node.run(["sh", "-c", f"kill -9 $(head -1 $(find /sys/fs/cgroup -path '*{path}/cgroup.procs' | head -1))"])
            wait_for("its failure to be told", lambda: any(str(each.get("CLUSTER_RESOURCE")).startswith(group + "-server") and "failed:" in str(each["MESSAGE"]) for each in node.journal_objects()), limit=60, every=0.5)
            online(world, group, node.name)
            self.blackouts[f"kill -9 of {what}"] = client.stop()
        client = Client(postgres("10.0.0.101"))
        node.run(["clusterctl", "move", "db"])
        online(world, "db", world.other(node.name))
        self.blackouts["move of PostgreSQL"] = client.stop()
        expect(self.sql("SELECT count(*) FROM orders") == "1000", "all orders", "fewer")
        web_owner = group_of(node, "web")["owner"]
        there = world[world.other(web_owner)]
        there.run(["chmod", "-x", "/usr/lib/ocf/resource.d/heartbeat/nginx"])
        client = Client(self.question)
        done = node.run(["clusterctl", "move", "web", "--force"], check=False)
        online(world, "web", web_owner)
        said = [str(each["MESSAGE"]) for each in there.journal_objects() if each.get("CLUSTER_RESOURCE") == "web-server" and "is not executable; run: chmod +x" in str(each["MESSAGE"])]
        expect(said, "the journal says that the agent can't be run there", there.journal("-n", "20"))
        say(f"{said[-1]}; {(done.stdout + done.stderr).strip().splitlines()[-1]}; back on {web_owner}, the client waited {client.stop()} ms")
        there.run(["chmod", "+x", "/usr/lib/ocf/resource.d/heartbeat/nginx"])
        node.run(["clusterctl", "reset", "web"])
        said = world["beta"].run(["clusterctl", "check", "/dev/stdin"], check=False, input=self.cluster.replace('agent="heartbeat:pgsql"', 'agent="heartbeat:exportfs"')).stderr
        expect("\"clientspec\" is missing" in said and "no parameter \"pgctl\"" in said, "check holds an agent's parameters against its meta-data", said)
        say(next(line for line in said.splitlines() if "clientspec" in line))


EXAMPLES = {"web-server": WebServer, "postgresql": PostgreSQL, "postgresql-replicated": postgres_example.ReplicatedPostgres, "mariadb-replicated": mariadb_example.ReplicatedMariadb, "active-active": ActiveActive, "load-balanced": LoadBalanced, "print-server": PrintServer, "names-and-routes": NamesAndRoutes, "ocf": Ocf,
            **redis_examples.EXAMPLES, **small_examples.EXAMPLES}
PLAYED_IN_THE_LAB = ["domain-controller", "haproxy", "ipvs", "nat-gateway", "search", "streaming"]  # by tests/lab/recipe.py
assert sorted(name + ".xml" for name in [*EXAMPLES, *PLAYED_IN_THE_LAB]) == sorted(set(os.listdir(FOLDER)) - {"iscsi-target.xml", "ocf-promotable.xml"}), "every file in config/examples needs an entry here"


def format_as_ext4(content, image):
    run(["mkfs.ext4", "-q", "-d", content, image])


def prepared(world, name):
    example = EXAMPLES[name]()
    with open(f"{FOLDER}/{name}.xml") as file:
        text = adapted(file.read())
    example.name, example.blackouts, example.cluster = name, {}, example.adapt(text) if hasattr(example, "adapt") else text
    if example.content:
        content = os.path.join(world.base, "content")
        os.makedirs(content)
        example.fill(content)
        getattr(example, "format", format_as_ext4)(content, world.add_disk("/dev/data", "320M"))
    for node in world.both:
        if example.content:
            os.makedirs(node.root + example.content, exist_ok=True)
        example.prepare(world, node)
    return example


# ---- what is looked at more than once

def group_of(node, name):
    status = node.status()
    if not status:
        raise LabError(f"{node.name}: no status")
    return next(g for g in status["groups"] if g["name"] == name)


def online(world, name, owner):
    world.await_online(name, on=world[owner])


def owner_of(world, example):
    return group_of(next(each for each in world.nodes.values() if each.on()), example.group)["owner"]


def wait_until_failover_is_possible(world, example):
    if hasattr(example, "ready_for_failover"):
        example.ready_for_failover(world)


def move(world, example, to):
    wait_until_failover_is_possible(world, example)
    done = world["alpha"].run(["clusterctl", "move", example.group, "--to", to])
    online(world, example.group, to)
    return done.stdout.strip().splitlines()[-1]


# ---- the steps

def start(world, example):
    world.install_and_boot()
    world.start(example.cluster, re.search(r'<cluster name="([^"]*)"', example.cluster)[1])
    if example.main and example.name == "postgresql":  # its agent's role isn't there yet: it is made as soon as the server runs
        wait_for("PostgreSQL to run", lambda: world["alpha"].run(["sh", "-c", "psql -h /var/run/postgresql -U postgres -c 'select 1'"], check=False).returncode == 0, limit=90, every=0.5)
    if hasattr(example, "begin") and example.name == "postgresql":
        example.begin(world, world["alpha"])
    for group in wait_for("a status", world["alpha"].status)["groups"]:
        wait_for(f"group {group['name']} to be online", lambda: group_of(world["alpha"], group["name"])["state"] == "online", limit=90, every=0.5)
    online(world, example.group, "alpha")
    if hasattr(example, "begin") and example.name != "postgresql":
        example.begin(world, world["alpha"])
    print(world["alpha"].run(["clusterctl", "status"]).stdout.rstrip())

    def is_quiet():
        told = [f"{r['name']}: {r['message']}" for group in world["alpha"].status()["groups"] for r in group["resources"] if r["message"]]
        expect(not told, "nothing to tell of any resource", told)
        return True
    wait_for("the first health checks", is_quiet, limit=60, every=0.5)
    client = Client(example.question)
    say(f"without any fault the client waits at most {client.stop()} ms")


def kill(world, example):
    if not example.main:
        return say("nothing of it is a process of its own")
    unit, resource = example.main
    node = world[owner_of(world, example)]
    client = Client(example.question)
    pid = node.systemctl("show", unit, "-p", "MainPID", "--value").stdout.strip()
    if pid == "0":  # a unit that forks and doesn't say what its main process is
        pid = node.run(["sh", "-c", f"head -1 /sys/fs/cgroup$(systemctl show {unit} -p ControlGroup --value)/cgroup.procs"]).stdout.strip()
    node.run(["kill", "-9", pid])
    wait_for("its failure to be told", lambda: any(each.get("CLUSTER_RESOURCE") == resource and "failed:" in str(each["MESSAGE"]) for each in node.journal_objects()), limit=60, every=0.5)
    online(world, example.group, node.name)
    example.blackouts["kill -9"] = client.stop()
    said = [str(each["MESSAGE"]) for each in node.journal_objects() if each.get("CLUSTER_RESOURCE") == resource and "failed:" in str(each["MESSAGE"])]
    expect("killed by signal 9 (Killed); restarting the resource on this node" in said[-1], "what ended it, and what is done", said)
    say(said[-1])
    world["alpha"].run(["clusterctl", "reset", example.group])


def fault(world, example):
    if not hasattr(example, "fault"):
        return say("none")
    say((example.fault.__doc__ or "").strip())
    with world.expecting(*getattr(example, "incidents", ())):
        example.fault(world, world[owner_of(world, example)])


def move_away_and_back(world, example):
    there = world.other(owner_of(world, example))
    for to in (there, world.other(there)):
        client = Client(example.question)
        with open_connection(example.question):
            said = move(world, example, to)
        example.blackouts["move"] = max(example.blackouts.get("move", 0), client.stop())
        say(said)
    phases = json.loads(world[to].run(["clusterctl", "--json", "failovers"]).stdout.splitlines()[-1])["phases"]
    say("timeline: " + ", ".join(f"{phase['name']} {phase['ms']} ms" for phase in phases))
    expect(example.blackouts["move"] < SLOWEST_MOVE, "a move that does not wait for the open connection", f"{example.blackouts['move']} ms")


def reboot(world, example):
    wait_until_failover_is_possible(world, example)
    node = world[owner_of(world, example)]
    client = Client(example.question)
    node.systemctl("reboot", check=False)
    node.nspawn.wait(timeout=80)  # less than any of systemd's timeouts
    online(world, example.group, world.other(node.name))
    example.blackouts["reboot"] = client.stop()
    node.boot()
    wait_active(node)
    online(world, example.group, world.other(node.name))
    log = node.run(["journalctl", "-b", "-1", "-o", "cat"]).stdout.splitlines()
    began = max(number for number, line in enumerate(log) if "leaving the cluster" in line)
    trouble = [line for line in log[began:] if re.search("failed: |could not be|ordering cycle", line)]
    expect(not trouble, "no failure during the shutdown", trouble)


def power_cut(world, example):
    wait_until_failover_is_possible(world, example)
    if hasattr(example, "no_power_cut"):
        return say(example.no_power_cut)
    node = world[owner_of(world, example)]
    client = Client(example.question)
    example.cut(node) if hasattr(example, "cut") else node.power_cut()
    online(world, example.group, world.other(node.name))
    example.blackouts["power cut"] = client.stop()
    node.boot()
    wait_active(node)
    online(world, example.group, world.other(node.name))


def figures(world, example):
    if hasattr(example, "after"):
        example.after(world)
    if example.name == "print-server":
        example.prints("at the end")
    print(f"   EXAMPLE {example.name}: the client's longest wait, ms: " + ", ".join(f"{what} {ms}" for what, ms in example.blackouts.items()), flush=True)


STEPS = [
    ("the example is brought online", start),
    ("kill -9 of its main process", kill, "restarted"),
    ("a fault of its kind", fault),
    ("a move there and back, with an open connection", move_away_and_back),
    ("systemctl reboot of the active node", reboot),
    ("power cut of the active node", power_cut),
    ("what the client saw", figures),
]


def play(pair, name, steps):
    example = prepared(pair, name)
    pair.play((title, functools.partial(step, example=example), *kinds) for title, step, *kinds in steps)


@pytest.mark.pair(stage="off")
@pytest.mark.parametrize("name", EXAMPLES)
def test_example(pair, name):
    play(pair, name, STEPS)


@pytest.mark.pair(stage="off", short_timers=True)
@pytest.mark.parametrize("name", ["postgresql", "print-server", "names-and-routes"])
def test_in_short(pair, name):
    play(pair, name, [step for step in STEPS if step[1] in (start, fault, power_cut, figures)])
