// One call. Each node that it asks has until the deadline, as if it were the only one.

import { type Connection, Failure, Limit } from "./connection";
import type { Failover } from "./failover";
import { ANSWERS, Failures, refusalOf } from "./failures";
import { type Turn, Turns } from "./turns";

/** A write that cannot be repeated goes only to a node that has answered this lately. */
const FRESH_MS = 1000;
/**
 * A node may hold a write until shortly before its deadline, and then refuse it. A second refusal
 * would hardly be back in time, and the outcome would then be unknown.
 */
const LAST_REFUSAL_MS = 500;
/** A write that may be repeated must arrive within its head start, and within this time. */
const ARRIVAL_MS_MAX = 5000;
/** After a write has come late, clocks or the link make such a bound useless for this time. */
const UNBOUND_MS = 10_000;

/** A read; a write that may be done twice; a write that must not. */
export type Kind = "read" | "repeatable" | "once";

/** Unless its kind is "once", it may run on several connections at a time. */
export type Attempt<T> = (connection: Connection, limit: Limit) => Promise<T>;

/** One turn of an endpoint: a probe if that is needed, and then an attempt. */
interface Visit<T> {
  readonly turn: Turn;
  readonly connection: Connection;
  readonly isFirst: boolean;
  /** Whether it has begun while another was under way. */
  readonly isHedge: boolean;
  sentAt?: number | undefined;
  result?: T;
  error?: unknown;
}

export class Call<T> {
  readonly #failover: Failover;
  readonly #kind: Kind;
  readonly #attempt: Attempt<T>;
  readonly #limit: Limit;
  readonly #beginBy: number;
  readonly #repeatBy: number;
  readonly #turns: Turns;
  readonly #failures = new Failures();
  /** The visits that hold a connection, and those of them that are between two steps. */
  readonly #visits = new Set<Visit<T>>();
  readonly #ready: Visit<T>[] = [];
  /** A silent link may deliver a copy of the write until then. */
  #strayUntil = -Infinity;
  #wake = () => {};

  constructor(failover: Failover, kind: Kind, timeoutMs: number, attempt: Attempt<T>) {
    this.#failover = failover;
    this.#kind = kind;
    this.#attempt = attempt;
    this.#limit = new Limit(timeoutMs);
    // An attempt with next to no time would only turn a refusal into an unknown outcome.
    this.#beginBy = performance.now() + timeoutMs * 0.9;
    this.#repeatBy = performance.now() + timeoutMs - Math.min(timeoutMs / 4, LAST_REFUSAL_MS);
    this.#turns = new Turns(failover.begin(), timeoutMs);
  }

  /** Rejects with an error of errors.ts, or with the reason of `signal`, which is for reads. */
  async run(signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    const wake = () => this.#wake();
    signal?.addEventListener("abort", wake);
    try {
      this.#begin({ isFirst: true });
      for (; ; signal?.throwIfAborted()) {
        const visit = this.#ready.shift();
        if (!visit) {
          await this.#wait();
        } else if (visit.error instanceof Failure && visit.error.reason === "CALL_LATE") {
          this.#unbind(visit, visit.error);
        } else if (!visit.error && visit.sentAt === undefined) {
          const sending = this.#send(visit);
          // So nothing else is sent until the outcome is known.
          if (this.#kind === "once") await sending;
        } else if (this.#conclude(visit)) {
          await this.#settle(visit);
          if (visit.error) throw refusalOf(visit.error as Failure);
          return visit.result as T;
        }
      }
    } finally {
      signal?.removeEventListener("abort", wake);
      this.#limit.cancel();
      for (const visit of this.#visits) {
        visit.connection.answeredAt = undefined;
        this.#end(visit);
      }
    }
  }

  /** Waits until a step has ended or a turn is due. Throws if neither is to come. */
  async #wait(): Promise<void> {
    const now = performance.now();
    const { nextAt } = this.#turns;
    const { closed } = this.#failover;
    const hasTurn = !this.#failures.refusal && Math.max(now, nextAt) < this.#beginBy;
    if (hasTurn && (nextAt <= now || closed.aborted)) return this.#begin({ isFirst: false });
    if (this.#visits.size > 0) return this.#sleep(hasTurn ? nextAt - now : undefined);
    if (!hasTurn) throw this.#failures.error;
    const wake = () => this.#wake();
    closed.addEventListener("abort", wake);
    await this.#sleep(nextAt - now);
    closed.removeEventListener("abort", wake);
  }

  async #sleep(ms: number | undefined): Promise<void> {
    const timer = ms === undefined ? undefined : setTimeout(() => this.#wake(), ms);
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    clearTimeout(timer);
  }

  #begin({ isFirst }: { isFirst: boolean }): void {
    const turn = this.#turns.take();
    try {
      const connection = this.#failover.hold(turn.endpoint);
      const visit = { turn, connection, isFirst, isHedge: this.#visits.size > 0 };
      this.#visits.add(visit);
      if (this.#needsProbe(visit)) void this.#step(visit);
      else this.#ready.push(visit);
    } catch (error) {
      this.#failures.refusal = error;
    }
  }

  /** A probe shows that a node is there, and knows levels and tokens, before a write is risked. */
  #needsProbe({ connection, isHedge }: Visit<T>): boolean {
    if (connection.answeredAt === undefined || (isHedge && this.#kind !== "read")) return true;
    if (this.#kind !== "once") return false;
    return !connection.isReady || performance.now() - connection.answeredAt > FRESH_MS;
  }

  async #send(visit: Visit<T>): Promise<void> {
    if (performance.now() >= this.#beginBy && !visit.isFirst) return this.#end(visit);
    visit.sentAt = performance.now();
    await this.#step(visit);
  }

  /** Has a write sent again that came too late, as this call still waits for it. */
  #unbind(visit: Visit<T>, failure: Failure): void {
    this.#failover.unboundUntil = performance.now() + UNBOUND_MS;
    this.#failures.note(failure);
    visit.error = visit.sentAt = undefined;
    this.#ready.push(visit);
  }

  #limitOfAttempt(): Limit {
    if (this.#kind !== "repeatable" || performance.now() < this.#failover.unboundUntil) {
      return this.#limit;
    }
    return this.#limit.arrivingWithin(Math.min(this.#arrivalMs, this.#limit.leftMs));
  }

  get #arrivalMs(): number {
    return Math.min(this.#turns.headStartMs, ARRIVAL_MS_MAX);
  }

  /** Makes the probe or the attempt. */
  async #step(visit: Visit<T>): Promise<void> {
    const { connection, sentAt } = visit;
    try {
      if (sentAt === undefined) await connection.unary("Wait", {}, this.#limit);
      else visit.result = await this.#attempt(connection, this.#limitOfAttempt());
      connection.answeredAt = performance.now();
    } catch (error) {
      visit.error = error;
    }
    // An outcome goes before the probes that have ended meanwhile, or they would lead to a repeat.
    if (sentAt === undefined) this.#ready.push(visit);
    else this.#ready.unshift(visit);
    this.#wake();
  }

  /** Learns from a visit that is over. Returns whether it has the answer of the call. */
  #conclude(visit: Visit<T>): boolean {
    const { connection, error, sentAt } = visit;
    this.#end(visit);
    if (!error) return true;
    if (!(error instanceof Failure)) {
      this.#failures.refusal = error;
      throw this.#failures.error;
    }
    const isSent = sentAt !== undefined && !error.isUnsent;
    const verdict = this.#failover.judge(connection, error);
    if (!verdict) {
      if (ANSWERS.includes(error.reason) || (isSent && this.#kind === "once")) return true;
      this.#failures.refusal = refusalOf(error);
      return false;
    }
    // A hedge has had only a part of the time.
    if (!visit.isHedge) this.#failover.leave(error);
    this.#failures.note(error);
    const isWrite = isSent && this.#kind !== "read";
    if (verdict.isUnknown && isWrite) this.#failures.unknown = error;
    if (isSent && this.#kind === "repeatable" && connection.isDead) {
      this.#strayUntil = Math.max(this.#strayUntil, sentAt + this.#arrivalMs);
    }
    if (this.#failures.unknown && this.#kind === "once") throw this.#failures.error;
    const isLast = isWrite && performance.now() >= this.#repeatBy;
    this.#turns.end(visit.turn, { mayPass: verdict.mayPass && !isLast });
    return false;
  }

  /** Prepares for later calls, once a node has answered this one. */
  async #settle(winner: Visit<T>): Promise<void> {
    if (!winner.isFirst) this.#failover.prefer(winner.turn.endpoint);
    // A copy of a write that has only just been sent could land after the program's next write.
    while (this.#kind === "repeatable") {
      for (const visit of this.#ready.splice(0)) this.#end(visit);
      const sentAt = Math.max(...Array.from(this.#visits, (visit) => visit.sentAt ?? -Infinity));
      const copiesEnd = Math.max(sentAt + this.#turns.headStartMs, this.#strayUntil);
      const leftMs = Math.min(copiesEnd, this.#beginBy) - performance.now();
      if (leftMs <= 0) return;
      await this.#sleep(leftMs);
    }
  }

  #end(visit: Visit<T>): void {
    this.#visits.delete(visit);
    visit.connection.release();
  }
}
