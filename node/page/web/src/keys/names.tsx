// How keys, folders and values are written on the page.
import type { VNode } from "preact";
import { type Bytes, cutAt, piecesOf, toTyped } from "./bytes";

const NAME_BYTES_MAX = 96;

const ICONS = {
  folder: "M3 5h6l2 3h10v11H3z",
  key: "M6 3h8l5 5v13H6zM14 3v5h5",
};

export function Icon({ of }: { of: keyof typeof ICONS }): VNode {
  return (
    <svg class={`sign ${of}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={ICONS[of]} />
    </svg>
  );
}

/** Escapes are marked, so that they differ from text that only looks like one. */
export function Spelled({ bytes, kind }: { bytes: Bytes; kind: "key" | "value" }): VNode {
  return (
    <bdi dir="ltr" translate={false}>
      {piecesOf(bytes, kind).map(({ text, escaped }) => (escaped ? <mark>{text}</mark> : text))}
    </bdi>
  );
}

/** A part of a key. A long one has its middle only in the tooltip. */
export function Name({ bytes }: { bytes: Bytes }): VNode {
  if (bytes.length <= NAME_BYTES_MAX) return <Spelled bytes={bytes} kind="key" />;
  const kept = NAME_BYTES_MAX / 3;
  return (
    <span title={toTyped(bytes)}>
      <Spelled bytes={bytes.slice(0, cutAt(bytes, kept))} kind="key" />
      <mark>…</mark>
      <Spelled bytes={bytes.slice(cutAt(bytes, bytes.length - kept))} kind="key" />
    </span>
  );
}

export function FolderLink({ name, href }: { name: Bytes; href: string }): VNode {
  return (
    <a class="entry" href={href}>
      <Icon of="folder" />
      <Name bytes={name} />
    </a>
  );
}
