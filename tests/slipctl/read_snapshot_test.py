#!/usr/bin/python3
"""export, get, scan and count with --snapshot, held against the node that made the snapshot."""

import json
import os
import pathlib
import shutil

import grpc

from tests import harness
from tests.harness import fake_node
from tests.slipctl import fixture
from tests.slipctl.fixture import CORRUPT, ERROR, NOT_FOUND, OK, USAGE

READS = (["export"], ["get", "k7"], ["scan"], ["count"])


class ReadSnapshotTest(fixture.SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()
    self.load({"key": f"k{number}", "value": f"{number} " * number} for number in range(300))
    self.load([{"key": "k1", "value": "second"}, {"key": "k10", "value": ""},
               {"key": "/wA=", "key_encoding": "base64", "value": "gAA=", "encoding": "base64"}])
    self.expect(OK, self.node, "delete", "k2")
    self.put(self.node, "lasting", "v", "--ttl=24h")

  def load(self, lines):
    self.expect(OK, self.node, "import", stdin="\n".join(map(json.dumps, lines)).encode())

  def save(self) -> str:
    return self.expect(OK, self.node, "snapshot", "save", self.path("b"), "-o", "raw").text.strip()

  def test_prints_what_its_node_printed(self):
    self.put(self.node, "fleeting", "v", "--ttl=1s")
    snapshot = self.save()
    harness.wait_until(lambda: fixture.slipctl(self.node, "get", "fleeting").code == NOT_FOUND,
                       what="it has expired")
    commands = [*READS, ["export", "--prefix=k1", "--format=csv"], ["count", "k1"],
                ["scan", "--from=k10", "--to=k19", "--reverse", "-o", "json"],
                ["scan", "k", "--limit=3", "--keys-only"], ["scan", "--order=hash", "-o", "raw"],
                *(["get", key, "-o", "json"] for key in ("k1", "k2", "k", "lasting", "fleeting"))]
    expected = [fixture.slipctl(self.node, *command) for command in commands]
    self.assertEqual(self.node.stop(), 0)
    os.chmod(snapshot, 0o555)
    self.addCleanup(os.chmod, snapshot, 0o755)
    for command, served in zip(commands, expected):
      self.assertIn(served.code, (OK, NOT_FOUND), served)
      read = self.expect(served.code, self.node, *command, "--snapshot", snapshot)
      self.assertEqual(read.out, served.out, command)

  def test_sorts_more_than_fits_in_memory_through_temporary_files(self):
    self.load({"key": f"big{number}", "value": os.urandom(400_000).hex()} for number in range(30))
    snapshot = self.save()
    scratch = self.path("scratch")
    refused = self.expect(ERROR, self.node, "export", "--snapshot", snapshot, TMPDIR=scratch)
    self.assertIn("TMPDIR", refused.error)
    os.mkdir(scratch)
    read = self.expect(OK, self.node, "export", "--snapshot", snapshot, TMPDIR=scratch)
    self.assertTrue(read.out == self.expect(OK, self.node, "export").out)
    self.assertEqual(os.listdir(scratch), [])

  def test_refuses_damage_before_it_prints_or_writes(self):
    snapshot = shutil.copytree(self.save(), self.path("copy"))
    log = next(path for path in sorted(pathlib.Path(snapshot).glob("*.log"))
               if b"second" in path.read_bytes())
    whole = log.read_bytes()
    self.expect(OK, self.node, "delete", "k7")
    for damaged in (whole.replace(b"second", b"sekond"), whole[:-4096]):
      log.write_bytes(damaged)
      for command in (*([*each, "--snapshot"] for each in (*READS, ["export", self.path("out")])),
                      ["snapshot", "revert", "--yes", "--undo-file", self.path("out")]):
        refused = self.expect(CORRUPT, self.node, *command, snapshot)
        self.assertIn(snapshot, refused.error)
        self.assertEqual(refused.out, b"")
    self.assertFalse(os.path.exists(self.path("out")))
    self.expect(NOT_FOUND, self.node, "get", "k7")

  def test_refuses_what_makes_no_sense(self):
    snapshot = self.save()
    for command in (["get", "k1", "--level=quorum"], ["scan", f"--token-file={self.path('t')}"],
                    ["export", "--allow-behind"], ["export", os.path.join(snapshot, "out")]):
      self.expect(USAGE, self.node, *command, "--snapshot", snapshot)
    # To a script, 3 would say that the key is not there.
    self.expect(ERROR, self.node, "get", "k1", "--snapshot", self.path("none"))

  def test_export_that_goes_on_at_a_node_that_is_behind_fails(self):
    def leave(request, context):
      yield fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "", "DRAINING")(request, context)

    def end(_request, _context):
      yield b""

    def status(**fields):
      return fixture.answer(fixture.admin.StatusResponse(key_index_share=1, **fields))

    nodes = [self.fake(Status=status(), List=leave),
             self.fake(Status=status(backup={"problem": "lags"}), List=end)]
    self.assertIn("lags", self.expect(fixture.UNREACHABLE, nodes, "export", self.path("out")).error)
    self.assertFalse(os.path.exists(self.path("out")))

  def test_export_warns_of_formulas_or_writes_them_as_text(self):
    self.put(self.node, "sum", "=1+1")
    for source in ([], ["--snapshot", self.save()]):
      export = ("export", "--prefix=sum", *source)
      self.assertIn("--spreadsheet", self.expect(OK, self.node, *export, "--format=csv").error)
      self.expect(USAGE, self.node, *export, "--spreadsheet", "--format=tsv")
      safe = self.expect(OK, self.node, *export, "--spreadsheet")
      self.assertEqual(safe.error, "")
      self.assertIn("'=1+1", safe.text)
      self.expect(OK, self.node, "delete", "sum")
      self.expect(OK, self.node, "import", stdin=safe.out)
      self.assertEqual(self.expect(OK, self.node, "get", "sum").text, "=1+1\n")


if __name__ == "__main__":
  harness.main()
