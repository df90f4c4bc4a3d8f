"""Runs a history on the nodes a, b and c, and checks the promises after each step.

  a:set3    saves a new value at a for 3 ticks; set0 has no expiry, and set3=1 saves the value 1
  a:exp3    reads the session, and gives it 3 ticks if it is there
  a:old3    saves as a library of 0.3.0, which writes the value alone
  a:del     logs out
  a:export  keeps the node's records, for a later a:import
  a:mirror  gives all records new versions, in any order
  a:cut     cuts the node off, until heal
  sync      delivers all that can be delivered; tick lets time pass
  short     as the first step, lets all shorten without a long deadline, as libraries of 0.6.0 do
  upgrade   ends that, and the saves of 0.3.0; what they have stored stays

Records arrive singly and in any order, at most DELAY ticks after there is a link.
"""

import enum
import random
import re
from typing import NamedTuple

from rules import ALL, DELETE, KINDS, MAX_AGE, NEVER, Record, Rule, Session, just_before

NODES = "abc"
DELAY = 2
_STEP = re.compile(r"(?:(\w):)?([a-z]+)(\d*)=?(\d*)")


class Limit(enum.Enum):
  """After each of these events a promise may break."""
  TORN_SAVE = "A node is cut off when a value has left it, and the deadline has not."
  RACED_SHORTENING = "A shortening without a long deadline races another write."
  NO_RESERVE = "A value of 0.3.0 expires before the keep-alive of an earlier one."
  STALE_DEADLINE = "A value of 0.3.0 is mirrored with the deadline of an earlier save."


class Mail(NamedTuple):
  source: str
  target: str
  kind: str
  record: Record
  sent_at: int


class Run:
  """One history under one seed. With the seed 0, each record is as late as it can be."""

  def __init__(self, rules: frozenset, seed: int):
    self.limits = set()
    self._rules = self._upgraded_rules = rules
    self._is_upgraded = False
    self._rng, self._haste = random.Random(seed), 0.3 if seed else 0
    self._records = {node: {} for node in NODES}
    self._mail, self._cut, self._healed_at = [], None, 0
    self._now, self._step, self._backup = 1, 0, None
    # What the clients have been told:
    self._saved_at = {}  # The last step that saved each value.
    self._value, self._end = None, 0  # Of the last save, and of the last request.
    self._old_value = None  # The last that 0.3.0 has saved.
    self._end_max = 0
    self._expired, self._logout = set(), 0
    self._is_serial = True  # No request has raced another.
    self._is_timely = True  # No request was made while a partition held records back.

  def first_fault(self, history: str) -> str | None:
    for self._step, step in enumerate(history.split() + ["heal"] + ["tick"] * 2 * MAX_AGE, 1):
      node, verb, ticks, value = _STEP.fullmatch(step).groups()
      if verb == "old" and self._is_upgraded:
        verb = "set"
      if verb in ("set", "exp", "old", "del"):
        self._request(node, verb, int(ticks or 0) or NEVER, int(value or self._step))
      else:
        getattr(self, "_on_" + verb)(node)
      self._deliver(lambda mail: self._now >= max(mail.sent_at, self._healed_at) + DELAY or
                    self._rng.random() < self._haste)
      if fault := next(filter(None, map(self._fault_at, NODES)), None):
        return fault
    return None

  def _fault_at(self, node: str) -> str | None:
    session, _ = self._read(node)
    awaited = {mail.record.version[0] for mail in self._mail if mail.target == node}
    if session.records and not self._saved_at and self._is_timely:
      return "garbage"
    if session.value and self._logout not in awaited:
      if self._saved_at[session.value] < self._logout:
        return "logout undone"
    if awaited and node == self._cut:
      return None  # It cannot know better.
    # A keep-alive raises no doubt, so until the rest arrives it vouches for any value.
    is_vouched = awaited and "keep-alive" in session.records
    if session.value and session.end > self._end_max and not is_vouched:
      return "outlives"
    if session.value in self._expired and self._is_timely and not is_vouched:
      return "expired value"
    if awaited or not self._value or not self._is_timely:
      return None
    is_outlived = "keep-alive" in session.records and "saved" not in session.records
    if is_outlived and self._value == self._old_value != session.value:
      self.limits.add(Limit.NO_RESERVE)
    if not session.value:
      return "lost" if self._now < self._end else None
    if session.value != self._value:
      return "save undone"
    return "wrong end" if self._is_serial and session.end != self._end else None

  def _read(self, node: str) -> tuple[Session, dict]:
    """Returns the session, and the node's records with those that its question has brought."""
    rules, records = self._rules, dict(self._records[node])
    session = Session(rules, records, self._now)
    if session.value and not session.is_in_doubt:
      return session, records
    for peer in self._peers_of(node):  # The first completes a majority.
      for kind, record in self._records[peer].items():
        _store(records, kind, record)
      session = Session(rules, records, self._now)
      if not session.is_bare or Rule.ASK_ALL not in rules:
        break
    return session, records

  def _peers_of(self, node: str) -> list:
    """Returns the nodes that it reaches, in the order in which they answer."""
    peers = [peer for peer in NODES if peer != node and self._cut not in (node, peer)]
    return self._rng.sample(peers, len(peers))

  def _request(self, node: str, verb: str, lifetime: float, value: int):
    rules, is_raced = self._rules, bool(self._mail)
    session, self._records[node] = self._read(node)
    self._is_serial &= not is_raced
    self._is_timely &= not self._cut
    if verb == "del":
      is_held = any(Session(rules, each, self._now).records for each in self._records.values())
      self._write(node, session.log_out(is_nowhere=not is_held and not self._cut))
      self._value, self._logout = None, self._step
      if Rule.LOGOUT_WAITS in rules:
        self._deliver(lambda mail: mail.record.version[0] == self._step)
      return
    has_ended, end = self._now >= self._end_max, self._now + min(lifetime, MAX_AGE)
    if verb == "exp":
      if not session.value or (session.is_bare and node == self._cut and Rule.HOLD in rules):
        return
      batch = session.expire(lifetime, self._step)
      if is_raced and "deadline" in batch and Rule.WRITE_LONG not in rules:
        self.limits.add(Limit.RACED_SHORTENING)
    else:
      batch = (session.set(value, lifetime, self._step) if verb == "set" else
               {"saved": (value, just_before(end, self._step))})
      if has_ended:
        self._expired = set(self._saved_at)
      self._value, self._saved_at[value] = value, self._step
    self._write(node, batch)
    if batch and (verb != "exp" or not has_ended):
      self._end, self._end_max = end, max(self._end_max, end)
    if verb == "set" and not session.value:  # A new session is brought to a majority.
      peers = self._peers_of(node)[:1]
      self._deliver(lambda mail: mail.record.version[0] == self._step and mail.target in peers)
    if verb == "old":
      self._old_value = value
      self._is_serial &= "keep-alive" not in session.records

  def _on_tick(self, _):
    self._now += 1

  def _on_sync(self, _):
    self._deliver(lambda mail: True)

  def _on_short(self, _):
    self._rules -= {Rule.WRITE_LONG}

  def _on_upgrade(self, _):
    self._rules, self._is_upgraded = self._upgraded_rules, True

  def _on_cut(self, node: str):
    self._on_heal(node)
    self._cut = node
    self._is_timely &= not self._mail
    majority = {}
    for peer in NODES.replace(node, ""):
      for kind, record in self._records[peer].items():
        _store(majority, kind, record)
    if self._mail and Session(ALL, majority, self._now).is_in_doubt:
      self.limits.add(Limit.TORN_SAVE)

  def _on_heal(self, _):
    if self._cut:
      self._cut, self._healed_at = None, self._now

  def _on_export(self, node: str):
    self._backup = self._read(node)[0].records, self._value

  def _on_import(self, node: str):
    (records, self._value), self._logout = self._backup, 0
    batch = dict.fromkeys(KINDS, DELETE) if Rule.LIFT_MARKER in self._rules else {}
    self._copy(node, batch | {kind: record[1:] for kind, record in records.items()})

  def _on_mirror(self, node: str):
    self._on_heal(node)
    self._on_sync(node)
    if self._read(node)[0].has_stale_deadline:
      self.limits.add(Limit.STALE_DEADLINE)
    self._copy(node, {kind: record[1:] for kind, record in self._records[node].items()})

  def _copy(self, node: str, batch: dict):
    self._write(node, dict(self._rng.sample(list(batch.items()), len(batch))))
    self._on_sync(node)

  def _write(self, node: str, batch: dict):
    for index, (kind, content) in enumerate(batch.items()):
      self._records[node][kind] = record = Record((self._step, index), *content)
      self._mail += [Mail(node, peer, kind, record, self._now) for peer in NODES if peer != node]

  def _deliver(self, is_due):
    for mail in list(self._mail):
      if self._cut not in (mail.source, mail.target) and is_due(mail):
        self._mail.remove(mail)
        _store(self._records[mail.target], mail.kind, mail.record)


def _store(records: dict, kind: str, record: Record):
  if kind not in records or records[kind].version < record.version:
    records[kind] = record
