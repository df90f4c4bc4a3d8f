// Builds the library when npm packs this folder, or installs it into a program. For a folder, npm
// makes only a link and leaves out the folder's own packages, so a fresh clone gets them here.
const { execFileSync } = require("node:child_process");
const { existsSync } = require("node:fs");

function npm(...parameters) {
  // The npm that runs this script hands down its own settings, such as --global or --prefix.
  const here = ["--global=false", `--prefix=${__dirname}`];
  execFileSync(process.execPath, [process.env.npm_execpath, ...parameters, ...here], {
    stdio: ["ignore", process.stderr, process.stderr],
  });
}

// An unpacked archive has no sources, and is built already.
if (!existsSync("src")) process.exit();
if (!existsSync("node_modules/typescript")) {
  npm("ci", "--include=dev", "--include=optional", "--ignore-scripts", "--no-audit", "--no-fund");
}
npm("run", "--silent", "build");
