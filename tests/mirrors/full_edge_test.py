#!/usr/bin/python3
"""An edge on a small disk of its own."""

import contextlib
import os
import pathlib
import shutil
import subprocess

from tests import harness
from tests.harness import cluster, network, wait_until_none
from tests.harness.edges import values, wait_for_problem
from tests.mirrors.pair import PREFIXES, HubAndEdgeTestCase, noise

DISK_BYTES = 400 << 20


class FullEdgeTest(HubAndEdgeTestCase):

  def test_a_new_disk_holds_expired_sales_until_the_hub_has_told_its_terms(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    edge = cluster.Node(self.path("edge"), name="edge", flags=(
        f"--hub={self.hub_address}", *PREFIXES, "--expired-grace=1s", "--segment-bytes=4280320"))
    self.addCleanup(edge.discard)
    edge.start().put(b"shop/first")
    self.ctl(edge, "wait", "--mirrored")
    edge.stop()
    self.hub.stop()

    disk = pathlib.Path(edge.directory)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none", disk], check=True)
    self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
    edge.start()
    with open(disk / "another program's", "wb") as other:
      os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disk).free - DISK_BYTES // 11)
    wait_until_none(lambda: "nearly full" not in self.ctl(edge, "status").text)
    sale, scrap = noise(1000), noise(100_000)
    edge.put(b"shop/sale", sale, ttl={"seconds": 1})
    edge.put(b"scrap", scrap, ttl={"seconds": 3})

    def still_has_scrap() -> bool:
      """More scrap seals the segment, and compaction then passes over both keys."""
      edge.put(b"more", noise(500_000))
      with contextlib.suppress(FileNotFoundError):
        return any(scrap in path.read_bytes() for path in disk.glob("*.log"))
      return True

    wait_until_none(still_has_scrap)
    self.hub.start()
    wait_for_problem(edge, b"shop/", "this disk is new")
    self.ctl(edge, "mirror", "resume")
    self.ctl(edge, "wait", "--mirrored")
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/first": b"", b"shop/sale": sale})


if __name__ == "__main__":
  network.become_router()
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
  harness.main()
