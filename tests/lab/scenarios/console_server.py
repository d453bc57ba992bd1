"""The server of `clusterctl console`, without a browser: its guards, its stream, its actions and its configuration changes."""
import gzip
import json
import os
import re
import socket

import config
from console_client import Browser, LocalConsole, on_node
from runner import scenario
from tools import children, run as run_program, wait_for

SECRET = "hunter2hunter2"
QUIET_GROUP = f"""  <group name="quiet">
    <dummy name="quiet-one"/>
    <dummy name="quiet-two" depends="quiet-one">
      <health type="exec" command="/bin/true --password {SECRET}"/>
    </dummy>
  </group>
"""
pair = scenario(extra=QUIET_GROUP, **config.PATIENT)
SCRIPT = b"console.log('page');\n" * 50


def write_assets(node):
    """The directory's path on the node."""
    os.makedirs(os.path.join(node.directory, "page/assets"), exist_ok=True)
    for name, content in (("index.html", b'<meta name="csp-nonce" content="__CSP_NONCE__">'), ("assets/main-1.js", SCRIPT),
                          ("assets/main-1.js.gz", gzip.compress(SCRIPT))):
        with open(os.path.join(node.directory, "page", name), "wb") as file:
            file.write(content)
    return "/run/lab/page"


def console(run, *options, under=()):
    run.start_both()
    return LocalConsole(run.alpha, "--assets", write_assets(run.alpha), *options, under=under, SUDO_USER="ann")


def expect_status(run, response, status, what):
    run.expect(response.status == status, f"{what}: status {response.status} instead of {status}: {str(response.value)[:200]}")


def event_messages(browser):
    return [event["message"] for event in browser.value("/console/v1/events?limit=1000")["events"]]


@pair
def console_token_and_session(run):
    """A token works once, every route needs the session, a logout ends the stream, and guessing is slowed down."""
    with console(run) as server:
        stranger = Browser(server.port)
        for path in ("session", "stream", "v1/status", "v1/config", "types", "glossary", "fleet", "why", "groups/web",
                     "operations"):
            expect_status(run, stranger.ask("/console/" + path), 401, f"{path} without a session")
        for path in ("operations", "forecast", "config/check", "v1/plan"):
            expect_status(run, stranger.ask("/console/" + path, {}), 401, f"{path} without a session")
        expect_status(run, stranger.ask("/v1/status"), 404, "the bare API")
        expect_status(run, stranger.ask("/console/session", headers={"Authorization": "Bearer " + server.token}), 401,
                      "the token as a session")
        browser = Browser(server.port).log_in(token=server.token)
        shown = {key: browser.session[key] for key in ("user", "role", "may_apply", "node", "peer")}
        run.expect(shown == {"user": "ann", "role": "operate", "may_apply": True, "node": "alpha", "peer": "beta"}, f"{shown}")
        expect_status(run, stranger.ask("/console/login", {"token": server.token}), 401, "a used token")
        with browser.stream() as stream:
            stream.wait("status")
            stream.wait("ping")
            browser.value("/console/logout", {})
            stream.wait("logout")
            stream.wait("closed")
        expect_status(run, browser.ask("/console/session"), 401, "a session after its logout")
        guesser = Browser(server.port)  # A valid link must work afterwards, from the same address.
        statuses = [guesser.ask("/console/login", {"token": "0" * 64}).status for _ in range(7)]
        run.expect(statuses[:4] == [401] * 4 and statuses[5:] == [429] * 2, f"guessed tokens: {statuses}")
        server.browser()
        run.expect(server.stop() == 0, "SIGTERM does not end the console with status 0")


def raw_response(port, request):
    with socket.create_connection(("127.0.0.1", port), timeout=60) as line:
        line.sendall(request)
        return line.makefile("rb").readline()


@pair
def console_refuses_foreign_requests(run):
    """Other host names, other origins, forms, and oversized or malformed requests are refused. A tunnel's port is accepted."""
    with console(run, "--host", "console.example") as server:
        browser = server.browser()
        for host, status in (("localhost:9999", 200), ("[::1]:1", 200), ("console.example", 200), ("evil.example", 421),
                             ("localhost.evil.example", 421), ("127.0.0.1.evil.example:80", 421), ("", 421)):
            for path in ("/", "/console/session"):
                expect_status(run, browser.ask(path, headers={"Host": host}), status, f"{path} with Host {host}")
        move = {"action": "move", "target": "web"}
        for headers, status in (({"Origin": "http://evil.example"}, 403), ({"Origin": "null"}, 403),
                                ({"Origin": "http://127.0.0.1:1"}, 403), ({"Sec-Fetch-Site": "same-site"}, 403),
                                ({"Content-Type": "text/plain"}, 415)):
            expect_status(run, browser.ask("/console/operations", move, headers), status, f"a move with {headers}")
        tunnel = {"Host": "localhost:9999", "Origin": "http://localhost:9999", "Sec-Fetch-Site": "same-origin"}
        expect_status(run, browser.ask("/console/forecast", move, tunnel), 200, "a forecast through a tunnel")
        for path in ("commands", "key/rotate", "fence", "quorum/force", "plan/../commands"):
            expect_status(run, browser.ask("/console/v1/" + path, {"verb": "move", "target": "web"}), 403, f"POST {path}")
        expect_status(run, browser.ask("/console/v1/quorum/force"), 403, "a route for root")
        expect_status(run, browser.ask("/console/v1/events?wait_ms=60000"), 400, "a request that waits")
        expect_status(run, browser.ask("/console/login", {"token": "0" * 5000}), 413, "a large login")
        expect_status(run, browser.ask("/console/login", iter([b" " * 1000] * 20)), 413, "a large login in chunks")
        expect_status(run, Browser(server.port).ask("/console/config/check", {"xml": " " * 100_000}), 413, "XML from a stranger")
        expect_status(run, browser.ask("/console/config/check", {"xml": " " * (5 << 20)}), 413, "5 MiB of XML")
        expect_status(run, browser.ask("/console/config/check", {"xml": " " * (7 << 20)}), 413, "7 MiB of XML")
        expect_status(run, browser.ask("/", headers={"X-Filler": "x" * 9000}), 431, "a large header")
        expect_status(run, browser.ask("/console/operations", b"[" * 3000), 400, "broken JSON")
        expect_status(run, browser.ask("/console/why?name=--help"), 409, "an option as a name")
        run.expect(b" 400 " in raw_response(server.port, b"\x16\x03\x01 junk\r\n\r\n"), "junk does not get status 400")
        silent = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(150)]
        run.expect(browser.value("/console/operations") == {"operations": []}, "a refused request has started an operation")
        for line in silent:
            line.close()


@pair
def console_page_and_processes(run):
    """The page has a strict policy and compressed files. Only a process without root listens. A missing page is explained."""
    with console(run) as server:
        browser = Browser(server.port)
        pages = [browser.ask("/"), browser.ask("/")]
        policy = pages[0].getheader("Content-Security-Policy")
        nonce = re.search("'nonce-([0-9a-f]{64})'", policy)[1]
        run.expect("default-src 'none'" in policy and "unsafe" not in policy, f"the policy is {policy}")
        run.expect(nonce.encode() in pages[0].value and pages[0].value != pages[1].value, "the page has no fresh nonce")
        compressed = browser.ask("/assets/main-1.js", headers={"Accept-Encoding": "br, gzip"})
        run.expect(compressed.getheader("Content-Encoding") == "gzip" and gzip.decompress(compressed.value) == SCRIPT, "no gzip")
        run.expect(browser.ask("/assets/main-1.js").value == SCRIPT, "the plain file differs")
        for path in ("/../key", "/assets/../../key", "/%2e%2e/key", "//etc/passwd"):
            expect_status(run, browser.ask(path), 404, path)
        [privileged] = children(server.process.pid)
        [web] = children(privileged)
        listeners = run_program(["ss", "-Hltnp", f"sport = :{server.port}"]).stdout
        run.expect(re.findall(r"pid=(\d+)", listeners) == [str(web)] and "127.0.0.1:" in listeners, f"listeners: {listeners}")
        with open(f"/proc/{web}/status") as file:
            status = dict(line.split(":", 1) for line in file)
        run.expect("0" not in (status["Uid"] + status["Gid"] + status["Groups"]).split(), "the web server has root's IDs")
        run.expect(int(status["CapPrm"], 16) == 0 and int(status["NoNewPrivs"]) == 1, "the web server has capabilities")
    missing = run_program(on_node(run.alpha, [run.alpha.program("clusterctl"), "console"]), check=False,
                          env={"CLUSTERD_CONSOLE_ASSETS": "/run/lab/nothing"})
    run.expect(missing.returncode == 1 and "built without Node.js" in missing.stderr, f"without a page: {missing}")


def wait_pushed(stream, *words):
    """Waits for an event with these words. The event may arrive before or after the patch of the status."""
    def has_words(data):
        return any(all(word in event["message"] for word in words) for event in data["events"])
    if not any(name == "events" and has_words(data) for name, data in stream.seen):
        stream.wait("events", has_words)


@pair
def console_actions(run):
    """Each action has a forecast, is pushed to the stream, reports the measured gap, and is recorded with its user and reason."""
    with console(run) as server, server.browser().stream() as stream:
        browser = server.browser()
        stream.wait("status")
        reason = "<b>--patch</b> $(day)"
        moved = browser.act("move", target="web", reason=reason)
        gaps = [(gap["from"], gap["to"], gap["client_ms"] is not None) for gap in moved["gaps"]]
        run.expect(moved["state"] == "done" and gaps == [("alpha", "beta", True)], f"move: {moved}")
        patch = stream.wait("status-patch", lambda data: any(each["owner"] == "beta" for each in data["groups"]))
        run.expect([each["name"] for each in patch["groups"]] == ["web"], "a patch has a group that did not change")
        wait_pushed(stream, "ann", reason)
        for action in ("move", "drill", "restart"):
            forecast = browser.value("/console/forecast", {"action": action, "target": "web"})
            run.expect(forecast["refused"] is None and forecast["downtime_ms"] > 0, f"forecast of {action}: {forecast}")
        run.expect(browser.value("/console/forecast", {"action": "offline", "target": "web"})["downtime_ms"] is None, "offline")
        run.expect(browser.value("/console/forecast", {"action": "move", "target": "nothing"})["refused"], "an unknown group")
        run.expect(browser.act("move", target="nothing")["state"] == "refused", "an unknown group was not refused")
        drill = browser.act("drill", target="web", reason="weekly")
        run.expect([gap["to"] for gap in drill["gaps"] if gap["client_ms"] is not None] == ["alpha", "beta"], f"drill: {drill}")
        for action, members in (("restart", {"target": "quiet-one"}), ("maintenance", {"on": True, "for_ms": 600_000}),
                                ("maintenance", {"on": False}), ("offline", {"target": "quiet"}), ("online", {"target": "quiet"}),
                                ("pause", {"target": "beta", "drain": True}), ("resume", {"target": "beta"})):
            done = browser.act(action, reason=f"test of {action}", **members)
            run.expect(done["state"] == "done", f"{action}: {done}")
            wait_for(f"{action} to be recorded",
                     lambda: any("ann" in each and f"test of {action}" in each for each in event_messages(browser)))
        run.alpha.ctl("offline", "quiet", check=True)
        run.expect(browser.value("/console/forecast", {"action": "drill", "target": "quiet"})["refused"], "an offline drill")
        run.alpha.ctl("online", "quiet", check=True)
        run.expect(browser.value("/console/why?name=web")["subject"] == "group", "why")
        wait_for("a check's result", lambda: browser.value("/console/groups/web")["resources"][1]["checks"][0]["result"] == "ok")
        nginx = browser.value("/console/groups/web")["resources"][1]
        run.expect(nginx["depends"] == ["web-ip"] and nginx["checks"][0]["latency_ms"] > 0, f"the group's structure: {nginx}")
        run.expect("ip-address" in [each["name"] for each in browser.value("/console/types")["resources"]], "types")
        run.expect(browser.value("/console/glossary")["kinds"]["command"]["title"], "glossary")


@pair
def console_read_only(run):
    """A read-only user can look, forecast and check, but cannot act, sees no secret, and runs nothing through a check."""
    with console(run, "--read-only") as server:
        browser = server.browser()
        xml = browser.value("/console/v1/config").decode()
        for action in ("move", "restart", "drill", "maintenance", "confirm", "rollback"):
            expect_status(run, browser.ask("/console/operations", {"action": action, "target": "web"}), 403, action)
        expect_status(run, browser.ask("/console/operations", {"action": "apply", "xml": xml, "revision": 1}), 403, "apply")
        run.expect("ann was refused: move web" in wait_for("the log", lambda: "apply" in server.log() and server.log()), "no log")
        run.expect(browser.value("/console/forecast", {"action": "move", "target": "web"})["plan"]["steps"], "no forecast")
        agent = os.path.join(run.alpha.directory, "fence_trap")
        with open(agent, "w") as file:
            file.write("#!/bin/sh\ntouch /run/lab/trap-ran\n")
        os.chmod(agent, 0o755)
        edited = xml.replace("<group", '<fence name="trap" node="beta" agent="/run/lab/fence_trap"/>\n<group', 1)
        checked = browser.value("/console/config/check", {"xml": edited.replace('"quiet-two"', '"quiet-three"')})
        run.expect(checked["valid"] and checked["redacted"] and checked["plan"]["changes"], f"check: {checked}")
        run.expect(not os.path.exists(os.path.join(run.alpha.directory, "trap-ran")), "the check has run an agent")
        run.alpha.ctl("check", "-", input=edited)
        run.expect(os.path.exists(os.path.join(run.alpha.directory, "trap-ran")), "this trap would not notice a run")
        shown = [xml, checked, browser.value("/console/groups/quiet"), browser.value("/console/why?name=quiet")]
        run.expect(SECRET not in str(shown) and "REDACTED" in str(shown[2]), "a read-only user sees the secret")


@pair
def console_off_loopback_cannot_apply(run):
    """On an address other than loopback, root's console warns that it is not encrypted, and refuses configuration changes."""
    address = f"{config.SERVICE_NET}.1"
    with console(run, "--address", address, under=["nsenter", "-t", "1", "-n", "--"]) as server:
        def post(path, body, session=""):
            return json.loads(run.beta.run(["curl", "-sS", "-H", "Content-Type: application/json", "-H",
                                            f"Authorization: Bearer {session}", "-d", json.dumps(body),
                                            f"http://{address}:{server.port}/console/{path}"]).stdout)

        session = post("login", {"token": server.token})
        run.expect(session["role"] == "operate" and not session["may_apply"], f"the session is {session}")
        run.expect(post("operations", {"action": "confirm"}, session["session"]).get("code") == "forbidden", "confirm is accepted")
        run.expect("not encrypted" in server.log(), "there is no warning")


@pair
def console_applies(run):
    """Errors name their lines. An applied change is rolled back unless it is confirmed, and a stale edit is refused."""
    with console(run) as server:
        browser = server.browser()
        original = browser.value("/console/v1/config").decode()
        edited = original.replace('<dummy name="quiet-one"/>', '<dummy name="quiet-one"/><dummy name="added"/>')
        broken = edited.replace('<dummy name="added"/>', "<dumy/>")
        line = next(number for number, text in enumerate(broken.splitlines(), 1) if "<dumy" in text)

        def revision():
            return browser.value("/console/v1/status")["revision"]

        def active():
            return browser.value("/console/v1/config").decode()

        checked = browser.value("/console/config/check", {"xml": broken})
        run.expect(not checked["valid"] and line in [each["line"] for each in checked["problems"]], f"check: {checked}")
        failed = browser.act("apply", xml=broken, revision=revision())
        run.expect(failed["state"] == "failed" and line in [each["line"] for each in failed["problems"]], f"apply: {failed}")
        checked = browser.value("/console/config/check", {"xml": edited})
        run.expect([(each["kind"], each["name"]) for each in checked["plan"]["changes"]] == [("added", "added")], f"{checked}")
        run.expect(browser.act("apply", xml=edited, revision=checked["revision"], confirm_ms=5000)["state"] == "done", "apply")
        wait_for("the automatic rollback", lambda: revision() == checked["revision"] + 2 and active() == original, limit=60)
        run.expect(browser.act("apply", xml=edited, revision=checked["revision"])["state"] == "refused", "a stale edit is applied")
        for ending, expected in (("rollback", original), ("confirm", edited)):
            applied = browser.act("apply", xml=edited, revision=revision(), confirm_ms=600_000, reason="one more")
            run.expect(applied["state"] == "done" and active() == edited, f"apply: {applied}")
            last = wait_for("its revision", lambda: [each for each in browser.value("/console/v1/config/revisions")["revisions"]
                                                     if each["revision"] == revision()])[0]
            run.expect((last["user"], last["reason"]) == ("ann", "one more"), f"the revision is {last}")
            ended = browser.act(ending)
            run.expect(ended["state"] == "done" and active() == expected, f"{ending}: {ended}")
            run.expect(browser.value("/console/v1/status")["confirm_until"] is None, f"{ending} leaves a deadline")
        run.expect(browser.act("rollback")["state"] == "refused", "a confirmed configuration was rolled back")
        run.alpha.ctl("apply", "-", input=original, check=True)


@scenario(fresh=True, **config.PATIENT)
def console_notices_failures(run):
    """The stream reports a lost peer, a stopped daemon and its return, and ends when its own node loses power."""
    with console(run) as server, server.browser().stream() as stream:
        stream.wait("status")
        run.beta.power_cut()
        stream.wait("status-patch", lambda data: data["nodes"][1]["state"] != "up")
        run.beta.power_on()
        run.settled()
        run.alpha.terminate()
        run.expect("clusterd" in stream.wait("daemon")["error"], "the stopped daemon is not explained")
        run.alpha.start()
        stream.wait("status")
        run.settled()
        run.alpha.power_cut()
        stream.wait("closed")
    run.alpha.power_on()
