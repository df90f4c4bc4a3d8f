// get_benchmark.js ENDPOINT: the time of a get through the library, beside that of a bare stub.
// Build the library first: npm --prefix clients/node run build

const { createRequire } = require("node:module");
const { join } = require("node:path");

const REPOSITORY = join(__dirname, "../../..");
const load = createRequire(join(REPOSITORY, "clients/node/package.json"));
const grpc = load("@grpc/grpc-js");
const { loadSync } = load("@grpc/proto-loader");
const { Client } = load("slipstream-kv");

const KEY = "get_benchmark";
const WARM_UP_COUNT = 3000;
const GET_COUNT = 10_000;
/** The two take turns, so that both meet the same load of the machine. */
const GETS_PER_TURN = 100;

function bareStub(endpoint) {
  const definition = loadSync(join(REPOSITORY, "proto/slipstream/v1/kv.proto"), { longs: String });
  const { KvService } = grpc.loadPackageDefinition(definition).slipstream.v1;
  return new KvService(endpoint, grpc.credentials.createInsecure());
}

/** Returns the median of each way to get, in microseconds. */
async function measure(ways, count) {
  const times = ways.map(() => []);
  for (let done = 0; done < count; done += GETS_PER_TURN) {
    for (const [index, get] of ways.entries()) {
      for (let turn = 0; turn < GETS_PER_TURN; turn++) {
        const begin = performance.now();
        await get();
        times[index].push((performance.now() - begin) * 1000);
      }
    }
  }
  return times.map((each) => each.sort((a, b) => a - b)[each.length >> 1]);
}

async function main(endpoint) {
  const db = new Client(endpoint);
  const stub = bareStub(endpoint);
  await db.put(KEY, Buffer.alloc(100, "v"));
  const bareGet = () =>
    new Promise((resolve, reject) => {
      stub.get({ key: Buffer.from(KEY) }, { deadline: Date.now() + 10_000 }, (error, response) =>
        error ? reject(error) : resolve(response),
      );
    });
  const ways = [bareGet, () => db.get(KEY)];
  await measure(ways, WARM_UP_COUNT);
  const [bare, library] = await measure(ways, GET_COUNT);
  console.log(`bare stub  ${bare.toFixed(1)} us`);
  console.log(`library    ${library.toFixed(1)} us`);
  console.log(`ratio      ${(library / bare).toFixed(2)}`);
  await db.delete(KEY);
  db.close();
  stub.close();
}

if (process.argv.length === 3) {
  main(process.argv[2]);
} else {
  console.error("usage: node get_benchmark.js ENDPOINT");
  process.exitCode = 2;
}
