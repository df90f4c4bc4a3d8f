// The page of real daemons.
import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { expect, type Page } from "@playwright/test";
import type { Serving } from "../src/state";
import { verdictOf } from "../src/verdict";
import { keys, test, withoutRepair } from "./daemons";
import { node } from "./examples";

const shardOf = (key: string) => createHash("sha256").update(key).digest("hex").slice(0, 2);
const card = (page: Page, name: string) => page.getByRole("region", { name });
const differing = (page: Page) =>
  page
    .getByLabel(/^Shard ..: different$/)
    .evaluateAll((cells) => cells.map((cell) => cell.id.slice(-2)));

/** Returns the paths of all fields; of an array, those of its first element. */
function fieldsOf(value: unknown): string[] {
  if (Array.isArray(value)) return fieldsOf(value[0]);
  if (typeof value !== "object" || value === null) return [""];
  return Object.entries(value)
    .flatMap(([name, inner]) => fieldsOf(inner).map((path) => `${name}/${path}`))
    .sort();
}

test("one of three is stopped, keys are written, the map shows it, it heals", async ({
  page,
  cluster,
}) => {
  const [n1, n2, n3] = await cluster("n1", "n2", "n3");
  await n1.put(keys("old", 1000));
  for (const daemon of [n2, n1]) {
    await page.goto(daemon.url);
    await expect(card(page, "Members").getByRole("row", { name: /Agrees.* 1,000/ })).toHaveCount(2);
  }
  await expect(page).toHaveTitle("All 3 copies agree · n1 · Slipstream");

  await n3.stop();
  await expect(card(page, "Verdict")).toContainText(/n3 is unreachable.*Nothing has changed/);
  const missed = keys("new", 40);
  const shards = [...new Set(missed.map(shardOf))].sort();
  await n1.put(missed);
  await expect.poll(() => differing(page)).toEqual(shards);
  await expect(card(page, "Verdict")).toContainText(`${shards.length} of 256 shards changed`);
  await page.getByLabel("compared with").selectOption({ label: "n2" });
  await expect(card(page, "Shard map")).toContainText("256 equal");

  // Nobody looked at this one meanwhile.
  await page.goto(n2.url);
  await expect.poll(() => differing(page)).toEqual(shards);
  await expect(card(page, "Repairs")).toContainText(`n3: 0 of ${shards.length} shards healed`);
  expect(await (await page.request.get(`${n2.url}page.json`)).text()).not.toContain("secret");

  await n3.start();
  await expect(card(page, "Verdict")).toContainText(/All 3 copies agree.* 1,040 keys/);
  await expect(card(page, "Shard map")).toContainText("256 equal");
  await expect(card(page, "Repairs")).toContainText(
    `n3: ${shards.length} of ${shards.length} shards healed finished`,
  );
});

test("the map shows where a member that answers has other keys", async ({ page, cluster }) => {
  const [n1, n2] = await cluster("n1", "n2");
  await withoutRepair(n1, [n2]);
  await page.goto(n1.url);
  await expect(card(page, "Verdict")).toContainText("Both copies agree");
  // So many that some rows of the map are answered by fingerprints, and some by lists.
  const theirs = keys("theirs", 70);
  await n2.put(theirs);
  await expect.poll(() => differing(page)).toEqual([...new Set(theirs.map(shardOf))].sort());
  await expect(card(page, "Verdict")).toContainText("This node differs from n2");
});

test("says who holds the floor, until that member is removed", async ({ page, cluster }) => {
  const [n1, , n3] = await cluster("n1", "n2", "n3");
  await expect
    .poll(async () => (await (await page.request.get(`${n1.url}page.json`)).json()).members)
    .toMatchObject(Array(2).fill({ seat: { phase: "ready" } }));
  await n3.stop();
  await n1.slipctl("delete key");
  await page.goto(n1.url);
  await expect(page.getByRole("main")).toContainText("1 deleted key waits for n3, last seen");
  await expect(page.getByRole("code")).toHaveText("slipctl member remove n3");
  await n1.slipctl("member remove n3 --yes");
  await expect(card(page, "Verdict")).toContainText("Both copies agree");
  await expect(page.getByRole("main")).not.toContainText("waits for");
});

test("names the leader once there is one", async ({ page, cluster }) => {
  const daemons = await cluster("n1", "n2", "n3");
  const leader = card(page, "Members").getByRole("rowheader", { name: /leader/ });
  await page.goto(daemons[0].url);
  await expect(card(page, "Verdict")).toContainText("All 3 copies agree");
  await expect(leader).toHaveCount(0);
  const increment = `${daemons[0].url}v1/increment/key?level=serial`;
  await expect.poll(async () => (await page.request.post(increment)).status()).toBe(200);
  for (const daemon of daemons) {
    await page.goto(daemon.url);
    await expect(leader).toHaveCount(1);
  }
});

test("constant writes are charted, and raise no alarm", async ({ page, cluster }) => {
  const [n1, n2] = await cluster("n1", "n2");
  await page.goto(n1.url);
  await expect(card(page, "Verdict")).toContainText("Both copies agree");
  let writing = true;
  const writers = [n1, n2].map(async (daemon) => {
    while (writing) await daemon.put(keys(daemon.endpoint, 50));
  });
  try {
    for (let count = 0; count < 5; ++count) {
      const state: Serving = await (await page.waitForResponse("**/page.json")).json();
      expect(verdictOf(state, null).headline).toMatch(/^Both copies agree/);
      expect(state.members[0]?.comparison_error).toBe("");
      expect(fieldsOf(state)).toEqual(fieldsOf(node()));
    }
    await expect(card(page, "Operations")).toContainText(/From clients[1-9].*From peers[1-9]/);
    await expect(card(page, "Latency")).toContainText(/Median[\d.]+ [µm]?s/);
  } finally {
    writing = false;
    await Promise.all(writers);
  }
});

test("a node is alone, hangs, ends and comes back", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  await page.goto(n1.url);
  await expect(card(page, "Verdict")).toContainText("This node holds the only copy");
  await expect(card(page, "Memory")).toContainText(/Resident[\d.]+ [MG]iB/);
  await expect(card(page, "Disk")).toContainText(/Free[\d.]+ .iB/);
  n1.process?.kill("SIGSTOP");
  await expect(card(page, "Verdict")).toContainText(/does not answer.*within 5 s.*said last/);
  await n1.stop("SIGKILL");
  await expect(card(page, "Verdict")).toContainText("no connection");
  await n1.start();
  await expect(card(page, "Verdict")).toContainText("This node holds the only copy");
});

test("the page is small, shows names as text, and is held to its policy", async ({
  page,
  cluster,
}) => {
  const [n1, other] = await cluster("n1", '<i>"n2"</i>');
  const messages: string[] = [];
  page.on("console", (message) => messages.push(message.text()));
  const response = await page.goto(n1.url);
  expect((await response?.body())?.length).toBeLessThan(150_000);
  await expect(card(page, "Members")).toContainText('<i>"n2"</i>');
  expect(messages).toEqual([]);

  await expect(page.addScriptTag({ content: "document.title = 'run'" })).rejects.toThrow();
  await expect(
    page.evaluate((url) => fetch(url, { mode: "no-cors" }), other.url),
  ).rejects.toThrow();
  await expect.poll(() => messages.join()).toContain("connect-src 'self'");
});

test("the hosts stand by version, and the output of a check stays text", async ({
  page,
  cluster,
}) => {
  const [n1] = await cluster("n1");
  const source = `${n1.directory}-source`;
  const check = `${n1.directory}-check`;
  const html = "<img src=x onerror=document.title='struck'><b>bold</b>";
  mkdirSync(source);
  writeFileSync(check, `#!/bin/sh\necho "${html}"; exit 1\n`, { mode: 0o755 });
  const sync = (name: string) => `sync ${n1.directory}-${name} --prefix=app/ --once`;
  for (const version of ["1", "2"]) {
    writeFileSync(`${source}/a`, version);
    await n1.slipctl(`apply ${source} --prefix=app/ --yes`);
    await n1.slipctl(sync(version));
  }
  await expect(n1.slipctl(`${sync("1")} --check=${check}`)).rejects.toThrow("--check has failed");
  await page.goto(n1.url);
  const hosts = card(page, "Hosts of app/");
  await expect(hosts).toContainText(/version 1 Refuses.*has failed.*version 2 Current/s);
  await expect(hosts.locator("pre")).toHaveText(html);
  await expect(hosts.locator("img, b")).toHaveCount(0);
});
