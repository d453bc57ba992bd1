"""clusterd's own witness and an etcd of three members, on the client's host. A scenario with disk="none" makes one of them the
third vote of its pair. Both use TLS, as they would in production."""
import json
import os
import shutil
import signal
from xml.sax.saxutils import quoteattr

import config
from tools import PATH, LabError, Skip, alive, end_process, run, signal_process, wait_for

HOST = f"{config.SERVICE_NET}.{config.CLIENT_HOST}"


class Server:
    """One process, which keeps its files when it is killed."""

    def __init__(self, lab, arguments):
        self.lab, self.arguments, self.process = lab, arguments, None

    def start(self):
        self.lab.start_holder(self.lab.client.command(self.arguments), lambda who: setattr(self, "process", who))

    def kill(self):
        end_process(self.process)
        wait_for("the server to end", lambda: not alive(self.process))

    def freeze(self):
        signal_process(self.process[0], signal.SIGSTOP)

    def repair(self):
        if alive(self.process):
            signal_process(self.process[0], signal.SIGCONT)
        else:
            self.start()


class ThirdVote:
    def __init__(self, lab):
        self.lab, self.servers, self.name, self.files = lab, [], "", {}
        self.element = ""  # for cluster.xml

    def give_to_nodes(self, attribute, content):
        self.files[attribute] = f"/run/lab/{attribute}"
        for node in self.lab.nodes.values():
            with open(os.path.join(node.directory, attribute), "w") as file:
                os.fchmod(file.fileno(), 0o600)
                file.write(content)

    def options(self):
        return [word for attribute, path in self.files.items() for word in (f"--{attribute}", path)]

    def become_third_vote(self, place):
        attributes = "".join(f" {name}={quoteattr(value)}" for name, value in {**place, **self.files}.items())
        self.element = f"  <quorum{attributes}/>"
        self.lab.write_config(self.lab.xml.replace("  <timing", f"{self.element}\n  <timing"))
        self.lab["alpha"].ctl("quorum", "init", self.name, "--cluster", "lab", *self.options(), check=True)

    def show(self, node):
        shown = node.ctl("--json", "quorum", "show", self.name, "--key", "/run/lab/key", *self.options(), check=True)
        return json.loads(shown.stdout)

    def repair(self):
        for server in self.servers:
            server.repair()


class OwnWitness(ThirdVote):
    def __init__(self, lab):
        super().__init__(lab)
        witness = [lab.program("clusterctl"), "--json", "witness"]
        directory = ["--directory", os.path.join(lab.base, "own-witness")]
        run([*witness, "init", HOST, *directory])
        pair = json.loads(run([*witness, "add", "lab", *directory]).stdout)
        self.name = pair["url"]
        self.give_to_nodes("header-file", pair["header"] + "\n")
        self.give_to_nodes("ca-file", pair["ca_certificate"])
        self.servers = [Server(lab, [*witness, "serve", *directory])]
        self.repair()
        wait_for("the witness to listen", lambda: lab.client.run(["ss", "-Hltn", "sport = 7781"]).stdout)
        self.become_third_vote({"url": self.name})

    def most_important(self):
        return self.servers[0]

    def majority(self):
        return self.servers


class Etcd(ThirdVote):
    def __init__(self, lab):
        super().__init__(lab)
        if not shutil.which("etcd", path=PATH):
            raise Skip("etcd (sudo packaging/install-deps)")
        self.directory = os.path.join(lab.base, "etcd")
        os.mkdir(self.directory)
        self.certificate, self.key = (os.path.join(self.directory, name) for name in ("certificate.pem", "key.pem"))
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/O=lab",
             "-addext", f"subjectAltName=IP:{HOST}", "-keyout", self.key, "-out", self.certificate])
        for attribute, path in {"ca-file": self.certificate, "certificate-file": self.certificate,
                                "certificate-key-file": self.key}.items():
            with open(path) as file:
                self.give_to_nodes(attribute, file.read())
        self.urls = [f"https://{HOST}:{2379 + 10 * number}" for number in range(3)]
        self.servers = [Server(lab, self._command(number)) for number in range(3)]
        self.repair()
        self.most_important()
        self.name = self.named("lab")
        self.become_third_vote({"etcd": self.name.removeprefix("etcd:")})

    def named(self, path):
        return "etcd:" + " ".join(f"{url}/{path}" for url in self.urls)

    def _command(self, number):
        peers = [f"http://127.0.0.1:{2380 + 10 * each}" for each in range(3)]
        return ["etcd", "--name", f"m{number}", "--data-dir", os.path.join(self.directory, str(number)),
                "--listen-client-urls", self.urls[number], "--advertise-client-urls", self.urls[number],
                "--listen-peer-urls", peers[number], "--initial-advertise-peer-urls", peers[number],
                "--initial-cluster", ",".join(f"m{each}={url}" for each, url in enumerate(peers)),
                "--cert-file", self.certificate, "--key-file", self.key, "--trusted-ca-file", self.certificate,
                "--client-cert-auth"]

    def _leader(self):
        for server, url in zip(self.servers, self.urls):
            asked = self.lab.client.run(["curl", "-s", "--max-time", "2", "--cacert", self.certificate, "--cert", self.certificate,
                                         "--key", self.key, "-d", "{}", url + "/v3/maintenance/status"], check=False)
            status = json.loads(asked.stdout) if asked.stdout.startswith("{") else {}
            if "leader" in status and status["leader"] == status["header"]["member_id"]:
                return server
        raise LabError("no member is the leader")

    def most_important(self):
        return wait_for("etcd to have a leader", self._leader, limit=60, every=0.2)

    def majority(self):
        """Two members. The third member is the leader, which goes on believing so for a moment."""
        leader = self.most_important()
        return [server for server in self.servers if server is not leader]
