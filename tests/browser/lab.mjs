// The browser, and the connection to the pair that pair.py has started.
import { createRequire } from "node:module";
import net from "node:net";
import readline from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** Loads a package from the console's node_modules. */
export const load = createRequire(new URL("../../clusterd/console/package.json", import.meta.url));
export const WAIT_MS = 90_000;

const channel = new net.Socket({ fd: Number(process.env.LAB_FD) });
const waiting = [];
readline.createInterface({ input: channel }).on("line", (line) => {
  const { value, error } = JSON.parse(line);
  const { resolve, reject } = waiting.shift();
  return error ? reject(new Error(error)) : resolve(value);
});

/** Calls a method of the class Pair in pair.py. */
export function lab(method, ...values) {
  channel.write(`${JSON.stringify([method, ...values])}\n`);
  return new Promise((resolve, reject) => waiting.push({ resolve, reject }));
}

export async function statusOf(node) {
  return JSON.parse(await lab("ctl", node, "--json", "status"));
}

export async function until(what, condition) {
  const deadline = Date.now() + WAIT_MS;
  while (!(await condition())) {
    if (Date.now() > deadline) {
      throw new Error(`Waited ${WAIT_MS} ms for ${what}.`);
    }
    await sleep(100);
  }
}

export const browser = await load("playwright-core").chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ["--disable-gpu", "--disable-quic"],
  timeout: 2 * WAIT_MS,
});

export async function disconnect() {
  await browser.close();
  channel.destroy();
}
