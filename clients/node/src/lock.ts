// A lock is a key whose value names its holder, with a time to live: docs/serial.md.

import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import type { Kind } from "./call";
import { LockHeldError, LockLostError, OutcomeUnknownError, UnavailableError } from "./errors";
import { awaitUnlessAborted, backoffMs, checkDuration, pause, Stopwatch } from "./time";
import type { Version } from "./types";

const TTL_MS = 10_000;
const PAUSE_MS_MAX = 500;
/** Timers stand still while the machine is suspended, so a holder reads the clock this often. */
const TICK_MS = 1000;
/** A caller that gives up may close its client next, so it waits this long for a withdrawal. */
const WITHDRAWAL_MS_MAX = 1000;
/** Waiting does not mend these. */
const LASTING_REASONS = ["SERVER_OLD", "MEMBER_OLD"];

export interface LockOptions {
  /** How long the lock outlasts a holder that is dead or cut off. By default 10 s. */
  ttlMs?: number;
  /** How long to wait for another holder, or for a majority. By default, for ever. */
  waitMs?: number;
  /** Ends the wait with the signal's reason. It has no effect on a lock that the program has. */
  signal?: AbortSignal;
}

/** @internal The key of a lock. */
export interface LockKey {
  readonly name: string;
  /** Is aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Compares and sets at level serial; null stands for no value. Returns null on a conflict. */
  swap(
    kind: Kind,
    expected: string | null,
    value: string | null,
    options: { ttlMs?: number; timeoutMs?: number },
  ): Promise<Version | null>;
}

/** The effort to get a lock. */
interface Claim {
  readonly holder: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly givenUp: AbortSignal;
  /** Whether a grant may have been made. That may still happen long after it was asked for. */
  mayBeOurs: boolean;
}

/** A lock that is renewed until it is released or lost. */
export class Lock {
  readonly #key: LockKey;
  readonly #holder: string;
  readonly #ttlMs: number;
  readonly #losing = new AbortController();
  /** Is aborted when the lock is released or lost. */
  readonly #ending = new AbortController();
  /** Runs since the request that last wrote the key was sent. */
  #lease: Stopwatch;
  #leaseTimer: NodeJS.Timeout | undefined;
  /** Why the last renewal has failed, for the message. */
  #obstacle = "";

  /** @internal Programs call Client.lock. */
  static async acquire(key: LockKey, options: LockOptions): Promise<Lock> {
    const { ttlMs = TTL_MS, waitMs = Infinity, signal } = options;
    checkDuration("ttlMs", ttlMs);
    if (!(waitMs >= 0)) throw new RangeError(`waitMs is ${waitMs}, not 0 or more`);
    const holder = `${hostname()}:${process.pid}:${randomBytes(8).toString("hex")}`;
    signal?.throwIfAborted();
    const giving = new AbortController();
    const giveUp = () => giving.abort(signal?.reason);
    const claim = { holder, ttlMs, waitMs, givenUp: giving.signal, mayBeOurs: false };
    // A try is not cancelled with its caller, since it might be granted after its withdrawal.
    const contest = Lock.#contend(key, claim).catch(async (error: unknown) => {
      giving.abort(error);
      // The first error says more, and the key expires anyway.
      if (claim.mayBeOurs) await key.swap("repeatable", holder, null, {}).catch(() => {});
      throw giving.signal.reason;
    });
    signal?.addEventListener("abort", giveUp);
    try {
      return await awaitUnlessAborted(contest, giving.signal, WITHDRAWAL_MS_MAX);
    } finally {
      signal?.removeEventListener("abort", giveUp);
    }
  }

  static async #contend(key: LockKey, claim: Claim): Promise<Lock> {
    const { holder, ttlMs, waitMs, givenUp } = claim;
    const waiting = new Stopwatch();
    for (let round = 0; !givenUp.aborted; round++) {
      const wasSettled = !claim.mayBeOurs;
      let obstacle: Error | undefined;
      try {
        let lease = new Stopwatch();
        // After one unknown outcome a second does no harm, as a renewal follows.
        let grant = await key.swap(wasSettled ? "once" : "repeatable", null, holder, { ttlMs });
        if (grant) claim.mayBeOurs = true;
        const isShort = () => lease.elapsedMs > (ttlMs * 2) / 3;
        // A renewal adopts a grant whose answer was lost, and lengthens one that came late.
        if (grant ? isShort() : claim.mayBeOurs) {
          lease = new Stopwatch();
          grant = await key.swap("repeatable", holder, holder, { ttlMs });
        }
        if (givenUp.aborted) break;
        if (grant && !isShort()) return new Lock(grant.hlc, key, holder, ttlMs, lease);
      } catch (error) {
        if (error instanceof OutcomeUnknownError) claim.mayBeOurs = true;
        else if (!isPassing(error)) throw error;
        obstacle = error;
      }
      const leftMs = waitMs - waiting.elapsedMs;
      // However short the wait, an unknown outcome gets one more try that settles it.
      if (leftMs <= 0 && !(wasSettled && claim.mayBeOurs)) {
        const detail = `somebody else holds the lock ${key.name}`;
        throw obstacle ?? new LockHeldError({ reason: "LOCK_HELD", code: "ABORTED", detail });
      }
      await pause(Math.min(backoffMs(round, PAUSE_MS_MAX), leftMs), key.closed);
    }
    throw givenUp.reason;
  }

  private constructor(
    /** Rises from grant to grant. What the lock guards can refuse a lower one than it has seen. */
    readonly fencingToken: bigint,
    key: LockKey,
    holder: string,
    ttlMs: number,
    lease: Stopwatch,
  ) {
    this.#key = key;
    this.#holder = holder;
    this.#ttlMs = ttlMs;
    this.#lease = lease;
    this.#watchLease();
    key.closed.addEventListener("abort", this.#onClosed);
    if (key.closed.aborted) this.#onClosed();
    void this.#renew();
  }

  /** Whether the lock is still held. It reads the clock, so it is right after a suspend too. */
  get held(): boolean {
    if (this.#leftMs <= 0) this.#lose("it was not renewed in time");
    return !this.#ending.signal.aborted;
  }

  /** Is aborted, with a LockLostError, when the lock is lost. */
  get lost(): AbortSignal {
    return this.#losing.signal;
  }

  /** Frees the lock. Rejects with a LockLostError if it was lost before. */
  async release(): Promise<void> {
    if (!this.held) return this.lost.throwIfAborted();
    this.#end();
    await this.#key.swap("repeatable", this.#holder, null, {});
  }

  /** How long the key lasts at least. */
  get #leftMs(): number {
    return this.#ttlMs - this.#lease.elapsedMs;
  }

  async #renew(): Promise<void> {
    while (this.held) {
      const leftMs = this.#leftMs;
      const dueInMs = leftMs - (this.#ttlMs * 2) / 3;
      if (dueInMs > 0) {
        await pause(Math.min(dueInMs, TICK_MS), this.#ending.signal);
        continue;
      }
      try {
        const lease = new Stopwatch();
        // It may be done twice, as nobody else writes this value.
        const options = { ttlMs: this.#ttlMs, timeoutMs: leftMs };
        const renewal = await this.#key.swap("repeatable", this.#holder, this.#holder, options);
        if (!renewal) this.#lose("its key is gone, or has another value");
        else if (this.held) this.#lease = lease;
        this.#obstacle = "";
      } catch (error) {
        // The lease holds whatever the error, and its end bounds these tries.
        this.#obstacle = ` (${(error as Error).message})`;
        await pause(backoffMs(1), this.#ending.signal);
      }
    }
  }

  /** Loses the lock when its lease is over, also while a renewal is under way. */
  #watchLease(): void {
    if (!this.held) return;
    this.#leaseTimer = setTimeout(() => this.#watchLease(), Math.min(this.#leftMs, TICK_MS));
  }

  readonly #onClosed = () => this.#lose("the client was closed");

  #lose(why: string): void {
    if (this.#ending.signal.aborted) return;
    this.#end();
    const detail = `the lock ${this.#key.name} is lost: ${why}${this.#obstacle}`;
    this.#losing.abort(new LockLostError({ reason: "LOCK_LOST", code: "ABORTED", detail }));
  }

  #end(): void {
    this.#ending.abort();
    clearTimeout(this.#leaseTimer);
    this.#key.closed.removeEventListener("abort", this.#onClosed);
  }
}

function isPassing(error: unknown): error is UnavailableError {
  return error instanceof UnavailableError && !LASTING_REASONS.includes(error.reason);
}
