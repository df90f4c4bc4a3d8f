"""Runs the Python library's AsyncClient as scenario.py tells it to."""

import asyncio
import json
import sys

import slipstream_kv
from python_driver import expectation, shown, shown_error


class Operations:
  """An operation that is not here is the client's method of that name."""

  def __init__(self):
    self.db = None
    self._watches = {}
    self._locks = {}
    self._incomplete = []

  def __getattr__(self, op):
    return getattr(self.db, op)

  async def open(self, **options):
    self.db = slipstream_kv.AsyncClient(**options)

  async def token(self):
    return self.db.token

  async def set_token(self, token):
    self.db.token = token

  async def transact(self, expect, **fields):
    expect = {key: expectation(given) for key, given in expect.items()}
    return await self.db.transact(expect, **fields)

  async def compare_and_set(self, expected, **fields):
    return await self.db.compare_and_set(expected=expectation(expected), **fields)

  async def incr(self, by="1", **fields):
    return str(await self.db.incr(by=int(by), **fields))

  async def incomplete(self):
    return self._incomplete

  async def delete_prefix(self, **fields):
    return await self.db.delete_prefix(**fields, on_incomplete=self._incomplete.append)

  async def scan(self, **fields):
    return [item async for item in self.db.scan(**fields, on_incomplete=self._incomplete.append)]

  async def watch(self, name, **fields):
    self._watches[name] = await self.db.watch(**fields, on_incomplete=self._incomplete.append)

  async def watch_next(self, name):
    return await anext(self._watches[name], None)

  async def watch_token(self, name):
    return self._watches[name].token

  async def watch_close(self, name):
    await self._watches[name].close()

  async def lock(self, name, **fields):
    lock = self._locks[name] = await self.db.lock(name, **fields)
    return str(lock.fencing_token)

  async def lock_held(self, name):
    return self._locks[name].held

  async def lock_lost(self, name):
    await self._locks[name].lost.wait()

  async def unlock(self, name):
    await self._locks[name].release()


async def main():
  operations = Operations()
  tasks = set()

  async def run(id, op, **fields):
    try:
      answer = {"result": shown(await getattr(operations, op)(**fields))}
    except (Exception, asyncio.CancelledError) as error:
      answer = {"error": shown_error(error)}
    print(json.dumps({"id": id, **answer}), flush=True)

  while line := await asyncio.to_thread(sys.stdin.readline):
    task = asyncio.create_task(run(**json.loads(line)))
    tasks.add(task)
    task.add_done_callback(tasks.discard)


if __name__ == "__main__":
  asyncio.run(main())
