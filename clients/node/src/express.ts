// A store for express-session: docs/sessions.md. The rules of sessions are in sessions.ts.

import { type SessionData, Store } from "express-session";
import { type Session, type SessionOptions, Sessions } from "./sessions";

export interface StoreOptions extends SessionOptions {}

type Callback<T> = (error: unknown, result?: T) => void;

export class SlipstreamStore extends Store {
  readonly #sessions: Sessions;
  /** For the data of each request, what that request has read or saved last. */
  readonly #origins = new WeakMap<SessionData, Session>();

  constructor(endpoints: string | readonly string[], options: StoreOptions = {}) {
    super();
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
      this.#origins.set(data, session);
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
      const origin = this.#originOf(sid, data);
      const saved = await this.#sessions.save(sid, JSON.stringify(data), lifetimeMs, origin);
      this.#origins.set(data, saved);
    });
  }

  override touch(sid: string, data: SessionData, callback?: Callback<void>): void {
    this.#answer(callback, async () => {
      const lifetimeMs = lifetimeOf(data);
      if (lifetimeMs <= 0) return this.#sessions.discard(sid);
      const origin = this.#originOf(sid, data) ?? (await this.#sessions.load(sid));
      if (origin) await this.#sessions.keepAlive(origin, lifetimeMs);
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

  /** Logs out of every session that the node has. */
  override clear(callback?: Callback<void>): void {
    this.#answer(callback, () => this.#sessions.logOutAll());
  }

  #originOf(sid: string, data: SessionData): Session | undefined {
    const origin = this.#origins.get(data);
    return origin?.id === sid ? origin : undefined;
  }

  /** What a callback throws is not taken for an error of the store. */
  #answer<T>(callback: Callback<T> | undefined, work: () => Promise<T>): void {
    work().then(
      (result) => callback && process.nextTick(callback, null, result),
      (error) => (callback ? process.nextTick(callback, error) : process.emitWarning(error)),
    );
  }
}

/** A cookie without a date lasts as long as the store lets it. */
function lifetimeOf({ cookie }: SessionData): number {
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : Infinity;
}
