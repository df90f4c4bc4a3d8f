// Who holds the floor, in words.
import type { Collection } from "./state";
import type { Tone } from "./verdict";
import { ago, counted } from "./words";

/** Returns a line for each member that keys wait for. A command stands between backticks. */
export function floorLines(collection: Collection): { tone: Tone; text: string }[] {
  const count = collection.waiting_count;
  if (count === 0) return [];
  const waitFor = `${counted(count, "deleted key")} ${count === 1 ? "waits" : "wait"} for`;
  return collection.holders.map(({ name, away_ms }) => {
    if (away_ms === null) return { tone: "neutral", text: `${waitFor} ${name} to get ready.` };
    return {
      // For the grace they would wait anyway.
      tone: away_ms > collection.grace_ms ? "warning" : "neutral",
      text:
        `${waitFor} ${name}, last seen ${ago(away_ms)}. ` +
        `If it is gone for good, run \`slipctl member remove ${name}\`.`,
    };
  });
}
