"""What the tests of this folder share."""

import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))),
                                "integration"))
import fake_node  # noqa: E402
import harness  # noqa: E402

OK, ERROR, USAGE, NOT_FOUND, UNREACHABLE, DIFFERENT, CONFLICT, CORRUPT, UNKNOWN = range(9)
TIMEOUT = 124
SECONDS_MAX = 60

kv, kv_grpc, admin, _ = harness.stubs("kv", "admin")


def endpoints(nodes) -> str:
  """Returns --endpoint for a node, or a list of them."""
  return ",".join(node.endpoint for node in nodes) if isinstance(nodes, list) else nodes.endpoint


def slipctl(nodes, *arguments, **options) -> harness.Result:
  """Runs slipctl with a generous timeout, unless the arguments have another."""
  return harness.slipctl("--timeout=20s", *arguments, endpoint=endpoints(nodes), **options)


def wait_until(condition, what: str):
  return harness.wait_until(condition, SECONDS_MAX, what)


def answer(message):
  """Returns the answer of a fake node that is always `message`."""
  return lambda _request, _context: message.SerializeToString()


class TestCase(harness.TestCase):

  def expect(self, code: int, nodes, *arguments, **options) -> harness.Result:
    result = slipctl(nodes, *arguments, **options)
    self.assertEqual(result.code, code, result)
    return result

  def put(self, node, *arguments, **options) -> str:
    """Returns the version."""
    return self.expect(OK, node, "put", "-o", "json", *arguments, **options).json["version"]

  def fake(self, **answers) -> fake_node.FakeNode:
    """Returns a node that knows the methods of these names."""
    node = fake_node.FakeNode({service + method: each for method, each in answers.items()
                               for service in (fake_node.KV, fake_node.ADMIN)})
    self.addCleanup(node.stop)
    return node
