// The mirrors of this node, which is an edge.
import type { VNode } from "preact";
import { Card, Sign } from "./parts";
import type { Mirror } from "./state";
import type { Tone } from "./verdict";
import { ago, counted, duration } from "./words";

const PHASES: Record<Mirror["phase"], [Tone, string]> = {
  connecting: ["neutral", "Connecting"],
  catching_up: ["neutral", "Catching up"],
  following: ["good", "Follows"],
  stopped: ["bad", "Stopped"],
};

function lastNews(mirror: Mirror): string {
  if (mirror.phase === "following" && !mirror.problem) return "";
  return mirror.agreed_ms_ago === null ? "has never agreed" : `agreed ${ago(mirror.agreed_ms_ago)}`;
}

function waiting(mirror: Mirror): string {
  if (mirror.waiting_count > 0) return counted(mirror.waiting_count, "key");
  // Only a mirror that follows knows of all changes.
  return mirror.phase === "following" && !mirror.problem ? "nothing" : "unknown";
}

function Rows({ mirror }: { mirror: Mirror }): VNode {
  const [tone, words] = PHASES[mirror.phase];
  const isStopped = mirror.phase === "stopped";
  return (
    <tbody>
      <tr>
        <th scope="row">
          {mirror.prefix} <small>{mirror.direction}</small>
        </th>
        <td>
          <span class="standing">
            <Sign tone={mirror.problem && !isStopped ? "warning" : tone} /> {words}
          </span>{" "}
          <small>{lastNews(mirror)}</small>
        </td>
        <td class="number">
          {waiting(mirror)}{" "}
          {mirror.waiting_for_ms !== null && <small>for {duration(mirror.waiting_for_ms)}</small>}
        </td>
      </tr>
      {mirror.problem && (
        <tr>
          <td class="trouble" colSpan={3}>
            {isStopped ? "Going on could destroy keys." : `Held up: ${mirror.problem}.`}{" "}
            <code>slipctl status</code> says why.
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function Mirrors({ mirrors }: { mirrors: Mirror[] }): VNode {
  return (
    <Card title="Mirrors">
      <table class="members">
        <thead class="quiet">
          <tr>
            <th scope="col">Prefix</th>
            <th scope="col">Copy</th>
            <th scope="col" class="number">
              Waiting
            </th>
          </tr>
        </thead>
        {mirrors.map((mirror) => (
          <Rows key={mirror.prefix} mirror={mirror} />
        ))}
      </table>
    </Card>
  );
}
