#!/usr/bin/python3
"""Holds the stores of both frameworks to the same rules, through a site that uses the store.

It needs --framework, such as --framework=django.
With --daemon=PATH, the nodes run that program in place of this tree's.
"""

import argparse
import base64
import collections
import datetime
import json
import os
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from tests import harness
from tests.harness import cluster, network, nodes
from tests.harness.cluster import kv
from tests.sessions import case_runner, cases, web
from tests.sessions.lagging_node import LaggingNode

SECONDS_MAX = nodes.SECONDS_MAX
HOUR = 3600
DAY = 24 * HOUR
YEAR = 365 * DAY
# A store with this timeout waits 5 s for a majority, and after a failure 0.75 s.
SHORT_TIMEOUT = 15
WRITES = ("Put", "Delete", "BatchWrite", "Transact", "Touch", "Pipeline")

flags = argparse.Namespace()


class Site:
  """A process with one store. Every answer must have the status 200."""

  def __init__(self, port: int):
    self.address = ("127.0.0.1", port)

  def ask(self, path: str, cookie: str, form=None) -> web.Page:
    page = web.ask(self.address, path, cookie, form)
    assert page.status == 200, page
    return page

  def login(self, user: str, cookie: str = "", **form) -> str:
    return self.ask("/login", cookie, {"user": user, **form}).cookie

  def view(self, cookie: str) -> web.Page:
    return self.ask("/account", cookie)

  def save(self, cookie: str, **form) -> web.Page:
    return self.ask("/save", cookie, form)

  def logout(self, cookie: str):
    self.ask("/logout", cookie, {})


def with_older_cookie(value: bytes, seconds: float) -> bytes:
  """Express stores the date of the cookie in the session."""
  data = json.loads(value)
  if expires := data["cookie"]["expires"]:
    moment = datetime.datetime.fromisoformat(expires) - datetime.timedelta(seconds=seconds)
    data["cookie"]["expires"] = moment.isoformat()
  return json.dumps(data).encode()


class SiteTestCase(nodes.NetworkTestCase):

  def start_program(self, python: str, node: str, at, options: dict) -> subprocess.Popen:
    """Starts whichever of two programs is in the framework's language."""
    if flags.framework == "django":
      command = [sys.executable, "-B", os.path.join(web.HERE, python)]
      variables = {"PYTHONPATH": web.PYTHON_LIBRARY}
    else:
      command = [web.NODE, os.path.join(web.HERE, node)]
      variables = web.node_variables()
    process = self.enterContext(subprocess.Popen(
        [*command, ",".join(nodes.endpoints_of(at)), json.dumps(options)], stdin=subprocess.PIPE,
        stdout=subprocess.PIPE, text=True, env=harness.environment(**variables)))
    self.addCleanup(process.kill)
    return process

  def start_site(self, *at, **options) -> Site:
    """Sessions slide: each request gives one its whole `lifetime` again."""
    options = {"timeout": SECONDS_MAX, "lifetime": DAY, "slides": True, **options}
    if self.tls_dir:
      options["tls_dir"] = self.tls_dir
    site = self.start_program("django_site.py", "express_site.js", at, options)
    return Site(int(site.stdout.readline()))

  def records(self, node) -> dict:
    """Returns the items of `node` by their kind: "saved", "deadline", "keep-alive" or "logout"."""
    request = kv.ListRequest(detail=kv.LIST_DETAIL_VALUES)
    kinds = collections.defaultdict(list)
    for page in node.kv.List(request, timeout=SECONDS_MAX):
      for item in page.items:
        kind = item.key.split(b":")[0].decode()
        kinds["saved" if kind in ("django", "session") else kind].append(item)
    return kinds

  def age(self, node, seconds: float):
    """Lets time pass for the sessions of `node`: moves all their moments so far back."""
    operations = []
    now = time.time()
    # A deadline stays older or newer than its value.
    for item in sorted(sum(self.records(node).values(), []), key=lambda item: item.version.hlc):
      value, left = item.value, item.expires_at_ms / 1000 - seconds - now
      if item.key.startswith(b"deadline:"):
        end, rest = value.split(b" ", 1)
        value = b"%d %s" % (int(end) - seconds * 1000, rest)
      elif value.startswith(b'{"cookie"'):
        value = with_older_cookie(value, seconds)
      operations.append(
          kv.Operation(kind=kv.OPERATION_KIND_DELETE, key=item.key) if left < 1 else
          kv.Operation(kind=kv.OPERATION_KIND_PUT, key=item.key, value=value,
                       ttl={"seconds": round(left)}))
    node.kv.BatchWrite(kv.BatchWriteRequest(operations=operations), timeout=SECONDS_MAX)

  def store_as_released(self, node) -> dict:
    """Puts what the library of 0.3.0 has stored, and returns the cookies by their users."""
    with open(os.path.join(web.HERE, "testdata", "released.json"), encoding="utf-8") as file:
      released = json.load(file)[flags.framework]
    for record in released["records"]:
      node.put(record["key"].encode(), base64.b64decode(record["value"]),
               ttl={"seconds": record["ttl"]})
    return released["cookies"]


class RecordsTest(SiteTestCase):
  """The library's rules on planted records, without a framework."""

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.front = LaggingNode(self.node)
    self.addCleanup(self.front.close)
    self.start_store("one")

  def start_store(self, level: str):
    # The shortest wait of a store is a twentieth of its timeout.
    options = {"prefix": case_runner.PREFIX, "timeout": 20 * SECONDS_MAX, "level": level}
    self.process = self.start_program("python_store.py", "node_store.js", [self.front], options)

  def store(self, *request):
    print(json.dumps(request), file=self.process.stdin, flush=True)
    return json.loads(self.process.stdout.readline())

  def check(self, name: str, *fields) -> list:
    """Runs a case, and returns the levels of its reads above `one`."""
    self.front.reads.clear()
    case_runner.check(self, self.node, self.store, cases.Case(name, *fields))
    return [level for level in self.front.reads if level != "one"]

  def test_the_table_of_cases(self):
    for case in cases.OF_LIBRARIES:
      with self.subTest(case.name):
        self.check(*case)

  def test_a_value_that_is_ahead_of_its_deadline_revives_no_session(self):
    self.front.lagging = {"one"}
    self.check("a majority has it", cases.ENDED, None, ("expire", 40))
    self.front.lagging = {"one", "quorum"}
    self.check("a minority has it", cases.ENDED, None, ("expire", 40))
    self.start_store("quorum")
    self.check("read at quorum", cases.ENDED, None, ("expire", 40))

  def test_each_state_in_doubt_costs_one_question(self):
    for planted, end, levels in (
        (cases.BARE, 34, ["quorum", "all"]),
        (cases.BARE, 34, ["quorum", "all"]),
        ({cases.DEADLINE: (cases.Deadline(2, 3), 20)}, 2, ["quorum"]),
        ({cases.DEADLINE: (cases.Deadline(2, 2), cases.LONG)}, 2, []),
        (cases.imported(cases.LIVE), 10, ["quorum"]),
        (cases.LIVE, 10, []),
        (cases.ETERNAL, cases.NEVER, []),
    ):
      with self.subTest(planted):
        self.assertEqual(self.check("id", planted, ("ada", end)), levels)
        self.assertEqual(self.check("id", {}, ("ada", end)), [])

  def test_without_an_answer_no_request_prolongs_a_session_that_may_have_ended(self):
    self.front.lagging, self.front.refused = {"one"}, {"quorum", "all"}
    self.assertEqual(self.check("viewed", cases.ENDED, ("ada", 22), ("expire", 40)), ["quorum"])
    self.check("saved", cases.ENDED, ("bob", 22), ("save", "bob", 40), {cases.SAVED: ("bob", 22)})
    self.front.lagging = set()
    self.assertEqual([self.store("read", name) for name in ("viewed", "saved")], [None, None])

  def test_other_sessions_in_doubt_are_kept_alive_while_voters_are_away(self):
    prolonged = ("ada", 40), ("expire", 40), {cases.KEEP_ALIVE: ("ada", 40)}
    self.front.refused = {"all"}
    self.check("confirmed by a majority", cases.BARE, *prolonged)
    self.front.refused = {"quorum", "all"}
    self.check("imported", cases.imported(cases.LIVE), *prolonged)
    self.check("kept alive before", cases.BARE | {cases.KEEP_ALIVE: ("", 5)}, *prolonged)


class OneNodeTest(SiteTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node("--admin-listen=127.0.0.1:0")

  def test_1000_page_views_of_a_session_of_a_day_write_at_most_twice(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    self.age(self.node, HOUR)
    before = web.calls_of(self.node)
    self.assertEqual({site.view(ada).user for _ in range(1000)}, {"ada"})
    calls = web.calls_of(self.node) - before
    self.assertIn(sum(calls[method] for method in WRITES), (1, 2), calls)

  def test_reading_a_session_is_one_call(self):
    # Django itself reads a session once more before it saves it.
    sites = [self.start_site(self.node, slides=False) for _ in range(2)]
    cookies = [sites[0].login("ada"), sites[0].save("", user="bob").cookie]
    sites[1].view(cookies[0])  # It connects.
    before = web.calls_of(self.node)
    self.assertEqual([sites[1].view(cookie).user for cookie in cookies], ["ada", "bob"])
    self.assertEqual(web.calls_of(self.node) - before, {"MultiGet": 2})

  def test_a_session_ends_by_the_clock(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    site.save(ada, cart="tea", lifetime=1)
    end = time.time() + 1
    harness.wait_until(lambda: time.time() > end, SECONDS_MAX, "a second has passed")
    self.assertIsNone(site.view(ada).user)

  def test_page_views_keep_a_session_alive_and_never_write_its_value(self):
    site = self.start_site(self.node)
    ada, bob = site.login("ada", cart="tea"), site.login("bob")
    for _ in range(6):
      self.age(self.node, 0.9 * DAY)
      saved = self.records(self.node)["saved"]
      self.assertEqual(site.view(ada)[1:3], ("ada", "tea"))
      self.assertEqual(self.records(self.node)["saved"], saved)
    self.assertEqual(saved, [])
    self.assertIsNone(site.view(bob).user)
    site.save(ada, cart="cake")
    self.assertEqual(site.view(ada).cart, "cake")
    self.age(self.node, 1.1 * DAY)
    self.assertIsNone(site.view(ada).user)

  def test_a_handler_may_save_a_session_that_only_page_views_have_kept_alive(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    for _ in range(2):
      self.age(self.node, 0.9 * DAY)
      site.view(ada)
    site.save(ada, cart="tea", early=1)
    self.assertEqual(site.view(ada)[1:3], ("ada", "tea"))

  def test_a_page_view_under_a_shorter_lifetime_ends_the_session_sooner_and_saves_nothing(self):
    ada = self.start_site(self.node).login("ada")
    site = self.start_site(self.node, max_age=HOUR)
    saved = self.records(self.node)["saved"]
    self.assertEqual(site.view(ada).user, "ada")
    self.assertEqual(self.records(self.node)["saved"], saved)
    self.age(self.node, 1.1 * HOUR)
    self.assertIsNone(site.view(ada).user)

  def test_a_session_ends_a_lifetime_after_its_last_page_view(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    self.age(self.node, 0.5 * DAY)
    site.view(ada)
    self.age(self.node, 1.1 * DAY)
    self.assertEqual(len(self.records(self.node)["saved"]), 1)
    self.assertIsNone(site.view(ada).user)

  def test_a_shorter_lifetime_holds_against_earlier_page_views(self):
    site = self.start_site(self.node)
    ada, bob = site.login("ada"), site.login("bob")
    self.age(self.node, HOUR)
    for cookie, change in ((ada, {"cart": "tea"}), (bob, {})):
      site.view(cookie)
      site.save(cookie, lifetime=600, **change)
    self.age(self.node, 700)
    self.assertEqual([site.view(cookie).user for cookie in (ada, bob)], [None, None])

  def test_a_session_of_the_released_library_stays_valid_and_its_logout_too(self):
    cookies = self.store_as_released(self.node)
    site = self.start_site(self.node)
    self.assertIsNone(site.view(cookies["bob"]).user)
    for _ in range(3):
      self.age(self.node, 0.9 * DAY)
      self.assertEqual(site.view(cookies["ada"])[1:3], ("ada", "tea"))
    self.age(self.node, 1.1 * DAY)
    self.assertIsNone(site.view(cookies["ada"]).user)

  def test_a_value_that_was_written_over_a_save_without_a_deadline_lasts_until_it_expires(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    self.age(self.node, 0.5 * DAY)
    saved, = self.records(self.node)["saved"]
    self.node.put(saved.key, saved.value, ttl={"seconds": DAY})
    self.age(self.node, 0.9 * DAY)
    self.assertEqual(site.view(ada).user, "ada")

  def test_a_page_view_writes_nothing_at_a_node_that_has_yet_to_copy_the_deadline(self):
    site = self.start_site(self.node)
    ada = site.login("ada")
    self.node.delete(self.records(self.node)["deadline"][0].key)
    before = self.records(self.node)
    self.assertEqual(site.view(ada).user, "ada")
    self.assertEqual(self.records(self.node), before)

  def test_a_marker_outlives_a_session_that_is_saved_max_age_later(self):
    for max_age in (60, DAY, 3 * YEAR):
      with self.subTest(max_age):
        node = self.start_node(name=f"n{max_age}")
        site = self.start_site(node, max_age=max_age, lifetime=20 * YEAR)
        site.logout(site.login("ada"))
        site.login("bob")
        records = self.records(node)
        marker_end = min(item.expires_at_ms for item in records["logout"]) / 1000
        saved, = records["saved"]
        self.assertGreater(marker_end + SECONDS_MAX, saved.expires_at_ms / 1000 + max_age)

  def test_a_max_age_beyond_what_a_node_takes_works(self):
    site = self.start_site(self.node, max_age=100 * YEAR, lifetime=20 * YEAR)
    ada = site.login("ada")
    self.age(self.node, YEAR)
    self.assertEqual(site.view(ada).user, "ada")
    site.logout(ada)
    self.assertIsNone(site.view(ada).user)

  def test_an_outage_of_all_nodes_logs_nobody_out(self):
    site = self.start_site(self.node, timeout=SHORT_TIMEOUT, engine="slipstream_kv.django")
    ada = site.login("ada")
    self.node.kill()
    self.assertEqual(web.ask(site.address, "/account", ada), (500, None, None, ada))
    self.node.start()
    self.assertEqual(site.view(ada).user, "ada")


class ClusterTest(SiteTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def test_a_page_view_undoes_no_save_that_its_node_has_yet_to_hear_of(self):
    here, there = self.start_site(self.n1), self.start_site(self.n2)
    # Their page views write nothing, an empty keep-alive, and one with a copy.
    old = here.login("old")
    self.age(self.n1, 0.9 * DAY)
    here.view(old)
    middle = here.login("middle")
    self.age(self.n1, 0.5 * DAY)
    cookies = [here.login("young"), middle, old, self.store_as_released(self.n1)["ada"]]
    self.await_agreement()
    for site in (here, there):
      site.view(cookies[-1])  # It is in doubt, and the question would wait during the cut.
    self.cut_off(self.n1)
    for cookie in cookies:
      here.save(cookie, cart="cake")
      self.assertNotEqual(there.view(cookie).cart, "cake")
    self.heal()
    self.await_agreement()
    self.assertEqual(sorted(bool(item.value) for item in self.records(self.n1)["keep-alive"]),
                     [False, True])
    self.assertEqual([there.view(cookie).cart for cookie in cookies], ["cake"] * 4)

  def test_a_shorter_lifetime_holds_for_a_save_that_its_node_has_yet_to_hear_of(self):
    here = self.start_site(self.n1, lifetime=7 * DAY)
    there = self.start_site(self.n2, max_age=HOUR)
    ada = here.login("ada")
    self.age(self.n1, 6 * DAY)
    self.await_agreement()
    self.cut_off(self.n1)
    here.save(ada, cart="cake")
    self.assertEqual(there.view(ada).user, "ada")
    self.heal()
    self.await_agreement()
    self.assertEqual(there.view(ada).cart, "cake")
    self.age(self.n1, 9 * DAY)  # The first value would have expired, and the second has not.
    self.assertEqual(len(self.records(self.n1)["saved"]), 1)
    self.assertIsNone(here.view(ada).user)

  def test_a_login_and_a_logout_outlast_their_node(self):
    here, there = self.start_site(self.n1), self.start_site(self.n3)
    bob = here.login("bob")
    self.await_agreement()
    for node in (self.n2, self.n3):
      self.freeze(node)
    with ThreadPoolExecutor() as pool:
      login, logout = pool.submit(here.login, "ada"), pool.submit(here.logout, bob)
      harness.wait_until(lambda: self.records(self.n1)["logout"], SECONDS_MAX, "n1 has written")
      self.assertRaises(TimeoutError, logout.result, 1)
      self.assertFalse(login.done())
      self.thaw(self.n2)
      ada, _ = login.result(), logout.result()
    self.n1.kill()
    self.thaw(self.n3)
    self.assertEqual(there.view(ada).user, "ada")
    self.assertIsNone(self.start_site(self.n2).view(bob).user)

  def test_a_node_that_lacks_a_login_asks_a_majority(self):
    here, there = self.start_site(self.n2), self.start_site(self.n1, self.n3)
    self.cut_off(self.n1)
    cookies = [here.login("ada"), here.login("bob", here.save("", cart="tea").cookie)]
    self.assertEqual([there.view(cookie).user for cookie in cookies], ["ada", "bob"])

  def test_a_node_with_a_new_disk_logs_nobody_out(self):
    site = self.start_site(*self.nodes)
    cookies = [site.login(f"user{number}") for number in range(5)]
    self.await_agreement()
    self.n1.kill()
    shutil.rmtree(self.n1.directory)
    self.cut_off(self.n1)  # So it stays empty.
    self.n1.start()
    site = self.start_site(*self.nodes)
    self.assertEqual([site.view(cookie).user for cookie in cookies],
                     [f"user{number}" for number in range(5)])

  def test_without_a_majority_only_the_first_login_waits_long(self):
    site = self.start_site(*self.nodes, timeout=SHORT_TIMEOUT)
    ada = site.login("ada")
    self.await_agreement()
    self.n1.kill()
    self.n2.kill()
    self.assertEqual([site.view(cookie).user for cookie in (ada, site.login("bob"))],
                     ["ada", "bob"])

    def seconds_of_login():
      begin = time.monotonic()
      site.login("eve")
      return time.monotonic() - begin

    # One quick login shows it: a busy machine may hold up any of them.
    harness.wait_until(lambda: seconds_of_login() < SHORT_TIMEOUT / 4, SECONDS_MAX,
                       "a login without the long wait")

  def test_at_quorum_each_request_sees_the_last_save_and_the_logout(self):
    here = self.start_site(self.n2, level="quorum")
    there = self.start_site(self.n1, self.n3, level="quorum")
    ada = here.login("ada")
    self.await_agreement()
    self.cut_off(self.n1)
    here.save(ada, cart="tea")
    self.assertEqual(there.view(ada).cart, "tea")
    here.logout(ada)
    self.assertIsNone(there.view(ada).user)

  def test_a_logout_wins_over_later_page_views_and_saves_at_a_site_that_was_cut_off(self):
    here = self.start_site(self.n1, timeout=SHORT_TIMEOUT)
    there = self.start_site(self.n2, self.n3)
    viewed, saved, bob = (here.login(user) for user in ("ada", "grace", "bob"))
    self.age(self.n1, HOUR)
    self.await_agreement()
    self.cut_off(self.n1)
    for cookie in (viewed, saved):
      here.logout(cookie)
    eve = here.login("eve")
    self.assertEqual(there.view(viewed).user, "ada")
    self.assertEqual(there.save(saved, cart="tea").user, "grace")
    self.heal()
    self.await_agreement()
    for site in (here, there):
      self.assertEqual([site.view(cookie).user for cookie in (viewed, saved, bob, eve)],
                       [None, None, "bob", "eve"])

  def test_none_of_50_sessions_is_alive_after_its_logout_raced_other_requests_and_kills(self):
    sites = [self.start_site(*self.nodes[i:], *self.nodes[:i]) for i in range(3)]
    ended = [sites[0].login("ended") for _ in range(50)]
    kept = [sites[0].login("kept") for _ in range(5)]
    self.age(self.n1, HOUR)
    self.await_agreement()
    with ThreadPoolExecutor(3) as pool:
      for number, cookie in enumerate(ended):
        here, there, yonder = (sites[(number + i) % 3] for i in range(3))
        requests = [pool.submit(here.logout, cookie),
                    pool.submit(web.ask, there.address, "/account", cookie),
                    pool.submit(web.ask, yonder.address, "/save", cookie, {"cart": "late"})]
        victim = self.nodes[number // 10 % 3]
        if number % 10 == 3:
          victim.kill()
        for request in requests:
          request.result()
        if number % 10 == 9:
          self.restart(victim)
    self.await_agreement()
    for node in self.nodes:
      site = self.start_site(node)
      self.assertEqual([site.view(cookie).user for cookie in ended + kept],
                       [None] * 50 + ["kept"] * 5)


def main():
  parser = argparse.ArgumentParser(add_help=False)
  parser.add_argument("--framework", choices=("django", "express"), required=True)
  parser.add_argument("--daemon", default=harness.SLIPSTREAMD)
  network.become_router()
  vars(flags).update(vars(cluster.take_flags(parser)))
  SiteTestCase.program = flags.daemon
  nodes.main()


if __name__ == "__main__":
  main()
