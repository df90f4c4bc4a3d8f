// What bundlers take for "slipstream-kv".

import { takeRequireBack } from "./lend_require.mjs";

export * from "../dist/index.js";
export { default } from "../dist/index.js";

takeRequireBack();
