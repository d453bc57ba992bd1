// Opens the console, and checks the rules that hold for every screen.
import assert from "node:assert/strict";
import path from "node:path";
import { test } from "node:test";
import { browser, disconnect, lab, load, WAIT_MS } from "./lab.mjs";
import { mismatches, recordedReplies, recordReplies } from "./replies.mjs";

const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 375, height: 740 };
const pictures = process.argv[2];

/** Errors in the page's scripts, violations of the content security policy, and requests to other hosts. */
const complaints = [];
let failed = false;

/** A test that is skipped after a failure, because the pair is then in an unknown state. */
export function step(name, body) {
  return test(name, async (context) => {
    if (failed) {
      return context.skip("an earlier test failed");
    }
    try {
      await body();
      assert.deepEqual(complaints, []);
    } catch (error) {
      failed = true;
      const last = browser.contexts().at(-1)?.pages()[0];
      console.log(await last?.locator("body").ariaSnapshot(), complaints);
      if (process.env.LAB_LOGS) {
        await last?.screenshot({ path: path.join(process.env.LAB_LOGS, "failure.png"), fullPage: true });
      }
      throw error;
    }
  });
}

/** Every script ends with it. */
export async function finish() {
  await disconnect();
  await test("every reply of the server fits the page's types", (context) => {
    const replies = recordedReplies();
    const types = new Set(replies.map(({ type }) => type));
    context.diagnostic(`${replies.length} different replies, of ${[...types].sort().join(" ")}`);
    assert.ok(types.has('StreamEvents["status"]') && types.has('PostReplies["login"]'), "the replies were not recorded");
    assert.deepEqual(mismatches(replies), []);
  });
}

/** With `sabotaged`, the test falsifies replies on purpose, so neither they nor the errors of the page's scripts count. */
export async function open(url, { sabotaged, ...options } = {}) {
  const context = await browser.newContext({ viewport: DESKTOP, reducedMotion: "reduce", ...options });
  context.setDefaultTimeout(WAIT_MS);
  if (!sabotaged) {
    await recordReplies(context);
    context.on("weberror", (event) => complaints.push(event.error().stack));
  }
  const page = await context.newPage();
  page.on("console", (message) => /Content Security Policy|Trusted/.test(message.text()) && complaints.push(message.text()));
  page.on("request", (request) => {
    if (!/^(blob:|data:|http:\/\/127\.0\.0\.1:|https?:\/\/10\.(77\.0\.|0\.0\.1)[12]:)/.test(request.url())) {
      complaints.push(`The page requested ${request.url()}.`);
    }
  });
  await page.goto(url);
  return page;
}

/** Logs in with a new token of 'clusterctl console'. */
export async function openConsole(...options) {
  const page = await open(await lab("console_url", ...options));
  await see(page, "Live from alpha");
  return page;
}

/** Logs in to a permanent console. */
export async function logIn(address, user, password) {
  const page = await open(`https://${address}:7781/`, { ignoreHTTPSErrors: true });
  await see(page, /^\s*Cluster \w+/);
  await page.getByLabel("User name").fill(user);
  await page.getByLabel("Password").fill(password);
  await inspect(page, "login-password");
  await press(page, "Log in");
  await see(page, "Live from");
  return page;
}

/** Sends a request that the page does not offer to this user. */
export function statusOfPost(page, path, body, password = "") {
  const post = async (request) => {
    const headers = {
      Authorization: `Bearer ${localStorage.getItem("clusterd-session")}`,
      "Content-Type": "application/json",
      "Clusterd-Password": encodeURIComponent(request.password),
    };
    return (await fetch(`console/${request.path}`, { method: "POST", headers, body: JSON.stringify(request.body) })).status;
  };
  return page.evaluate(post, { path, body, password });
}

export function see(scope, text) {
  return scope.getByText(text).filter({ visible: true }).first().waitFor();
}

export function press(scope, name) {
  return scope.getByRole("button", { name, exact: true }).click();
}

/** Opens the menu of a resource on its group's page. */
export async function openActions(page, resource) {
  const menu = page.locator("details.actions").filter({ hasText: `Actions (${resource})` });
  if ((await menu.getAttribute("open")) === null) {
    await menu.locator("summary").click();
  }
}

export function follow(scope, name) {
  return scope.getByRole("link", { name, exact: true }).click();
}

export function region(page, name) {
  return page.getByRole("region", { name, exact: true });
}

async function accessibilityFindings(page, options) {
  if (!(await page.evaluate(() => "axe" in window))) {
    await page.evaluate(load("axe-core").source);
  }
  const run = async (settings) => (await window.axe.run({ resultTypes: ["violations"], ...settings })).violations;
  return (await page.evaluate(run, options))
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
}

function widerThanWindow() {
  const parts = [document.documentElement, ...document.querySelectorAll("dialog")];
  return parts.some((part) => part.scrollWidth > part.clientWidth);
}

/** Checks the screen with axe-core in light and in dark, and checks that it fits a phone. */
export async function inspect(page, name) {
  const picture = async (look) => {
    if (pictures) {
      const fullPage = (await page.getByRole("dialog").count()) === 0;
      // A bar that sticks to the window's edge would cover the middle of a long picture.
      const placeBars = (position) => document.querySelectorAll(".decision").forEach((bar) => (bar.style.position = position));
      await page.evaluate(placeBars, "static");
      await page.screenshot({ path: path.join(pictures, `${name}-${look}.png`), fullPage });
      await page.evaluate(placeBars, "");
    }
  };
  await page.locator(".loading").first().waitFor({ state: "detached" });
  await picture("light");
  if (process.env.SHORT) {
    return;
  }
  assert.deepEqual(await accessibilityFindings(page, {}), [], `${name}, light`);
  await page.emulateMedia({ colorScheme: "dark" });
  await picture("dark");
  // The dark page differs only in its colours.
  assert.deepEqual(await accessibilityFindings(page, { runOnly: ["color-contrast", "link-in-text-block"] }), [], `${name}, dark`);
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize(PHONE);
  await picture("phone");
  assert.equal(await page.evaluate(widerThanWindow), false, `${name} is too wide for a phone`);
  await page.setViewportSize(DESKTOP);
}
