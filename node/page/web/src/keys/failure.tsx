// Why keys are not shown, and what to do about it.
import type { VNode } from "preact";
import { Notice } from "../parts";
import { Refusal, readGrants } from "./calls";
import { FolderLink } from "./names";
import { linkToFolder, type Place } from "./place";
import { useAnswer } from "./use_answer";

const NO_CERTIFICATE =
  "This node shows keys only to a browser with a valid certificate. Make one with " +
  "`slipctl cert client NAME --role reader`, pack it with `openssl pkcs12 -export`, and import " +
  "it in the browser's settings. The steps are in docs/security.md.";

function Refused({ advice, refusal }: { advice: string; refusal: Refusal }): VNode {
  return (
    <>
      <Notice tone="warning" text={advice} />
      <p class="quiet">
        The answer was {refusal.status}: {refusal.message}
      </p>
    </>
  );
}

function Denied({ refusal, place }: { refusal: Refusal; place: Place }): VNode | null {
  const grants = useAnswer(readGrants);
  if (grants === null) return null;
  if (grants instanceof Error || grants.length === 0) {
    return <Refused advice="You may not read this." refusal={refusal} />;
  }
  const limit = "Your certificate is limited to these prefixes.";
  const leadsThere = place.key === "" && grants.some((grant) => grant.startsWith(place.prefix));
  return (
    <>
      {leadsThere ? (
        <Notice tone="neutral" text={limit} />
      ) : (
        <Notice tone="warning" text={`You may not read this. ${limit}`} />
      )}
      <ul class="grants">
        {grants.map((grant) => (
          <li key={grant}>
            <FolderLink name={grant} href={linkToFolder(grant, place)} />
          </li>
        ))}
      </ul>
    </>
  );
}

export function Failure({ error, place }: { error: Error; place: Place }): VNode {
  const explain = (): VNode => {
    if (!(error instanceof Refusal)) {
      return <Notice tone="bad" text="This node does not answer. Refresh to try again." />;
    }
    if (error.status === 401) return <Refused advice={NO_CERTIFICATE} refusal={error} />;
    if (error.status === 403) return <Denied refusal={error} place={place} />;
    if (error.status === 404 && place.key !== "") {
      return <Notice tone="neutral" text="There is no such key. It may have expired." />;
    }
    return <Refused advice="The node could not read this." refusal={error} />;
  };
  return (
    <div class="stack" role="alert">
      {explain()}
    </div>
  );
}
