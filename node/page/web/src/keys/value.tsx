// The card with one key and its value.
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo } from "preact/hooks";
import { Figures } from "../parts";
import { bytes, counted, moment } from "../words";
import { type Bytes, cutAt, toArray, toTyped } from "./bytes";
import { readKey } from "./calls";
import { Failure } from "./failure";
import { Spelled } from "./names";
import { linkTo, type Place } from "./place";
import { useAnswer } from "./use_answer";

/** Megabytes of text would freeze the page. */
const SHOWN_BYTES_MAX = 32 * 1024;

function Text({ value, fileName }: { value: Bytes; fileName: string }): VNode {
  const shown = value.slice(0, cutAt(value, SHOWN_BYTES_MAX));
  // With this type, no browser takes the value for a page.
  const type = "application/octet-stream";
  const file = useMemo(() => URL.createObjectURL(new Blob([toArray(value)], { type })), [value]);
  useEffect(() => () => URL.revokeObjectURL(file), [file]);
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: The keyboard has to scroll it. */}
      <pre tabIndex={0}>
        <Spelled bytes={shown} kind="value" />
      </pre>
      <div class="pager">
        <p class="quiet">
          {shown !== value &&
            `These are the first ${bytes(shown.length)} of ${bytes(value.length)}.`}
        </p>
        <a href={file} download={fileName}>
          Download
        </a>
      </div>
    </>
  );
}

function Content({ place }: { place: Place }): VNode {
  const stored = useAnswer((signal) => readKey(place.key, signal));
  if (stored === null) return <p class="blank">Asking the node…</p>;
  if (stored instanceof Error) return <Failure error={stored} place={place} />;
  const { value, writtenAtMs, expiresAtMs } = stored;
  const fileName = toTyped(place.key).match(/[^/:]{1,64}$/u)?.[0] ?? "value";
  return (
    <>
      <Figures
        values={{
          Size: counted(value.length, "byte"),
          Written: moment(writtenAtMs),
          Expires: expiresAtMs === null ? "never" : moment(expiresAtMs),
        }}
      />
      {value === "" ? (
        <p class="blank">The value is empty.</p>
      ) : (
        <Text value={value} fileName={fileName} />
      )}
    </>
  );
}

export function Value({ place }: { place: Place }): VNode {
  const closed = linkTo({ ...place, key: "" });
  // The focus may be anywhere, as after a link or Refresh.
  useLayoutEffect(() => {
    const close = (event: KeyboardEvent): void => {
      if (event.key === "Escape") location.assign(closed);
    };
    addEventListener("keydown", close);
    return () => removeEventListener("keydown", close);
  }, [closed]);
  return (
    <section id="value" class="card" aria-label="Value" tabIndex={-1}>
      <div class="pager">
        <h2>
          <Spelled bytes={place.key} kind="key" />
        </h2>
        <a href={closed}>Close</a>
      </div>
      <Content key={place.key} place={place} />
    </section>
  );
}
