// Where one is among the keys. It stands in the address, so links and the back button work, and
// behind the #, which a browser sends to nobody.
import { type Bytes, fromUrl, toUrl } from "./bytes";

export interface Place {
  prefix: Bytes;
  /** The page begins at the prefix followed by this. */
  from: Bytes;
  /** The key whose value is open; empty if none. */
  key: Bytes;
  /** Each of these ends the name of a folder. */
  separators: string;
}

export const SEPARATORS = new Map([
  ["/:", "/ and :"],
  ["/", "/"],
  [":", ":"],
  ["", "nothing"],
]);

export const START: Place = { prefix: "", from: "", key: "", separators: "/:" };
const FIELDS = Object.keys(START) as (keyof Place)[];

export function linkTo(place: Place): string {
  const query = FIELDS.filter((field) => place[field] !== START[field])
    .map((field) => `${field}=${toUrl(place[field]).replaceAll("%2f", "/")}`)
    .join("&");
  return query === "" ? "#keys" : `#keys?${query}`;
}

export function linkToFolder(prefix: Bytes, { separators }: Place): string {
  return linkTo({ ...START, prefix, separators });
}

/** Returns null if `hash` is not among the keys. */
export function placeOf(hash: string): Place | null {
  if (!/^#keys(\?|$)/.test(hash)) return null;
  const place = { ...START };
  for (const field of FIELDS) {
    const value = hash.match(`[?&]${field}=([^&]*)`)?.[1];
    if (value !== undefined) place[field] = fromUrl(value);
  }
  if (!SEPARATORS.has(place.separators)) place.separators = START.separators;
  return place;
}

/** Returns the folders that `key` lies in, the outermost first. */
export function foldersOf(key: Bytes, separators: string): Bytes[] {
  return Array.from(key.matchAll(new RegExp(`[${separators}]`, "g")), ({ index }) =>
    key.slice(0, index + 1),
  );
}
