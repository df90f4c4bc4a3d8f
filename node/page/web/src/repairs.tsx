// How far the repair of each member's copy has come, counted in shards.
import type { VNode } from "preact";
import { Bar, Card, Figures } from "./parts";
import type { Member, Repair, Serving } from "./state";
import { ago, counted, nameOf, whole } from "./words";

function Progress({ member, repair }: { member: Member; repair: Repair }): VNode {
  const share = repair.healed_count / repair.shard_count;
  const healed = `${repair.healed_count} of ${counted(repair.shard_count, "shard")}`;
  let stage = member.reachable ? `${Math.floor(100 * share)} %` : "waits for the member";
  if (repair.ended_ms_ago !== null) stage = `finished ${ago(repair.ended_ms_ago)}`;
  return (
    <div>
      <p class="spread">
        <span>
          <b>{nameOf(member)}</b>: {healed} healed
        </span>{" "}
        <span class="quiet">{stage}</span>
      </p>
      <Bar share={share} tone={repair.ended_ms_ago === null ? "neutral" : "good"} />
    </div>
  );
}

export function Repairs({ node: { members, sessions } }: { node: Serving }): VNode {
  const repairs = members.flatMap((member) =>
    member.repair
      ? [<Progress key={member.endpoint} member={member} repair={member.repair} />]
      : [],
  );
  return (
    <Card title="Repairs">
      {repairs.length > 0 ? repairs : <p>No shard is known to need repair.</p>}
      <h3 class="quiet">Repairs that this node began since its start</h3>
      <Figures
        values={{
          Finished: whole(sessions.ok_count),
          Failed: whole(sessions.failed_count),
          "Records fetched": whole(sessions.received_count),
          "Records sent": whole(sessions.sent_count),
        }}
      />
    </Card>
  );
}
