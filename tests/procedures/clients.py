"""The application that uses the cluster while the operator works: a writer and a watcher."""

import itertools
import json
import subprocess
import threading
from pathlib import Path
from typing import Dict, List

from tests import harness

PREFIX = "order/"
ENDPOINTS = ["n1:7400", "n2:7400", "n3:7400"]
_NUMBERS = itertools.count()


class Writer:
  """Puts one new key after the other at level quorum, and asks each node first in turn."""

  def __init__(self, tls_directory: Path, written: Dict[str, str]):
    self.acknowledged = dict(written)
    self.failures: List[harness.Result] = []
    self._tls_directory = tls_directory
    self._is_stopping = False
    self._thread = threading.Thread(target=self._write)
    self._thread.start()

  def _write(self):
    while not self._is_stopping:
      number = next(_NUMBERS)
      key, value, first = f"{PREFIX}{number:06}", f"paid {number}", number % len(ENDPOINTS)
      done = harness.slipctl("put", key, value, "--level=quorum", "--timeout=30s",
                             f"--tls-dir={self._tls_directory}",
                             endpoint=",".join(ENDPOINTS[first:] + ENDPOINTS[:first]))
      if done.code == 0:
        self.acknowledged[key] = value
      else:
        self.failures.append(done)

  def await_progress(self):
    """Waits for as many more writes as there are nodes."""
    goal = len(self.acknowledged) + len(ENDPOINTS)
    harness.wait_until(lambda: len(self.acknowledged) >= goal, harness.VOTE_SECONDS_MAX,
                       "the writer gets on")

  def close(self):
    self._is_stopping = True
    self._thread.join()


class Watcher:
  """One `slipctl watch` from the first procedure to the last, and the copy that its events make."""

  def __init__(self, tls_directory: Path, log: Path):
    self.copy: Dict[str, str] = {}
    self._log = log
    with log.open("w") as errors:
      self._process = subprocess.Popen(
          [harness.SLIPCTL, "watch", f"--prefix={PREFIX}", "--present", "-o", "json",
           f"--tls-dir={tls_directory}", f"--endpoint={','.join(ENDPOINTS)}"],
          stdout=subprocess.PIPE, stderr=errors, env=harness.environment())
    self._thread = threading.Thread(target=self._follow)
    self._thread.start()

  def _follow(self):
    with self._process.stdout as lines:
      for event in map(json.loads, lines):
        if event["event"] == "put":
          self.copy[event["key"]] = event["value"]
        else:
          self.copy.pop(event["key"], None)

  def await_keys(self, expected: Dict[str, str]):
    def is_current():
      if self._process.poll() is not None:
        raise AssertionError(f"the watcher has ended: {self.said()}")
      return expected.items() <= self.copy.copy().items()

    harness.wait_until(is_current, harness.VOTE_SECONDS_MAX, "the watcher is current")

  def said(self) -> str:
    return self._log.read_text()

  def close(self):
    self._process.kill()
    self._process.wait()
    self._thread.join()
