// Who is there, and how each copy stands to this node's.
import type { VNode } from "preact";
import { Card, Sign } from "./parts";
import type { Member, Seat, Serving } from "./state";
import { type Standing, standingOf, type Tone } from "./verdict";
import { ago, counted, nameOf, whole } from "./words";

const STANDINGS: Record<Standing, [Tone, string]> = {
  equal: ["good", "Agrees"],
  following: ["good", "Follows"],
  unknown: ["neutral", "Not compared"],
  settling: ["neutral", "Not compared"],
  differs: ["warning", "Differs"],
  down: ["bad", "Unreachable"],
};

const NOT_READY: Partial<Record<Seat["phase"], string>> = {
  transferring: "not ready: copying",
  recovering: "not ready: recovering",
  stale: "not ready: stale",
};

/** Shows nothing of a ready voter that is not the leader. */
function SeatNote({ of, leader }: { of: Member | Serving; leader: string }): VNode | null {
  const words = [
    leader !== "" && of.name === leader && "leader",
    of.seat.role !== "voter" && of.seat.role,
    NOT_READY[of.seat.phase],
  ].filter(Boolean);
  return words.length > 0 ? <small>{words.join(", ")}</small> : null;
}

function lastNews(member: Member): string {
  if (!member.reachable) {
    return member.seen_ms_ago === null ? "not seen yet" : `seen ${ago(member.seen_ms_ago)}`;
  }
  return member.agreed_ms_ago === null ? "" : `agreed ${ago(member.agreed_ms_ago)}`;
}

function trouble(member: Member, standing: Standing): string {
  if (standing === "down") return member.error;
  if (member.held_back_count > 0) {
    const records = counted(member.held_back_count, "record");
    return `Held back: ${records} dated in the future. Check the clocks.`;
  }
  if (standing === "differs" && member.repair_error) return `Repair failed: ${member.repair_error}`;
  return member.comparison_error && `Comparison failed: ${member.comparison_error}`;
}

function Rows({ member, node }: { member: Member; node: Serving }): VNode {
  const standing = standingOf(member, node);
  const [tone, words] = STANDINGS[standing];
  const why = trouble(member, standing);
  return (
    <tbody>
      <tr>
        <th scope="row">
          {nameOf(member)} {member.name && <small>{member.endpoint}</small>}{" "}
          <SeatNote of={member} leader={node.leader} />
        </th>
        <td>
          <span class="standing">
            <Sign tone={tone} /> {words}
          </span>{" "}
          <small>{lastNews(member)}</small>
        </td>
        <td class="number">{member.key_count === null ? "unknown" : whole(member.key_count)}</td>
      </tr>
      {why && (
        <tr>
          <td class="trouble" colSpan={3}>
            {why}
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function Members({ node }: { node: Serving }): VNode {
  return (
    <Card title="Members">
      <table class="members">
        <thead class="quiet">
          <tr>
            <th scope="col">Node</th>
            <th scope="col">Copy</th>
            <th scope="col" class="number">
              Keys
            </th>
          </tr>
        </thead>
        <tbody>
          <tr>
            <th scope="row">
              {node.name} <small>{node.endpoint}</small> <SeatNote of={node} leader={node.leader} />
            </th>
            <td>This node</td>
            <td class="number">{whole(node.key_count)}</td>
          </tr>
        </tbody>
        {node.members.map((member) => (
          <Rows key={member.endpoint} member={member} node={node} />
        ))}
      </table>
    </Card>
  );
}
