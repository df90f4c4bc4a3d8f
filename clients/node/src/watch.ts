// A watch that moves from node to node. Its rules are those of docs/watch.md.

import { status } from "@grpc/grpc-js";
import { type Attempt, Call } from "./call";
import { type Connection, Failure, type Stream } from "./connection";
import { hasReason, UnavailableError } from "./errors";
import type { Failover } from "./failover";
import { refusalOf } from "./failures";
import { failureOf, incompleteOf, Teller } from "./incomplete";
import { backoffMs, pause } from "./time";
import type { Bytes, IncompleteOptions } from "./types";
import { EventMaker, isWhole, type WatchEvent } from "./watch_events";
import { type Request, type Response, toBytes } from "./wire";

/** A node sends something every 5 s, and waits about as long for the writes of a token. */
const SILENCE_MS = 12_000;
/** How often a watch at a node that is cut off or incomplete looks for a better one. */
const SURVEY_MS = 5000;
const SURVEY_ANSWER_MS = 3000;
/** A watch that has caught up bears with an incomplete node for so long. */
const PATIENCE_MS = 1000;

export interface WatchOptions extends IncompleteOptions {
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
  /** The keys that the program has from an earlier watch, to be told which are gone. */
  known?: Iterable<Bytes>;
  /** Closes the watch. */
  signal?: AbortSignal;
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
  readonly #timeoutMs: number;
  /** Each of these closes the watch. */
  readonly #signals: AbortSignal[];
  readonly #keys: Request<"Watch">;
  readonly #expiry: boolean;
  readonly #allowBehind: boolean;
  readonly #maker: EventMaker;
  readonly #teller: Teller;
  readonly #events: AsyncGenerator<WatchEvent, void>;
  readonly #streams = new Set<Stream<unknown>>();
  readonly #closing = new AbortController();
  #token: string;
  /** What the next call resumes with. It may be ahead of the program's token. */
  #callToken: string;
  #wantsPresent: boolean;
  /** The present state lacks the deletes since this token. It is empty once they are known. */
  #deletesToken: string;
  #mayStartOver = false;
  /** When to look for a better node next. */
  #surveyAt = 0;
  #incompleteSince = Infinity;
  /** The better node that was found. */
  #destination: string | undefined;

  /** @internal Programs call Client.watch. */
  constructor(failover: Failover, timeoutMs: number, allowBehind: boolean, options: WatchOptions) {
    const { key, prefix, present = false, expiry = false, progress = false, token = "" } = options;
    if (key !== undefined && prefix !== undefined) throw new TypeError("key or prefix, not both");
    this.#keys =
      key === undefined ? { range: { prefix: toBytes(prefix ?? "") } } : { key: toBytes(key) };
    this.#failover = failover;
    this.#timeoutMs = timeoutMs;
    this.#expiry = expiry;
    this.#allowBehind = allowBehind;
    this.#teller = new Teller("watch", options);
    const known = options.known ?? (present ? [] : undefined);
    this.#maker = new EventMaker({ known, progress, allowBehind });
    this.#token = token;
    this.#callToken = token;
    this.#wantsPresent = present;
    this.#deletesToken = present ? token : "";
    this.#signals = options.signal ? [options.signal, failover.closed] : [failover.closed];
    for (const signal of this.#signals) signal.addEventListener("abort", this.close);
    if (options.signal?.aborted) this.close();

    const opening = this.#open();
    this.ready = opening.then((opened) => {
      if (opened?.first.events.length === 0 && !present && !token) this.#token = opened.first.token;
    });
    // A program may leave the error to its loop.
    this.ready.catch(this.close);
    this.#events = closingAtOnce(this.#follow(opening), this.close);
  }

  /** Lets a later watch go on after the events that were handed out. It may repeat some. */
  get token(): string {
    return this.#token;
  }

  /** Ends the watch, and with it the loop. */
  readonly close = (): void => {
    this.#closing.abort();
    for (const signal of this.#signals) signal.removeEventListener("abort", this.close);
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
      for (let opened = await opening; opened; opened = await this.#reopen()) {
        // A side call needs the connection even if this call has ended.
        opened.connection.hold();
        try {
          yield* this.#read(opened);
        } catch (error) {
          if (!this.#isClosed && !this.#destination) this.#learn(opened.connection, error);
        } finally {
          this.#cancel(opened.stream);
          opened.connection.release();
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
      this.#teller.note(incompleteOf(response, opened.connection.endpoint));
      if (this.#findsUnfit(response) && performance.now() >= this.#surveyAt) {
        // Beside the events: the other nodes may be silent, and this one still takes writes.
        void this.#survey(opened, response);
      }
      const isDue = isWhole(response) && this.#deletesToken;
      yield* this.#take(response, isDue ? await this.#deletedKeys(opened.connection) : []);
    }
  }

  /** Returns whether the watch should look for a better node than the one that has said this. */
  #findsUnfit({ cutOff, incomplete }: Response<"Watch">): boolean {
    const now = performance.now();
    const isLacking = incomplete && !this.#allowBehind;
    this.#incompleteSince = isLacking ? Math.min(this.#incompleteSince, now) : Infinity;
    return cutOff || now >= this.#incompleteSince + (this.#maker.isCurrent ? PATIENCE_MS : 0);
  }

  /** Asks the watch's node, in a side call, which keys were deleted since the program's token. */
  async #deletedKeys(connection: Connection): Promise<Buffer[]> {
    const keys: Buffer[] = [];
    const terms = { token: this.#deletesToken, mayStartOver: true, keysOnly: true };
    let side: Opened | undefined;
    try {
      side = await this.#openAt(connection, terms, SILENCE_MS);
      let response: Response<"Watch"> | undefined = side.first;
      for (; response; response = await side.stream.next(SILENCE_MS)) {
        const incomplete = incompleteOf(response, connection.endpoint);
        if (incomplete) throw failureOf(incomplete);
        for (const { key, deleted } of response.events) if (deleted) keys.push(key);
        if (response.current) return keys;
      }
      throw new Failure(connection.endpoint, status.CANCELLED, "", "the watch has ended");
    } finally {
      if (side) this.#cancel(side.stream);
    }
  }

  *#take(response: Response<"Watch">, deletedKeys: Buffer[]): Generator<WatchEvent, void> {
    const { token, startsOver } = response;
    const events = this.#maker.eventsOf(response, deletedKeys);
    if (isWhole(response)) this.#deletesToken = "";
    if (token) {
      this.#callToken = token;
      this.#wantsPresent = false;
      this.#mayStartOver = false;
    }
    // A later watch would not know of the deletes that this one still owes, unless it starts over.
    const mayPass = !this.#deletesToken && (startsOver || !this.#maker.owesDeletes);
    const next = token && mayPass ? token : this.#token;
    if (events.length === 0 || (startsOver && !isWhole(response))) this.#token = next;
    for (const [index, event] of events.entries()) {
      if (this.#isClosed) return;
      if (index === events.length - 1) this.#token = next;
      yield event;
    }
  }

  /** Like #open, but it goes on for as long as no node is available. */
  async #reopen(): Promise<Opened | undefined> {
    if (this.#destination) {
      this.#failover.prefer(this.#destination);
      this.#destination = undefined;
      this.#mayStartOver = true;
    }
    for (let round = 0; ; round++) {
      try {
        return await this.#open();
      } catch (error) {
        if (!(error instanceof UnavailableError) || error.reason === "SERVER_OLD") throw error;
      }
      await pause(backoffMs(round), this.#closing.signal);
    }
  }

  /** Begins a call at some node. Returns undefined if the watch was closed. */
  async #open(): Promise<Opened | undefined> {
    const token = this.#callToken;
    const terms = { token, present: this.#wantsPresent, mayStartOver: this.#mayStartOver };
    const attempt: Attempt<Opened> = (connection, { leftMs }) =>
      this.#openAt(connection, terms, token ? SILENCE_MS : Math.max(leftMs, 0));
    let opened: Opened | undefined;
    try {
      const call = new Call(this.#failover, "read", this.#timeoutMs, attempt);
      opened = await call.run(this.#closing.signal);
      return opened;
    } catch (error) {
      if (this.#isClosed) return undefined;
      const isRefused = hasReason(error, "TOKEN_AHEAD") || hasReason(error, "TOKEN_TOO_OLD");
      if (!isRefused || this.#mayStartOver) throw error;
    } finally {
      for (const stream of this.#streams) if (stream !== opened?.stream) this.#cancel(stream);
    }
    this.#mayStartOver = true;
    return this.#open();
  }

  async #openAt(connection: Connection, terms: Request<"Watch">, limitMs: number): Promise<Opened> {
    const { endpoint } = connection;
    const always = { ...this.#keys, expiry: this.#expiry, allowBehind: this.#allowBehind };
    const stream = connection.stream("Watch", [{ ...always, ...terms }]);
    this.#streams.add(stream);
    try {
      const first = this.#isClosed ? undefined : await stream.next(limitMs);
      if (!first) throw new Failure(endpoint, status.CANCELLED, "", "the watch has ended");
      return { connection, stream, first };
    } catch (error) {
      this.#cancel(stream);
      throw error;
    }
  }

  /** Throws unless the watch can go on after the error. */
  #learn(connection: Connection, error: unknown): void {
    if (!(error instanceof Failure)) throw error;
    if (error.reason === "TOKEN_TOO_OLD") this.#mayStartOver = true;
    else if (this.#failover.judge(connection, error)) this.#failover.leave(error);
    else throw refusalOf(error);
  }

  /** Ends the call `from` if another node has a higher rank than the one that has said `own`. */
  async #survey(from: Opened, own: Response<"Watch">): Promise<void> {
    this.#surveyAt = Infinity;
    // A node tells of damaged keys only a watch that reads them.
    const terms = { present: !!own.incomplete, keysOnly: true };
    const findBetter = async (endpoint: string) => {
      const connection = this.#failover.hold(endpoint);
      try {
        const { stream, first } = await this.#openAt(connection, terms, SURVEY_ANSWER_MS);
        this.#cancel(stream);
        if (rankOf(first) > rankOf(own)) return endpoint;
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

/** A node is better if it reaches more voters, up to a majority, and then if it lacks nothing. */
function rankOf({ reachableCount, memberCount, incomplete }: Response<"Watch">): number {
  return 2 * Math.min(reachableCount, Math.floor(memberCount / 2) + 1) + (incomplete ? 0 : 1);
}

/**
 * Has `return` and `throw` call `close` first, as when a stream made of the events is aborted. A
 * generator's own `finally` runs only after its next event, and never if it has not begun.
 */
function closingAtOnce<T>(
  events: AsyncGenerator<T, void>,
  close: () => void,
): AsyncGenerator<T, void> {
  for (const name of ["return", "throw"] as const) {
    const end = events[name].bind(events);
    events[name] = (argument: undefined) => {
      close();
      return end(argument);
    };
  }
  return events;
}
