// Turns the responses of a watch into events, so that a copy made of these ends up right.

import type { Bytes, Item } from "./types";
import { itemOf, type Response, toBytes } from "./wire";

/**
 * - "put", "delete", "expire": the new state of the key.
 * - "reset": forget all keys; each live one follows. Only a watch without `present` and `known`
 *   gives it.
 * - "current": all that the node had has come. Only a watch with `progress` gives it, and at a
 *   node that may lack keys only one with `allowBehind`.
 */
export type WatchEventKind = "put" | "delete" | "expire" | "reset" | "current";

export interface WatchEvent extends Item {
  readonly kind: WatchEventKind;
  /** Whether the kind is "delete" or "expire". */
  readonly deleted: boolean;
}

const EMPTY = Buffer.alloc(0);

/** Only then is a key that has not come gone. */
export function isWhole({ current, incomplete }: Response<"Watch">): boolean {
  return current && !incomplete;
}

interface Terms {
  known: Iterable<Bytes> | undefined;
  progress: boolean;
  allowBehind: boolean;
}

export class EventMaker {
  readonly #allowsBehind: boolean;
  readonly #tellsProgress: boolean;
  /** The live keys that the program has, as Latin-1; undefined if they are not known. */
  readonly #shown: Set<string> | undefined;
  /** While the state comes anew: the shown keys that have not come again yet. */
  #missing = new Set<string>();
  #isCurrent = false;

  constructor({ known, progress, allowBehind }: Terms) {
    if (typeof known === "string") throw new TypeError("known is a list of keys");
    this.#shown = known && new Set(Array.from(known, (key) => toBytes(key).toString("latin1")));
    this.#tellsProgress = progress;
    this.#allowsBehind = allowBehind;
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** Whether the program has keys that may turn out to be gone. */
  get owesDeletes(): boolean {
    return this.#missing.size > 0;
  }

  /** All live keys follow. One that has not come by the next whole response is gone. */
  beginAnew(): void {
    this.#missing = new Set(this.#shown);
    this.#isCurrent = false;
  }

  /** With the first whole response, those of `deletedKeys` that have not come are gone too. */
  eventsOf(response: Response<"Watch">, deletedKeys: Buffer[]): WatchEvent[] {
    const events: WatchEvent[] = [];
    if (response.startsOver) {
      this.beginAnew();
      if (!this.#shown) events.push(ownEvent("reset"));
    }
    for (const event of response.events) {
      const { key, deleted, expired } = event;
      const kind = expired ? "expire" : deleted ? "delete" : "put";
      events.push({ kind, deleted, ...itemOf(key, event) });
      const name = key.toString("latin1");
      this.#missing.delete(name);
      if (deleted) this.#shown?.delete(name);
      else this.#shown?.add(name);
    }
    if (isWhole(response)) {
      for (const key of deletedKeys) {
        const name = key.toString("latin1");
        if (!this.#shown?.has(name)) this.#missing.add(name);
      }
      for (const name of this.#missing) {
        this.#shown?.delete(name);
        events.push(ownEvent("delete", Buffer.from(name, "latin1")));
      }
      this.#missing.clear();
    }
    if (!this.#isCurrent && (this.#allowsBehind ? response.current : isWhole(response))) {
      this.#isCurrent = true;
      if (this.#tellsProgress) events.push(ownEvent("current"));
    }
    return events;
  }
}

/** Returns an event that no write stands behind. */
function ownEvent(kind: WatchEventKind, key = EMPTY): WatchEvent {
  const version = { hlc: 0n, actor: 0n };
  return { kind, deleted: kind === "delete", key, value: EMPTY, version, expiresAt: null };
}
