// The store keeps the contract of express-session. express_store_test.py runs this against a node.

const assert = require("node:assert/strict");
const { test } = require("node:test");
const { promisify } = require("node:util");
const { Client } = require("slipstream-kv");
const { SlipstreamStore } = require("slipstream-kv/express");

const HOUR_MS = 3_600_000;
const { BLANK_ENDPOINT, ENDPOINT } = process.env;
const timeoutMs = 30_000;

/** Returns a function that calls a method of a new store, and gives a promise. */
function open(options, endpoints = ENDPOINT) {
  const store = new SlipstreamStore(endpoints, { timeoutMs, ...options });
  const ask = (method, ...parameters) => promisify(store[method]).call(store, ...parameters);
  return Object.assign(ask, { store });
}

function ending(inMs) {
  return { cookie: { expires: new Date(Date.now() + inMs) } };
}

test("clear goes past a node that may lack sessions, or fails", async () => {
  const prefix = "behind/";
  const ask = open({ prefix });
  await ask("set", "in", { cookie: {} });
  const atBlank = open({ prefix, timeoutMs: 3000 }, BLANK_ENDPOINT);
  await assert.rejects(atBlank("clear"), { reason: "NODE_STALE" });
  await open({ prefix }, [BLANK_ENDPOINT, ENDPOINT])("clear");
  assert.equal(await ask("get", "in"), null);
});

// The store's other keys begin with the last two as well.
for (const prefix of ["store/", "d", "k"]) {
  test(`the store lists, counts and clears live sessions with the prefix ${prefix}`, async () => {
    const db = new Client(ENDPOINT, { timeoutMs });
    await db.deletePrefix(prefix);
    const ask = open({ prefix });
    const session = { cookie: {}, user: "ada" };
    await ask("destroy", "out");
    for (const sid of ["in", "out", "over"]) await ask("set", sid, session);
    await ask("touch", "over", ending(-1));
    await ask("set", "ended", session);
    await db.transact(
      {},
      { [`${prefix}ended`]: "{}", [`deadline:${prefix}ended`]: "1 1" },
      { ttlMs: HOUR_MS },
    );
    await db.put(`keep-alive:${prefix}copy`, JSON.stringify(session), { ttlMs: HOUR_MS });
    assert.deepEqual([await ask("all"), await ask("length")], [{ in: session, copy: session }, 2]);
    await ask("clear");
    await ask("set", "in", session);
    assert.deepEqual([await ask("get", "in"), await ask("length")], [null, 0]);
    db.close();
  });
}

test("the cookie says how long a session lives, and touch makes none", async () => {
  const ask = open({});
  const db = new Client(ENDPOINT, { timeoutMs });
  const assertEnd = (end, inMs) => assert.ok(Math.abs(end - Date.now() - inMs) < timeoutMs);
  const deadline = async () => Number.parseInt((await db.get("deadline:session:s")).value, 10);
  await ask("set", "s", ending(2 * HOUR_MS));
  assertEnd(await deadline(), 2 * HOUR_MS);
  await ask("touch", "s", ending(3 * HOUR_MS));
  assertEnd((await db.get("keep-alive:session:s")).expiresAt, 3 * HOUR_MS);
  await ask("touch", "s", ending(HOUR_MS));
  assertEnd(await deadline(), HOUR_MS);
  assert.equal(await db.get("keep-alive:session:s"), null);
  await ask("touch", "absent", ending(HOUR_MS));
  assert.equal(await ask("get", "absent"), null);
  db.close();
});

test("a response that outlasts the lifetime ends no session and undoes no save", async (t) => {
  const ask = open({});
  const db = new Client(ENDPOINT, { timeoutMs });
  const cookie = { expires: new Date(Date.now() - HOUR_MS), originalMaxAge: HOUR_MS };
  const keepAlive = (cart, ttlMs) =>
    db.put("keep-alive:session:long", JSON.stringify({ cookie, cart }), { ttlMs });
  await keepAlive("tea", HOUR_MS / 2);
  const data = await ask("get", "long");
  await keepAlive("cake", HOUR_MS / 2);
  const later = Date.now() + 60_000;
  t.mock.method(Date, "now", () => later);
  await ask("touch", "long", data);
  assert.equal((await ask("get", "long")).cart, "cake");
  db.close();
});

test("a session that is too large is refused, and stays as it was", async () => {
  const ask = open({});
  await ask("set", "large", { cookie: {}, cart: "tea" });
  const large = { cookie: {}, cart: "x".repeat(1 << 20) };
  await assert.rejects(ask("set", "large", large), { reason: "VALUE_SIZE" });
  assert.equal((await ask("get", "large")).cart, "tea");
});

test("a store that is closed says so", async () => {
  const ask = open({});
  ask.store.close();
  await assert.rejects(ask("get", "s"), { reason: "CLOSED" });
});

test("each option works at the ends of its range", async () => {
  const ends = [{ maxAgeMs: Infinity }, { prefix: "p".repeat(4000) }, { timeoutMs: 2 ** 31 - 1 }];
  for (const [index, options] of [...ends, { level: "all" }].entries()) {
    const ask = open(options);
    const sid = `${index}`.repeat(32);
    await ask("set", sid, { cookie: {} });
    assert.deepEqual(await ask("get", sid), { cookie: {} });
    await ask("destroy", sid);
    assert.equal(await ask("get", sid), null);
  }
});

test("a wrong option is refused at once and named", () => {
  const wrong = {
    level: ["serial", "two"],
    maxAgeMs: [0, Number.NaN, "1000"],
    prefix: ["", "log", "p".repeat(4001), null],
    timeoutMs: [0, 2 ** 31],
  };
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values) assert.throws(() => open({ [name]: value }), new RegExp(name));
  }
});
