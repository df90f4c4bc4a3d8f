// What calls reject with. The reasons of the server are in docs/errors.md.

export interface ErrorFacts {
  /** A word that never changes, such as KEY_SIZE. */
  reason: string;
  /** The name of the gRPC code, such as INVALID_ARGUMENT. */
  code: string;
  /** The node that the error is of; empty if it is of none. */
  endpoint?: string;
  /** What has happened, for people. */
  detail: string;
}

/** A call has failed. Unless the error is of a class below, a node has refused the request. */
export class SlipstreamError extends Error implements ErrorFacts {
  // Each class spells its name out, as a bundler may rename the class.
  override name = "SlipstreamError";
  readonly reason: string;
  readonly code: string;
  readonly endpoint: string;
  readonly detail: string;

  constructor({ reason, code, endpoint = "", detail }: ErrorFacts) {
    super(`${reason}${endpoint && ` at ${endpoint}`}: ${detail}`);
    this.reason = reason;
    this.code = code;
    this.endpoint = endpoint;
    this.detail = detail;
  }
}

/** No node has done the call, and nothing was written. */
export class UnavailableError extends SlipstreamError {
  override name = "UnavailableError";
}

/** The write may have been done, or may yet be. */
export class OutcomeUnknownError extends SlipstreamError {
  override name = "OutcomeUnknownError";
}

/** A key did not have what was expected, and nothing was written. */
export class ConflictError extends SlipstreamError {
  override name = "ConflictError";
}

/** Somebody else held the lock for as long as the call would wait. */
export class LockHeldError extends SlipstreamError {
  override name = "LockHeldError";
}

/** The lock was lost before it was released: somebody else may have held it meanwhile. */
export class LockLostError extends SlipstreamError {
  override name = "LockLostError";
}

export function hasReason(error: unknown, reason: string): boolean {
  return error instanceof SlipstreamError && error.reason === reason;
}

/** Returns a handler for `catch` that turns the errors of one reason into `value`. */
export function instead<T>(reason: string, value: T): (error: unknown) => T {
  return (error) => {
    if (hasReason(error, reason)) return value;
    throw error;
  };
}
