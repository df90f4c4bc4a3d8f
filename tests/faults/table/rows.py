"""What the plain users do. A new kind of use is one function, and a line in ROWS."""

import collections
import contextlib
import itertools
import math
import random
import threading
import time
from typing import Callable, Deque, Dict, Iterator, List, NamedTuple, Optional, Tuple

from tests.faults.table.interfaces import Grpc, Interface, Redis
from tests.faults.table.ledger import Ledger, Read, Trouble, Write

# Below the root of an interface. The keys of SHELF only grow.
OWN, SHELF, COUNTERS, FOLDERS, CARTS, SESSIONS = (
    "own/", "shelf/", "counter/", "folder/", "cart/", "session:")
# A user reads one of so many keys that were written last.
_RECENT_COUNT = 30
# So many users who have logged out come back in one turn.
_VISIT_COUNT = 4
_numbers = itertools.count()


class Travellers:
  """Things with one client each, which writes them at one node and then moves to another.

  It writes again only where its last write is due, as else it would race with itself. A thing whose
  write has failed is not handed on, since that write may still take effect. Thread-safe.
  """

  def __init__(self, ledger: Ledger):
    self._ledger = ledger
    self._bound: Dict[tuple, Deque[Tuple[str, Write]]] = collections.defaultdict(collections.deque)
    self._mutex = threading.Lock()

  def hand_on(self, kind: str, node: str, key: str, last: Write):
    if last.acknowledged_at != math.inf:
      with self._mutex:
        self._bound[kind, node].append((key, last))

  def take(self, kind: str, node: str) -> Optional[Tuple[str, Write]]:
    """Returns the oldest or the newest thing of this kind that has come to `node`."""
    now = time.monotonic()
    with self._mutex:
      bound = self._bound[kind, node]
      if not (due := [each for each in bound
                      if self._ledger.timeline.is_due(each[1], node, now, now)]):
        return None
      bound.remove(thing := random.choice((due[0], due[-1])))
    return thing


class User:
  """Uses one interface at one machine, and notes all that it does. Not thread-safe."""

  def __init__(self, interface: Interface, ledger: Ledger, travellers: Travellers,
               next_nodes: List[str]):
    self.at, self.ledger, self.root = interface, ledger, interface.root
    self.node = interface.machine.name
    self.reads: List[Read] = []
    self._travellers, self._next_nodes = travellers, next_nodes

  def new_key(self, prefix: str, end: str = "") -> str:
    return f"{self.root}{prefix}{next(_numbers)}{end}"

  def recent_key(self, prefix: str) -> str:
    return random.choice(list(self.ledger.under(self.root + prefix))[-_RECENT_COUNT:])

  def read(self, call: Callable, keys: str, is_range: bool = False):
    began_at = time.monotonic()
    found = call(keys)
    self.reads.append(Read(self.node, keys, is_range, found, began_at, time.monotonic()))

  @contextlib.contextmanager
  def writing(self, values: Dict[str, Optional[str]]) -> Iterator[List[Write]]:
    """The writes are acknowledged unless the block raises."""
    writes = [self.ledger.begin(key, value, self.node) for key, value in values.items()]
    yield writes
    now, timeline = time.monotonic(), self.ledger.timeline
    # Such a write stays on one disk, which the operator sets aside.
    if not (self.at.machine.clock_error_seconds > 0
            and timeline.had(self.node, Trouble.CUT_OFF, now - timeline.lag_seconds)):
      for write in writes:
        write.acknowledged_at = now

  def put(self, key: str, call: Optional[Callable] = None) -> Write:
    value = str(next(_numbers))
    with self.writing({key: value}) as (write,):
      (call or self.at.put)(key, value)
    return write

  def take(self, prefix: str) -> Optional[Tuple[str, Write]]:
    return self._travellers.take(self.at.name + prefix, self.node)

  def hand_on(self, prefix: str, key: str, last: Write):
    self._travellers.hand_on(self.at.name + prefix, random.choice(self._next_nodes), key, last)


def _put(user: User):
  user.put(f"{user.root}{OWN}{user.node}/{user.at.name}")


def _count_on(user: User):
  key, last = user.take(COUNTERS) or (user.new_key(COUNTERS), None)
  with user.writing({key: str(int(last.value) + 1 if last else 1)}) as (write,):
    def increment(_: str) -> Dict[str, str]:
      """Returns what the node has counted on from."""
      total = user.at.incr(key)
      write.value = str(total)
      return {key: str(total - 1)} if total > 1 else {}

    user.read(increment, key)
  user.hand_on(COUNTERS, key, write)


def _delete_a_folder(user: User):
  prefix, _ = user.take(FOLDERS) or (user.new_key(FOLDERS, "/"), None)
  with user.writing(dict.fromkeys(user.ledger.under(prefix))):
    user.at.delete_prefix(prefix)
  prefix = user.new_key(FOLDERS, "/")
  user.hand_on(FOLDERS, prefix, user.put(prefix + "file"))


def _fill_a_cart(user: User):
  prefix, _ = user.take(CARTS) or (user.new_key(CARTS, "#"), None)
  user.hand_on(CARTS, prefix, user.put(f"{prefix}{next(_numbers)}", user.at.add_item))
  user.read(user.at.items, prefix, is_range=True)


def _log_out_and_in(user: User):
  if session := user.take(SESSIONS):
    with user.writing({session[0]: None}):
      user.at.delete(session[0])
  key = user.new_key(SESSIONS)
  user.hand_on(SESSIONS, key, user.put(key))


def _visit(user: User):
  ended = [key for key, writes in user.ledger.under(user.root + SESSIONS).items()
           if writes[-1].value is None][-_RECENT_COUNT:]
  for key in (user.recent_key(SESSIONS), *random.sample(ended, min(len(ended), _VISIT_COUNT))):
    user.read(user.at.get, key)


def _read_the_shelf(method: str) -> Callable[[User], None]:
  return lambda user: user.read(getattr(user.at, method), user.root + SHELF, is_range=True)


class Row(NamedTuple):
  name: str
  method: str  # Each interface that has it does the row, at each voter.
  do: Callable[[User], None]
  writes: bool = True  # If not, it is also done at an edge that is struck.
  only_by: Tuple[type, ...] = (Interface,)


PUTS = Row("puts", "put", _put)
GETS = Row("gets", "get", lambda user: user.read(user.at.get, user.recent_key(OWN)), writes=False)
ROWS = (
    PUTS,
    GETS,
    Row("new keys", "put", lambda user: user.put(user.new_key(SHELF)), only_by=(Grpc, Redis)),
    Row("lists", "list", _read_the_shelf("list"), writes=False),
    Row("counts", "count", _read_the_shelf("count"), writes=False),
    Row("watches", "watch", _read_the_shelf("watch"), writes=False),
    Row("prefix deletes", "delete_prefix", _delete_a_folder),
    Row("counters", "incr", _count_on),
    Row("carts", "add_item", _fill_a_cart),
    Row("logouts", "delete", _log_out_and_in, only_by=(Redis,)),
    Row("visits", "get", _visit, writes=False, only_by=(Redis,)),
)
