"""The one judge of all cells. It sees what clients and an operator see."""

import concurrent.futures
import contextlib
import json
import re
import threading
import time
from typing import Callable, ContextManager, Dict, Iterator, List, NamedTuple, Optional, Sequence

from tests.faults.table.advice import Operator
from tests.faults.table.client import SESSIONS, SILENT_SECONDS, Refusal
from tests.faults.table.commands import Commands
from tests.faults.table.machine import GRACE_SECONDS, SEGMENT_BYTES, Machine, wait_until_none
from tests.faults.table.promises import Phase, Promise
from tests.faults.table.routines import Routine
from tests.faults.table.sites import DAY, DOWNLOAD, FOLDER, HOUR, UPLOAD, Site
from tests.faults.table.steps import Check, Steps
from tests.faults.table.workload import BACKLOG_SECONDS, DATA, HELD_LOCK, PRECIOUS, Workload

# An accident lasts so long at least.
_GRACE_COUNT = 6
# How long a client waits at a struck machine.
_STRUCK_SECONDS = 5
# How long slipctl waits at a struck machine, as it does by default.
_SILENT_COMMAND_SECONDS = 2
# What a disk may hold beside the promised values: open and prepared segments, and the tables.
_SPARE_BYTES = 4 * SEGMENT_BYTES
# A node counts the keys that wait for collection only roughly. It evicts them once they are an
# eighth of its entries.
_GONE_KEYS_MAX = 100


class Strike(NamedTuple):
  """What an accident tells the judge. In a pattern, NAME stands for a struck machine."""
  # A pattern of the finding that tells of it. None if no machine can know of the accident.
  cause: Optional[str]
  # Of an accident that heals by itself at once: a pattern of the struck node's log that may do.
  logged: Optional[str] = None
  # The struck machine reaches no other, so it may serve old values at the level one.
  is_cut_off: bool = False
  # The edge stays with a struck voter that serves, but cannot give it all keys.
  may_hold_the_edge_up: bool = False
  # Checks of its own. Those of `over` come when it has passed, before the operator does anything.
  during: Sequence[Check] = ()
  over: Sequence[Check] = ()
  afterwards: Sequence[Check] = ()


class Judge(Steps):

  def __init__(self, site: Site, workload: Workload, patience_seconds: float):
    super().__init__(patience_seconds)
    self._site, self._workload, self._promises = site, workload, workload.promises
    self._operator = Operator(site, workload)
    self._commands = Commands(site, workload)
    self._wrong_answers: List[str] = []

  def judge(self, accident: Iterator[Strike], routine: Optional[Routine]):
    users = self._workload.users
    self._race = self._workload.races.prepare()
    self._strike = next(accident)
    self._promises.phase = Phase.DURING
    self._was_told_at_once = not self._untold()  # The first round may heal it.
    self.step("during", self.success_is_complete)
    # A gate cannot heed what nobody knows yet, and after the rounds the copies may differ anyway.
    if routine and self._was_told_at_once:
      self._begin(routine)
    self._workload.leave_backlog()
    self.step("during", self.clients_move_on, self.others_serve, self.answers_are_right,
              self.mirrors_follow, self.sessions_follow, self.folders_follow,
              *self._strike.during, self.slipctl_is_served,
              *([users.both_sides_are_served] if users else []))
    self.step("told", self.status_tells)
    if routine and not self._was_told_at_once:
      self._begin(routine)
    next(accident, None)
    if users:
      widening = threading.Timer(BACKLOG_SECONDS, users.widen_links)
      widening.start()
    self.step("over", *self._strike.over)
    self.step("advice", self.advice_works, self.nobody_visits_the_edge)
    if routine:
      self.step("routine", self.routine_ends)
    if users:
      widening.join()
      self.judge_users(users)
      users.drop_ballast()
    self._promises.phase = Phase.AFTER
    self.step("afterwards", self.first_export_is_complete, self.copies_are_whole,
              *self._strike.afterwards, self.disks_level_off, self.new_keys_live,
              self.folders_are_whole, self.backup_is_whole, self.restart_works,
              self.no_write_has_lost, self.nothing_is_to_do)

  def _begin(self, routine: Routine):
    self._routine = routine(self._site, self._workload, self.seconds())
    self.step("routine", self.routine_begins)

  def success_is_complete(self, _: float):
    """Asks the struck machines alone, so a command may fail. Clients meet the damage first."""
    for machine in self._site.struck:
      with self._impatience(machine):
        self._read_by_all_protocols(machine)
    commands = self._commands
    calls = [(command, machine) for machine in self._site.struck
             for command in (commands.export, commands.scan, commands.count)]
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
      runs = [pool.submit(command, machine, seconds=_SILENT_COMMAND_SECONDS)
              for command, machine in calls]
    assert not (faults := [str(run.exception()) for run in runs if run.exception()]), (
        " | ".join(faults[:3]))

  def clients_move_on(self, seconds: float):
    self._race.write_elsewhere(seconds)
    self._race.run(seconds)

  def no_write_has_lost(self, seconds: float):
    self._workload.races.judge(seconds)

  def slipctl_is_served(self, seconds: float):
    """It has all endpoints. The first is the struck one, which may take a while to know that."""
    site = self._site
    if site.is_a_minority_struck:
      wait_until_none(lambda: self._commands.unserved(site.entry, site.sound_voters), seconds)

  def others_serve(self, seconds: float):
    """Runs rounds at all machines, as the accident begins and when it has lasted some graces."""
    site = self._site
    # A machine that is still joining gets no clients.
    sound = [machine for machine in (*site.voters, site.edge) if machine not in site.struck]
    for due in (0, time.monotonic() + _GRACE_COUNT * GRACE_SECONDS):
      time.sleep(max(due - time.monotonic(), 0))  # This is the length of the accident.
      for machine in site.struck:
        with self._impatience(machine):
          self._workload.try_round(machine)
          self._read_by_all_protocols(machine)
      # These come last, so a write that the struck one has held back would undo theirs.
      self._workload.serve(sound, seconds)
      for machine in site.sound_voters:
        self._read_by_all_protocols(machine)

  def answers_are_right(self, _: float):
    assert not self._wrong_answers, " | ".join(self._wrong_answers[:4])

  def _impatience(self, machine: Machine) -> ContextManager[None]:
    seconds = SILENT_SECONDS if machine.is_frozen else _STRUCK_SECONDS
    return self._workload.clients[machine].waiting(seconds)

  def _read_by_all_protocols(self, machine: Machine):
    """Notes the wrong answers. Only a read of the stock is sure to be right at the level one."""
    client, is_edge = self._workload.clients[machine], machine is self._site.edge
    reads = [(prefix + name, "one") for prefix in ((DOWNLOAD, UPLOAD) if is_edge else (DATA,))
             for name in (b"kept", b"precious")]
    reads += [(UPLOAD + b"latest", "one")] if is_edge else [
        (DATA + b"latest", "quorum"), (DATA + b"kept", "quorum"), (DATA + b"doomed/0", "quorum"),
        (PRECIOUS[0], "quorum"), (HELD_LOCK, "serial")]
    wrong = self._wrong_answers

    def ask(how: str, key: bytes, read: Callable[[], dict]):
      with contextlib.suppress(Refusal):
        if broken := self._promises.broken([key], read):
          wrong.append(f"at {machine} by {how}, {broken}")

    for key, level in reads:
      ask(f"gRPC at {level}", key, lambda: client.get(key, level))
      ask(f"HTTP at {level}", key, lambda: client.get_by_http(key, level))
    if not is_edge:
      ask("Redis", SESSIONS + b"kept", lambda: client.get_sessions([SESSIONS + b"kept"]))
      with contextlib.suppress(Refusal):
        may_be_free = self._promises.may_be_lost(self._promises[HELD_LOCK])
        if not may_be_free and client.lock(HELD_LOCK, HOUR):
          wrong.append(f"{machine} grants a lock that is held")

  def _must_the_edge_follow(self) -> bool:
    return self._site.edge not in self._site.struck and not self._strike.may_hold_the_edge_up

  def mirrors_follow(self, seconds: float):
    site = self._site
    if site.sound_voters and self._must_the_edge_follow():
      wait_until_none(lambda: self._workload.broken_copies([site.edge, *site.sound_voters],
                                                           (DOWNLOAD, UPLOAD)), seconds)

  def sessions_follow(self, seconds: float):
    """A session that was saved at a sound voter reaches the struck one, or that refuses it."""
    machine, key = self._site.struck[0], SESSIONS + b"cart"

    def stale() -> Optional[str]:
      with contextlib.suppress(Refusal), self._impatience(machine):
        return self._promises.broken([key],
                                     lambda: self._workload.clients[machine].get_sessions([key]))

    if self._site.is_a_minority_struck and not self._strike.is_cut_off:
      wait_until_none(stale, seconds)

  def folders_follow(self, seconds: float):
    """Without a sound voter an apply may fail, and what it leaves is judged afterwards."""
    site = self._site
    if site.sound_voters:
      self._workload.roll_out([site.edge] if self._must_the_edge_follow() else [], seconds)
    else:
      self._workload.folder.apply(GRACE_SECONDS)

  def status_tells(self, seconds: float):
    if not self._was_told_at_once:
      wait_until_none(self._untold, seconds)

  def _untold(self) -> str:
    """Asks a sound voter, or where there is none, the first one."""
    strike = self._strike
    if strike.cause is None:
      return ""
    asked = (self._site.sound_voters or self._site.voters)[0]
    findings = sum(asked.findings(), [])
    for machine in self._site.struck:
      cause = strike.cause.replace("NAME", "this node" if machine is asked else machine.name)
      if not (any(re.search(cause, finding, re.IGNORECASE) for finding in findings)
              or strike.logged and re.search(strike.logged, machine.log())):
        return f"{asked} does not say /{cause}/, but {findings or 'nothing to do'}"
    return ""

  def routine_begins(self, _: float):
    self.say(next(self._routine))

  def routine_ends(self, _: float):
    next(self._routine, None)

  def advice_works(self, seconds: float):
    operator = self._operator
    try:
      operator.follow_advice(seconds)
      for machine in self._site.struck:
        assert machine.is_running and not machine.is_frozen, f"nothing brings {machine} back"
        assert not machine.clock_error_seconds, f"nothing has the clock of {machine} set"
    finally:
      self.say(f"the operator has done: {', '.join(operator.deeds) or 'nothing'}")
      operator.end_accident()  # So the last step has something to judge even without advice.

  def nobody_visits_the_edge(self, _: float):
    assert not (commands := self._operator.commands_at_edge), f"it has taken {commands} there"

  def first_export_is_complete(self, _: float):
    """The machine may still be healing, and refuse."""
    self._commands.export(self._site.struck[0], seconds=_SILENT_COMMAND_SECONDS)

  def copies_are_whole(self, seconds: float):
    wait_until_none(lambda: self._workload.broken_copies(self._site.machines), seconds)

  def disks_level_off(self, seconds: float):
    """Writes new keys, and behind them scrap that has to be collected before the disks shrink."""
    site, workload = self._site, self._workload
    workload.serve(site.machines, seconds)
    workload.write_bulk()
    for _ in range(3 * SEGMENT_BYTES // 1_000_000):
      wait_until_none(lambda: {workload.write_scrap(site.struck[0].kv, 250, 4000, GRACE_SECONDS)}
                      - {"OK"}, seconds)

    wait_until_none(lambda: [words for machine in site.machines
                             if (words := self._excess_at(machine))], seconds)

  def _excess_at(self, machine: Machine) -> str:
    report = machine.report()
    if (count := report.collection.waiting_key_count) > max(_GONE_KEYS_MAX,
                                                            report.hot_key_count // 8):
      return f"{machine} remembers {count} keys that are gone"
    live_bytes = sum(map(self._promises.live_bytes, self._workload.prefixes_at(machine)))
    usage = machine.disk.usage()
    if usage.total() <= 1.25 * live_bytes + _SPARE_BYTES:
      return ""
    parts = ", ".join(f"{size >> 20} in *{suffix}" for suffix, size in usage.most_common(3))
    return f"{machine} takes {usage.total() >> 20} MiB for {live_bytes >> 20} of values: {parts}"

  def new_keys_live(self, seconds: float):
    """Collection and compaction have passed over them by now."""
    self.copies_are_whole(seconds)

  def folders_are_whole(self, seconds: float):
    self._workload.roll_out(self._site.machines, seconds)
    may_go_back = self._promises.may_be_lost(Promise(FOLDER, Phase.BEFORE, set(), set()))
    assert not (faults := self._workload.folder.faults(may_go_back)), " | ".join(faults)

  def backup_is_whole(self, seconds: float):
    machine = self._site.struck[0]
    fetched = None

    def fetch() -> str:
      nonlocal fetched
      fetched = machine.slipctl("snapshot", "fetch", str(self._site.folder / "new"), "-o", "json")
      return fetched.error

    wait_until_none(fetch, seconds)
    prefixes = self._workload.prefixes_at(machine)

    def read() -> Dict[bytes, bytes]:
      lines = self._site.offline("export", f"--snapshot={fetched.json['path']}").out.splitlines()
      return {key: item["value"].encode() for item in map(json.loads, lines)
              if (key := item["key"].encode()).startswith(prefixes)}

    broken = self._promises.broken(
        (promise.key for prefix in prefixes for promise in self._promises.under(prefix)), read)
    assert not broken, f"in the backup of {machine}, {broken}"

  def restart_works(self, seconds: float):
    for machine in self._site.struck:
      assert (code := machine.stop()) == 0, f"{machine} has ended with {code}"
    for machine in self._site.struck:
      machine.boot()
      assert machine.is_running, f"{machine} does not start: {machine.last_words}"
    self._workload.serve(self._site.machines, seconds)
    self.copies_are_whole(seconds)

  def nothing_is_to_do(self, seconds: float):
    if self._operator.has_seen_a_notice:
      self._site.let_time_pass(DAY)
    wait_until_none(self._site.tasks, seconds)
