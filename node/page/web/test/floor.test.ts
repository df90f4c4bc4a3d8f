import { expect, test } from "@playwright/test";
import { floorLines } from "../src/floor";

const HOUR_MS = 3_600_000;

const linesOf = (waiting_count: number, away_ms: number | null) =>
  floorLines({ waiting_count, grace_ms: HOUR_MS, holders: [{ name: "n3", away_ms }] });

test("says for whom keys wait, and what releases them", () => {
  const [line] = linesOf(1204, 3 * HOUR_MS);
  expect(line?.text).toMatch(/^1,204 deleted keys wait for n3, last seen 3 h ago/);
  expect(line?.text).toContain("`slipctl member remove n3`");
});

test("warns only when the member has been away for longer than the grace", () => {
  expect(linesOf(5, HOUR_MS)[0]?.tone).toBe("neutral");
  expect(linesOf(5, HOUR_MS + 1)[0]?.tone).toBe("warning");
});

test("does not advise to remove a member that answers", () => {
  expect(linesOf(1, null)).toEqual([
    { tone: "neutral", text: "1 deleted key waits for n3 to get ready." },
  ]);
});

test("says nothing while no key waits", () => {
  expect(linesOf(0, 3 * HOUR_MS)).toEqual([]);
});
