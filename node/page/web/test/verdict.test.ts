import { expect, test } from "@playwright/test";
import type { Member, State } from "../src/state";
import { type Tone, verdictOf } from "../src/verdict";
import { member, mirror, node, shards } from "./examples";

const third = (changes: Partial<Member>) => node({ members: [member(2), member(3, changes)] });
const unknown = "?".repeat(256);
const longUnsettled = third({ shards: unknown, settling: true, differs_for_ms: 180_000 });

const CASES: [State, Tone, RegExp][] = [
  [{ phase: "starting" }, "neutral", /is starting/],
  [{ phase: "leaving" }, "neutral", /is shutting down/],
  [node({ members: [], key_count: 1 }), "neutral", /only copy.* 1 key and/],
  [node({ members: [], mirrors: [mirror("config/")] }), "neutral", /is an edge.* its hub/],
  [node(), "good", /^All 3 copies agree.* 4,812,305 keys/],
  [node({ members: [member(2)] }), "good", /^Both copies agree/],
  [third({ shards: shards("~"), agreed_ms_ago: 20_000 }), "good", /except for recent.* last 20 s/],
  [third({ repair_error: "long ago" }), "good", /agree.*Every member/],
  [third({ shards: shards("x~x") }), "warning", /differs from n3 in 2 of 256 shards/],
  [third({ shards: shards("x"), repair_error: "no space" }), "bad", /held up.* in 1 of/],
  [third({ shards: shards("xx"), held_back_count: 2 }), "bad", /held up.* in 2 of/],
  [third({ comparison_error: "busy" }), "neutral", /Waiting for n3/],
  [third({ shards: unknown }), "neutral", /^Comparing.* n3/],
  [third({ shards: unknown, settling: true }), "neutral", /hashed on n3/],
  [third({ settling: true }), "neutral", /cannot be compared yet/],
  [third({ shards: shards("~"), settling: true }), "good", /recent writes.*while clients write/],
  [third({ key_count: 4_812_306 }), "good", /except for recent/],
  [third({ key_count: 4_812_300, expired_count: 5 }), "good", /^(?!.*recent)/],
  [{ ...third({ shards: unknown }), settling: true }, "neutral", /hashed on this node/],
  [longUnsettled, "warning", /3 min ago/],
  [{ ...longUnsettled, patience_ms: 180_000 }, "neutral", /still being hashed/],
  [third({ reachable: false }), "bad", /^n3 is unreachable. Nothing has changed/],
  [third({ reachable: false, shards: shards("x") }), "bad", /differ: n3 is unreachable. 1 of/],
  [third({ reachable: false, shards: unknown, name: "" }), "bad", /^db3.*cannot tell/],
  [third({ reachable: false, seat: { role: "non-voter", phase: "unknown" } }), "warning", /^n3 is/],
  [node({ members: [], seat: { role: "outside", phase: "unknown" } }), "bad", /not a member/],
];

for (const [state, tone, words] of CASES) {
  test(`says ${words.source}`, () => {
    const verdict = verdictOf(state, null);
    expect(`${verdict.headline}. ${verdict.detail}`).toMatch(words);
    expect(verdict.tone).toBe(tone);
  });
}
