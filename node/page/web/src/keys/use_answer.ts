import { useLayoutEffect, useState } from "preact/hooks";

/**
 * Asks once, when the component appears, and gives up when it goes. Returns null until the answer
 * is there. A component with another question needs another `key`, so no answer is ever shown for
 * the wrong one.
 */
export function useAnswer<T>(ask: (signal: AbortSignal) => Promise<T>): T | Error | null {
  const [answer, setAnswer] = useState<T | Error | null>(null);
  useLayoutEffect(() => {
    const asking = new AbortController();
    ask(asking.signal).then(setAnswer, setAnswer);
    return () => asking.abort();
  }, []);
  return answer;
}
