// The card with the folders and keys of one prefix.
import type { VNode } from "preact";
import { Notice } from "../parts";
import { bytes, counted, duration } from "../words";
import type { Bytes } from "./bytes";
import { type Listed, readSize } from "./calls";
import { Failure } from "./failure";
import { type Listing, readListing } from "./listing";
import { FolderLink, Icon, Name } from "./names";
import { foldersOf, linkTo, linkToFolder, type Place } from "./place";
import { useAnswer } from "./use_answer";

const STEPS_MAX = 8;

/** The way from all keys to the prefix. The first steps of a long way become one. */
function Path({ place }: { place: Place }): VNode {
  const { prefix, separators } = place;
  const inner = foldersOf(prefix, separators).slice(-STEPS_MAX);
  const steps = [...new Set(["", ...inner, prefix])];
  return (
    <nav class="path" aria-label="Path">
      {steps.map((step, index) => (
        <a key={step} href={linkToFolder(step, place)} aria-current={step === prefix}>
          {step === "" ? "All keys" : <Name bytes={step.slice(steps[index - 1]?.length)} />}
        </a>
      ))}
    </nav>
  );
}

function KeyRow({ listed, name, place }: { listed: Listed; name: Bytes; place: Place }): VNode {
  const { key, expiresInMs } = listed;
  const size = useAnswer((signal) => readSize(key, signal));
  return (
    <tr>
      <th scope="row">
        <a class="entry" href={linkTo({ ...place, key })} aria-current={key === place.key}>
          <Icon of="key" />
          {name === "" ? <i>the prefix itself</i> : <Name bytes={name} />}
        </a>
      </th>
      <td>{size === null ? "…" : bytes(size instanceof Error ? null : size)}</td>
      <td>
        {expiresInMs === null ? <span class="quiet">never</span> : `in ${duration(expiresInMs)}`}
      </td>
    </tr>
  );
}

function Rows({ rows, place }: { rows: Listing["rows"]; place: Place }): VNode {
  // A prefix may end within a name, which is shown whole all the same.
  const nameStart = foldersOf(place.prefix, place.separators).at(-1)?.length;
  return (
    <table class="entries">
      <thead class="quiet">
        <tr>
          <th scope="col">Name</th>
          <th scope="col">Size</th>
          <th scope="col">Expires</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) =>
          "folder" in row ? (
            <tr key={row.folder}>
              <th scope="row">
                <FolderLink
                  name={row.folder.slice(nameStart)}
                  href={linkToFolder(row.folder, place)}
                />
              </th>
              <td colSpan={2} />
            </tr>
          ) : (
            <KeyRow key={row.key} listed={row} name={row.key.slice(nameStart)} place={place} />
          ),
        )}
      </tbody>
    </table>
  );
}

function Pager({ listing, place }: { listing: Listing; place: Place }): VNode {
  const { rows, next } = listing;
  const folderCount = rows.filter((row) => "folder" in row).length;
  return (
    <div class="pager">
      <p class="quiet">
        {counted(folderCount, "folder")} and {counted(rows.length - folderCount, "key")}
        {(place.from !== "" || next !== null) && " on this page"}
      </p>
      {place.from !== "" && <a href={linkToFolder(place.prefix, place)}>First page</a>}
      {next !== null && <a href={linkTo({ ...place, from: next, key: "" })}>Next page</a>}
    </div>
  );
}

function whyEmpty({ prefix, from }: Place): string {
  if (from !== "") return "There are no further keys.";
  return prefix === "" ? "This node has no keys." : "No key begins with this prefix.";
}

function Content({ place }: { place: Place }): VNode {
  const listing = useAnswer((signal) => readListing(place, signal));
  if (listing === null) return <p class="blank">Asking the node…</p>;
  if (listing instanceof Error) return <Failure error={listing} place={{ ...place, key: "" }} />;
  const warning = listing.lack !== null && (
    <Notice tone="warning" text={`This list is incomplete: ${listing.lack}.`} />
  );
  if (listing.rows.length === 0) return warning || <p class="blank">{whyEmpty(place)}</p>;
  return (
    <>
      {warning}
      <Rows rows={listing.rows} place={place} />
      <Pager listing={listing} place={place} />
    </>
  );
}

export function Folder({ place }: { place: Place }): VNode {
  return (
    <section id="folder" class="card" aria-label="Folder" tabIndex={-1}>
      <Path place={place} />
      <Content key={linkTo({ ...place, key: "" })} place={place} />
    </section>
  );
}
