// Notices a node that has fallen silent, and ends the calls that wait for it.
//
// The keepalive of gRPC for Node.js cannot be used. Node.js sends no ping after a GOAWAY, and gRPC
// takes that for a dead node. So it would fail the calls on each connection that ages out.

import { type Call, type Client, connectivityState, status } from "@grpc/grpc-js";

const INTERVAL_MS = 5000;
const TIMEOUT_MS = 5000;
/** The node's gRPC answers this call by itself, however busy the node is. */
const HEALTH_CHECK = "/grpc.health.v1.Health/Check";

export class Keepalive {
  /** Whether the node has fallen silent. The channel is then of no more use. */
  hasFailed = false;
  readonly #channel: Client;
  readonly #calls = new Set<Call>();
  /** Is undefined while the channel is not connected and has no call. */
  #timer: NodeJS.Timeout | undefined;
  #hasHeard = false;

  constructor(channel: Client) {
    this.#channel = channel;
  }

  /** Cancels `call` if the node falls silent before its end. */
  guard(call: Call): void {
    this.#calls.add(call);
    call.once("status", () => this.#calls.delete(call));
    if (!this.#timer) this.#schedule();
  }

  /** Any answer is a sign of life, as the check may have to queue behind other calls. */
  noteAnswer(): void {
    this.#hasHeard = true;
  }

  #schedule(): void {
    this.#timer = setTimeout(() => this.#check(), INTERVAL_MS).unref();
  }

  #check(): void {
    const state = this.#channel.getChannel().getConnectivityState(false);
    const isIdle = state === connectivityState.IDLE && this.#calls.size === 0;
    if (isIdle || state === connectivityState.SHUTDOWN) {
      this.#timer = undefined;
      return;
    }
    this.#hasHeard = false;
    const asIs = (bytes: Buffer) => bytes;
    const options = { deadline: Date.now() + TIMEOUT_MS };
    this.#channel.makeUnaryRequest(HEALTH_CHECK, asIs, asIs, Buffer.alloc(0), options, (error) => {
      if (this.#hasHeard || error?.code !== status.DEADLINE_EXCEEDED) return this.#schedule();
      this.hasFailed = true;
      for (const call of this.#calls) call.cancel();
    });
  }
}
