// How the page looks and is used. A real daemon serves it; the figures are made up, and hold still.
import { AxeBuilder } from "@axe-core/playwright";
import { expect, type Page } from "@playwright/test";
import type { Serving } from "../src/state";
import { test } from "./daemons";
import { edge, member, mirrorsInAllPhases, node, repairing, shards } from "./examples";

/** Opens the page, and tells it `states` without a pause between them; then the last one again. */
async function show(page: Page, url: string, states: Serving[]): Promise<void> {
  await page.addInitScript(
    (left) => {
      const later = window.setTimeout;
      Object.assign(window, {
        left,
        fetch: async () => Response.json(left.length > 1 ? left.shift() : left[0]),
        setTimeout: (run: () => void, ms: number) => later(run, left.length > 1 ? 0 : ms),
      });
    },
    [...states, states.at(-1)],
  );
  await page.goto(url);
  await expect.poll(() => page.evaluate("left.length")).toBe(1);
  await expect(page.getByRole("grid")).toBeVisible();
}

test("looks as it did in light, dark and narrow", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  const states = Array.from({ length: 62 }, (_, step) => node({ members: repairing() }, 2 * step));
  await show(page, n1.url, states);
  await expect(page).toHaveScreenshot("light.png", { fullPage: true });
  await page.emulateMedia({ colorScheme: "dark" });
  await expect(page).toHaveScreenshot("dark.png", { fullPage: true });
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize({ width: 375, height: 800 });
  await expect(page).toHaveScreenshot("narrow.png", { fullPage: true });
});

test("is accessible and fits 320 pixels when all goes wrong", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  const members = [
    ...repairing(),
    member(4, { name: "long".repeat(16), reachable: false, error: "refused", shards: shards("?") }),
    member(5, { shards: shards("=x"), repair_error: "no space" }),
    member(6, { held_back_count: 2, seat: { role: "non-voter", phase: "stale" } }),
    member(7, { comparison_error: "busy" }),
  ];
  const disk = { ...node().disk, free_bytes: 0 };
  const holders = [{ name: "long".repeat(16), away_ms: 2000 }];
  const collection = { waiting_count: 7, grace_ms: 1000, holders };
  const edges = [
    edge("long".repeat(16), "agrees"),
    ...Array.from({ length: 1000 }, (_, index) => edge(`shop${index}`, "agrees")),
    edge("old", "unchecked"),
    edge("twin", "away"),
    edge("slow", "behind"),
    edge("full", "held_up"),
    edge("twin", "stopped"),
  ];
  const mirrors = mirrorsInAllPhases();
  const problems = ["The disk is full"];
  const redis = { endpoint: "10.0.0.1:6379", connection_count: 12 };
  await show(page, n1.url, [node({ members, redis, edges, mirrors, disk, collection, problems })]);
  await expect(page.getByRole("banner")).toContainText("12 Redis clients at 10.0.0.1:6379");
  const edgesCard = page.getByRole("region", { name: "Edges" });
  await expect(edgesCard).toContainText("Stopped1Held up1Behind1Away1Unchecked1Agrees1,001");
  await expect(edgesCard).toContainText(
    /twin Stopped.*full Held up.*slow Behind.*twin Away10 min ago.*old Unchecked.*long Agrees/,
  );
  await expect(edgesCard).toContainText(/shop13 Agreesconnectedslipctl mirror list.*resume --edge/);
  await expect(page.getByRole("region", { name: "Mirrors" }).locator("tbody")).toHaveText([
    "config/ download Follows nothing",
    "prices/ download Catching up has never agreedunknown",
    /^shop.17. upload Connecting agreed 15 min ago1,204 keys for 14 minHeld up: UNAVAILABLE/,
    /^stock.17. upload Stopped .*Going on could destroy keys/,
    /long download Follows .*Held up: RESOURCE_EXHAUSTED/,
  ]);
  await expect(page.getByRole("main")).toContainText(
    /The disk is full.*7 deleted keys.*refused.*no space.*2 records dated.*busy.*Nearly full/,
  );
  await expect(page.getByRole("rowheader", { name: "n6" })).toContainText(
    "non-voter, not ready: stale",
  );
  for (const [colorScheme, width] of [
    ["light", 1200],
    ["dark", 320],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    expect((await new AxeBuilder({ page }).setLegacyMode().analyze()).violations).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
  }
  // Colour is never alone: each state has its mark.
  expect(new Set(await page.getByLabel(/^Shard ..:/).allTextContents()).size).toBe(4);
});

test("the map is used with the keyboard", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  await show(page, n1.url, [
    node({ members: [member(2), member(3, { shards: "x".repeat(256) })] }),
  ]);
  const press = async (keys: string) => {
    for (const key of keys.split(" ")) await page.keyboard.press(key);
  };
  await press("Tab Tab Tab Tab Tab ArrowUp ArrowLeft ArrowDown End ArrowRight ArrowLeft");
  await expect(page.getByLabel("Shard 1e: different")).toBeFocused();
  await expect(page.getByText("Shard 1e. n2: equal. n3: different.")).toBeVisible();
  await press("Shift+Tab ArrowDown Tab Home");
  await expect(page.getByLabel("Shard 10: equal")).toBeFocused();
});

test("asks nothing while it is paused", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  await page.clock.install();
  await show(page, n1.url, [node()]);
  await page.getByRole("button", { name: "Pause" }).press("Enter");
  await expect(page.getByText("All 3 copies agree (paused)")).toBeVisible();
  await page.evaluate("left.push({ phase: 'leaving' })");
  await page.clock.runFor(10_000);
  expect(await page.evaluate("left.length")).toBe(2);
  await page.getByRole("button", { name: "Resume" }).press("Space");
  await expect(page.getByRole("main")).toContainText("This node is shutting down");
});
