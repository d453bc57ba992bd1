// An administrator's day with the console. The tests run in order on one pair, and each one continues where the last one ended.
import assert from "node:assert/strict";
import fs from "node:fs";
import { lab, statusOf, until } from "./lab.mjs";
import { livenessSteps } from "./liveness.mjs";
import { finish, follow, inspect, open, openActions, openConsole, press, region, see, step } from "./pages.mjs";

const MARKUP = `<img src=x onerror="document.title='broken'"><b>bold</b> & more`;
const ZONE = "Asia/Kathmandu";
let page;

async function groupOf(name, node = "alpha") {
  return (await statusOf(node)).groups.find((group) => group.name === name);
}

function seeOnline(where, group, node) {
  const row = region(where, `On ${node}`)
    .getByRole("listitem")
    .filter({ has: where.getByRole("link", { name: group, exact: true }) });
  return row.getByText("online", { exact: true }).waitFor();
}

/** Runs the action of a button through its dialog. */
async function act(button, confirmation) {
  await press(page, button);
  const dialog = page.getByRole("dialog");
  await see(dialog, "Forecast");
  await press(dialog, confirmation);
  await see(dialog, /^Done$/);
  const text = await dialog.innerText();
  await press(dialog, "Close");
  return text;
}

/** Buttons are disabled while the data is stale, which a starved browser can cause. A key does not wait as a click does. */
async function pressEnter(button) {
  await until("the button to be enabled", () => button.isEnabled());
  await button.press("Enter");
}

function expectGroup(name, what, condition) {
  return until(`${name} to be ${what}`, async () => condition(await groupOf(name)));
}

/** The group's row must show the daemon's own words. */
async function seeVerdict(where, name, answers = ["automatic"]) {
  const row = where.locator(".group-row").filter({ has: where.getByRole("link", { name, exact: true }) });
  await expectGroup(
    name,
    answers.join(" or "),
    ({ failover }) => answers.includes(failover.answer) && row.getByText(failover.label).isVisible(),
  );
}

function openFile(where, text) {
  return where.locator("input[type=file]").setInputFiles({ name: "new.xml", mimeType: "text/xml", buffer: Buffer.from(text) });
}

async function applyEdit(reason) {
  await press(page, "Review changes");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByLabel("Roll back unless").selectOption("30 minutes");
  await press(dialog, "Apply");
  return dialog;
}

await step("a token logs in once, and leaves the address bar", async () => {
  const url = await lab("console_url");
  page = await open(url, { timezoneId: ZONE });
  await seeOnline(page, "web", "alpha");
  await seeOnline(page, "mail", "beta");
  await seeVerdict(page, "web");
  assert.equal(await page.getByRole("link", { name: "Fleet" }).count(), 0);
  assert.doesNotMatch(page.url(), /token/);
  await page.reload();
  await see(page, "root (administrator)");
  await see(page, "Fails over automatically");
  await inspect(page, "overview");

  const second = await open(url);
  await see(second, "Each link works once");
  await see(second, "Cluster lab");
  assert.equal(await second.getByText("alpha").count(), 0);
  await inspect(second, "login");
  await second.context().close();
});

await step("a group is moved with the keyboard alone, and the measured gap is shown", async () => {
  const dialog = page.getByRole("dialog", { name: "Move web to beta" });
  await pressEnter(page.getByRole("button", { name: "Move to beta (web)" }));
  await see(dialog, "The downtime has not been measured yet");
  await page.keyboard.type(MARKUP);
  await pressEnter(dialog.getByRole("button", { name: "Move", exact: true }));
  await see(dialog, /(Clients waited|The move took) [\d.]+ m?s/);
  await inspect(page, "move-result");
  await page.keyboard.press("Escape");
  await seeOnline(page, "web", "beta");
  assert.equal((await groupOf("web")).owner, "beta");
  assert.equal((await (await fetch("http://10.77.0.100/")).text()).trim(), "beta");

  await press(page, "Move to alpha (web)");
  await see(page.getByRole("dialog"), /(About|Less than) [\d.]+ s of downtime/);
  await inspect(page, "move-forecast");
  await press(page, "Cancel");
});

await step("markup in a reason stays text", async () => {
  await follow(page, "Actions");
  await see(page, `by root: ${MARKUP}`);
  await inspect(page, "actions");
  await follow(page, "All events");
  await page.getByLabel("Search the events").waitFor();
  // A new screen takes the focus after it is painted. Text that is being entered at that moment would be lost.
  await until("the screen to take the focus", () => page.evaluate(() => document.activeElement?.tagName === "MAIN"));
  await page.getByLabel("Search the events").fill("onerror");
  await see(page.getByRole("status"), /^1 of the newest/);
  await page.getByText(MARKUP).click();
  await see(page, "Meaning");
  assert.equal(await page.locator("main img, main b").count(), 0);
  assert.match(await page.title(), /^lab: /);
  await page.getByLabel("Search the events").fill("");
  await inspect(page, "events");
});

await step("the group screen shows dependencies, checks and the reason for its place", async () => {
  await follow(page, "Overview");
  await follow(page, "web");
  const graph = page.getByRole("group", { name: "Dependency graph" });
  const [address, server] = await Promise.all(["web-ip", "web-server"].map((name) => graph.getByText(name).boundingBox()));
  assert.ok(address.x < server.x, "web-ip starts first");
  await see(region(page, "Resources"), "http check: ok");
  await see(region(page, "Why it is in this state"), "moved by root");
  const since = new Date((await groupOf("web")).resources[1].since).toLocaleTimeString("en-GB", { timeZone: ZONE });
  await see(region(page, "Why it is in this state"), new RegExp(`online on beta since .*${since}`));
  await inspect(page, "group");
});

await step("the group screen shows the role and the lag of each copy", async () => {
  // This pair has no database, so the test adds the member 'replication' to the real status.
  const status = await statusOf("alpha");
  const copy = { current: true, outdated_since: null, lag_bytes: null, progress: "" };
  const copies = [
    { ...copy, node: "alpha", role: "replica", current: false, outdated_since: "2026-01-02T03:04:05.000Z", lag_bytes: 3 << 20 },
    { ...copy, node: "beta", role: "primary" },
  ];
  status.groups[0].resources[1].type = "redis";
  status.groups[0].resources[1].replication = { mode: "sync", primary: "beta", summary: MARKUP, copies };
  await page.route("**/console/stream", (route) => route.fulfill({ body: `event: status\ndata: ${JSON.stringify(status)}\n\n` }));
  await page.reload();
  const text = await region(page, "Replication of web-server").innerText();
  assert.match(text, /asynchronous.*<b>bold.*alpha\s+replica\s+outdated.*Lag: 3.0 MiB.*beta\s+primary\s+up to date/s);
  await page.unrouteAll({ behavior: "wait" });
  await see(page, "Live from alpha");
});

await step("every other action shows its forecast and takes effect", async () => {
  await act("Take offline (web)", "Take offline");
  await expectGroup("web", "offline", (web) => web.state === "offline");
  await act("Bring online (web)", "Bring online");
  await expectGroup("web", "online", (web) => web.state === "online");
  const started = (await groupOf("web")).resources[1].since;
  await openActions(page, "web-server");
  await act("Restart (web-server)", "Restart");
  await expectGroup("web", "restarted", (web) => web.state === "online" && web.resources[1].since > started);
  await act("Maintenance (web)", "Start maintenance");
  await expectGroup("web", "in maintenance", (web) => web.maintenance);
  await act("End maintenance (web)", "End maintenance");
  assert.match(await act("Drill (web)", "Run the drill"), /web from beta to alpha.*web from alpha to beta/s);
  await follow(page, "Overview");
  await act("Pause (beta)", "Pause");
  await seeOnline(page, "web", "alpha");
  await follow(page, "web");
  await see(region(page, "Resources"), /http check: ok [\d.]+ m?s/);
  await follow(page, "Overview");
  await act("Resume (beta)", "Resume");
  await seeOnline(page, "web", "beta");
});

await step("a read-only user sees a forecast, but the page and the server refuse the action", async () => {
  const reader = await openConsole("--read-only");
  await press(reader, "Move to alpha (web)");
  await see(reader, "of downtime");
  await see(reader, "Your login is read-only");
  assert.equal(await reader.getByRole("button", { name: "Move", exact: true }).isDisabled(), true);
  const answer = await reader.evaluate(async () => {
    const headers = { Authorization: `Bearer ${localStorage.getItem("clusterd-session")}`, "Content-Type": "application/json" };
    return (await fetch("console/operations", { method: "POST", headers, body: '{"action":"move","target":"web"}' })).status;
  });
  assert.equal(answer, 403);
  assert.equal((await groupOf("web")).owner, "beta");
  await press(reader, "Cancel");

  await follow(reader, "Configuration");
  await reader.getByLabel("Configuration as XML").press("Control+End");
  await reader.keyboard.insertText("<!-- a proposal -->");
  await press(reader, "Review changes");
  await see(reader, "This login cannot apply a configuration");
  const [download] = await Promise.all([reader.waitForEvent("download"), press(reader.getByRole("dialog"), "Download")]);
  assert.match(fs.readFileSync(await download.path(), "utf8"), /<cluster name="lab".*a proposal/s);
  await reader.context().close();
});

await step("a service is added with the form, applied and confirmed", async () => {
  await follow(page, "Configuration");
  await see(page, "This is the active configuration");
  await inspect(page, "configuration");
  await press(page, "Add a resource");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Kind").selectOption("A foreground process");
  await dialog.getByLabel("Group", { exact: true }).selectOption("mail");
  await dialog.getByLabel("mail-ip").check();
  await dialog.getByLabel("name (required)").fill("status-page");
  await dialog.getByLabel("command (required)").fill('/usr/bin/python3 -B /run/lab/echo.py "status & <page>" 10.77.0.101 8080');
  await dialog.getByLabel("ready").fill("soon");
  await press(dialog, "Add to the editor");
  await see(dialog.getByRole("alert"), "soon");
  await inspect(page, "add");
  await dialog.getByLabel("ready").fill("tcp:8080");
  await press(dialog, "Add to the editor");

  await press(page, "Review changes");
  await see(dialog, "No running resource is interrupted");
  await see(dialog, "beta has what it needs to start status-page");
  await see(dialog.getByRole("group", { name: "Differences" }), /^\+\s+<process name="status-page".*depends="mail-ip"/);
  await inspect(page, "review");
  await press(dialog, "Cancel");
  await see(await applyEdit("a status page"), /^Done$/);
  await press(dialog, "Close");
  await see(page, "is not confirmed");
  await inspect(page, "unconfirmed");
  await press(page, "Keep the change");
  await until("the confirmation", async () => (await statusOf("alpha")).confirm_until === null);
  await lab("settle");
  assert.equal(await (await fetch("http://10.77.0.101:8080/")).text(), "beta");
  await follow(page, "Revisions");
  await see(page, "a status page");
  await inspect(page, "revisions");
});

await step("the form writes an address and a service into a new group", async () => {
  const add = async (kind, group, values) => {
    await press(page, "Add a resource");
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Kind", { exact: true }).selectOption(kind);
    await dialog.getByLabel("Group", { exact: true }).selectOption(group);
    for (const [label, value] of Object.entries(values)) {
      await dialog.getByLabel(label).first().fill(value);
    }
    await press(dialog, "Add to the editor");
    await dialog.waitFor({ state: "detached" });
  };
  await follow(page, "Editor");
  await see(page, "This is the active configuration");
  await add("A virtual IP address", "A new group…", {
    "New group": "shop",
    "name (required)": "shop-ip",
    "address (required)": "10.77.0.110/24",
  });
  await add("service", "shop", { "name (required)": "shop-db", "unit (required)": "postgresql@15-main" });
  await press(page, "Review changes");
  await see(page, "Differences from revision");
  await see(page, "beta is not ready to start shop-db");
  await see(page, "Apply anyway");
  const added = await page.locator(".diff .added").allInnerTexts();
  assert.match(added.join(""), /<group name="shop">.*<ip-address .*<service .*<\/group>/);
  await press(page, "Cancel");
  await press(page, "Discard changes");
});

await step("a bad file shows its error on its line, and cannot be applied", async () => {
  const active = await lab("ctl", "alpha", "show", "config");
  const line = active.split("\n").findIndex((text) => text.includes('depends="web-ip"')) + 1;
  await follow(page, "Editor");
  await see(page, "This is the active configuration");
  await openFile(page, active.replace('depends="web-ip"', 'depends="web-ipp"'));
  await press(page, `error in line ${line}`);
  await see(page.locator(".cm-lintRange-error"), "web-ipp");
  assert.equal(await page.getByRole("button", { name: "Review changes" }).isDisabled(), true);
  await inspect(page, "configuration-bad");
  await press(page, "Discard changes");
  await see(page, "This is the active configuration");
});

await step("a valid file that breaks a group is shown as a problem, and is rolled back", async () => {
  const active = await lab("ctl", "alpha", "show", "config");
  const broken = `<group name="jobs" failover-limit="0"><dummy name="queue" fail-start="always"><restart limit="0"/></dummy>
    <dummy name="clock"/><dummy name="runner" depends="queue clock"/>
    <file-share name="results" protocol="smb" path="/srv/results" depends="queue"/></group></cluster>`;
  await openFile(page, active.replace("</cluster>", broken));
  await see(await applyEdit("a mistake"), /^(Done|Failed)$/);
  await press(page, "Close");
  await see(page, "This is the active configuration");
  await follow(page, "Overview");
  await region(page, "Summary").getByRole("link", { name: "Open jobs" }).first().click();
  await see(page.getByRole("group", { name: "Dependency graph" }), "failed");
  // The group has a share and no print server, so the owner's reply has no list of queues.
  await page.waitForResponse("**/requests/console/served/*");
  await see(region(page, "Shares, queues and disks"), "SMB, /srv/results");
  await inspect(page, "group-broken");
  await press(page, "Roll back now");
  await see(page, "There is no group named jobs");
  assert.equal(await lab("ctl", "alpha", "show", "config"), active);
});

await step(
  "a move to a node that lacks the program is forecast to fail, and a failed move is no success in the history",
  async () => {
    // The test adds a warning and an outcome to the real answers. The lab's scenarios test how the daemon finds them.
    const amend = (url, change) =>
      page.route(url, async (route) => {
        const json = await (await route.fetch()).json();
        change(json);
        await route.fulfill({ json });
      });
    const problem = "web-server did not start on beta: the process exited with status 1";
    await amend("**/console/forecast", (json) => json.warnings?.push("alpha is not ready to start web-server: nginx is missing."));
    await amend("**/v1/failovers", (json) => Object.assign(json.failovers.at(-1), { outcome: "failed", problem }));
    await follow(page, "Overview");
    await press(page, "Move to alpha (web)");
    await see(page.getByRole("dialog"), "This is expected to fail");
    assert.equal(await page.getByText("of downtime").count(), 0);
    await press(page, "Cancel");
    await follow(page, "History");
    await see(page, problem);
    assert.equal(await page.getByText("Clients waited").count(), 0);
    await page.unrouteAll({ behavior: "wait" });
  },
);

await step("a node without quorum shows the owners as unknown, and a gateway by its name", async () => {
  await follow(page, "Overview");
  const status = await statusOf("alpha");
  status.role = status.nodes[0].state = "seeking";
  status.nodes[1].state = "unknown";
  status.groups.forEach((group) => (group.state = "unknown"));
  Object.assign(status.quorum, { disk: null, state: "none", third_vote: "gateway", gateway: "10.77.0.9" });
  await page.route("**/console/stream", (route) => route.fulfill({ body: `event: status\ndata: ${JSON.stringify(status)}\n\n` }));
  await page.reload();
  await see(region(page, "Owner unknown"), "mail");
  await see(page.getByRole("group", { name: "Third vote", exact: true }), /Gateway\s*failed/);
  status.nodes.forEach((node) => (node.state = "up"));
  status.quorum.gateway_responds = true;
  await page.reload();
  await see(page.getByRole("group", { name: "Third vote", exact: true }), /Gateway\s*ok/);
  assert.equal(await page.locator(".vote-wire.broken").count(), 0, "a healthy peer's line to the gateway is not marked");
  await page.unrouteAll({ behavior: "wait" });
  await see(page, "Live from alpha");
});

await step("a failed link and a failed quorum disk are shown, and so is their repair", async () => {
  await follow(page, "Overview");
  await lab("cut_link", 1);
  await lab("disk", "both", "eio");
  await see(page, /^link \d down$/);
  await see(page.getByRole("group", { name: "Third vote", exact: true }), "failed");
  await seeVerdict(page, "web", ["no", "manual"]);
  await inspect(page, "overview-degraded");
  await lab("heal");
  await seeVerdict(page, "web");
});

await step("a power cut of the other node is shown with its next step and its timeline", async () => {
  await follow(page, "Overview");
  await seeOnline(page, "web", "beta");
  await lab("power_cut", "beta");
  await seeOnline(page, "web", "alpha");
  await seeVerdict(page, "web", ["no"]);
  await see(page, "link 1 down");
  await see(region(page, "Summary"), /Next step: .*beta/);
  await inspect(page, "overview-broken");
  await press(page, "Move to beta (web)");
  await see(page, "clusterd would refuse this action");
  await press(page, "Cancel");
  await follow(page, "History");
  await page
    .getByRole("link", { name: "web: beta → alpha" })
    .filter({ has: page.locator("[data-phase=detect]") })
    .first()
    .click();
  await page.getByRole("rowheader", { name: "Notice the failure" }).waitFor();
  await inspect(page, "history");
  await lab("power_on", "beta");
  await lab("settle");
  await press(page, "Log out");
  await see(page, "You have logged out");
  await page.context().close();
});

await livenessSteps();

await step("a certificate logs in over TLS, and the fleet lists the worst pair first", async () => {
  const urls = [await lab("start_remote", "alpha", "beta"), await lab("start_remote", "beta", "alpha")];
  const folder = await lab("certificates");
  const ann = { certPath: `${folder}/ann.pem`, keyPath: `${folder}/ann.key` };
  // The browser does not know the lab's CA.
  page = await open(urls[0], { ignoreHTTPSErrors: true, clientCertificates: urls.map((url) => ({ origin: url, ...ann })) });
  await press(page, "Log in with your certificate");
  await see(page, "ann (operator)");
  await follow(page, "Fleet");
  await see(page, "this pair");
  assert.match(await page.getByRole("main").getByRole("listitem").first().innerText(), /^unreachable/);
  await inspect(page, "fleet");
});

await step("the page says that clusterd is stopped, and recovers when it is back", async () => {
  await follow(page, "Overview");
  await lab("stop_daemon", "alpha");
  await see(page.getByRole("alert"), "clusterd on alpha does not respond");
  await lab("start_daemon", "alpha");
  await seeOnline(page, "web", "beta");
  await see(page, "Live from alpha");
  await lab("settle");
  await act("Move to alpha (web)", "Move");
});

await step("a power cut of the console's own node marks the data as stale and offers the peer's console", async () => {
  await follow(page, "Overview");
  await seeOnline(page, "web", "alpha");
  await see(page, "Live from alpha");
  await lab("power_cut", "alpha");
  await see(page.getByRole("alert"), /The connection to alpha is lost.*stale data/);
  await see(page, "Last known state");
  assert.equal(await page.getByRole("button", { name: "Move to beta (web)" }).isDisabled(), true);
  await inspect(page, "stale");
  await follow(page, "Open the console of beta");
  await press(page, "Log in with your certificate");
  await see(page, "Live from beta");
  await seeOnline(page, "web", "beta");
});

await finish();
