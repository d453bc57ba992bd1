"""The third votes. Each function prepares one, and returns the options with which `clusterctl setup` chooses it."""
import functools
import pathlib
import subprocess

from harness.network import CLIENT, ROUTER
from harness.redfish import PASSWORD, Controller
from tools import dies_with_us, environment, run, wait_for

QUORUM = "/dev/disk/by-id/scsi-36001405a"


@functools.cache
def certificate_and_key(pair):
    certificate, key = f"{pair.base}/site.crt", f"{pair.base}/site.key"
    run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=site",
         "-addext", f"subjectAltName=IP:{CLIENT}", "-keyout", key, "-out", certificate])
    return certificate, key


def disk(_pair):
    return ["--quorum-disk", QUORUM]


def witness(pair):
    pair.workstation.install_clusterd()
    return ["--witness", pair.workstation.address]


def etcd(pair):
    """Three members that demand a client certificate. They run beside the test, so the machines need no package."""
    certificate, key = certificate_and_key(pair)
    for path in map(pathlib.Path, (certificate, key)):
        pair.alpha.write(f"/root/{path.name}", path.read_text(), 0o600)
    peers = {f"member{number}": f"http://127.0.0.1:{2380 + number}" for number in range(3)}
    urls = [f"https://{CLIENT}:{2379 + 100 * number}" for number in range(3)]
    for (name, peer), url in zip(peers.items(), urls):
        member = pair.enter_context(subprocess.Popen(
            ["etcd", f"--name={name}", f"--data-dir={pair.base}/{name}", "--logger=zap", "--log-level=error",
             f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}",
             f"--initial-advertise-peer-urls={peer}", "--initial-cluster=" + ",".join(map("=".join, peers.items())),
             "--client-cert-auth", f"--cert-file={certificate}", f"--key-file={key}", f"--trusted-ca-file={certificate}"],
            preexec_fn=dies_with_us, env=environment()))
        pair.callback(member.kill)
    health = ["curl", "-sf", "--cacert", certificate, "--cert", certificate, "--key", key]
    wait_for("etcd", lambda: all('"true"' in run([*health, url + "/health"]).stdout for url in urls), limit=60, every=0.5)
    return ["--etcd", ",".join(urls), "--etcd-ca-file", "/root/site.crt", "--etcd-certificate-file", "/root/site.crt",
            "--etcd-key-file", "/root/site.key"]


def fence(pair):
    """`pair.controller.fenced` lists the nodes that were powered off."""
    pair.controller = pair.enter_context(Controller(pair.nodes, *certificate_and_key(pair)))
    pair.callback(pair.controller.shutdown)
    for node in pair.both if pair.system.pool else ():
        node.apt_install("fence-agents" if pair.system.release == "bookworm" else "fence-agents-redfish", "python3-requests")
    pair.alpha.write("/root/password", PASSWORD + "\n", 0o600)
    parameters = [f"ip={CLIENT}", "username=cluster", "ssl_insecure=1"]
    parameters += [f"{name}:systems_uri=/Systems/{name}" for name in pair.nodes]
    return ["--fence-agent", "fence_redfish", "--fence-secret", "password=/root/password", "--fence-timeout", "30s",
            *(word for parameter in parameters for word in ("--fence-param", parameter))]


def gateway(_pair):
    return ["--gateway", ROUTER, "--shares-data", "no"]


VOTES = {vote.__name__: vote for vote in (disk, witness, etcd, fence, gateway)}


@functools.cache
def prepare(pair):
    return VOTES[pair.options.vote](pair)
