// The calls of the library: docs/clients.md.

import { status } from "@grpc/grpc-js";
import { type Pairs, windowsOf } from "./bulk";
import { type Attempt, Call, type Kind } from "./call";
import { type Connection, Failure, type Limit, UNIX_SOCKET } from "./connection";
import { hasReason, instead } from "./errors";
import { Failover } from "./failover";
import { ListDetail } from "./generated/slipstream/v1/ListDetail";
import { failureOf, incompleteOf, Teller } from "./incomplete";
import { Lock, type LockOptions } from "./lock";
import { checkOptions, type Names, warn } from "./options";
import { checkDuration } from "./time";
import { TlsDirectory } from "./tls";
import { mergeTokens } from "./token";
import type {
  BehindOptions,
  ByKey,
  Bytes,
  CallOptions,
  DeletePrefixOptions,
  Expected,
  Incomplete,
  IncompleteOptions,
  Item,
  Level,
  ReadOptions,
  UpdateOptions,
  Version,
  WriteOptions,
} from "./types";
import { Watch, type WatchOptions } from "./watch";
import * as wire from "./wire";

const TIMEOUT_MS = 10_000;
const KEYS_PER_CALL_MAX = 1000;
const ENDPOINT = /^([\w.-]+|\[[\da-f:.]+\]):\d{1,5}$/i;

export interface ClientOptions {
  /** The directory with ca.crt, tls.crt and tls.key. Without it there is no encryption. */
  tlsDir?: string;
  /** By default, writes have the level that the server is set to, and reads "one". */
  level?: Level;
  /** How long a call may take, with all its attempts. By default 10 s. */
  timeoutMs?: number;
  /** Whether the client reads its own writes at any node. By default it does. */
  sessionToken?: boolean;
  /** Whether calls accept the copy of a node that may lack writes. A lock never does. */
  allowBehind?: boolean;
}

export interface IncrOptions extends UpdateOptions {
  /** May be negative. By default 1. */
  by?: number | bigint;
  /** Rejects with KEY_NOT_FOUND in place of creating the key. */
  mustExist?: boolean;
}

export interface ScanOptions extends IncompleteOptions {
  prefix?: Bytes;
  /** Only this key and greater ones. */
  start?: Bytes;
  /** Only keys below this one. */
  end?: Bytes;
  reverse?: boolean;
  /** Leaves the values empty. */
  keysOnly?: boolean;
  /** For each page of up to 1,000 keys. */
  timeoutMs?: number;
  /** Ends the scan, which then rejects with the signal's reason. */
  signal?: AbortSignal;
}

const CALL_OPTIONS: Names<CallOptions> = { level: true, timeoutMs: true };
const READ_OPTIONS: Names<ReadOptions> = { ...CALL_OPTIONS, allowBehind: true };
const CLIENT_OPTIONS: Names<ClientOptions> = { ...READ_OPTIONS, tlsDir: true, sessionToken: true };
const WRITE_OPTIONS: Names<WriteOptions> = { ...CALL_OPTIONS, ttlMs: true };
const UPDATE_OPTIONS: Names<UpdateOptions> = { ...WRITE_OPTIONS, allowBehind: true };
const DELETE_PREFIX_OPTIONS: Names<DeletePrefixOptions> = { ...READ_OPTIONS, onIncomplete: true };
const INCR_OPTIONS: Names<IncrOptions> = { ...UPDATE_OPTIONS, by: true, mustExist: true };
const LOCK_OPTIONS: Names<LockOptions> = { ttlMs: true, waitMs: true, signal: true };
const SCAN_OPTIONS: Names<ScanOptions> = {
  prefix: true,
  start: true,
  end: true,
  reverse: true,
  keysOnly: true,
  allowBehind: true,
  onIncomplete: true,
  timeoutMs: true,
  signal: true,
};
const WATCH_OPTIONS: Names<WatchOptions> = {
  key: true,
  prefix: true,
  present: true,
  expiry: true,
  progress: true,
  token: true,
  known: true,
  allowBehind: true,
  onIncomplete: true,
  timeoutMs: true,
  signal: true,
};

type Unary = "Get" | "MultiGet" | "Put" | "Delete" | "Transact" | "Increment" | "Touch";

/** An attempt that is given the session token, and hands on the token of each answer. */
type TokenAttempt<T> = (
  connection: Connection,
  limit: Limit,
  token: string,
  keep: (answer: string) => void,
) => Promise<T>;

/** A client of one cluster. A program needs one, and may have many calls under way on it. */
export class Client {
  /** The session token. Another client that is given it reads what this one has written. */
  token = "";
  readonly #failover: Failover;
  readonly #level: Level | undefined;
  readonly #allowsBehind: boolean;
  readonly #timeoutMs: number;
  readonly #usesToken: boolean;

  /** Takes HOST:PORT or unix:PATH of nodes, also in one text with commas. Connects at a call. */
  constructor(
    endpoints: string | readonly string[],
    options: ClientOptions = {},
    ...surplus: never[]
  ) {
    checkOptions("Client", options, CLIENT_OPTIONS, surplus);
    const { tlsDir, level, timeoutMs = TIMEOUT_MS, sessionToken = true } = options;
    const list = typeof endpoints === "string" ? endpoints.split(",") : endpoints;
    const unique = [...new Set(list.map((endpoint) => endpoint.trim()))];
    if (
      unique.length === 0 ||
      !unique.every((endpoint) => ENDPOINT.test(endpoint) || UNIX_SOCKET.test(endpoint))
    ) {
      throw new TypeError(`endpoints are HOST:PORT, not ${JSON.stringify(endpoints)}`);
    }
    if (typeof sessionToken === "string") {
      warn("sessionToken", "sessionToken is true or false: assign a token to the property token");
    }
    wire.toLevel(level);
    this.#level = level;
    this.#allowsBehind = checkAllowBehind(options.allowBehind ?? false);
    this.#timeoutMs = checkDuration("timeoutMs", timeoutMs);
    this.#usesToken = sessionToken;
    const tls = tlsDir === undefined ? undefined : new TlsDirectory(tlsDir);
    this.#failover = new Failover(unique, tls, () => this.#tokenToSend);
  }

  /** Ends the watches, and stops renewing the locks. Later calls reject with CLOSED. */
  close(): void {
    this.#failover.close();
  }

  /** Returns null if the key is absent, deleted or expired. */
  async get(key: Bytes, options: ReadOptions = {}, ...surplus: never[]): Promise<Item | null> {
    checkOptions("get", options, READ_OPTIONS, surplus);
    const request = { key: wire.toBytes(key), ...this.#termsOf(options) };
    try {
      return wire.itemOf(request.key, await this.#unary("Get", request, "read", options));
    } catch (error) {
      return instead("KEY_NOT_FOUND", null)(error);
    }
  }

  /** Returns what `get` would for each of any number of keys, in their order. */
  async getMany(
    keys: readonly Bytes[],
    options: ReadOptions = {},
    ...surplus: never[]
  ): Promise<(Item | null)[]> {
    checkOptions("getMany", options, READ_OPTIONS, surplus);
    const all = keys.map(wire.toBytes);
    const terms = this.#termsOf(options);
    const items: (Item | null)[] = [];
    // An answer has at least one item, and ends early when the values fill it.
    while (items.length < all.length) {
      const asked = all.slice(items.length, items.length + KEYS_PER_CALL_MAX);
      const response = await this.#unary("MultiGet", { keys: asked, ...terms }, "read", options);
      for (const [index, item] of response.items.entries()) {
        items.push(item.found ? wire.itemOf(asked[index] as Buffer, item) : null);
      }
    }
    return items;
  }

  async put(
    key: Bytes,
    value: Bytes,
    options: WriteOptions = {},
    ...surplus: never[]
  ): Promise<Version> {
    checkOptions("put", options, WRITE_OPTIONS, surplus);
    const request = {
      key: wire.toBytes(key),
      value: wire.toBytes(value),
      ttl: wire.toTtl(options.ttlMs),
      level: this.#levelOf(options),
    };
    const response = await this.#unary("Put", request, this.#writeKind(options), options);
    return wire.versionOf(response.version);
  }

  /** Deletes a key, whether or not it is there. */
  async delete(key: Bytes, options: CallOptions = {}, ...surplus: never[]): Promise<Version> {
    checkOptions("delete", options, CALL_OPTIONS, surplus);
    const request = { key: wire.toBytes(key), level: this.#levelOf(options) };
    const response = await this.#unary("Delete", request, this.#writeKind(options), options);
    return wire.versionOf(response.version);
  }

  /** Gives a key a new time to live, or with null none. Returns false if the key is absent. */
  async touch(
    key: Bytes,
    ttlMs: number | null,
    options: ReadOptions = {},
    ...surplus: never[]
  ): Promise<boolean> {
    checkOptions("touch", options, READ_OPTIONS, surplus);
    if (ttlMs === undefined) throw new TypeError("ttlMs is a number, or null for ever");
    const ttl = wire.toTtl(ttlMs);
    const request = { key: wire.toBytes(key), ttl, ...this.#termsOf(options) };
    const call = this.#unary("Touch", request, this.#writeKind(options), options);
    return call.then(() => true, instead("KEY_NOT_FOUND", false));
  }

  /**
   * Puts any number of pairs through the pipeline, and returns how many. The timeout is for each
   * part of up to 4,000 pairs. After an error, some of the pairs may have been written.
   */
  async putMany(
    pairs: ByKey<Bytes> | Pairs,
    options: WriteOptions = {},
    ...surplus: never[]
  ): Promise<number> {
    checkOptions("putMany", options, WRITE_OPTIONS, surplus);
    const level = this.#levelOf(options);
    const source = Symbol.asyncIterator in pairs ? pairs : wire.pairsOf(pairs);
    let count = 0;
    for await (const { groups, pairCount } of windowsOf(source, wire.toTtl(options.ttlMs))) {
      await this.#call("repeatable", options, async (connection, limit, token, keep) => {
        const requests = groups.map((operations) => ({ operations, level, token }));
        for await (const response of connection.responses("Pipeline", requests, limit)) {
          keep(response.token);
          const bad = response.results.find(({ code }) => code !== 0);
          if (bad) throw new Failure(connection.endpoint, bad.code, bad.reason, bad.message);
        }
      });
      count += pairCount;
    }
    return count;
  }

  /**
   * Deletes the keys that begin with a prefix, and returns how many. An error may leave some. If
   * every node may lack keys, the outcome is unknown, unless `allowBehind`.
   */
  async deletePrefix(
    prefix: Bytes,
    options: DeletePrefixOptions = {},
    ...surplus: never[]
  ): Promise<number> {
    checkOptions("deletePrefix", options, DELETE_PREFIX_OPTIONS, surplus);
    const request = { range: { prefix: wire.toBytes(prefix) }, ...this.#termsOf(options) };
    let count = 0;
    const send: TokenAttempt<Incomplete | undefined> = async (connection, limit, token, keep) => {
      const { endpoint } = connection;
      const before = count;
      const requests = [{ ...request, token }];
      let incomplete: Incomplete | undefined;
      for await (const response of connection.responses("DeleteRange", requests, limit)) {
        keep(response.token);
        // Attempts that run at the same time may find the same keys.
        count = Math.max(count, before + Number(response.deletedCount));
        incomplete = incompleteOf(response, endpoint);
      }
      if (!incomplete || request.allowBehind) return incomplete;
      throw new Failure(endpoint, status.DEADLINE_EXCEEDED, "OUTCOME_UNKNOWN", incomplete.message);
    };
    const teller = new Teller("delete of a prefix", options);
    teller.note(await this.#call("repeatable", options, send));
    return count;
  }

  /**
   * If all keys have what `expect` says, makes all writes; the value null deletes. Else rejects
   * with a ConflictError. Below level serial, only the node that is asked compares.
   */
  async transact(
    expect: ByKey<Expected>,
    write: ByKey<Bytes | null>,
    options: UpdateOptions = {},
    ...surplus: never[]
  ): Promise<Version[]> {
    checkOptions("transact", options, UPDATE_OPTIONS, surplus);
    const request = this.#transaction(expect, write, options);
    let kind: Kind = request.preconditions.length > 0 ? "once" : this.#writeKind(options);
    if (request.operations.length === 0) kind = "read";
    return (await this.#unary("Transact", request, kind, options)).versions.map(wire.versionOf);
  }

  /**
   * Writes `value` if the key has what is expected, else returns null. As either argument, null
   * stands for no value. The level is serial unless `options` name another.
   */
  async compareAndSet(
    key: Bytes,
    expected: Expected,
    value: Bytes | null,
    options: UpdateOptions = {},
    ...surplus: never[]
  ): Promise<Version | null> {
    checkOptions("compareAndSet", options, UPDATE_OPTIONS, surplus);
    return this.#swap("once", key, expected, value, options);
  }

  /**
   * Adds to a decimal number, and returns the sum. An absent key counts as 0, and only then does
   * `ttlMs` apply. The level is serial unless `options` name another.
   */
  async incr(key: Bytes, options: IncrOptions = {}, ...surplus: never[]): Promise<bigint> {
    checkOptions("incr", options, INCR_OPTIONS, surplus);
    const request = {
      key: wire.toBytes(key),
      by: wire.toInt64(options.by ?? 1),
      ttl: wire.toTtl(options.ttlMs),
      level: wire.toLevel(options.level ?? "serial"),
      mustExist: options.mustExist,
      allowBehind: this.#allowBehindOf(options),
    };
    return BigInt((await this.#unary("Increment", request, "once", options)).value);
  }

  /**
   * Yields the live keys in byte order. It reads the copy of one node, whatever the level, and adds
   * nothing to the session token. It fails rather than leave a key out, unless `allowBehind`.
   */
  async *scan(options: ScanOptions = {}, ...surplus: never[]): AsyncGenerator<Item, void> {
    checkOptions("scan", options, SCAN_OPTIONS, surplus);
    const { prefix = "", start = "", end = "", reverse, keysOnly, signal } = options;
    const request: wire.Request<"List"> = {
      range: { prefix: wire.toBytes(prefix), from: wire.toBytes(start), to: wire.toBytes(end) },
      reverse,
      limit: KEYS_PER_CALL_MAX,
      detail: keysOnly ? ListDetail.LIST_DETAIL_VERSIONS : ListDetail.LIST_DETAIL_VALUES,
      allowBehind: this.#allowBehindOf(options),
    };
    const teller = new Teller("scan", options);
    // A call for each page: no deadline runs while the program handles the items.
    const readPage = async (connection: Connection, limit: Limit, token: string) => {
      // A page's own token is not kept. It names all that the node has, and while a member is
      // away that may be writes for which no node can vouch: the next page would be refused.
      for await (const first of connection.responses("List", [{ ...request, token }], limit)) {
        const incomplete = incompleteOf(first, connection.endpoint);
        if (incomplete && !request.allowBehind) throw failureOf(incomplete);
        return { ...first, incomplete };
      }
    };
    do {
      const page = await this.#call("read", options, readPage, signal);
      teller.note(page?.incomplete);
      for (const item of page?.items ?? []) {
        signal?.throwIfAborted();
        yield wire.itemOf(item.key, item);
      }
      request.pageToken = page?.nextPageToken;
    } while (request.pageToken?.length);
  }

  /** Begins to watch at once. If its node fails, the watch goes on at another. */
  watch(options: WatchOptions = {}, ...surplus: never[]): Watch {
    checkOptions("watch", options, WATCH_OPTIONS, surplus);
    const allowBehind = this.#allowBehindOf(options) ?? false;
    return new Watch(this.#failover, this.#timeoutOf(options), allowBehind, options);
  }

  /** Waits for the lock whose key is `name`, and holds it until it is released or lost. */
  async lock(name: Bytes, options: LockOptions = {}, ...surplus: never[]): Promise<Lock> {
    checkOptions("lock", options, LOCK_OPTIONS, surplus);
    const key = wire.toBytes(name);
    return Lock.acquire(
      {
        name: JSON.stringify(key.toString()),
        closed: this.#failover.closed,
        swap: (kind, expected, value, terms) =>
          this.#swap(kind, key, expected, value, { ...terms, allowBehind: false }),
      },
      options,
    );
  }

  /** Runs `work` under a lock. Rejects with a LockLostError if the lock was lost meanwhile. */
  async withLock<T>(
    name: Bytes,
    work: (lock: Lock) => T | Promise<T>,
    options: LockOptions = {},
    ...surplus: never[]
  ): Promise<T> {
    checkOptions("withLock", options, LOCK_OPTIONS, surplus);
    const lock = await this.lock(name, options);
    let result: T;
    try {
      result = await work(lock);
    } catch (error) {
      // The error of the work says more. A lock that cannot be released expires.
      await lock.release().catch(() => {});
      throw error;
    }
    await lock.release();
    return result;
  }

  #swap(kind: Kind, key: Bytes, expected: Expected, value: Bytes | null, options: UpdateOptions) {
    const terms = { ...options, level: options.level ?? "serial" };
    const request = this.#transaction([[key, expected]], [[key, value]], terms);
    return this.#unary("Transact", request, kind, terms).then(
      ({ versions }) => wire.versionOf(versions[0]),
      instead("TRANSACTION_CONFLICT", null),
    );
  }

  #transaction(expect: ByKey<Expected>, write: ByKey<Bytes | null>, options: UpdateOptions) {
    const ttl = wire.toTtl(options.ttlMs);
    const pairs = <T>(byKey: ByKey<T>) => Array.from(wire.pairsOf(byKey), wire.toPair);
    return {
      preconditions: pairs(expect).map((pair) => wire.toPrecondition(...pair)),
      operations: pairs(write).map((pair) => wire.toOperation(...pair, ttl)),
      ...this.#termsOf(options),
    };
  }

  #unary<M extends Unary>(method: M, request: wire.Request<M>, kind: Kind, options: CallOptions) {
    return this.#call(kind, options, async (connection, limit, token, keep) => {
      request.token = token;
      const response = await connection.unary(method, request, limit);
      keep(response.token);
      return response;
    });
  }

  async #call<T>(
    kind: Kind,
    options: CallOptions,
    attempt: TokenAttempt<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    const withToken: Attempt<T> = (connection, limit) => {
      const sent = this.#tokenToSend;
      const keep = (answer: string) => {
        if (this.#usesToken) this.token = mergeTokens(this.token, sent, answer);
      };
      return attempt(connection, limit, sent, keep).catch((error: unknown) => {
        if (error instanceof Failure) keep(error.token);
        throw error;
      });
    };
    try {
      return await new Call(this.#failover, kind, this.#timeoutOf(options), withToken).run(signal);
    } catch (error) {
      // The writes of the token may be lost for good. The program is told once, and can go on.
      if (hasReason(error, "TOKEN_AHEAD")) this.token = "";
      throw error;
    }
  }

  get #tokenToSend(): string {
    return this.#usesToken ? this.token : "";
  }

  #levelOf({ level }: CallOptions) {
    return wire.toLevel(level ?? this.#level);
  }

  /** Returns undefined for false, which then takes no room in a request. */
  #allowBehindOf({ allowBehind }: BehindOptions): true | undefined {
    return checkAllowBehind(allowBehind ?? this.#allowsBehind) || undefined;
  }

  /** Returns the fields that each request has which reads. */
  #termsOf(options: ReadOptions) {
    return { level: this.#levelOf(options), allowBehind: this.#allowBehindOf(options) };
  }

  #timeoutOf({ timeoutMs }: CallOptions): number {
    return timeoutMs === undefined ? this.#timeoutMs : checkDuration("timeoutMs", timeoutMs);
  }

  /** Done twice, a serial write could undo one that another client has made in between. */
  #writeKind({ level }: CallOptions): Kind {
    return (level ?? this.#level) === "serial" ? "once" : "repeatable";
  }
}

/** The text "false" of a variable must not pass for true. */
function checkAllowBehind(given: boolean): boolean {
  if (typeof given !== "boolean") throw new TypeError(`allowBehind is true or false, not ${given}`);
  return given;
}
