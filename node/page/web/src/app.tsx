// The whole page: first whether the copies agree, then the cards that say why.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { LatencyChart, OperationsChart } from "./charts";
import { Edges } from "./edges";
import { floorLines } from "./floor";
import type { Sample } from "./history";
import { Members } from "./members";
import { Mirrors } from "./mirrors";
import { Notice, Sign } from "./parts";
import { Repairs } from "./repairs";
import { DiskUse, MemoryUse } from "./resources";
import { ShardMap } from "./shard_map";
import type { Serving } from "./state";
import { useNode } from "./use_node";
import { verdictOf } from "./verdict";
import { counted, duration } from "./words";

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
      <div class="pairs">
        <OperationsChart history={history} />
        <LatencyChart history={history} />
        <MemoryUse memory={node.memory} />
        <DiskUse disk={node.disk} />
      </div>
    </>
  );
}

export function App(): VNode {
  const [paused, setPaused] = useState(false);
  const { state, history, failure } = useNode(paused);
  const node = state?.phase === "serving" ? state : null;
  const redis = node?.redis;
  const { tone, headline, detail } = verdictOf(state, failure);
  const title = [paused ? "Paused" : headline, node?.name, "Slipstream"]
    .filter(Boolean)
    .join(" · ");
  useEffect(() => {
    document.title = title;
  }, [title]);
  return (
    <>
      <header>
        <h1>
          Slipstream <span>{node?.name}</span>
        </h1>
        {node && (
          <p class="quiet">
            {node.cluster && `cluster ${node.cluster} · `}version {node.version} · up{" "}
            {duration(node.uptime_ms)}
            {redis && ` · ${counted(redis.connection_count, "Redis client")} at ${redis.endpoint}`}
          </p>
        )}
        <button type="button" onClick={() => setPaused(!paused)}>
          {paused ? "Resume" : "Pause"}
        </button>
      </header>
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
    </>
  );
}
