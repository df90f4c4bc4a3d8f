#!/usr/bin/python3
"""The shops of examples/sessions serve browsers at two sites, while nodes and the link fail.

All is judged by what the browsers see: browsers.py.
"""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import time

import browsers
import web
from web import nodes

cluster, harness, network = nodes.cluster, nodes.harness, nodes.network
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
EXPRESS_PORT, DJANGO_PORT = 3000, 8000
SHOPS = os.path.join(web.ROOT, "examples", "sessions")


class TwoSitesTest(nodes.TestCase):

  def setUp(self):
    super().setUp()
    names = [*SITES[0], *SITES[1]]
    self.network = network.Network(len(names))
    self.addCleanup(self.network.close)
    self.hosts = dict(zip(names, self.network.hosts))
    self.link = network.both_ways(*([names.index(name) for name in site] for site in SITES))
    self.network.delay_packets(self.link, ROUND_TRIP_SECONDS / 2)

    self.cert("init")
    grants = [f"--write={part}{prefix}" for prefix in ("session:", "django:")
              for part in ("", "deadline:", "keep-alive:", "logout:")]
    self.cert("client", "app", *grants, f"--out={self.path('app')}")
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.nodes = [self.start_member(name) for name in FOUNDERS]
    cluster.wait_for_votes(self.nodes)
    pairs = "".join(f"other/{number}\tvalue\n" for number in range(KEY_COUNT))
    self.assertEqual(harness.run(self.nodes[0].slipctl_command("import"), pairs.encode()).code, 0)

    shutil.copy(os.path.join(SHOPS, "express_shop.mjs"), self.directory)
    os.symlink(web.node_variables()["NODE_PATH"], self.path("node_modules"))
    self.start_shops(*SITES)
    self.start_shops(*reversed(SITES))
    applications = [[(self.hosts[site[-1]].address, port) for site in SITES]
                    for port in (EXPRESS_PORT, DJANGO_PORT)]
    harness.wait_until(lambda: all(map(is_listening, sum(applications, []))),
                       harness.VOTE_SECONDS_MAX, "the shops listen")
    self.crowd = browsers.Crowd(applications, BROWSER_COUNT)

  def start_member(self, name: str) -> cluster.SecureNode:
    host, tls_dir = self.hosts[name], self.path(f"{name}.tls")
    self.cert("node", name, f"--host={host.address}", f"--out={tls_dir}")
    node = cluster.SecureNode(self.path(name), self.path("admin"), name=name, listen=host.endpoint,
                              peers=",".join(self.hosts[peer].endpoint for peer in FOUNDERS),
                              flags=(f"--tls-dir={tls_dir}",))
    node.program = (*host.prefix, self.program)
    self.addCleanup(node.discard)
    return node.start()

  def start_shops(self, near: list, far: list):
    endpoints = ",".join(self.hosts[name].endpoint for name in near[:-1] + far[:-1])
    variables = harness.environment(
        NODES=endpoints, SECRET="of a test", PORT=str(EXPRESS_PORT), TIMEOUT=str(nodes.SECONDS_MAX),
        PYTHONDONTWRITEBYTECODE="1", PYTHONPATH=f"{SHOPS}:{web.PYTHON_LIBRARY}")
    gunicorn = [sys.executable, "-m", "gunicorn", "--preload", "--workers=2", "--threads=8",
                f"--bind=0.0.0.0:{DJANGO_PORT}", f"--worker-tmp-dir={self.directory}",
                f"--config={web.HERE}/gunicorn_config.py", "--timeout=0", "--log-level=warning",
                "django_shop"]
    for command in ([web.NODE, "express_shop.mjs"], gunicorn):
      shop = subprocess.Popen([*self.hosts[near[-1]].prefix, *command], cwd=self.directory,
                              env=variables, start_new_session=True)
      self.addCleanup(shop.wait)
      self.addCleanup(os.killpg, shop.pid, signal.SIGKILL)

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
    a1, _, b1, _ = self.nodes
    self.assertGreaterEqual(self.seconds_of_a_far_write(), ROUND_TRIP_SECONDS)

    with self.browsing_while("all is well"):
      self.crowd.await_actions(3 * BROWSER_COUNT // 2)

    with self.browsing_while("the nodes restart in turn"):
      for node in self.nodes:
        self.assertEqual(node.stop(), 0)
        self.crowd.await_actions(BROWSER_COUNT // 4)
        self.restart(node)

    with self.browsing_while("a disk is replaced"):
      self.assertEqual(a1.stop(), 0)
      shutil.rmtree(a1.directory)
      self.restart(a1)

    with self.browsing_while("a member is exchanged"):
      b3 = self.start_member("b3")
      replace = ("member", "replace", "b1", b3.endpoint, "--yes", f"--timeout={nodes.SECONDS_MAX}s")
      # On a busy machine the new node may answer too late for the first command.
      cluster.wait_until_none(lambda: (done := a1.slipctl(*replace)).code and done)
      self.crowd.await_actions(BROWSER_COUNT // 4)
      self.assertEqual(b1.stop(), 0)
      self.nodes[self.nodes.index(b1)] = b3

    self.crowd.is_split = True
    with self.browsing_while("the sites are cut apart and healed"):
      self.network.drop_packets(self.link)
      for node in self.nodes:
        cluster.wait_for_outcome("LEVEL_UNREACHABLE", node.multi_get, [b"k"], seconds=2,
                                 level="LEVEL_QUORUM")
      self.crowd.await_actions(BROWSER_COUNT)
      self.network.heal()
      cluster.wait_for_votes(self.nodes)

    examples = {fault: details[:5] for fault, details in self.crowd.faults.items()}
    self.assertFalse(examples)
    for what in ("logins", "saves", "logouts"):
      self.assertGreater(self.crowd.counts[what], BROWSER_COUNT // 4, what)

  def seconds_of_a_far_write(self) -> float:
    """Returns the least of some, so that a busy machine does not stand in for the distance."""

    def measure():
      begin = time.monotonic()
      self.nodes[0].put(b"far", level="LEVEL_ALL")
      return time.monotonic() - begin

    return min(measure() for _ in range(5))


def is_listening(address: web.Address) -> bool:
  with socket.socket() as probe:
    return probe.connect_ex(address) == 0


if __name__ == "__main__":
  nodes.main()
