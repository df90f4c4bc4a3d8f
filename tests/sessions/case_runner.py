"""Runs the cases of cases.py against a store and its node.

A store is a function of a method, an id and arguments. Its methods are `save`, `expire`, `log_out`
and `read`, which returns the value and the hours left, or None.
"""

import re
import time

from tests.harness.cluster import SECONDS_MAX, kv
from tests.sessions.cases import NEVER, PREFIXES, Case, Deadline

HOUR_MS = 3_600_000
PREFIX = "redis/0/"  # Of every store's keys.


def plant(node, name: str, records: dict):
  puts = [kv.Operation(kind=kv.OPERATION_KIND_PUT, key=_key_of(prefix, name), value=_encode(value),
                       ttl=None if hours == NEVER else {"seconds": round(hours * 3600)})
          for prefix, (value, hours) in records.items()]
  if puts:
    node.kv.BatchWrite(kv.BatchWriteRequest(operations=puts), timeout=SECONDS_MAX)


def check(test, node, store, case: Case):
  """The case's name is the id of its session."""
  plant(node, case.name, case.planted)
  keys = [_key_of(prefix, case.name) for prefix in PREFIXES]
  before = node.multi_get(keys).items
  if case.request:
    store(case.request[0], case.name, *case.request[1:])
  found = store("read", case.name)
  written = {prefix: _decode(new) if new.found else None
             for prefix, old, new in zip(PREFIXES, before, node.multi_get(keys).items)
             if (old.found or new.found) and old != new}
  test.assertEqual(written, case.writes)
  test.assertEqual(found and (found[0], round(float(found[1]), 1)), case.finds)


def _key_of(prefix: str, name: str) -> bytes:
  return (prefix + PREFIX + name).encode()


def _hours_until(moment_ms: int) -> float:
  """Rounds, so that a case may take three minutes."""
  return round((moment_ms - time.time() * 1000) / HOUR_MS, 1)


def _encode(value) -> bytes:
  if isinstance(value, Deadline):
    return b"%d %d" % (time.time() * 1000 + value.end * HOUR_MS, value.lifetime * HOUR_MS)
  return value.encode()


def _decode(item) -> tuple:
  value = item.value.decode("latin-1")
  if words := re.fullmatch(r"(\d+) (\d+)", value):
    value = Deadline(_hours_until(int(words[1])), round(int(words[2]) / HOUR_MS, 1))
  return value, _hours_until(item.expires_at_ms) if item.expires_at_ms else NEVER
