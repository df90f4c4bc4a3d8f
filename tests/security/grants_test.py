#!/usr/bin/python3
"""Certificates that are limited to prefixes."""

import contextlib
import http.client
import os
import pathlib
import re
import ssl

import grpc
from google.protobuf import json_format

from tests import harness
from tests.harness import wait_until
from tests.security import certified_cluster
from tests.security.certified_cluster import SECONDS_MAX

kv, kv_grpc, admin, admin_grpc = harness.stubs("kv", "admin")

# The client `shop` may write the first, only read the second, and use none of the others.
OWN, SHARED = b"shop/7/a", b"config/a"
FOREIGN = (b"billing/hidden", b"shop/7", b"shop/70hidden", b"shop/7.hidden")
SECRET = b"hidden"
GRANTS = ("--read", "config/", "--write", "shop/7/")


def put(key):
  return {"kind": "OPERATION_KIND_PUT", "key": key, "value": b"1"}


def get(key):
  return {"kind": "OPERATION_KIND_GET", "key": key}


def in_transaction(operation):
  return "Transaction", {"begin": {}}, {"operation": operation}, {"commit": {}}


def reads_of(key):
  """Returns calls: each is a method, followed by its requests."""
  return [("Get", {"key": key}), ("Get", {"key": key, "level": "LEVEL_QUORUM"}),
          ("MultiGet", {"keys": [OWN, key]}), ("Explain", {"key": key}),
          ("Watch", {"key": key, "present": True}), in_transaction(get(key)),
          ("Pipeline", {"operations": [get(OWN)]}, {"operations": [get(OWN), get(key)]}),
          ("Transact", {"preconditions": [{"key": key + b"x", "present": False}],
                        "operations": [put(OWN)]})]


def writes_of(key):
  calls = [("BatchWrite", {"operations": [put(OWN + b"2"), put(key)]}), in_transaction(put(key)),
           ("Pipeline", {"operations": [put(OWN + b"2"), put(key)]})]
  for level in ("LEVEL_ALL", "LEVEL_SERIAL"):
    named = {"key": key, "level": level}
    calls += [("Delete", named), ("Put", {**named, "value": b"1"}), ("Increment", named),
              ("Touch", {**named, "ttl": {"seconds": 3600}}),
              ("Transact", {"operations": [put(key)], "level": level})]
  return calls + [("Get", {"key": key, "level": "LEVEL_SERIAL"})]


def reads_within(bounds):
  return [("List", {"range": bounds}), ("List", {"range": bounds, "reverse": True}),
          ("Digests", {"ranges": [{"keys": {"prefix": OWN}}, {"keys": bounds}]}),
          ("Count", {"range": bounds}), ("Watch", {"range": bounds, "present": True})]


METHODS = {method.name: (module, method) for module in (kv, admin)
           for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}


class ShopTestCase(certified_cluster.CertifiedTestCase):

  def make_shop(self, *flags: str) -> harness.Result:
    return harness.slipctl("cert", "client", *flags, "shop", "--ca-dir=ca", "--out=shop")


class ClusterTest(ShopTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.start_three()
    self.node = self.nodes[0]
    self.assertEqual(self.make_shop(*GRANTS).code, 0)
    self.values = {OWN: b"1", SHARED: b"2", **dict.fromkeys(FOREIGN, SECRET)}
    for key, value in self.values.items():
      self.assertEqual(self.ctl(self.node, "put", key.decode(), value.decode(),
                                "--level=all").code, 0)
    channel = self.enterContext(self.channel(self.node, "shop"))
    self.stubs = {**vars(kv_grpc.KvServiceStub(channel)),
                  **vars(admin_grpc.AdminServiceStub(channel))}
    context = ssl.create_default_context(cafile="shop/ca.crt")
    context.load_cert_chain("shop/tls.crt", "shop/tls.key")
    self.https = self.enterContext(contextlib.closing(
        http.client.HTTPSConnection(self.node.admin(), context=context, timeout=SECONDS_MAX)))

  def shop(self, *arguments: str) -> harness.Result:
    return self.ctl(self.node, *arguments, client="shop")

  def is_allowed(self, name: str, *fields: dict) -> bool:
    """Makes a call by gRPC and, unless it is a stream, by HTTP. No answer may hold the secret."""
    (module, method), stub = METHODS[name], self.stubs[name]
    requests = [getattr(module, method.input_type.name)(**each) for each in fields]
    is_unary = isinstance(stub, grpc.UnaryUnaryMultiCallable)
    takes_many = isinstance(stub, grpc.StreamStreamMultiCallable)
    allowed = True
    try:
      answer = stub(iter(requests) if takes_many else requests[0], timeout=SECONDS_MAX)
      for response in [answer] if is_unary else answer:
        self.assertNotIn(SECRET, response.SerializeToString())
        if name == "Watch" and response.current:
          answer.cancel()
          break
    except grpc.RpcError as error:
      self.assertEqual(error.code(), grpc.StatusCode.PERMISSION_DENIED, (name, error.details()))
      self.assertEqual(dict(error.trailing_metadata())["slipstream-reason"], "ACCESS_DENIED")
      allowed = False
    if is_unary:
      answer = harness.ask(self.https, "POST", f"/{method.containing_service.full_name}/{name}",
                           json_format.MessageToJson(requests[0]),
                           {"Content-Type": "application/json"})
      self.assertEqual(answer.status, 200 if allowed else 403, (name, answer.body))
    return allowed

  def test_no_method_reaches_a_foreign_key(self):
    allowed = [*reads_of(OWN), *reads_of(SHARED), *writes_of(OWN), ("Wait", {}), ("Status", {}),
               *reads_within({"prefix": b"config/"}),
               *reads_within({"from": b"shop/7/", "to": b"shop/70"}),
               ("DeleteRange", {"range": {"prefix": b"shop/7/b"}})]
    refused = [*writes_of(SHARED), ("DeleteRange", {"range": {"prefix": b"config/"}}),
               ("CheckIn", {"name": "another"}),
               *reads_within({}), ("Scan", {"prefix": b"shop/7/"}), ("Prove", {"key": OWN})]
    for key in (*FOREIGN, b"absent"):
      refused += reads_of(key) + writes_of(key)
    for bounds in ({"prefix": b"shop/7"}, {"from": b"shop/7/"}, {"to": b"config0"},
                   {"from": b"shop/7.\xff", "to": b"shop/70"},
                   {"from": b"shop/7/", "to": b"shop/70\0"},
                   {"from": b"config/", "to": b"shop/70"}):
      refused += [*reads_within(bounds), ("DeleteRange", {"range": bounds})]
    # So is every other method, including one that is added later.
    refused += [(name, {}) for name in METHODS.keys() - {call[0] for call in allowed}]

    with self.steady_writes(self.nodes):
      self.assertEqual([call for call in allowed if not self.is_allowed(*call)], [])
      self.assertEqual([call for call in refused if self.is_allowed(*call)], [])
    for key, value in self.values.items():
      self.assertEqual(self.ctl(self.nodes[1], "get", key.decode(), "--level=all").text.strip(),
                       value.decode())

  def test_only_a_writer_sees_the_output_of_a_check(self):
    for prefix, output in ((b"config/", ""), (b"shop/7/", "secret")):
      report = {"prefix": prefix, "output": "secret"}
      self.assertTrue(self.is_allowed("ReportFolder", {"report": report}))
      listed = self.stubs["ListRollouts"](admin.ListRolloutsRequest(prefix=prefix), SECONDS_MAX)
      self.assertEqual([host.report.output for host in listed.rollouts[0].hosts], [output])
    self.assertFalse(self.is_allowed("ReportFolder", {"report": {"prefix": b"shop/"}}))
    self.assertFalse(self.is_allowed("ListRollouts", {"prefix": b"shop/"}))

  def test_the_short_routes_of_http_keep_the_grants(self):
    for verb, path, status in (("GET", "kv/config/a", 200), ("PUT", "kv/config/a", 403),
                               ("GET", "kv/billing/hidden", 403), ("GET", "list/shop/7/", 200),
                               ("GET", "list/shop/", 403), ("POST", "increment/shop/7", 403)):
      self.assertEqual(harness.ask(self.https, verb, f"/v1/{path}").status, status, path)

  def test_the_status_is_short(self):
    status = self.stubs["Status"](admin.StatusRequest(), timeout=SECONDS_MAX)
    self.assertLessEqual({field.name for field, _ in status.ListFields()},
                         {"node_name", "program_version", "epoch", "replication", "backup",
                          "disk_bytes", "disk_free_bytes", "conditions"})
    self.assertEqual([field.name for field, _ in status.conditions.ListFields()], ["ready"])
    self.assertRegex(self.shop("status").text, r"phase +ready")
    self.assertEqual(self.shop("status", "-o", "json").json["phase"], "ready")

  def test_commands_work_within_the_grants_and_are_refused_nothing(self):
    pathlib.Path("pairs.tsv").write_text("shop/7/b\t2\n")
    endpoints = ",".join(node.endpoint for node in self.nodes)
    for command, said in ((("import", "pairs.tsv"), ""),
                          (("export", "--prefix=shop/7/", "--format=tsv"), "shop/7/b\t2\n"),
                          (("scan", "--prefix=config/"), "config/a"),
                          (("lock", "shop/7/lock", "--", "echo", "held"), "held"),
                          (("explain", "config/a"), "n3"),
                          (("delete", "--prefix=shop/7/", "--yes"), "")):
      done = harness.slipctl(*command, endpoint=endpoints, SLIPCTL_TLS_DIR="shop")
      self.assertEqual(done.code, 0, done)
      self.assertIn(said, done.text)
    self.node.stop()
    self.assertNotIn("access_denied", self.node.log())

  def test_the_log_names_the_client_and_no_key(self):
    self.cert("client", "boss", "--role=admin", "--ca-dir=ca", "--out=boss")
    self.assertIn('the prefix "billing/", and the client may only read "config/"',
                  self.shop("delete", "--prefix=billing/", "--yes").error)
    for _ in range(100):
      self.assertFalse(self.is_allowed("Get", {"key": FOREIGN[0]}))
    self.assertEqual(self.shop("delete", "--prefix=shop/7/", "--yes").code, 0)
    self.assertEqual(self.ctl(self.node, "snapshot", "fetch", "backups").code, 0)
    self.assertEqual(self.ctl(self.node, "member", "remove", "n3", "--yes", client="boss").code, 0)
    for client, call in (("writer shop", "DeleteRange"), ("writer app", "FetchSnapshot"),
                         ("admin boss", "ChangeMembers")):
      line = f"{client} of the cluster slipstream has called {call}"
      wait_until(lambda: line in self.node.log(), what=line)
    counts = re.findall(r"writer shop [^\n]* was refused Get(?: (\d+) times)?", self.node.log())
    self.assertEqual(sum(int(count or 1) for count in counts), 200)
    self.assertLess(len(counts), 100)
    self.assertNotRegex(self.node.log(), "billing|shop/7")


class CertificateTest(ShopTestCase):

  def setUp(self):
    super().setUp()
    self.cert("init", "--ca-dir=ca")

  def test_grants_outlast_a_renewal_and_a_new_authority(self):
    self.assertEqual(self.make_shop(*GRANTS, "--read", "[a,b]", "--read", "{}").error, "")
    for action in (("renew",), ("add-authority",), ("switch-authority", "--force")):
      self.assertEqual(harness.slipctl("cert", *action, "shop", "--ca-dir=ca").code, 0)
    self.assertIn("URI:slipstream://slipstream/writer/shop?read=config%2F&read=%5Ba%2Cb%5D"
                  "&read=%7B%7D&write=shop%2F7%2F\n",
                  harness.run(["openssl", "x509", "-in", "shop/tls.crt", "-text"]).text)
    self.assertRegex(self.cert("show", "shop").text, "may write +shop/7/")
    self.assertEqual(self.cert("show", "shop", "-o", "json").json["grants"][0],
                     {"access": "read", "prefix": "config/"})

  def test_a_placeholder_that_was_not_replaced_is_a_prefix_too(self):
    self.assertIn('It may only write "{}".', self.make_shop("--role=writer", "--write={}").text)

  def test_doubtful_grants_make_no_certificate(self):
    for flags, cause in ((("--role=writer", "--write", ""), "--write"),
                         (("--role=reader", "--write=a/"), "a reader cannot"),
                         (("--role=admin", "--read=a/"), "only a reader or a writer"),
                         (("--read=a/",) * 17, "17 grants"),
                         (("--read=" + "/" * 700,), "of at most 2048")):
      done = self.make_shop(*flags)
      self.assertEqual(done.code, 2, done)
      self.assertIn(cause, done.error)
      self.assertFalse(os.path.exists("shop"))

  def test_a_prefix_that_may_not_be_meant_gets_a_warning(self):
    warnings = self.make_shop("--read=shop/1", "--read=config/*").error
    self.assertIn("shop/12/", warnings)
    self.assertIn("no pattern", warnings)

  def test_a_wider_certificate_of_the_name_is_told_until_it_is_revoked(self):
    self.make_client("shop")
    hint = re.search("hint: slipctl cert (.*)", self.make_shop(*GRANTS, "--replace").error)
    self.cert(*hint.group(1).split())
    self.assertEqual(self.make_shop(*GRANTS, "--replace").error, "")

  def test_a_plain_identity_beside_a_limited_one_is_refused(self):
    self.make_client("shop")
    plain = "URI:slipstream://slipstream/writer/shop"
    for query, cause in (("read=a", "more than one identity"), ("read=a/", "invalid grants")):
      made = harness.run(["openssl", "req", "-x509", "-key", "shop/tls.key", "-subj", "/CN=shop",
                          "-CA", "ca/ca.crt", "-CAkey", "ca/ca.key", "-out", "shop/tls.crt",
                          "-addext", f"subjectAltName={plain},{plain}?{query}"])
      self.assertEqual(made.code, 0, made)
      self.assertIn(cause, harness.slipctl("cert", "show", "shop").error)


if __name__ == "__main__":
  harness.main()
