// Asks the node how it is, for as long as somebody looks.
import { useLayoutEffect, useState } from "preact/hooks";
import { extended, type Sample } from "./history";
import type { State } from "./state";

const PAUSE_MS = 1000;
const TIMEOUT_MS = 5000;
const DENIED = "HTTP status 403";

export interface Heard {
  /** The last answer. */
  state: State | null;
  history: Sample[];
  /** Why the last question got none. */
  failure: string | null;
  /** The caller is limited to some keys, and is not told the status. */
  denied?: true;
}

/** Returns the node's state, or why there is none. */
async function ask(): Promise<State | string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const response = await fetch("page.json", { signal });
    return response.ok ? await response.json() : `HTTP status ${response.status}`;
  } catch (error) {
    if (signal.aborted) return `no answer within ${TIMEOUT_MS / 1000} s`;
    return error instanceof TypeError ? "no connection" : String(error);
  }
}

function after(heard: Heard, answer: State | string): Heard {
  if (answer === DENIED) return { state: null, history: [], failure: answer, denied: true };
  if (typeof answer === "string") return { ...heard, failure: answer };
  const { state } = heard;
  const goesOn = state?.phase === "serving" && answer.phase === "serving";
  const history = goesOn ? extended(heard.history, state, answer) : [];
  return { state: answer, history, failure: null };
}

export function useNode(paused: boolean): Heard {
  const [heard, setHeard] = useState<Heard>({ state: null, history: [], failure: null });
  useLayoutEffect(() => {
    let wanted = !paused;
    const poll = async (): Promise<void> => {
      if (!wanted) return;
      const answer = await ask();
      if (wanted) setHeard((before) => after(before, answer));
      // Asking again would only add to the refusals in the node's log.
      if (answer !== DENIED) setTimeout(poll, PAUSE_MS);
    };
    void poll();
    return () => {
      wanted = false;
    };
  }, [paused]);
  return heard;
}
