import { execSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { defineConfig } from "@playwright/test";

export default defineConfig({
  testDir: "test",
  outputDir: `${process.env.TEST_UNDECLARED_OUTPUTS_DIR ?? "."}/test-results`,
  snapshotPathTemplate: "test/testdata/{arg}{ext}",
  updateSnapshots: "none",
  forbidOnly: true,
  reporter: "list",
  workers: 1,
  // Generous: the machine may be busy with other tests.
  timeout: 120_000,
  expect: {
    timeout: 30_000,
    // Smoothed edges, which change with Chromium's version, are not counted to begin with.
    toHaveScreenshot: { maxDiffPixels: 300 },
  },
  projects: [{ name: "tests" }, { name: "cost", testMatch: "cost_benchmark.ts" }],
  use: {
    viewport: { width: 1200, height: 800 },
    launchOptions: {
      executablePath: process.env.CHROMIUM ?? execSync("command -v chromium").toString().trim(),
      args: ["--disable-gpu", "--disable-quic", "--disable-lcd-text", "--font-render-hinting=none"],
      env: {
        ...process.env,
        FONTCONFIG_FILE: fileURLToPath(new URL("test/testdata/fonts.conf", import.meta.url)),
      },
    },
  },
});
