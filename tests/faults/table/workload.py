"""The one workload of all cells. A new feature is a line in HUB_FEATURES or in EDGE_FEATURES."""

import contextlib
import itertools
from typing import Callable, ContextManager, Dict, List, Optional

from tests.faults.table.client import SESSIONS, Client, Refusal, refusal_of
from tests.faults.table.folder import Folder
from tests.faults.table.machine import GRACE_SECONDS, Machine, wait_until_none
from tests.faults.table.promises import Loss, Phase, Promises
from tests.faults.table.races import Races
from tests.faults.table.sites import DOWNLOAD, HOUR, SECONDS_MAX, UPLOAD, Site
from tests.faults.table.till import Till
from tests.faults.table.users import Users
from tests.harness import cluster
from tests.harness.cluster import kv, kv_grpc

DATA = b"data/"  # Keys of the hub that no mirror copies.
SCRAP = b"scrap/"  # Keys that only take room, and of which nothing is promised.
HELD_LOCK = DATA + b"lock/held"
# Each of these has a value of several sectors, and no round writes it.
PRECIOUS = (DATA + b"precious", DOWNLOAD + b"precious", UPLOAD + b"precious")
# Rounds delete the keys of the stock one by one, as far as those go.
_DOOMED_COUNT = 20
# How long the struck voter takes to fetch what the plain users leave it.
BACKLOG_SECONDS = 6

# Each gets a client and the number of the round. Some write the same key in all rounds.
HUB_FEATURES: Dict[str, Callable[[Client, int], object]] = {
    "lasting keys": lambda at, n: at.put(DATA + b"lasting/%d" % n, DATA + b"latest"),
    "expiring keys": lambda at, n: at.put(DATA + b"expiring/%d" % n, ttl=HOUR),
    "brief keys": lambda at, n: at.put(DATA + b"brief/%d" % n, ttl=GRACE_SECONDS),
    "deletes": lambda at, n: at.delete(DATA + b"doomed/%d" % n),
    "HTTP": lambda at, n: at.put_by_http(DATA + b"page"),
    "a free lock": lambda at, n: at.lock(DATA + b"lock/%d" % n, HOUR) or _fail("it is refused"),
    "an unlock": lambda at, n: at.delete(DATA + b"lock/%d" % (n - 1), kv.LEVEL_SERIAL),
    "a saved session": lambda at, n: at.save_session(SESSIONS + b"cart", HOUR),
    "a login": lambda at, n: at.save_session(SESSIONS + b"new/%d" % n, HOUR),
    "a logout": lambda at, n: at.end_session(SESSIONS + b"doomed/%d" % n),
    "downloads": lambda at, n: at.put(DOWNLOAD + b"lasting/%d" % n, DOWNLOAD + b"latest"),
    "expiring downloads": lambda at, n: at.put(DOWNLOAD + b"expiring/%d" % n, ttl=HOUR),
    "deleted downloads": lambda at, n: at.delete(DOWNLOAD + b"doomed/%d" % n),
}
EDGE_FEATURES: Dict[str, Callable[[Client, int], object]] = {
    "uploads": lambda at, n: at.put(UPLOAD + b"lasting/%d" % n, UPLOAD + b"latest"),
    "expiring uploads": lambda at, n: at.put(UPLOAD + b"expiring/%d" % n, ttl=HOUR),
    "deleted uploads": lambda at, n: at.delete(UPLOAD + b"doomed/%d" % n),
}


def _fail(words: str):
  raise AssertionError(words)


class Workload:
  """Its rounds run one at a time, so it knows which write of a key was the last."""

  def __init__(self, site: Site, loss: Loss, users: Optional[Users]):
    self._site, self.users = site, users
    self.promises = Promises(site.clock, loss)
    self.clients: Dict[Machine, Client] = {}
    for machine in site.machines:
      self.add_client(machine)
    self.folder = Folder(site)
    self.till: Optional[Till] = None  # Its accident opens it.
    self.races = Races(site, self.clients)
    self.bulk_prefix = (UPLOAD if site.edge in site.struck else DATA) + b"bulk/"
    self._hub_rounds, self._edge_rounds, self._bulks = (itertools.count() for _ in range(3))

  def add_client(self, machine: Machine):
    self.clients[machine] = Client(machine, self.promises)
    self._site.callback(self.clients[machine].close)

  def lay_in_stock(self):
    site = self._site
    hub, edge = self.clients[site.entry], self.clients[site.edge]
    for client, key in zip((hub, hub, edge), PRECIOUS):
      client.put(key, size=16 << 10)
    for client, prefix in ((hub, DATA), (hub, DOWNLOAD), (edge, UPLOAD)):
      client.put(*(prefix + b"doomed/%d" % n for n in range(_DOOMED_COUNT)))
      client.put(prefix + b"kept", ttl=HOUR)
    for name in (b"kept", *(b"doomed/%d" % n for n in range(_DOOMED_COUNT))):
      hub.save_session(SESSIONS + name, HOUR)
    assert hub.lock(HELD_LOCK, HOUR)
    self.write_bulk()
    for key, value in (self.users.lay_in_stock() if self.users else {}).items():
      self.promises.note(key, value, is_acknowledged=True)
    self.settle()
    self.promises.phase = Phase.BEFORE
    if self.users:
      self.users.start()

  def users_at_rest(self) -> ContextManager[None]:
    return self.users.at_rest() if self.users else contextlib.nullcontext()

  def leave_backlog(self):
    """An accident calls it if its machine is back before the judge begins."""
    if self.users:
      self.users.leave_backlog(BACKLOG_SECONDS)

  def write_bulk(self):
    """Writes a segment's worth of keys that live for an hour, at the side that is struck."""
    client = self.clients[self._site.struck[0]]
    for _ in range(5):
      prefix = self.bulk_prefix + b"%d/" % next(self._bulks)
      self._insist(client.put, *(prefix + b"%d" % n for n in range(60)), ttl=HOUR, size=15_000)

  def write_scrap(self, stub: kv_grpc.KvServiceStub, count: int, key_bytes: int,
                  ttl: Optional[int]) -> str:
    """Writes one batch of keys with tiny values at the level one, and returns the outcome."""
    prefix = SCRAP + b"%d/" % next(self._bulks)
    request = kv.BatchWriteRequest()
    for n in range(count):
      request.operations.add(kind=kv.OPERATION_KIND_PUT, value=b"1", ttl=ttl and {"seconds": ttl},
                             key=(prefix + b"%d/" % n).ljust(key_bytes, b"x"))
    return cluster.outcome_of(stub.BatchWrite, request, timeout=SECONDS_MAX)

  def try_round(self, machine: Machine) -> List[str]:
    """Uses each feature once at `machine`, and returns the refusals."""
    is_edge = machine is self._site.edge
    number = next(self._edge_rounds if is_edge else self._hub_rounds)
    refusals = []
    for name, feature in (EDGE_FEATURES if is_edge else HUB_FEATURES).items():
      try:
        if refusal := refusal_of(feature, self.clients[machine], number):
          refusals.append(f"{name}: {refusal}")
      except AssertionError as error:
        raise AssertionError(f"{name} at {machine}: {error}") from None
    return refusals

  def serve(self, machines: List[Machine], seconds: float = SECONDS_MAX):
    """Repeats the round at each machine until all of it is served."""
    for machine in machines:
      wait_until_none(lambda: self.try_round(machine)[:2], seconds)

  def settle(self):
    """Has a round served by each machine and the folder applied, until all copies have both."""
    self.serve(self._site.machines)
    self.roll_out(self._site.machines)
    wait_until_none(lambda: self.broken_copies(self._site.machines), SECONDS_MAX)

  def roll_out(self, machines: List[Machine], seconds: float = SECONDS_MAX):
    """One apply must succeed, and its version reach the folders at `machines`."""
    assert not (failure := self.folder.apply(seconds)), failure
    wait_until_none(lambda: self.folder.behind(machines), seconds)

  def prefixes_at(self, machine: Machine) -> tuple:
    return (DOWNLOAD, UPLOAD) + (() if machine is self._site.edge else (DATA, SESSIONS))

  def broken_copies(self, machines: List[Machine], prefixes: tuple = ()) -> str:
    """Returns how the first copy that is wrong differs from the promises."""
    for machine in machines:
      client = self.clients[machine]
      for prefix in prefixes or self.prefixes_at(machine):
        keys = [promise.key for promise in self.promises.under(prefix)]
        try:
          if broken := self.promises.broken(keys, lambda: (
              client.get_sessions(keys) if prefix == SESSIONS else client.list(prefix))):
            return f"at {machine}, {broken}"
        except Refusal as refusal:
          return f"reading {prefix.decode()}: {refusal}"
    return ""

  @staticmethod
  def _insist(call: Callable, *arguments, **options):
    wait_until_none(lambda: refusal_of(call, *arguments, **options), SECONDS_MAX)
