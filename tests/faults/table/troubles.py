"""Notes when each voter is in trouble. It looks at what the test has done, and asks no node."""

import math
import time
from typing import Dict, Iterator, Set

from tests.faults.table.ledger import Timeline, Trouble
from tests.faults.table.machine import Machine
from tests.faults.table.sites import Site
from tests.harness.relay import Relay

LOOK_SECONDS = 0.1
# A read has what was acknowledged so many gossip intervals before.
_LAG_INTERVALS = 5


def is_away(machine: Machine) -> bool:
  return not machine.is_running or machine.is_frozen


class Lookout:
  """One thread calls `look`."""

  def __init__(self, site: Site):
    self.timeline = Timeline(_LAG_INTERVALS * site.gossip_seconds)
    self.stalled_seconds = 0.0
    self._site = site
    self._looked_at = time.monotonic()
    self._carried_bytes: Dict[Relay, int] = {}
    self._linked: Set[Machine] = set(site.voters)
    self._merely_cut: Set[Machine] = set()

  def look(self):
    site, now = self._site, time.monotonic()
    full_links = set(self._full_links(now - self._looked_at))
    voters = [machine for machine in site.machines if machine is not site.edge]
    lonely = {voter for voter in voters if self._is_barred(voter)}
    # The relays are threads of this process, so they stand still when it does.
    if now - self._looked_at > LOOK_SECONDS + site.gossip_seconds:
      self.stalled_seconds += now - self._looked_at
      lonely.update(filter(site.peer_links_of, voters))
    away = {voter for voter in voters if is_away(voter) or voter.is_reopening()}
    for voter in voters:
      links = site.peer_links_of(voter)
      is_thin = all(link.bytes_per_second < math.inf for link in links)
      troubles = {
          Trouble.AWAY: voter in away,
          Trouble.CUT_OFF: voter in lonely or (lonely | away).issuperset(site.others_than(voter)),
          Trouble.SLOW: voter.disk.is_hanging or is_thin and not full_links.isdisjoint(links)}
      for trouble in filter(troubles.get, troubles):
        self.timeline.note(voter.name, trouble, self._looked_at, now)
      self._follow_the_links(voter)
    self._looked_at = now

  def has_no_links(self, machine: Machine) -> bool:
    links = self._site.peer_links_of(machine)
    return bool(links) and not any(link.is_open.is_set() for link in links)

  def is_merely_cut_off(self, machine: Machine) -> bool:
    """Whether its links are cut, and nothing else has happened to it since."""
    # The last look may have come before the test stopped it.
    return (machine in self._merely_cut and self.has_no_links(machine) and not is_away(machine)
            and not machine.clock_error_seconds)

  def _follow_the_links(self, voter: Machine):
    if not self.has_no_links(voter):
      self._linked.add(voter)
    elif voter in self._linked:
      self._linked.remove(voter)
      self._merely_cut.add(voter)
    if voter in self._linked or is_away(voter) or voter.clock_error_seconds:
      self._merely_cut.discard(voter)

  def _is_barred(self, voter: Machine) -> bool:
    name_server = self._site.name_servers.get(voter.name)
    return (self.has_no_links(voter) or voter.clock.now() > voter.certificate_ends_at
            or name_server is not None and name_server.is_silent)

  def _full_links(self, seconds: float) -> Iterator[Relay]:
    for link in self._site.peer_links_of(self._site.entry):
      carried_bytes, earlier = link.carried_bytes, self._carried_bytes.get(link, 0)
      self._carried_bytes[link] = carried_bytes
      if carried_bytes - earlier > link.bytes_per_second * seconds / 2:
        yield link
