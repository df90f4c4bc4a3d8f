// Keys and values are any bytes. This turns them into text that hides nothing, and back.

/** A string with one character for each byte, as `atob` returns it. It sorts as keys do. */
export type Bytes = string;

/** Text as it is, or bytes that are spelled \xNN. */
export interface Piece {
  text: string;
  escaped: boolean;
}

/** What has the shape of one character of UTF-8, or else one byte. */
const CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|./gs;
/** What cannot be seen, passes for a space, turns text around, or was no UTF-8. */
const UNREADABLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\ufffd]/u;
const DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

const hexOf = (byte: Bytes): string => byte.charCodeAt(0).toString(16).padStart(2, "0");
const byteOf = (spelled: string): Bytes => String.fromCharCode(parseInt(spelled.slice(-2), 16));

export function fromText(text: string): Bytes {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

export function toArray(bytes: Bytes): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes.length).map((_, index) => bytes.charCodeAt(index));
}

/** A value keeps its lines, tabs and spaces. A key keeps only the spaces within it. */
export function piecesOf(bytes: Bytes, kind: "key" | "value"): Piece[] {
  const pieces: Piece[] = [];
  for (const { 0: part, index } of bytes.matchAll(CHARACTER)) {
    const character = part < "\x80" ? part : DECODER.decode(toArray(part));
    const isInner = index > 0 && index < bytes.length - 1;
    const isKept = kind === "value" ? " \t\n".includes(part) : part === " " && isInner;
    const escaped = !isKept && UNREADABLE.test(character);
    const text = escaped ? part.replace(/./gs, (byte) => `\\x${hexOf(byte)}`) : character;
    const last = pieces.at(-1);
    if (last?.escaped === escaped) last.text += text;
    else pieces.push({ text, escaped });
  }
  return pieces;
}

/** Returns the last place up to `index` where a cut splits no character. */
export function cutAt(bytes: Bytes, index: number): number {
  const places = [index, index - 1, index - 2, index - 3];
  return places.find((place) => !/[\x80-\xbf]/.test(bytes.charAt(place))) ?? index;
}

/** Returns what one types for `key`. */
export function toTyped(key: Bytes): string {
  return piecesOf(key, "key")
    .map(({ text, escaped }) => (escaped ? text : text.replaceAll("\\x", "\\x5cx")))
    .join("");
}

export const fromTyped = (text: string): Bytes =>
  fromText(text).replace(/\\x[\da-fA-F]{2}/g, byteOf);

export const toUrl = (bytes: Bytes): string =>
  bytes.replace(/[^\w.:-]/g, (byte) => `%${hexOf(byte)}`);

export const fromUrl = (text: string): Bytes => fromText(text).replace(/%[\da-f]{2}/gi, byteOf);
