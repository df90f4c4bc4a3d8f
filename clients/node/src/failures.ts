// What a failed attempt means for its call, and the error that the program gets in the end.

import type { Failure } from "./connection";
import { ConflictError, OutcomeUnknownError, SlipstreamError, UnavailableError } from "./errors";

export interface Verdict {
  /** Whether a write may have been done. */
  isUnknown: boolean;
  /** Whether the same node may do better within the call. */
  mayPass: boolean;
}

export const PASSING = { isUnknown: false, mayPass: true };
const LASTING = { isUnknown: false, mayPass: false };
const UNKNOWN = { isUnknown: true, mayPass: true };

/** The failures after which another node is worth asking, by reason. */
export const VERDICTS: Readonly<Record<string, Verdict>> = {
  DISK_HANGS: PASSING,
  DRAINING: PASSING,
  LEVEL_UNREACHABLE: PASSING,
  MIRROR_INCOMPLETE: PASSING,
  NODE_STALE: PASSING,
  NOT_A_MEMBER: PASSING,
  TOO_BUSY: PASSING,
  CLOCK_WRONG: LASTING,
  MEMBERS_DIFFER: LASTING,
  MEMBER_OLD: LASTING,
  RECORD_DAMAGED: LASTING,
  SERVER_OLD: LASTING,
  TOKEN_AHEAD: LASTING,
  DISK_FULL: { isUnknown: true, mayPass: false },
  ENGINE_FAILED: UNKNOWN,
  OUTCOME_UNKNOWN: UNKNOWN,
  // The codes of failures without a reason.
  CANCELLED: UNKNOWN,
  DEADLINE_EXCEEDED: UNKNOWN,
  INTERNAL: UNKNOWN,
  UNAVAILABLE: UNKNOWN,
  UNKNOWN: UNKNOWN,
};

/** These say what the store holds, so they end a call however its other attempts go. */
export const ANSWERS = ["KEY_NOT_FOUND", "TRANSACTION_CONFLICT", "TOKEN_TOO_OLD"];

/** What the failed attempts of one call amount to. */
export class Failures {
  /** That of a write which may have been done. */
  unknown: Failure | undefined;
  /** After this error, no further node is asked. */
  refusal: unknown;
  /** The last of those that say most. */
  #told: Failure | undefined;

  note(failure: Failure): void {
    if (!this.#told || weightOf(failure) >= weightOf(this.#told)) this.#told = failure;
  }

  /** The error of the call. At least one attempt has failed. */
  get error(): unknown {
    const { unknown, refusal } = this;
    if (unknown) return new OutcomeUnknownError({ ...unknown, reason: "OUTCOME_UNKNOWN" });
    if (refusal) return refusal;
    const told = this.#told as Failure;
    if (told.reason !== told.code) return new UnavailableError(told);
    return new UnavailableError({ ...told, reason: "UNREACHABLE", code: "UNAVAILABLE" });
  }
}

/** Returns the error for a failure after which no other node is worth asking. */
export function refusalOf(failure: Failure): SlipstreamError {
  const isConflict = failure.reason === "TRANSACTION_CONFLICT";
  return isConflict ? new ConflictError(failure) : new SlipstreamError(failure);
}

function weightOf({ reason, code }: Failure): number {
  // Else a node that refuses all would keep the token from being dropped.
  if (reason === "TOKEN_AHEAD") return 3;
  // It ends a watch or the wait for a lock, which a node that is away may yet serve.
  if (reason === "SERVER_OLD") return 0;
  return reason === code ? 1 : 2;
}
