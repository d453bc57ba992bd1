"""The third votes of the fixtures' pairs. A fixture's report names its vote in the member "disk"."""
import base64
import json
import pathlib

from harness import Server, lab_config, run, wait_for

HOST = f"{lab_config.SERVICE_NET}.{lab_config.CLIENT_HOST}"


class Vote:
    lab_disk = "none"
    programs = ()
    element = ""
    place = ()  # The arguments of `clusterctl quorum`. A vote that stores nothing has none.

    def __init__(self, lab):
        self.lab = lab

    def create(self):
        """Prepares the vote of a new pair."""
        self.start()
        if self.place:
            self.lab["alpha"].ctl("quorum", "init", *self.place, "--cluster", "lab", check=True)

    def start(self):
        """Makes the vote available, with the files that the lab has now."""

    def stop(self):
        """Leaves all that the vote stores in the lab's files."""


class Disk(Vote):
    lab_disk = "file"
    place = (lab_config.quorum_of(lab_disk),)
    element = f'<quorum disk="{place[0]}"/>'

    def create(self):
        """The lab initializes its own kinds of disk."""


class WebServer(Disk):
    lab_disk = "witness"
    programs = ("lighttpd", "curl")
    place = (lab_config.WITNESS,)
    element = f'<quorum url="{place[0]}"/>'
    started = False

    def start(self):
        if not self.started:
            self.lab.witness.start()
        self.started = True


class Gateway(Vote):
    element = f'<quorum gateway="{HOST}"/>'


class Fence(Vote):
    """The devices only turn a switch in a file. The tests cut the power themselves."""

    programs = ("fence_dummy",)
    element = '<quorum fence="yes"/>' + "".join(
        f'\n  <fence name="power-{name}" node="{name}" agent="/usr/sbin/fence_dummy" action="off" timeout="10s">'
        '<param name="status_file" value="/run/lab/switch"/></fence>' for name in lab_config.NODES)

    def __init__(self, lab):
        super().__init__(lab)
        self.start()

    def start(self):
        for node in self.lab.nodes.values():
            pathlib.Path(node.directory, "switch").write_text("on")


class OwnWitness(Vote):
    place = (f"https://{HOST}:7781/lab", "--header-file", "/run/lab/header-file", "--ca-file", "/run/lab/ca-file")
    element = f'<quorum url="{place[0]}" header-file="{place[2]}" ca-file="{place[4]}"/>'

    def __init__(self, lab):
        super().__init__(lab)
        self.server = Server(lab, self._command("serve"))

    def _command(self, *arguments):
        return [self.lab.program("clusterctl"), "--json", "witness", *arguments, "--directory", f"{self.lab.base}/own-witness"]

    def create(self):
        run(self._command("init", HOST))
        pair = json.loads(run(self._command("add", "lab")).stdout)
        for node in self.lab.nodes.values():
            for name, text in (("header-file", pair["header"] + "\n"), ("ca-file", pair["ca_certificate"])):
                node.run(["sh", "-c", f"umask 077; cat >/run/lab/{name}"], input=text)
        super().create()

    def start(self):
        self.server.start()
        wait_for("the witness to listen", lambda: self.lab.client.run(["ss", "-Hltn", "sport = 7781"]).stdout, 60, every=0.1)

    def stop(self):
        self.server.kill()


class Etcd(Vote):
    """The fixture has the keys and their values, not etcd's own files."""

    programs = ("etcd", "curl")
    url = f"http://{HOST}:2379"
    place = (f"etcd:{url}/lab",)
    element = f'<quorum etcd="{url}/lab"/>'
    all_keys = dict.fromkeys(("key", "range_end"), base64.b64encode(b"\0").decode())

    def __init__(self, lab):
        super().__init__(lab)
        self.keys = pathlib.Path(lab.base, "etcd-keys.json")
        self.server = Server(lab, ["etcd", "--data-dir", f"{lab.base}/etcd", "--listen-client-urls", self.url,
                                   "--advertise-client-urls", self.url])

    def _call(self, method, body):
        command = ["curl", "-fsS", "--max-time", "10", "-d", "@-", f"{self.url}/v3/kv/{method}"]
        return wait_for("etcd to answer", lambda: json.loads(self.lab.client.run(command, input=json.dumps(body)).stdout),
                        60, every=0.2)

    def start(self):
        self.server.repair()
        self._call("deleterange", self.all_keys)
        for each in json.loads(self.keys.read_text()) if self.keys.exists() else ():
            self._call("put", {"key": each["key"], "value": each.get("value", "")})

    def stop(self):
        if self.server.process:
            self.keys.write_text(json.dumps(self._call("range", self.all_keys)["kvs"]))


VOTES = {"file": Disk, "witness": WebServer, "gateway": Gateway, "fence": Fence, "own-witness": OwnWitness, "etcd": Etcd}
