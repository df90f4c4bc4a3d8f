// Builds the page into one file, which is committed so that building the daemon needs no npm.
import { readFileSync } from "node:fs";
import { defineConfig, type Plugin } from "vite";
import { viteSingleFile } from "vite-plugin-singlefile";
import manifest from "./package.json" with { type: "json" };

/** Appends the licences of the libraries in the page, as these ask for. */
function licences(): Plugin {
  const texts = Object.keys(manifest.dependencies).map(
    (name) => `${name}\n\n${readFileSync(`node_modules/${name}/LICENSE`, "utf8").trim()}\n`,
  );
  return {
    name: "licences",
    transformIndexHtml: (html) => `${html}<!--\n${texts.join("\n")}-->\n`,
  };
}

export default defineConfig({
  plugins: [viteSingleFile(), licences()],
  build: { outDir: "built", target: "es2022", modulePreload: false },
});
