// The status: first whether the copies agree, then the cards that say why.
import type { VNode } from "preact";
import { LatencyChart, OperationsChart } from "./charts";
import { Edges } from "./edges";
import { floorLines } from "./floor";
import type { Sample } from "./history";
import { Hosts } from "./hosts";
import { Members } from "./members";
import { Mirrors } from "./mirrors";
import { Notice, Sign } from "./parts";
import { Repairs } from "./repairs";
import { DiskUse, MemoryUse } from "./resources";
import { ShardMap } from "./shard_map";
import type { Serving } from "./state";
import type { Heard } from "./use_node";
import { verdictOf } from "./verdict";

function Cards({ node, history }: { node: Serving; history: Sample[] }): VNode {
  return (
    <>
      {node.members.length > 0 && (
        <div class="copies">
          <div class="stack">
            <Members node={node} />
            <Repairs node={node} />
          </div>
          <ShardMap members={node.members} />
        </div>
      )}
      {node.mirrors.length > 0 && <Mirrors mirrors={node.mirrors} />}
      {node.edges !== null && node.edges.length > 0 && <Edges edges={node.edges} />}
      {node.rollouts?.map((rollout) => (
        <Hosts key={rollout.prefix} rollout={rollout} />
      ))}
      <div class="pairs">
        <OperationsChart history={history} />
        <LatencyChart history={history} />
        <MemoryUse memory={node.memory} />
        <DiskUse disk={node.disk} />
      </div>
    </>
  );
}

export function Status({ heard, paused }: { heard: Heard; paused: boolean }): VNode {
  const { state, history, failure } = heard;
  const node = state?.phase === "serving" ? state : null;
  const { tone, headline, detail } = verdictOf(state, failure);
  return (
    <main class={failure === null ? "stack" : "stack stale"}>
      <section class={`banner ${tone}`} aria-label="Verdict">
        <Sign tone={tone} />
        <div>
          <h2 aria-live="polite">{paused ? `${headline} (paused)` : headline}</h2>
          <p>{detail}</p>
        </div>
      </section>
      {node?.problems.map((problem) => (
        <Notice key={problem} tone="bad" text={problem} />
      ))}
      {node && floorLines(node.collection).map((line) => <Notice key={line.text} {...line} />)}
      {node && <Cards node={node} history={history} />}
    </main>
  );
}
