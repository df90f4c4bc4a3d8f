"""What the tests of slipctl apply and slipctl sync share."""

import json
import pathlib
import shutil

from tests import harness
from tests.slipctl import fixture
from tests.slipctl.fixture import OK

PREFIX = "--prefix=c/"
MANIFEST, LOCK, INTENT = (f"c/.slipstream/{name}" for name in ("manifest", "lock", "intent"))


def read(top: pathlib.Path) -> dict:
  return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*") if path.is_file()}


def modes(top: pathlib.Path) -> dict:
  return {str(path.relative_to(top)): path.stat().st_mode & 0o7777
          for path in (top, *top.rglob("*"))}


class FolderTestCase(fixture.SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.source = pathlib.Path(self.path("source"))
    self.target = pathlib.Path(self.path("etc/app"))
    self.target.parent.mkdir()
    self.node = self.start_node()

  def start_node(self) -> harness.Daemon:
    return self.daemon(listen=f"127.0.0.1:{harness.free_ports(1)[0]}").start()

  def write(self, files: dict):
    shutil.rmtree(self.source, ignore_errors=True)
    self.source.mkdir()
    for name, text in files.items():
      (self.source / name).parent.mkdir(parents=True, exist_ok=True)
      (self.source / name).write_text(text)

  def apply(self, *flags, code: int = OK) -> harness.Result:
    return self.expect(code, self.node, "apply", self.source, PREFIX, "--timeout=50s", *flags)

  def publish(self, files: dict, *flags):
    self.write(files)
    self.apply("--yes", "--prune", *flags)

  def sync_once(self, *flags, code: int = OK) -> harness.Result:
    return self.expect(code, self.node, "sync", self.target, PREFIX, "--once", *flags)

  def keys(self, field: str = "value") -> dict:
    lines = self.expect(OK, self.node, "scan", "-o", "json").text.splitlines()
    return {item["key"]: item[field] for item in map(json.loads, lines)}

  def manifest(self) -> dict:
    return json.loads(self.keys()[MANIFEST])
