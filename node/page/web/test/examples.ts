// Made-up answers of a node, for what real ones do not hold still for.
import type { Edge, EdgeState, Member, Mirror, Serving } from "../src/state";

const MIB = 2 ** 20;
const GIB = 2 ** 30;

export const shards = (first: string): string => first.padEnd(256, "=");

export function member(number: number, changes: Partial<Member> = {}): Member {
  return {
    endpoint: `db${number}.example:7100`,
    name: `n${number}`,
    seat: { role: "voter", phase: "ready" },
    reachable: true,
    settling: false,
    key_count: 4_812_305,
    expired_count: 0,
    seen_ms_ago: 400,
    agreed_ms_ago: 400,
    differs_for_ms: null,
    error: "",
    comparison_error: "",
    repair_error: "",
    held_back_count: 0,
    shards: shards(""),
    repair: null,
    ...changes,
  };
}

export function edge(name: string, state: EdgeState): Edge {
  const connected = state !== "away";
  return {
    name,
    connected,
    agrees: state === "agrees",
    state,
    seen_ms_ago: connected ? 0 : 600_000,
  };
}

export function mirror(prefix: string, changes: Partial<Mirror> = {}): Mirror {
  return {
    prefix,
    direction: "download",
    phase: "following",
    waiting_count: 0,
    waiting_for_ms: null,
    agreed_ms_ago: 400,
    problem: "",
    ...changes,
  };
}

/** A mirror in each phase, and one that follows but skips a key. */
export function mirrorsInAllPhases(): Mirror[] {
  return [
    mirror("config/"),
    mirror("prices/", { phase: "catching_up", agreed_ms_ago: null }),
    mirror("shop/17/", {
      direction: "upload",
      phase: "connecting",
      waiting_count: 1204,
      waiting_for_ms: 840_000,
      agreed_ms_ago: 900_000,
      problem: "UNAVAILABLE",
    }),
    mirror("stock/17/", { direction: "upload", phase: "stopped", problem: "FAILED_PRECONDITION" }),
    mirror("long".repeat(64), { problem: "RESOURCE_EXHAUSTED" }),
  ];
}

/** A busy node, `seconds` after some moment. */
export function node(changes: Partial<Serving> = {}, seconds = 0): Serving {
  const count = (rate: number, period: number) =>
    Math.round(
      rate * (seconds + 0.15 * period * Math.sin(seconds / period) + 0.2 * Math.sin(seconds)),
    );
  return {
    phase: "serving",
    name: "n1",
    cluster: "shop",
    endpoint: "db1.example:7100",
    version: "0.1.0",
    uptime_ms: 1e9 + 1000 * seconds,
    key_count: 4_812_305,
    expired_count: 0,
    settling: false,
    patience_ms: 60_000,
    problems: [],
    seat: { role: "voter", phase: "ready" },
    leader: "",
    collection: { waiting_count: 0, grace_ms: 3_600_000, holders: [] },
    members: [member(2), member(3)],
    redis: null,
    rollouts: [],
    edges: [],
    mirrors: [],
    sessions: { ok_count: 214, failed_count: 1, received_count: 1930, sent_count: 88_412 },
    traffic: {
      operation_count: count(12_000, 11),
      peer_record_count: count(3000, 7),
      latency_bounds_us: [250, 500, 1000, 2500],
      latency_counts: [count(4000, 11), count(5000, 9), count(2000, 5), count(200, 6), 0],
    },
    memory: {
      used_bytes: 1410 * MIB,
      limit_bytes: 4 * GIB,
      keydir_bytes: 402 * MIB,
      value_cache_bytes: 960 * MIB,
      resident_bytes: 1580 * MIB,
    },
    disk: {
      log_bytes: 38 * GIB,
      dead_bytes: 3 * GIB,
      index_bytes: 610 * MIB,
      free_bytes: 148 * GIB,
      size_bytes: 200 * GIB,
    },
    ...changes,
  };
}

/** The members while n3, which was away, is being repaired. */
export function repairing(): Member[] {
  const picture = (mark: (shard: number) => string) =>
    Array.from({ length: 256 }, (_, shard) => mark(shard)).join("");
  const behind = picture((shard) => (shard > 150 && shard ** 3 % 23 > 5 ? "x" : "="));
  return [
    member(2, { shards: picture((shard) => (shard ** 3 % 61 < 4 ? "~" : "=")) }),
    member(3, {
      key_count: 4_811_990,
      agreed_ms_ago: 840_000,
      differs_for_ms: 6000,
      shards: behind,
      repair: {
        shard_count: 190,
        healed_count: 190 - behind.replaceAll("=", "").length,
        ended_ms_ago: null,
      },
    }),
  ];
}
