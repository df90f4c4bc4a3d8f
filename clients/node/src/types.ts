// The values that calls take and return.

/** A key or a value. Text stands for its UTF-8. */
export type Bytes = string | Uint8Array;

/** How many nodes take part in a call: docs/consistency.md. */
export type Level = "one" | "quorum" | "all" | "serial";

/** Something for each of some keys: a plain object, a Map, or any iterable of pairs. */
export type ByKey<T> = Readonly<Record<string, T>> | Iterable<readonly [Bytes, T]>;

/** Who wrote a value, and when. The greater version wins: `hlc` first, then `actor`. */
export interface Version {
  readonly hlc: bigint;
  readonly actor: bigint;
}

/** What a key must have: a value, a version, or with null no value at all. */
export type Expected = Bytes | Version | null;

/** A key and what it holds. */
export interface Item {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly version: Version;
  /** Null: never. */
  readonly expiresAt: Date | null;
}

export interface CallOptions {
  /** In place of the client's level. */
  level?: Level;
  /** In place of the client's timeout. */
  timeoutMs?: number;
}

export interface WriteOptions extends CallOptions {
  /** How long the value is there. By default and with null, for ever. */
  ttlMs?: number | null;
}

export interface BehindOptions {
  /** Accepts the copy of a node that may lack writes, in place of the client's `allowBehind`. */
  allowBehind?: boolean;
}

export interface ReadOptions extends CallOptions, BehindOptions {}

/** Of a write that depends on what the key holds. */
export interface UpdateOptions extends WriteOptions, BehindOptions {}

/** Why a node's answer may lack keys. */
export interface Incomplete {
  readonly cause: "held_back" | "catching_up" | "mirror" | "damage" | "unspecified";
  /** The node knows of keys that it cannot give. Otherwise it may only lack recent writes. */
  readonly keysMissing: boolean;
  /** The cause, for people. */
  readonly message: string;
  readonly endpoint: string;
}

export interface IncompleteOptions extends BehindOptions {
  /** Hears when the node may lack keys, in place of a warning of the process. */
  onIncomplete?: (incomplete: Incomplete) => void;
}

export interface DeletePrefixOptions extends CallOptions, IncompleteOptions {}
