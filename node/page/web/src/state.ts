// What the node says at page.json; node/page/page_state.cc writes it. Counts run from the node's
// start, an empty error is none, and null is "not known" or "never".

export type State = { phase: "starting" } | Serving | { phase: "leaving" };

export interface Serving {
  phase: "serving";
  name: string;
  cluster: string;
  endpoint: string;
  version: string;
  uptime_ms: number;
  key_count: number;
  expired_count: number;
  /** Its tree has too much to hash to be compared. */
  settling: boolean;
  /** Roots that have differed for longer are a difference, even if no shard can be compared. */
  patience_ms: number;
  /** What is wrong with the node itself, in words. */
  problems: string[];
  seat: Seat;
  /** The name of the member that serves calls at the level serial; empty if there is none. */
  leader: string;
  collection: Collection;
  /** The others. */
  members: Member[];
  /** Null if the node has no port for Redis clients. */
  redis: { endpoint: string; connection_count: number } | null;
  /** Null if the node cannot list them now. */
  edges: Edge[] | null;
  /** Likewise. */
  rollouts: Rollout[] | null;
  /** Empty unless the node is an edge. */
  mirrors: Mirror[];
  /** Repairs that this node has begun, and the records that they moved. */
  sessions: { ok_count: number; failed_count: number; received_count: number; sent_count: number };
  traffic: Traffic;
  memory: Memory;
  disk: Disk;
}

/** A node's place in the epoch. */
export interface Seat {
  role: "voter" | "non-voter" | "joining" | "outside";
  /** Unknown without an epoch, and of a member that does not answer. */
  phase: "unknown" | "ready" | "transferring" | "recovering" | "stale";
}

export interface Collection {
  /** Deleted and expired keys that are still remembered. */
  waiting_count: number;
  grace_ms: number;
  /** The members that hold the floor. One that is not away answers, but is not ready. */
  holders: { name: string; away_ms: number | null }[];
}

export interface Member {
  endpoint: string;
  name: string;
  seat: Seat;
  reachable: boolean;
  settling: boolean;
  key_count: number | null;
  expired_count: number;
  seen_ms_ago: number | null;
  agreed_ms_ago: number | null;
  differs_for_ms: number | null;
  /** Why it is not reachable. */
  error: string;
  comparison_error: string;
  repair_error: string;
  /** Its records that this node does not take yet, as they are dated in the future. */
  held_back_count: number;
  /** A character for each shard: shards.ts. */
  shards: string;
  /** The one under way, or the last one. */
  repair: Repair | null;
}

/** As HostState in admin.proto. */
export type HostState = "refuses" | "runs" | "away" | "silent" | "behind";

export interface Host {
  name: string;
  state: HostState;
  /** Of the version that it runs; 0 if there is none. */
  number: number;
  /** Both are empty unless it refuses. Only writers of the prefix get the output of the check. */
  error: string;
  output: string;
}

/** The hosts of one applied folder. */
export interface Rollout {
  prefix: string;
  hosts: Host[];
}

/** As EdgeState in admin.proto. */
export type EdgeState = "away" | "stopped" | "held_up" | "behind" | "unchecked" | "agrees";

export interface Edge {
  /** Two machines may run under one name. */
  name: string;
  connected: boolean;
  /** Of an edge that is away or of version 0.4.0, by its own last word. */
  agrees: boolean;
  state: EdgeState;
  seen_ms_ago: number;
}

export interface Mirror {
  /** Escaped as in C. */
  prefix: string;
  direction: "download" | "upload";
  phase: "connecting" | "catching_up" | "following" | "stopped";
  /** Changed keys that are yet to be copied, and how long the first of them has waited. */
  waiting_count: number;
  waiting_for_ms: number | null;
  agreed_ms_ago: number | null;
  /** The reason or the code of what holds it up. Its message is left out, as it may name keys. */
  problem: string;
}

export interface Repair {
  shard_count: number;
  healed_count: number;
  ended_ms_ago: number | null;
}

export interface Traffic {
  operation_count: number;
  peer_record_count: number;
  latency_bounds_us: number[];
  /** For each bound, the calls up to it and beyond the one before; then those beyond all. */
  latency_counts: number[];
}

export interface Memory {
  /** What the limit is about. */
  used_bytes: number;
  /** 0: there is none. */
  limit_bytes: number;
  keydir_bytes: number;
  value_cache_bytes: number;
  resident_bytes: number | null;
}

export interface Disk {
  log_bytes: number;
  dead_bytes: number;
  index_bytes: number;
  free_bytes: number | null;
  size_bytes: number | null;
}
