#!/usr/bin/python3
"""What a node tells the tools and the people who watch it: of its health, itself and its peers."""

import http.client
import json
import signal

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from tests import harness
from tests.harness import slipctl, wait_until

FLAGS = ("--gossip-interval=100ms", "--admin-listen=127.0.0.1:0")
SECONDS_MAX = harness.CONVERGE_SECONDS_MAX
# Fields of ServerReflectionRequest and ServerReflectionResponse.
ASK_FILE_OF_SYMBOL, ASK_SERVICES = 4, 7
FILES, SERVICES = 4, 6


def fields(message, number):
  """Returns the values of a field of `message`, all of whose fields have a length."""
  values = []
  while message:
    digits = message[1:next(i for i in range(1, len(message)) if message[i] < 0x80) + 1]
    begin = 1 + len(digits)
    end = begin + sum((digit & 0x7f) << 7 * i for i, digit in enumerate(digits))
    if message[0] >> 3 == number:
      values.append(message[begin:end])
    message = message[end:]
  return values


def page(node):
  """Returns what the page of `node` shows."""
  def state():
    connection = http.client.HTTPConnection(node.admin(), timeout=SECONDS_MAX)
    try:
      shown = json.loads(harness.ask(connection, "GET", "/page.json").body)
    finally:
      connection.close()
    return shown["phase"] == "serving" and shown
  return wait_until(state, SECONDS_MAX, "the page shows the node")


def ask(node, *command):
  return slipctl(*command, "-o", "json", "--timeout=20s", endpoint=node.endpoint).json


class HealthTest(harness.TestCase):
  """A client that has no .proto file, as grpcurl is one."""

  def setUp(self):
    super().setUp()
    self.channel = grpc.insecure_channel(self.daemon().start().endpoint,
                                         [("grpc.enable_http_proxy", 0)])
    self.addCleanup(self.channel.close)

  def reflect(self, question, text, answer):
    call = self.channel.stream_stream(
        "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")
    response, = call(iter([bytes([question << 3 | 2, len(text)]) + text.encode()]), SECONDS_MAX)
    self.assertTrue(fields(response, answer), (text, response))
    return fields(fields(response, answer)[0], 1)

  def services(self):
    return [fields(service, 1)[0].decode() for service in self.reflect(ASK_SERVICES, "*", SERVICES)]

  def describe(self, service):
    return descriptor_pb2.FileDescriptorProto.FromString(
        self.reflect(ASK_FILE_OF_SYMBOL, service, FILES)[0])

  def test_reflection_describes_each_service_that_it_lists(self):
    self.assertIn("grpc.health.v1.Health", self.services())
    for name in self.services():
      file = self.describe(name)
      self.assertIn(name, [f"{file.package}.{service.name}" for service in file.service])

  def test_the_health_service_knows_our_services_by_name(self):
    pool = descriptor_pool.DescriptorPool()
    pool.Add(self.describe("grpc.health.v1.Health"))
    method = pool.FindServiceByName("grpc.health.v1.Health").methods_by_name["Check"]
    request, response = map(message_factory.MessageFactory(pool).GetPrototype,
                            (method.input_type, method.output_type))
    check = self.channel.unary_unary("/grpc.health.v1.Health/Check", request.SerializeToString,
                                     response.FromString)
    ours = [name for name in self.services() if name.startswith("slipstream.")]
    self.assertIn("slipstream.v1.KvService", ours)
    for name in ["", *ours]:
      self.assertEqual(check(request(service=name), SECONDS_MAX).status, response.SERVING, name)
    with self.assertRaises(grpc.RpcError) as raised:
      check(request(service="slipstream.v1.Other"), SECONDS_MAX)
    self.assertEqual(raised.exception.code(), grpc.StatusCode.NOT_FOUND)


class MembersTest(harness.TestCase):

  def test_a_node_calls_itself_as_the_members_do(self):
    node = self.daemon(flags=(*FLAGS, f"--config={self.path('node.toml')}"))
    with open(self.path("node.toml"), "w", encoding="utf-8") as file:
      node.start()
      known_as = node.endpoint.replace("127.0.0.1", "localhost")
      file.write(f'peers = "{known_as}"')
    node.signal(signal.SIGHUP)
    wait_until(lambda: page(node)["endpoint"] == known_as, SECONDS_MAX, "it finds its address")
    self.assertEqual(ask(node, "explain", "key")["copies"][0]["endpoint"], known_as)
    self.assertEqual(ask(node, "status")["endpoint"], known_as)
    self.assertEqual(ask(node, "members")["members"][0]["endpoint"], known_as)
    self.assertEqual(ask(node, "root")["nodes"][0]["endpoint"], known_as)

  def test_a_peer_that_fails_is_told_of_in_plain_words(self):
    node, peer = self.await_votes(self.cluster(2, FLAGS))

    def told():
      return {
          "page": page(node)["members"][0]["error"],
          "members": ask(node, "members")["members"][1]["error"],
          "root": ask(node, "root")["nodes"][1]["error"],
          "explain": ask(node, "explain", "key")["copies"][1]["error"],
      }

    peer.kill()
    cause = "connection refused"
    # Released versions of slipctl look for the code in front.
    plain = {"page": cause, "members": f"UNAVAILABLE: {cause}", "root": f"UNAVAILABLE: {cause}",
             "explain": cause}
    wait_until(lambda: told() == plain, SECONDS_MAX, f"all say {cause}")
    self.assertIn(f": {cause}. Start it", slipctl("status", endpoint=node.endpoint).text)
    wait_until(lambda: "member_down" in node.log(), SECONDS_MAX, "the log tells of it")
    self.assertNotIn("last error", node.log())


if __name__ == "__main__":
  harness.main()
