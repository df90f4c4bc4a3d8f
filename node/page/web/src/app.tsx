// The whole page: a header, and below it the status or the keys, as the address says.
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { KeyBrowser } from "./keys/browser";
import { linkTo, type Place, placeOf, START } from "./keys/place";
import { Status } from "./status";
import { useNode } from "./use_node";
import { verdictOf } from "./verdict";
import { counted, duration } from "./words";

function usePlace(): Place | null {
  const [place, setPlace] = useState(placeOf(location.hash));
  useLayoutEffect(() => {
    const follow = (): void => setPlace(placeOf(location.hash));
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  return place;
}

export function App(): VNode {
  const [paused, setPaused] = useState(false);
  const heard = useNode(paused);
  const { state, failure, denied } = heard;
  const place = usePlace() ?? (denied ? START : null);
  // The keys are not drawn again with each second's status.
  const browser = useMemo(() => place && <KeyBrowser place={place} />, [place]);
  const node = state?.phase === "serving" ? state : null;
  const redis = node?.redis;
  const headline = paused ? "Paused" : verdictOf(state, failure).headline;
  const title = [place ? "Keys" : headline, node?.name, "Slipstream"].filter(Boolean).join(" · ");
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
        {denied && <p class="quiet">The status needs a certificate for all keys.</p>}
        <div class="controls">
          {!place && (
            <button type="button" onClick={() => setPaused(!paused)}>
              {paused ? "Resume" : "Pause"}
            </button>
          )}
          {!denied && (
            <nav aria-label="Views">
              <a href="#status" aria-current={!place}>
                Status
              </a>
              <a href={linkTo(START)} aria-current={!!place}>
                Keys
              </a>
            </nav>
          )}
        </div>
      </header>
      {browser ?? <Status heard={heard} paused={paused} />}
    </>
  );
}
