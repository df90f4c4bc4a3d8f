#!/usr/bin/python3
"""What a clock that was ahead has left at a node of 0.4.0 ends when this tree opens its data."""

import argparse
import shutil
import struct
from pathlib import Path

from tests import harness
from tests.golden.releases import small_cluster, wrong_clock
from tests.golden.releases.hub_and_edge import DAY
from tests.golden.releases.wrong_clock import OPENED, SESSIONS
from tests.harness import cluster
from tests.harness.clocks import count_missing

HORIZON_OFFSET = 24  # In the file `floor`: docs/internals/storage_format.md.


class OpenWrongClockTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    shutil.unpack_archive(flags.archive, self.directory)
    *self.members, self.alone = nodes = wrong_clock.nodes_in(Path(self.directory))
    for node in nodes:
      self.addCleanup(node.discard)
      wrong_clock.set_clock(node, OPENED)

  def test_dropped_values_come_back(self):
    struck = self.members[2]
    log = b"".join(path.read_bytes() for path in Path(struck.directory).glob("*.log"))
    self.assertFalse(all(value in log for value in SESSIONS.values()), "none was dropped")
    cluster.wait_for_votes([node.start() for node in self.members])
    harness.wait_until_none(lambda: count_missing(struck, SESSIONS))
    self.assertEqual([count_missing(node, SESSIONS) for node in self.members], [0, 0, 0])
    cluster.wait_for_agreement(struck)
    self.assert_no_faults(self.members)

  def test_a_horizon_in_the_future_takes_no_new_key(self):
    floor = Path(self.alone.directory, "floor").read_bytes()
    self.assertGreater(struct.unpack_from("<Q", floor, HORIZON_OFFSET)[0] / 1000, OPENED + 2 * DAY)
    values = {b"new %d" % number: b"1" for number in range(10)}
    wrong_clock.put_for_a_day(self.alone.start(), values)
    wrong_clock.wait_for_a_new_floor(self.alone)
    self.assertEqual(count_missing(self.alone, values), 0)


if __name__ == "__main__":
  small_cluster.enter_own_network()
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--archive", required=True, help="the one of record_wrong_clock.py")
  flags = cluster.take_flags(parser)
  harness.main()
