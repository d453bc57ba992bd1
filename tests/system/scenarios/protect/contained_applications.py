"""Redis in podman and Docker, started in the usual ways. The image is built on alpha, and is in no registry."""
import socket
from harness.application import Application
from harness.probe import expect
from harness.protect_steps import audit, settle
from tools import LabError, wait_for


# The server's ID belongs to an account on alpha, and to another one on beta.
USER = 999
MAKE_ROOT = f"""[ ! -e /root/image.tar ] || exit 0
getent passwd {USER} || useradd --system --uid {USER} bystander
mkdir -p /root/image/bin /root/image/data; cd /root/image
cp /usr/bin/redis-check-rdb bin/redis-server; cp /bin/busybox bin/
cp --parents --dereference $(ldd bin/redis-server | grep -o '/[^ ]*') .
chown {USER}:{USER} data; chmod 700 data
tar -cf /root/image.tar ."""
SERVER = "/bin/redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no"
PODMAN_SETTINGS = "[containers]\npids_limit = 0\ndefault_ulimits = []\n[engine]\nruntime = \"runc\"\n"
PROJECT = """version: "2.4"
services:
  db:
    image: {image}
    command: {server}
    restart: always
    volumes: ["{volume}:/data"]
  proxy:
    image: {image}
    command: /bin/busybox sh /proxy.sh
    init: true
    restart: unless-stopped
    env_file: proxy.env
    depends_on: [db]
    ports: ["{port}:6379"]
    volumes: ["./proxy.sh:/proxy.sh:ro"]
volumes:
  words:
"""
UNIT = "[Unit]\nAfter=docker.service\nRequires=docker.service\n[Service]\n{}\n[Install]\nWantedBy=multi-user.target\n"
# Debian 12's podman leaves it to udev to give a bridge a fixed MAC address, and the nodes have no udev. The address would change
# when a container stops, which cuts the others off.
FIX_BRIDGES = """#!/bin/sh
ip -oneline monitor link | while read -r _; do
    for bridge in /sys/class/net/podman*; do
        if grep -qsv 3 $bridge/addr_assign_type; then ip link set ${bridge##*/} address $(cat $bridge/address); fi
    done
done
"""
BRIDGES_UNIT = "[Service]\nExecStart=/usr/local/sbin/fix-bridges\n[Install]\nWantedBy=multi-user.target\n"


class Contained(Application):
    engine, port, container = "", 0, ""

    def configure(self):
        # If Docker has to enable forwarding, Docker also makes the firewall drop the traffic to podman's published ports.
        for node in (self.alpha, self.beta):
            node.write("/etc/sysctl.d/forward.conf", "net.ipv4.ip_forward = 1\n")
            node.sh("sysctl -q net.ipv4.ip_forward=1; ! command -v iptables || iptables -P FORWARD ACCEPT")
            node.write("/usr/local/sbin/fix-bridges", FIX_BRIDGES, 0o755)
            node.write("/etc/systemd/system/fix-bridges.service", BRIDGES_UNIT)
            node.sh("systemctl enable --now fix-bridges")
        if self.engine == "podman":
            self.alpha.write("/etc/containers/containers.conf", PODMAN_SETTINGS)
        elif self.pair.system.release != "bookworm":
            self.alpha.apt_install("docker-cli")
        self.alpha.sh(MAKE_ROOT)
        self.image = f"localhost/{self.units[0]}:1"
        self.alpha.sh(f"{self.engine} import --change 'USER {USER}:{USER}' --change 'VOLUME /data' "
                      f"--change 'LABEL made-for={self.units[0]}' /root/image.tar {self.image}")
        self.start()

    def start(self):
        raise NotImplementedError

    def ask(self, command):
        with socket.create_connection((self.address, self.port), timeout=10) as connection:
            connection.sendall(command.encode() + b"\r\n")
            answer = connection.recv(65536).decode()
        if answer[:1] not in (":", "$"):
            raise LabError(f"the server answers {answer!r}")
        return answer

    def write(self, word):
        self.ask(f"APPEND words {word},")

    def read(self):
        return self.ask("GET words")

    def inspect(self, node, field):
        return node.run([self.engine, "inspect", "--format", "{{%s}}" % field, self.container], check=False).stdout.strip()

    def runs_on(self, node):
        return self.inspect(node, ".State.Running") == "true"

    def write_project(self, volume):
        folder = "/srv/" + self.units[0]
        project = PROJECT.format(image=self.image, server=SERVER, volume=volume, port=self.port)
        self.alpha.write(folder + "/docker-compose.yml", project)
        self.alpha.write(folder + "/proxy.env", "SERVER=db\n")
        self.alpha.write(folder + "/proxy.sh", "exec /bin/busybox nc -ll -p 6379 -e /bin/busybox nc $SERVER 6379\n")
        return folder

    def enable(self, text):
        self.alpha.write(f"/etc/systemd/system/{self.units[0]}.service", text)
        self.alpha.sh(f"systemctl daemon-reload; systemctl enable --now {self.units[0]}")

    def expect_no_start(self, command):
        """The engine notes the time of every start, however soon the container is killed."""
        before = [self.inspect(self.beta, field) for field in (".ID", ".State.StartedAt")]
        done = self.beta.run(["sh", "-ec", command], check=False, timeout=300)
        after = [self.inspect(self.beta, field) for field in (".ID", ".State.StartedAt")]
        expect(all(before) and after == before, f"no start by '{command}' after {before}", f"{after}: {done.stdout}{done.stderr}")
        return done

    def check_protected(self):
        """The group is on alpha."""
        expect(self.inspect(self.alpha, ".Image") == self.inspect(self.beta, ".Image") != "", "the same image", "another")
        for node in (self.alpha, self.beta):
            expect(self.inspect(node, ".HostConfig.RestartPolicy.Name") in ("", "no"), "no restart policy", node.name)
        for _ in range(3):
            refusal = self.expect_no_start(f"{self.engine} start {self.container}")
            expect(refusal.returncode != 0 and "assert" in refusal.stderr, "systemd's refusal", refusal.stderr)
        crashed = self.inspect(self.alpha, ".State.Pid")
        with self.pair.expecting("restarted"):
            self.alpha.run(["kill", "-KILL", crashed])
            wait_for("a restart", lambda: self.inspect(self.alpha, ".State.Pid") not in (crashed, "0", ""), limit=120, every=1)
        audit(self)
        settle(self.alpha)
        self.alpha.run(["clusterctl", "reset", self.group], timeout=120)


class InDocker(Contained):
    engine, packages = "docker", ("docker.io", "docker-compose", "redis-tools", "busybox-static")


class InPodman(Contained):
    engine = "podman"
    packages = ("podman", "runc", "aardvark-dns", "iptables", "nftables", "catatonit", "redis-tools", "busybox-static")


class ComposeProject(InDocker):
    """It has two containers, a named volume, restart policies, and no unit."""
    units, port = ("notes",), 7001

    def start(self):
        self.alpha.sh(f"cd {self.write_project('words')}; docker-compose up -d")
        self.container = self.alpha.sh("docker ps --format '{{.Names}}' --filter name=notes.db").strip()

    def check_protected(self):
        super().check_protected()
        self.check_pause()
        expect("assert" in self.expect_no_start("cd /srv/notes; docker-compose up -d").stderr, "a refusal", "none")
        self.check_restart_policy()
        self.check_maintenance()
        self.check_stray_project()
        with self.pair.expecting("crash", "takeover"):
            self.check_killed_daemon()

    def protect_again(self):
        self.pair.await_online(self.group, on=self.alpha)
        self.alpha.clusterctl("protect notes --yes --no-test")

    def check_pause(self):
        """A moment pauses also the container that has no file open."""
        proxy = self.alpha.sh("docker ps -q --no-trunc --filter name=notes.proxy").strip()
        watch = f"until read it </sys/fs/cgroup/system.slice/docker-{proxy}.scope/cgroup.freeze && [ $it = 1 ]; do :; done"
        wait_for("a pause", lambda: self.write("filler") or self.alpha.run(["timeout", "5", "sh", "-c", watch]), limit=90)

    def check_restart_policy(self):
        """As at a boot, Docker starts while clusterd is down."""
        self.expect_no_start(f"systemctl stop clusterd; docker update --restart=always {self.container}; systemctl restart docker")
        expect("assert" in self.inspect(self.beta, ".State.Error"), "a refused start", "none")
        self.beta.systemctl("start", "clusterd")
        settle(self.alpha)

    def check_maintenance(self):
        self.alpha.run(["clusterctl", "maintenance", "on", self.group], timeout=120)
        self.alpha.run(["docker", "restart", "-t", "1", self.container], timeout=120)
        self.alpha.sh("cd /srv/notes; docker-compose up -d --force-recreate -t 1")
        self.expect_no_start(f"docker start {self.container}")
        self.alpha.run(["clusterctl", "maintenance", "off", self.group], timeout=120)
        audit(self)
        self.protect_again()
        self.expect_no_start(f"docker start {self.container}")

    def check_stray_project(self):
        """Compose makes new containers on the standby, with their policies. A further run replaces them."""
        earlier = self.inspect(self.beta, ".ID")
        self.beta.run(["sh", "-c", "cd /srv/notes; docker-compose up -d --force-recreate"], check=False, timeout=300)
        expect(self.inspect(self.beta, ".ID") not in (earlier, ""), "a new container", "none")
        wait_for("the standby to end them", lambda: not self.beta.sh("docker ps -q --filter name=notes"), limit=60, every=1)
        expect(self.inspect(self.beta, ".HostConfig.RestartPolicy.Name") == "no", "no restart policy", "one")
        self.protect_again()
        origin = self.inspect(self.beta, 'index .Config.Labels "org.clusterd.origin"')
        expect(origin == self.inspect(self.alpha, ".Id"), "a copy", "none")

    def check_killed_daemon(self):
        doomed = self.inspect(self.alpha, ".State.Pid")
        drop_in = "/run/systemd/system/clusterd.service.d/stay-down.conf"
        self.alpha.sh(f"mkdir -p $(dirname {drop_in}); printf '[Service]\\nRestart=no\\n' >{drop_in}\n"
                      f"systemctl daemon-reload; kill -KILL {self.alpha.main_pid()}")
        wait_for("beta to take over", lambda: self.runs_on(self.beta), limit=180, every=0.5)
        self.alpha.run(["test", "!", "-d", "/proc/" + doomed])
        self.alpha.sh(f"rm {drop_in}; systemctl daemon-reload; systemctl start clusterd")
        for group in self.beta.status()["groups"]:
            settle(self.beta)
            self.beta.clusterctl("move", group["name"], "alpha")


class ComposeUnit(InDocker):
    """Its stop deletes the containers and their network. The data is in a bind mount."""
    units, port = ("ledger",), 7002

    def start(self):
        folder = self.write_project("./data")
        self.alpha.sh(f"install -d -m 700 -o {USER} -g {USER} {folder}/data")
        self.enable(UNIT.format(f"Type=oneshot\nRemainAfterExit=yes\nWorkingDirectory={folder}\n"
                                "ExecStart=/usr/bin/docker-compose up -d\nExecStop=/usr/bin/docker-compose down"))
        self.container = self.alpha.sh("docker ps --format '{{.Names}}' --filter name=ledger.db").strip()

    def check_protected(self):
        super().check_protected()
        self.beta.systemctl("start", "ledger")
        expect(self.beta.systemctl("is-active", "ledger", check=False).returncode != 0, "a blocked unit", "it has started")


class DockerUnit(InDocker):
    units, port, container = ("tickets",), 7003, "tickets.service"

    def start(self):
        self.enable(UNIT.format(f"Restart=always\nExecStart=/usr/bin/docker run --rm --name %n -p {self.port}:6379 "
                                f"-v tickets:/data {self.image} {SERVER}\nExecStop=/usr/bin/docker stop %n"))


class DockerContainer(InDocker):
    """Its volume is anonymous."""
    units, port, container = ("counter",), 7004, "counter"

    def start(self):
        self.alpha.sh(f"docker run -d --restart always --name counter --network host {self.image} {SERVER} --port {self.port}")


class PodmanUnit(InPodman):
    units, port, container = ("container-orders",), 7005, "orders"

    def start(self):
        self.enable(self.alpha.sh(f"podman create --name orders -p {self.port}:6379 -v orders:/data {self.image} {SERVER} >&2\n"
                                  "podman generate systemd --new --name orders"))


class PodmanContainer(InPodman):
    """Its command has a relative path, and a variable from the shell."""
    units, port, container = ("votes",), 7006, "votes"

    def start(self):
        self.alpha.sh(f"install -d -m 700 -o {USER} -g {USER} /srv/votes; cd /srv; systemctl enable podman-restart\n"
                      f"WORD=kept podman run -dp {self.port}:6379 --restart=always --name votes -e WORD -v ./votes:/data "
                      f"{self.image} {SERVER}")

    def check_protected(self):
        super().check_protected()
        expect("WORD=kept" in self.inspect(self.beta, ".Config.Env"), "the variable on beta", "none")
        self.alpha.sh(f"podman pod create --name herd --share net --infra-image {self.image} "
                      "--infra-command '/bin/busybox sleep 999'\n"
                      f"podman run -d --pod herd --name sheep {self.image} /bin/busybox sleep 999")
        refusal = self.alpha.run(["clusterctl", "protect", "sheep", "--address", "10.0.0.99", "--yes"], check=False)
        expect(refusal.returncode == 5 and "part of a pod" in refusal.stderr, "a refusal", refusal.stderr)
        self.alpha.sh("podman pod rm --force --time 0 herd")


class PodmanProject(InPodman):
    units, port, container = ("diary",), 7007, "diary_db_1"
    packages = (*InPodman.packages, "podman-compose")

    def start(self):
        self.alpha.sh(f"cd {self.write_project('words')}; podman-compose up -d")

    def check_protected(self):
        super().check_protected()
        # Version 1.3 waits for ever for a dependency that cannot start.
        expect("assert" in self.expect_no_start("cd /srv/diary; timeout 20 podman-compose up -d").stderr, "a refusal", "none")
        self.check_interrupted_start()

    def check_interrupted_start(self):
        """A new container on the standby is killed before its program runs. Its rules would swallow the test of the firewall."""
        self.beta.sh(f"podman create --replace --name diary_proxy_1 -p {self.port}:6379 {self.image} /bin/busybox sleep 999\n"
                     "podman init diary_proxy_1")
        wait_for("the port's rules to go", lambda: f"dport {self.port}" not in self.beta.sh("nft list ruleset; iptables-save"),
                 limit=60, every=1)
        self.alpha.run(["clusterctl", "protect", "diary", "--yes", "--no-test"], timeout=600)


class Quadlet(InPodman):
    """It needs Debian 13."""
    units, port, container = ("stock",), 7008, "systemd-stock"

    def start(self):
        self.alpha.write("/etc/containers/systemd/stock.volume", "[Volume]\n")
        self.alpha.write("/etc/containers/systemd/stock.container",
                         f"[Container]\nImage={self.image}\nExec={SERVER}\nVolume=stock.volume:/data\n"
                         f"PublishPort={self.port}:6379\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.sh("systemctl daemon-reload; systemctl start stock")
