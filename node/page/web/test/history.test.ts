import { expect, test } from "@playwright/test";
import { extended, quantile } from "../src/history";
import { node } from "./examples";

const at = (seconds: number, fast: number, slow: number) =>
  node({
    uptime_ms: 1000 * seconds,
    traffic: {
      operation_count: fast + slow,
      peer_record_count: seconds,
      latency_bounds_us: [100, 200],
      latency_counts: [fast, slow, 0],
    },
  });

test("a sample is of what happened between two answers", () => {
  expect(extended([], at(10, 5000, 0), at(12, 5000, 100))).toEqual([
    { seconds: 12, operations: 50, peerRecords: 1, medianUs: 150, p99Us: 199 },
  ]);
});

test("no calls have no latency, and those beyond all bounds that of the last", () => {
  expect(quantile(0.5, [0, 0, 0], [100, 200])).toBeUndefined();
  expect(quantile(0.5, [0, 0, 3], [100, 200])).toBe(200);
});

test("a restart ends the history", () => {
  expect(extended([{ seconds: 10 }], at(10, 5, 0), at(1, 9, 0))).toEqual([]);
  expect(extended([{ seconds: 10 }], at(10, 5, 0), at(11, 0, 0))).toEqual([]);
});

test("a silence leaves a gap, and what is older than two minutes goes", () => {
  const history = extended([{ seconds: 9 }, { seconds: 10 }], at(10, 0, 0), at(130, 9, 0));
  expect(history).toEqual([{ seconds: 10 }, { seconds: 130 }]);
});
