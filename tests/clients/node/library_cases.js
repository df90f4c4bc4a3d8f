// What the library does in the habits of JavaScript. library_test.py runs this against one node.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const net = require("node:net");
const os = require("node:os");
const { pipeline, Readable } = require("node:stream");
const { after, test } = require("node:test");
const { Client, LockLostError, SlipstreamError } = require("slipstream-kv");

const HOUR_MS = 3_600_000;
const { ENDPOINT } = process.env;
const timeoutMs = 30_000;
const db = new Client(ENDPOINT, { timeoutMs });
after(() => db.close());

async function keysOf(prefix) {
  const keys = [];
  for await (const { key } of db.scan({ prefix })) keys.push(key.toString());
  return keys;
}

test("any bytes are keys and values, as they were when the call began", async () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, index) => 255 - index);
  const copy = Buffer.from(bytes);
  const put = db.put(bytes, bytes);
  bytes.fill(0);
  await put;
  assert.deepEqual((await db.get(copy)).value, copy);
});

test("pairs come from an object, a Map, and an asynchronous generator", async () => {
  async function* pairs() {
    yield ["pairs/c", ""];
  }
  for (const source of [{ "pairs/a": "" }, new Map([["pairs/b", ""]]), pairs()]) {
    assert.equal(await db.putMany(source), 1);
  }
  assert.deepEqual(await keysOf("pairs/"), ["pairs/a", "pairs/b", "pairs/c"]);
});

test("a time to live of null is none, and one of another type is named", async () => {
  await db.put("null/ttl", "v", { ttlMs: null });
  assert.equal((await db.get("null/ttl")).expiresAt, null);
  await assert.rejects(async () => db.put("null/ttl", "v", { ttlMs: "5000" }), /is a string/);
});

test("a wrong argument is refused, and not taken for something else", async () => {
  await db.put("wrong/kept", "1", { ttlMs: HOUR_MS });
  const before = await db.get("wrong/kept");
  for (const [type, call] of [
    [TypeError, () => db.put("wrong/a", 17)],
    [TypeError, () => db.put("wrong/a", [1, 2])],
    [TypeError, () => db.putMany({ "wrong/kept": null })],
    [TypeError, () => db.putMany(["wrong/a", "value"])],
    [TypeError, () => db.transact({}, { "wrong/kept": undefined })],
    [TypeError, () => db.compareAndSet("wrong/a", undefined, "")],
    [TypeError, () => db.touch("wrong/kept")],
    [TypeError, () => db.scan("wrong/").next()],
    [TypeError, () => db.watch("wrong/")],
    [TypeError, () => db.watch({ key: "a", prefix: "b" })],
    [TypeError, () => new Client([])],
    [TypeError, () => new Client("http://n1:7400")],
    [RangeError, () => db.put("wrong/a", "", { ttlMs: Number.NaN })],
    [RangeError, () => db.put("wrong/a", "", { timeoutMs: Infinity })],
    [RangeError, () => db.incr("wrong/kept", { by: 2n ** 63n })],
    [RangeError, () => db.incr("wrong/kept", { by: 0.5 })],
    [TypeError, () => db.transact(Promise.resolve({ "wrong/kept": null }), { "wrong/a": "" })],
    [TypeError, () => db.putMany(Promise.resolve({ "wrong/a": "" }))],
    [TypeError, () => db.transact({}, ["ab"])],
    [RangeError, () => db.lock("wrong/a", { waitMs: -1 })],
  ]) {
    await assert.rejects(async () => call(), type, String(call));
  }
  assert.deepEqual(await keysOf("wrong/"), ["wrong/kept"]);
  assert.deepEqual(await db.get("wrong/kept"), before);
});

/** For each method, its arguments before the options. */
const ARGUMENTS = {
  compareAndSet: ["options/a", null, null],
  delete: ["options/a"],
  deletePrefix: ["options/"],
  get: ["options/a"],
  getMany: [["options/a"]],
  incr: ["options/n"],
  lock: ["options/lock"],
  put: ["options/a", ""],
  putMany: [{ "options/a": "" }],
  scan: [],
  touch: ["options/a", null],
  transact: [{}, { "options/a": "" }],
  watch: [],
  withLock: ["options/lock", () => {}],
};

/** Calls a method or a constructor by its name, and ends what that has begun. */
async function callWith(name, ...options) {
  const type = { Client, ...require("slipstream-kv/express") }[name];
  if (type) return new type(ENDPOINT, ...options).close();
  const result = await db[name](...ARGUMENTS[name], ...options);
  await (result?.release ?? result?.close ?? result?.next)?.call(result);
}

test("each call warns once of an option or an argument that it does not know", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  const warningsOf = async (...call) => {
    const before = mock.calls.length;
    await callWith(...call);
    await callWith(...call);
    return mock.calls.slice(before).map(({ arguments: [message] }) => message.split(":")[0]);
  };
  const methods = Object.getOwnPropertyNames(Client.prototype).filter(
    (name) => !["constructor", "close"].includes(name),
  );
  for (const name of [...methods, "Client", "SlipstreamStore"]) {
    assert.deepEqual(await warningsOf(name, { unset: undefined }, undefined), []);
    assert.deepEqual(await warningsOf(name, { [`of_${name}`]: 1 }), [
      `${name} ignores the option of_${name}`,
    ]);
    assert.deepEqual(await warningsOf(name, {}, 60), [
      `${name} ignores the arguments behind its options`,
    ]);
  }
  assert.deepEqual(await warningsOf("get", { ttlMs: 1 }), ["get ignores the option ttlMs"]);
  assert.deepEqual(await warningsOf("Client", { ttlMs: 1 }), ["Client ignores the option ttlMs"]);
  assert.deepEqual(await warningsOf("Client", { sessionToken: "s1" }), [
    "sessionToken is true or false",
  ]);
  await db.transact({}, [["options/a", "", 1000]]);
  assert.match(mock.calls.at(-1).arguments[0], /^a pair has a key and a value/);
  assert.deepEqual(await warningsOf("incr", 5), ["incr ignores an argument"]);
  assert.deepEqual(await warningsOf("put", new Date()), ["put ignores an argument"]);
});

test("text that has no UTF-8 is stored with a warning", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  const whole = "text/\u{1f600}";
  await db.put(whole, whole);
  assert.equal(mock.calls.length, 0);
  await db.put(whole.slice(0, -1), "");
  assert.match(mock.calls[0].arguments[0], /lone surrogate/);
  assert.deepEqual(await keysOf("text/"), ["text/\ufffd", whole]);
});

test("another library's name for an option is refused, and the right one named", async () => {
  await db.deletePrefix("options/");
  for (const [call, name, right] of [
    ["put", "ttl", "ttlMs"],
    ["put", "TTL", "ttlMs"],
    ["get", "timeout", "timeoutMs"],
    ["incr", "must_exist", "mustExist"],
    ["scan", "keys_only", "keysOnly"],
    ["withLock", "wait", "waitMs"],
    ["Client", "tls_dir", "tlsDir"],
    ["Client", "session_token", "sessionToken"],
    ["Client", "NoSessionToken", "sessionToken"],
    ["SlipstreamStore", "max_age", "maxAgeMs"],
    ["SlipstreamStore", "session_level", "level"],
  ]) {
    const message = new RegExp(`^${call} has no option ${name}: use ${right}`);
    await assert.rejects(callWith(call, { [name]: 1 }), { name: "TypeError", message });
  }
  assert.deepEqual(await keysOf("options/"), []);
});

test("an attempt to connect that gets no answer is made anew", { timeout: 50_000 }, async (t) => {
  const [host, port] = ENDPOINT.split(":");
  const sockets = [];
  // As a host that loses power just when it has accepted the first connection, and comes back.
  const relay = net.createServer((socket) => {
    if (sockets.push(socket) > 1) pipeline(socket, net.connect(port, host), socket, () => {});
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const client = new Client(`127.0.0.1:${relay.address().port}`, { timeoutMs: 2000 });
  t.after(() => {
    client.close();
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  let outcome = "UNREACHABLE";
  while (outcome === "UNREACHABLE") outcome = await client.get("a").catch(({ reason }) => reason);
  assert.equal(outcome, null);
});

test("an error of a watch comes from its loop, and from `ready`", async () => {
  const watch = db.watch({ token: "nonsense" });
  await assert.rejects(async () => {
    for await (const event of watch) assert.fail(event);
  }, SlipstreamError);
  await assert.rejects(watch.ready, { reason: "MESSAGE_INVALID" });
});

test("a signal ends the wait for a lock, and a late grant is given back", async () => {
  const watch = db.watch({ key: "aborted" });
  await watch.ready;
  const aborting = new AbortController();
  const locking = db.lock("aborted", { ttlMs: HOUR_MS, signal: aborting.signal });
  aborting.abort();
  await assert.rejects(locking, { name: "AbortError" });
  for await (const { deleted } of watch) if (deleted) break;
});

// A call that stayed open would keep this program from ending.
test("a signal ends a scan and a watch, however far they are", { timeout: 50_000 }, async () => {
  for (const hasBegun of [false, true]) {
    await db.putMany({ "signal/a": "", "signal/b": "" });
    const aborting = new AbortController();
    const options = { prefix: "signal/", signal: aborting.signal };
    const [scan, watch] = [db.scan(options), db.watch(options)];
    if (hasBegun) await Promise.all([scan.next(), watch.ready]);
    const event = watch[Symbol.asyncIterator]().next();
    const item = hasBegun ? undefined : scan.next();
    aborting.abort();
    await assert.rejects(item ?? scan.next(), { name: "AbortError" });
    assert.equal((await event).done, true);
  }
});

test("a stream that is destroyed closes its watch at once", { timeout: 50_000 }, async () => {
  const watch = db.watch({ key: "quiet" });
  const stream = Readable.from(watch).resume();
  await watch.ready;
  await once(stream.destroy(), "close");
});

test("withLock gives the result or the error of its work, and frees the lock", async () => {
  assert.equal(await db.withLock("job", (lock) => lock.held), true);
  const failing = db.withLock("job", () => assert.fail("of the work"), { waitMs: 0 });
  await assert.rejects(failing, /of the work/);
  assert.equal(await db.get("job"), null);
});

test("withLock rejects if the lock was lost during its work", async () => {
  const other = new Client(ENDPOINT, { timeoutMs });
  const work = (lock) => Promise.all([once(lock.lost, "abort"), other.close()]);
  await assert.rejects(other.withLock("lost", work), LockLostError);
});

test("a lock counts the time for which the machine was suspended", {
  timeout: 50_000,
}, async (t) => {
  const options = { ttlMs: HOUR_MS };
  const [asked, awaited] = [await db.lock("asked", options), await db.lock("awaited", options)];
  // A suspend moves these two clocks, but neither performance.now() nor any timer.
  const [{ uptime }, { now }] = [os, Date];
  t.mock.method(os, "uptime", () => uptime() + HOUR_MS / 1000);
  t.mock.method(Date, "now", () => now() + HOUR_MS);
  assert.equal(asked.held, false);
  await once(awaited.lost, "abort");
});
