// The key browser: a field for the prefix, the folder, and beside it the open value.
import "./style.css";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { fromTyped, toTyped } from "./bytes";
import { Folder } from "./folder";
import { linkTo, linkToFolder, type Place, SEPARATORS } from "./place";
import { Value } from "./value";

function Tools({ place, refresh }: { place: Place; refresh: () => void }): VNode {
  const [typed, setTyped] = useState("");
  useLayoutEffect(() => setTyped(toTyped(place.prefix)), [place.prefix]);
  const go = (event: Event): void => {
    event.preventDefault();
    const link = linkToFolder(fromTyped(typed), place);
    if (link === linkTo(place)) refresh();
    else location.assign(link);
  };
  const splitAt = (separators: string): void =>
    location.assign(linkTo({ ...place, from: "", separators }));
  return (
    <form class="card tools" onSubmit={go}>
      <div>
        <label for="prefix">Prefix</label>
        <input
          id="prefix"
          type="text"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
          autocapitalize="off"
          autocomplete="off"
          spellcheck={false}
        />
        <button type="submit">Go</button>
      </div>
      <label>
        Folders end at{" "}
        <select value={place.separators} onChange={(event) => splitAt(event.currentTarget.value)}>
          {Array.from(SEPARATORS, ([separators, words]) => (
            <option key={separators} value={separators}>
              {words}
            </option>
          ))}
        </select>
      </label>
      <button type="button" onClick={refresh}>
        Refresh
      </button>
    </form>
  );
}

/** Moves the focus to what a step has opened, and from a closed value back to its row. */
function useFocus(place: Place): void {
  const before = useRef(place);
  useLayoutEffect(() => {
    const left = before.current;
    before.current = place;
    if (left === place || left.separators !== place.separators) return;
    const closes = linkTo({ ...left, key: "" }) === linkTo(place);
    const row = closes && document.querySelector<HTMLElement>(`tr [href="${linkTo(left)}"]`);
    (row || document.getElementById(place.key === "" ? "folder" : "value"))?.focus();
  }, [place]);
}

export function KeyBrowser({ place }: { place: Place }): VNode {
  const [refreshCount, setRefreshCount] = useState(0);
  useFocus(place);
  return (
    <main class="stack">
      <Tools place={place} refresh={() => setRefreshCount(refreshCount + 1)} />
      <div key={refreshCount} class={place.key === "" ? "stack" : "pairs opened"}>
        <Folder place={place} />
        {place.key !== "" && <Value place={place} />}
      </div>
    </main>
  );
}
