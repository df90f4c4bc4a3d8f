// Cuts any number of puts into calls of the pipeline.

import type { Duration } from "./generated/google/protobuf/Duration";
import type { Operation } from "./generated/slipstream/v1/Operation";
import type { Bytes } from "./types";
import { toBytes, toOperation, toPair } from "./wire";

const GROUP_OPERATIONS_MAX = 1000;
const GROUP_BYTES_MAX = 1 << 20;
const WINDOW_GROUPS_MAX = 4;

export type Pairs = Iterable<readonly [Bytes, Bytes]> | AsyncIterable<readonly [Bytes, Bytes]>;

/** What one call sends. */
export interface Window {
  groups: Operation[][];
  /** How many pairs it stands for. */
  pairCount: number;
}

/**
 * Takes the pairs as they are needed. The groups of a window are under way together, so of a key
 * that comes twice in it only the last value is kept.
 */
export async function* windowsOf(pairs: Pairs, ttl: Duration | undefined): AsyncGenerator<Window> {
  let groups: Map<string, Operation>[] = [];
  let groupBytes = 0;
  let pairCount = 0;
  const window = () => ({
    groups: groups.filter(({ size }) => size > 0).map((group) => [...group.values()]),
    pairCount,
  });
  for await (const pair of pairs) {
    const [givenKey, givenValue] = toPair(pair);
    const [key, value] = [toBytes(givenKey), toBytes(givenValue)];
    const bytes = key.length + value.length;
    let group = groups.at(-1);
    if (!group || group.size === GROUP_OPERATIONS_MAX || groupBytes + bytes > GROUP_BYTES_MAX) {
      if (groups.length === WINDOW_GROUPS_MAX) {
        yield window();
        groups = [];
        pairCount = 0;
      }
      group = new Map();
      groups.push(group);
      groupBytes = 0;
    }
    const name = key.toString("latin1");
    for (const earlier of groups) earlier.delete(name);
    group.set(name, toOperation(key, value, ttl));
    groupBytes += bytes;
    pairCount++;
  }
  if (pairCount > 0) yield window();
}
