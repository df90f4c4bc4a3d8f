// The key browser of real daemons.
import { rmSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { AxeBuilder } from "@axe-core/playwright";
import { expect, type Locator, type Page } from "@playwright/test";
import { type Bytes, fromText } from "../src/keys/bytes";
import { ROWS_MAX } from "../src/keys/listing";
import { type Daemon, test } from "./daemons";
import { node } from "./examples";

const card = (page: Page, name: string): Locator => page.getByRole("region", { name });
const link = (page: Page, name: string): Locator => page.getByRole("link", { name, exact: true });
const names = (page: Page): Locator => page.getByRole("rowheader");
const numbers = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => String(index).padStart(4, "0"));

async function store(daemon: Daemon, values: Record<Bytes, Bytes>, ttl?: string): Promise<void> {
  for (const [key, value] of Object.entries(values)) {
    const response = await fetch(`${daemon.url}slipstream.v1.KvService/Put`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ key: btoa(key), value: btoa(value), ttl }),
    });
    expect(await response.json()).toHaveProperty("version");
  }
}

async function goTo(page: Page, prefix: string): Promise<void> {
  await page.getByLabel("Prefix").fill(prefix);
  await page.getByLabel("Prefix").press("Enter");
}

async function expectAccessible(page: Page): Promise<void> {
  expect((await new AxeBuilder({ page }).setLegacyMode().analyze()).violations).toEqual([]);
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(width).toBe(page.viewportSize()?.width);
}

test("a list that may lack keys says so", async ({ page, cluster }) => {
  const [n1, n2] = await cluster("n1", "n2");
  await Promise.all([n1.stop(), n2.stop()]);
  rmSync(n1.directory, { recursive: true });
  await n1.start();
  await page.goto(`${n1.url}#keys`);
  await expect(card(page, "Folder")).toContainText("This list is incomplete");
  await expect(card(page, "Folder")).not.toContainText("no keys");
  await store(n1, { a: "1" });
  await page.getByRole("button", { name: "Refresh" }).click();
  await expect(names(page)).toHaveText(["a"]);
  await expect(card(page, "Folder")).toContainText("This list is incomplete");
  await expectAccessible(page);
});

test("folders are paged, and a large one is skipped", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  const large = numbers(5000);
  const folders = numbers(2 * ROWS_MAX).map((name) => `${name}:`);
  await n1.put([
    ...["a", "a0", "b:c/d"],
    ...large.map((name) => `a/${name}`),
    ...folders.flatMap((name) => [`user:${name}cart`, `user:${name}name`]),
  ]);
  await store(n1, { ["a/".padEnd(4096, "\xff")]: "the last that the folder can hold" });
  let askedCount = 0;
  page.on("request", (request) => {
    askedCount += Number(new URL(request.url()).searchParams.get("limit"));
  });
  await page.goto(n1.url);
  await link(page, "Keys").click();
  await expect(names(page)).toHaveText(["a", "a/", "a0", "b:", "user:"]);
  expect(askedCount).toBe(3 * (ROWS_MAX + 1));

  await link(page, "user:").click();
  await expect(names(page)).toHaveText(folders.slice(0, ROWS_MAX));
  await link(page, "Next page").click();
  await expect(names(page)).toHaveText(folders.slice(ROWS_MAX));
  await expect(link(page, "Next page")).toHaveCount(0);
  await page.goBack();
  await expect(names(page)).toHaveText(folders.slice(0, ROWS_MAX));
  await page.goto(`${n1.url}#keys?prefix=a/49&from=97`);
  await expect(names(page)).toHaveText(large.slice(4997));

  await goTo(page, "b");
  await expect(names(page)).toHaveText(["b:"]);
  await page.getByLabel("Folders end at").selectOption("/");
  await expect(names(page)).toHaveText(["b:c/"]);
  await page.getByLabel("Folders end at").selectOption({ label: "nothing" });
  await expect(names(page)).toHaveText(["b:c/d"]);
});

test("any key and any value stay text", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  const html = "<img src=x onerror=alert(1)>";
  const shownKeys = Object.entries({
    "\0\n": "\\x00\\x0a",
    "%41?a#b&c": "%41?a#b&c",
    ".": ".",
    "..": "..",
    [html]: html,
    [fromText("a\u202etxt.exe")]: "a\\xe2\\x80\\xaetxt.exe",
    "caf\xe9": "caf\\xe9",
    [fromText("é".repeat(2048))]: "é".repeat(2048),
  });
  await store(n1, Object.fromEntries(shownKeys.map(([key]) => [key, `${html}\x1b\xff`])));
  await page.goto(`${n1.url}#keys`);
  await expect(page.getByRole("cell", { name: `${html.length + 2} B` })).toHaveCount(
    shownKeys.length,
  );
  await expect(link(page, html)).toBeVisible();
  for (const [index, [, shown]] of shownKeys.entries()) {
    await names(page).nth(index).getByRole("link").press("Enter");
    await expect(card(page, "Value").getByRole("heading")).toHaveText(shown);
    await expect(page.locator("pre")).toHaveText(`${html}\\x1b\\xff`);
  }
  await expect(page.locator("img")).toHaveCount(0);
  await expectAccessible(page);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize({ width: 320, height: 800 });
  await link(page, "Close").click();
  await expect(names(page)).toHaveCount(shownKeys.length);
  await expectAccessible(page);

  // These prefixes cannot stand in a request as they are.
  const deep = "/".repeat(4090);
  await n1.put(["up/../", ...numbers(2 * ROWS_MAX).map((name) => `${deep}a/${name}`), `${deep}b`]);
  await goTo(page, deep);
  await expect(names(page)).toHaveText(["a/", "b"]);
  await goTo(page, "..");
  await expect(names(page)).toHaveText([".."]);
  await goTo(page, "up/../");
  await expect(names(page)).toHaveText(["the prefix itself"]);
});

test("the largest value is shown in part, and downloaded whole", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  const value = Buffer.alloc(8 << 20, `${"text ".repeat(12)}\xff\n`, "latin1");
  await n1.restartWith(`--value-bytes-max=${value.length}`);
  await expect(await page.request.put(`${n1.url}v1/kv/large`, { data: value })).toBeOK();
  await page.goto(`${n1.url}#keys?key=large`);
  await expect(card(page, "Folder")).toContainText("large8.0 MiB");
  await expect(page.getByText("the first 32.0 KiB of 8.0 MiB")).toBeVisible();
  const [file] = await Promise.all([page.waitForEvent("download"), link(page, "Download").click()]);
  expect(value.equals(await buffer(await file.createReadStream()))).toBe(true);
});

test("says why there is nothing to see", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  await page.goto(`${n1.url}#keys?key=late`);
  await expect(card(page, "Folder")).toContainText("This node has no keys");
  await expect(card(page, "Value")).toContainText("There is no such key");
  await store(n1, { late: "" });
  await page.getByRole("button", { name: "Refresh" }).click();
  await expect(card(page, "Folder")).toContainText("late0 Bnever");
  await expect(card(page, "Value")).toContainText("The value is empty");
  await page.goto(`${n1.url}#keys?prefix=other&key=${"k".repeat(4097)}`);
  await expect(card(page, "Folder")).toContainText("No key begins with this prefix");
  await expect(card(page, "Value")).toContainText(/could not read this.*4097/);
  await n1.stop("SIGKILL");
  await link(page, "All keys").click();
  await expect(card(page, "Folder")).toContainText("This node does not answer");
});

test("keys take a certificate, and a limited one gets its own", async ({ browser, cluster }) => {
  const [n1] = await cluster("n1");
  await n1.put(["config/a", "shop/17/cart", "shop/18/cart"]);
  const tls = `${n1.directory}-tls`;
  for (const command of [
    "init",
    `node n1 --host 127.0.0.1 --out ${tls}/n1`,
    `client shop --read config/ --write shop/17/ --out ${tls}/shop`,
  ]) {
    await n1.slipctl(`cert ${command} --ca-dir ${tls}/ca`);
  }
  await n1.restartWith(`--tls-dir=${tls}/n1`);

  const stranger = await browser.newPage({ ignoreHTTPSErrors: true });
  await stranger.goto(`${n1.url}#keys?key=config/a`);
  await expect(stranger.getByRole("alert")).toHaveText(Array(2).fill(/Make one with slipctl cert/));
  await stranger.close();

  const files = { certPath: `${tls}/shop/tls.crt`, keyPath: `${tls}/shop/tls.key` };
  const page = await browser.newPage({
    ignoreHTTPSErrors: true,
    clientCertificates: [{ origin: new URL(n1.url).origin, ...files }],
  });
  // So the node answers another machine: node/admin/admin_port_test.cc.
  await page.route("**/page.json", (route) => route.fulfill({ status: 403 }));
  await page.goto(n1.url);
  await expect(page.getByRole("banner")).toContainText("status needs a certificate for all keys");
  await expect(page.getByRole("listitem")).toHaveText(["config/", "shop/17/"]);
  await link(page, "shop/17/").click();
  await link(page, "cart").click();
  await expect(page.locator("pre")).toHaveText("secret");
  await page.goto(`${n1.url}#keys?prefix=shop/18/&key=shop/18/cart`);
  await expect(page.getByRole("alert")).toHaveText(Array(2).fill(/may not read this.*shop\/17\//));
  await expectAccessible(page);
  await page.close();
});

test("keys are browsed with the keyboard, and look as they did", async ({ page, cluster }) => {
  const [n1] = await cluster("n1");
  await store(n1, {
    "config/nginx/conf.d/gzip.conf": "gzip on;\n",
    "config/nginx/mime.types": "#".repeat(5349),
    "config/nginx/nginx.conf": "#".repeat(1447),
    "config/nginx/sites/shop.conf": "",
    "config/nginx/upstreams.conf\r": "#".repeat(212),
  });
  const value = 'location /checkout {\n\treturn 503 "<h1>Back soon</h1>";\n}\n';
  await store(n1, { "config/nginx/maintenance.conf": value }, `${(36 * 60 + 54) * 60}s`);
  // The time left goes by the node's clock.
  await page.clock.setFixedTime(0);
  await page.route("**/page.json", (route) => route.fulfill({ json: node() }));
  await page.setViewportSize({ width: 1200, height: 490 });
  await page.goto(`${n1.url}#keys`);
  await goTo(page, "config/nginx/");
  await expect(card(page, "Folder")).toContainText(`maintenance.conf${value.length} Bin 36 h`);
  await expect(card(page, "Folder")).toBeFocused();
  for (const key of "Tab Tab Tab Tab Tab Enter".split(" ")) await page.keyboard.press(key);
  await expect(card(page, "Value")).toBeFocused();
  const times = page.getByText(/ UTC$/);
  await expect(times).toHaveCount(2);
  const [written = 0, expires = 0] = (await times.allTextContents()).map(Date.parse);
  expect((expires - written) / 3_600_000).toBeCloseTo(36.9, 1);
  await page.keyboard.press("Escape");
  await expect(link(page, "maintenance.conf")).toBeFocused();

  await page.keyboard.press("Enter");
  await expect(times).toHaveCount(2);
  await page.getByRole("button", { name: "Refresh" }).press("Escape");
  await expect(link(page, "maintenance.conf")).toBeFocused();

  await page.keyboard.press("Enter");
  await expect(times).toHaveCount(2);
  await times.evaluateAll(([first, second]) => {
    first?.replaceChildren("2027-01-01 08:00:00 UTC");
    second?.replaceChildren("2027-01-02 20:54:00 UTC");
  });
  await card(page, "Value").blur();
  await expect(page.getByRole("banner")).toContainText("cluster shop");
  await expect(card(page, "Folder")).not.toContainText("…");
  await expect(page).toHaveScreenshot("keys-light.png");
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize({ width: 375, height: 560 });
  await expect(page).toHaveScreenshot("keys-narrow-dark.png");
});
