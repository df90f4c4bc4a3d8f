export { Client, type ClientOptions, type IncrOptions, type ScanOptions } from "./client";
export {
  ConflictError,
  LockHeldError,
  LockLostError,
  OutcomeUnknownError,
  SlipstreamError,
  UnavailableError,
} from "./errors";
export type { Lock, LockOptions } from "./lock";
export type * from "./types";
export type { Watch, WatchOptions } from "./watch";
export type { WatchEvent, WatchEventKind } from "./watch_events";
