// The session token of a client: docs/consistency.md.

const PREFIX = "s1";
const COUNT_BYTES = 4;
const ENTRY_BYTES = 16;
const CRC_BYTES = 4;

/** The hlc of each actor. */
type Marks = Map<bigint, bigint>;

/**
 * Returns the token to keep after a call that was sent `sent` has answered `answer`. An answer
 * names only what its own call saw, so what other calls have added to `current` meanwhile stays.
 */
export function mergeTokens(current: string, sent: string, answer: string): string {
  if (answer === "" || answer === sent) return current;
  if (current === sent) return answer;
  const [ours, before, merged] = [current, sent, answer].map(decode);
  if (!ours || !before || !merged) return answer;
  for (const [actor, hlc] of ours) {
    // What was sent, the answer covers, even where it no longer names the actor.
    if (before.get(actor) !== hlc && hlc > (merged.get(actor) ?? 0n)) merged.set(actor, hlc);
  }
  return encode(merged);
}

/** Returns undefined for a token of another format. */
function decode(token: string): Marks | undefined {
  const marks: Marks = new Map();
  if (token === "") return marks;
  const bytes = Buffer.from(token.slice(PREFIX.length), "base64url");
  const end = bytes.length - CRC_BYTES;
  if (!token.startsWith(PREFIX) || end < COUNT_BYTES) return undefined;
  if (end !== COUNT_BYTES + bytes.readUInt32LE(0) * ENTRY_BYTES) return undefined;
  if (bytes.readUInt32LE(end) !== crc32c(bytes.subarray(0, end))) return undefined;
  for (let at = COUNT_BYTES; at < end; at += ENTRY_BYTES) {
    marks.set(bytes.readBigUInt64LE(at + 8), bytes.readBigUInt64LE(at));
  }
  return marks;
}

function encode(marks: Marks): string {
  const bytes = Buffer.alloc(COUNT_BYTES + marks.size * ENTRY_BYTES + CRC_BYTES);
  let at = bytes.writeUInt32LE(marks.size);
  for (const [actor, hlc] of [...marks].sort(([a], [b]) => (a < b ? -1 : 1))) {
    at = bytes.writeBigUInt64LE(hlc, at);
    at = bytes.writeBigUInt64LE(actor, at);
  }
  bytes.writeUInt32LE(crc32c(bytes.subarray(0, at)), at);
  return PREFIX + bytes.toString("base64url");
}

function crc32c(bytes: Buffer): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}
