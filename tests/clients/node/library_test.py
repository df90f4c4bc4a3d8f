#!/usr/bin/python3
"""The package as a program meets it: its modules, types and habits, and whom it believes."""

import json
import os
import shutil
import tempfile
from pathlib import Path

from tests import harness
from tests.harness import node_package

HERE = os.path.dirname(os.path.abspath(__file__))
TYPED_PROGRAM = """
import session from "express-session";
import { Client, type Item } from "slipstream-kv";
import { SlipstreamStore } from "slipstream-kv/express";

const db = new Client("n1:7400", { level: "quorum" });
export const item: Promise<Item | null> = db.get("key");
export const middleware = session({ store: new SlipstreamStore("n1:7400"), secret: "" });
// @ts-expect-error
db.put("key", 17);
"""

GET = """
const db = new (require("slipstream-kv").Client)(process.argv[1], {
  tlsDir: process.argv[2], timeoutMs: Number(process.argv[3]) });
db.get("key").then(() => console.log("OK"), (error) => console.log(error.message));
"""

# The sum needs all 64 bits, which Protobuf has only if it finds its package "long".
BUNDLED_PROGRAM = """
import { Client } from "slipstream-kv";

const db = new Client(process.argv[2], { tlsDir: process.argv[3], timeoutMs: 30000 });
db.incr(process.argv[1], { by: 2n ** 62n + 1n })
  .then((sum) => db.transact({ absent: "" }, {}).catch((error) => console.log(sum, error.name)));
"""
# What docs/nodejs.md recommends for programs that bundle Express.
BANNER = 'import { createRequire } from "module"; const require = createRequire(import.meta.url);'


class LibraryTest(harness.TestCase):

  @classmethod
  def setUpClass(cls):
    cls.home = Path(
        cls.enterClassContext(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
    cls.variables = node_package.install(cls.home)

  def node(self, *arguments, **variables: str) -> str:
    """Returns what a program prints. It must end by itself, and without a warning."""
    done = harness.run([node_package.NODE, *arguments], **self.variables, **variables)
    self.assertEqual((done.code, done.error), (0, ""), done.text)
    return done.text

  def test_the_cases_in_javascript(self):
    self.node(os.path.join(HERE, "library_cases.js"), ENDPOINT=self.daemon().start().endpoint)

  def test_the_tests_run_on_a_version_of_node_that_the_library_supports(self):
    package = json.loads((self.home / "node_modules/slipstream-kv/package.json").read_text())
    least = int(package["engines"]["node"].removeprefix(">="))
    self.assertGreaterEqual(int(self.node("--print", "parseInt(process.versions.node)")), least)

  def test_it_has_the_version_of_the_daemon(self):
    package = json.loads((self.home / "node_modules/slipstream-kv/package.json").read_text())
    self.assertIn(package["version"], harness.run([harness.SLIPSTREAMD, "--version"]).text.split())

  def test_its_types_hold_for_import_and_for_require(self):
    sources = [self.home / name for name in ("program.mts", "program.cts")]
    for source in sources:
      source.write_text(TYPED_PROGRAM)
    self.node(self.home / "node_modules/.bin/tsc", "--strict", "--noEmit", "--module", "node16",
              "--target", "es2022", *sources)

  def test_a_program_ends_without_a_close_and_after_it_has_left_its_loops(self):
    program = self.home / "ends.mjs"
    program.write_text("""
        import { Client } from "slipstream-kv";
        const db = new Client(process.argv[2], { timeoutMs: 30000 });
        await db.withLock("job", () => db.put("key", ""));
        for await (const _ of db.scan()) break;
        for await (const _ of db.watch({ present: true })) break;""")
    self.node(program, self.daemon().start().endpoint)

  def test_it_works_in_a_bundle(self):
    app, endpoint = self.make_client(), self.start_secure_node()
    with_store = 'import "slipstream-kv/express";' + BUNDLED_PROGRAM
    by_default = 'import kv from "slipstream-kv"; kv.Client.name;' + BUNDLED_PROGRAM
    for name, program, flags in (
        ("plain.mjs", by_default, ["--format=esm"]),
        ("store.mjs", with_store, ["--format=esm", "--minify", f"--banner:js={BANNER}"]),
        ("store.cjs", with_store, ["--format=cjs"])):
      with self.subTest(name):
        (self.home / name).with_suffix(".js").write_text(program)
        built = harness.run([self.home / "node_modules/.bin/esbuild", "--bundle", "--platform=node",
                             "--log-level=warning", f"--outfile={self.path(name)}", *flags,
                             (self.home / name).with_suffix(".js")], **self.variables)
        self.assertEqual((built.code, built.error), (0, ""))
        # Without NODE_PATH, the program finds no package beside its bundle.
        done = harness.run([node_package.NODE, self.path(name), endpoint, app])
        self.assertEqual((done.text, done.error), (f"{2**62 + 1}n ConflictError\n", ""))

  def cert(self, *arguments: str, authority: str = "ca"):
    done = harness.slipctl("cert", *arguments, f"--ca-dir={self.path(authority)}")
    self.assertEqual(done.code, 0, done)

  def start_secure_node(self, address: str = "127.0.0.1") -> str:
    directory = self.path("n1.tls")
    self.cert("node", "n1", "--host=n1", f"--out={directory}")
    return self.daemon(listen=f"{address}:0", flags=(f"--tls-dir={directory}",)).start().endpoint

  def make_client(self, authority: str = "ca") -> str:
    self.cert("init", authority=authority)
    directory = self.path(f"{authority}.app")
    self.cert("client", "app", "--role=writer", f"--out={directory}", authority=authority)
    return directory

  def assert_believed(self, endpoint: str, tls_dir: str):
    self.assertEqual(self.node("-e", GET, endpoint, tls_dir, "30000"), "OK\n")

  def assert_not_believed(self, endpoint: str, tls_dir: str, why: str):
    self.assertRegex(self.node("-e", GET, endpoint, tls_dir, "4000"), f"^UNREACHABLE .*{why}")

  def test_a_node_is_not_believed_at_an_address_that_its_certificate_lacks(self):
    app = self.make_client()
    self.assert_not_believed(self.start_secure_node("127.0.0.2"), app, "does not match")

  def test_a_revoked_node_is_not_believed(self):
    app, endpoint = self.make_client(), self.start_secure_node()
    self.cert("client", "other", "--role=writer", f"--out={self.path('other')}")
    self.cert("revoke", "other")
    shutil.copy(self.path("ca/revoked.crl"), app)
    self.assert_believed(endpoint, app)
    self.assert_believed(endpoint.replace("127.0.0.1", "localhost"), app)
    self.cert("revoke", "n1")
    shutil.copy(self.path("ca/revoked.crl"), app)
    self.assert_not_believed(endpoint, app, "revoked")

  def test_an_authority_needs_no_list_because_another_has_one(self):
    app, endpoint = self.make_client(), self.start_secure_node()
    old = self.make_client("old")
    self.cert("revoke", "app", authority="old")
    shutil.copy(self.path("old/revoked.crl"), app)
    with open(f"{app}/ca.crt", "a", encoding="ascii") as authorities:
      authorities.write(Path(old, "ca.crt").read_text())
    self.assert_believed(endpoint, app)


if __name__ == "__main__":
  harness.main()
