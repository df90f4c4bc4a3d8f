#!/usr/bin/python3
"""The shops of examples/ serve browsers at two sites, while nodes and the link fail.

All is judged by what the browsers see: browsers.py.
"""

import contextlib
import csv
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

from tests import harness
from tests.harness import cluster, network, nodes
from tests.sessions import browsers, web

# The nodes catch up while the browsers take most of the machine.
cluster.SECONDS_MAX *= 5

ROUND_TRIP_SECONDS = 0.04
BROWSER_COUNT = 200
# So many other keys make a new disk fill for a while.
KEY_COUNT = 10_000
# Each has a host. The node b3 begins as a spare, and the shops run on a_web and b_web.
SITES = (["a1", "a2", "a_web"], ["b1", "b2", "b3", "b_web"])
FOUNDERS = ("a1", "a2", "b1", "b2")
# Nothing else listens on those hosts.
SHOP_PORTS = (3000, 8000)
LOCKING_SHOP_PORT = 8001
STATISTICS_PORT = 8002


class TwoSites:
  """The course of the test. A subclass brings the shops, and what they need of the nodes."""

  def flags_of(self, name: str) -> tuple:
    return ()

  def setUp(self):
    super().setUp()
    names = [*SITES[0], *SITES[1]]
    self.network = network.Network(len(names))
    self.addCleanup(self.network.close)
    self.hosts = dict(zip(names, self.network.hosts))
    self.link = network.both_ways(*([names.index(name) for name in site] for site in SITES))
    self.network.delay_packets(self.link, ROUND_TRIP_SECONDS / 2)

    self.cert("init")
    self.admit_shops()
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.nodes = [self.start_member(name) for name in FOUNDERS]
    cluster.wait_for_votes(self.nodes)
    pairs = "".join(f"other/{number}\tvalue\n" for number in range(KEY_COUNT))
    self.assertEqual(harness.run(self.nodes[0].slipctl_command("import"), pairs.encode()).code, 0)

    shutil.copy(os.path.join(self.shops, "express_shop.mjs"), self.directory)
    os.symlink(web.node_variables()["NODE_PATH"], self.path("node_modules"))
    self.start_shops(*SITES)
    self.start_shops(*reversed(SITES))
    applications = [[(self.hosts[site[-1]].address, port) for site in SITES]
                    for port in SHOP_PORTS]
    harness.wait_until(lambda: all(map(is_listening, sum(applications, []))),
                       harness.VOTE_SECONDS_MAX, "the shops listen")
    self.crowd = browsers.Crowd(applications, BROWSER_COUNT)

  def start_member(self, name: str) -> cluster.SecureNode:
    host, tls_dir = self.hosts[name], self.path(f"{name}.tls")
    self.cert("node", name, f"--host={host.address}", f"--out={tls_dir}")
    node = cluster.SecureNode(self.path(name), self.path("admin"), name=name, listen=host.endpoint,
                              peers=",".join(self.hosts[peer].endpoint for peer in FOUNDERS),
                              flags=(f"--tls-dir={tls_dir}", *self.flags_of(name)))
    node.program = (*host.prefix, self.program)
    self.addCleanup(node.discard)
    return node.start()

  def start_programs(self, host: str, commands: list, **variables: str):
    for command in commands:
      program = subprocess.Popen(
          [*self.hosts[host].prefix, *command], cwd=self.directory, start_new_session=True,
          env=harness.environment(SECRET="of a test", PORT=str(SHOP_PORTS[0]), **variables))
      self.addCleanup(program.wait)
      self.addCleanup(os.killpg, program.pid, signal.SIGKILL)

  def losing(self, node: cluster.Node):
    return contextlib.nullcontext()

  def stop(self, node: cluster.Node):
    with self.losing(node):
      self.assertEqual(node.stop(), 0)

  @contextlib.contextmanager
  def browsing_while(self, phase: str):
    """Browsers act before, during and after the block, and then check what they have done."""
    self.crowd.phase, begin = phase, time.monotonic()
    with self.crowd.browsing():
      self.crowd.await_actions(BROWSER_COUNT // 4)
      yield
      self.crowd.await_actions(BROWSER_COUNT // 4)
    self.await_agreement()
    self.crowd.check()
    faults = {fault: (len(details), details[-1]) for fault, details in self.crowd.faults.items()}
    print(f"{phase}: {time.monotonic() - begin:.0f} s; so far {dict(self.crowd.counts)} {faults}",
          flush=True)

  def test_browsers_notice_nothing(self):
    self.browse_through_failures()
    examples = {fault: details[:5] for fault, details in self.crowd.faults.items()}
    self.assertFalse(examples)
    self.assertLess(self.crowd.counts["excused failures"], self.crowd.counts["requests"] / 50)
    self.assertGreater(self.crowd.counts["late saves"], 0)
    for what in ("logins", "saves", "logouts"):
      self.assertGreater(self.crowd.counts[what], BROWSER_COUNT // 4, what)

  def browse_through_failures(self):
    a1, _, b1, _ = self.nodes
    self.assertGreaterEqual(self.seconds_of_a_far_write(), ROUND_TRIP_SECONDS)

    with self.browsing_while("all is well"):
      self.crowd.await_actions(3 * BROWSER_COUNT // 2)

    with self.browsing_while("the nodes restart in turn"):
      for node in self.nodes:
        self.stop(node)
        self.crowd.await_actions(BROWSER_COUNT // 4)
        self.restart(node)

    # No member votes while they enter a new epoch. Only a login in that moment would notice.
    usual_chance, self.crowd.logout_chance = self.crowd.logout_chance, 0.9
    with self.browsing_while("a disk is replaced"):
      self.stop(a1)
      shutil.rmtree(a1.directory)
      self.restart(a1)

    with self.browsing_while("a member is exchanged"):
      b3 = self.start_member("b3")
      replace = ("member", "replace", "b1", b3.endpoint, "--yes", f"--timeout={nodes.SECONDS_MAX}s")
      with self.losing(b1):
        # On a busy machine the new node may answer too late for the first command.
        harness.wait_until_none(lambda: (done := a1.slipctl(*replace)).code and done,
                                cluster.SECONDS_MAX)
        self.crowd.await_actions(BROWSER_COUNT // 4)
        self.assertEqual(b1.stop(), 0)
      self.nodes[self.nodes.index(b1)] = b3

    self.crowd.logout_chance = usual_chance
    self.crowd.is_split = True
    with self.browsing_while("the sites are cut apart and healed"):
      self.network.drop_packets(self.link)
      self.crowd.is_link_down = True
      for node in self.nodes:
        cluster.wait_for_outcome("LEVEL_UNREACHABLE", node.multi_get, [b"k"], seconds=2,
                                 level="LEVEL_QUORUM")
      self.crowd.await_actions(3 * BROWSER_COUNT // 4)
      self.crowd.is_link_down = False
      self.crowd.await_actions(BROWSER_COUNT // 4)
      self.network.heal()
      cluster.wait_for_votes(self.nodes)

  def seconds_of_a_far_write(self) -> float:
    """Returns the least of some, so that a busy machine does not stand in for the distance."""

    def measure():
      begin = time.monotonic()
      self.nodes[0].put(b"far", level="LEVEL_ALL")
      return time.monotonic() - begin

    return min(measure() for _ in range(5))


class OwnStoresTest(TwoSites, nodes.NetworkTestCase):

  shops = os.path.join(web.ROOT, "examples", "sessions")

  def admit_shops(self):
    grants = [f"--write={part}{prefix}" for prefix in ("session:", "django:")
              for part in ("", "deadline:", "keep-alive:", "logout:")]
    self.cert("client", "app", *grants, f"--out={self.path('app')}")

  def start_shops(self, near: list, far: list):
    endpoints = ",".join(self.hosts[name].endpoint for name in near[:-1] + far[:-1])
    gunicorn = [sys.executable, "-m", "gunicorn", "--preload", "--workers=2", "--threads=8",
                f"--bind=0.0.0.0:{SHOP_PORTS[1]}", f"--worker-tmp-dir={self.directory}",
                f"--config={web.HERE}/gunicorn_config.py", "--timeout=0", "--log-level=warning",
                "django_shop"]
    self.start_programs(near[-1], [[web.NODE, "express_shop.mjs"], gunicorn], NODES=endpoints,
                        TIMEOUT=str(nodes.SECONDS_MAX), PYTHONDONTWRITEBYTECODE="1",
                        PYTHONPATH=f"{self.shops}:{web.PYTHON_LIBRARY}")


class RedisPortTest(TwoSites, nodes.NetworkTestCase):

  shops = os.path.join(web.ROOT, "examples", "redis")

  def setUp(self):
    super().setUp()
    # As on Redis, a save that follows a delete at the same node makes a new session.
    self.crowd.saves_beside_logout = False

  def admit_shops(self):
    users = self.path("users")
    added = harness.slipctl("user", "add", "web", "--write=redis/0/", "--scripts",
                            f"--users-file={users}")
    self.password = added.text.strip()
    flags = pathlib.Path(self.shops, "README.md").read_text().split("```")[1].removeprefix("sh")
    self.node_flags = ("--redis-listen=0.0.0.0:6379", f"--redis-users={users}", *shlex.split(flags))
    shutil.copy(self.path("ca/ca.crt"), self.directory)

  def flags_of(self, name: str) -> tuple:
    return tuple(flag.replace("=site-a", f"=site-{name[0]}") for flag in self.node_flags)

  def start_shops(self, near: list, _):
    statistics = pathlib.Path(self.path(f"{near[-1]}.cfg"))
    statistics.write_text(f"global\n  stats socket ipv4@0.0.0.0:{STATISTICS_PORT} level user\n")
    balancer = ["/usr/sbin/haproxy", "-f", f"{self.shops}/haproxy.cfg", "-f", statistics]
    php = ["/usr/bin/php", "-q", "-d", "openssl.cafile=ca.crt", "-d", "error_log=/dev/stderr"]
    shop = [*php, "-S", f"0.0.0.0:{SHOP_PORTS[1]}", f"{self.shops}/shop.php"]
    # A lock holds at one site. So it is not for the browsers, which use both at once.
    locking_shop = ["env", f"PHP_INI_SCAN_DIR=:{self.shops}", *php, "-S",
                    f"0.0.0.0:{LOCKING_SHOP_PORT}", f"{self.shops}/shop.php"]
    self.start_programs(near[-1], [balancer, shop, locking_shop, [web.NODE, "express_shop.mjs"]],
                        **{f"NODE{number}": self.hosts[name].address
                           for number, name in enumerate(near[:-1], 1)},
                        REDIS_PASSWORD=self.password, NODE_EXTRA_CA_CERTS="ca.crt",
                        PHP_CLI_SERVER_WORKERS="8")

  def browse_through_failures(self):
    shops = [(self.hosts[site[-1]].address, LOCKING_SHOP_PORT) for site in SITES]
    harness.wait_until(lambda: all(map(is_listening, shops)), nodes.SECONDS_MAX, "PHP listens")
    for site in SITES:
      self.await_balancer(site)
    with self.crowd.counting(shops):
      super().browse_through_failures()
    self.assertGreater(self.crowd.counts["additions"], BROWSER_COUNT // 4)

  @contextlib.contextmanager
  def losing(self, node: cluster.Node):
    """Redis clients do not repeat a command at another node, so a few requests may fail."""
    with self.crowd.excusing_failures():
      yield
      self.await_balancer(next(site for site in SITES if node.name in site), lost=node.name)

  def restart(self, node: cluster.Node):
    super().restart(node)
    harness.wait_until(lambda: all(each.is_fit for each in node.report().redis.group_nodes
                                   if each.is_self),
                       harness.VOTE_SECONDS_MAX, f"{node.name} is a fit standby")
    self.crowd.await_actions(BROWSER_COUNT // 4)

  def await_balancer(self, site: list, lost: str = ""):
    """Waits until it leads to one node, which is not the one named `lost`."""

    def statuses() -> dict:
      with socket.create_connection((self.hosts[site[-1]].address, STATISTICS_PORT)) as balancer:
        balancer.sendall(b"show stat\n")
        return {row["svname"]: row["status"] for row in csv.DictReader(balancer.makefile())}

    def leads_to_one() -> bool:
      up = [name for number, name in enumerate(site, 1)
            if statuses().get(f"node{number}", "").startswith("UP")]
      return len(up) == 1 and lost not in up

    harness.wait_until(leads_to_one, harness.VOTE_SECONDS_MAX, f"{site[-1]} leads to one node")


def is_listening(address: web.Address) -> bool:
  with socket.socket() as probe:
    return probe.connect_ex(address) == 0


if __name__ == "__main__":
  nodes.main()
