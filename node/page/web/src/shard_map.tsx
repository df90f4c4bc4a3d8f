// The 256 shards as 16 rows of 16. The map is one stop for Tab; arrow keys move within it.
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { Card } from "./parts";
import { countOf, SHARD_STATES, type ShardState, stateOf, worstStates } from "./shards";
import type { Member } from "./state";
import { nameOf } from "./words";

const SIDE = 16;
const DIGITS = [..."0123456789abcdef"];

const LOOKS: Record<ShardState, { mark: string; words: string; whileDown?: string }> = {
  equal: { mark: "·", words: "equal", whileDown: "unchanged here since it was equal" },
  moving: { mark: "~", words: "being written" },
  unknown: { mark: "?", words: "unknown" },
  differs: { mark: "×", words: "different", whileDown: "changed since it was equal" },
};

const hex = (shard: number): string => shard.toString(16).padStart(2, "0");

/** Returns the shard that `key` leads to, if it is one of the map's. */
function moved(shard: number, key: string): number | undefined {
  const [row, column] = [Math.floor(shard / SIDE), shard % SIDE];
  return {
    ArrowLeft: column > 0 ? shard - 1 : shard,
    ArrowRight: column < SIDE - 1 ? shard + 1 : shard,
    ArrowUp: row > 0 ? shard - SIDE : shard,
    ArrowDown: row < SIDE - 1 ? shard + SIDE : shard,
    Home: shard - column,
    End: shard - column + SIDE - 1,
  }[key];
}

function describe(shard: number, members: Member[]): string {
  const parts = members.map((member) => {
    const { words, whileDown = words } = LOOKS[stateOf(member, shard)];
    return `${nameOf(member)}: ${member.reachable ? words : whileDown}.`;
  });
  return `Shard ${hex(shard)}. ${parts.join(" ")}`;
}

interface GridProps {
  states: ShardState[];
  chosen: number | null;
  choose: (shard: number) => void;
}

function Grid({ states, chosen, choose }: GridProps): VNode {
  const onKeyDown = (event: KeyboardEvent): void => {
    const next = moved(chosen ?? 0, event.key);
    if (next === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    document.getElementById(`shard-${hex(next)}`)?.focus();
  };
  const cells = states.map((state, shard) => (
    <td
      key={hex(shard)}
      id={`shard-${hex(shard)}`}
      class={`shard ${state}`}
      tabIndex={shard === (chosen ?? 0) ? 0 : -1}
      aria-label={`Shard ${hex(shard)}: ${LOOKS[state].words}`}
      aria-describedby={shard === chosen ? "chosen-shard" : undefined}
      onFocus={() => choose(shard)}
    >
      {LOOKS[state].mark}
    </td>
  ));
  return (
    // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: ARIA's grid is a table.
    <table class="map" role="grid" aria-label="Shards" aria-readonly onKeyDown={onKeyDown}>
      <tbody>
        {DIGITS.map((digit, row) => (
          <tr key={digit}>
            <th scope="row">{digit}0</th>
            {cells.slice(row * SIDE, (row + 1) * SIDE)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function ShardMap({ members }: { members: Member[] }): VNode {
  const [endpoint, setEndpoint] = useState("");
  const [chosen, choose] = useState<number | null>(null);
  const one = members.find((member) => member.endpoint === endpoint);
  const shown = one ? [one] : members;
  const states = worstStates(shown);
  return (
    <Card title="Shard map">
      <label>
        This node compared with{" "}
        <select
          value={one?.endpoint ?? ""}
          onChange={(event) => setEndpoint(event.currentTarget.value)}
        >
          <option value="">all members</option>
          {members.map((member) => (
            <option key={member.endpoint} value={member.endpoint}>
              {nameOf(member)}
            </option>
          ))}
        </select>
      </label>
      <Grid states={states} chosen={chosen} choose={choose} />
      <ul class="legend">
        {SHARD_STATES.map((state) => (
          <li key={state}>
            <span class={`shard ${state}`} aria-hidden="true">
              {LOOKS[state].mark}
            </span>{" "}
            {countOf(states, state)} {LOOKS[state].words}
          </li>
        ))}
      </ul>
      <p id="chosen-shard" class="quiet">
        {chosen === null ? "Select a shard to see it for each member." : describe(chosen, shown)}
      </p>
    </Card>
  );
}
