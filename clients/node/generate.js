// Makes src/generated of kv.proto: its messages as JSON, and their types.
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const protobuf = require("protobufjs");

const PROTO = "../../proto/slipstream/v1/kv.proto";
const FOLDER = "src/generated";

for (const folder of [FOLDER, "dist"]) fs.rmSync(folder, { recursive: true, force: true });
// The options are those of src/wire.ts.
execFileSync("proto-loader-gen-types", [
  "--longs=String",
  "--defaults",
  "--grpcLib=@grpc/grpc-js",
  "-O",
  FOLDER,
  PROTO,
]);
fs.writeFileSync(`${FOLDER}/kv.json`, JSON.stringify(protobuf.loadSync(PROTO)));
