// Which endpoint a call asks next, and when: docs/internals/clients.md.

import { backoffMs } from "./time";

export interface Turn {
  readonly endpoint: string;
  readonly dueAt: number;
  readonly failureCount: number;
}

export class Turns {
  /**
   * How long an endpoint has before the next is asked too. Even behind silent ones, the last has a
   * third of the timeout.
   */
  readonly headStartMs: number;
  readonly #waiting: Turn[];
  #latest: Turn | undefined;
  #heldUntil = 0;

  constructor(endpoints: readonly string[], timeoutMs: number) {
    this.headStartMs = timeoutMs / Math.max(2, 1.5 * (endpoints.length - 1));
    this.#waiting = endpoints.map((endpoint) => ({ endpoint, dueAt: 0, failureCount: 0 }));
  }

  /** When the next turn is due; Infinity if no endpoint waits for one. */
  get nextAt(): number {
    return Math.max(this.#heldUntil, this.#waiting[0]?.dueAt ?? Infinity);
  }

  take(): Turn {
    this.#heldUntil = performance.now() + this.headStartMs;
    this.#latest = this.#waiting.shift() as Turn;
    return this.#latest;
  }

  /** Notes a failure. If that may pass, the endpoint gets another turn after a pause. */
  end(turn: Turn, { mayPass }: { mayPass: boolean }): void {
    if (turn === this.#latest) this.#heldUntil = 0;
    if (!mayPass) return;
    const dueAt = performance.now() + backoffMs(turn.failureCount);
    this.#waiting.push({ ...turn, dueAt, failureCount: turn.failureCount + 1 });
  }
}
