// A store for express-session that works at sites that are cut apart: docs/clients.md.
//
// The last write of a key wins, so a save at one site would undo a mere delete at another. A logout
// therefore also puts a marker under a key that no save writes, and a session counts only without.

import { type SessionData, Store } from "express-session";
import { Client, type ClientOptions } from "./client";
import { toTtl } from "./wire";

const PREFIX = "session:";
const MARKER_PREFIX = "logout:";
const MAX_AGE_MS = 30 * 24 * 3600 * 1000;

export interface StoreOptions extends Pick<ClientOptions, "tlsDir" | "timeoutMs"> {
  /** What the keys of sessions begin with. By default "session:". */
  prefix?: string;
  /**
   * The longest that a session lives after its last request, by default 30 days. A logout wins
   * against every save that is made within so long after it.
   */
  maxAgeMs?: number;
}

type Callback<T> = (error: unknown, result?: T) => void;

export class SlipstreamStore extends Store {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #maxAgeMs: number;

  constructor(endpoints: string | readonly string[], options: StoreOptions = {}) {
    super();
    const { tlsDir, timeoutMs, prefix = PREFIX, maxAgeMs = MAX_AGE_MS } = options;
    if (MARKER_PREFIX.startsWith(prefix)) {
      throw new RangeError(`the prefix "${prefix}" would take in the markers of logouts`);
    }
    toTtl(maxAgeMs);
    this.#prefix = prefix;
    this.#maxAgeMs = maxAgeMs;
    // A node that is cut off would refuse a higher level, and a token from the other side.
    this.#client = new Client(endpoints, { tlsDir, timeoutMs, level: "one", sessionToken: false });
  }

  close(): void {
    this.#client.close();
  }

  override get(sid: string, callback: Callback<SessionData | null>): void {
    this.#answer(callback, () => this.#load(sid));
  }

  override set(sid: string, session: SessionData, callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      const ttlMs = this.#ttlOf(session);
      if (ttlMs <= 0) await this.#client.delete(this.#prefix + sid);
      else await this.#client.put(this.#prefix + sid, JSON.stringify(session), { ttlMs });
    });
  }

  override touch(sid: string, session: SessionData, callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      const ttlMs = this.#ttlOf(session);
      if (ttlMs <= 0) await this.#client.delete(this.#prefix + sid);
      else await this.#client.touch(this.#prefix + sid, ttlMs);
    });
  }

  override destroy(sid: string, callback?: Callback<void>): void {
    this.#answer(callback, () => this.#logOut(sid));
  }

  /** Gives the sessions by their ids. */
  override all(callback: Callback<Record<string, SessionData>>): void {
    this.#answer(callback, async () => Object.fromEntries(await this.#list()));
  }

  override length(callback: Callback<number>): void {
    this.#answer(callback, async () => (await this.#list()).size);
  }

  /** Logs out of every session that the node has. */
  override clear(callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      for (const sid of (await this.#list()).keys()) await this.#logOut(sid);
    });
  }

  async #load(sid: string): Promise<SessionData | null> {
    const key = this.#prefix + sid;
    const [session, marker] = await this.#client.getMany([key, MARKER_PREFIX + key]);
    return session && !marker ? JSON.parse(session.value.toString()) : null;
  }

  async #logOut(sid: string): Promise<void> {
    const key = this.#prefix + sid;
    // It outlives a session that is saved as late as maxAgeMs from now.
    const ttlMs = 2 * this.#maxAgeMs;
    await this.#client.transact({}, { [MARKER_PREFIX + key]: "", [key]: null }, { ttlMs });
  }

  async #list(): Promise<Map<string, SessionData>> {
    const sessions = new Map<string, SessionData>();
    for await (const { key, value } of this.#client.scan({ prefix: this.#prefix })) {
      sessions.set(key.toString().slice(this.#prefix.length), JSON.parse(value.toString()));
    }
    const prefix = MARKER_PREFIX + this.#prefix;
    for await (const { key } of this.#client.scan({ prefix, keysOnly: true })) {
      sessions.delete(key.toString().slice(prefix.length));
    }
    return sessions;
  }

  #ttlOf({ cookie }: SessionData): number {
    if (!cookie?.expires) return this.#maxAgeMs;
    return Math.min(new Date(cookie.expires).getTime() - Date.now(), this.#maxAgeMs);
  }

  /** What a callback throws is not taken for an error of the store. */
  #answer<T>(callback: Callback<T> | undefined, work: () => Promise<T>): void {
    work().then(
      (result) => callback && process.nextTick(callback, null, result),
      (error) => (callback ? process.nextTick(callback, error) : process.emitWarning(error)),
    );
  }
}
