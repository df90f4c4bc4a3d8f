// A watch that moves from node to node. Its rules are those of docs/watch.md.

import { status } from "@grpc/grpc-js";
import { type Connection, Failure, type Stream } from "./connection";
import { type Failover, needsProbe, probe, refusal, unavailable } from "./failover";
import { backoffMs, pause } from "./time";
import type { Bytes } from "./types";
import { EventMaker, type WatchEvent } from "./watch_events";
import { type Request, type Response, toBytes } from "./wire";

/** A node sends something every 5 s, and waits about as long for the writes of a token. */
const SILENCE_MS = 12_000;
/** How often a watch at a node that is cut off looks for a better one. */
const SURVEY_MS = 5000;

export interface WatchOptions {
  /** Only this key. */
  key?: Bytes;
  /** Only the keys that begin with this. */
  prefix?: Bytes;
  /** Begins with a "put" for each live key. */
  present?: boolean;
  /** Also tells when a key expires. */
  expiry?: boolean;
  /** Gives a "current" event when the first state, or one that came anew, is complete. */
  progress?: boolean;
  /** Goes on where an earlier watch of the same keys was. */
  token?: string;
  /** How long the watch may take to begin. */
  timeoutMs?: number;
}

/** A call that has given its first response. */
interface Opened {
  connection: Connection;
  stream: Stream<Response<"Watch">>;
  first: Response<"Watch">;
}

/** The changes of some keys, for `for await`. Leaving the loop closes the watch. */
export class Watch implements AsyncIterable<WatchEvent> {
  /** Resolves when the watch has begun: it misses no later write. The loop has the error too. */
  readonly ready: Promise<void>;
  readonly #failover: Failover;
  readonly #shareMs: number;
  readonly #keys: Request<"Watch">;
  readonly #expiry: boolean;
  readonly #maker: EventMaker;
  readonly #events: AsyncGenerator<WatchEvent, void>;
  readonly #streams = new Set<Stream<unknown>>();
  readonly #closing = new AbortController();
  #token: string;
  #wantsPresent: boolean;
  #mayStartOver = false;
  /** When to look for a better node next. */
  #surveyAt = 0;
  /** The better node that was found. */
  #destination: string | undefined;

  /** @internal Programs call Client.watch. */
  constructor(failover: Failover, timeoutMs: number, options: WatchOptions) {
    const { key, prefix, present = false, expiry = false, progress = false, token = "" } = options;
    if (key !== undefined && prefix !== undefined) throw new TypeError("key or prefix, not both");
    this.#keys =
      key === undefined ? { range: { prefix: toBytes(prefix ?? "") } } : { key: toBytes(key) };
    this.#failover = failover;
    this.#shareMs = failover.shareOf(timeoutMs);
    this.#expiry = expiry;
    this.#maker = new EventMaker({ present, progress });
    this.#token = token;
    this.#wantsPresent = present;
    failover.closed.addEventListener("abort", this.close);

    const opening = this.#open(performance.now() + timeoutMs);
    this.ready = opening.then((opened) => {
      if (opened?.first.events.length === 0 && !present && !token) this.#token = opened.first.token;
    });
    // A program may leave the error to its loop.
    this.ready.catch(this.close);
    this.#events = this.#follow(opening);
  }

  /** Lets a later watch go on after the events that were handed out. It may repeat some. */
  get token(): string {
    return this.#token;
  }

  /** Ends the watch, and with it the loop. */
  readonly close = (): void => {
    this.#closing.abort();
    this.#failover.closed.removeEventListener("abort", this.close);
    for (const stream of this.#streams) this.#cancel(stream);
  };

  [Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void> {
    return this.#events;
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async *#follow(opening: Promise<Opened | undefined>): AsyncGenerator<WatchEvent, void> {
    try {
      for (let opened = await opening; opened; opened = await this.#open(Infinity)) {
        try {
          yield* this.#read(opened);
        } catch (error) {
          if (!this.#isClosed && !this.#destination) this.#learn(opened.connection, error);
        } finally {
          this.#cancel(opened.stream);
        }
        await pause(backoffMs(0), this.#closing.signal);
      }
    } finally {
      this.close();
    }
  }

  async *#read(opened: Opened): AsyncGenerator<WatchEvent, void> {
    if (this.#wantsPresent) this.#maker.beginAnew();
    let response: Response<"Watch"> | undefined = opened.first;
    for (; response && !this.#isClosed; response = await opened.stream.next(SILENCE_MS)) {
      if (response.cutOff && performance.now() >= this.#surveyAt) {
        // Beside the events: the other nodes may be silent, and this one still takes writes.
        void this.#survey(opened, response.reachableCount);
      }
      const events = this.#maker.eventsOf(response);
      if (response.startsOver || events.length === 0) this.#keep(response.token);
      for (const [index, event] of events.entries()) {
        if (this.#isClosed) return;
        if (index === events.length - 1) this.#keep(response.token);
        yield event;
      }
    }
  }

  #keep(token: string): void {
    if (token === "") return;
    this.#token = token;
    this.#wantsPresent = false;
    this.#mayStartOver = false;
  }

  /** Asks node after node, until the moment `end`. Returns undefined if the watch was closed. */
  async #open(end: number): Promise<Opened | undefined> {
    if (this.#destination) {
      this.#failover.prefer(this.#destination);
      this.#destination = undefined;
      this.#mayStartOver = true;
    }
    for (let round = 0; ; round++) {
      const failures: Failure[] = [];
      const isRefused = () => failures.some(({ reason }) => reason.startsWith("TOKEN_"));
      const mayStartOver = this.#mayStartOver;
      for (const endpoint of this.#failover.order) {
        if (this.#isClosed) return undefined;
        const connection = this.#failover.hold(endpoint);
        try {
          return await this.#openAt(connection, {
            token: this.#token,
            present: this.#wantsPresent,
            mayStartOver,
          });
        } catch (error) {
          if (this.#isClosed) return undefined;
          failures.push(this.#learn(connection, error));
        } finally {
          connection.release();
        }
        if (this.#mayStartOver !== mayStartOver) break;
        if (performance.now() >= end && !isRefused()) break;
      }
      if (!mayStartOver && isRefused()) {
        this.#mayStartOver = true;
      } else if (performance.now() >= end || failures.every((it) => it.reason === "SERVER_OLD")) {
        throw unavailable(failures);
      } else {
        await pause(backoffMs(round), this.#closing.signal);
      }
    }
  }

  async #openAt(connection: Connection, terms: Request<"Watch">): Promise<Opened> {
    const { endpoint } = connection;
    if (needsProbe(connection, "read")) await probe(connection, this.#shareMs);
    const stream = connection.stream("Watch", [{ ...this.#keys, expiry: this.#expiry, ...terms }]);
    this.#streams.add(stream);
    try {
      const limitMs = terms.token ? SILENCE_MS : this.#shareMs;
      const first = this.#isClosed ? undefined : await stream.next(limitMs);
      if (!first) throw new Failure(endpoint, status.CANCELLED, "", "the watch has ended");
      if (this.#expiry && !first.expiry) {
        throw new Failure(endpoint, status.UNIMPLEMENTED, "", "the node cannot tell of expiry");
      }
      return { connection, stream, first };
    } catch (error) {
      this.#cancel(stream);
      throw error;
    }
  }

  /** Returns the failure if the watch can go on after it. Else throws. */
  #learn(connection: Connection, error: unknown): Failure {
    if (!(error instanceof Failure)) throw error;
    if (error.reason === "TOKEN_TOO_OLD" && !this.#mayStartOver) this.#mayStartOver = true;
    else if (!this.#failover.judge(connection, error)) throw refusal(error);
    return error;
  }

  /** Ends the call `from` if another node reaches more voters. */
  async #survey(from: Opened, reachableCount: number): Promise<void> {
    this.#surveyAt = Infinity;
    const findBetter = async (endpoint: string) => {
      const connection = this.#failover.hold(endpoint);
      try {
        const { stream, first } = await this.#openAt(connection, {});
        this.#cancel(stream);
        if (first.reachableCount > reachableCount) return endpoint;
        this.#failover.renew(connection);
      } finally {
        connection.release();
      }
    };
    // The watch's own endpoint is asked too, as its name may lead to other nodes.
    const { order } = this.#failover;
    // A node that fails is no better.
    const found = await Promise.all(order.map((it) => findBetter(it).catch(() => undefined)));
    this.#surveyAt = performance.now() + SURVEY_MS;
    if (!this.#streams.has(from.stream)) return;
    this.#destination = found.find((endpoint) => endpoint !== undefined);
    if (this.#destination) this.#cancel(from.stream);
  }

  #cancel(stream: Stream<unknown>): void {
    if (this.#streams.delete(stream)) stream.cancel();
  }
}
