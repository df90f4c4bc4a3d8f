// The edges that mirror this cluster. Those that need a look come first.
import type { VNode } from "preact";
import { Card, Figures, Sign } from "./parts";
import type { Edge } from "./state";
import type { Tone } from "./verdict";
import { ago, whole } from "./words";

const ROWS_MAX = 20;

function standingOf(edge: Edge): [Tone, string] {
  if (!edge.connected) return ["neutral", "Away"];
  return edge.agrees ? ["good", "Agrees"] : ["warning", "Behind"];
}

function Row({ edge }: { edge: Edge }): VNode {
  const [tone, words] = standingOf(edge);
  return (
    <tbody>
      <tr>
        <th scope="row">{edge.name}</th>
        <td>
          <span class="standing">
            <Sign tone={tone} /> {words}
          </span>
        </td>
        <td>{edge.connected ? "connected" : ago(edge.seen_ms_ago)}</td>
      </tr>
    </tbody>
  );
}

export function Edges({ edges }: { edges: Edge[] }): VNode {
  const behind = edges.filter((edge) => edge.connected && !edge.agrees);
  const away = edges.filter((edge) => !edge.connected);
  const agreeing = edges.filter((edge) => edge.connected && edge.agrees);
  return (
    <Card title="Edges">
      <Figures
        values={{
          Agree: whole(agreeing.length),
          Behind: whole(behind.length),
          Away: whole(away.length),
        }}
      />
      <table class="members">
        <thead class="quiet">
          <tr>
            <th scope="col">Edge</th>
            <th scope="col">Copy</th>
            <th scope="col">Seen</th>
          </tr>
        </thead>
        {[...behind, ...away, ...agreeing].slice(0, ROWS_MAX).map((edge) => (
          <Row key={edge.name} edge={edge} />
        ))}
      </table>
      {(edges.length > ROWS_MAX || behind.length > 0) && (
        <p class="quiet">
          <code>slipctl mirror list</code> shows all edges, and what holds them up.
        </p>
      )}
    </Card>
  );
}
