#!/usr/bin/env python3
"""trim_cache.py keeps what was last written or read, up to its bound."""

import os
import tempfile
import unittest
from pathlib import Path

from trim_cache import trim


class TrimTest(unittest.TestCase):

  def test_removes_the_least_recently_used_beyond_the_bound(self):
    with tempfile.TemporaryDirectory() as cache:
      folder = Path(cache, "cas")
      folder.mkdir()
      for name, times in {"read": (4, 1), "unused": (2, 2), "written": (1, 3)}.items():
        (folder / name).write_bytes(bytes(10))
        os.utime(folder / name, times)
      trim(Path(cache), 30)
      self.assertEqual(len(os.listdir(folder)), 3)
      trim(Path(cache), 29)
      self.assertCountEqual(os.listdir(folder), ["read", "written"])


if __name__ == "__main__":
  unittest.main()
