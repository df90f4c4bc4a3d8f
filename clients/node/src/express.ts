// A store for express-session: docs/sessions.md. The rules of sessions are in sessions.ts.

import { type SessionData, Store } from "express-session";
import { checkOptions, type Names } from "./options";
import { type Session, type SessionOptions, Sessions } from "./sessions";

export interface StoreOptions extends SessionOptions {}

const STORE_OPTIONS: Names<StoreOptions> = {
  tlsDir: true,
  timeoutMs: true,
  prefix: true,
  maxAgeMs: true,
  level: true,
};

type Callback<T> = (error: unknown, result?: T) => void;

/** What a request has read or saved last, and when. */
interface Origin {
  readonly session: Session;
  readonly at: number;
}

/** A response that has stayed open for longer reads its session again before it keeps it alive. */
const ORIGIN_AGE_MS_MAX = 10_000;

export class SlipstreamStore extends Store {
  readonly #sessions: Sessions;
  /** By the data of each request. */
  readonly #origins = new WeakMap<SessionData, Origin>();

  constructor(
    endpoints: string | readonly string[],
    options: StoreOptions = {},
    ...surplus: never[]
  ) {
    super();
    checkOptions("SlipstreamStore", options, STORE_OPTIONS, surplus);
    this.#sessions = new Sessions(endpoints, options);
  }

  close(): void {
    this.#sessions.close();
  }

  override get(sid: string, callback: Callback<SessionData | null>): void {
    this.#answer(callback, async () => {
      const session = await this.#sessions.load(sid);
      if (!session) return null;
      const data: SessionData = JSON.parse(session.value);
      this.#origins.set(data, { session, at: Date.now() });
      return data;
    });
  }

  /** Express calls this with what `get` gave, and hands the result to `set` or `touch`. */
  override createSession(
    ...[request, data]: Parameters<Store["createSession"]>
  ): ReturnType<Store["createSession"]> {
    const created = super.createSession(request, data);
    const origin = this.#origins.get(data);
    if (origin) this.#origins.set(created, origin);
    return created;
  }

  override set(sid: string, data: SessionData, callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      const lifetimeMs = lifetimeOf(data);
      if (lifetimeMs <= 0) return this.#sessions.discard(sid);
      const previous = this.#originOf(sid, data)?.session;
      const session = await this.#sessions.save(sid, JSON.stringify(data), lifetimeMs, previous);
      this.#origins.set(data, { session, at: Date.now() });
    });
  }

  override touch(sid: string, data: SessionData, callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      const lifetimeMs = lifetimeOf(data);
      if (lifetimeMs <= 0) return this.#sessions.discard(sid);
      const origin = this.#originOf(sid, data);
      const isFresh = origin && Date.now() - origin.at < ORIGIN_AGE_MS_MAX;
      const session = isFresh ? origin.session : await this.#sessions.load(sid);
      if (session) await this.#sessions.keepAlive(session, lifetimeMs);
    });
  }

  override destroy(sid: string, callback?: Callback<void>): void {
    this.#answer(callback, () => this.#sessions.logOut(sid));
  }

  /** Gives the sessions by their ids. */
  override all(callback: Callback<Record<string, SessionData>>): void {
    this.#answer(callback, async () => {
      const sessions = await this.#sessions.list();
      return Object.fromEntries(sessions.map(({ id, value }) => [id, JSON.parse(value)]));
    });
  }

  override length(callback: Callback<number>): void {
    this.#answer(callback, async () => (await this.#sessions.list()).length);
  }

  /** Logs out of every session. Fails if no node can list them all. */
  override clear(callback?: Callback<void>): void {
    this.#answer(callback, () => this.#sessions.logOutAll());
  }

  #originOf(sid: string, data: SessionData): Origin | undefined {
    const origin = this.#origins.get(data);
    return origin?.session.id === sid ? origin : undefined;
  }

  /** What a callback throws is not taken for an error of the store. */
  #answer<T>(callback: Callback<T> | undefined, work: () => Promise<T>): void {
    work().then(
      (result) => callback && process.nextTick(callback, null, result),
      (error) => (callback ? process.nextTick(callback, error) : process.emitWarning(error)),
    );
  }
}

/**
 * A cookie without a date lasts as long as the store lets it. The date itself may be long past: it
 * is that of the last save until the headers go out, and then stays while the response is open.
 */
function lifetimeOf({ cookie }: SessionData): number {
  if (!cookie?.expires) return Infinity;
  return cookie.originalMaxAge ?? new Date(cookie.expires).getTime() - Date.now();
}
