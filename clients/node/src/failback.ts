// When a client may return to a node that it has left: docs/clients.md.

import { setTimeout as sleep } from "node:timers/promises";
import { type Connection, Limit } from "./connection";
import { MemberPhase } from "./generated/slipstream/v1/MemberPhase";
import type { Response } from "./wire";

const CHECK_INTERVAL_MS = 2000;
/** How long each call of a check may take. */
const ANSWER_MS = 3000;
/** A node that has only just met its peers does not know yet that it is behind. */
const SETTLING_MS = 1000;
/** A node that fails this soon after a return may have a fault that no check shows. */
const RELAPSE_MS = 60_000;
const HOLD_OFF_FACTOR = 4;
const HOLD_OFF_MS_MAX = 300_000;
const DISK_FREE_BYTES_MIN = 64 << 20;

/** Says when the next check is due. Checks do not overlap. */
export class FailbackSchedule {
  #isChecking = false;
  #dueAt = 0;
  #holdOffMs = CHECK_INTERVAL_MS;
  /** When the client returned, if it has not left a node since. */
  #returnedAt: number | undefined;

  /** Returns whether a check is due. If so, the caller makes it and then calls `endCheck`. */
  beginCheck(): boolean {
    if (this.#isChecking || performance.now() < this.#dueAt) return false;
    this.#isChecking = true;
    return true;
  }

  endCheck(): void {
    this.#isChecking = false;
    this.#dueAt = Math.max(this.#dueAt, performance.now() + CHECK_INTERVAL_MS);
  }

  noteReturn(): void {
    this.#returnedAt = performance.now();
  }

  noteDeparture(): void {
    const now = performance.now();
    if (this.#returnedAt !== undefined) {
      const longerMs = Math.min(this.#holdOffMs * HOLD_OFF_FACTOR, HOLD_OFF_MS_MAX);
      this.#holdOffMs = now - this.#returnedAt < RELAPSE_MS ? longerMs : CHECK_INTERVAL_MS;
      this.#returnedAt = undefined;
    }
    this.#dueAt = now + this.#holdOffMs;
  }
}

/** Returns whether a node would serve the client's calls without delay. Rejects with a Failure. */
export async function isNodeReady(connection: Connection, token: () => string): Promise<boolean> {
  const isWell = async () =>
    isStatusWell(await connection.unary("Status", {}, new Limit(ANSWER_MS)));
  if (!(await isWell())) return false;
  // A program that has nothing else to do may end meanwhile.
  await sleep(SETTLING_MS, undefined, { ref: false });
  if (!(await isWell())) return false;
  await connection.unary("Wait", { token: token() }, new Limit(ANSWER_MS));
  return true;
}

function isStatusWell(status: Response<"Status">): boolean {
  const { replication, epoch, diskBytes, diskFreeBytes } = status;
  // A node names no phase before its first epoch, and a system may not tell the size of a disk.
  const isInPhase = !epoch?.phase || epoch.phase === MemberPhase.MEMBER_PHASE_READY;
  const hasRoom = diskBytes === "0" || Number(diskFreeBytes) >= DISK_FREE_BYTES_MIN;
  const isBehind = replication?.voteProblem || replication?.catchingUp;
  return isInPhase && hasRoom && !isBehind && !replication?.quorumProblem;
}
