// The hosts of an applied folder, by the version that they run. Those that need a look come first.
import type { VNode } from "preact";
import { Card, Sign } from "./parts";
import type { Host, HostState, Rollout } from "./state";
import type { Tone } from "./verdict";
import { whole } from "./words";

const ROWS_MAX = 20;
const NAMES_MAX = 5;

/** In the order of the rows. */
const STATES: Record<HostState, [Tone, string]> = {
  refuses: ["bad", "Refuses"],
  silent: ["warning", "Silent"],
  behind: ["warning", "Behind"],
  away: ["neutral", "Away"],
  runs: ["good", "Current"],
};

/** Hosts that differ only in their names. */
interface Group {
  first: Host;
  names: string[];
}

function groupsOf(hosts: Host[]): Group[] {
  const groups = new Map<string, Group>();
  for (const host of hosts) {
    const key = JSON.stringify([host.state, host.number, host.error, host.output]);
    const group = groups.get(key) ?? { first: host, names: [] };
    group.names.push(host.name);
    groups.set(key, group);
  }
  const rank = ({ first }: Group): number => Object.keys(STATES).indexOf(first.state);
  return [...groups.values()].sort((a, b) => rank(a) - rank(b) || b.first.number - a.first.number);
}

function Row({ first, names }: Group): VNode {
  const [tone, words] = STATES[first.state];
  const more = names.length > NAMES_MAX ? ` and ${whole(names.length - NAMES_MAX)} more` : "";
  return (
    <tbody>
      <tr>
        <th scope="row">{first.number === 0 ? "none" : `version ${first.number}`}</th>
        <td>
          <span class="standing">
            <Sign tone={tone} /> {words}
          </span>
        </td>
        <td>{names.slice(0, NAMES_MAX).join(", ") + more}</td>
      </tr>
      {first.error !== "" && (
        <tr>
          <td colSpan={3} class="trouble">
            {first.error}
            {first.output !== "" && <pre class="output">{first.output}</pre>}
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function Hosts({ rollout }: { rollout: Rollout }): VNode {
  const groups = groupsOf(rollout.hosts);
  return (
    <Card title={`Hosts of ${rollout.prefix}`}>
      <table class="members">
        <thead class="quiet">
          <tr>
            <th scope="col">Runs</th>
            <th scope="col">State</th>
            <th scope="col">Hosts</th>
          </tr>
        </thead>
        {groups.slice(0, ROWS_MAX).map((group) => (
          <Row {...group} />
        ))}
      </table>
      {groups.length > ROWS_MAX && (
        <p class="quiet">
          <code>slipctl rollout</code> shows all hosts.
        </p>
      )}
    </Card>
  );
}
