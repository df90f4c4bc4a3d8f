// Rates and latencies over time, from the counts of one answer and the next.
import type { Serving } from "./state";

export const HISTORY_SECONDS = 120;
/** After a longer time without answers the charts have a gap. */
const STEP_SECONDS_MAX = 10;

export interface Sample {
  /** Since the node's start. */
  seconds: number;
  operations?: number;
  peerRecords?: number;
  medianUs?: number;
  p99Us?: number;
}

/** Estimates a quantile as if the calls were spread evenly within each bucket. */
export function quantile(share: number, counts: number[], bounds: number[]): number | undefined {
  let rank = share * counts.reduce((sum, count) => sum + count, 0);
  for (const [index, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const low = bounds[index - 1] ?? 0;
      return low + ((bounds[index] ?? low) - low) * (rank / count);
    }
    rank -= count;
  }
  return undefined;
}

/** Returns `history` with what happened between two answers; nothing if the node started anew. */
export function extended(history: Sample[], before: Serving, after: Serving): Sample[] {
  const [from, to] = [before.traffic, after.traffic];
  const step = (after.uptime_ms - before.uptime_ms) / 1000;
  const operations = to.operation_count - from.operation_count;
  const peerRecords = to.peer_record_count - from.peer_record_count;
  if (Math.min(step, operations, peerRecords) < 0) return [];
  if (step === 0) return history;
  const seconds = after.uptime_ms / 1000;
  const kept = history.filter((sample) => sample.seconds >= seconds - HISTORY_SECONDS);
  if (step > STEP_SECONDS_MAX) return [...kept, { seconds }];
  const calls = to.latency_counts.map((count, index) => count - (from.latency_counts[index] ?? 0));
  return kept.concat({
    seconds,
    operations: operations / step,
    peerRecords: peerRecords / step,
    medianUs: quantile(0.5, calls, to.latency_bounds_us),
    p99Us: quantile(0.99, calls, to.latency_bounds_us),
  });
}
