// The edges that mirror this cluster. Those that need a look come first.
import type { VNode } from "preact";
import { Card, Figures, Sign } from "./parts";
import type { Edge, EdgeState } from "./state";
import type { Tone } from "./verdict";
import { ago, whole } from "./words";

const ROWS_MAX = 20;

/** In the order of the rows. */
const STATES: Record<EdgeState, [Tone, string]> = {
  stopped: ["bad", "Stopped"],
  held_up: ["warning", "Held up"],
  behind: ["warning", "Behind"],
  away: ["neutral", "Away"],
  unchecked: ["neutral", "Unchecked"],
  agrees: ["good", "Agrees"],
};

function Row({ edge }: { edge: Edge }): VNode {
  const [tone, words] = STATES[edge.state];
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
  const groups = Object.entries(STATES).map(([state, [, words]]) => ({
    words,
    edges: edges.filter((edge) => edge.state === state),
  }));
  const counts = Object.fromEntries(
    groups.map((group) => [group.words, whole(group.edges.length)]),
  );
  const rows = groups.flatMap((group) => group.edges).slice(0, ROWS_MAX);
  const needsLook = edges.some((edge) => ["stopped", "held_up", "behind"].includes(edge.state));
  return (
    <Card title="Edges">
      <Figures values={counts} />
      <table class="members">
        <thead class="quiet">
          <tr>
            <th scope="col">Edge</th>
            <th scope="col">Copy</th>
            <th scope="col">Seen</th>
          </tr>
        </thead>
        {rows.map((edge) => (
          // Without a key, as two machines may have one name.
          <Row edge={edge} />
        ))}
      </table>
      {(edges.length > ROWS_MAX || needsLook) && (
        <p class="quiet">
          <code>slipctl mirror list</code> shows all edges, and what holds them up.
        </p>
      )}
      {edges.some((edge) => edge.state === "stopped") && (
        <p class="quiet">
          <code>slipctl mirror resume --edge NAME</code> lets a stopped edge go on.
        </p>
      )}
    </Card>
  );
}
