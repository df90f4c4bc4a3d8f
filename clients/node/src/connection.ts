// A connection to one node, and single attempts of calls on it. Nothing is repeated here.

import { isIP } from "node:net";
import * as grpc from "@grpc/grpc-js";
import type { ErrorFacts } from "./errors";
import { Keepalive } from "./keepalive";
import type { TlsDirectory } from "./tls";
import { METHODS, type Method, type Request, type Response } from "./wire";

/** Above the greatest value, 8 MiB, with its key. */
const MESSAGE_BYTES_MAX = 16 << 20;

/** Not a port of a host with that name. */
export const UNIX_SOCKET = /^unix:.*\D/;

const CHANNEL_OPTIONS: grpc.ChannelOptions = {
  "grpc.max_receive_message_length": MESSAGE_BYTES_MAX,
  // Without a policy, gRPC sends again only what the node has not begun, as when a connection ages
  // out. For that it must keep the request.
  "grpc.per_rpc_retry_buffer_size": MESSAGE_BYTES_MAX,
  "grpc.retry_buffer_size": 4 * MESSAGE_BYTES_MAX,
  // A name's DNS record must not bring a policy that repeats more.
  "grpc.service_config_disable_resolution": 1,
  // A proxy for the web that the environment names is no way to a database.
  "grpc.enable_http_proxy": 0,
  // A new connection is to make a new attempt, not to share the failure of the last.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_channelz": 0,
};

const SHUFFLED: grpc.ChannelOptions = {
  "grpc.service_config": JSON.stringify({
    loadBalancingConfig: [{ pick_first: { shuffleAddressList: true } }],
  }),
};

/** gRPC tells this only in words. If it changes them, the library is merely more careful. */
const UNSENT = /^(Stream refused by server|No connection established)/;

/** How one attempt has failed. The caller of the library sees only the errors of errors.ts. */
export class Failure implements ErrorFacts {
  readonly code: string;
  readonly reason: string;
  /** Whether the reason is the node's own word. If not, the node may never have answered. */
  readonly isAnswer: boolean;
  /** Whether gRPC knows that the node has not begun the call. */
  readonly isUnsent: boolean;

  constructor(
    readonly endpoint: string,
    code: grpc.status,
    reason: string,
    readonly detail: string,
    /** The session token that comes with KEY_NOT_FOUND. */
    readonly token = "",
  ) {
    this.code = grpc.status[code];
    const isOld = code === grpc.status.UNIMPLEMENTED;
    this.reason = isOld ? "SERVER_OLD" : reason || this.code;
    this.isAnswer = reason !== "";
    this.isUnsent = code === grpc.status.UNAVAILABLE && UNSENT.test(detail);
    if (isOld) this.detail = `the node's version lacks this (${detail || this.code})`;
  }
}

/** gRPC goes on to open a call that is cancelled while it is set up, so that takes two cancels. */
function cancel(call: grpc.Call): void {
  call.cancel();
  setImmediate(() => call.cancel());
}

/** Ends the attempts of one call: at a deadline, or when they are no longer wanted. */
export class Limit {
  readonly #end: number;
  #calls = new Set<grpc.Call>();
  /** In Unix milliseconds. A node drops a write that reaches it later. */
  #arriveBy: number | undefined;

  constructor(ms: number) {
    this.#end = performance.now() + ms;
  }

  /** Returns this limit for an attempt that must also reach its node within `ms`. */
  arrivingWithin(ms: number): Limit {
    const limit = new Limit(this.leftMs);
    limit.#calls = this.#calls;
    limit.#arriveBy = Math.floor(Date.now() + ms);
    return limit;
  }

  get metadata(): grpc.Metadata {
    const metadata = new grpc.Metadata();
    if (this.#arriveBy) metadata.set("slipstream-arrive-by", String(this.#arriveBy));
    return metadata;
  }

  get leftMs(): number {
    return this.#end - performance.now();
  }

  guard(call: grpc.Call): void {
    this.#calls.add(call);
    call.once("status", () => this.#calls.delete(call));
  }

  cancel(): void {
    for (const call of this.#calls) cancel(call);
  }
}

/** The responses of a streaming call. Whoever has one must cancel it in the end. */
export interface Stream<T> {
  /** Returns undefined at the end. A node that is silent for `silenceMs` fails the call. */
  next(silenceMs?: number): Promise<T | undefined>;
  cancel(): void;
}

export class Connection {
  /** When the node last answered, by performance.now(); undefined if it is in doubt. */
  answeredAt: number | undefined;
  readonly #channel: grpc.Client;
  readonly #keepalive: Keepalive;
  readonly #madeAt = performance.now();
  /** Its owner, and the calls under way. */
  #userCount = 1;

  /** With `shuffles`, it tries the addresses of a name in a random order. */
  constructor(
    readonly endpoint: string,
    { tls, shuffles }: { tls: TlsDirectory | undefined; shuffles: boolean },
  ) {
    const host = endpoint.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
    const isSocket = UNIX_SOCKET.test(endpoint);
    const credentials =
      tls && !isSocket ? tls.credentials(host) : grpc.credentials.createInsecure();
    // gRPC would send an address as the server's name, which TLS forbids. The credentials check
    // the certificate against the address all the same.
    const name = tls && isIP(host) ? { "grpc.ssl_target_name_override": "slipstream" } : {};
    const options = { ...CHANNEL_OPTIONS, ...name, ...(shuffles && SHUFFLED) };
    this.#channel = new grpc.Client(
      isSocket ? endpoint : `dns:///${endpoint}`,
      credentials,
      options,
    );
    this.#keepalive = new Keepalive(this.#channel);
  }

  get isReady(): boolean {
    return this.#channel.getChannel().getConnectivityState(false) === grpc.connectivityState.READY;
  }

  get ageMs(): number {
    return performance.now() - this.#madeAt;
  }

  /** Whether the node has fallen silent, or has never answered the attempt to connect. */
  get isDead(): boolean {
    return this.#keepalive.hasFailed;
  }

  /** Keeps the connection open until `release`. */
  hold(): void {
    this.#userCount++;
  }

  release(): void {
    if (--this.#userCount === 0) this.#channel.close();
  }

  /** Rejects with a Failure. */
  unary<M extends Method>(method: M, request: Request<M>, limit: Limit): Promise<Response<M>> {
    const { path, requestSerialize, responseDeserialize } = METHODS[method];
    return new Promise((resolve, reject) => {
      const call = this.#channel.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        limit.metadata,
        { deadline: Date.now() + limit.leftMs },
        (error, response) => {
          if (error) return reject(this.#failureOf(error));
          this.#keepalive.noteAnswer();
          resolve(response as Response<M>);
        },
      );
      this.#keepalive.guard(call);
      limit.guard(call);
    });
  }

  /** Sends all requests of a streaming call. Its responses reject with a Failure. */
  stream<M extends Method>(
    method: M,
    requests: Request<M>[],
    limit = new Limit(Infinity),
  ): Stream<Response<M>> {
    const { path, requestSerialize, responseDeserialize } = METHODS[method];
    const call = this.#channel.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      limit.metadata,
      { deadline: Date.now() + limit.leftMs },
    );
    limit.guard(call);
    this.#keepalive.guard(call);
    this.hold();
    call.once("status", () => this.release());
    // gRPC emits an error without destroying the stream, so a later read would not learn of it.
    let ending: grpc.ServiceError | undefined;
    call.on("error", (error: grpc.ServiceError) => {
      ending = error;
      call.destroy(error);
    });
    for (const request of requests) call.write(request);
    call.end();

    const responses: AsyncIterator<Response<M>, undefined> = call[Symbol.asyncIterator]();
    const next = async (silenceMs?: number) => {
      let isSilent = false;
      const giveUp = () => {
        isSilent = true;
        call.cancel();
      };
      const timer = silenceMs === undefined ? undefined : setTimeout(giveUp, silenceMs);
      try {
        const { value } = await responses.next();
        this.#keepalive.noteAnswer();
        return value;
      } catch (error) {
        if (!isSilent) throw ending ? this.#failureOf(ending) : error;
        throw new Failure(this.endpoint, grpc.status.DEADLINE_EXCEEDED, "", "the node is silent");
      } finally {
        clearTimeout(timer);
      }
    };
    return { next, cancel: () => cancel(call) };
  }

  /** Yields the responses of a streaming call. Leaving the loop cancels it. */
  async *responses<M extends Method>(
    method: M,
    requests: Request<M>[],
    limit: Limit,
  ): AsyncGenerator<Response<M>, void> {
    const stream = this.stream(method, requests, limit);
    try {
      for (let next = await stream.next(); next; next = await stream.next()) yield next;
    } finally {
      stream.cancel();
    }
  }

  #failureOf({ code, details, metadata }: grpc.ServiceError): Failure {
    if (this.isDead && code === grpc.status.CANCELLED) {
      return new Failure(this.endpoint, grpc.status.UNAVAILABLE, "", "the node is silent");
    }
    const trailer = (name: string) => String(metadata.get(`slipstream-${name}`)[0] ?? "");
    return new Failure(this.endpoint, code, trailer("reason"), details, trailer("token"));
  }
}
