"""A till at the edge, which counts, sells and voids in an upload of its own."""

import concurrent.futures
import contextlib
import itertools
import threading
from typing import Dict, Iterator, Optional, Set

import grpc

from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.sites import SECONDS_MAX, TILL, Site
from tests.harness import edges
from tests.harness.cluster import kv, reason_of

COUNTER = TILL + b"counter"
SET_ASIDE = b"mirror:" + TILL + b",replaced:"
_CALL_SECONDS = 2
_PAUSE_SECONDS = 0.05


class Till:
  """It numbers its sales by a counter on its disk, so another disk uses the same keys again.

  It works in the background from the start, and takes any error for "try later".
  """

  def __init__(self, site: Site):
    self._site = site
    self._sales: Dict[bytes, bytes] = {}  # The key of each value that was acknowledged.
    self._voided: Set[bytes] = set()
    self.taken: Set[bytes] = set()  # The values that the operator has taken from SET_ASIDE.
    self._sale_count = self._voids_until = 0
    self._serial_numbers = itertools.count()
    self._allows_behind = False
    self._turn = threading.Lock()
    self._closing = threading.Event()
    self._work = site.enter_context(concurrent.futures.ThreadPoolExecutor(1)).submit(self._run)
    site.callback(self._closing.set)

  def sell_some(self, voids: bool = True):
    """Returns when it has sold more, and voided every other time."""
    count = self._sale_count + 8
    self._voids_until = count if voids else 0
    wait_until_none(lambda: self._sale_count < count and "the till sells nothing", SECONDS_MAX)

  @contextlib.contextmanager
  def paused(self) -> Iterator[None]:
    with self._turn:
      yield

  @contextlib.contextmanager
  def counting_from_nothing(self) -> Iterator[None]:
    """It accepts the edge's own copy meanwhile, although that may lack what the hub has."""
    self._allows_behind = True
    yield
    self._allows_behind = False

  def forget_unsent(self):
    """For a disk that is lost: the sales and voids that lay only on it. The till is paused."""
    at_hub = set(self._values_at(self._site.entry, TILL).values())
    self._sales = {value: key for value, key in self._sales.items() if value in at_hub}
    self._voided -= at_hub

  def taken_sales(self) -> Set[bytes]:
    """Returns the sales that were set aside although they were not voided."""
    return self.taken & self._sales.keys()

  def close(self):
    self._closing.set()
    self._work.result()

  def audit(self, hub: Machine) -> str:
    """Returns what is wrong with the books at `hub`."""
    live = self._values_at(hub, TILL)
    readable = {*live.values(), *self._values_at(hub, SET_ASIDE).values(), *self.taken}
    if lost := self._sales.keys() - readable:
      return f"{hub} lacks {sorted(lost)}"
    at_edge = edges.values(self._site.edge, TILL)
    if self._site.keeps:
      live = {key: live.get(key) for key in at_edge}
    elif back := self._voided.intersection(live.values()):
      return f"{hub} has {sorted(back)} after their voids"
    return "" if live == at_edge else f"the sides differ in {set(live.items() ^ at_edge.items())}"

  def _run(self):
    while not self._closing.wait(_PAUSE_SECONDS):
      with self._turn, contextlib.suppress(grpc.RpcError):
        self._sell()
        if self._sale_count < self._voids_until and self._sale_count % 2 == 0:
          self._void()

  def _sell(self):
    number = int((self._read(COUNTER) or b"0").split()[0]) + 1
    serial = next(self._serial_numbers)
    key, value = TILL + b"sale/%d" % number, b"sale %d;" % serial
    self._site.edge.put(COUNTER, b"%d as of %d;" % (number, serial), seconds=_CALL_SECONDS)
    self._write_if(kv.Precondition(key=key, present=False),
                   kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key, value=value))
    self._sales[value] = key
    self._sale_count += 1

  def _void(self):
    """Takes the oldest sale that its disk has, which may be from before a copy."""
    for value, key in self._sales.items():
      if self._read(key) == value:
        del self._sales[value]  # A delete without an answer may have taken effect.
        self._write_if(kv.Precondition(key=key, value=value),
                       kv.Operation(kind=kv.OPERATION_KIND_DELETE, key=key))
        self._voided.add(value)
        return

  def _read(self, key: bytes) -> Optional[bytes]:
    request = kv.GetRequest(key=key, allow_behind=self._allows_behind)
    try:
      return self._site.edge.kv.Get(request, timeout=_CALL_SECONDS).value
    except grpc.RpcError as error:
      if reason_of(error) != "KEY_NOT_FOUND":
        raise
      return None

  def _write_if(self, precondition: kv.Precondition, operation: kv.Operation):
    request = kv.TransactRequest(preconditions=[precondition], operations=[operation],
                                 allow_behind=self._allows_behind)
    self._site.edge.kv.Transact(request, timeout=_CALL_SECONDS)

  @staticmethod
  def _values_at(hub: Machine, prefix: bytes) -> Dict[bytes, bytes]:
    hub.kv.Digests(kv.DigestsRequest(level=kv.LEVEL_QUORUM), timeout=SECONDS_MAX)
    return edges.values(hub, prefix)
