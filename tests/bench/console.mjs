// The browser's part of tests/bench/console. The browser and the nodes share one clock.
import { setTimeout as sleep } from "node:timers/promises";
import { browser, disconnect, lab, statusOf, WAIT_MS } from "../browser/lab.mjs";

const changes = Number(process.argv[2]);
const rows = [];

function spread(times) {
  const sorted = [...times].sort((a, b) => a - b).map(Math.round);
  return `median ${sorted[sorted.length >> 1]} ms, worst ${sorted.at(-1)} ms (${sorted.length} samples)`;
}

/** Runs in the page. `shown` resolves with the time after the frame in which the text has appeared. */
function installProbes() {
  window.longTasks = [];
  new PerformanceObserver((list) => window.longTasks.push(...list.getEntries().map((task) => task.duration))).observe({
    type: "longtask",
  });
  for (const type of ["click", "keydown"]) {
    addEventListener(type, (event) => (window.inputAt = performance.timeOrigin + event.timeStamp), true);
  }
  window.shown = (selector, pattern) =>
    new Promise((resolve) => {
      const observer = new MutationObserver(() => {
        if ([...document.querySelectorAll(selector)].some((element) => new RegExp(pattern).test(element.textContent))) {
          observer.disconnect();
          requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
        }
      });
      observer.observe(document, { subtree: true, childList: true, characterData: true });
    });
  window.firstPage = window.shown(".group-row", ".");
}

/** Returns the time at which the page showed the result of `cause`. */
async function timeShown(page, selector, pattern, cause) {
  await page.evaluate((wanted) => void (window.pending = window.shown(...wanted)), [selector, pattern]);
  await cause();
  return page.evaluate(
    (limit) => Promise.race([window.pending, new Promise((_, reject) => setTimeout(reject, limit, "It was never shown."))]),
    WAIT_MS,
  );
}

async function measureFirstPage(page) {
  await page.goto(await lab("console_url"));
  const { ms, bytes } = await page.evaluate(async () => {
    const shownAt = await window.firstPage;
    const files = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    const assets = files.filter(({ name }) => !name.includes("/console/"));
    return { ms: shownAt - performance.timeOrigin, bytes: assets.reduce((sum, file) => sum + file.transferSize, 0) };
  });
  rows.push(["First page: HTML, scripts and styles as transferred", `${(bytes / 1000).toFixed(1)} kB`]);
  rows.push(["From opening the URL until the groups are shown", `${Math.round(ms)} ms`]);
}

/** The clock starts when the daemon records the new state of the group's last resource. */
async function measureChanges(page) {
  const times = [];
  for (let change = 0; change < changes; change += 1) {
    const state = change % 2 ? "online" : "offline";
    // The pause keeps the changes from falling into step with a timer of the server.
    await sleep(Math.random() * 200);
    const shownAt = await timeShown(page, ".group-row", `^web .*server${state}`, () => lab("ctl", "alpha", state, "web"));
    const { resources } = (await statusOf("alpha")).groups.find((group) => group.name === "web");
    times.push(shownAt - Math.max(...resources.map((resource) => Date.parse(resource.since))));
  }
  rows.push(["From a change in the daemon until it is shown", spread(times)]);
}

async function measureInput(page) {
  const times = [];
  const time = async (selector, pattern, cause) => {
    times.push((await timeShown(page, selector, pattern, cause)) - (await page.evaluate(() => window.inputAt)));
  };
  const tab = (name) => () => page.getByRole("link", { name, exact: true }).click();
  for (let round = 0; round < 5; round += 1) {
    await time("h1", "^Actions", tab("Actions"));
    await time(".group-row", ".", tab("Overview"));
    if (await page.getByRole("searchbox").count()) {
      await page.getByRole("searchbox").fill("g99");
      await time(".card-head", "^On alpha0 groups", () => page.keyboard.press("7"));
    }
  }
  rows.push(["From a click or a key until the result is shown", spread(times)]);
}

async function measureMassMove(page, groups) {
  await page.reload();
  await page.evaluate(() => window.firstPage.then(() => (window.longTasks = [])));
  const all = `^On alpha${groups.toLocaleString("en")} groups`;
  await timeShown(page, ".card-head", all, () => lab("ctl", "alpha", "pause", "beta", "--drain"));
  const longest = Math.max(0, ...(await page.evaluate(() => window.longTasks)));
  rows.push(["Longest task of the page while half of the groups move", longest ? `${Math.round(longest)} ms` : "under 50 ms"]);
}

try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(WAIT_MS);
  await page.addInitScript(installProbes);
  const groups = (await statusOf("alpha")).groups.length;
  await measureFirstPage(page);
  await measureChanges(page);
  await measureInput(page);
  await measureMassMove(page, groups);
  console.log(
    `\n| With ${groups.toLocaleString("en")} groups | |\n|---|---|\n${rows.map((row) => `| ${row.join(" | ")} |`).join("\n")}`,
  );
} finally {
  await disconnect();
}
