// Reads keys by the routes that every client has (docs/http.md), and so with the caller's rights.
import { type Bytes, fromText, fromUrl, toUrl } from "./bytes";

const TIMEOUT_MS = 60_000;
const KEY_BYTES_MAX = 4096;
/** A longer prefix may not fit into a request beside a page token. No grant is longer. */
const PREFIX_BYTES_MAX = 2048;
/** What stands before the last key in a page token: node/service/ranges/list_request.cc. */
const TOKEN_HEAD_BYTES = 9;
/** An operator wants to see what a node has just when it is behind or damaged. */
const OWN_COPY = "allow_behind=true";

/** An error that the node has answered with. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export interface Listed {
  key: Bytes;
  /** By the node's clock; null if the key does not expire. */
  expiresInMs: number | null;
}

export interface Stored {
  value: Bytes;
  writtenAtMs: number;
  expiresAtMs: number | null;
}

interface ListAnswer {
  items: { key: string; key_encoding?: "base64"; expires_at_ms?: number }[];
  next_page_token: string;
  incomplete?: { message: string };
}

interface GetAnswer {
  value: string;
  version: { hlc: string };
  expiresAtMs: string;
}

async function call(path: string, signal: AbortSignal, init?: RequestInit): Promise<Response> {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const response = await fetch(path, { ...init, signal: limited });
  if (response.ok) return response;
  const isJson = response.headers.get("Content-Type") === "application/json";
  const message: string = isJson ? (await response.json()).message : await response.text();
  throw new Refusal(response.status, message.trim());
}

/** A browser takes these for steps in a path, however they are spelled. */
const isDots = (key: Bytes): boolean => key === "." || key === "..";

/** Returns the greatest possible key below `key`, which is not empty. */
function keyBefore(key: Bytes): Bytes {
  const last = key.charCodeAt(key.length - 1);
  const end = last === 0 ? "" : String.fromCharCode(last - 1) + "\xff".repeat(KEY_BYTES_MAX);
  return (key.slice(0, -1) + end).slice(0, KEY_BYTES_MAX);
}

/**
 * Goes through the keys of a prefix in byte order, and leaps over those that are not wanted. For a
 * leap it puts another key into the page token. Other clients must not look into tokens, but the
 * page is part of the daemon that makes them.
 */
export class Cursor {
  /** Why the keys so far may not be all; null if the node has not said so. */
  lack: string | null = null;
  private batch: Listed[] = [];
  /** Empty at the start, and null at the end. */
  private token: Bytes | null = "";

  constructor(
    private readonly prefix: Bytes,
    private readonly batchKeysMax: number,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns the first key from `from` on, which begins with the prefix and never goes back. */
  async seek(from: Bytes): Promise<Listed | null> {
    for (;;) {
      const found = this.batch.find(({ key }) => key >= from);
      if (found) return found.key.startsWith(this.prefix) ? found : null;
      if (this.token === null) return null;
      const last = this.token.slice(TOKEN_HEAD_BYTES);
      const leaps = last !== "" && last < from;
      await this.load(leaps ? this.token.slice(0, TOKEN_HEAD_BYTES) + keyBefore(from) : this.token);
    }
  }

  private async load(token: Bytes): Promise<void> {
    // A prefix that cannot be asked for is found within a shorter one.
    const asked = isDots(this.prefix) ? "" : this.prefix.slice(0, PREFIX_BYTES_MAX);
    const page = btoa(token).replaceAll("+", "-").replaceAll("/", "_");
    const query = `limit=${this.batchKeysMax}&page_token=${page}&${OWN_COPY}`;
    const response = await call(`v1/list/${toUrl(asked)}?${query}`, this.signal);
    const nowMs = Date.parse(response.headers.get("Date") ?? "") || Date.now();
    const answer: ListAnswer = await response.json();
    this.lack = answer.incomplete?.message ?? this.lack;
    this.batch = answer.items.map(({ key, key_encoding, expires_at_ms }) => ({
      key: key_encoding === "base64" ? atob(key) : fromText(key),
      expiresInMs: expires_at_ms === undefined ? null : Math.max(0, expires_at_ms - nowMs),
    }));
    this.token = atob(answer.next_page_token.replaceAll("-", "+").replaceAll("_", "/")) || null;
  }
}

/** Calls the method, as not every key can stand in a path. */
export async function readKey(key: Bytes, signal: AbortSignal): Promise<Stored> {
  const response = await call("slipstream.v1.KvService/Get", signal, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ key: btoa(key) }),
  });
  const answer: GetAnswer = await response.json();
  return {
    value: atob(answer.value),
    writtenAtMs: Number(BigInt(answer.version.hlc) >> 16n),
    expiresAtMs: Number(answer.expiresAtMs) || null,
  };
}

/** Returns how many bytes the value has. */
export async function readSize(key: Bytes, signal: AbortSignal): Promise<number> {
  if (isDots(key)) return (await readKey(key, signal)).value.length;
  const path = `v1/kv/${toUrl(key)}?${OWN_COPY}`;
  const response = await call(path, signal, { method: "HEAD", priority: "low" });
  return Number(response.headers.get("Content-Length"));
}

/** Returns the prefixes that the caller's certificate is limited to, if it is: docs/grants.md. */
export async function readGrants(signal: AbortSignal): Promise<Bytes[]> {
  const uri = await (await call("page.caller", signal)).text();
  return [...new Set(uri.match(/(?<==)[^&]+/g)?.map(fromUrl))].sort();
}
