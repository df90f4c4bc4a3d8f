"""What the tests of mirrors share. They judge by the keys that both sides list."""

import hashlib
import struct

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.cluster import SECONDS_MAX, kv


def content(node, prefix: bytes) -> dict:
  """Returns the value and the expiry of each key."""
  pages = node.kv.List(kv.ListRequest(range=kv.KeyRange(prefix=prefix)), timeout=SECONDS_MAX)
  return {item.key: (item.value, item.expires_at_ms) for page in pages for item in page.items}


def values(node, prefix: bytes) -> dict:
  return {key: value for key, (value, _) in content(node, prefix).items()}


def root_of(keys: dict) -> str:
  """As docs/internals/mirrors.md has it."""
  return hashlib.sha256(b"".join(
      struct.pack("<I", len(key)) + key + struct.pack("<Q", expiry)
      + hashlib.sha256(value).digest()[:20] for key, (value, expiry) in sorted(keys.items())
  )).hexdigest()


def put_all(node, pairs: dict, **terms):
  puts = [kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key, value=value)
          for key, value in pairs.items()]
  for first in range(0, len(puts), 1000):
    node.kv.BatchWrite(kv.BatchWriteRequest(operations=puts[first:first + 1000], **terms),
                       timeout=SECONDS_MAX)


def mirror_of(edge, prefix: bytes):
  return next(mirror for mirror in edge.report().mirrors if mirror.prefix == prefix)


def wait_for_problem(edge, prefix: bytes, words: str):
  wait_until_none(lambda: None if words in (mirror := mirror_of(edge, prefix)).problem else mirror)


class MirrorTestCase(cluster.GrpcTestCase):

  def ctl(self, node, *arguments: str, code: int = 0) -> harness.Result:
    arguments += (f"--timeout={2 * SECONDS_MAX}s",)
    if isinstance(node, cluster.SecureNode):
      done = node.slipctl(*arguments)
    else:
      done = harness.run([harness.SLIPCTL, *arguments, f"--endpoint={node.endpoint}"],
                         seconds=3 * SECONDS_MAX)
    self.assertEqual(done.code, code, (done, node.log()))
    return done

  def assert_mirrored(self, edge, hub):
    """The command must not return before the keys are equal, and must give their true roots."""
    for mirror in self.ctl(edge, "wait", "--mirrored", "-o", "json").json["mirrors"]:
      prefix = mirror["prefix"].encode()
      hub.kv.Digests(kv.DigestsRequest(level=kv.LEVEL_QUORUM), timeout=SECONDS_MAX)
      self.assertEqual(content(edge, prefix), content(hub, prefix))
      self.assertEqual(mirror["root"], root_of(content(hub, prefix)))
