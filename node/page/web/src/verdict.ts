// Whether the copies agree, in words: for each member, and for all.
import { countOf, SHARD_COUNT, worstStates } from "./shards";
import type { Member, Serving, State } from "./state";
import { counted, duration, namesOf } from "./words";

export type Tone = "good" | "neutral" | "warning" | "bad";
export type Standing = "equal" | "following" | "unknown" | "settling" | "differs" | "down";

export interface Verdict {
  tone: Tone;
  /** Screen readers say it whenever it changes, so it has no figure that runs. */
  headline: string;
  detail: string;
}

export function standingOf(member: Member, node: Serving): Standing {
  if (!member.reachable) return "down";
  const states = worstStates([member]);
  if (states.includes("differs")) return "differs";
  const settling = member.settling || node.settling;
  // Under many writes the nodes do without roots, and their marks say that they keep up.
  const lacksRoot = settling && !states.includes("moving");
  if (lacksRoot || states.includes("unknown") || member.comparison_error) {
    if ((member.differs_for_ms ?? 0) > node.patience_ms) return "differs";
    return settling ? "settling" : "unknown";
  }
  // Counts tell of a write that is on its way here before any shard does.
  // The nodes count what has expired at different moments, so that is counted in.
  const countsDiffer =
    (member.key_count ?? 0) + member.expired_count !== node.key_count + node.expired_count;
  return states.includes("moving") || countsDiffer ? "following" : "equal";
}

function downVerdict(down: Member[], differing: Member[]): Verdict {
  const states = worstStates(down);
  const count = countOf(states, "differs");
  const [is, it] = down.length === 1 ? ["is", "it"] : ["are", "they"];
  let detail = "Nothing has changed here since the copies last agreed.";
  if (count > 0) {
    detail =
      `${count} of ${SHARD_COUNT} shards changed since the copies last agreed. ` +
      `Repair starts by itself when ${it} ${is} back.`;
  } else if (states.includes("unknown")) {
    detail = `This node cannot tell what ${it} ${is} missing.`;
  }
  if (differing.length > 0) detail += ` This node also differs from ${namesOf(differing)}.`;
  const differ = count > 0 || differing.length > 0;
  const headline = `${differ ? "The copies differ: " : ""}${namesOf(down)} ${is} unreachable`;
  // Non-voters are expected to be away at times.
  const lacksVoter = down.some((member) => member.seat.role !== "non-voter");
  return { tone: lacksVoter ? "bad" : "warning", headline, detail };
}

function differingVerdict(differing: Member[]): Verdict {
  const count = countOf(worstStates(differing), "differs");
  const where = count > 0 ? ` in ${count} of ${SHARD_COUNT} shards` : "";
  const lasted = Math.max(...differing.map((member) => member.differs_for_ms ?? 0));
  const since = lasted >= 1000 ? ` (noticed ${duration(lasted)} ago)` : "";
  const detail = `This node differs from ${namesOf(differing)}${where}${since}.`;
  if (differing.some((member) => member.repair_error || member.held_back_count > 0)) {
    return { tone: "bad", headline: "The copies differ, and repair is held up", detail };
  }
  return {
    tone: "warning",
    headline: "The copies differ",
    detail: `${detail} Repair runs by itself.`,
  };
}

function neutral(headline: string, detail: string): Verdict {
  return { tone: "neutral", headline, detail };
}

function servingVerdict(node: Serving): Verdict {
  const keys = counted(node.key_count, "key");
  if (node.seat.role === "outside") {
    return {
      tone: "bad",
      headline: "This node is not a member",
      detail: "It was removed from its cluster, or has yet to be added.",
    };
  }
  if (node.members.length === 0 && node.mirrors.length > 0) {
    return neutral(
      "This node is an edge",
      `It has ${keys} and no peers, and mirrors some prefixes with its hub.`,
    );
  }
  if (node.members.length === 0) {
    return neutral(
      "This node holds the only copy",
      `It has ${keys} and no peers. Add other nodes as members to replicate.`,
    );
  }
  const standings = node.members.map((member) => standingOf(member, node));
  const who = (standing: Standing): Member[] =>
    node.members.filter((_, index) => standings[index] === standing);
  if (standings.includes("down")) return downVerdict(who("down"), who("differs"));
  if (standings.includes("differs")) return differingVerdict(who("differs"));
  if (standings.includes("settling")) {
    return neutral(
      "The copies cannot be compared yet",
      `Keys are still being hashed on ${node.settling ? "this node" : namesOf(who("settling"))}, ` +
        "as is usual after a start or a large import. Reads and writes go on.",
    );
  }
  if (standings.includes("unknown")) {
    return neutral("Comparing the copies", `Waiting for ${namesOf(who("unknown"))}.`);
  }
  const all = node.members.length === 1 ? "Both" : `All ${node.members.length + 1}`;
  if (standings.includes("following")) {
    const age = Math.max(...who("following").map((member) => member.agreed_ms_ago ?? 0));
    const which = age < 2000 ? "The newest writes" : `Writes of the last ${duration(age)}`;
    return {
      tone: "good",
      headline: `${all} copies agree, except for recent writes`,
      detail: `${which} may still be on their way, as is usual while clients write.`,
    };
  }
  return {
    tone: "good",
    headline: `${all} copies agree`,
    detail: `Every member answers and holds the same ${keys}.`,
  };
}

/** `state` is the last that the node has said, and `failure` why it says no more. */
export function verdictOf(state: State | null, failure: string | null): Verdict {
  if (failure !== null) {
    const old = state?.phase === "serving" ? " Below is what it said last." : "";
    return {
      tone: "bad",
      headline: "This node does not answer",
      detail: `The page keeps trying (${failure}).${old}`,
    };
  }
  if (state === null) return neutral("Asking the node", "It has not answered yet.");
  switch (state.phase) {
    case "starting":
      return neutral("This node is starting", "It reads its log, and takes calls after that.");
    case "leaving":
      return neutral("This node is shutting down", "It finishes its calls and takes no new ones.");
    case "serving":
      return servingVerdict(state);
  }
}
