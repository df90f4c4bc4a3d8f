// Makes src/generated of the .proto files: their messages as JSON, and their types.
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const protobuf = require("protobufjs");

const ROOT = "../../proto";
const PROTOS = ["slipstream/v1/kv.proto", "slipstream/v1/admin.proto"];
const FOLDER = "src/generated";

for (const folder of [FOLDER, "dist"]) fs.rmSync(folder, { recursive: true, force: true });
// The options are those of src/wire.ts.
execFileSync("proto-loader-gen-types", [
  "--longs=String",
  "--defaults",
  "--grpcLib=@grpc/grpc-js",
  `--includeDirs=${ROOT}`,
  `--outDir=${FOLDER}`,
  ...PROTOS,
]);
const messages = new protobuf.Root();
messages.resolvePath = (_, path) => `${ROOT}/${path}`;
fs.writeFileSync(`${FOLDER}/messages.json`, JSON.stringify(messages.loadSync(PROTOS)));
