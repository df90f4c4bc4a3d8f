"""The cells in which three nodes have default settings, and only the plain users call them.

Each is one function. No operator comes, so what it strikes must heal by itself.
"""

import time
from typing import Callable

from tests.faults.table.accidents import needs
from tests.faults.table.ledger import Trouble
from tests.faults.table.outages import start_while_reads_fail
from tests.faults.table.sites import Site
from tests.faults.table.steps import Steps
from tests.faults.table.users import Users

PlainAccident = Callable[[Site, Users, Steps], None]

# A voter counts as out of reach after eight.
_OUTAGE_SECONDS = 9
# For so long the users meet a node that lacks writes which are due there.
_BEHIND_SECONDS = 5


def _go_on_without_it(users: Users, steps: Steps):
  ends_at = time.monotonic() + _OUTAGE_SECONDS
  # A node may fetch from both peers at once.
  users.leave_backlog(2 * (users.timeline.lag_seconds + _BEHIND_SECONDS))
  time.sleep(max(ends_at - time.monotonic(), 0))  # This is the length of the accident.
  steps.step("during", users.both_sides_are_served)


def _let_it_catch_up(site: Site, users: Users, steps: Steps, excused_seconds: float = 0):
  due_at = time.monotonic() + excused_seconds

  def the_backlog_has_lasted(_: float):
    """Else the cell has tried nothing."""
    assert users.timeline.had(site.entry.name, Trouble.SLOW, due_at + _BEHIND_SECONDS / 2), (
        f"the links of {site.entry} are idle")

  time.sleep(excused_seconds + _BEHIND_SECONDS)  # This is the length of the thin link.
  steps.step("back", the_backlog_has_lasted)
  users.widen_links()


@needs(has_defaults=True, has_links=True)
def plain_reboot(site: Site, users: Users, steps: Steps):
  site.entry.kill()
  _go_on_without_it(users, steps)
  site.entry.start()
  _let_it_catch_up(site, users, steps)


@needs(has_defaults=True, has_links=True)
def plain_new_disk(site: Site, users: Users, steps: Steps):
  with users.at_rest():
    site.entry.kill()
  site.entry.disk.replace()
  _go_on_without_it(users, steps)
  site.entry.start()
  _let_it_catch_up(site, users, steps)


@needs(has_defaults=True, has_links=True, has_sites=True)
def plain_partition(site: Site, users: Users, steps: Steps):
  with site.cut_off(site.entry):
    _go_on_without_it(users, steps)
  _let_it_catch_up(site, users, steps, excused_seconds=users.timeline.lag_seconds)


@needs(has_defaults=True)
def plain_read_errors_at_start(site: Site, users: Users, _: Steps):
  start_while_reads_fail(site)
