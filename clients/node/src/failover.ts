// Which node calls begin at, and what a client learns from a failure: docs/clients.md.

import { setMaxListeners } from "node:events";
import { Connection, Failure } from "./connection";
import { SlipstreamError } from "./errors";
import { FailbackSchedule, isNodeReady } from "./failback";
import { PASSING, VERDICTS, type Verdict } from "./failures";
import type { TlsDirectory } from "./tls";

const TLS_CHECK_MS = 2000;
/** A refusal leaves a younger connection alone, so that handshakes do not swamp the node. */
const RENEWAL_AGE_MS_MIN = 200;

/** The nodes that a client knows, and its connections to them. */
export class Failover {
  /** Until then, by performance.now(), writes need not arrive in time. */
  unboundUntil = 0;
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

  /** Returns the order for a new call, and starts a check for failback if one is due. */
  begin(): readonly string[] {
    if (this.#current > 0 && this.#failback.beginCheck()) void this.#failBack();
    return this.order;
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
    return VERDICTS[failure.reason];
  }

  /** Has later calls begin behind a node that has failed, if they would begin there. */
  leave({ endpoint, reason }: Failure): void {
    if (VERDICTS[reason] && this.#endpoints[this.#current] === endpoint) {
      this.#moveTo((this.#current + 1) % this.#endpoints.length);
    }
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
