"""The accidents. Each is one function, which strikes `site.struck` and yields a Strike.

What follows the yield is how the accident passes by itself, as when a link recovers. All else that
ends it is done by the operator, and only on advice.
"""

import concurrent.futures
import contextlib
import math
import os
import re
import shutil
import statistics
import threading
import time
from pathlib import Path
from typing import Callable, Iterator, List, Optional

from tests.faults.table.busy_front import busy_front
from tests.faults.table.client import refusal_of
from tests.faults.table.judge import Strike
from tests.faults.table.machine import GRACE_SECONDS, Machine, wait_until_none
from tests.faults.table.sites import DAY, DOWNLOAD, HOUR, SECONDS_MAX, UPLOAD, Needs, Site, Struck
from tests.faults.table.workload import DATA, PRECIOUS, SCRAP, Workload
from tests.harness.cluster import kv, kv_grpc, outcome_of

Accident = Callable[[Site, Workload], Iterator[Strike]]

_SMALL_DISK_BYTES = 48 << 20
A_WHILE_SECONDS = 600
SILENT = r"NAME \(\S+\) has not answered"
# The hub has to name an edge in trouble, in whatever words.
_OF_THE_EDGE = r"\bshop\b"


def needs(**fields) -> Callable[[Accident], Accident]:
  def mark(accident: Accident) -> Accident:
    accident.needs = Needs(**fields)
    return accident
  return mark


def cause_of(site: Site, of_a_node: str, of_the_edge: str = "") -> str:
  return rf"(?=.*{_OF_THE_EDGE}).*{of_the_edge}" if site.kind == Struck.EDGE else of_a_node


def _wrong_clock(site: Site, error_seconds: int, direction: str) -> Iterator[Strike]:
  site.set_clock_error(site.struck, error_seconds)
  if not site.sound_voters:
    # No member has a better clock to compare with. A time server sets them right.
    yield Strike(cause=None)
    site.set_clock_error(site.struck, 0)
    return
  if site.kind != Struck.EDGE:
    # No node can know of it before its next heartbeat.
    wait_until_none(lambda: not site.entry.report().clock_problem, SECONDS_MAX)
  yield Strike(cause_of(site, f"the clock of NAME is .* {direction}", "clock"))


def clock_ahead(site: Site, _: Workload) -> Iterator[Strike]:
  return _wrong_clock(site, 365 * DAY if site.kind == Struck.LONE else 2 * HOUR, "ahead")


@needs(has_links=True)
def clock_ahead_unnoticed(site: Site, workload: Workload) -> Iterator[Strike]:
  """The node starts with a wrong clock, and takes a write before it hears of a better one."""
  machine, = site.struck
  key = DATA + b"from the future"
  with workload.users_at_rest():
    for link in site.links_of(machine):
      link.is_open.clear()
    machine.stop()
  site.set_clock_error([machine], 2 * HOUR)
  machine.start()
  workload.clients[machine].put(key, level=kv.LEVEL_ONE)
  workload.promises[key].is_hit = True
  for link in site.links_of(machine):
    link.is_open.set()

  def ranges_need_only_a_majority(seconds: float):
    """Whichever voter answers first, and the struck one does so in some of these calls."""
    def outcomes() -> set:
      return {outcome_of(voter.kv.Digests, kv.DigestsRequest(level=kv.LEVEL_QUORUM), timeout=2)
              for voter in site.sound_voters * 20}

    wait_until_none(lambda: outcomes() - {"OK"}, seconds)

  # A new process owes a proof, for which it asks all voters. Its uploads must not wait for that.
  site.edge.stop()
  site.edge.start()
  yield next(clock_ahead(site, workload))._replace(during=[ranges_need_only_a_majority])


def clock_beyond_the_certificates(site: Site, _: Workload) -> Iterator[Strike]:
  """The node takes all certificates for expired, so no peer can show it that its clock is wrong."""
  site.set_clock_error(site.struck, 2000 * DAY)
  yield Strike("NAME .*compare their clocks|the clock of NAME is")


def clock_behind(site: Site, _: Workload) -> Iterator[Strike]:
  return _wrong_clock(site, -2 * HOUR, "behind")


def _damage(site: Site, workload: Workload, spoil: Callable[[bytes], Path]) -> Strike:
  """Spoils a value that the struck machine has, which at the edge is a downloaded one."""
  machine, = site.struck
  promise = workload.promises[PRECIOUS[1 if machine is site.edge else 0]]
  promise.is_hit = True
  segment = spoil(*promise.values)

  def it_heals(seconds: float):
    if site.sound_voters:
      client = workload.clients[machine]
      wait_until_none(lambda: refusal_of(client.get, promise.key, "one"), seconds)

  def the_segment_goes(seconds: float):
    wait_until_none(lambda: segment.exists() and f"{segment.name} is still there", seconds)

  cause = "NAME has damaged keys|the disk of NAME reports errors" if site.sound_voters else "damage"
  return Strike(cause_of(site, cause, "damage"),
                logged=r"event=(damage|recovery .*damage)" if site.sound_voters else None,
                during=[it_heals], afterwards=[the_segment_goes])


@needs(has_real_disks=True)
def flipped_bit(site: Site, workload: Workload) -> Iterator[Strike]:
  yield _damage(site, workload, site.struck[0].disk.flip_bit)


def flipped_bit_at_start(site: Site, workload: Workload) -> Iterator[Strike]:
  machine, = site.struck
  machine.kill()
  strike = _damage(site, workload, machine.disk.flip_bit)
  workload.leave_backlog()
  machine.boot()
  yield strike


@needs(flags=("--io-uring=off",))  # Else reads pass disk_trouble.cc by.
def unreadable_sector(site: Site, workload: Workload) -> Iterator[Strike]:
  yield _damage(site, workload, site.struck[0].disk.spoil_sector)


def _fill_up(is_taken: Callable[[], bool]):
  """Writes until nothing is taken for some graces, as compaction makes a little room at first."""
  taken_at = time.monotonic()

  def takes_more() -> bool:
    nonlocal taken_at
    while is_taken():
      taken_at = time.monotonic()
    return time.monotonic() < taken_at + 2 * GRACE_SECONDS

  wait_until_none(takes_more, 3 * SECONDS_MAX)


def _full_disk(site: Site) -> Strike:
  return Strike(cause_of(site, "the disk of NAME is (nearly )?full", "full"))


def _disk_full_of_scrap(site: Site, workload: Workload, ttl: Optional[int]) -> Iterator[Strike]:
  def is_taken() -> bool:
    """Logs are packed differently, so one disk may have room when the others are full."""
    return any(workload.write_scrap(machine.kv, 1000, 200, ttl) == "OK" for machine in site.struck)

  _fill_up(is_taken)
  with _in_background(is_taken, GRACE_SECONDS):  # A slow compaction may make more room later.
    yield _full_disk(site)


@needs(disk_bytes=_SMALL_DISK_BYTES)
def disk_full_of_expiring_keys(site: Site, workload: Workload) -> Iterator[Strike]:
  """Nobody gives these disks room: they have to free themselves when the keys have expired."""
  yield from _disk_full_of_scrap(site, workload, A_WHILE_SECONDS)
  site.let_time_pass(A_WHILE_SECONDS)


@needs(disk_bytes=_SMALL_DISK_BYTES)
def disk_full_of_lasting_keys(site: Site, workload: Workload) -> Iterator[Strike]:
  """Nobody gives these disks room either. The keys are deleted, with the manual's one command."""
  yield from _disk_full_of_scrap(site, workload, ttl=None)
  site.struck[0].type("delete", f"--prefix={SCRAP.decode()}", "--yes")


@needs(disk_bytes=_SMALL_DISK_BYTES)
def disk_smaller_than_the_others(site: Site, _: Workload) -> Iterator[Strike]:
  """The node gets only some of the keys, and has to learn from the others that they are deleted."""
  sound = site.sound_voters[0]
  # In the order of the keys, those that it has and those that it lacks take turns.
  for batch in range(2 * _SMALL_DISK_BYTES // 500_000):
    request = kv.BatchWriteRequest()
    for number in range(100):
      request.operations.add(kind=kv.OPERATION_KIND_PUT, value=os.urandom(5000),
                             key=SCRAP + b"%0500d/%d" % (number, batch))
    sound.kv.BatchWrite(request, timeout=SECONDS_MAX)
  yield _full_disk(site)
  sound.type("delete", f"--prefix={SCRAP.decode()}", "--yes")


@needs(disk_bytes=_SMALL_DISK_BYTES)
def disk_filled_by_another(site: Site, workload: Workload) -> Iterator[Strike]:
  uplinks = site.links_of(site.edge) if site.kind == Struck.EDGE else []

  def the_backlog_is_uploaded(seconds: float):
    wait_until_none(lambda: workload.broken_copies(site.voters, (UPLOAD,)), seconds)

  def fill():
    for machine in site.struck:
      machine.disk.fill()

  for link in uplinks:
    link.is_open.clear()
  fill()
  # Like a log that runs away, the other program also takes what compaction frees.
  with _in_background(fill, 0.005):
    # A node notices when it has used up the segments that it has prepared.
    prefix = (UPLOAD if site.kind == Struck.EDGE else DATA) + b"ballast/"
    for machine in site.struck:
      for number in range(_SMALL_DISK_BYTES // 200_000):
        key = prefix + b"%s/%d" % (machine.name.encode(), number)
        if refusal_of(workload.clients[machine].put, key, size=200_000, level=kv.LEVEL_ONE):
          break
    for link in uplinks:
      link.is_open.set()
    yield _full_disk(site)._replace(during=[the_backlog_is_uploaded] if uplinks else [])


@needs(disk_bytes=_SMALL_DISK_BYTES)
def disk_just_filled_by_another(site: Site, _: Workload) -> Iterator[Strike]:
  """The node cannot save its small files, but lacks no key until the clients go on."""
  machine, = site.struck
  sound = site.sound_voters[0]

  def is_unnoticed() -> bool:
    sound.delete(DATA + b"none")  # The node has to save its marks after that.
    return f"disk of {machine.name} is full" not in " ".join(sound.findings()[0])

  machine.disk.fill()
  with _in_background(machine.disk.fill, 0.005):
    wait_until_none(is_unnoticed, SECONDS_MAX)
    yield _full_disk(site)


def frozen_process(site: Site, _: Workload) -> Iterator[Strike]:
  machine, = site.struck
  machine.freeze()
  if site.kind == Struck.LONE:
    yield Strike(cause=None)
    machine.thaw()
  else:
    yield Strike(cause_of(site, SILENT))


@contextlib.contextmanager
def _in_background(step: Callable[[], object], pause_seconds: float) -> Iterator[None]:
  stopping = threading.Event()

  def repeat():
    while not stopping.wait(pause_seconds):
      step()

  with concurrent.futures.ThreadPoolExecutor(1) as pool:
    done = pool.submit(repeat)
    try:
      yield
    finally:
      stopping.set()
    done.result()


def death_beside_a_busy_node(site: Site, _: Workload) -> Iterator[Strike]:
  asked, dead = site.sound_voters[0], site.struck[0]

  def untold(front: Machine, late_methods: List[str]) -> str:
    tasks, _ = front.findings("2s")
    pattern = f"{SILENT.replace('NAME', dead.name)}|not be found out"
    is_told = re.search(pattern, " ".join(tasks))
    return "" if is_told else f"late with {late_methods}, it says {tasks or 'nothing to do'}"

  def a_busy_status_tells(seconds: float):
    for late_methods in (["Root"], ["Root", "Members"]):
      with busy_front(asked, late_methods) as front:
        wait_until_none(lambda: untold(front, late_methods), seconds)

  dead.kill()
  yield Strike(SILENT, during=[a_busy_status_tells])


@contextlib.contextmanager
def _thin_links(site: Site, bytes_per_second: int) -> Iterator[None]:
  links = site.links_of(site.struck[0])
  for link in links:
    link.bytes_per_second = bytes_per_second
  yield
  for link in links:
    link.bytes_per_second = math.inf


@needs(has_links=True)
def thin_link(site: Site, workload: Workload) -> Iterator[Strike]:
  """An import at a sound voter writes more than the link to the struck one carries."""
  writer = site.sound_voters[0]
  importer = kv_grpc.KvServiceStub(site.enter_context(writer.new_channel()))

  def small_puts_are_quick(_: float):
    """A put that is held back takes a whole second. The other voter shows what load adds."""
    times: List[List[float]] = [[], []]
    for _ in range(7):
      for seconds, voter in zip(times, site.sound_voters):
        begin = time.monotonic()
        workload.clients[voter].put(DATA + b"login/" + voter.name.encode(), level=kv.LEVEL_ONE)
        seconds.append(time.monotonic() - begin)
    here, there = map(statistics.median, times)
    assert here < there + 0.5, f"a put takes {here:.2f} s at {writer}, and {there:.2f} s elsewhere"

  with _thin_links(site, 1_000_000), _in_background(
      lambda: workload.write_scrap(importer, 50, 4000, GRACE_SECONDS), 0.05):
    yield Strike("the link to NAME is too slow", during=[small_puts_are_quick])


@needs(has_links=True)
def value_too_large_for_the_link(site: Site, workload: Workload) -> Iterator[Strike]:
  """It takes longer to cross than a call between members may at first."""
  bytes_per_second, transfer_seconds = 100_000, 9

  def the_value_arrives(seconds: float):
    wait_until_none(lambda: workload.broken_copies(site.struck), seconds)

  with _thin_links(site, bytes_per_second):
    workload.clients[site.sound_voters[0]].put(DATA + b"large",
                                               size=bytes_per_second * transfer_seconds)
    yield Strike(cause=None, during=[the_value_arrives])


def thin_uplink(site: Site, workload: Workload) -> Iterator[Strike]:
  """A value takes longer over the edge's link than the edge waits for a message."""
  bytes_per_second, transfer_seconds = 20_000, 24
  value_bytes = bytes_per_second * transfer_seconds
  earlier_bytes = {link: link.carried_bytes for link in site.links_of(site.edge)}

  def the_value_crosses_once(seconds: float):
    wait_until_none(lambda: workload.broken_copies([site.edge], (DOWNLOAD,)),
                    transfer_seconds + seconds)
    used_bytes = sum(link.carried_bytes - earlier for link, earlier in list(earlier_bytes.items()))
    assert used_bytes < 1.3 * value_bytes, f"{value_bytes} bytes have cost {used_bytes}"

  def forget_what_a_stop_has_cut():
    """A value has to cross anew, on another link, if the routine stops the node that sends it."""
    if not site.entry.is_running and len(earlier_bytes) == len(site.links_of(site.edge)):
      del earlier_bytes[max(earlier_bytes, key=lambda one: one.carried_bytes - earlier_bytes[one])]

  with _thin_links(site, bytes_per_second), _in_background(forget_what_a_stop_has_cut, 0.05):
    workload.clients[site.entry].put(DOWNLOAD + b"large", size=value_bytes)
    yield Strike(cause=None, during=[the_value_crosses_once])


def expired_certificate(site: Site, workload: Workload) -> Iterator[Strike]:
  machine, = site.struck
  machine.stop()  # Else its connections would go on with the earlier certificate.
  site.renew_certificate(machine, A_WHILE_SECONDS)
  end = site.clock.now() + A_WHILE_SECONDS
  machine.start()
  workload.settle()
  # The last step is too short for a leap, which the node would take for a wrong clock.
  site.let_time_pass(int(end - site.clock.now()) - 50)
  site.wait_for_votes()
  site.let_time_pass(55)
  of_a_voter = "the certificate of NAME has ended|NAME .*its certificate expired"
  yield Strike(cause_of(site, of_a_voter if site.sound_voters else "expired", "certificate"))


def _other_disk(site: Site, workload: Workload, put_in: Callable[[Machine], None],
                logged: str) -> Strike:
  """The workload goes on, and then the machine comes back with what `put_in` gives it."""
  machine, = site.struck
  workload.settle()
  with workload.users_at_rest():
    machine.kill()
  put_in(machine)
  workload.leave_backlog()
  earlier_count = machine.log().count("\n")
  machine.boot()
  if site.kind == Struck.EDGE:
    return Strike(cause_of(site, "", "stopped"))
  return Strike(r"NAME.* (catch|stale|recover|restored)" if site.sound_voters else None,
                logged=rf"\A(.*\n){{{earlier_count}}}(?s:.*){logged}")


def new_disk(site: Site, workload: Workload) -> Iterator[Strike]:
  yield _other_disk(site, workload, lambda machine: machine.disk.replace(), "event=created")


def old_copy(site: Site, workload: Workload) -> Iterator[Strike]:
  machine, = site.struck
  machine.stop()
  copy = shutil.copytree(machine.disk.data, site.folder / "copy")
  machine.start()
  site.wait_for_votes()
  yield _other_disk(site, workload, lambda machine: machine.disk.replace(copy), "old copy|stale")


def restored_snapshot(site: Site, workload: Workload) -> Iterator[Strike]:
  snapshot = site.struck[0].type("snapshot", "fetch", str(site.folder / "old"), "-o", "json")

  def restore(machine: Machine):
    machine.disk.replace()
    site.offline("snapshot", "restore", snapshot.json["path"], f"--data-dir={machine.disk.data}")

  yield _other_disk(site, workload, restore, "event=restore_undone")


@needs(flags=("--memory-limit=64MiB",))
def keys_on_a_slow_disk(site: Site, workload: Workload) -> Iterator[Strike]:
  """The keys outgrow the memory, and then change faster than the disks let them be hashed."""
  writer = site.voters[0]
  importer = kv_grpc.KvServiceStub(site.enter_context(writer.new_channel()))

  def write(count: int):
    wait_until_none(
        lambda: {workload.write_scrap(importer, count, 20, 2 * A_WHILE_SECONDS)} - {"OK"},
        SECONDS_MAX)

  def root_has_a_verdict(seconds: float):
    wait_until_none(lambda: "agree as of" not in (done := writer.slipctl("root")).text and done,
                    seconds)

  def pushes_are_quick(_: float):
    times = []
    for _ in range(21):
      begin = time.monotonic()
      workload.clients[writer].put(DATA + b"login", level=kv.LEVEL_ALL)
      times.append(time.monotonic() - begin)
    assert sum(times) < 10, f"puts at the level all take {times} s"

  key_count = 0
  while key_count < writer.report().hot_key_count + 50_000:
    write(1000)
    key_count += 1000
  for machine in site.struck:
    machine.disk.set_slow(True)
  with _in_background(lambda: write(20), 0.05):
    yield Strike(cause=None, during=[root_has_a_verdict, pushes_are_quick])
  for machine in site.struck:
    machine.disk.set_slow(False)
  site.let_time_pass(2 * A_WHILE_SECONDS)
