// Clocks, pauses and time limits. Moments are those of performance.now(), which nobody can set.

import { once } from "node:events";
import { uptime } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** A timer that is set to more fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;
const PAUSE_MS_MIN = 50;

/** Measures the time since it was made, with the time for which the machine was suspended. */
export class Stopwatch {
  readonly #steadyStart = performance.now();
  readonly #bootStart = bootClockMs();

  get elapsedMs(): number {
    return Math.max(performance.now() - this.#steadyStart, bootClockMs() - this.#bootStart);
  }
}

/** Outside Linux the uptime may come in whole seconds, so the wall clock stands in there. */
function bootClockMs(): number {
  return process.platform === "linux" ? uptime() * 1000 : Date.now();
}

/** Returns `ms` if a timer can wait that long. */
export function checkDuration(name: string, ms: number): number {
  if (typeof ms === "number" && ms > 0 && ms <= TIMER_MS_MAX) return ms;
  throw new RangeError(`${name} is ${ms}, not above 0 and at most ${TIMER_MS_MAX}`);
}

/** Waits, but no longer than until the signal is aborted. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  try {
    await sleep(Math.max(ms, 0), undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Waits for `work`, but only for `graceMs` once the signal is aborted. The work goes on then. */
export async function awaitUnlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
  graceMs: number,
): Promise<T> {
  const ending = new AbortController();
  const giveUp = async () => {
    if (!signal.aborted) await once(signal, "abort", { signal: ending.signal });
    await pause(graceMs, ending.signal);
    throw signal.reason;
  };
  try {
    return await Promise.race([work, giveUp()]);
  } finally {
    ending.abort();
  }
}

/** Returns the pause after so many earlier ones. Chance keeps clients from coming back at once. */
export function backoffMs(pauseCount: number, pauseMsMax = 1000): number {
  return Math.min(PAUSE_MS_MIN * 2 ** pauseCount, pauseMsMax) * (0.5 + Math.random() / 2);
}
