"""Status names the real cause when a witness or etcd responds but cannot be used, and its advice works."""
import json
import os
import shutil

from runner import scenario
from scenarios.diagnosis import both, diagnosed
from scenarios.long_witness import WITH_WITNESS, split, start_with
from tools import run as run_program
from tools import wait_for
from vote_checks import back_up, restore, screen, wait_for_text
from witness_faults import wait_until_usable
from witness_servers import HOST, Etcd, OwnWitness


def expect_cause(run, code, *phrases):
    for node in both(run):
        text = diagnosed(run, node, code, *phrases)
        run.expect(not any(wrong in text for wrong in ("disk", "unreachable", "majority")), text)


@scenario(**WITH_WITNESS)
def witness_reinstalled(run):
    """A reinstalled witness has a new certificate, a new secret and no data. Status names each in turn."""
    witness = start_with(run, OwnWitness(run.lab))
    witness.most_important().kill()
    directory = os.path.join(run.lab.base, "own-witness")
    shutil.rmtree(directory)
    command = [run.lab.program("clusterctl"), "--json", "witness"]
    run_program([*command, "init", HOST, "--directory", directory])
    pair = json.loads(run_program([*command, "add", "lab", "--directory", directory]).stdout)
    witness.repair()
    expect_cause(run, "quorum-unusable", "does not accept the server's certificate", "clusterctl witness connect")
    witness.give_to_nodes("ca-file", pair["ca_certificate"])
    expect_cause(run, "quorum-unusable", "access is denied")
    witness.give_to_nodes("header-file", pair["header"] + "\n")
    expect_cause(run, "quorum-blank", "reinstalled", "clusterctl quorum replace")
    replaced = run.alpha.ctl("quorum", "replace", check=True).stdout
    run.expect("is now the witness" in replaced, replaced)
    wait_until_usable(run)


@scenario(**WITH_WITNESS)
def status_of_a_restored_witness(run):
    """The witness is set back during a split. Both nodes say so, and blame neither a disk nor a second clusterd."""
    witness = start_with(run, OwnWitness(run.lab))
    back_up(run, witness)
    split(run)
    restore(run, witness, keep_times=False)
    for node in both(run):
        wait_for_text(node, "restored from a copy")
        text = screen(node)
        run.step(text)
        run.expect("disk" not in text and "second clusterd" not in text, text)
    run.lab.heal()
    run.settled()
    wait_until_usable(run)


def sign(etcd, name, usage):
    """Returns the path of a certificate for etcd's key."""
    path = os.path.join(etcd.directory, name + ".pem")
    run_program(["openssl", "req", "-x509", "-key", etcd.key, "-CA", etcd.certificate, "-CAkey", etcd.key, "-subj", f"/CN={name}",
                 "-addext", f"subjectAltName=IP:{HOST}", "-addext", f"extendedKeyUsage={usage}", "-out", path])
    return path


def restart_members(etcd, certificate):
    for server in etcd.servers:
        server.kill()
        server.arguments[server.arguments.index("--cert-file") + 1] = certificate
    etcd.repair()


def ask_etcd(run, etcd, path, body, token=""):
    command = ["curl", "-sf", "--cacert", etcd.certificate, "--cert", etcd.certificate, "--key", etcd.key,
               "-H", f"Authorization:{token}", "-d", json.dumps(body), f"{etcd.urls[0]}/v3/auth/{path}"]
    return json.loads(wait_for(f"etcd to perform {path}", lambda: run.lab.client.run(command).stdout, every=0.5))


@scenario(**WITH_WITNESS)
def etcd_certificate_mistakes(run):
    """etcd gets a certificate that is only for servers, and later users. Status names each cause."""
    etcd = start_with(run, Etcd(run.lab))
    restart_members(etcd, sign(etcd, "server", "serverAuth"))
    expect_cause(run, "quorum-unusable", "rejects its own server certificate", "clientAuth")
    restart_members(etcd, etcd.certificate)
    wait_until_usable(run)
    root = {"name": "root", "password": "lab"}
    ask_etcd(run, etcd, "user/add", root)
    ask_etcd(run, etcd, "user/grant", {"user": "root", "role": "root"})
    ask_etcd(run, etcd, "enable", {})
    expect_cause(run, "quorum-unusable", "user authentication", "no user name")
    with open(sign(etcd, "root", "clientAuth")) as file:
        etcd.give_to_nodes("certificate-file", file.read())
    expect_cause(run, "quorum-unusable", "user authentication", "common name")
    ask_etcd(run, etcd, "disable", {}, ask_etcd(run, etcd, "authenticate", root)["token"])
    wait_until_usable(run)
