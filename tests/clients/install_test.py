#!/usr/bin/python3
"""install_test.py --packages=DIRECTORY: users install the packages, and need no checkout."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests import harness

PYTHON_PROGRAM = """
import sys
import slipstream_kv

with slipstream_kv.Client([sys.argv[1]], timeout=30) as db:
  db.put_many({"user:17": "Ada"}, ttl=3600)
  with db.lock("nightly-job", ttl=30):
    print(db.incr("runs"), *(item.value.decode() for item in db.scan(prefix="user:")))
"""
NODE_PROGRAM = """
import { Client } from "slipstream-kv";

const db = new Client([process.argv[2]], { timeoutMs: 30000 });
await db.put("user:17", "Ada");
console.log(`${await db.incr("runs")} ${(await db.get("user:17")).value}`);
db.close();
"""


class InstallTest(harness.TestCase):

  def run_there(self, *command, check: bool = True) -> str:
    variables = {name: value for name, value in os.environ.items()
                 if name not in ("PYTHONPATH", "NODE_PATH")}
    return subprocess.run(command, cwd=self.directory, env=variables, check=check, text=True,
                          stdout=subprocess.PIPE, timeout=300).stdout

  def package(self, pattern: str) -> Path:
    """Returns the package whose name has the daemon's version for {}."""
    version = harness.run([harness.SLIPSTREAMD, "--version"]).text.split()[1]
    found, = flags.packages.glob(pattern.format(version))
    return found

  def test_the_wheel_runs_and_has_types(self):
    # With Debian's grpcio and protobuf, which pip holds against what the wheel asks for.
    self.run_there(sys.executable, "-m", "venv", "--system-site-packages", "--without-pip", "venv")
    python = self.path("venv/bin/python")
    self.run_there(python, "-m", "pip", "install", "--no-index",
                   self.package("slipstream_kv-{}-py3-none-any.whl"))
    Path(self.path("app.py")).write_text(PYTHON_PROGRAM)
    self.assertEqual(self.run_there(python, "app.py", self.daemon().start().endpoint), "1 Ada\n")
    self.run_there(python, "-c", "import slipstream_kv.django")

    Path(self.path("app.py")).write_text(PYTHON_PROGRAM + 'db.get("k", level="two")\n')
    findings = self.run_there("mypy", "--strict", "--no-error-summary",
                              f"--python-executable={python}", "app.py", check=False)
    self.assertRegex(findings, r'\Aapp.py:\d+: error: Argument "level" .*\n\Z')

  def assert_runs_after_npm_install(self, *arguments):
    Path(self.path("package.json")).write_text("{}")
    self.run_there("npm", "install", "--prefer-offline", "--no-audit", "--no-fund", *arguments)
    Path(self.path("app.mjs")).write_text(NODE_PROGRAM)
    self.assertEqual(self.run_there("node", "app.mjs", self.daemon().start().endpoint), "1 Ada\n")

  def test_the_npm_archive_runs(self):
    self.assert_runs_after_npm_install("--ignore-scripts", self.package("slipstream-kv-{}.tgz"))

  def test_npm_installs_the_folder_of_a_fresh_clone(self):
    clone = self.enterContext(tempfile.TemporaryDirectory())
    for folder in ("clients/node", "proto"):
      shutil.copytree(harness.repository_path(folder), f"{clone}/{folder}",
                      ignore=shutil.ignore_patterns("node_modules", "dist", "generated"))
    self.assert_runs_after_npm_install("--omit=dev", f"{clone}/clients/node")

  def test_clients_can_be_generated_from_the_packages_of_the_daemon(self):
    self.run_there("dpkg-deb", "--extract", self.package("slipstream_{}_*.deb"), ".")
    self.run_there("tar", "--extract", "--strip-components=1", "--file",
                   self.package("slipstream-{}-*.tar.gz"))
    for prefix in ("usr", "."):
      self.run_there("protoc", f"-I{prefix}/share/slipstream/proto", "--python_out=.",
                     "slipstream/v1/kv.proto", "slipstream/v1/admin.proto")


if __name__ == "__main__":
  parser = argparse.ArgumentParser(add_help=False)
  parser.add_argument("--packages", type=Path, required=True)
  flags, sys.argv[1:] = parser.parse_known_args()
  harness.main()
