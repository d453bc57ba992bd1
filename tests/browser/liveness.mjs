// The page never looks live when it is not. console.test.mjs runs these steps, while alpha is up and the group web is online.
import assert from "node:assert/strict";
import { lab, statusOf, until } from "./lab.mjs";
import { follow, inspect, open, press, region, see, step } from "./pages.mjs";
import { mismatches } from "./replies.mjs";

const BROKEN = "cannot be shown, because of an error in the console";
let page;

async function seeNotLive(label) {
  await see(page.getByRole("banner"), label);
  assert.equal(await page.getByText("Live from").count(), 0);
  await until("the title to say so", async () => /^lab: (partly )?stale/.test(await page.title()));
}

async function recover() {
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await see(page, "Live from alpha");
  assert.equal(await page.getByText(BROKEN).count(), 0);
}

async function brokenCard() {
  page = await open(await lab("console_url"), { sabotaged: true });
  await see(page, "Live from alpha");
  await page.clock.install();
  await page.reload();
  await page.route("**/console/why?*", (route) => route.fulfill({ json: { answer: null } }));
  await follow(page, "web");
  await see(page, BROKEN);
  await seeNotLive("Partly stale");
  await lab("ctl", "alpha", "maintenance", "on", "web");
  await see(page, "The group is in maintenance");
  await lab("ctl", "alpha", "maintenance", "off", "web");
  await page.getByText("The group is in maintenance").waitFor({ state: "detached" });
  await see(page, BROKEN);
  await inspect(page, "broken-card");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.clock.fastForward(10_000);
  await see(region(page, "Why it is in this state"), "online on");
  await recover();
}

async function failedReload() {
  const card = region(page, "Dependencies");
  await see(card, "web-ip");
  await page.route("**/console/groups/web", (route) => route.fulfill({ status: 503, json: { error: "the server is busy" } }));
  await see(card, "This is stale data from");
  await see(page, /not current.*The server is busy/);
  await seeNotLive("Partly stale");
  await inspect(page, "stale-card");
  await recover();

  await new Promise((arrived) => page.route("**/console/groups/web", arrived));
  await page.clock.fastForward(10_000);
  await see(page, "response is overdue");
  await see(card, "This is stale data from");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await follow(page, "Overview");
  await recover();
}

async function brokenPage() {
  const status = await statusOf("alpha");
  status.diagnosis.headline = null;
  await page.route("**/console/stream", (route) => route.fulfill({ body: `event: status\ndata: ${JSON.stringify(status)}\n\n` }));
  await page.reload();
  await see(page, `The page ${BROKEN}`);
  assert.doesNotMatch(await page.locator("body").innerText(), /Live|online/);
  assert.equal(await page.title(), "clusterd");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  // The page also tries again by itself, which removes the button.
  await Promise.any([press(page, "Try again"), see(page, "Live from alpha")]);
  await recover();
}

async function hungDaemon() {
  await lab("freeze_daemon", "alpha");
  await see(page.getByRole("alert"), /clusterd on alpha does not respond.*stale data/);
  await seeNotLive("Stale");
  await lab("thaw_daemon", "alpha");
  await lab("settle");
  await recover();
  await page.context().close();
}

function wrongReplies() {
  const served = (queues) => ({ type: 'NodeReplies["console/served"]', text: `{"queues":${queues},"disks":null,"more":1}` });
  const found = mismatches([served("[]"), served("7"), { type: 'GetReplies["v1/failovers"]', text: '{"failovers":null}' }]);
  assert.equal(found.length, 2, found.join("\n"));
  assert.match(found.join("\n"), /served"\] queues: .*\n.*failovers: Type 'null'/);
}

export async function livenessSteps() {
  await step("a card with an error says so and returns by itself, and the other cards keep following the cluster", brokenCard);
  await step("a card whose reload fails or hangs is marked as stale", failedReload);
  await step("an error outside the cards leaves no state on the screen", brokenPage);
  await step("a daemon that hangs makes the page stale, although the console's server responds", hungDaemon);
  await step("the check of the replies finds a wrong type, and allows a new member", wrongReplies);
}
