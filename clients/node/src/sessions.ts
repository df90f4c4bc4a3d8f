// The rules of login sessions, apart from any framework: docs/internals/sessions.md.
//
// The last write of a key wins. So only a save writes a session's value, and whatever must hold
// beside a save has a key of its own.

import { Client, type ClientOptions } from "./client";
import { hasReason, OutcomeUnknownError, UnavailableError } from "./errors";
import type { Item, Version } from "./types";

const MARKER_PREFIX = "logout:";
const KEEP_ALIVE_PREFIX = "keep-alive:";
const DEADLINE_PREFIX = "deadline:";

const HOUR_MS = 3_600_000;
/** What a node takes. */
const TTL_MS_MAX = 3650 * 24 * HOUR_MS;
/** Of the 4,096 bytes of a key, it leaves 85 for an id. */
const PREFIX_BYTES_MAX = 4000;
const RESERVE_MS_MIN = HOUR_MS;
/** An export and an import move the expiries of one batch apart by less than this. */
const SAME_BATCH_MS = 5000;
/** A deadline with this time to live outlives any value whose lifetime is 30 days at most. */
const LONG_DEADLINE_TTL_MS = (60 * 24 + 1) * HOUR_MS;
/** Of so many sessions in doubt, a store remembers that it has asked. */
const QUESTIONS_MAX = 32_768;
/** A lifetime that is worked out from a date varies by less than this. */
const ROUNDING_MS = 1000;
/** For so long after a majority has failed to answer, calls wait for it only briefly. */
const HURRY_MS = 30_000;
const LEVELS = ["one", "quorum", "all"];

export interface SessionOptions extends Pick<ClientOptions, "tlsDir" | "timeoutMs"> {
  /** What the keys of sessions begin with. By default "session:". */
  prefix?: string;
  /**
   * The longest that a session lives after its last request: by default 30 days, and never more
   * than five years. A logout wins against every save that is made within so long after it.
   */
  maxAgeMs?: number;
  /** By default "one". Above that each request sees the last save, and fails without the level. */
  level?: "one" | "quorum" | "all";
}

/** A session as one request has read or saved it. Moments are in Unix milliseconds. */
export interface Session {
  readonly id: string;
  readonly value: string;
  /** That of the last save. */
  readonly lifetimeMs: number;
  /** The end that the last save gave it. */
  readonly deadline: number;
  /** The deadline, or the expiry of its keep-alive if that is later. */
  readonly end: number;
  /** When the saved value expires. */
  readonly savedUntil: number;
  /** False if `lifetimeMs` and `deadline` are only guessed from when the records expire. */
  readonly hasDeadline: boolean;
  /** It may have ended: its deadline is missing, and no majority has answered. */
  readonly isUnproven?: boolean;
}

/** A deadline that counts for the saved value. */
interface Deadline {
  readonly end: number;
  readonly lifetimeMs: number;
  /** It is newer than the value, and expires with it or is long. */
  readonly isCertain: boolean;
}

/** What came of asking the other nodes about one state of a session. */
interface Question {
  isAnswered: boolean;
  /** By the monotonic clock. */
  repeatAt: number;
}

/** What the keys of a session hold, in the order of keysOf. */
type Records = readonly (Item | null)[];
/** Values by their keys. Null deletes. */
type Batch = readonly (readonly [string, string | null])[];

/** The sessions with one prefix. Its methods reject as those of Client do. */
export class Sessions {
  readonly #client: Client;
  readonly #majority: Majority;
  /** By the versions of saved value and deadline, in the order of their last use. */
  readonly #questions = new Map<string, Question>();
  readonly #level: SessionOptions["level"];
  readonly #prefix: string;
  readonly #maxAgeMs: number;

  constructor(endpoints: string | readonly string[], options: SessionOptions) {
    const { tlsDir, timeoutMs = 10_000, level = "one" } = options;
    const { prefix = "session:", maxAgeMs = 30 * 24 * HOUR_MS } = options;
    if (typeof prefix !== "string" || Buffer.byteLength(prefix) > PREFIX_BYTES_MAX) {
      throw new RangeError(`the prefix is a text of up to ${PREFIX_BYTES_MAX} bytes`);
    }
    if (MARKER_PREFIX.startsWith(prefix)) {
      throw new RangeError(`the prefix "${prefix}" would take in the markers of logouts`);
    }
    if (typeof maxAgeMs !== "number" || !(maxAgeMs > 0)) {
      throw new RangeError(`maxAgeMs is ${maxAgeMs}, not a number above 0`);
    }
    if (!LEVELS.includes(level)) throw new RangeError(`level is ${level}, not one, quorum or all`);
    this.#prefix = prefix;
    this.#maxAgeMs = Math.min(maxAgeMs, TTL_MS_MAX / 2);
    // With a token, a node that lacks one user's write would refuse every user.
    this.#client = new Client(endpoints, { tlsDir, timeoutMs, level, sessionToken: false });
    this.#majority = new Majority(endpoints, tlsDir, timeoutMs);
    this.#level = level;
  }

  close(): void {
    this.#client.close();
    this.#majority.close();
  }

  /** Returns a session. Asks other nodes first if it is absent or in doubt. */
  async load(id: string): Promise<Session | null> {
    const keys = keysOf(this.#prefix + id);
    let records: Records = await this.#client.getMany(keys);
    const [, , , marker] = records;
    if (marker) return null;
    let session = sessionOf(id, records);
    let question = this.#questionAbout(records);
    if (!session || (question && question.repeatAt <= performance.now())) {
      const answer = await this.#ask(keys, records);
      // Without an answer, the records may still have reached this node during the wait.
      records = answer ?? (await this.#client.getMany(keys));
      session = sessionOf(id, records);
      question = this.#questionAbout(records);
      if (question && !question.isAnswered) {
        question.isAnswered = !!answer;
        question.repeatAt = answer ? Infinity : performance.now() + HURRY_MS;
      }
    }
    const isUnproven = question && !question.isAnswered && isBare(records);
    return session && isUnproven ? { ...session, isUnproven } : session;
  }

  /** Returns the sessions that one node knows of. */
  async list(): Promise<Session[]> {
    const ids = await this.#ids();
    const records = await this.#client.getMany(ids.flatMap((id) => keysOf(this.#prefix + id)));
    return ids.flatMap((id, index) => sessionOf(id, records.slice(4 * index, 4 * index + 4)) ?? []);
  }

  /** Stores a session. One without a `previous` state is new, and is brought to a majority. */
  async save(id: string, value: string, wantedMs: number, previous?: Session): Promise<Session> {
    const key = this.#prefix + id;
    if (previous?.isUnproven) {
      // With the same expiry, the missing deadline will count for this value too.
      await this.#client.put(key, value, { ttlMs: ttlUntil(previous.savedUntil) });
      return { ...previous, value };
    }
    const lifetimeMs = Math.min(wantedMs, this.#maxAgeMs);
    const previousMs = Math.min(previous?.lifetimeMs ?? 0, this.#maxAgeMs);
    const reserveMs = reserveOf(Math.max(lifetimeMs, previousMs));
    const deadline = Date.now() + lifetimeMs;
    const batch: Batch = [[key, value], ...deadlineOf(key, deadline, lifetimeMs)];
    if (previous) await this.#client.transact({}, batch, { ttlMs: lifetimeMs + reserveMs });
    else await this.#writeToMajority(batch, lifetimeMs + reserveMs);
    const savedUntil = deadline + reserveMs;
    return { id, value, lifetimeMs, deadline, end: deadline, savedUntil, hasDeadline: true };
  }

  /** Lets a session that a request has left unchanged end after `wantedMs`. */
  async keepAlive(session: Session, wantedMs: number): Promise<Session> {
    if (session.isUnproven) return session;
    const lifetimeMs = Math.min(wantedMs, this.#maxAgeMs);
    const end = Date.now() + lifetimeMs;
    const slackMs = lifetimeMs / 100;
    if (session.end - Math.max(slackMs, ROUNDING_MS) <= end && end <= session.end + slackMs) {
      return session;
    }
    if (end < session.deadline) {
      const isShortened = session.hasDeadline && lifetimeMs < session.lifetimeMs - ROUNDING_MS;
      if (isShortened) return this.#shorten(session, end, lifetimeMs);
      // No keep-alive would move that.
      if (session.end === session.deadline) return session;
    }
    const copy = session.savedUntil < end + RESERVE_MS_MIN / 2 ? session.value : "";
    const key = KEEP_ALIVE_PREFIX + this.#prefix + session.id;
    await this.#client.put(key, copy, { ttlMs: lifetimeMs });
    return { ...session, end: Math.max(end, session.deadline) };
  }

  /** Ends a session, also against every save that is made within `maxAgeMs` from now. */
  async logOut(id: string): Promise<void> {
    await this.#writeToMajority(logoutOf(this.#prefix + id), this.#markerTtlMs);
  }

  /** Ends all sessions, without a wait for a majority. Fails if no node can list them all. */
  async logOutAll(): Promise<void> {
    for (const id of await this.#ids()) {
      await this.#client.transact({}, logoutOf(this.#prefix + id), { ttlMs: this.#markerTtlMs });
    }
  }

  /** Deletes a session without a marker, so that a later save counts. */
  async discard(id: string): Promise<void> {
    await this.#client.transact({}, deletesOf(this.#prefix + id));
  }

  get #markerTtlMs(): number {
    return Math.min(2 * this.#maxAgeMs + reserveOf(this.#maxAgeMs), TTL_MS_MAX);
  }

  /** Returns nothing unless the saved value is in doubt. */
  #questionAbout(records: Records): Question | undefined {
    const [saved, deadline] = records;
    if (!saved?.expiresAt || deadlineIn(records)?.isCertain) return undefined;
    const name = [saved, deadline].map((item) => [item?.version.hlc, item?.version.actor]).join();
    const question = this.#questions.get(name) ?? { isAnswered: false, repeatAt: -Infinity };
    this.#questions.delete(name);
    this.#questions.set(name, question);
    if (this.#questions.size > QUESTIONS_MAX) {
      const [oldest = ""] = this.#questions.keys();
      this.#questions.delete(oldest);
    }
    return question;
  }

  /** Returns what a majority has, if one answers. `records` were read at the store's level. */
  async #ask(keys: readonly string[], records: Records): Promise<Records | undefined> {
    const answer = this.#level === "one" ? await this.#majority.read(keys) : records;
    if (!answer || !isBare(answer) || this.#level === "all") return answer;
    // After a partition, the deadline may be on a minority alone.
    return (await this.#majority.readAtAll(keys)) ?? answer;
  }

  /** Writes the deadline alone. */
  async #shorten(session: Session, end: number, lifetimeMs: number): Promise<Session> {
    // A save that this request has missed may expire later than the value that it has read.
    const ttlMs = Math.max(ttlUntil(session.savedUntil), LONG_DEADLINE_TTL_MS);
    const batch = deadlineOf(this.#prefix + session.id, end, lifetimeMs);
    await this.#client.transact({}, batch, { ttlMs });
    return { ...session, lifetimeMs, deadline: end, end };
  }

  /** Returns the ids that have a saved value or a keep-alive. */
  async #ids(): Promise<string[]> {
    // A prefix such as "d" takes in these keys too.
    const others = [DEADLINE_PREFIX + this.#prefix, KEEP_ALIVE_PREFIX + this.#prefix];
    const ids = new Set<string>();
    for (const prefix of [this.#prefix, KEEP_ALIVE_PREFIX + this.#prefix]) {
      for await (const item of this.#client.scan({ prefix, keysOnly: true })) {
        const key = item.key.toString();
        const isOther = others.some((other) => other !== prefix && key.startsWith(other));
        if (!isOther) ids.add(key.slice(prefix.length));
      }
    }
    return [...ids];
  }

  /** Writes a batch that begins with a put, and brings it to a majority if there is one. */
  async #writeToMajority(batch: Batch, ttlMs: number): Promise<void> {
    const [version] = await this.#client.transact({}, batch, { ttlMs });
    if (this.#level !== "one") return;
    const records = await this.#majority.read(batch.map(([key]) => key));
    if (!records || !version) return;
    const [found] = records;
    if (!found || found.version.hlc < version.hlc) await this.#majority.write(batch, ttlMs);
  }
}

/** Makes calls to a majority or more, and gives them up if too few answer. */
class Majority {
  readonly #client: Client;
  readonly #timeoutMs: number;
  #hurriesUntil = -Infinity;

  constructor(
    endpoints: string | readonly string[],
    tlsDir: string | undefined,
    timeoutMs: number,
  ) {
    // A client leaves a node that refuses it, so these calls have one of their own.
    this.#client = new Client(endpoints, { tlsDir, level: "quorum", sessionToken: false });
    this.#timeoutMs = timeoutMs;
  }

  close(): void {
    this.#client.close();
  }

  read(keys: readonly string[]): Promise<Records | undefined> {
    return this.#call((timeoutMs) => this.#client.getMany(keys, { timeoutMs }));
  }

  /** Waits only briefly, as a voter may be away for days. */
  async readAtAll(keys: readonly string[]): Promise<Records | undefined> {
    try {
      return await this.#client.getMany(keys, { level: "all", timeoutMs: this.#timeoutMs / 20 });
    } catch (error) {
      if (error instanceof UnavailableError) return undefined;
      throw error;
    }
  }

  async write(batch: Batch, ttlMs: number): Promise<void> {
    await this.#call((timeoutMs) => this.#client.transact({}, batch, { ttlMs, timeoutMs }));
  }

  async #call<T>(call: (timeoutMs: number) => Promise<T>): Promise<T | undefined> {
    const hurries = performance.now() < this.#hurriesUntil;
    try {
      const result = await (hurries ? call(this.#timeoutMs / 20) : this.#callPatiently(call));
      this.#hurriesUntil = -Infinity;
      return result;
    } catch (error) {
      if (!(error instanceof UnavailableError || error instanceof OutcomeUnknownError)) throw error;
      if (!hurries) {
        this.#hurriesUntil = performance.now() + HURRY_MS;
        process.emitWarning(`No majority answers, so sessions rely on one node: ${error.message}`);
      }
      return undefined;
    }
  }

  async #callPatiently<T>(call: (timeoutMs: number) => Promise<T>): Promise<T> {
    try {
      return await call(this.#timeoutMs / 3);
    } catch (error) {
      if (!hasReason(error, "UNREACHABLE")) throw error;
    }
    // No node has said that it lacks a majority, so this machine may only be busy.
    return call(this.#timeoutMs);
  }
}

function keysOf(key: string): string[] {
  return [key, DEADLINE_PREFIX + key, KEEP_ALIVE_PREFIX + key, MARKER_PREFIX + key];
}

function deadlineOf(key: string, deadline: number, lifetimeMs: number): Batch {
  return [
    [DEADLINE_PREFIX + key, `${Math.floor(deadline)} ${Math.floor(lifetimeMs)}`],
    [KEEP_ALIVE_PREFIX + key, null],
  ];
}

function deletesOf(key: string): Batch {
  return [key, DEADLINE_PREFIX + key, KEEP_ALIVE_PREFIX + key].map((each) => [each, null]);
}

function logoutOf(key: string): Batch {
  return [[MARKER_PREFIX + key, ""], ...deletesOf(key)];
}

function reserveOf(lifetimeMs: number): number {
  return Math.max(lifetimeMs, RESERVE_MS_MIN);
}

function expiryOf(item: Item | null | undefined): number {
  return item ? (item.expiresAt?.getTime() ?? Infinity) : -Infinity;
}

function ttlUntil(moment: number): number {
  return Math.min(Math.max(moment - Date.now(), 1), TTL_MS_MAX);
}

function isAfter(one: Version, other: Version): boolean {
  return one.hlc === other.hlc ? one.actor > other.actor : one.hlc > other.hlc;
}

function deadlineIn([saved, record]: Records): Deadline | undefined {
  const words = record?.value.toString().match(/^(\d+) (\d+)/);
  if (!saved || !record || !words) return undefined;
  const [end, lifetimeMs] = [Number(words[1]), Number(words[2])];
  const [until, savedUntil] = [expiryOf(record), expiryOf(saved)];
  const isLong = Math.abs(until - (end - lifetimeMs) - LONG_DEADLINE_TTL_MS) < RESERVE_MS_MIN / 2;
  const fits = Math.abs(until - savedUntil) < SAME_BATCH_MS || (isLong && until > savedUntil);
  const isNewer = isAfter(record.version, saved.version);
  // An import or a mirror gives new versions in any order, so an older deadline may count too.
  if (!(isNewer || fits)) return undefined;
  return { end: Math.min(end, savedUntil), lifetimeMs, isCertain: isNewer && fits };
}

/** Says whether nothing but the saved value's expiry tells when the session ends. */
function isBare(records: Records): boolean {
  const [saved, , keepAlive, marker] = records;
  return !!saved?.expiresAt && !keepAlive && !marker && !deadlineIn(records);
}

function sessionOf(id: string, records: Records): Session | null {
  const [saved, , keepAlive, marker] = records;
  const holder = saved ?? keepAlive;
  if (marker || !holder || holder.value.length === 0) return null;
  const now = Date.now();
  const found = deadlineIn(records);
  if (found && found.end <= now && !keepAlive) return null;
  const savedUntil = expiryOf(saved);
  const deadline = found?.end ?? savedUntil;
  const lifetimeMs = found?.lifetimeMs ?? expiryOf(holder) - now;
  const end = Math.max(deadline, expiryOf(keepAlive));
  const value = holder.value.toString();
  return { id, value, lifetimeMs, deadline, end, savedUntil, hasDeadline: !!found };
}
