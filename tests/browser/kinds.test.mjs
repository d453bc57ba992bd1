// The page of each kind of group, on its owner and on the standby, and through a power cut.
// tests/system/scenarios/console/kinds.py makes the groups, which all run on alpha, and names them in GROUPS.
import assert from "node:assert/strict";
import { lab } from "./lab.mjs";
import { finish, follow, inspect, logIn, openActions, press, region, see, step } from "./pages.mjs";

const SERVED = "Shares, queues and disks";
/** What the cards of each group must show. */
const CARDS = {
  smb: { [SERVED]: ["SMB, /srv/office"], Data: ["/srv/office"] },
  nfs: { [SERVED]: ["NFS, /srv/projects"], Data: ["/srv/projects"] },
  cups: { [SERVED]: ["plotter", "no waiting jobs"] },
  database: { "Replication of cache": ["primary", "asynchronous"] },
  container: { Resources: ["container"] },
  address: { Resources: ["ip-address", "10.0.0.105"] },
  mirror: { Data: ["/srv/mirrored", "Mirrored: no flushed write is lost"] },
};
const groups = process.env.GROUPS.split(" ");
const consoles = {};

async function visit(node, group, owner) {
  const page = consoles[node];
  await follow(page, "Overview");
  const asksOwner =
    SERVED in CARDS[group] && page.waitForResponse((reply) => reply.url().endsWith(`served/${owner}`) && reply.ok());
  await region(page, `On ${owner}`).getByRole("link", { name: group, exact: true }).click();
  await asksOwner;
  await page.getByRole("group", { name: "Dependency graph" }).waitFor();
  await see(region(page, "Why it is in this state"), new RegExp(`on ${owner}`));
  for (const [card, texts] of Object.entries(CARDS[group])) {
    for (const text of texts) {
      await see(region(page, card), text);
    }
  }
  await see(page, `Live from ${node}`);
  assert.deepEqual(await page.getByRole("alert").allInnerTexts(), []);
  return page;
}

async function readLog(page, group) {
  const { groups: all } = JSON.parse(await lab("sh", "alpha", "clusterctl --json status || true"));
  const resource = all.find(({ name }) => name === group).resources.at(-1).name;
  await openActions(page, resource);
  const reply = page.waitForResponse("**/requests/console/log/*");
  await region(page, "Resources").getByRole("button", { name: /^Log/ }).click();
  await reply;
  await press(page, "Close the dialog");
}

await step("both nodes' consoles are open", async () => {
  consoles.alpha = await logIn("10.0.0.11", "ann", "lab-password");
  consoles.beta = await logIn("10.0.0.12", "ann", "lab-password");
});

for (const group of groups) {
  await step(`the page of the group ${group} works on both nodes`, async () => {
    await visit("alpha", group, "alpha");
    const page = await visit("beta", group, "alpha");
    await inspect(page, `kind-${group}`);
    await readLog(page, group);
  });
}

await step("the other screens show these groups", async () => {
  const screens = { "node/alpha": "Events recorded by", "node/beta": "Standby for", files: "Files", history: "History" };
  for (const [route, text] of Object.entries(screens)) {
    await consoles.beta.evaluate((hash) => (location.hash = hash), `#/${route}`);
    await see(consoles.beta.getByRole("main"), text);
    await consoles.beta.locator(".loading").first().waitFor({ state: "detached" });
  }
});

await step("after a power cut, the owner's page is stale, and the standby's page follows the failover", async () => {
  const [dead, survivor] = [await visit("alpha", groups[0], "alpha"), await visit("beta", groups[0], "alpha")];
  await lab("power_cut", "alpha");
  await see(dead.getByRole("alert"), /The connection to alpha is lost.*stale data/);
  assert.equal(await dead.getByText("Live from").count(), 0);
  await dead.context().close();
  await see(survivor.locator(".spread").first(), /on beta/);
  for (const group of groups) {
    await inspect(await visit("beta", group, "beta"), `kind-${group}-alone`);
  }
});

await finish();
