// What becomes of an answer that may lack keys: docs/clients.md, "A node that is behind".

import { status } from "@grpc/grpc-js";
import { Failure } from "./connection";
import {
  _slipstream_v1_Incomplete_Cause as Cause,
  type Incomplete__Output,
} from "./generated/slipstream/v1/Incomplete";
import type { Incomplete, IncompleteOptions } from "./types";

const CAUSES = new Map<number, Incomplete["cause"]>([
  [Cause.CAUSE_HELD_BACK, "held_back"],
  [Cause.CAUSE_CATCHING_UP, "catching_up"],
  [Cause.CAUSE_MIRROR, "mirror"],
  [Cause.CAUSE_DAMAGE, "damage"],
]);

export function incompleteOf(
  { incomplete }: { incomplete: Incomplete__Output | null },
  endpoint: string,
): Incomplete | undefined {
  if (!incomplete) return undefined;
  const { cause, keysMissing, message } = incomplete;
  return { cause: CAUSES.get(cause) ?? "unspecified", keysMissing, message, endpoint };
}

/** Returns the failure of an attempt that cannot use such an answer. */
export function failureOf({ cause, message, endpoint }: Incomplete): Failure {
  return cause === "damage"
    ? new Failure(endpoint, status.DATA_LOSS, "RECORD_DAMAGED", message)
    : new Failure(endpoint, status.UNAVAILABLE, "NODE_STALE", message);
}

/** Tells the program when the answers of one call become incomplete, or the cause changes. */
export class Teller {
  readonly #tell: (incomplete: Incomplete) => void;
  #last: Incomplete | undefined;

  constructor(call: string, { onIncomplete }: IncompleteOptions) {
    const warn = ({ endpoint, message }: Incomplete) =>
      process.emitWarning(`A ${call} is incomplete at ${endpoint}: ${message}`, {
        type: "SlipstreamWarning",
        code: "SLIPSTREAM_INCOMPLETE",
      });
    this.#tell = onIncomplete ?? warn;
  }

  note(incomplete: Incomplete | undefined): void {
    const last = this.#last;
    this.#last = incomplete;
    if (!incomplete) return;
    if (last?.cause !== incomplete.cause || last.endpoint !== incomplete.endpoint) {
      this.#tell(incomplete);
    }
  }
}
