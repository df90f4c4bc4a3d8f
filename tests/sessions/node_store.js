// node_store.js ENDPOINTS OPTIONS: a store as case_runner.py needs it, by lines of JSON.

const path = require("node:path");
const readline = require("node:readline");
// The package does not export this module.
const { Sessions } = require(path.join(require.resolve("slipstream-kv"), "../sessions.js"));

const HOUR_MS = 3_600_000;

async function serve(sessions, method, id, first, hours = Infinity) {
  const session = await sessions.load(id);
  // JSON has no number for Infinity.
  if (method === "read")
    return session && [session.value, `${(session.end - Date.now()) / HOUR_MS}`];
  if (method === "save") await sessions.save(id, first, hours * HOUR_MS, session ?? undefined);
  if (method === "expire" && session) await sessions.keepAlive(session, first * HOUR_MS);
  if (method === "log_out") await sessions.logOut(id);
  return null;
}

async function main() {
  const { timeout, ...options } = JSON.parse(process.argv[3]);
  const sessions = new Sessions(process.argv[2], { timeoutMs: timeout * 1000, ...options });
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await serve(sessions, ...JSON.parse(line))));
  }
}

main();
