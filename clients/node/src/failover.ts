// Which node a call goes to, and what follows when it fails there: docs/clients.md.

import { setMaxListeners } from "node:events";
import { Connection, Failure } from "./connection";
import { ConflictError, OutcomeUnknownError, SlipstreamError, UnavailableError } from "./errors";
import { FailbackSchedule, isNodeReady } from "./failback";
import { backoffMs, pause } from "./time";
import type { TlsDirectory } from "./tls";

/** A call's time is shared among so many nodes, so that silent ones do not use it up. */
const SHARES_MAX = 3;
/** A write that cannot be repeated goes only to a node that has answered this lately. */
const FRESH_MS = 1000;
const TLS_CHECK_MS = 2000;
/** A refusal leaves a younger connection alone, so that handshakes do not swamp the node. */
const RENEWAL_AGE_MS_MIN = 200;

/** A read; a write that may be done twice; a write that must not. */
export type Kind = "read" | "repeatable" | "once";

export type Attempt<T> = (connection: Connection, limitMs: number) => Promise<T>;

interface Verdict {
  /** Whether a write may have been done. */
  isUnknown: boolean;
  /** Whether the same node may do better within the call. */
  mayPass: boolean;
}

const PASSING = { isUnknown: false, mayPass: true };
const LASTING = { isUnknown: false, mayPass: false };
const UNKNOWN = { isUnknown: true, mayPass: true };

/** The failures after which another node is worth asking, by reason. */
const VERDICTS: Readonly<Record<string, Verdict>> = {
  DISK_HANGS: PASSING,
  DRAINING: PASSING,
  LEVEL_UNREACHABLE: PASSING,
  MIRROR_INCOMPLETE: PASSING,
  NODE_STALE: PASSING,
  NOT_A_MEMBER: PASSING,
  TOO_BUSY: PASSING,
  CLOCK_WRONG: LASTING,
  MEMBERS_DIFFER: LASTING,
  MEMBER_OLD: LASTING,
  RECORD_DAMAGED: LASTING,
  SERVER_OLD: LASTING,
  TOKEN_AHEAD: LASTING,
  DISK_FULL: { isUnknown: true, mayPass: false },
  ENGINE_FAILED: UNKNOWN,
  OUTCOME_UNKNOWN: UNKNOWN,
  // The codes of failures without a reason.
  CANCELLED: UNKNOWN,
  DEADLINE_EXCEEDED: UNKNOWN,
  INTERNAL: UNKNOWN,
  UNAVAILABLE: UNKNOWN,
  UNKNOWN: UNKNOWN,
};

/** The nodes that a client knows, and its connections to them. */
export class Failover {
  readonly #endpoints: readonly string[];
  /** An endpoint whose connection was dropped has null. */
  readonly #connections = new Map<string, Connection | null>();
  readonly #tls: TlsDirectory | undefined;
  readonly #token: () => string;
  readonly #failback = new FailbackSchedule();
  readonly #closing = new AbortController();
  #tlsCheckedAt = performance.now();
  /** The index of the endpoint that is asked first. */
  #current = 0;

  /** `token` returns the session token that the next call would send. */
  constructor(endpoints: readonly string[], tls: TlsDirectory | undefined, token: () => string) {
    this.#endpoints = endpoints;
    this.#tls = tls;
    this.#token = token;
    // Each watch, lock and pause listens.
    setMaxListeners(0, this.closed);
  }

  /** The endpoints, from the one that is asked first. */
  get order(): readonly string[] {
    return [...this.#endpoints.slice(this.#current), ...this.#endpoints.slice(0, this.#current)];
  }

  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  /** Attempts under way go on to their end; no new one begins. */
  close(): void {
    this.#closing.abort();
    this.#dropAll();
  }

  /** Returns how much of a call's time one node may take. */
  shareOf(timeoutMs: number): number {
    return timeoutMs / Math.min(SHARES_MAX, this.#endpoints.length);
  }

  /** Makes attempts at one node after the other. Rejects with an error of errors.ts. */
  async call<T>(kind: Kind, timeoutMs: number, attempt: Attempt<T>): Promise<T> {
    if (this.#current > 0 && this.#failback.beginCheck()) void this.#failBack();
    const end = performance.now() + timeoutMs;
    const shareMs = this.shareOf(timeoutMs);
    // An attempt with next to no time would only turn a refusal into an unknown outcome.
    const isLate = (pauseMs = 0) => end - performance.now() - pauseMs < timeoutMs / 10;
    const failures: Failure[] = [];
    let unknown: Failure | undefined;
    let endpoints = this.order;
    for (let round = 0; ; round++) {
      for (const endpoint of endpoints) {
        let connection: Connection | undefined;
        let isSent = false;
        try {
          connection = this.hold(endpoint);
          if (needsProbe(connection, kind)) {
            await probe(connection, Math.min(shareMs, end - performance.now()));
            if (failures.length > 0 && isLate()) break;
          }
          const leftMs = end - performance.now();
          isSent = true;
          const limitMs = kind === "once" ? leftMs : Math.min(shareMs, leftMs);
          const result = await attempt(connection, limitMs);
          connection.answeredAt = performance.now();
          if (failures.length > 0) this.prefer(endpoint);
          return result;
        } catch (error) {
          if (!connection || !(error instanceof Failure)) {
            throw unknown ? outcomeUnknown(unknown) : error;
          }
          const verdict = this.judge(connection, error);
          if (!verdict) throw refusal(error, unknown);
          const mayBeDone = verdict.isUnknown && isSent && !error.isUnsent;
          if (mayBeDone && kind !== "read") unknown = error;
          if (unknown && kind === "once") throw outcomeUnknown(unknown);
          if (!verdict.mayPass) endpoints = endpoints.filter((other) => other !== endpoint);
          failures.push(error);
        } finally {
          connection?.release();
        }
        if (isLate()) break;
      }
      const pauseMs = backoffMs(round);
      if (endpoints.length === 0 || isLate(pauseMs)) {
        throw unknown ? outcomeUnknown(unknown) : unavailable(failures);
      }
      await pause(pauseMs, this.closed);
    }
  }

  /** Returns the connection to a node, which the caller must release. Throws CLOSED. */
  hold(endpoint: string): Connection {
    if (this.closed.aborted) {
      const detail = "the client is closed";
      throw new SlipstreamError({ reason: "CLOSED", code: "CANCELLED", detail });
    }
    if (this.#tls && performance.now() - this.#tlsCheckedAt > TLS_CHECK_MS) this.#refreshTls();
    let connection = this.#connections.get(endpoint);
    if (!connection || connection.isDead) {
      connection?.release();
      // The address that the resolver names first may be that of the node which has just failed.
      connection = new Connection(endpoint, { tls: this.#tls, shuffles: connection !== undefined });
      this.#connections.set(endpoint, connection);
    }
    connection.hold();
    return connection;
  }

  /** Learns from a failure. Returns undefined if no other node would answer otherwise. */
  judge(connection: Connection, failure: Failure): Verdict | undefined {
    this.#review(connection, failure);
    if (failure.reason === "ACCESS_DENIED") {
      // The certificate that was refused may be one that has been replaced.
      return this.#connections.get(connection.endpoint) === connection ? undefined : PASSING;
    }
    const verdict = VERDICTS[failure.reason];
    if (verdict && this.#endpoints[this.#current] === connection.endpoint) {
      this.#moveTo((this.#current + 1) % this.#endpoints.length);
    }
    return verdict;
  }

  /** Lets the next calls begin at a node. */
  prefer(endpoint: string): void {
    this.#moveTo(this.#endpoints.indexOf(endpoint));
  }

  /** Has the next call connect anew, as the endpoint may lead to other nodes too. */
  renew(connection: Connection): void {
    if (connection.ageMs >= RENEWAL_AGE_MS_MIN) this.#drop(connection);
  }

  #moveTo(index: number): void {
    if (index === this.#current) return;
    this.#current = index;
    this.#failback.noteDeparture();
  }

  /** Returns to the first of the earlier endpoints that is ready. No call waits for this. */
  async #failBack(): Promise<void> {
    const earlier = this.#endpoints.slice(0, this.#current);
    const checks = earlier.map((endpoint) => this.#check(endpoint));
    for (const [index, check] of checks.entries()) {
      if (!(await check) || index >= this.#current) continue;
      this.#current = index;
      this.#failback.noteReturn();
    }
    this.#failback.endCheck();
  }

  /** Returns whether a node is ready. One that cannot be asked, for whatever cause, is not. */
  async #check(endpoint: string): Promise<boolean> {
    let connection: Connection | undefined;
    try {
      connection = this.hold(endpoint);
      if (await isNodeReady(connection, this.#token)) return true;
      this.renew(connection);
    } catch (error) {
      if (connection && error instanceof Failure) this.#review(connection, error);
    } finally {
      connection?.release();
    }
    return false;
  }

  /** Drops a connection that has failed, if a new one may do better. */
  #review(connection: Connection, { reason, isAnswer }: Failure): void {
    connection.answeredAt = isAnswer ? performance.now() : undefined;
    if (reason === "ACCESS_DENIED") {
      this.#refreshTls();
    } else if (reason === "UNAVAILABLE") {
      // gRPC would wait longer and longer before it tries again, and keep the old certificate.
      this.#drop(connection);
      this.#refreshTls();
    } else if (isAnswer && VERDICTS[reason] && reason !== "TOO_BUSY") {
      // A handshake would only add to the load of a node that is too busy.
      this.renew(connection);
    }
  }

  #refreshTls(): void {
    this.#tlsCheckedAt = performance.now();
    if (this.#tls?.refresh()) this.#dropAll();
  }

  #dropAll(): void {
    for (const connection of this.#connections.values()) {
      if (connection) this.#drop(connection);
    }
  }

  #drop(connection: Connection): void {
    if (this.#connections.get(connection.endpoint) !== connection) return;
    this.#connections.set(connection.endpoint, null);
    connection.release();
  }
}

export function needsProbe(connection: Connection, kind: Kind): boolean {
  if (connection.answeredAt === undefined) return true;
  if (kind !== "once") return false;
  return !connection.isReady || performance.now() - connection.answeredAt > FRESH_MS;
}

/**
 * Finds out that a node is there, and knows levels and tokens, before a write is put at stake: if
 * this fails, nothing was written.
 */
export async function probe(connection: Connection, limitMs: number): Promise<void> {
  await connection.unary("Wait", {}, limitMs);
  connection.answeredAt = performance.now();
}

/** Returns the error of a call that no node has done. There is at least one failure. */
export function unavailable(failures: readonly Failure[]): UnavailableError {
  const told = failures.filter(({ reason, code }) => reason !== code).at(-1);
  if (told) return new UnavailableError(told);
  const { endpoint, detail } = failures.at(-1) as Failure;
  return new UnavailableError({ reason: "UNREACHABLE", code: "UNAVAILABLE", endpoint, detail });
}

/** Returns the error of a call that ends with `failure`, perhaps after an `unknown` attempt. */
export function refusal(failure: Failure, unknown?: Failure): SlipstreamError {
  if (failure.reason === "TRANSACTION_CONFLICT") return new ConflictError(failure);
  if (unknown && failure.reason !== "KEY_NOT_FOUND") return outcomeUnknown(unknown);
  return new SlipstreamError(failure);
}

function outcomeUnknown(failure: Failure): OutcomeUnknownError {
  return new OutcomeUnknownError({ ...failure, reason: "OUTCOME_UNKNOWN" });
}
