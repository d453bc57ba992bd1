// Incidents that are handled without a shell. The shell only causes each incident, and checks the result.
// tests/system/scenarios/console/bad_day.py starts it.
import assert from "node:assert/strict";
import { lab, until } from "./lab.mjs";
import { finish, follow, inspect, logIn, openActions, openConsole, press, region, see, statusOfPost, step } from "./pages.mjs";

const sh = (node, script) => lab("sh", node, script);
const onBoth = (script) => Promise.all(["alpha", "beta"].map((node) => sh(node, script)));
const configuration = () => sh("alpha", "clusterctl show config");
const root = await openConsole();
const dialog = root.getByRole("dialog");

async function visit(page, route) {
  await page.evaluate((hash) => (location.hash = hash), `#/${route}`);
}

async function addGroup(xml) {
  const changed = (await configuration()).replace("</cluster>", `${xml}\n</cluster>`);
  await sh("alpha", `clusterctl --no-wait apply --yes - <<'END'\n${changed}\nEND`);
}

async function applyReviewed() {
  await dialog.getByLabel("Roll back unless").selectOption("30 minutes");
  await press(dialog, "Apply");
  await see(dialog, /^Done$/);
  await press(dialog, "Close");
  await press(root, "Keep the change");
  await root.getByText("is not confirmed").waitFor({ state: "detached" });
}

async function confirm(label, typed) {
  await root.getByRole("button", { name: label }).first().click();
  await dialog.getByLabel(new RegExp(`type .*${typed}`, "i")).fill(typed);
  await inspect(root, `confirm-${typed}`);
  await dialog.getByRole("button", { name: label }).click();
  await see(dialog, /^Done$/);
  await press(dialog, "Close");
}

await step("one command sets up both nodes, and a failed attempt keeps the working settings", async () => {
  const refusal = (options) => sh("alpha", `! clusterctl console --enable ${options} 2>&1`);
  assert.match(await refusal("--admin ann"), /on alpha: there is no user 'ann'.*on beta/s);
  assert.match(await refusal("--port 7780"), /links use port 7780/);
  await onBoth("useradd ann; echo ann:lab-password | chpasswd");
  const first = JSON.parse(await sh("alpha", "clusterctl --json console --enable --admin ann"));
  assert.ok(first.nodes[1].urls.includes("https://10.0.0.12:7781/"));
  assert.deepEqual(JSON.parse(await sh("beta", "clusterctl --json console --enable")), first);
  await onBoth("systemd-run --socket-property=ListenStream=7799 /bin/true");
  assert.match(await refusal("--port 7799"), /previous settings were restored.*in use/);
  const connect = "openssl s_client -connect 10.0.0.12:7781 -CAfile /etc/clusterd/remote/certificate.pem -verify_ip 10.0.0.12";
  const served = await sh("beta", `${connect} -verify_return_error </dev/null | openssl x509 -outform DER | sha256sum`);
  assert.equal(served.split(" ")[0], first.nodes[1].fingerprint);
  assert.match(await sh("alpha", "! runuser -u ann -- clusterctl console --disable 2>&1"), /requires root/);
});

await step("an operator reads a failed service's log on the other node, and starts the service with the next step", async () => {
  await onBoth(String.raw`printf '[Service]\nExecStartPre=/bin/cat /etc/queue-licence\nExecStart=/bin/sleep infinity\n' \
    >/etc/systemd/system/queue.service; systemctl daemon-reload`);
  await lab("expect", "restarts-used-up");
  await addGroup(`<group name="jobs" preferred="alpha" failover-limit="0">
    <!-- The queue needs the clock. -->
    <process name="clock" command="/bin/sh -c 'echo tick &amp;&amp; exec sleep infinity'"/>
    <service name="queue" unit="queue.service" depends="clock" retry-after="1h"><restart limit="0"/></service></group>`);
  const page = await logIn("10.0.0.12", "ann", "lab-password");
  await page.getByRole("button", { name: "Reset the failures of queue" }).waitFor();
  await inspect(page, "next-steps");
  await page.getByRole("button", { name: "Show the log (queue)" }).first().click();
  await see(page.getByRole("group", { name: "Journal of queue.service" }), "queue-licence: No such file");
  await inspect(page, "log");
  await page.keyboard.press("Escape");
  await onBoth("touch /etc/queue-licence");
  await press(page, "Reset the failures of queue");
  await press(page.getByRole("dialog"), "Reset");
  await until("the service", async () => (await sh("alpha", "systemctl is-active queue || true")) === "active\n");
  await lab("expect");
  assert.equal(await statusOfPost(page, "operations", { action: "command", target: "copy use cache --node beta" }), 403);
  assert.equal(await statusOfPost(page, "requests/files/diff/", {}), 403);

  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await follow(tab, "jobs");
  await openActions(tab, "clock");
  await press(tab, "Log (clock)");
  await see(tab.getByRole("group", { name: "Output of clock" }), "tick");
  await tab.keyboard.press("Escape");
  await press(tab, "Log out");
  await page.getByLabel("Password").waitFor();
  const [manual] = await Promise.all([page.context().waitForEvent("page"), follow(page, "Help with the console")]);
  await manual.waitForLoadState();
  await manual.getByRole("searchbox").fill("witness");
  await see(manual.locator("#results a"), /witness/i);
  await page.context().close();
});

await step("a read-only user sees a node and its checks, but no log", async () => {
  const page = await openConsole("--read-only");
  await follow(page, "beta");
  await see(region(page, "Links"), "10.0.0.12");
  await inspect(page, "node");
  await press(page, "Check both nodes");
  await see(page.getByRole("group", { name: "Result" }), /found on beta|beta is not ready/);
  await inspect(page, "check");
  assert.equal(await statusOfPost(page, "requests/console/log/beta", {}), 403);
  await page.context().close();
});

await step("root edits and removes a resource with the forms", async () => {
  await sh("alpha", "clusterctl offline queue");
  await visit(root, "");
  await see(region(root, "Summary"), "jobs is partly online");
  assert.doesNotMatch(await root.locator("body").innerText(), /partial-online/);
  await press(root, "Bring jobs online");
  await press(dialog, "Bring online");
  await press(dialog, "Close");
  const before = await configuration();
  await visit(root, "group/jobs");
  await openActions(root, "queue");
  await follow(root, "Edit (queue)");
  await see(dialog, "Installed on alpha and beta");
  assert.equal(await dialog.locator("datalist option[value='nginx.service']").count(), 1);
  await dialog.getByLabel("unit (required)").fill("qeue");
  await see(dialog, "Not installed on alpha and beta");
  await inspect(root, "edit");
  await dialog.getByLabel("unit (required)").fill("queue.service");
  await dialog.getByLabel("Retry after").fill("30min");
  await press(dialog, "Review the change");
  await applyReviewed();
  assert.equal(await configuration(), before.replace('retry-after="1h"', 'retry-after="30min"'));

  await visit(root, "group/jobs");
  await openActions(root, "clock");
  await follow(root, "Remove (clock)");
  await see(dialog, "The group jobs is removed too");
  await inspect(root, "remove");
  await press(dialog, "Review the change");
  await applyReviewed();
  assert.doesNotMatch(await configuration(), /queue/);
});

await step("root resolves a conflict between the nodes' files", async () => {
  await sh("beta", "echo '# changed on the standby' >>/etc/nginx/nginx.conf");
  await visit(root, "");
  await region(root, "Summary").getByText("which is the standby").waitFor({ state: "attached" });
  await region(root, "Summary")
    .locator("details")
    .evaluateAll((notes) => notes.forEach((each) => (each.open = true)));
  await follow(root, "Open the files");
  await see(region(root, "Comparison"), "-# changed on the standby");
  await inspect(root, "files");
  await press(root, "Keep the files of alpha");
  await press(dialog, "Make these changes");
  await press(dialog, "Close");
  await sh("beta", "! grep 'changed on the standby' /etc/nginx/nginx.conf");
  await visit(root, "group/nginx");
  await press(region(root, "Trial starts"), "Run a trial start");
  await press(dialog, "Run a trial start");
  await press(dialog, "Close");
  await see(region(root, "Copied files"), "/etc/nginx");
  await inspect(root, "group-files");
});

await step("root starts an update, sees it stop, and resumes it", async () => {
  await onBoth("rm -rf /etc/apt/sources.list.d/*; echo nonsense >/etc/apt/sources.list");
  await visit(root, "actions");
  await press(root, "Update both nodes");
  await dialog.getByLabel("Reboot").selectOption("Never");
  await inspect(root, "update-plan");
  await press(dialog, "Update both nodes");
  await see(region(root, "Update of both nodes"), /^stopped$/);
  await visit(root, "");
  await root.getByRole("link", { name: "Open the update" }).waitFor();
  await see(region(root, "Update of both nodes"), /^stopped$/);
  await inspect(root, "update-stopped");
  await onBoth(": >/etc/apt/sources.list");
  await press(root, "Resume the update");
  await press(dialog, "Resume the update");
  await region(root, "Update of both nodes")
    .getByText(/^done$/)
    .waitFor({ timeout: 600_000 });
  await inspect(root, "updates");
});

await step("root chooses a database's copy, which needs the typed name", async () => {
  await onBoth("umask 077; mkdir -p /etc/clusterd/secrets; echo lab-password >/etc/clusterd/secrets/redis");
  await sh("alpha", "systemctl start redis-server; redis-cli set order 42; redis-cli save");
  await addGroup(`<group name="store">
    <redis name="cache" data="/var/lib/redis" password-file="/etc/clusterd/secrets/redis" max-loss="20s" accept-loss="no"/>
    <ip-address name="cache-ip" address="10.0.0.101/24" depends="cache"/></group>`);
  await visit(root, "");
  for (const [typed, result] of [
    ["cash", /^Failed$/],
    ["cache", /^Done$/],
  ]) {
    await root.getByRole("button", { name: "Use the copy on alpha" }).first().click();
    await see(dialog, "Any data on beta is preserved");
    await dialog.getByLabel("To continue, type cache").fill(typed);
    await inspect(root, "choose-copy");
    await press(dialog, "Use the copy on alpha");
    await see(dialog, result);
    await press(dialog, "Close");
  }
  await see(root, "Replica of cache on beta: up to date");
  assert.equal(await sh("beta", "REDISCLI_AUTH=lab-password redis-cli get order"), "42\n");
  await see(region(root, "On alpha"), "10.0.0.101");
  await see(region(root, "Last failover or move"), /from \w+ to \w+/);
  await inspect(root, "overview-database");
  await follow(root, "store");
  await see(root, "Rebuild the copy on beta");
  await inspect(root, "group-database");
  await openActions(root, "cache");
  await press(root, "Log (cache)");
  await see(dialog, "Ready to accept connections");
});

await step("root accepts the loss of a database's newer copy, and later discards that copy", async () => {
  await root.keyboard.press("Escape");
  await visit(root, "");
  await sh("alpha", "systemctl stop clusterd");
  await sh("beta", "REDISCLI_AUTH=lab-password redis-cli set order 43; systemctl stop clusterd");
  await lab("expect", "takeover");
  await sh("alpha", "systemctl start clusterd");
  // The page has no button for a step that needs the other node to be off.
  await see(root, "clusterctl online --alone");
  await sh("alpha", "echo beta | clusterctl online --alone");
  await sh("beta", "systemctl start clusterd");
  await confirm(/^Discard/, "cache");
  await lab("expect");
  await see(root, "Replica of cache on beta: up to date");
  assert.equal(await sh("beta", "REDISCLI_AUTH=lab-password redis-cli get order"), "42\n");
});

await step("the permanent console is turned off on both nodes", async () => {
  await sh("alpha", "clusterctl console --disable");
  await onBoth("! systemctl is-active clusterd-remote clusterd-login.socket && ! systemctl is-enabled clusterd-remote");
});

await step("root confirms that a node is off after its fence device has failed", async () => {
  const fence = (node) => `<fence name="power-${node}" node="${node}" agent="fence_dummy" timeout="3s">
    <param name="type" value="fail"/></fence>`;
  await addGroup(`${fence("alpha")}${fence("beta")}<group name="vault" preferred="beta">
    <disk name="vault-disk" device="/dev/disk/by-id/scsi-shared0" protection="fence"/></group>`);
  await see(region(root, "On beta"), "vault");
  await sh("beta", "clusterctl online vault");
  await lab("power_cut", "beta");
  await see(root, "clusterctl fence confirm beta");
  await inspect(root, "fencing-failed");
  await sh("alpha", "echo beta | clusterctl fence confirm beta");
  await see(region(root, "On alpha"), "vault");
});

await step("root forces quorum after the quorum disk is lost too", async () => {
  const disk = "/dev/disk/by-id/scsi-36001405a";
  await sh("alpha", `systemctl stop clusterd; umount ${disk}; rm ${disk}; systemctl start clusterd`);
  await see(root, "clusterctl online --alone");
  await inspect(root, "no-quorum");
  await sh("alpha", "! systemctl is-active nginx");
  await sh("alpha", "echo beta | clusterctl online --alone");
  await until("the web server", async () => (await sh("alpha", "systemctl is-active nginx || true")) === "active\n");
});

await finish();
