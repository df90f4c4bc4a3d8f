// count_node.js ioredis|node-redis: counts through that library, set up for Sentinel, and prints
// each number that it is given.
const { setTimeout: sleep } = require("node:timers/promises");

const library = process.argv[2];
const password = process.env.REDIS_PASSWORD;
const nodes = process.env.NODES.split(",").map((host) => ({ host, port: 6379 }));

function makeIoredis() {
  const Redis = require("ioredis");
  return new Redis({
    name: "shop",
    sentinels: nodes,
    password,
    sentinelPassword: password,
    tls: {},
    sentinelTLS: {},
    enableTLSForSentinelMode: true,
    failoverDetector: true,
    connectTimeout: 1000,
    sentinelCommandTimeout: 1000,
    socketTimeout: 2000,
  }).on("error", () => {});
}

function makeNodeRedis() {
  // With its own strategy it would dial a dead master until that is back.
  const socket = { tls: true, connectTimeout: 1000, socketTimeout: 2000, reconnectStrategy: false };
  const access = { password, socket };
  return require("redis")
    .createSentinel({
      name: "shop",
      sentinelRootNodes: nodes,
      nodeClientOptions: { ...access, pingInterval: 1000 },
      sentinelClientOptions: { ...access, pingInterval: 1000 },
      // A search that outlasts this interval begins again, and holds up all commands.
      scanInterval: 5000,
    })
    .on("error", () => {})
    .connect();
}

async function count() {
  const client = await (library === "ioredis" ? makeIoredis() : makeNodeRedis());
  for (;;) {
    console.log(String(await client.incr(library).catch(String)));
    await sleep(10);
  }
}

count();
