// Builds the console's page: node build.mjs OUTPUT-DIRECTORY. Earlier assets in that directory are removed.
import { createHash } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import zlib from "node:zlib";
import { build } from "esbuild";

const FIRST_PAGE_LIMIT = 300_000;
const ALLOWED_LICENCES = new Set(["MIT", "ISC", "BSD-2-Clause", "BSD-3-Clause", "Apache-2.0"]);
const here = path.dirname(fileURLToPath(import.meta.url));

function bundle() {
  return build({
    absWorkingDir: here,
    entryPoints: { console: "src/main.tsx", style: "src/styles/all.css" },
    entryNames: "[name]-[hash]",
    outdir: "assets",
    bundle: true,
    splitting: true,
    minify: true,
    format: "esm",
    target: ["chrome123", "firefox120", "safari17.5"],
    legalComments: "none",
    metafile: true,
    write: false,
  });
}

// Returns the licence of every package that has code in the bundle.
function notices(metafile) {
  const folders = Object.keys(metafile.inputs).flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  const sections = [...new Set(folders)].sort().map((name) => {
    const folder = path.resolve(here, name);
    const about = JSON.parse(fs.readFileSync(path.join(folder, "package.json"), "utf8"));
    const licence = fs.readdirSync(folder).find((file) => /^licen[cs]e/i.test(file));
    if (!ALLOWED_LICENCES.has(about.license) || !licence) {
      throw new Error(`${about.name} has no licence file, or its licence (${about.license}) is not in ALLOWED_LICENCES.`);
    }
    return `${about.name} ${about.version} (${about.license})\n\n${fs.readFileSync(path.join(folder, licence), "utf8").trim()}\n`;
  });
  return ["clusterd's web console contains the following software.\n", ...sections].join(`\n${"-".repeat(78)}\n`);
}

// Returns the file and every file that it imports statically.
function withImports(metafile, file) {
  const imports = metafile.outputs[file].imports.filter((each) => each.kind === "import-statement");
  return [...new Set([file, ...imports.flatMap((each) => withImports(metafile, each.path))])];
}

// Returns a map from file name to contents.
async function makeFiles() {
  const { metafile, outputFiles } = await bundle();
  const files = new Map(outputFiles.map((file) => [path.relative(here, file.path), file.contents]));
  const outputOf = (source) => Object.keys(metafile.outputs).find((name) => metafile.outputs[name].entryPoint === source);
  const scripts = withImports(metafile, outputOf("src/main.tsx"));
  const style = outputOf("src/styles/all.css");
  const iconText = fs.readFileSync(path.join(here, "src/icon.svg"));
  const icon = `assets/icon-${createHash("sha256").update(iconText).digest("hex").slice(0, 8)}.svg`;
  const links = [
    `<link rel="icon" href="${icon}" />`,
    `<link rel="stylesheet" href="${style}" />`,
    `<script type="module" src="${scripts[0]}"></script>`,
    ...scripts.slice(1).map((script) => `<link rel="modulepreload" href="${script}" />`),
  ];
  const page = fs.readFileSync(path.join(here, "src/index.html"), "utf8").replace("<!-- assets -->", links.join("\n    "));
  files.set(icon, iconText).set("index.html", page).set("NOTICES.txt", notices(metafile));
  const size = ["index.html", icon, style, ...scripts].reduce((sum, name) => sum + zlib.gzipSync(files.get(name)).length, 0);
  if (size > FIRST_PAGE_LIMIT) {
    throw new Error(`The first page has ${size} bytes compressed, but the limit is ${FIRST_PAGE_LIMIT}. Load more on demand.`);
  }
  return files;
}

function writeFiles(files, output) {
  fs.rmSync(path.join(output, "assets"), { recursive: true, force: true });
  fs.mkdirSync(path.join(output, "assets"), { recursive: true });
  for (const [name, contents] of files) {
    fs.writeFileSync(path.join(output, name), contents);
    if (name.startsWith("assets/")) {
      fs.writeFileSync(path.join(output, `${name}.gz`), zlib.gzipSync(contents, { level: 9 }));
    }
  }
}

if (process.argv.length !== 3) {
  console.error("Usage: node build.mjs OUTPUT-DIRECTORY");
  process.exit(2);
}
writeFiles(await makeFiles(), path.resolve(process.argv[2]));
