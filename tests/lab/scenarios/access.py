"""The API as its page says, and another key for the cluster while everything runs."""
import json
import os
import re

import config
from runner import PERMIT_MS, scenario
from tools import Skip, wait_for

DOCUMENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../docs/openapi.json")
SOCKET = "/run/clusterd/clusterd.sock"


def ask(node, method, path, body=None):
    """Status and text of the answer."""
    send = [] if body is None else ["--data-binary", body if isinstance(body, str) else json.dumps(body)]
    done = node.run(["curl", "-sS", "--unix-socket", SOCKET, "-X", method, "-w", "\n%{http_code}", *send, f"http://clusterd{path}"], timeout=100)
    text, _, code = done.stdout.rpartition("\n")
    return int(code), text


@scenario(fresh=True, **config.PATIENT)
def api_as_documented(run):
    """Every request of docs/openapi.json, asked of a real node after a move: an answer it names, with exactly the fields that it names."""
    try:
        from jsonschema import Draft202012Validator
    except ImportError:
        raise Skip("python3-jsonschema (sudo packaging/install-deps)") from None
    with open(DOCUMENT) as file:
        document = json.load(file)
    run.start_both()
    run.alpha.ctl("move", "web", check=True)
    wait_for("its time line", lambda: json.loads(ask(run.alpha, "GET", "/v1/failovers")[1])["failovers"], limit=20)
    run.alpha.ctl("check-standby")
    seen = set()

    def check(method, path, body=None, id="", query=""):
        code, text = ask(run.alpha, method, path.replace("{id}", id) + query, body)
        what = f"{method} {path}"
        answers = document["paths"][path][method.lower()]["responses"]
        if not run.expect(str(code) in answers, f"{what} answers {code}, the page knows {sorted(answers)}: {text[:300]}"):
            return None
        answer = answers[str(code)]
        if "$ref" in answer:
            answer = document["components"]["responses"][answer["$ref"].rpartition("/")[2]]
        seen.add((method, path, code))
        if "application/json" not in answer["content"]:
            return text
        schema = {**answer["content"]["application/json"]["schema"], "components": document["components"]}
        value = json.loads(text)
        for error in Draft202012Validator(schema, format_checker=Draft202012Validator.FORMAT_CHECKER).iter_errors(value):
            run.expect(False, f"{what}: {error.json_path}: {error.message[:300]}")
        return value

    command = {"verb": "maintenance", "on": False}
    given = check("POST", "/v1/commands", command)["id"]
    failover = check("GET", "/v1/failovers")["failovers"][-1]["id"]
    revision = str(check("GET", "/v1/config/revisions")["revisions"][-1]["revision"])
    known = {"/v1/commands/{id}": given, "/v1/failovers/{id}": failover, "/v1/config/revisions/{id}": revision}
    known |= {"/v1/requests/{id}": "alerts/test", "/v1/answers/{id}": check("POST", "/v1/requests/{id}", id="alerts/test/beta")["id"]}
    bodies = {"/v1/commands": command, "/v1/plan": {"verb": "fail", "target": "web-server"}, "/v1/quorum/force": {"node": "alpha"}, "/v1/quorum/look": {"path": "/dev/null"}, "/v1/fence": {"node": "beta", "confirmed": False}}
    for path, methods in document["paths"].items():
        for method in sorted((m.upper() for m in methods), reverse=True):
            check(method, path, bodies.get(path) if method == "POST" else None, known.get(path, ""), "?wait_ms=20000" if path in ("/v1/plan", "/v1/quorum/look", "/v1/answers/{id}") else "")
            ok = next(int(code) for code in methods[method.lower()]["responses"])
            wanted = 409 if (method, path) in (("POST", "/v1/quorum/force"), ("POST", "/v1/fence")) else ok  # the pair has quorum, and nobody is lost
            run.expect((method, path, wanted) in seen, f"{method} {path} doesn't answer {wanted}: {sorted(each for each in seen if each[1] == path)}")
    for method, path, body, id, code in (("GET", "/v1/failovers/{id}", None, "F-none-1", 404), ("POST", "/v1/commands", {"verb": "jump"}, "", 400)):
        check(method, path, body, id)
        run.expect((method, path, code) in seen, f"{method} {path} doesn't answer {code} to what is wrong")
    run.notes["answers"] = len(seen)


# ---- the key

def key_of(node):
    with open(os.path.join(node.directory, "key")) as file:
        return file.read()


def one_new_key(run, old):
    """Both nodes have the same key, and only it."""
    keys = [wait_for(f"{node.name} to have one key", lambda: key_of(node) if re.fullmatch("[0-9a-f]{64}\n", key_of(node)) else None, limit=60)
            for node in (run.alpha, run.beta)]
    run.expect(keys[0] == keys[1], "the nodes have different keys")
    run.expect(keys[0] != old, "the key is the old one")
    for node in (run.alpha, run.beta):
        run.expect(os.stat(os.path.join(node.directory, "key")).st_mode & 0o777 == 0o600, f"{node.name}'s key file has another mode")
        wait_for(f"nothing in {node.name}'s status about it", lambda: not [w for w in run.view(node)["warnings"] if "key" in w], limit=90)
    shown = run.alpha.ctl("quorum", "show", "/run/quorum", "--key", "/run/lab/key", check=True).stdout
    run.expect("BAD" not in shown, f"something on the quorum disk is sealed with another key: {shown}")


@scenario(**config.PATIENT)
def key_rotated_under_load(run):
    """Five new keys in a row, asked for on either node, while a client is served: not a request lost, nobody suspected, the quorum disk readable."""
    run.start_both()
    first = run.view(run.alpha)
    with run.watching() as probe:
        for turn in range(5):
            old = key_of(run.alpha)
            node = (run.alpha, run.beta)[turn % 2]
            wait_for("the last change to be over on both", lambda: node.ctl("key", "rotate").returncode == 0, limit=60, every=0.2)
            one_new_key(run, old)
        run.judge(probe, lost=0)
    last = run.view(run.alpha)
    run.expect((first["term"], first["leader"]) == (last["term"], last["leader"]), f"the pair parted meanwhile: term {first['term']} -> {last['term']}")


@scenario()
def key_rotated_in_a_power_cut(run):
    """The power of a node fails while the key is being changed and the disk doesn't answer it, so that both keys are in use: the other one takes over or
    goes on, and says what it waits for. With power again both end with the new key."""
    run.start_both()
    for down, up in ((run.beta, run.alpha), (run.alpha, run.beta)):
        old = key_of(run.alpha)
        serves = next(node for node in (run.alpha, run.beta) if node.name == run.web(run.alpha)["owner"])
        run.step(f"{down.name}'s disk fails, so that the change stays in its middle; then its power")
        run.lab.disk(down.name, "eio")
        wait_for("the change of the key to begin", lambda: up.ctl("--no-wait", "key", "rotate").returncode == 0, limit=60, every=0.2)
        wait_for("both keys to be in both files", lambda: all("previous" in key_of(node) for node in (up, down)), limit=30)
        with run.watching() as probe:
            when = down.power_cut()
            probe.wait_served(by=up.name, since=when if serves is down else 0)  # who served all the time isn't served anew
            run.judge(probe, blackout_below=3 * PERMIT_MS)
        wait_for(f"{up.name} to say what it waits for", lambda: any("key rotation is in progress" in w and down.name in w for w in run.view(up)["warnings"]), limit=30)
        refused = up.ctl("key", "rotate")
        run.expect(refused.returncode == 5, f"a second change is begun in the first: {refused.stdout}{refused.stderr}")
        run.lab.disk(down.name, "ok")
        down.power_on()
        run.settled(up.name)
        one_new_key(run, old)
