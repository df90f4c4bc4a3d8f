#!/usr/bin/python3
"""Runs express_store_cases.js against one node, and one with a new disk."""

import os

from tests import harness
from tests.harness import nodes
from tests.sessions import web


class StoreTest(nodes.NetworkTestCase):

  def test_cases(self):
    blank = self.start_node(f"--peers=127.0.0.1:{harness.free_ports(1)[0]}", name="blank")
    done = harness.run([web.NODE, os.path.join(web.HERE, "express_store_cases.js")],
                       seconds=8 * nodes.SECONDS_MAX, ENDPOINT=self.start_node().endpoint,
                       BLANK_ENDPOINT=blank.endpoint, **web.node_variables())
    self.assertEqual(done.code, 0, done.text + done.error)


if __name__ == "__main__":
  nodes.main()
