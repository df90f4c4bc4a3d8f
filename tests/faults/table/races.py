"""Clients that give up at the struck voter and write again at another, and the judge of that.

A write that was acknowledged at quorum may lose to one that had ended, or had been abandoned,
before it began, only if a clock was wrong and the answer said so. With right clocks, that holds at
every level.
"""

import collections
import concurrent.futures
import contextlib
import itertools
import math
import time
from typing import Dict, List, NamedTuple, Optional

import grpc

from tests.faults.table.client import Client, Protocol, Refusal
from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.sites import DAY, SECONDS_MAX, Site
from tests.harness.cluster import kv

# A node may still make a write whose client has waited for under 750 ms.
_GIVE_UP_SECONDS = 1.5
# Versions count milliseconds, so writes that are closer together are concurrent.
_SLACK_SECONDS = 0.005
_SESSION_SECONDS = 20 * DAY
_PREFIXES = {Protocol.GRPC: b"race/grpc/", Protocol.HTTP: b"race/http/",
             Protocol.REDIS: b"redis/0/race:session:"}
# So many clients of HTTP are more than a node has threads for, and some wait unread.
CROWD = (Protocol.GRPC,) * 6 + (Protocol.HTTP,) * 24 + (Protocol.REDIS,) * 6
FEW = tuple(Protocol) * 2


class _Write(NamedTuple):
  value: bytes
  protocol: Protocol
  machine: Machine
  is_at_quorum: bool
  has_right_clock: bool
  began_at: float
  ended_at: float  # With the answer, or when the client had closed its connection.
  is_acknowledged: bool
  is_superseded: bool
  may_win: bool  # A documented limit lets it beat later writes.

  def __str__(self) -> str:
    return f"{'acknowledged' if self.is_acknowledged else 'abandoned or refused'} at {self.machine}"


def _fault(writes: List[_Write], found: Optional[bytes], has_read_all: bool) -> str:
  """Returns what is wrong if a key with these writes has the value `found`."""
  winner = next((write for write in writes if write.value == found), None)
  if winner is None:
    is_due = any(write.is_acknowledged and (write.is_at_quorum or has_read_all) for write in writes)
    return "is gone" if is_due or found is not None else ""
  for loser in reversed(writes):
    is_later = loser.began_at > winner.ended_at + _SLACK_SECONDS
    if not loser.is_acknowledged or not is_later or winner.may_win:
      continue
    words = f"{loser} has lost to an earlier one, {winner}"
    if loser.has_right_clock and winner.has_right_clock:
      if loser.is_at_quorum or has_read_all:
        return f"{words}, with right clocks"
    elif loser.is_at_quorum and not loser.is_superseded:
      return f"{words}, unsaid"
  return ""


class Races:
  """The history of the keys of all races. Threads may write different keys at once."""

  def __init__(self, site: Site, clients: Dict[Machine, Client]):
    self._site, self._clients = site, clients
    self._writes: Dict[bytes, List[_Write]] = {}
    self._faults: Dict[bytes, str] = {}  # The first of each key.
    self._numbers = itertools.count()

  def prepare(self, protocols: tuple = FEW) -> "Race":
    """Connects a client for each of `protocols`. Without a sound majority a race has no clients."""
    keys = {_PREFIXES[protocol] + b"%d" % next(self._numbers): protocol
            for protocol in protocols if self._site.is_a_minority_struck}
    return Race(self._site, self, keys)

  def write(self, client: Client, protocol: Protocol, key: bytes, level: str,
            may_win_from: float = math.inf) -> str:
    """Returns why the write has failed, if it has. The client has then closed its connections."""
    value, refusal, is_superseded = b"write %d" % next(self._numbers), "", False
    has_right_clock, began_at = not client.machine.clock_error_seconds, time.monotonic()
    try:
      is_superseded = client.write(protocol, key, value, level, _SESSION_SECONDS)
    except Refusal as error:
      refusal = str(error)
      client.close()
    ended_at = time.monotonic()
    self._writes.setdefault(key, []).append(_Write(
        value, protocol, client.machine, level == "quorum" and protocol != Protocol.REDIS,
        has_right_clock, began_at, ended_at, not refusal, is_superseded, ended_at >= may_win_from))
    return refusal

  def write_at_sound_voter(self, protocol: Protocol, key: bytes, seconds: float):
    client = self._clients[self._site.sound_voters[0]]
    wait_until_none(lambda: self.write(client, protocol, key, "quorum"), seconds)

  def look(self, level: int, seconds: float):
    """Reads all keys at a sound voter, and notes the faults."""
    keys = list(self._writes)

    def read() -> str:
      try:
        items = self._site.sound_voters[0].multi_get(keys, level=level).items
      except grpc.RpcError as error:
        return f"reading the keys of the races: {error.details()}"
      for key, item in zip(keys, items, strict=True):
        found = item.value if item.found else None
        if fault := _fault(self._writes[key], found, has_read_all=level == kv.LEVEL_ALL):
          self._faults.setdefault(key, fault)
      return ""

    if keys:
      wait_until_none(read, seconds)

  def judge(self, seconds: float):
    """Fails if a write has lost, now or at an earlier look."""
    self.look(kv.LEVEL_ALL, seconds)
    counts = collections.Counter((self._writes[key][0].protocol.value, fault)
                                 for key, fault in self._faults.items())
    assert not counts, f"of {len(self._writes)} keys: " + " | ".join(
        f"{count} times, a write by {protocol} {fault}"
        for (protocol, fault), count in counts.items())


class Race:
  """Each client has a key of its own, and a connection to the struck voter."""

  def __init__(self, site: Site, races: Races, keys: Dict[bytes, Protocol]):
    self._races, self._keys = races, keys
    self._clients = {key: Client(site.entry, promises=None) for key in keys}
    for key, client in self._clients.items():
      site.callback(client.close)
      with contextlib.suppress(Refusal):  # Its write will try again.
        client.connect(keys[key])

  def write_elsewhere(self, seconds: float = SECONDS_MAX):
    for key, protocol in self._keys.items():
      self._races.write_at_sound_voter(protocol, key, seconds)

  def run(self, seconds: float = SECONDS_MAX, give_up_seconds: float = _GIVE_UP_SECONDS,
          may_win_from: float = math.inf):
    """All clients write at the struck voter at once, at quorum or at one, and then elsewhere.

    `write_elsewhere` must have given the keys a value. A write at the struck voter that ends after
    the time `may_win_from` is not judged.
    """
    def write(key: bytes, level: str):
      client = self._clients[key]
      client.patience_seconds = give_up_seconds
      self._races.write(client, self._keys[key], key, level, may_win_from)
      client.close()

    with concurrent.futures.ThreadPoolExecutor(len(self._keys) + 1) as pool:
      list(pool.map(write, self._keys, itertools.cycle(("quorum", "one"))))
    self._races.look(kv.LEVEL_QUORUM, seconds)
    self.write_elsewhere(seconds)
