"""After a fork a call works, or fails at once with the cause. The parent goes on as before."""

import asyncio
import ctypes
import multiprocessing
import os
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

import slipstream_kv
from case import NODE, SECONDS_MAX, check, frozen_node, in_child, in_event_loop

# To resolve a name takes a thread. With two endpoints, calls take threads of the library too.
NAME = NODE.replace("127.0.0.1", "localhost")
db = slipstream_kv.Client([NAME] * 2, timeout=SECONDS_MAX)


def use_each_kind_of_call():
  key = f"of{os.getpid()}"
  with db.lock(f"lock/{key}", ttl=SECONDS_MAX), db.watch(key) as watch:
    db.put_many({key: "v"})
    check.assertEqual(next(watch).value, b"v")
  check.assertEqual([item.value for item in db.scan(key, end=key + "\0")], [b"v"])


def count(_):
  return db.incr("n")


def call_unless_forked():
  """Whether a call can work depends on the build of gRPC."""
  try:
    db.get("k")
    # gRPC resolves this name itself, so a child that lacks its threads would hang.
    slipstream_kv.Client(f"dns:///{NAME}", timeout=SECONDS_MAX).get("k")
  except slipstream_kv.Error as error:
    check.assertEqual(error.reason, "FORKED")


def socket_names():
  with os.scandir("/proc/self/fd") as descriptors:
    return {name for name in map(os.readlink, descriptors) if name.startswith("socket:")}


def thread_names() -> list[str]:
  names = []
  for task in os.listdir("/proc/self/task"):
    with open(f"/proc/self/task/{task}/comm") as name:
      names.append(name.read().strip())
  return names


def test_a_client_that_was_used_serves_child_grandchild_and_parent():
  use_each_kind_of_call()

  def child():
    use_each_kind_of_call()
    in_child(use_each_kind_of_call)

  in_child(child)
  use_each_kind_of_call()


def test_workers_count_side_by_side_after_a_client_was_used_and_closed():
  with slipstream_kv.Client(NODE, timeout=SECONDS_MAX) as first:
    first.get("n")
  del first
  with multiprocessing.get_context("fork").Pool(4) as pool:
    check.assertCountEqual(pool.map(count, range(200), chunksize=5), range(1, 201))


def test_the_threads_of_the_parent_lose_no_increment_event_or_lock():
  is_over = threading.Event()

  def count_until_the_end():
    made = 0
    while not is_over.is_set():
      made += 1
      check.assertEqual(db.incr("n"), made)

  with (ThreadPoolExecutor(2) as pool, db.lock("job", ttl=SECONDS_MAX),
        db.watch("last") as watch):
    counting, waiting = pool.submit(count_until_the_end), pool.submit(next, watch)
    try:
      for _ in range(3):
        child = multiprocessing.get_context("fork").Process(target=use_each_kind_of_call)
        child.start()
        child.join()
        check.assertEqual(child.exitcode, 0)
    finally:
      is_over.set()
    counting.result()
    db.put("last", "v")
    check.assertEqual(waiting.result().value, b"v")


def test_grpc_has_no_thread_at_a_fork_that_its_handlers_would_not_join():
  """Such a thread ends during the fork, and leaves one child in thousands a lock that is held."""

  def child():
    # The handlers start in the child what they have stopped in the parent.
    while (names := thread_names()).count(own_name) > 1:
      os.sched_yield()  # A new thread takes its name only when it first runs.
    check.assertFalse({"event_engine", "timer_manager"}.intersection(names), names)

  own_name, = thread_names()
  for _ in range(2):
    with db.lock("job", ttl=SECONDS_MAX), db.watch("last"):
      use_each_kind_of_call()
      process = multiprocessing.get_context("fork").Process(target=child)
      process.start()
      process.join()
      check.assertEqual(process.exitcode, 0)


def test_a_child_is_told_at_once_if_no_new_thread_can_enter_grpc():
  db.get("k")
  process = slipstream_kv._fork._process()
  if process.grpc_queue is None:
    return  # A recent gRPC has stopped before the fork.

  class QueueBehindHeldLock:
    shutdown = threading.Event().wait

  def child():
    for _ in range(2):
      check.assertRaisesRegex(slipstream_kv.Error, "FORKED", db.get, "k")

  process.grpc_queue = QueueBehindHeldLock
  in_child(child)
  use_each_kind_of_call()


def test_a_lock_outlasts_a_row_of_forks_that_is_longer_than_its_ttl():
  with db.lock("job", ttl=6) as lock:
    end = time.monotonic() + 8
    while time.monotonic() < end:
      if (child := os.fork()) == 0:
        os._exit(0)
      os.waitpid(child, 0)
    check.assertFalse(lock.lost.is_set())


def test_a_watch_goes_on_in_both_processes():
  watch = db.watch("k")

  def child():
    db.put("k", "v")
    check.assertEqual(next(watch).value, b"v")

  in_child(child)
  check.assertEqual(next(watch).value, b"v")


def test_a_lock_stays_with_the_parent():
  lock = db.lock("job", ttl=SECONDS_MAX)

  def child():
    check.assertTrue(lock.lost.is_set())
    check.assertFalse(lock.held)
    check.assertRaisesRegex(slipstream_kv.LockLost, "forked", lock.release)

  in_child(child)
  check.assertRaises(slipstream_kv.LockHeld, db.lock, "job", wait=0)
  lock.release()


def test_a_fork_does_not_wait_for_a_frozen_node_and_the_read_goes_on():
  db.put("k", "v")
  with ThreadPoolExecutor(1) as pool:
    with frozen_node():
      reading = pool.submit(db.get, "k")
      check.assertRaises(slipstream_kv.Unavailable, db.get, "k", timeout=0.2)
      child = multiprocessing.get_context("fork").Process(target=use_each_kind_of_call)
      child.start()
    check.assertEqual(reading.result().value, b"v")
  child.join()
  check.assertEqual(child.exitcode, 0)


def test_to_run_a_program_leaves_the_connection_open():
  db.get("k")
  before = socket_names()
  subprocess.run(["true"], preexec_fn=os.setsid, check=True)
  check.assertEqual(socket_names(), before)


def test_a_child_is_told_at_once_if_other_code_was_using_grpc():
  responses = grpc.insecure_channel(NODE).unary_stream("/slipstream.v1.KvService/Watch")(
      b"\x0a\x01k")  # A WatchRequest for the key "k".
  next(responses)

  def child():
    begin = time.monotonic()
    call_unless_forked()
    check.assertLess(time.monotonic() - begin, SECONDS_MAX / 2)
    os._exit(0)  # The destructors of the other code's call are not the library's concern.

  in_child(child)
  use_each_kind_of_call()


def test_a_fork_that_python_is_not_told_of_does_not_hang():
  db.get("k")
  in_child(call_unless_forked, fork=ctypes.PyDLL(None).fork)
  use_each_kind_of_call()


def test_an_async_client_that_was_used_serves_child_and_parent():
  async_db = slipstream_kv.AsyncClient(NODE, timeout=SECONDS_MAX)

  async def count_to(expected):
    async with async_db.watch("n") as watch, async_db.lock("job", ttl=SECONDS_MAX):
      check.assertIsNone(await async_db.get("absent"))
      check.assertEqual(await async_db.incr("n"), expected)
      check.assertEqual(int((await anext(watch)).value), expected)

  asyncio.run(count_to(1))
  in_child(lambda: asyncio.run(count_to(2)))
  asyncio.run(count_to(3))


@in_event_loop
async def test_a_child_is_told_if_an_event_loop_had_a_watch():
  def child():
    check.assertRaisesRegex(slipstream_kv.Error, "FORKED", db.get, "k")

  async with slipstream_kv.AsyncClient(NODE, timeout=SECONDS_MAX) as async_db:
    watch = await async_db.watch("k")
    process = multiprocessing.get_context("fork").Process(target=child)
    process.start()
    process.join()
    check.assertEqual(process.exitcode, 0)
    await async_db.put("k", "v")
    check.assertEqual((await anext(watch)).value, b"v")


def test_forks_do_not_hang_when_grpc_would_try_a_refused_connection_again():
  with socket.socket() as deaf:
    deaf.bind(("127.0.0.1", 0))
    refused = slipstream_kv.Client(f"127.0.0.1:{deaf.getsockname()[1]}", timeout=0.5)
    check.assertRaises(slipstream_kv.Unavailable, refused.get, "k")
  # gRPC's timers for that are due within this time, and one of the forks would meet each.
  end = time.monotonic() + 1.5
  while time.monotonic() < end:
    if (child := os.fork()) == 0:
      os._exit(0)
    check.assertEqual(os.waitpid(child, 0)[1], 0)
