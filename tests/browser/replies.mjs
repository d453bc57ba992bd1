// Records what the server sends to the page, and lets the TypeScript compiler check it against the page's types.
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { load } from "./lab.mjs";

const TABLES = fileURLToPath(new URL("../../clusterd/console/src/api/replies", import.meta.url));
/** Replies that differ only in their digits are kept once. */
const replies = new Map();

/** It runs in the browser, and copies each reply that the page fetches. */
function copyReplies() {
  const copyEvents = async (body) => {
    let rest = "";
    for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
      const events = (rest + chunk).split("\n\n");
      rest = events.pop();
      events.forEach((event) => window.recordReply("StreamEvents", .../^event: (.*)\ndata: (.*)/s.exec(event).slice(1)));
    }
  };
  const copyJson = async (route, method, response) => {
    const toNode = /^requests\/(.*)\//.exec(route)?.[1];
    const table = toNode ? "NodeReplies" : method === "POST" ? "PostReplies" : "GetReplies";
    await window.recordReply(table, toNode ?? route, await response.text());
  };
  const original = window.fetch;
  window.fetch = async (url, options) => {
    const response = await original(url, options);
    const route = url.replace(/^console\//, "");
    if (response.ok && (route === "stream" || response.headers.get("Content-Type")?.includes("json"))) {
      // A reply that breaks off is not checked.
      (route === "stream" ? copyEvents(response.clone().body) : copyJson(route, options.method, response.clone())).catch(() => {});
    }
    return response;
  };
}

export async function recordReplies(context) {
  await context.exposeFunction("recordReply", (table, key, text) => {
    const type = `${table}[${JSON.stringify(key)}]`;
    replies.set(`${type} ${text.replace(/\d+/g, "")}`, { type, text });
  });
  await context.addInitScript(copyReplies);
}

export function recordedReplies() {
  return [...replies.values()];
}

/**
 * Returns one message for each way in which a reply does not fit its type. A JSON text is also the TypeScript type of exactly
 * that value. Unlike an object literal, such a type may have members that the page does not know.
 */
export function mismatches(samples) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "replies-"));
  const lines = samples.map(
    ({ type, text }, index) => `const reply${index}: ${type} = null! as ${JSON.stringify(JSON.parse(text))};`,
  );
  const head = `import type { GetReplies, NodeReplies, PostReplies, StreamEvents } from ${JSON.stringify(TABLES)};`;
  fs.writeFileSync(path.join(folder, "replies.ts"), [head, ...lines].join("\n"));
  const options = ["--strict", "--noEmit", "--skipLibCheck", "--lib", "es5", "--pretty", "false", "replies.ts"];
  const compiler = spawnSync(process.execPath, [load.resolve("typescript/bin/tsc"), ...options], {
    cwd: folder,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  fs.rmSync(folder, { recursive: true });
  if (compiler.status === 0) {
    return [];
  }
  // The compiler explains a mismatch from the outside in, and quotes the whole reply on the way.
  const describe = (error) => {
    const sample = samples[/^replies\.ts\((\d+)/.exec(error)?.[1] - 2];
    const members = [...error.matchAll(/(?:Types of property|The types of) '(.*?)'/g)].map((match) => match[1]);
    return sample ? `${sample.type} ${members.join(".")}: ${error.trim().split("\n").at(-1).trim()}` : error;
  };
  return [...new Set((compiler.stdout + compiler.stderr).split(/\n(?=\S)/).map(describe))];
}
