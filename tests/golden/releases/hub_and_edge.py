"""The hub and the edge that each archive edge_VERSION.tar.xz holds, and what was written to them.

A session lasts 30 days at most. So all programs get a clock of their own: it shows RECORDED when
an archive is made, and OPENED when one is opened. Only the certificates meet the machine's clock,
in the clients, and they are valid for a hundred years.

The archives never change, so neither may a line of these tables.
"""

import ssl
import struct
import time
from pathlib import Path
from typing import NamedTuple, Optional, Union

from tests import harness
from tests.harness import cluster, edges, ports

HOUR, DAY = 3600, 86400
RECORDED = 1_767_225_600  # The beginning of 2026, in Unix seconds.
OPENED = RECORDED + DAY
SOON, LATE = RECORDED + HOUR, RECORDED + 20 * DAY

# The segments are as short as the daemons allow.
FLAGS = ("--segment-bytes=4280320", "--admin-listen=127.0.0.1:0")

DOWNLOAD, UPLOAD = b"config/", b"shop/17/"
PREFIXES = (f"--download={DOWNLOAD.decode()}", f"--upload={UPLOAD.decode()}")

# What each side wrote while the mirrors ran, and then while the edge was cut off. None deletes.
HUB_CONNECTED = {b"config/kept": b"1", b"config/replaced": b"1", b"config/deleted": b"1",
                 b"config/lease": b"1", b"config/\x00\xff": b"", b"hub only": b"1"}
EDGE_CONNECTED = {b"shop/17/kept": b"1", b"shop/17/replaced": b"1", b"shop/17/deleted": b"1",
                  b"shop/17/lease": b"1", b"edge only": b"1"}
HUB_CUT_OFF = {b"config/replaced": b"2", b"config/deleted": None, b"config/new": b"2"}
EDGE_CUT_OFF = {b"shop/17/replaced": b"2", b"shop/17/deleted": None, b"shop/17/new": b"2"}
# These keys live for so many seconds.
LIFETIMES = {b"config/lease": 10 * DAY, b"shop/17/lease": 10 * DAY}

# The certificate `app` has these grants.
APP_GRANTS = ("--read=config/", "--write=app/")
# The user `web` has an old password too.
USERS = {"web": ("--write=redis/", "--scripts"), "viewer": ("--read=redis/0/local:",)}


class RedisKey(NamedTuple):
  """The commands that made a key, with its name left out, and what it is at the time OPENED."""
  commands: tuple
  value: Union[bytes, dict, set, list, None]
  expiry: Optional[int] = None


_IN_EVERY_MODE = {
    "string": RedisKey([("set", b"\x00\xff\r\n")], b"\x00\xff\r\n"),
    "empty": RedisKey([("set", "")], b""),
    "counter": RedisKey([("incrby", 40), ("incrby", 2)], b"42"),
    "hash": RedisKey([("hset", "b", 2, "a", "", "c", 3), ("hdel", "c")], {b"a": b"", b"b": b"2"}),
    "set": RedisKey([("sadd", "b", "a", "c"), ("srem", "c")], {b"a", b"b"}),
    "expiring string": RedisKey([("set", 1, "exat", LATE)], b"1", LATE),
    "expiring hash": RedisKey([("hset", "a", 1), ("expireat", LATE)], {b"a": b"1"}, LATE),
    "expiring set": RedisKey([("sadd", "a"), ("expireat", LATE)], {b"a"}, LATE),
    "expired": RedisKey([("set", 1, "exat", SOON)], None),
    "persisted": RedisKey([("set", 1, "exat", SOON), ("persist",)], b"1"),
    # Of these two sessions, only the copy in the keep-alive is left.
    "prolonged": RedisKey([("set", 1, "exat", SOON), ("expireat", LATE)], b"1", LATE),
    "prolonged empty": RedisKey([("set", "", "exat", SOON), ("expireat", LATE)], b"", LATE),
    # Of a session, these are a logout, and a new login under the same id.
    "deleted": RedisKey([("set", 1, "exat", LATE), ("del",)], None),
    "revived": RedisKey([("set", 1), ("del",), ("set", 2, "exat", LATE)], b"2", LATE),
}
# By the number of the database and the name, which begins with the mode.
REDIS_KEYS = {(0, f"{mode}:{name}"): key for mode in ("local", "session", "serial")
              for name, key in _IN_EVERY_MODE.items()}
REDIS_KEYS[15, "local:string"] = RedisKey([("set", "last")], b"last")


def after(*writes: dict, prefix: bytes = b"") -> dict:
  """Returns the keys of `prefix` that these writes leave."""
  last = {key: value for each in writes for key, value in each.items()}
  return {key: value for key, value in last.items() if value is not None and key.startswith(prefix)}


class Sites:
  """The two nodes in `directory`, which are not started yet, with clocks that show `now`."""

  def __init__(self, directory: Path, now: int, more_uploads: tuple = ()):
    self.directory = directory
    self.prefixes = (*PREFIXES, *(f"--upload={prefix.decode()}" for prefix in more_uploads))
    (directory / "clock").write_bytes(struct.pack("q", now - int(time.time())))
    self.clock = {
        "LD_PRELOAD": str(Path(harness.SLIPSTREAMD).parents[1] / "tests/faults/clock_offset.so"),
        "CLOCK_OFFSET_FILE": str(directory / "clock")}
    self.hub = cluster.SecureNode(
        str(directory / "hub"), str(directory / "tls/admin"), name="hub", listen="127.0.0.1:7401",
        variables=self.clock,
        flags=(*FLAGS, f"--tls-dir={directory}/tls/hub", "--redis-listen=127.0.0.1:0",
               "--redis-keys=*/serial:*=serial,*/session:*=session,*=local", "--redis-scripts",
               f"--redis-users={directory}/users"))
    self.edge = cluster.Node(
        str(directory / "edge"), name="edge", listen="127.0.0.1:7402", variables=self.clock,
        flags=(*FLAGS, f"--hub={self.hub.endpoint}", f"--hub-tls-dir={directory}/tls/shop17",
               *self.prefixes))

  def slipctl(self, *arguments: str, node: cluster.Node = None, client: str = "admin"):
    """Runs slipctl by the clock of the nodes. The hub is shown the certificate `client`."""
    variables = dict(self.clock)
    if node is self.hub:
      variables["SLIPCTL_TLS_DIR"] = str(self.directory / "tls" / client)
    return harness.slipctl(*arguments, endpoint=node and node.endpoint, **variables)

  def redis(self) -> ports.Client:
    """Returns a client of the hub that has yet to give a password."""
    return ports.Client(ports.port_of(self.hub),
                        ssl.create_default_context(cafile=self.directory / "tls/admin/ca.crt"))

  def scan(self, **fields) -> list:
    """Returns the responses of a scan of the download at the hub."""
    return list(self.hub.kv.Scan(edges.kv.ScanRequest(prefix=DOWNLOAD, **fields),
                                 timeout=cluster.SECONDS_MAX))

  def discard(self):
    self.edge.discard()
    self.hub.discard()
