// What an open page costs three daemons with 10,000 keys: their processor time with and without.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { expect, type Page } from "@playwright/test";
import { type Daemon, keys, test, withoutRepair } from "./daemons";

const SECONDS = 20;
const PERCENT_MAX = 1;

/** Returns the time of user and system, in hundredths of a second: proc(5). */
function ticksOf(daemon: Daemon): number {
  const fields = readFileSync(`/proc/${daemon.process?.pid}/stat`, "ascii").split(" ");
  return Number(fields[13]) + Number(fields[14]);
}

async function percentOfCore(daemon: Daemon): Promise<number> {
  const before = ticksOf(daemon);
  await setTimeout(1000 * SECONDS);
  return (ticksOf(daemon) - before) / SECONDS;
}

async function measure(page: Page, node: Daemon, peer: Daemon, verdict: string): Promise<void> {
  const both = () => Promise.all([percentOfCore(node), percentOfCore(peer)]);
  await expect(page.getByLabel("Verdict")).toContainText(verdict);
  const open = await both();
  await page.goto("about:blank");
  const closed = await both();
  console.log(`${verdict}: % of a core (node, peer): open ${open}; closed ${closed}`);
  expect.soft(open[0] - closed[0]).toBeLessThan(PERCENT_MAX);
  expect.soft(open[1] - closed[1]).toBeLessThan(PERCENT_MAX);
}

test("an open page takes less than 1 % of a core", async ({ page, cluster }) => {
  test.slow();
  const [n1, n2, n3] = await cluster("n1", "n2", "n3");
  await n1.put(keys("all", 10_000));
  await page.goto(n1.url);
  await measure(page, n1, n2, "holds the same 10,000 keys");

  await withoutRepair(n1, [n2, n3]);
  await page.goto(n1.url);
  await expect(page.getByLabel("Verdict")).toContainText("All 3 copies agree");
  for (const other of [n2, n3]) await other.put(keys("theirs", 5000));
  await measure(page, n1, n2, "differs from n2 and n3 in 256 of 256 shards");
});
