"""A bulk load: `slipctl import` at the level quorum, which is fed for as long as a test wants."""

import subprocess
import threading

from tests.harness import wait_until_none
from tests.harness.cluster import SECONDS_MAX

KEY_COUNT = 30_000


class BulkLoad:
  """Puts the same keys in rounds. Each value names its round, so a lost last write shows."""

  def __init__(self, node, prefix: str):
    self._command = node.slipctl_command("import", "--format=tsv", "--keep-going", "--level=quorum")
    self._prefix = prefix
    self._round = 0
    self._is_stopped = False

  def __enter__(self):
    self._process = subprocess.Popen(self._command, stdin=subprocess.PIPE, text=True,
                                     stdout=subprocess.DEVNULL)
    self._feeder = threading.Thread(target=self._feed)
    self._feeder.start()
    return self

  def __exit__(self, kind, *_):
    self._is_stopped = True
    if kind is not None:
      self._process.kill()
    self._feeder.join()
    code = self._process.wait(SECONDS_MAX)
    assert kind is not None or code == 0, f"slipctl import has ended with {code}"

  def lines(self) -> list:
    """Returns those of the last round."""
    return [f"{self._prefix}/{i}\t{self._round:0100}" for i in range(KEY_COUNT)]

  def wait_for_progress(self):
    """Waits until a whole further round was taken."""
    wanted = self._round + 2
    wait_until_none(lambda: self._round < wanted and self._feeder.is_alive())

  def _feed(self):
    with self._process.stdin as pipe:
      while not self._is_stopped:
        self._round += 1
        pipe.write("\n".join(self.lines()) + "\n")
