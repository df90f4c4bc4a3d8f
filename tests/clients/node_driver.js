// Runs the Node.js library as scenario.py tells it to.

const { once } = require("node:events");
const { createInterface } = require("node:readline");
const { Client } = require("slipstream-kv");

const DURATIONS = ["timeout", "ttl", "wait"];

let db;
const watches = new Map();
const locks = new Map();
const incomplete = [];
const onIncomplete = ({ keysMissing, ...rest }) =>
  incomplete.push({ keys_missing: keysMissing, ...rest });

/** Returns the fields of a request under the names, and in the units, of the library. */
function optionsOf(fields) {
  const options = {};
  for (const [name, value] of Object.entries(fields)) {
    const camel = name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    if (DURATIONS.includes(name)) options[`${camel}Ms`] = value === null ? undefined : value * 1000;
    else options[camel] = value;
  }
  return options;
}

/** Returns what the library has returned, in the form of the protocol. */
function shown(result) {
  if (result === undefined || result === null) return null;
  if (typeof result === "bigint") return String(result);
  if (Array.isArray(result)) return result.map(shown);
  if (typeof result.hlc === "bigint") return `${result.hlc}:${result.actor}`;
  if (!Buffer.isBuffer(result.key)) return result;
  const { kind, key, value, version, expiresAt } = result;
  const expiry = expiresAt && expiresAt.getTime() / 1000;
  return { kind, key: `${key}`, value: `${value}`, version: shown(version), expires_at: expiry };
}

function expectation(given) {
  if (!given?.version) return given;
  const [hlc, actor] = given.version.split(":").map(BigInt);
  return { hlc, actor };
}

const OPERATIONS = {
  open({ endpoints, ...options }) {
    db?.close();
    db = new Client(endpoints, options);
  },
  close: () => db.close(),
  token: () => db.token,
  set_token({ token }) {
    db.token = token;
  },
  get: ({ key, ...options }) => db.get(key, options),
  get_many: ({ keys, ...options }) => db.getMany(keys, options),
  put: ({ key, value, ...options }) => db.put(key, value, options),
  delete: ({ key, ...options }) => db.delete(key, options),
  put_many: ({ pairs, ...options }) => db.putMany(pairs, options),
  delete_prefix: ({ prefix, ...options }) => db.deletePrefix(prefix, { ...options, onIncomplete }),
  incomplete: () => incomplete,
  transact({ expect, write, ...options }) {
    const pairs = Object.entries(expect).map(([key, given]) => [key, expectation(given)]);
    return db.transact(pairs, write, options);
  },
  compare_and_set: ({ key, expected, value, ...options }) =>
    db.compareAndSet(key, expectation(expected), value, options),
  incr: ({ key, by, ...options }) => db.incr(key, { by: by && BigInt(by), ...options }),
  touch: ({ key, ttlMs = null, ...options }) => db.touch(key, ttlMs, options),
  async scan(options) {
    const items = [];
    for await (const item of db.scan({ ...options, onIncomplete })) items.push(item);
    return items;
  },

  watch({ name, ...options }) {
    watches.set(name, db.watch({ ...options, onIncomplete }));
    return watches.get(name).ready;
  },
  watch_next: async ({ name }) => (await watches.get(name)[Symbol.asyncIterator]().next()).value,
  watch_token: ({ name }) => watches.get(name).token,
  watch_close: ({ name }) => watches.get(name).close(),

  async lock({ name, ...options }) {
    locks.set(name, await db.lock(name, options));
    return locks.get(name).fencingToken;
  },
  lock_held: ({ name }) => locks.get(name).held,
  async lock_lost({ name }) {
    const { lost } = locks.get(name);
    if (!lost.aborted) await once(lost, "abort");
  },
  unlock: ({ name }) => locks.get(name).release(),
};

async function run(line) {
  const { id, op, ...fields } = JSON.parse(line);
  try {
    console.log(JSON.stringify({ id, result: shown(await OPERATIONS[op](optionsOf(fields))) }));
  } catch ({ name, reason, code, message }) {
    const kind = name === "SlipstreamError" ? "Error" : name.replace(/Error$/, "");
    console.log(JSON.stringify({ id, error: { class: kind, reason, code, message } }));
  }
}

createInterface({ input: process.stdin }).on("line", run).on("close", process.exit);
