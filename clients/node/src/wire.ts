// The messages of the nodes, and the way between them and the values of types.ts.

import { fromJSON, type MethodDefinition } from "@grpc/proto-loader";
import type { Duration } from "./generated/google/protobuf/Duration";
import messages from "./generated/messages.json";
import type { AdminServiceDefinition } from "./generated/slipstream/v1/AdminService";
import type { KvServiceDefinition } from "./generated/slipstream/v1/KvService";
import { Level as WireLevel } from "./generated/slipstream/v1/Level";
import type { Operation } from "./generated/slipstream/v1/Operation";
import { OperationKind } from "./generated/slipstream/v1/OperationKind";
import type { Precondition } from "./generated/slipstream/v1/Precondition";
import type { Version__Output } from "./generated/slipstream/v1/Version";
import { warn } from "./options";
import type { ByKey, Bytes, Expected, Item, Level, Version } from "./types";

type Methods = KvServiceDefinition & AdminServiceDefinition;

export type Method = keyof Methods;
export type Request<M extends Method> = Parameters<Methods[M]["requestSerialize"]>[0];
export type Response<M extends Method> = ReturnType<Methods[M]["responseDeserialize"]>;

const DEFINITIONS = fromJSON(messages as object, { longs: String, defaults: true });

export const METHODS = {
  ...DEFINITIONS["slipstream.v1.KvService"],
  ...DEFINITIONS["slipstream.v1.AdminService"],
} as unknown as { [M in Method]: MethodDefinition<Request<M>, Response<M>> };

const LEVELS = new Map<Level | undefined, WireLevel>([
  [undefined, WireLevel.LEVEL_UNSPECIFIED],
  ["one", WireLevel.LEVEL_ONE],
  ["quorum", WireLevel.LEVEL_QUORUM],
  ["all", WireLevel.LEVEL_ALL],
  ["serial", WireLevel.LEVEL_SERIAL],
]);

export function toLevel(level: Level | undefined): WireLevel {
  const number = LEVELS.get(level);
  if (number === undefined) throw new RangeError(`${level} is not one, quorum, all or serial`);
  return number;
}

const LONE_SURROGATE =
  "a key or a value has a lone surrogate, such as half of an emoji: U+FFFD takes its place, " +
  "so different keys may become one";

/** Returns a copy, as the caller's bytes may change before a call is repeated. */
export function toBytes(bytes: Bytes): Buffer {
  if (typeof bytes === "string") {
    if (!bytes.isWellFormed()) warn("surrogate", LONE_SURROGATE);
    return Buffer.from(bytes);
  }
  if (bytes instanceof Uint8Array) return Buffer.from(bytes);
  throw new TypeError(`a key or a value is a string or a Uint8Array, not ${typeof bytes}`);
}

export function toTtl(ttlMs: number | null | undefined): Duration | undefined {
  if (ttlMs === undefined || ttlMs === null) return undefined;
  if (typeof ttlMs !== "number") throw new RangeError(`ttlMs is a ${typeof ttlMs}, not a number`);
  if (!Number.isFinite(ttlMs) || ttlMs <= 0) throw new RangeError(`ttlMs is ${ttlMs}, not above 0`);
  return { seconds: Math.floor(ttlMs / 1000), nanos: Math.floor((ttlMs % 1000) * 1e6) };
}

/** Protobuf would cut a longer number off without a word. */
export function toInt64(number: number | bigint): string {
  const exact = BigInt(number);
  if (BigInt.asIntN(64, exact) !== exact) throw new RangeError(`${number} has over 64 bits`);
  return String(exact);
}

export function pairsOf<T>(byKey: ByKey<T>): Iterable<readonly [Bytes, T]> {
  // It has no entries, so a forgotten `await` would drop all conditions or writes.
  if (byKey instanceof Promise) throw new TypeError("keys and values are in a promise: await it");
  return Symbol.iterator in byKey ? byKey : Object.entries(byKey);
}

export function toPair<T>(pair: readonly [Bytes, T]): readonly [Bytes, T] {
  // A text would pass for a pair of its first two letters.
  if (!Array.isArray(pair)) throw new TypeError("a pair is an array of a key and a value");
  if (pair.length > 2) warn("pair", "a pair has a key and a value, and the rest is ignored");
  return [pair[0], pair[1]];
}

export function toPrecondition(key: Bytes, expected: Expected): Precondition {
  if (expected === null) return { key: toBytes(key), present: false };
  if (typeof expected === "object" && "hlc" in expected) {
    const version = { hlc: String(expected.hlc), actor: String(expected.actor) };
    return { key: toBytes(key), version };
  }
  return { key: toBytes(key), value: toBytes(expected) };
}

/** Returns a put, or for the value null a delete. */
export function toOperation(key: Bytes, value: Bytes | null, ttl?: Duration): Operation {
  if (value === null) return { kind: OperationKind.OPERATION_KIND_DELETE, key: toBytes(key) };
  return { kind: OperationKind.OPERATION_KIND_PUT, key: toBytes(key), value: toBytes(value), ttl };
}

export function versionOf(version: Version__Output | null | undefined): Version {
  return { hlc: BigInt(version?.hlc ?? 0), actor: BigInt(version?.actor ?? 0) };
}

interface Found {
  value: Buffer;
  version: Version__Output | null;
  expiresAtMs: string;
}

export function itemOf(key: Buffer, { value, version, expiresAtMs }: Found): Item {
  const expiresAt = expiresAtMs === "0" ? null : new Date(Number(expiresAtMs));
  return { key, value, version: versionOf(version), expiresAt };
}
