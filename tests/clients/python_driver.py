"""Runs the Python library as scenario.py tells it to."""

import json
import sys
import threading

import slipstream_kv
from slipstream_kv import Version


def shown(result):
  """Returns what the library has returned, in the form of the protocol."""
  if isinstance(result, Version):
    return f"{result.hlc}:{result.actor}"
  if isinstance(result, (slipstream_kv.Item, slipstream_kv.Event, slipstream_kv.Incomplete)):
    return {name: shown(field) for name, field in result._asdict().items()}
  if isinstance(result, list):
    return [shown(each) for each in result]
  return result.decode() if isinstance(result, bytes) else result


def shown_error(error: Exception) -> dict:
  return {"class": type(error).__name__, "message": str(error),
          "reason": getattr(error, "reason", None), "code": getattr(error, "code", None)}


def expectation(given):
  return Version(*map(int, given["version"].split(":"))) if isinstance(given, dict) else given


class Operations:
  """An operation that is not here is the client's method of that name."""

  def __init__(self):
    self.db = None
    self._watches = {}
    self._locks = {}
    self._incomplete = []

  def __getattr__(self, op):
    return getattr(self.db, op)

  def open(self, **options):
    self.db = slipstream_kv.Client(**options)

  def token(self):
    return self.db.token

  def set_token(self, token):
    self.db.token = token

  def transact(self, expect, **fields):
    return self.db.transact({key: expectation(given) for key, given in expect.items()}, **fields)

  def compare_and_set(self, expected, **fields):
    return self.db.compare_and_set(expected=expectation(expected), **fields)

  def incr(self, by="1", **fields):
    return str(self.db.incr(by=int(by), **fields))

  def incomplete(self):
    return self._incomplete

  def delete_prefix(self, **fields):
    return self.db.delete_prefix(**fields, on_incomplete=self._incomplete.append)

  def scan(self, **fields):
    return list(self.db.scan(**fields, on_incomplete=self._incomplete.append))

  def watch(self, name, **fields):
    self._watches[name] = self.db.watch(**fields, on_incomplete=self._incomplete.append)

  def watch_next(self, name):
    return next(self._watches[name], None)

  def watch_token(self, name):
    return self._watches[name].token

  def watch_close(self, name):
    self._watches[name].close()

  def lock(self, name, **fields):
    lock = self._locks[name] = self.db.lock(name, **fields)
    return str(lock.fencing_token)

  def lock_held(self, name):
    return self._locks[name].held

  def lock_lost(self, name):
    self._locks[name].lost.wait()

  def unlock(self, name):
    self._locks[name].release()


def main():
  operations = Operations()
  mutex = threading.Lock()

  def run(id, op, **fields):
    try:
      answer = {"result": shown(getattr(operations, op)(**fields))}
    except Exception as error:
      answer = {"error": shown_error(error)}
    with mutex:
      print(json.dumps({"id": id, **answer}), flush=True)

  for line in sys.stdin:
    threading.Thread(target=run, kwargs=json.loads(line), daemon=True).start()


if __name__ == "__main__":
  main()
