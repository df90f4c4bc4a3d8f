"""What only AsyncClient has: cancelled tasks, `async with`, and one event loop after another."""

import asyncio
import concurrent.futures
import gc
import inspect
import os
import threading
import time

import grpc

import slipstream_kv
from case import NODE, SECONDS_MAX, check, frozen_node, in_event_loop
from slipstream_kv._asyncio import AsyncioRuntime
from slipstream_kv._generated import admin_pb2, admin_pb2_grpc

db = slipstream_kv.AsyncClient(NODE, timeout=SECONDS_MAX)


async def begin(coroutine) -> asyncio.Task:
  """Returns a task that has run up to its first wait."""
  task = asyncio.create_task(coroutine)
  await asyncio.sleep(0)
  return task


async def cancel_at_each_step(work, after_each) -> None:
  """Runs `work` with one endpoint and with two, and cancels it ever later."""
  tasks = []  # What their errors refer to must not be left to the garbage collector.
  for client in (db, slipstream_kv.AsyncClient([NODE, NODE], timeout=SECONDS_MAX)):
    await client.get("k")
    with slipstream_kv.Client(NODE, timeout=SECONDS_MAX) as blocking:
      for step_count in range(1, 30):
        tasks.append(asyncio.create_task(work(client)))
        for _ in range(step_count):
          await asyncio.sleep(0)
          blocking.get("k")  # As in a busy loop, answers arrive between two steps.
        was_running = tasks[-1].cancel()
        await asyncio.wait(tasks[-1:])
        check.assertEqual(tasks[-1].cancelled(), was_running)
        await after_each()


def test_both_clients_have_the_same_calls_with_the_same_arguments():
  def calls_of(client):
    return {name: list(inspect.signature(call).parameters.values())[1:]
            for name, call in inspect.getmembers(client, inspect.isfunction)
            if name == "__init__" or not name.startswith("_")}

  check.assertEqual(calls_of(slipstream_kv.AsyncClient), calls_of(slipstream_kv.Client))


def test_it_serves_one_event_loop_after_another_and_keeps_no_connection_of_theirs():
  counts = []
  for expected in range(1, 6):
    check.assertEqual(asyncio.run(db.incr("n")), expected)
    gc.collect()
    counts.append(len(os.listdir("/proc/self/fd")))
  check.assertLessEqual(counts[-1], counts[0] + 1)


@in_event_loop
async def test_a_block_releases_its_lock_also_when_its_task_is_cancelled():
  has_it = asyncio.Event()

  async def hold():
    async with db.lock("job", ttl=3600):
      has_it.set()
      await asyncio.Event().wait()

  holder = asyncio.create_task(hold())
  await has_it.wait()
  holder.cancel()
  await asyncio.wait([holder])
  check.assertTrue(holder.cancelled())
  lock = await asyncio.create_task(db.lock("job", wait=0))
  await lock.release()


@in_event_loop
async def test_a_task_that_is_cancelled_at_any_step_leaves_no_lock():
  async def pass_lock(client=db):
    async with client.lock("job", ttl=3600, wait=SECONDS_MAX):
      pass

  await cancel_at_each_step(pass_lock, after_each=pass_lock)


@in_event_loop
async def test_a_task_that_is_cancelled_at_any_step_leaves_no_watch():
  async def follow(client):
    async with client.watch("k", present=True) as watch:
      await anext(watch)

  async def await_no_watch():
    deadline = time.monotonic() + SECONDS_MAX
    while (await admin.Status(admin_pb2.StatusRequest())).replication.watcher_count:
      check.assertLess(time.monotonic(), deadline, "a watch stays open")

  async with grpc.aio.insecure_channel(NODE, [("grpc.enable_http_proxy", 0)]) as channel:
    admin = admin_pb2_grpc.AdminServiceStub(channel)
    await cancel_at_each_step(follow, after_each=await_no_watch)


@in_event_loop
async def test_a_cancelled_wait_for_an_event_loses_none_and_ends_no_watch():
  async with db.watch("k") as watch:
    for number in range(20):
      waiting = await begin(watch.__anext__())
      waiting.cancel()
      await db.put("k", str(number))
      check.assertEqual(int((await anext(watch)).value), number)
  check.assertEqual([event async for event in watch], [])


@in_event_loop
async def test_calls_that_wait_can_be_cancelled_and_close_ends_the_others():
  watch = await db.watch("k")
  with frozen_node():
    with check.assertRaises(asyncio.TimeoutError):
      await asyncio.wait_for(db.get("k"), 0.05)
    read, write, load, cancelled, waiting = [await begin(call) for call in (
        db.get("k"), db.put("k", "v"), db.put_many({"k": "v"}), db.get("k"), watch.__anext__())]
    cancelled.cancel()
    await db.close()
    await asyncio.wait([read, write, load, cancelled, waiting])
  check.assertTrue(cancelled.cancelled())
  check.assertEqual([task.exception().reason for task in (read, write, load)],
                    ["CLOSED", "OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN"])
  check.assertIsInstance(waiting.exception(), StopAsyncIteration)


@in_event_loop
async def test_a_program_may_end_with_a_watch_and_a_lock():
  await db.lock("job", ttl=SECONDS_MAX)
  watch = await db.watch("k")
  await begin(watch.__anext__())


@in_event_loop
async def test_the_blocking_client_works_beside_it():
  with slipstream_kv.Client(NODE, timeout=SECONDS_MAX) as blocking:
    await db.put("k", "v")
    check.assertEqual([item.value for item in blocking.scan()], [b"v"])


@in_event_loop
async def test_a_name_is_looked_up_while_the_executor_of_the_loop_is_busy():
  loop = asyncio.get_running_loop()
  loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
  is_over = threading.Event()
  busy = loop.run_in_executor(None, is_over.wait)
  try:
    check.assertIn("127.0.0.1", await AsyncioRuntime().resolve("localhost", SECONDS_MAX))
  finally:
    is_over.set()
    await busy
