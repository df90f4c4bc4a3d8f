// gRPC for Node.js is CommonJS, and loads the modules of Node.js with `require`. An ES module has
// no such function, and esbuild adds none to its bundles. So one is lent while the library loads.

// A bundle's banner may well declare `createRequire`, so that name is not imported.
import * as modulesOfNode from "node:module";

const lends = !("require" in globalThis);
// The path does not matter, as all but the modules of Node.js are in the bundle.
if (lends) globalThis.require = modulesOfNode.createRequire(process.execPath);

export function takeRequireBack() {
  if (lends) delete globalThis.require;
}
