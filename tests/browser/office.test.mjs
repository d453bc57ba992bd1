// The page of a file and print server, after a fault was cured. tests/system/scenarios/classic/office.py starts it.
import assert from "node:assert/strict";
import { finish, inspect, openActions, openConsole, region, see, step } from "./pages.mjs";

const page = await openConsole();

await step("the group's page lists what it serves, and fits a laptop", async () => {
  await page.evaluate(() => (location.hash = "#/group/notes"));
  await page.setViewportSize({ width: 1366, height: 768 });
  const served = region(page, "Shares, queues and disks");
  for (const text of ["SMB, /srv/office/docs", "toner change, 2 waiting jobs", /MiB free/]) {
    await see(served, text);
  }
  const graph = page.getByRole("group", { name: "Dependency graph" });
  await see(graph, "address");
  assert.ok(await graph.evaluate((box) => box.scrollWidth <= box.clientWidth), "the graph is cut off");
  const resources = region(page, "Resources");
  assert.equal(await resources.getByRole("button").count(), 0);
  assert.equal(
    await resources
      .getByText(/failed|answered nobody/)
      .filter({ visible: true })
      .count(),
    0,
  );
  await openActions(page, "docs");
  await resources.getByRole("button", { name: "Take offline (docs)" }).waitFor();
  await inspect(page, "file-server");
});

await finish();
