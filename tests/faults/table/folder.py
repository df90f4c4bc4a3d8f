"""A folder that is applied at the hub, and that a sync keeps at the edge and the struck machine."""

import itertools
import shutil
import subprocess
from typing import List

from tests import harness
from tests.faults.table.machine import Machine
from tests.faults.table.sites import FOLDER, SECONDS_MAX, Site

_PREFIX = f"--prefix={FOLDER.decode()}"
# It runs after each swap and before the next, so it misses no folder that was in place.
_NOTE_FILES = 'cd "$SLIPCTL_DIR" && echo $(grep -r "" | sort) >>../seen'
# With these a sync ends when a certificate is refused. Its service starts it again.
_REFUSED_CODES = (1, 4)


def _files_of(version: int) -> dict:
  """In each version a file goes, one comes, one changes and one stays."""
  return {f"sites/{version}": "new", "stays": "same", "version": str(version)}


def _line_of(version: int) -> str:
  return " ".join(f"{path}:{text}" for path, text in _files_of(version).items())


def _flags_for(machines: List[Machine]) -> List[str]:
  tls = machines[0].client_directory
  return [_PREFIX, f"--endpoint={','.join(machine.endpoint for machine in machines)}",
          *([f"--tls-dir={tls}"] if tls else [])]


class _Sync:
  """It uses one machine alone."""

  def __init__(self, site: Site, machine: Machine):
    self._site, self._machine = site, machine
    self._home = site.folder / f"{machine}.host"
    self._log = site.folder / f"{machine}.sync.log"
    self._home.mkdir()
    (self._home / "seen").touch()
    self._start()
    site.callback(self._stop)

  def seen(self) -> List[str]:
    """Returns a line for each folder that it has put in place."""
    if (code := self._process.poll()) is not None:
      assert code in _REFUSED_CODES and "certificate" in self.last_words(), (
          f"the sync at {self._machine} has ended with {code}: {self.last_words()}")
      self._start()
    return (self._home / "seen").read_text().splitlines()

  def last_words(self) -> str:
    return " | ".join(self._log.read_text().splitlines()[-2:])

  def _start(self):
    with self._log.open("ab") as log:
      self._process = subprocess.Popen(
          [harness.SLIPCTL, "sync", "folder", f"--exec={_NOTE_FILES}",
           *_flags_for([self._machine])], cwd=self._home, stdout=log, stderr=log,
          env=harness.environment(**self._site.clock.variables))

  def _stop(self):
    self._process.kill()
    self._process.wait()


class Folder:
  """Its versions are applied one at a time."""

  def __init__(self, site: Site):
    self._site = site
    self._version = 0  # The last one that was tried.
    self.is_in_doubt = False  # That apply has failed, or has said that it could not read all keys.
    self._syncs = {machine: _Sync(site, machine) for machine in {site.entry, site.edge}}

  def apply(self, seconds: float = SECONDS_MAX) -> str:
    """Applies the next version, and returns why that has failed, if it has.

    It is given all voters, and a struck one comes first.
    """
    site, source = self._site, self._site.folder / "source"
    self._version += 1
    shutil.rmtree(source, ignore_errors=True)
    (source / "sites").mkdir(parents=True)
    for path, text in _files_of(self._version).items():
      (source / path).write_text(text)
    voters = sorted(site.voters, key=lambda voter: voter is not site.entry)
    done = harness.run(
        [harness.SLIPCTL, "apply", source, "--prune", "--yes", f"--timeout={seconds}s",
         *_flags_for(voters)], seconds=seconds + 2 * SECONDS_MAX, **site.clock.variables)
    self.is_in_doubt = done.code != 0 or "keys are missing" in done.error
    return f"apply has ended with {done.code}: {done.error}" if done.code else ""

  def behind(self, machines: List[Machine]) -> List[str]:
    """Returns words for each of `machines` whose sync has not put the last version in place."""
    return [f"the sync at {machine} has {seen[-1:]}, not version {self._version}, and says: "
            f"{sync.last_words()}" for machine, sync in self._syncs.items()
            if machine in machines and (seen := sync.seen())[-1:] != [_line_of(self._version)]]

  def faults(self, may_go_back: bool) -> List[str]:
    """Returns words for each folder that was no version, or an earlier one than the one before."""
    versions = {_line_of(version): version for version in range(1, self._version + 1)}
    faults = []
    for machine, sync in self._syncs.items():
      seen = sync.seen()
      faults += [f"{machine} has had the mixture {line}" for line in seen if line not in versions]
      faults += [f"{machine} went back from version {before} to {after}" for before, after
                 in itertools.pairwise(versions[line] for line in seen if line in versions)
                 if after < before and not may_go_back]
    return faults
