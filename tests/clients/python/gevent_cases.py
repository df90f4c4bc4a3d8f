"""Under gevent every call works, and none holds up another greenlet."""

import gevent
import gevent.monkey

import slipstream_kv
from case import NODE, SECONDS_MAX, check, frozen_node, in_child

# A server that loads the application first makes the client before it patches the library.
# With two endpoints, its calls run as jobs.
db = slipstream_kv.Client([NODE, NODE], timeout=SECONDS_MAX)


def use_each_kind_of_call():
  with db.lock("job", ttl=SECONDS_MAX), db.watch("k") as watch:
    waiting = gevent.spawn(next, watch)
    gevent.idle()
    check.assertEqual(db.put_many({"k": "v"}), 1)
    check.assertEqual(waiting.get().value, b"v")
  check.assertEqual([item.value for item in db.scan("k")], [b"v"])
  check.assertEqual(db.delete_prefix("k"), 1)
  check.assertIsNone(db.get("k"))


def test_each_kind_of_call_works_and_the_program_ends():
  gevent.monkey.patch_all()
  use_each_kind_of_call()


def test_a_worker_that_patches_after_its_fork_works():
  db.get("k")

  def worker():
    gevent.monkey.patch_all()
    use_each_kind_of_call()

  in_child(worker)


def test_a_program_that_has_patched_can_fork():
  gevent.monkey.patch_all()
  use_each_kind_of_call()
  in_child(use_each_kind_of_call, fork=gevent.fork)
  use_each_kind_of_call()


def test_calls_that_wait_leave_gevents_threads_to_others_and_can_be_killed():
  gevent.monkey.patch_all()
  pool = gevent.get_hub().threadpool
  count = 2 * pool.maxsize
  clients = [slipstream_kv.Client(NODE, timeout=SECONDS_MAX) for _ in range(count)]
  watches = [client.watch("k") for client in clients]
  db.get("k")
  with frozen_node():
    calls = [gevent.spawn(db.get, "k") for _ in range(count)]
    gevent.idle()
    check.assertEqual(pool.apply(int, ("1",)), 1)
    check.assertFalse(any(call.ready() for call in calls))
    calls.pop().kill()
  check.assertEqual([call.get() for call in calls], [None] * len(calls))
  db.put("k", "v")
  check.assertEqual([next(watch).value for watch in watches], [b"v"] * count)
