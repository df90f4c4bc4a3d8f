"""The table of cases that the Redis port and both libraries run: docs/internals/sessions.md.

A case plants records, makes one request, and says what that writes and what a read then finds. All
times are hours from now.
"""

import enum
import hashlib
import math
from typing import NamedTuple, Optional

NEVER = math.inf
MAX_AGE = 30 * 24
LONG = 2 * MAX_AGE + 1  # The time to live of a long deadline.
SAVED, DEADLINE, KEEP_ALIVE, MARKER = PREFIXES = ("", "deadline:", "keep-alive:", "logout:")


class Deadline(NamedTuple):
  end: float
  lifetime: float


class Difference(enum.Enum):
  """Where the port differs from the libraries."""
  GUESSED_END = "An expiry also shortens a session that has no deadline."
  NO_EXPIRY = "A key may have no expiry."
  SAME_VALUE = "A write of the same value with an expiry only keeps the session alive."
  MARKER_TTL = "A marker lives for 60 days."
  NO_IDLE_MARKER = "Deleting nothing leaves no marker."
  REUSED_ID = "A save that has seen the marker counts."


class Case(NamedTuple):
  name: str
  # The value and the expiry of each record, by its prefix. Later ones get newer versions.
  planted: dict
  finds: Optional[tuple]  # The session's value and end, after the request.
  request: tuple = ()  # A method of the store, and its arguments after the key.
  writes: dict = {}  # As `planted`. None deletes.
  at_port: Optional[tuple] = None  # A difference, and the fields that it changes.


def saved(value: str, end: float, lifetime: float, until: float) -> dict:
  return {SAVED: (value, until), DEADLINE: (Deadline(end, lifetime), until)}


def digest_of(value: str) -> str:
  return hashlib.sha256(value.encode()).digest().decode("latin-1")


def imported(records: dict) -> dict:
  return dict(reversed(records.items()))


LIVE = saved("ada", 10, 24, 34)
ENDED = saved("ada", -2, 24, 22)
BARE = {SAVED: ("ada", 34)}
ETERNAL = {SAVED: ("ada", NEVER)}
UNLIMITED = saved("ada", MAX_AGE, 0, 2 * MAX_AGE)  # What a SET without an expiry writes.
LOGOUT = {MARKER: ("", 100)}
_GONE = {SAVED: None, DEADLINE: None, KEEP_ALIVE: None}

READS = [
    Case("no records", {}, None),
    Case("a save", LIVE, ("ada", 10)),
    Case("a save in its reserve", ENDED, None),
    Case("a marker", LOGOUT | LIVE, None),
    Case("a keep-alive", ENDED | {KEEP_ALIVE: ("", 5)}, ("ada", 5)),
    Case("a copy beside the value", LIVE | {KEEP_ALIVE: ("old", 40)}, ("ada", 40)),
    Case("a copy alone", {KEEP_ALIVE: ("old", 5)}, ("old", 5)),
    Case("an empty keep-alive alone", {KEEP_ALIVE: ("", 5)}, None),
    Case("a deadline without its value",
         {KEEP_ALIVE: ("old", 5), DEADLINE: LIVE[DEADLINE]}, ("old", 5)),
    Case("a value of 0.3.0", BARE, ("ada", 34)),
    Case("a value of 0.3.0 over a save", {DEADLINE: ENDED[DEADLINE]} | BARE, ("ada", 34)),
    Case("a value of 0.3.0 over a save for 30 days",
         {DEADLINE: (Deadline(2, MAX_AGE), MAX_AGE + 2)} | BARE, ("ada", 34)),
    Case("a value of 0.3.0 over a save for a year",
         {DEADLINE: (Deadline(2, 8760), 8762)} | BARE, ("ada", 34)),
    Case("a value that never expires", ETERNAL, ("ada", NEVER)),
    Case("a deadline that is no number", BARE | {DEADLINE: ("soon", 34)}, ("ada", 34)),
    Case("an imported save", imported(LIVE), ("ada", 10)),
    Case("an imported save in its reserve", imported(ENDED), None),
    Case("an older deadline that expires 3 s later",
         {DEADLINE: (Deadline(10, 24), 34 + 3 / 3600)} | BARE, ("ada", 10)),
    Case("an older deadline that expires 7 s later",
         {DEADLINE: (Deadline(10, 24), 34 + 7 / 3600)} | BARE, ("ada", 34)),
    Case("a newer deadline that expires earlier",
         BARE | {DEADLINE: (Deadline(2, 3), 20)}, ("ada", 2)),
    Case("a newer deadline that has passed", BARE | {DEADLINE: (Deadline(-1, 3), 50)}, None),
    Case("a newer deadline beyond the value", BARE | {DEADLINE: (Deadline(40, 40), 80)},
         ("ada", 34)),
    Case("a long deadline", BARE | {DEADLINE: (Deadline(2, 3), LONG - 1)}, ("ada", 2)),
    Case("an imported long deadline", {DEADLINE: (Deadline(2, 3), LONG - 1)} | BARE, ("ada", 2)),
    Case("an imported long deadline that has passed",
         {DEADLINE: (Deadline(-1, 3), LONG - 4)} | BARE, None),
    Case("a value that outlives an older long deadline",
         {DEADLINE: (Deadline(2, 3), LONG - 1)} | ETERNAL, ("ada", NEVER)),
]

EXPIRIES = [
    Case("the same end", LIVE, ("ada", 10), ("expire", 10)),
    Case("a later end", LIVE, ("ada", 24), ("expire", 24), {KEEP_ALIVE: ("", 24)}),
    Case("an end beyond the value", LIVE, ("ada", 40), ("expire", 40), {KEEP_ALIVE: ("ada", 40)}),
    Case("a later end for a value of 0.3.0", BARE, ("ada", 40), ("expire", 40),
         {KEEP_ALIVE: ("ada", 40)}),
    Case("an expiry after the end", ENDED, None, ("expire", 24)),
    Case("an expiry after the end of a newer deadline", BARE | {DEADLINE: (Deadline(-1, 3), 50)},
         None, ("expire", 40)),
    Case("an earlier end", LIVE | {KEEP_ALIVE: ("", 20)}, ("ada", 2), ("expire", 2),
         {DEADLINE: (Deadline(2, 2), LONG), KEEP_ALIVE: None}),
    Case("an earlier end for a value that outlives a long deadline", saved("ada", 10, 24, 2000),
         ("ada", 2), ("expire", 2), {DEADLINE: (Deadline(2, 2), 2000)}),
    Case("an earlier end for a value of 0.3.0", BARE, ("ada", 34), ("expire", 2), {},
         (Difference.GUESSED_END,
          {"writes": {DEADLINE: (Deadline(2, 2), LONG)}, "finds": ("ada", 2)})),
    Case("a first expiry", UNLIMITED, ("ada", MAX_AGE), ("expire", 2), {},
         (Difference.NO_EXPIRY,
          {"writes": {DEADLINE: (Deadline(2, 2), LONG)}, "finds": ("ada", 2)})),
    Case("an expiry for a value that never expires", ETERNAL, ("ada", NEVER), ("expire", 2), {},
         (Difference.NO_EXPIRY, {"writes": saved("ada", 2, 2, 4), "finds": ("ada", 2)})),
]

SAVES = [
    Case("a new session", {}, ("bob", 24), ("save", "bob", 24), saved("bob", 24, 24, 48)),
    Case("the least reserve", {}, ("bob", 0.5), ("save", "bob", 0.5), saved("bob", 0.5, 0.5, 1.5)),
    Case("the reserve of the earlier lifetime", LIVE | {KEEP_ALIVE: ("", 20)}, ("bob", 2),
         ("save", "bob", 2), saved("bob", 2, 2, 26) | {KEEP_ALIVE: None}),
    Case("a save over a long deadline", BARE | {DEADLINE: (Deadline(2, 3), LONG - 1)}, ("bob", 24),
         ("save", "bob", 24), saved("bob", 24, 24, 48)),
    Case("the same value with an expiry", LIVE, ("ada", 24), ("save", "ada", 24),
         saved("ada", 24, 24, 48), (Difference.SAME_VALUE, {"writes": {KEEP_ALIVE: ("", 24)}})),
    Case("the same value without an expiry", UNLIMITED, ("ada", MAX_AGE), ("save", "ada"),
         saved("ada", MAX_AGE, MAX_AGE, 2 * MAX_AGE),
         (Difference.NO_EXPIRY, {"writes": UNLIMITED, "finds": ("ada", NEVER)})),
    Case("a save after a logout", LOGOUT, None, ("save", "bob", 24), saved("bob", 24, 24, 48),
         (Difference.REUSED_ID,
          {"writes": saved("bob", 24, 24, 48) | {MARKER: (digest_of("bob"), 100)},
           "finds": ("bob", 24)})),
]

LOGOUTS = [
    Case("a logout", LIVE | {KEEP_ALIVE: ("", 20)}, None, ("log_out",),
         _GONE | {MARKER: ("", 3 * MAX_AGE)},
         (Difference.MARKER_TTL, {"writes": _GONE | {MARKER: ("", 2 * MAX_AGE)}})),
    Case("a logout of a deadline alone", {DEADLINE: LIVE[DEADLINE]}, None, ("log_out",),
         {DEADLINE: None, MARKER: ("", 3 * MAX_AGE)},
         (Difference.MARKER_TTL, {"writes": {DEADLINE: None, MARKER: ("", 2 * MAX_AGE)}})),
    Case("a logout of nothing", {}, None, ("log_out",), {MARKER: ("", 3 * MAX_AGE)},
         (Difference.NO_IDLE_MARKER, {"writes": {}})),
]

OF_LIBRARIES = READS + EXPIRIES + SAVES + LOGOUTS
OF_PORT = [case._replace(**case.at_port[1]) if case.at_port else case for case in OF_LIBRARIES]
