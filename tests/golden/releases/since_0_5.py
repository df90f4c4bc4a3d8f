"""What the archives edge_VERSION.tar.xz hold from 0.5.0 on, beside the tables of hub_and_edge.py.

The archives never change, so neither may a line of these tables.
"""

import math
from pathlib import Path

from tests.golden.releases.hub_and_edge import HOUR, LATE, SOON, RedisKey


class SortedSet(list):
  """Pairs of a member and its score, in their order."""


_IN_EVERY_MODE = {
    "list": RedisKey([("rpush", "b", "", "b", "c"), ("lpush", b"\x00\xff"), ("lrem", 0, "c")],
                     [b"\x00\xff", b"b", b"", b"b"]),
    "expiring list": RedisKey([("rpush", "a"), ("expireat", LATE)], [b"a"], LATE),
    "expired list": RedisKey([("rpush", "a"), ("expireat", SOON)], None),
    "emptied list": RedisKey([("rpush", "a"), ("lrem", 0, "a")], None),
    "sorted set": RedisKey(
        [("zadd", 0.1, "b", 0.1, "a", "inf", "", -2, b"\x00\xff", 3, "c"), ("zrem", "c")],
        SortedSet([[b"\x00\xff", -2], [b"a", 0.1], [b"b", 0.1], [b"", math.inf]])),
    "expiring sorted set": RedisKey([("zadd", 1, "a"), ("expireat", LATE)],
                                    SortedSet([[b"a", 1]]), LATE),
}
REDIS_KEYS = {(0, f"{mode}:{name}"): key for mode in ("local", "session", "serial")
              for name, key in _IN_EVERY_MODE.items()}

# An upload with --keep and a limit. The edge wrote this while connected, and then while cut off.
KEPT, KEPT_BYTES_MAX = b"log/17/", 1 << 20
KEPT_CONNECTED = {b"log/17/stays": b"1", b"log/17/deleted": b"1", b"log/17/expired": b"1"}
KEPT_CUT_OFF = {b"log/17/deleted": None, b"log/17/new": b"2", b"log/17/expired unsent": b"2"}
KEPT_LIFETIMES = {b"log/17/expired": HOUR, b"log/17/expired unsent": HOUR}

# Two versions of a folder were applied at the hub. Each path has its mode, and a file its content.
FOLDER = "--prefix=site/"
FIRST_VERSION = {".": (0o755, None), "main.conf": (0o644, b"1"), "secret": (0o600, b"1")}
SECOND_VERSION = {".": (0o755, None), "main.conf": (0o644, b"2"), "empty": (0o644, b""),
                  "run": (0o755, b"\x00\xff"), "tls": (0o700, None), "tls/key": (0o600, b"2")}
APPLY_MESSAGE = "The second version"
# `sync` has put the second version into these folders of `hosts`. At one, its command has failed.
CURRENT_HOST, DUE_HOST = "current", "due"


def write_folder(top: Path, version: dict) -> str:
  """Makes the folder `top`, and returns its path. A text in place of a content is a link."""
  for name, (mode, content) in version.items():
    if isinstance(content, str):
      (top / name).symlink_to(content)
      continue
    if content is None:
      (top / name).mkdir()
    else:
      (top / name).write_bytes(content)
    (top / name).chmod(mode)
  return str(top)


def read_folder(top: Path) -> dict:
  def content_of(path: Path):
    if path.is_symlink():
      return str(path.readlink())
    return path.read_bytes() if path.is_file() else None

  return {str(path.relative_to(top)): (path.lstat().st_mode & 0o7777, content_of(path))
          for path in (top, *top.rglob("*"))}
