"""The accidents that strike a shop while its till works. Each takes the Till too."""

import shutil
from typing import Callable, Iterator

from tests.faults.table.accidents import Accident, cause_of
from tests.faults.table.judge import Strike
from tests.faults.table.machine import wait_until_none
from tests.faults.table.sites import SECONDS_MAX, TILL, Needs, Site
from tests.faults.table.till import COUNTER, Till
from tests.faults.table.workload import Workload
from tests.harness.cluster import admin, outcome_of

TillAccident = Callable[[Site, Workload, Till], Strike]


def at_a_till(blow: TillAccident, keeps: bool) -> Accident:
  def accident(site: Site, workload: Workload) -> Iterator[Strike]:
    till = workload.till = Till(site)

    def the_books_are_right(seconds: float):
      till.sell_some()  # A disk that counts from an earlier number goes on after its resume.
      till.close()
      for hub in site.voters:
        wait_until_none(lambda: till.audit(hub), seconds)

    till.sell_some()
    strike = blow(site, workload, till)
    yield strike._replace(afterwards=[the_books_are_right, *strike.afterwards])

  accident.__name__ = blow.__name__ + "_with_keep" * keeps
  accident.__wrapped__ = blow
  accident.needs = Needs(has_till=True, keeps=keeps)
  return accident


def _stopped(site: Site) -> Strike:
  return Strike(cause_of(site, "", "stopped"))


def _lose_disk(site: Site, workload: Workload, till: Till):
  workload.settle()
  till.sell_some()
  with till.paused():
    site.edge.kill()
    till.forget_unsent()


def _come_to_rest(site: Site):
  """Until the disk notes that the hub has a write, a copy of it may bring that write back."""
  last = site.edge.get(COUNTER).version.hlc
  site.edge.type("wait", "--mirrored")
  wait_until_none(lambda: int(site.edge.get(b"mirrored:" + TILL).value.split()[7]) < last,
                  SECONDS_MAX)


def till_gets_a_new_disk(site: Site, workload: Workload, till: Till) -> Strike:
  _lose_disk(site, workload, till)
  site.edge.disk.replace()
  with till.paused():
    site.edge.boot()
    wait_until_none(lambda: [each for each in site.edge.report().mirrors
                             if each.prefix == TILL and "is new" not in each.problem], SECONDS_MAX)
  till.sell_some()

  def nothing_was_in_conflict(_: float):
    """The till has only counted on from what it fetched, and voided."""
    assert not till.taken_sales(), f"the resume has set aside {till.taken_sales()}"

  return _stopped(site)._replace(afterwards=[] if site.keeps else [nothing_was_in_conflict])


def till_gets_a_new_disk_offline(site: Site, workload: Workload, till: Till) -> Strike:
  _lose_disk(site, workload, till)
  site.edge.disk.replace()
  with site.cut_off(site.edge):
    site.edge.boot()
    outcome = outcome_of(site.edge.get, COUNTER)
    assert outcome == "MIRROR_INCOMPLETE", f"a new disk says {outcome} of the counter"
    with till.counting_from_nothing():
      till.sell_some()
  # Only the hub can tell a new disk that its uploads are not empty.
  wait_until_none(lambda: [each.prefix for each in site.edge.report().mirrors
                           if each.phase == admin.MIRROR_PHASE_CONNECTING], SECONDS_MAX)
  return _stopped(site)


def till_gets_an_old_copy(site: Site, workload: Workload, till: Till) -> Strike:
  with till.paused():
    _come_to_rest(site)
    site.edge.stop()
  copy = shutil.copytree(site.edge.disk.data, site.folder / "copy")
  site.edge.start()
  _lose_disk(site, workload, till)
  site.edge.disk.replace(copy)
  site.edge.boot()
  till.sell_some()
  return _stopped(site)


def till_loses_a_record(site: Site, workload: Workload, till: Till) -> Strike:
  """The counter's last value is lost, which uncovers the one before."""
  workload.settle()
  with till.paused():
    _come_to_rest(site)
    count = site.edge.get(COUNTER).value
    site.edge.kill()
  site.edge.disk.flip_bit(COUNTER + count)
  site.edge.boot()
  # The lost record may have been any sale, so the till can number none until the resume.
  outcome = outcome_of(site.edge.get, TILL + b"sale/0")
  assert outcome in ("MIRROR_INCOMPLETE", "RECORD_DAMAGED"), f"it says {outcome} of a sale"
  return Strike(cause_of(site, "", "(stopped|damage)"))


def _revert(site: Site, till: Till, name: str, *scope: str):
  with till.paused():
    _come_to_rest(site)
    snapshot = site.entry.type("snapshot", "fetch", str(site.folder / name), "-o", "json")
  till.sell_some(voids=not scope)
  with till.paused():
    _come_to_rest(site)
  with site.cut_off(site.edge):
    site.entry.type("snapshot", "revert", snapshot.json["path"], *scope, "--yes",
                    f"--undo-file={site.folder / name}.undo")


def hub_reverts_the_till(site: Site, workload: Workload, till: Till) -> Strike:
  """First the whole hub, then the upload by name, which would bring voided sales back."""
  with workload.users_at_rest():  # The revert is meant to undo all writes since the snapshot.
    _revert(site, till, "whole")
  _revert(site, till, "upload", f"--prefix={TILL.decode()}")
  return Strike(cause=None)


TILL_ACCIDENTS = (till_gets_a_new_disk, till_gets_a_new_disk_offline, till_gets_an_old_copy,
                  till_loses_a_record, hub_reverts_the_till)
