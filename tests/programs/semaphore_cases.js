// semaphore_cases.js URL: takes and returns the places of redis-semaphore.

const assert = require("node:assert/strict");
const Redis = require("ioredis");
const { MultiSemaphore, Mutex, Semaphore } = require("redis-semaphore");

const options = { lockTimeout: 600_000, acquireAttemptsLimit: 1, refreshInterval: 0 };

async function admitsOnly(count, make) {
  const holders = Array.from({ length: count }, make);
  for (const holder of holders) assert.ok(await holder.tryAcquire());
  assert.ok(!(await make().tryAcquire()));
  await holders[0].release();
  assert.ok(await make().tryAcquire());
  assert.ok(!(await make().tryAcquire()));
}

async function main(redis) {
  await admitsOnly(1, () => new Mutex(redis, "one", options));
  await admitsOnly(3, () => new Semaphore(redis, "three", 3, options));
  await admitsOnly(2, () => new MultiSemaphore(redis, "pairs", 5, 2, options));
  await redis.quit();
}

main(new Redis(process.argv[2]));
