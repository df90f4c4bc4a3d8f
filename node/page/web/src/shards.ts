// The states of shards, as node/page/shard_map.h has them.
import type { Member } from "./state";

export const SHARD_COUNT = 256;

/** From the best to the worst. */
export const SHARD_STATES = ["equal", "moving", "unknown", "differs"] as const;
export type ShardState = (typeof SHARD_STATES)[number];

const BY_CHARACTER: Record<string, ShardState> = { "=": "equal", "~": "moving", x: "differs" };

export function stateOf(member: Member, shard: number): ShardState {
  return BY_CHARACTER[member.shards.charAt(shard)] ?? "unknown";
}

/** Returns for each shard the worst state that it has at any of `members`. */
export function worstStates(members: Member[]): ShardState[] {
  const worse = (a: ShardState, b: ShardState): ShardState =>
    SHARD_STATES.indexOf(a) > SHARD_STATES.indexOf(b) ? a : b;
  return Array.from({ length: SHARD_COUNT }, (_, shard) =>
    members.map((member) => stateOf(member, shard)).reduce(worse, "equal"),
  );
}

export function countOf(states: ShardState[], state: ShardState): number {
  return states.filter((other) => other === state).length;
}
