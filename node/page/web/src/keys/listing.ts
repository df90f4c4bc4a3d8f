// One page of a folder. A folder within it costs at most one batch of keys, however many it holds.
import type { Bytes } from "./bytes";
import { Cursor, type Listed } from "./calls";
import { foldersOf, type Place } from "./place";

export const ROWS_MAX = 50;

export interface Listing {
  /** In byte order. */
  rows: (Listed | { folder: Bytes })[];
  /** The `from` of the next page; null on the last one. */
  next: Bytes | null;
  /** Why the page may lack keys; null if it lacks none. */
  lack: string | null;
}

/** Returns the least key above all keys of `folder`. */
function endOf(folder: Bytes): Bytes {
  return folder.slice(0, -1) + String.fromCharCode(folder.charCodeAt(folder.length - 1) + 1);
}

export async function readListing(place: Place, signal: AbortSignal): Promise<Listing> {
  const { prefix, separators } = place;
  const cursor = new Cursor(prefix, ROWS_MAX + 1, signal);
  const rows: Listing["rows"] = [];
  let from = prefix + place.from;
  for (;;) {
    const listed = await cursor.seek(from);
    if (listed === null) return { rows, next: null, lack: cursor.lack };
    const folder = foldersOf(listed.key, separators).find(({ length }) => length > prefix.length);
    if (rows.length === ROWS_MAX)
      return { rows, next: (folder ?? listed.key).slice(prefix.length), lack: cursor.lack };
    rows.push(folder ? { folder } : listed);
    from = folder ? endOf(folder) : `${listed.key}\0`;
  }
}
