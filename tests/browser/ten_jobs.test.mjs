// An administrator's ten usual jobs, without a shell or XML. The shell only sets each scene, and checks the result.
// tests/system/scenarios/console/ten_jobs.py starts it.
import assert from "node:assert/strict";
import { lab, until } from "./lab.mjs";
import { finish, follow, inspect, logIn, open, press, region, see, statusOfPost, step } from "./pages.mjs";

const ALPHA = "10.0.0.11";
const BETA = "10.0.0.12";
const SLOW = { timeout: 600_000 };
const longStep = process.env.SHORT ? () => {} : step;
const sh = (node, script) => lab("sh", node, script);
const passwordOf = (user) => `pass wörd of ${user}`;
const status = async () => JSON.parse(await sh("alpha", "clusterctl --json status || true"));
const ownerOf = async (name) => (await status()).groups.find((group) => group.name === name && group.state === "online")?.owner;

let page = await logIn(ALPHA, "ann", passwordOf("ann"));
const dialog = (name) => page.getByRole("dialog", { name });
const visit = (route) => page.evaluate((hash) => (location.hash = hash), `#/${route}`);

async function givePassword(password = passwordOf("ann")) {
  await page.getByLabel("Password of ann").fill(password);
  await press(dialog("Confirm that it is you"), "Confirm");
}

/** Whether the page still has the password of the step before depends on the time. `next` appears once it has one. */
async function givePasswordIfAsked(next) {
  await next.or(page.getByLabel("Password of ann")).waitFor();
  if (!(await next.isVisible())) {
    await givePassword();
  }
}

/** The page forgets the password a few seconds after a job. A new page has none. */
async function beginJob(route) {
  await visit(route);
  await page.reload();
  await see(page, "Live from alpha");
}

/** Agrees to each question until the procedure has ended, and returns the text of its screen. */
async function agreeToTheEnd(name) {
  const agree = page.getByRole("button", { name: /^(Continue|Yes)$/, disabled: false });
  const end = page.getByRole("link", { name: /^(See the overview|Back to the form)$/ });
  for (await agree.or(end).waitFor(SLOW); await agree.isVisible(); await agree.or(end).waitFor(SLOW)) {
    await inspect(page, `${name}-plan`);
    const button = await agree.elementHandle();
    await button.click();
    await button.waitForElementState("hidden");
  }
  const output = await page.getByRole("main").innerText();
  console.log(output);
  await inspect(page, `${name}-end`);
  assert.equal(await page.getByText(/^Done$/).count(), 1);
  assert.match(output, /^(\d+) of \1 done$/m);
  return output;
}

async function applyAndKeep(beforeKeeping = () => {}) {
  await page.getByLabel("Roll back unless").selectOption("30 minutes");
  await press(page, "Apply");
  await see(page.getByRole("dialog"), /^Done$/);
  await press(page, "Close");
  await beforeKeeping();
  await press(page, "Keep the change");
  await page.getByText("is not confirmed").waitFor({ state: "detached" });
}

async function act(button, confirmation) {
  await page.getByRole("button", { name: button }).click();
  await press(page.getByRole("dialog"), confirmation);
  await page
    .getByRole("dialog")
    .getByText(/^Done$/)
    .waitFor(SLOW);
  await press(page, "Close");
}

await step("a browser without https:// is led to the console, and the other roles are refused every change", async () => {
  await sh("alpha", "clusterctl console --enable --operator otto; gpasswd -a rita clusterd");
  const plain = await open(`http://${ALPHA}:7781/`, { ignoreHTTPSErrors: true });
  assert.equal(plain.url(), `https://${ALPHA}:7781/`);
  await plain.context().close();
  const changes = [
    ["operations", { action: "procedure", target: "protect", subject: "mosquitto" }],
    ["operations", { action: "apply", xml: "<cluster/>", revision: 1 }],
    ["operations", { action: "command", target: "compare --acknowledge state:/srv" }],
    ["operations/0", { question: 1, answer: "yes" }],
    ["secrets", { secret: "x" }],
    ["requests/files/push/", {}],
    ["requests/operations/update/", {}],
  ];
  for (const user of ["otto", "rita", "ann"]) {
    await page.context().close();
    page = await logIn(ALPHA, user, passwordOf(user));
    for (const [path, body] of changes) {
      assert.equal(await statusOfPost(page, path, body, user === "ann" ? "" : passwordOf(user)), 403, `${user}: ${path}`);
    }
    if (user === "otto") {
      await follow(page, "Add");
      await see(page, "Only an administrator can add something");
      await inspect(page, "wizard-of-operator");
    }
  }
});

await step("protect a service: the plan can be changed, and the procedure survives a closed tab", async () => {
  await beginJob("");
  await follow(page, "Add");
  await page.getByRole("radio", { name: /^mosquitto .*TCP 1883/ }).check();
  await page.getByLabel("Address for clients").fill("10.0.0.101");
  await page.getByLabel("Storage for the data").selectOption("copy");
  await inspect(page, "wizard-service");
  await press(page, "Show the plan");
  await givePassword("wrong");
  await see(page, "The password is wrong");
  await inspect(page, "password");
  await givePassword();
  const box = (name) => page.getByRole("checkbox", { name });
  const choose = (risk, name) => page.getByRole("radiogroup", { name: risk }).getByRole("radio", { name }).check();
  const agree = page.getByRole("button", { name: "Continue" });
  const update = async () => {
    await press(page, "Update the plan");
    await agree.waitFor(SLOW);
  };
  await see(page, "1 risk still needs a choice");
  await inspect(page, "first-plan");
  await box("/var/lib/mosquitto").uncheck();
  await page.getByLabel("Add a path, job or service").fill("/etc/issue.net");
  await update();
  await see(page, "2 risks still need a choice");
  assert.ok(await box("/etc/issue.net: kept equal").isChecked());
  assert.doesNotMatch(await page.getByRole("main").innerText(), /--with/);
  await inspect(page, "plan-with-risk");
  for (const risk of ["/var/lib/mosquitto", "/home/door-keys"]) {
    assert.ok(await agree.isDisabled());
    await choose(risk, "Go on with this risk");
  }
  await see(page, "Carry out this plan?");
  await choose("/var/lib/mosquitto", "Protect it too");
  await choose("/home/door-keys", "It does not matter");
  await update();
  await see(page, "and for two test moves");
  await page.getByLabel("Add a path, job or service").fill("--yes <b>");
  await update();
  await see(page.getByRole("alert"), /'--yes <b>': expected .* The plan is unchanged/);
  assert.deepEqual([await box("/var/lib/mosquitto").isChecked(), await box("/home/door-keys").isChecked()], [true, false]);
  await inspect(page, "plan");
  assert.equal(await ownerOf("mosquitto"), undefined);

  const closed = page;
  page = await closed.context().newPage();
  await closed.close();
  await page.goto(`https://${ALPHA}:7781/`);
  await see(page, "waits for an answer from ann");
  await inspect(page, "procedure-banner");
  await follow(page, "Open it");
  await press(page, "Continue");
  await givePassword();
  await see(region(page, "Steps"), /^[1-9] of \d done$/);
  await inspect(page, "steps");
  assert.match(await agreeToTheEnd("service"), /It has moved to beta and back/);
  assert.equal(await sh("beta", "mosquitto_sub -h 10.0.0.101 -t door -C 1 -W 20"), "open\n");
  assert.match(await sh("alpha", "clusterctl show config --history"), /\bann\b/);
});

await step("add a share", async () => {
  await beginJob("add/share");
  await page.getByLabel("Directory (required)").fill("/srv/office");
  await page.getByLabel("Who may write").fill("ofice");
  await page.getByLabel("Address for clients").fill("10.0.0.100");
  await page.getByLabel("Storage for the data").selectOption("copy");
  await press(page, "Show the plan");
  await givePassword();
  await see(page, "this node has no Unix group 'ofice'");
  await inspect(page, "share-refused");
  await follow(page, "Back to the form");
  assert.equal(await page.getByLabel("Directory (required)").inputValue(), "/srv/office");
  await page.getByLabel("Who may write").fill("office");
  await inspect(page, "wizard-share");
  await press(page, "Show the plan");
  await givePassword();
  assert.doesNotMatch(
    await agreeToTheEnd("share"),
    /^All ordinary Unix users .*\bann\b/m,
    "an administrator's account stays on its node",
  );
  await sh("beta", "smbclient //10.0.0.100/office -U dora%secret -c 'put /etc/hostname letter'");
});

await longStep("a cancelled share leaves no directory, also if its server needs no change", async () => {
  for (const parent of ["/srv/archive", "/srv/office/archive"]) {
    await beginJob("add/share");
    await page.getByLabel("Directory (required)").fill(`${parent}/scans`);
    await press(page, "Show the plan");
    await givePassword();
    await page
      .getByRole("main")
      .getByRole("button", { name: /^(Cancel|No)$/ })
      .click(SLOW);
    await see(page, "Not done");
    await sh("alpha", `! test -e ${parent}`);
  }
  await inspect(page, "share-cancelled");
});

await longStep("add a database", async () => {
  await beginJob("add/database");
  await page.getByRole("radio", { name: /^postgresql@/ }).check();
  await page.getByLabel("Address for clients").fill("10.0.0.102");
  await page.getByLabel("Group", { exact: true }).fill("orders");
  await inspect(page, "wizard-database");
  await press(page, "Show the plan");
  await givePassword();
  await agreeToTheEnd("database");
  await follow(page, "See the overview");
  await see(page, /Replica of \S+ on beta: up to date/);
  await see(page, /Data copied, .* free/);
  await inspect(page, "overview");
  assert.equal(await sh("beta", "cd /; runuser -u postgres -- psql -Atc 'select number from orders'"), "42\n");
});

await longStep("add a directory to a group", async () => {
  await beginJob("group/mosquitto");
  await follow(page, "Add a directory");
  await page.getByLabel("Directory (required)").fill("/srv/reports");
  await page.getByLabel("Storage for the data").selectOption("copy");
  await inspect(page, "wizard-directory");
  await press(page, "Show the plan");
  await givePassword();
  await agreeToTheEnd("directory");
});

await longStep("a risk that remains becomes a finding, which can be accepted", async () => {
  await sh("alpha", "mkdir /home/old-keys; echo key >/home/old-keys/back");
  await beginJob("add");
  await page.getByRole("radio", { name: /^mosquitto/ }).check();
  await press(page, "Show the plan");
  await givePassword();
  await page.getByRole("radio", { name: "Go on with this risk" }).check();
  await press(page, "Continue");
  await see(page, "Done, but risks remain");
  await inspect(page, "incomplete");
  await beginJob("group/mosquitto");
  await see(region(page, "Problems"), "/home/old-keys");
  await inspect(page, "finding");
  await press(page, "Accept this finding");
  await givePassword();
  await see(page.getByRole("dialog"), "its cause remains");
  await inspect(page, "accept-finding");
  await press(page.getByRole("dialog"), "Accept this finding");
  await see(page.getByRole("dialog"), /^Done$/);
  await press(page, "Close");
  await region(page, "Problems").getByText("/home/old-keys").first().waitFor({ state: "detached" });
});

await longStep("move a group, and see why it is where it is", async () => {
  await beginJob("group/mosquitto");
  await page.getByRole("button", { name: "Move to beta" }).click();
  await page.getByLabel("Reason").fill("a new switch");
  await press(page.getByRole("dialog"), "Move");
  await see(page.getByRole("dialog"), /^Done$/);
  await press(page, "Close");
  assert.equal(await sh("beta", "cat /srv/reports/last"), "March\n");
  await see(page.getByRole("region", { name: /^Why/ }), /ann.*a new switch/);
  await see(region(page, "Data"), /free/);
  assert.doesNotMatch(await page.getByRole("main").innerText(), /via uid/);
  await inspect(page, "group");
});

await longStep("change a policy", async () => {
  await beginJob("group/mosquitto");
  await press(page, "Change the policy");
  await page.getByLabel("Preferred node", { exact: true }).selectOption("beta");
  await page.getByLabel("Return to the preferred node").selectOption("Only at certain hours");
  await page.getByLabel("Most failovers").fill("many");
  await press(page, "Review the change");
  await see(page.getByRole("alert"), 'Most failovers: "many"');
  await inspect(page, "policy");
  await page.getByLabel("Most failovers").fill("5");
  await press(page, "Review the change");
  await givePassword();
  await see(page, "Most failovers: 5 instead of 2.");
  await inspect(page, "policy-review");
  await applyAndKeep();
  const written = /<group name="mosquitto".*/.exec(await sh("beta", "clusterctl show config"))[0];
  ['preferred="beta"', 'failback="22:00-04:00"', 'failover-limit="5"'].forEach((part) =>
    assert.ok(written.includes(part), written),
  );
});

await longStep("set up mail with a login, and test it from both nodes", async () => {
  await beginJob("alerts");
  await see(page, "The pair sends no alerts");
  await press(page, "Add mail");
  await page.getByLabel("Recipients").fill("ops@example.com");
  await page.getByLabel("Mail server").fill(`${await lab("mail_server")}:587`);
  await page.getByLabel("Account", { exact: true }).fill("pair");
  await page.getByLabel("Password of the account").fill("s3cret <&> word");
  await inspect(page, "alert");
  await press(page, "Review the change");
  await givePassword();
  await see(page, "gets: warnings and errors");
  await applyAndKeep(async () => {
    await press(page, "Send a test alert");
    await press(page.getByRole("dialog"), "Send a test alert");
    await see(page.getByRole("dialog"), /^Done$/);
    await inspect(page, "alert-test");
    await press(page, "Close");
  });
  await inspect(page, "alerts");
  const tests = (await lab("mails")).filter(([, text]) => /\bann\b/.test(text) && /test/i.test(text));
  assert.deepEqual(new Set(tests.map(([sender]) => sender)).size, 2);
  assert.doesNotMatch(await sh("alpha", "clusterctl show config; journalctl -q"), /s3cret|pass w/);
});

await longStep("set up a webhook, whose URL stays out of the configuration", async () => {
  await beginJob("alerts");
  await press(page, "Add a webhook");
  await page.getByLabel("URL").fill(`http://${await lab("mail_server")}:8080/t0ken?a=1&b=2`);
  await inspect(page, "webhook");
  await press(page, "Review the change");
  await givePassword();
  await applyAndKeep();
  await act("Send a test alert", "Send a test alert");
  assert.deepEqual(await lab("posted_paths"), ["/t0ken?a=1&b=2"]);
  assert.doesNotMatch(await sh("beta", "clusterctl show config; journalctl -q"), /t0ken/);
});

await longStep("resolve a file conflict", async () => {
  await sh("alpha", "echo '# changed on the standby' >>/etc/mosquitto/mosquitto.conf");
  await beginJob("group/mosquitto");
  await follow(region(page, "Copied files"), "/etc/mosquitto");
  await givePassword();
  await see(region(page, "Comparison"), "# changed on the standby");
  await inspect(page, "conflict");
  await press(page, "Keep the files of beta");
  const confirm = page.getByRole("button", { name: "Make these changes" });
  await givePasswordIfAsked(confirm);
  await confirm.click();
  await press(page, "Close");
  await see(region(page, "Comparison"), "The files are equal on both nodes.");
  await sh("alpha", "! grep standby /etc/mosquitto/mosquitto.conf");
  assert.doesNotMatch(await sh("alpha", "clusterctl events --since 1h; clusterctl files log /etc/mosquitto"), /uid 0/);
});

await longStep("drain a node, and bring it back", async () => {
  await beginJob("actions");
  await act("Pause (alpha)", "Pause");
  assert.deepEqual(new Set((await status()).groups.map(({ owner }) => owner)), new Set(["beta"]));
  await sh("alpha", "smbclient //10.0.0.100/office -U dora%secret -c 'get letter /tmp/letter'");
  await inspect(page, "drained");
  await visit("");
  await see(page, "Takes no groups while paused");
  await inspect(page, "overview-paused");
  await act("Resume (alpha)", "Resume");
  await until("the database's return", async () => (await ownerOf("orders")) === "alpha");
});

await longStep("update both nodes", async () => {
  await beginJob("actions");
  await press(page, "Update both nodes");
  await page.getByLabel("Reboot").selectOption("Never");
  await press(page.getByRole("dialog"), "Update both nodes");
  await givePassword();
  const update = region(page, "Update of both nodes");
  await update
    .getByText(/^(done|stopped|failed)$/)
    .first()
    .waitFor(SLOW);
  await inspect(page, "updated");
  await see(update, /by ann\b/);
  assert.match(await update.innerText(), /^Update of both nodes\s+done/);
});

await longStep("a job whose helper dies withdraws its question, and can be repeated", async () => {
  await beginJob("add");
  await page.getByRole("radio", { name: /^memcached/ }).check();
  await page.getByLabel("Address for clients").fill("10.0.0.103");
  await press(page, "Show the plan");
  await givePassword();
  await see(page, "Carry out this plan?");
  await sh("alpha", "systemctl kill -s KILL --kill-whom=main 'clusterd-administer@*'");
  await see(page, "helper ended without a result");
  await inspect(page, "helper-died");
  await press(page, "Run it again");
  await givePasswordIfAsked(page.getByRole("button", { name: "Continue" }));
});

await longStep("after a power cut of the console's node, the overview offers the interrupted job", async () => {
  await sh("alpha", "touch /run/hold-memcached");
  await press(page, "Continue");
  await region(page, "Steps").getByText("Restarting the application in the cluster").waitFor(SLOW);
  await until("the unit's stop", () => sh("alpha", "systemctl is-active memcached | grep deactivating || true"));
  await lab("power_cut", "alpha");
  await see(page, "the result is unknown");
  await inspect(page, "procedure-lost");

  await page.context().close();
  page = await logIn(BETA, "ann", passwordOf("ann"));
  await visit("group/mosquitto");
  await see(page.locator("button:not(.primary)"), "(down)");
  await inspect(page, "group-without-peer");
  await page.context().close();

  await lab("boot", "alpha");
  await until("the console on alpha", () => sh("alpha", "ss -Hltn sport = 7781"));
  await until("alpha's return", async () => (await status()).nodes?.every(({ state }) => state === "up"));
  page = await logIn(ALPHA, "ann", passwordOf("ann"));
  await see(page, "did not finish");
  await inspect(page, "interrupted");
  await page.getByRole("button", { name: /^Protect memcached/ }).click();
  await givePassword();
  await see(page, "must first be completed or undone");
  await inspect(page, "interrupted-question");
  await press(page, "Yes");
  await page.getByRole("status").getByText("the group memcached is on beta").waitFor(SLOW);
  await inspect(page, "refused-with-remedy");
  await act(/^Move memcached/, "Move");
  await page.reload();
  await press(page, "Run it again");
  await givePassword();
  await see(page, "Carry out this plan?");
  assert.match(await agreeToTheEnd("repeated"), /It has moved to beta and back/);
  await follow(page, "See the overview");
  await see(page, /Replica of \S+ on \w+: up to date/);
  await sh("alpha", "clusterctl move orders --to alpha");
});

await longStep("hand an application back, and lose the role", async () => {
  await beginJob("group/orders");
  await press(page, "Stop protecting it…");
  await givePassword();
  await agreeToTheEnd("hand-back");
  assert.equal(await sh("alpha", "cd /; runuser -u postgres -- psql -Atc 'select number from orders'"), "42\n");
  assert.match(await sh("alpha", "journalctl -q -u 'clusterd-administer@*'"), /ann requested as an administrator: remove orders/);
  await sh("beta", "clusterctl console --enable --revoke ann");
  await page.getByLabel("User name").waitFor();
  await sh("alpha", "! test -e /run/clusterd-administer.sock");
});

await finish();
