// Runs the real programs on loopback. What a test starts is killed when the test ends.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { test as base, expect } from "@playwright/test";

const BINARIES = process.env.SLIPSTREAM_BINARIES ?? "../../../bazel-bin";
const PORT_ATTEMPTS_MAX = 10;

/**
 * Returns an address that nobody listens on. Its port is below those of outgoing connections, so
 * that a daemon finds it again after a restart.
 */
async function freeAddress(): Promise<string> {
  for (;;) {
    const port = randomInt(10_000, 32_000);
    const probe = createServer().listen(port, "127.0.0.1");
    try {
      await once(probe, "listening");
      await once(probe.close(), "close");
      return `127.0.0.1:${port}`;
    } catch (error) {
      if (!String(error).includes("EADDRINUSE")) throw error;
    }
  }
}

export class Daemon {
  peers: Daemon[] = [];
  gossipInterval = "1s";
  flags: string[] = [];
  process?: ChildProcess;

  constructor(
    private readonly name: string,
    readonly directory: string,
    readonly endpoint: string,
    private readonly admin: string,
  ) {}

  get url(): string {
    const hasTls = this.flags.some((flag) => flag.startsWith("--tls-dir"));
    return `${hasTls ? "https" : "http"}://${this.admin}/`;
  }

  /** Returns when the daemon is ready; throws its log if it ends instead. */
  async start(): Promise<void> {
    const flags = [
      `--node-name=${this.name}`,
      `--data-dir=${this.directory}`,
      `--listen=${this.endpoint}`,
      `--admin-listen=${this.admin}`,
      `--peers=${this.peers.map((peer) => peer.endpoint).join(",")}`,
      `--gossip-interval=${this.gossipInterval}`,
      "--scrub-rate=0",
      ...this.flags,
    ];
    const child = spawn(join(BINARIES, "node/slipstreamd"), flags, { env: {} });
    this.process = child;
    const log: Buffer[] = [];
    child.stderr.on("data", (part) => log.push(part));
    await new Promise((resolve, reject) => {
      child.stdout.on("data", resolve);
      child.on("error", reject);
      child.on("close", () => reject(new Error(log.join(""))));
    });
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.process?.kill(signal)) await once(this.process, "exit");
  }

  async restartWith(...flags: string[]): Promise<void> {
    await this.stop();
    this.flags = flags;
    await this.start();
  }

  /** Throws unless the command succeeds. */
  async slipctl(command: string, input = ""): Promise<void> {
    const words = [...command.split(" "), "--timeout=30s"];
    const done = promisify(execFile)(join(BINARIES, "cli/slipctl"), words, {
      env: { SLIPCTL_ENDPOINT: this.endpoint },
    });
    done.child.stdin?.end(input || undefined);
    await done;
  }

  put(keys: string[]): Promise<void> {
    return this.slipctl("import", keys.map((key) => `${key}\tsecret\n`).join(""));
  }
}

/** Starts all anew, so that `first` reaches `others` but gets nothing that is written to them. */
export async function withoutRepair(first: Daemon, others: Daemon[]): Promise<void> {
  await Promise.all([first, ...others].map((daemon) => daemon.stop()));
  // In an epoch the others would call `first`, whatever their lists say.
  for (const daemon of [first, ...others])
    rmSync(join(daemon.directory, "members"), { force: true });
  for (const other of others) other.peers = [other];
  await Promise.all(others.map((other) => other.start()));
  first.gossipInterval = "1h";
  await first.start();
}

export function keys(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `secret-${prefix}-${index}`);
}

/** Starts daemons with these names, which are each other's peers. */
type Cluster = <Names extends string[]>(...names: Names) => Promise<{ [I in keyof Names]: Daemon }>;

export const test = base.extend<{ cluster: Cluster }>({
  cluster: async ({ page }, use) => {
    const folder = mkdtempSync(join(process.env.TEST_TMPDIR ?? tmpdir(), "slipstream-"));
    let daemons: Daemon[] = [];
    const killAll = () => Promise.all(daemons.map((daemon) => daemon.stop("SIGKILL")));
    const start = async (...names: string[]) => {
      for (let attempt = 1; ; ++attempt) {
        daemons = [];
        for (const name of names) {
          const directory = join(folder, `${attempt}-${daemons.length}`);
          daemons.push(new Daemon(name, directory, await freeAddress(), await freeAddress()));
        }
        for (const daemon of daemons) daemon.peers = daemons;
        try {
          await Promise.all(daemons.map((daemon) => daemon.start()));
          return daemons;
        } catch (error) {
          // Somebody may have taken a port between the look and the start.
          if (attempt === PORT_ATTEMPTS_MAX || !String(error).includes("in use")) throw error;
          await killAll();
        }
      }
    };
    // Whatever else a test is about, the page never throws, writes, or asks anybody but its node.
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(String(error)));
    page.on("request", (request) => {
      const isOwn = daemons.some((daemon) => request.url().startsWith(daemon.url));
      const reads = /GET|HEAD/.test(request.method()) || request.url().endsWith("KvService/Get");
      if (!isOwn || !reads) faults.push(request.url());
    });
    await use(start as Cluster);
    await killAll();
    rmSync(folder, { recursive: true });
    expect(faults).toEqual([]);
  },
});
