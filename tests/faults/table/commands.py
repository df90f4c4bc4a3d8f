"""Commands of slipctl, judged as a script judges them: what exits with 0 must be complete.

A node may lag behind the others, so "complete" is: with all keys of the stock.
"""

import concurrent.futures
import json
import tempfile
from typing import Dict, Sequence

from tests import harness
from tests.faults.table.machine import Machine
from tests.faults.table.sites import SECONDS_MAX, Site
from tests.faults.table.workload import DATA, Workload

# A call that takes longer is taken to wait at a node that cannot serve it.
_CALL_SECONDS = 5
_KEPT = (DATA + b"kept").decode()
# These need no key that an accident may have damaged.
AT_A_MAJORITY = ("put probe/quorum 1 --level=quorum", "put probe/serial 1 --level=serial")
_EVERYDAY = (f"get {_KEPT}", f"get {_KEPT} --level=quorum", f"scan --prefix={_KEPT}",
             "put probe/one 1", *AT_A_MAJORITY)


def _failure(done: harness.Result) -> str:
  return f"exit code {done.code}: {done.error.strip()}" if done.code else ""


def _values(done: harness.Result) -> Dict[bytes, bytes]:
  return {item["key"].encode(): item.get("value", "").encode()
          for item in map(json.loads, done.out.splitlines())}


class Commands:
  """Each command asks `machine` first and `then` the others, and returns why it has failed.

  It fails by an assertion if it has succeeded with less than all.
  """

  def __init__(self, site: Site, workload: Workload):
    self._site, self._workload = site, workload

  def unserved(self, machine: Machine, then: Sequence[Machine],
               calls: Sequence[str] = _EVERYDAY) -> str:
    def failure(call: str) -> str:
      words = _failure(machine.slipctl(*call.split(), f"--timeout={_CALL_SECONDS}s", then=then))
      return words and f"`{call}` has {words}"

    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
      return " | ".join(filter(None, pool.map(failure, calls)))

  def export(self, machine: Machine, then: Sequence[Machine] = (),
             seconds: float = SECONDS_MAX) -> str:
    done = machine.slipctl("export", f"--timeout={seconds}s", then=then)
    return _failure(done) or self._check("export", machine, done)

  def scan(self, machine: Machine, then: Sequence[Machine] = (),
           seconds: float = SECONDS_MAX) -> str:
    prefix = self._workload.bulk_prefix.removesuffix(b"bulk/")
    done = machine.slipctl("scan", f"--prefix={prefix.decode()}", "-o", "json",
                           f"--timeout={seconds}s", then=then)
    return _failure(done) or self._check("scan", machine, done, (prefix,))

  def count(self, machine: Machine, then: Sequence[Machine] = (),
            seconds: float = SECONDS_MAX) -> str:
    prefix = self._workload.bulk_prefix
    done = machine.slipctl("count", f"--prefix={prefix.decode()}", "-o", "json",
                           f"--timeout={seconds}s", then=then)
    key_count = len(self._workload.promises.stock(prefix))
    assert done.code or done.json["keys"] >= key_count, (
        f"count at {machine} exits with 0, and finds {done.json['keys']} of {key_count} keys")
    return _failure(done)

  def back_up(self, machine: Machine, then: Sequence[Machine] = (),
              seconds: float = SECONDS_MAX) -> str:
    """Fetches a snapshot, verifies it and reads it."""
    with tempfile.TemporaryDirectory(dir=self._site.folder) as folder:
      done = machine.slipctl("snapshot", "fetch", folder, "-o", "json", f"--timeout={seconds}s",
                             then=then)
      if done.code:
        return _failure(done)
      self._site.offline("snapshot", "verify", done.json["path"])
      content = self._site.offline("export", f"--snapshot={done.json['path']}")
    return self._check("snapshot fetch, and verify too,", machine, done._replace(out=content.out))

  def _check(self, command: str, machine: Machine, done: harness.Result,
             prefixes: tuple = ()) -> str:
    found = _values(done)
    stock = {key: values for prefix in prefixes or self._workload.prefixes_at(machine)
             for key, values in self._workload.promises.stock(prefix).items()}
    wrong = sorted(key.decode() for key, values in stock.items() if found.get(key) not in values)
    assert not wrong, (f"{command} at {machine} exits with 0 without {len(wrong)} of {len(stock)} "
                       f"keys, as {wrong[0]}, and says: {done.error.strip() or 'nothing'}")
    return ""
