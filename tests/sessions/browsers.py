"""Simulated browsers, which log in, save, read and log out at two sites, and note what is wrong.

A site may show a save or a logout late. So a browser saves again only when both sites have shown
its last save, and `check` looks at all of them once the nodes agree: no save hides a lost one.
"""

import collections
import contextlib
import http.client
import itertools
import math
import queue
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import List, Optional, Sequence

from tests.harness import nodes
from tests.sessions import web
from tests.sessions.web import Address, Page

# So many browsers act at a time, each with up to three requests.
ACTIVE_COUNT = 12
# A counter adds from so many tabs at once, each time that the browsers have acted so often.
TAB_COUNT, ACTIONS_PER_ADDITION = 2, 10
# A user who sees an error waits so long. Otherwise the machine's speed would decide how many
# requests fail until a balancer notices.
RETRY_SECONDS = 1

LOGGED_OUT = "logged out without asking"
SAVE_UNDONE = "save undone"
LOGOUT_UNDONE = "logout undone"
FAILED = "request failed"


class Browser:
  """One user of one application, which has an address at each site. Not thread-safe."""

  def __init__(self, user: str, addresses: Sequence[Address], crowd: "Crowd"):
    self._user = user
    self._addresses = addresses
    self._crowd = crowd
    self._random = random.Random(user)
    self._carts = map(str, itertools.count())
    self._cookie = ""
    self._cart = None
    self._is_cart_shown = False
    # The sites that the load balancer sends this session to.
    self._sites = list(addresses)
    self._ended_cookies = []

  def act(self):
    self._random.shuffle(self._sites)
    if not self._cookie:
      self._log_in()
    elif not self._is_cart_shown:
      self._is_cart_shown = self._sees_cart()
    elif self._random.random() < self._crowd.logout_chance:
      self._log_out()
    else:
      self._save()

  def check(self):
    """Notes what any site shows wrongly, although all nodes agree."""
    self._sites = list(self._addresses)
    if self._cookie and not self._sees_cart() and self._cookie:
      self._crowd.note(SAVE_UNDONE, f"{self._user} lacks the cart {self._cart}")
      self._cookie = ""
    self._is_cart_shown = True
    while self._ended_cookies:
      cookie = self._ended_cookies.pop()
      if any(page.user for page in self._crowd.ask(self._reads(), cookie)):
        self._crowd.note(LOGOUT_UNDONE, self._user)

  def _log_in(self):
    self._sites = self._random.sample(self._addresses, 1 if self._crowd.is_split else 2)
    page, = self._crowd.ask([(self._sites[0], "/login", {"user": self._user})], "")
    self._cookie, self._cart = page.cookie if page.status == 200 else "", None
    self._crowd.count("logins")
    if self._cookie:
      self._is_cart_shown = self._sees_cart()

  def _save(self):
    self._cart, self._is_cart_shown = next(self._carts), False
    saved, *_ = self._visit([(self._sites[0], "/cart", {"cart": self._cart}), *self._reads()])
    self._crowd.count("saves")
    if saved.status != 200:  # Nobody knows what the cart holds.
      self._cookie = ""

  def _log_out(self):
    requests = [(self._sites[0], "/logout", {}), (self._sites[-1], "/account", None)]
    if self._crowd.saves_beside_logout or (self._crowd.is_link_down and len(self._sites) > 1):
      requests.insert(1, (self._sites[-1], "/cart", {"cart": "late"}))
      self._crowd.count("late saves")
    # Django answers 400 to a request whose session ends before it does.
    page, *_ = self._crowd.ask(requests, self._cookie, side_statuses=(200, 400))
    self._crowd.count("logouts")
    if page.status == 200:
      self._ended_cookies.append(self._cookie)
    self._cookie = ""

  def _sees_cart(self) -> bool:
    return all([page.status == 200 and page.cart == self._cart
                for page in self._visit(self._reads())])

  def _reads(self) -> list:
    return [(site, "/account", None) for site in self._sites]

  def _visit(self, requests: list) -> List[Page]:
    pages = self._crowd.ask(requests, self._cookie)
    for (site, path, _), page in zip(requests, pages):
      if self._cookie and page.status == 200 and (page.user != self._user or not page.cookie):
        self._crowd.note(LOGGED_OUT, f"{self._user} at {site}{path}: {page}")
        self._cookie = ""
    return pages


class Counter:
  """One user, who adds to a cart from several tabs at once. Thread-safe.

  Each answer shows the new count. So a count that is shown twice tells of a lost save.
  """

  def __init__(self, address: Address, crowd: "Crowd"):
    self._address = address
    self._crowd = crowd
    self._cookie = crowd.ask([(address, "/login", {"user": "counter"})], "")[0].cookie
    self._mutex = threading.Lock()
    self._shown = set()

  def add(self):
    page, = self._crowd.ask([(self._address, "/add", {})], self._cookie)
    if page.status != 200:
      return
    self._crowd.count("additions")
    with self._mutex:
      if not page.user:
        self._crowd.note(LOGGED_OUT, f"the counter at {self._address}")
      elif page.cart in self._shown:
        self._crowd.note(SAVE_UNDONE, f"{self._address} has counted {page.cart} twice")
      self._shown.add(page.cart)


class Crowd:
  """Browsers that share some threads, and what they have seen. Thread-safe."""

  def __init__(self, applications: Sequence[Sequence[Address]], browser_count: int):
    # While it is set, a new session stays at the site of its login, as the other cannot know it.
    self.is_split = False
    # If this is off, a save comes beside a logout only at a site that cannot hear of it.
    self.saves_beside_logout = True
    self.is_link_down = False
    self.logout_chance = 0.25
    self.phase = ""
    self.counts = collections.Counter()
    self.faults = collections.defaultdict(list)
    self._excused_until = -math.inf
    self._mutex = threading.Condition()
    self._requests = ThreadPoolExecutor(3 * ACTIVE_COUNT + TAB_COUNT * len(applications[0]))
    self._browsers = [Browser(f"user{number}", applications[number % len(applications)], self)
                      for number in range(browser_count)]

  @contextlib.contextmanager
  def browsing(self):
    """Lets the browsers act, one after the other, until the block ends."""
    idle = queue.Queue()
    for browser in self._browsers:
      idle.put(browser)
    is_over = threading.Event()

    def run():
      while not is_over.is_set():
        browser = idle.get()
        browser.act()
        idle.put(browser)
        self.count("actions")

    with ThreadPoolExecutor(ACTIVE_COUNT) as pool:
      runs = [pool.submit(run) for _ in range(ACTIVE_COUNT)]
      try:
        yield
      finally:
        is_over.set()
        for each in runs:
          each.result()

  @contextlib.contextmanager
  def counting(self, addresses: Sequence[Address]):
    """Lets a `Counter` add at each address, while browsers act within the block."""
    tabs = [Counter(address, self) for address in addresses] * TAB_COUNT
    is_over = threading.Event()

    def run(counter: Counter):
      while not is_over.is_set():
        with self._mutex:
          goal = (self.counts["actions"] // ACTIONS_PER_ADDITION + 1) * ACTIONS_PER_ADDITION
          self._mutex.wait_for(lambda: self.counts["actions"] >= goal or is_over.is_set())
        counter.add()

    with ThreadPoolExecutor(len(tabs)) as pool:
      runs = pool.map(run, tabs)
      try:
        yield
      finally:
        with self._mutex:
          is_over.set()
          self._mutex.notify_all()
        list(runs)

  @contextlib.contextmanager
  def excusing_failures(self):
    """A request that overlaps this block may fail. It is only counted."""
    self._excused_until = math.inf
    yield
    self._excused_until = time.monotonic()

  def await_actions(self, count: int):
    """Returns when the browsers have acted `count` more times."""
    with self._mutex:
      for goal in range(self.counts["actions"] + 1, self.counts["actions"] + count + 1):
        if not self._mutex.wait_for(lambda: self.counts["actions"] >= goal,
                                    4 * nodes.SECONDS_MAX):
          raise AssertionError("the browsers stand still")

  def check(self):
    """Call it when no browser acts, and all nodes agree."""
    with ThreadPoolExecutor(ACTIVE_COUNT) as pool:
      list(pool.map(Browser.check, self._browsers))

  def ask(self, requests: list, cookie: str, side_statuses: tuple = (200,)) -> List[Page]:
    """Sends requests at once. All but the first may answer with any of `side_statuses`."""
    answers = [self._requests.submit(self._ask_one, *request, cookie,
                                     side_statuses if index else (200,))
               for index, request in enumerate(requests)]
    return [answer.result() for answer in answers]

  def count(self, what: str):
    with self._mutex:
      self.counts[what] += 1
      self._mutex.notify_all()

  def note(self, fault: str, detail: str):
    with self._mutex:
      self.faults[fault].append(f"{self.phase}: {detail}")

  def _ask_one(self, site: Address, path: str, form: Optional[dict], cookie: str,
               statuses: tuple) -> Page:
    self.count("requests")
    begin, cause = time.monotonic(), ""
    try:
      page = web.ask(site, path, cookie, form)
    except (OSError, http.client.HTTPException) as error:
      page, cause = Page(0, None, None, cookie), repr(error)
    if page.status not in statuses and begin < self._excused_until:
      self.count("excused failures")
      time.sleep(RETRY_SECONDS)
    elif page.status not in statuses:
      self.note(FAILED, f"{site}{path}: {cause or page}")
    return page
