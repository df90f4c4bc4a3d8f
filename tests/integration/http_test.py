#!/usr/bin/python3
"""Keys and methods over HTTP, as docs/http.md tells of them."""

import base64
import concurrent.futures
import http.client
import itertools
import json
import os
import re
import ssl
import time
import urllib.parse

import grpc

from tests import harness
from tests.harness import slipctl, wait_until

EXPIRY = "Slipstream-Expires-At-Ms"
JSON = {"Content-Type": "application/json"}


class HttpTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon(flags=("--admin-listen=127.0.0.1:0", "--value-bytes-max=8MiB")).start()

  def ask(self, method, path, body=None, headers=None) -> harness.Answer:
    connection = http.client.HTTPConnection(self.node.admin(), timeout=60)
    try:
      return harness.ask(connection, method, path, body, headers)
    finally:
      connection.close()

  def call(self, method, request):
    answer = self.ask("POST", f"/slipstream.v1.{method}", json.dumps(request), JSON)
    return answer.status, json.loads(answer.body)

  def test_the_page_can_be_typed_as_it_stands(self):
    with open("docs/http.md", encoding="utf-8") as file:
      script = "".join(re.findall(r"```sh\n(.*?)```", file.read(), re.DOTALL))
    script = script.replace("127.0.0.1:7480", self.node.admin()).replace("curl", "curl --fail")
    done = harness.run(["/bin/bash", "-ec", script])
    self.assertEqual(done.code, 0, done)
    self.assertIn("\nhello", done.text)
    root, got = map(json.loads, done.text.splitlines()[-2:])
    self.assertIs(root["converged"], True)
    self.assertEqual(base64.b64decode(got["value"]), b"hello")

  def test_keys_and_values_are_any_bytes(self):
    every = bytes(range(256))
    path = "/v1/kv/" + urllib.parse.quote(every * 16, safe="")
    for value in (every, b"", every * (32 << 10)):
      put = self.ask("PUT", path, value)
      got = self.ask("GET", path)
      self.assertEqual((put.status, got.status, got.body == value), (200, 200, True))
      self.assertEqual(got.headers["ETag"], f'"{put.body.decode().strip()}"')
      self.assertEqual(got.headers["Content-Type"], "application/octet-stream")
      self.assertEqual(self.ask("HEAD", path).headers["Content-Length"], str(len(value)))
    self.assertEqual(self.ask("DELETE", path).status, 200)
    gone = self.ask("GET", path)
    self.assertEqual((gone.status, gone.headers["Slipstream-Reason"]), (404, "KEY_NOT_FOUND"))

  def test_a_key_is_the_one_that_grpc_knows(self):
    self.ask("PUT", "/v1/kv/a+b/../c%20%C3%A9%3f", b"value")
    self.assertEqual(slipctl("get", "a+b/../c é?", endpoint=self.node.endpoint).text, "value\n")

  def test_levels_and_tokens(self):
    token = self.ask("PUT", "/v1/kv/key?level=all&ttl=1h", b"value").headers["Slipstream-Token"]
    self.assertEqual(self.ask("GET", f"/v1/kv/key?token={token}&level=quorum").body, b"value")
    absent = self.ask("GET", f"/v1/kv/absent?token={token}")
    self.assertEqual((absent.status, absent.headers["Slipstream-Token"]), (404, token))
    for query in ("level=most", f"token={token[:-2]}"):
      self.assertEqual(self.ask("GET", f"/v1/kv/key?{query}").status, 400)

  def test_a_time_to_live(self):
    before = int(time.time() * 1000)
    self.ask("PUT", "/v1/kv/key?ttl=1h500ms", b"value")
    after = time.time() * 1000 + 1
    expiry = int(self.ask("GET", "/v1/kv/key").headers[EXPIRY])
    self.assertTrue(before <= expiry - 3_600_500 <= after, (before, expiry, after))

  def test_increments(self):
    def add(query=""):
      answer = self.ask("POST", "/v1/increment/a%2Fn" + query)
      return answer.status, answer.headers["Slipstream-Reason"] or answer.body

    self.assertEqual(add("?must_exist=true"), (404, "KEY_NOT_FOUND"))
    first = self.ask("POST", "/v1/increment/a/n?ttl=1h")
    self.assertEqual(first.body, b"1\n")
    self.assertEqual(add("?by=-5&ttl=9h&must_exist=true"), (200, b"-4\n"))
    self.assertEqual(add("?by=0"), (200, b"-4\n"))
    self.assertEqual(add(f"?by={-2**63}"), (409, "NUMBER_OVERFLOW"))
    got = self.ask("GET", "/v1/kv/a/n")
    self.assertEqual((got.body, got.headers[EXPIRY]), (b"-4", first.headers[EXPIRY]))
    self.assertGreater(int(got.headers[EXPIRY]), time.time() * 1000)
    status, answer = self.call("KvService/Increment", {"key": "YS9u", "by": "6"})
    self.assertEqual((status, answer["value"]), (200, "2"))
    self.ask("PUT", "/v1/kv/a/n", b"many")
    self.assertEqual(add(), (409, "NOT_A_NUMBER"))

  def test_touches(self):
    self.assertEqual(self.ask("POST", "/v1/touch/key?ttl=1h").status, 404)
    self.ask("PUT", "/v1/kv/key?ttl=1h", b"value")
    for ttl, expires in (("2h", True), ("none", False)):
      touched = self.ask("POST", f"/v1/touch/key?ttl={ttl}")
      got = self.ask("GET", "/v1/kv/key")
      self.assertEqual((got.body, got.headers["ETag"], got.headers[EXPIRY]),
                       (b"value", touched.headers["ETag"], touched.headers[EXPIRY]))
      self.assertEqual(int(got.headers.get(EXPIRY, 0)) > (time.time() + 3600) * 1000, expires)
    self.assertNotIn(EXPIRY, got.headers)

  def pages(self, target):
    """Returns the items of each page of a list."""
    pages, token = [], ""
    while token or not pages:
      answer = self.ask("GET", f"/v1/list/{target}&page_token={token}")
      self.assertEqual((answer.status, answer.headers["Content-Type"]), (200, "application/json"))
      page = json.loads(answer.body)
      pages.append(page["items"])
      token = page["next_page_token"]
    return pages

  def test_a_list_comes_in_pages(self):
    keys = [f"a/{number:04}" for number in range(1050)]
    pairs = "".join(f"{key}\tv\n" for key in ["a", *keys, "a0"])
    self.assertEqual(slipctl("import", endpoint=self.node.endpoint, stdin=pairs.encode()).code, 0)
    for query, sizes in (("", [100] * 10 + [50]), ("limit=1000", [1000, 50])):
      pages = self.pages("a/?" + query)
      self.assertEqual(list(map(len, pages)), sizes)
      self.assertEqual([item["key"] for page in pages for item in page], keys)
    self.assertEqual(self.pages("b?"), [[]])
    put = self.ask("PUT", "/v1/kv/0?ttl=1h", b"value")
    listed = self.ask("GET", f"/v1/list/?limit=1&token={put.headers['Slipstream-Token']}")
    page = json.loads(listed.body)
    self.assertEqual(page["items"], [{
        "key": "0", "version": put.body.decode().strip(),
        "expires_at_ms": int(self.ask("GET", "/v1/kv/0").headers[EXPIRY])}])
    self.assertTrue(listed.headers["Slipstream-Token"])
    of_another = self.ask("GET", f"/v1/list/a?page_token={page['next_page_token']}")
    self.assertEqual(of_another.status, 400)

  def test_a_list_gives_back_any_bytes(self):
    def decoded(text, encoding):
      return base64.b64decode(text) if encoding == "base64" else text.encode()

    texts = (b"", b'"},<script>\\\n\0', "é😀".encode(), b"\xff", b"\xc3", b"\xed\xa0\x80",
             b"\xc0\x80", bytes(range(256)))
    pairs = sorted((b"?+ " + text, text) for text in texts)
    for key, value in pairs:
      self.ask("PUT", "/v1/kv/" + urllib.parse.quote(key), value)
    items = sum(self.pages("%3F+%20?values=true&limit=1"), [])
    self.assertEqual([(decoded(item["key"], item.get("key_encoding")),
                       decoded(item["value"], item["encoding"])) for item in items], pairs)
    self.assertIn("é😀", [item["value"] for item in items])

  def test_a_page_of_large_values_ends_early(self):
    sizes = [300 << 10] * 10 + [8 << 20, 1]
    for number, size in enumerate(sizes):
      self.ask("PUT", f"/v1/kv/{number:02}", b"v" * size)
    pages = [[len(item["value"]) for item in page] for page in self.pages("?values=true")]
    self.assertEqual(sum(pages, []), sizes)
    for page in pages:
      self.assertLessEqual(sum(page[:-1]), (1 if 8 << 20 in page else 2) << 20)

  def test_the_other_routes_name_what_they_do_not_understand(self):
    for method, target, body, headers, status, words in (
        ("GET", "increment/k", None, {}, 405, "-X POST"),
        ("POST", "increment/", None, {}, 400, "KEY_SIZE"),
        ("POST", "increment/k", b"5", {}, 400, "in the query"),
        ("POST", "increment/k?by=1.5", None, {}, 400, "by:"),
        ("POST", f"increment/k?by={2**63}", None, {}, 400, "by:"),
        ("POST", "increment/k?by", None, {}, 400, "by=NUMBER"),
        ("POST", "increment/k?must_exist=yes", None, {}, 400, "must_exist:"),
        ("POST", "increment/k", None, {"If-Match": "*"}, 400, "condition"),
        ("POST", "increment/k", None, {"Origin": "http://other.example"}, 403, "web pages"),
        ("POST", "touch/k", None, {}, 400, "ttl=none"),
        ("POST", "touch/k?ttl=1h&by=1", None, {}, 400, "takes only"),
        ("DELETE", "list/k", None, {}, 405, "GET, HEAD"),
        ("GET", "list/k?level=serial", None, {}, 400, "takes only"),
        ("GET", "list/k?limit=0", None, {}, 400, "1 to 1000"),
        ("GET", "list/k?limit=1001", None, {}, 400, "1 to 1000"),
        ("GET", "list/k?page_token=!", None, {}, 400, "page_token"),
        ("GET", "list/" + "k" * 4097, None, {}, 400, "KEY_SIZE"),
    ):
      with self.subTest(method=method, target=target[:40], headers=headers):
        answer = self.ask(method, "/v1/" + target, body, headers)
        self.assertEqual(answer.status, status, answer)
        self.assertIn(words, answer.body.decode())
    self.assertEqual(self.call("KvService/Count", {})[1]["count"], "0")

  def test_conditions(self):
    def put(value, header, tag):
      return self.ask("PUT", "/v1/kv/key", value, {header: tag})

    self.assertEqual(put(b"0", "If-Match", "*").status, 412)
    first = put(b"1", "If-None-Match", "*").headers["ETag"]
    self.assertEqual(put(b"2", "If-None-Match", "*").status, 412)
    self.assertEqual(put(b"3", "If-Match", first).status, 200)
    self.assertEqual(put(b"4", "If-Match", first).status, 412)
    self.assertEqual(self.ask("DELETE", "/v1/kv/key", None, {"If-Match": first}).status, 412)
    self.assertEqual(self.ask("GET", "/v1/kv/key").body, b"3")

  def test_conditions_of_a_read(self):
    old = self.ask("PUT", "/v1/kv/key", b"1").headers["ETag"]
    new = self.ask("PUT", "/v1/kv/key", b"2").headers["ETag"]
    for headers, status in (
        ({"If-None-Match": new}, 304),
        ({"If-None-Match": f'{old}, "of,another",W/{new}'}, 304),
        ({"If-None-Match": new.strip('"')}, 304),
        ({"If-None-Match": "*"}, 304),
        ({"If-None-Match": f'{old}, "of another"'}, 200),
        ({"If-Match": f"{old}, {new}"}, 200),
        ({"If-Match": "*"}, 200),
        ({"If-Match": old}, 412),
        ({"If-Match": f"W/{new}"}, 412),
        ({"If-Match": old, "If-None-Match": new}, 412),
        ({"If-Match": new, "If-None-Match": new}, 304),
    ):
      for method in ("GET", "HEAD"):
        with self.subTest(method=method, headers=headers):
          answer = self.ask(method, "/v1/kv/key", None, headers)
          self.assertEqual((answer.status, answer.headers["ETag"]), (status, new))
          self.assertEqual(answer.body == b"2", (method, status) == ("GET", 200))
          self.assertEqual(self.ask(method, "/v1/kv/absent", None, headers).status, 404)
    self.assertEqual(self.ask("GET", "/v1/kv/key", None, {"If-None-Match": new[:-1]}).status, 400)

  def test_a_304_has_no_body_and_leaves_the_connection_fit_for_more(self):
    connection = http.client.HTTPConnection(self.node.admin(), timeout=60)
    self.addCleanup(connection.close)
    tag = harness.ask(connection, "PUT", "/v1/kv/key", b"value").headers["ETag"]
    same = harness.ask(connection, "GET", "/v1/kv/key", None, {"If-None-Match": tag})
    self.assertEqual((same.status, same.headers["Content-Length"]), (304, None))
    self.assertIn("Slipstream-Token", same.headers)
    self.assertEqual(harness.ask(connection, "GET", "/v1/kv/key").body, b"value")

  def test_a_target_may_be_a_url_whose_host_is_checked(self):
    url = f"http://{self.node.admin()}/v1/kv/key"
    self.assertEqual(self.ask("PUT", url + "?ttl=1h", b"value").status, 200)
    self.assertEqual(self.ask("GET", url, None, {"Host": "other.example"}).body, b"value")
    foreign = self.ask("GET", "http://other.example/v1/kv/key", None, {"Host": self.node.admin()})
    self.assertEqual(foreign.status, 403)

  def test_a_parameter_may_be_given_twice_with_the_same_value(self):
    self.assertEqual(self.ask("PUT", "/v1/kv/key?ttl=1h&ttl=1h", b"value").status, 200)

  def test_what_a_client_means_nothing_by_is_let_through(self):
    self.assertEqual(self.ask("DELETE", "/v1/kv/key", b"{}", {"Slipstream-Id": "7"}).status, 200)
    self.assertEqual(self.ask("POST", "/slipstream.v1.KvService/Count?x=1", "{}", JSON).status, 200)

  def test_a_method_refuses_what_only_a_key_takes(self):
    path = "/slipstream.v1.KvService/Put"
    for query, headers in (("?level=all", {}), ("", {"If-None-Match": "*"}),
                           ("", {"If-Match": "*"}), ("", {"Slipstream-Token": "s1"})):
      with self.subTest(query=query, headers=headers):
        answer = self.ask("POST", path + query, '{"key": "YQ=="}', {**JSON, **headers})
        self.assertEqual(answer.status, 400, answer)
        self.assertIn(b"in the body", answer.body)
    self.assertEqual(self.call("KvService/Count", {})[1]["count"], "0")

  def test_what_is_not_understood_is_named_and_writes_nothing(self):
    for method, key, body, headers, status, words in (
        ("POST", "k", b"v", {}, 405, "-X PUT"),
        ("PUT", "", b"v", {}, 400, "KEY_SIZE"),
        ("PUT", "k" * 4097, b"v", {}, 400, "KEY_SIZE"),
        ("PUT", "100%", b"v", {}, 400, "%25"),
        ("PUT", "k?tll=1m", b"v", {}, 400, "ttl=DURATION"),
        ("PUT", "k?ttl=1m&ttl=1h", b"v", {}, 400, "ttl: is given twice"),
        ("PUT", "k?level=all&level=one", b"v", {}, 400, "level: is given twice"),
        ("PUT", "k", b"v", {"Slipstream-Level": "all"}, 400, "no header slipstream-level"),
        ("DELETE", "k", b"level=all", {}, 400, "only PUT takes a body"),
        ("GET", "k", b"level=all", {}, 400, "only PUT takes a body"),
        ("PUT", "k?ttl=soon", b"v", {}, 400, "ttl"),
        ("PUT", "k?ttl=-1s", b"v", {}, 400, "MESSAGE_INVALID"),
        ("PUT", "k", b"v", {"If-Match": ""}, 400, "If-Match"),
        ("PUT", "k", b"v", {"If-None-Match": '"1"'}, 400, "If-None-Match"),
        ("PUT", "k", b"v", {"Content-Range": "bytes 1-1/2"}, 400, "whole"),
        ("PUT", "k", b"v", {"Content-Encoding": "gzip"}, 501, "identity"),
        ("PUT", "k", b"v" * ((8 << 20) + 1), {}, 413, "VALUE_SIZE"),
        ("PUT", "k", b"v" * (11 << 20), {}, 413, str(9 << 20)),
    ):
      with self.subTest(key=key[:20], headers=headers, status=status):
        answer = self.ask(method, "/v1/kv/" + key, body, headers)
        self.assertEqual(answer.status, status, answer)
        self.assertIn(words, answer.body.decode())
    self.assertEqual(self.call("KvService/Count", {})[1]["count"], "0")

  def test_errors_of_methods_have_the_shape_of_connect(self):
    for method, request, status, code in (
        ("KvService/Get", {"key": "YQ=="}, 404, "not_found"),
        ("KvService/Get", {"key": "no base64!"}, 400, "invalid_argument"),
        ("KvService/Put", {"key": "YQ==", "vaule": "YQ=="}, 400, "invalid_argument"),
        ("KvService/List", {}, 501, "unimplemented"),
        ("PeerService/PushRecords", {}, 501, "unimplemented"),
    ):
      got_status, error = self.call(method, request)
      self.assertEqual((got_status, error["code"]), (status, code), error)
    path = "/slipstream.v1.AdminService/Status"
    self.assertEqual(self.ask("GET", path).status, 405)
    self.assertEqual(self.ask("POST", path, b"{}", {"Content-Type": "text/plain"}).status, 415)
    self.assertEqual(self.ask("POST", path, b"{}", {**JSON, "Connect-Timeout-Ms": "x"}).status, 400)

  def test_a_put_whose_value_was_forgotten_empties_nothing(self):
    self.ask("PUT", "/v1/kv/key", b"value")
    put = harness.run(["curl", "-X", "PUT", f"http://{self.node.admin()}/v1/kv/key"])
    self.assertIn("needs a value", put.text)
    self.assertEqual(self.ask("GET", "/v1/kv/key").body, b"value")

  def test_json_may_hold_the_greatest_batch_and_not_much_more(self):
    keys = [base64.b64encode(b"%d" % number).decode() for number in range(1000)]
    status, answer = self.call("KvService/Transact", {
        "preconditions": [{"key": key, "present": False} for key in keys],
        "operations": [{"kind": 2, "key": key, "value": key, "ttl": "60s"} for key in keys]})
    self.assertEqual((status, len(answer["versions"])), (200, 1000))
    for body in ('{"keys":' + "[" * 65, '{"keys":[' + '"",' * 20_001):
      refused = self.ask("POST", "/slipstream.v1.KvService/MultiGet", body, JSON)
      self.assertIn(b"send several", refused.body)

  def test_json_as_editors_save_it(self):
    path = "/slipstream.v1.AdminService/Status"
    self.assertEqual(self.ask("POST", path, "{\r\n}\r\n".encode("utf-8-sig"), JSON).status, 200)
    self.assertIn(b"UTF-16", self.ask("POST", path, "{}".encode("utf-16"), JSON).body)

  def test_a_client_of_connect_that_is_not_ours(self):
    def buf(method, request):
      return harness.run([harness.repository_path("tools/buf/node_modules/.bin/buf"), "curl",
                          "--schema", harness.repository_path("proto"), "-d", json.dumps(request),
                          f"http://{self.node.admin()}/slipstream.v1.KvService/{method}"],
                         HOME=self.directory, PATH=os.environ["PATH"])

    self.assertEqual(json.loads(buf("Get", {"key": "YQ=="}).error)["code"], "not_found")
    self.assertEqual(buf("Put", {"key": "YQ==", "value": "Yg=="}).code, 0)
    self.assertEqual(buf("Get", {"key": "YQ=="}).json["value"], "Yg==")

  def test_a_failed_call_is_found_in_the_log_by_its_trace(self):
    for digit, key in (("1", "key"), ("2", "")):
      parent = f"00-{digit * 32}-{digit * 16}-01"
      answer = self.ask("GET", "/v1/kv/" + key, None, {"traceparent": parent})
      self.assertEqual(answer.headers["traceparent"], parent)
    wait_until(lambda: "2" * 32 in self.node.log(), 20, "the log has the call")
    self.assertRegex(self.node.log(), r"traced_call .*Get ended .*\(KEY_SIZE\).* trace_id=2{32}")
    malformed = self.ask("GET", "/v1/kv/k", None, {"traceparent": "é"})
    self.assertEqual((malformed.status, malformed.headers["traceparent"]), (404, None))

  def test_a_trace_goes_on_to_the_peers_that_are_asked_for_it(self):
    seen = []

    class Peer(grpc.GenericRpcHandler):
      def service(self, call):
        seen.append(dict(call.invocation_metadata).get("traceparent"))

    peer = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [Peer()])
    port = peer.add_insecure_port("127.0.0.1:0")
    peer.start()
    self.addCleanup(peer.stop, None)
    self.node = self.daemon("n2", peers=f"127.0.0.1:{port}",
                            flags=("--admin-listen=127.0.0.1:0",)).start()
    wait_until(lambda: seen, 20, "the node reaches its peer")
    parent = f"00-{'1' * 32}-{'2' * 16}-01"
    self.ask("POST", "/slipstream.v1.AdminService/Root", b"{}", {**JSON, "traceparent": parent})
    wait_until(lambda: parent in seen, 20, "the peer is told of the trace")

  def test_a_node_that_leaves_under_load_keeps_what_it_has_acknowledged(self):
    written = []

    def write(client):
      for number in itertools.count():
        try:
          if self.ask("PUT", f"/v1/kv/{client}-{number}", b"v").status != 200:
            return
        except (OSError, http.client.HTTPException):
          return
        written.append(f"{client}-{number}")

    with concurrent.futures.ThreadPoolExecutor(24) as pool:
      writers = pool.map(write, range(24))
      wait_until(lambda: len(written) > 100, 60, "the clients write")
      self.assertEqual(self.node.stop(), 0, self.node.log())
      list(writers)
    self.node.start()
    kept = slipctl("scan", endpoint=self.node.endpoint).text.split()
    self.assertLessEqual(set(written), set(kept))


class RoleTest(harness.TestCase):

  def cert(self, *arguments):
    done = slipctl("cert", *arguments, "--ca-dir", self.path("ca"))
    self.assertEqual(done.code, 0, done)

  def test_a_reader_may_list_and_only_a_writer_may_increment_and_touch(self):
    self.cert("init")
    self.cert("node", "n1", "--host", "127.0.0.1", "--out", self.path("tls"))
    node = self.daemon(
        flags=(f"--tls-dir={self.path('tls')}", "--admin-listen=127.0.0.1:0")).start()
    requests = (("POST", "/v1/increment/n"), ("POST", "/v1/touch/n?ttl=1h"), ("GET", "/v1/list/"))
    for role, statuses in (("writer", [200] * 3), ("reader", [403, 403, 200]), ("", [401] * 3)):
      context = ssl.create_default_context(cafile=self.path("ca/ca.crt"))
      if role:
        self.cert("client", role, "--role", role, "--out", self.path(role))
        context.load_cert_chain(self.path(f"{role}/tls.crt"), self.path(f"{role}/tls.key"))
      connection = http.client.HTTPSConnection(node.admin(), context=context, timeout=60)
      self.addCleanup(connection.close)
      self.assertEqual([harness.ask(connection, *request).status for request in requests], statuses)


class SerialTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.await_votes(
        self.cluster(3, flags=("--gossip-interval=100ms", "--admin-listen=127.0.0.1:0")))
    wait_until(lambda: self.ask(0, "GET", "kv/none").status == 404, harness.VOTE_SECONDS_MAX,
               "there is a leader")

  def ask(self, number, method, path, body=None, headers=None) -> harness.Answer:
    connection = http.client.HTTPConnection(self.nodes[number % 3].admin(), timeout=60)
    try:
      return harness.ask(connection, method, f"/v1/{path}?level=serial", body, headers)
    finally:
      connection.close()

  def test_clients_of_three_nodes_share_a_counter_and_a_condition(self):
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
      sums = pool.map(lambda number: self.ask(number, "POST", "increment/n").body, range(60))
      self.assertCountEqual(sums, [b"%d\n" % number for number in range(1, 61)])
      statuses = [answer.status for answer in pool.map(
          lambda number: self.ask(number, "PUT", "kv/k", str(number), {"If-None-Match": "*"}),
          range(6))]
    self.assertCountEqual(statuses, [200] + [412] * 5)
    self.assertEqual(self.ask(2, "GET", "kv/k").body, b"%d" % statuses.index(200))
    self.assertEqual(self.ask(1, "DELETE", "kv/k").status, 200)
    self.assertEqual(self.ask(0, "GET", "kv/k").status, 404)

  def test_a_node_without_a_majority_refuses(self):
    for node in self.nodes[1:]:
      node.kill()
    wait_until(lambda: self.ask(0, "POST", "increment/n").status == 503, harness.VOTE_SECONDS_MAX,
               "the node has missed the others")
    refused = self.ask(0, "PUT", "kv/k", b"v")
    self.assertEqual((refused.status, refused.headers["Slipstream-Reason"]),
                     (503, "LEVEL_UNREACHABLE"))
    self.assertEqual(slipctl("get", "k", endpoint=self.nodes[0].endpoint).code, harness.NOT_FOUND)


if __name__ == "__main__":
  harness.main()
