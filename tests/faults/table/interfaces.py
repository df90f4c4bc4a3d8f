"""Each way in which a plain user calls a node. No call names a level, a token or an option.

An interface has those of these methods that it can do: put, get, delete, list, count, watch, incr,
delete_prefix, add_item and items. Keys and values are text, and reads return the values that they
have found. A call that fails raises Refusal. An interface is for one thread.
"""

import base64
import contextlib
import itertools
import json
import subprocess
import time
from concurrent.futures import Future
from typing import Dict, Iterator, Sequence

from tests import harness
from tests.clients import scenario
from tests.faults.table.client import DATABASE, Client, Refusal
from tests.faults.table.machine import Machine
from tests.harness.cluster import kv, kv_grpc

Values = Dict[str, str]

REDIS_ROOT = DATABASE.decode() + "plain/"
# The deadline of the interfaces that have none of their own.
_CALL_SECONDS = 5


class Interface:
  name: str
  root = "plain/"  # Of its keys.
  pause_seconds = 1.5  # Between two calls of one kind. The costly interfaces are used less often.

  def __init__(self, machine: Machine):
    self.machine = machine

  def close(self):
    pass


class _Connected(Interface):

  def __init__(self, machine: Machine):
    super().__init__(machine)
    self._client = Client(machine, promises=None)
    self._client.patience_seconds = self._client.later_patience_seconds = _CALL_SECONDS

  def close(self):
    self._client.close()


def _values(items) -> Values:
  return {item.key.decode(): item.value.decode() for item in items}


class Grpc(_Connected):
  name = "gRPC"
  _channel = None

  def close(self):
    if self._channel is not None:
      self._channel.close()
      self._channel = None

  def put(self, key: str, value: str):
    self._call("Put", kv.PutRequest(key=key.encode(), value=value.encode()))

  def get(self, key: str) -> Values:
    try:
      return {key: self._call("Get", kv.GetRequest(key=key.encode())).value.decode()}
    except Refusal as refusal:
      if refusal.reason != "KEY_NOT_FOUND":
        raise
      return {}

  def list(self, prefix: str) -> Values:
    with self._stream("List", kv.ListRequest(range={"prefix": prefix.encode()})) as pages:
      return _values(item for page in pages for item in page.items)

  def count(self, prefix: str) -> int:
    return self._call("Count", kv.CountRequest(range={"prefix": prefix.encode()})).count

  def watch(self, prefix: str) -> Values:
    values = {}
    request = kv.WatchRequest(range={"prefix": prefix.encode()}, present=True)
    with self._stream("Watch", request) as responses:
      for response in responses:
        for event in response.events:
          values[event.key.decode()] = None if event.deleted else event.value.decode()
        if response.current:
          return {key: value for key, value in values.items() if value is not None}
    raise Refusal(f"{self.machine} has ended the watch")

  def incr(self, key: str) -> int:
    return self._call("Increment", kv.IncrementRequest(key=key.encode())).value

  def delete_prefix(self, prefix: str):
    request = kv.DeleteRangeRequest(range={"prefix": prefix.encode()})
    with self._stream("DeleteRange", request) as responses:
      list(responses)

  def _call(self, method: str, request):
    with self._stub() as stub:
      return getattr(stub, method)(request, timeout=_CALL_SECONDS)

  @contextlib.contextmanager
  def _stream(self, method: str, request) -> Iterator:
    with self._stub() as stub:
      call = getattr(stub, method)(request, timeout=_CALL_SECONDS)
      try:
        yield call
      finally:
        call.cancel()

  @contextlib.contextmanager
  def _stub(self) -> Iterator:
    """Python's gRPC drives a handshake only while a call waits, so a broken channel is replaced."""
    if self._channel is None:
      self._channel = self.machine.new_channel()
    try:
      with self._client.refusing_as_grpc():
        yield kv_grpc.KvServiceStub(self._channel)
    except Refusal as refusal:
      if refusal.reason == "UNAVAILABLE":
        self.close()
      raise


class Http(_Connected):
  name = "HTTP"

  def put(self, key: str, value: str):
    self._client.request("PUT", f"/v1/kv/{key}", value.encode())

  def get(self, key: str) -> Values:
    answer = self._client.request("GET", f"/v1/kv/{key}")
    return {} if answer.status == 404 else {key: answer.body.decode()}

  def list(self, prefix: str) -> Values:
    values, rest = {}, ""
    while True:
      page = json.loads(self._client.request("GET", f"/v1/list/{prefix}?values=true{rest}").body)
      values |= {item["key"]: item["value"] for item in page["items"]}
      if not page["next_page_token"]:
        return values
      rest = f"&page_token={page['next_page_token']}"

  def count(self, prefix: str) -> int:
    request = json.dumps({"range": {"prefix": base64.b64encode(prefix.encode()).decode()}})
    answer = self._client.request("POST", "/slipstream.v1.KvService/Count", request.encode(),
                                  {"Content-Type": "application/json"})
    return int(json.loads(answer.body).get("count", 0))

  def incr(self, key: str) -> int:
    return int(self._client.request("POST", f"/v1/increment/{key}").body)


class Redis(_Connected):
  """The item ITEM of the hash KEY counts as a key KEY#ITEM."""
  name = "Redis"
  root = REDIS_ROOT

  def put(self, key: str, value: str):
    self._send("set", key, value)

  def get(self, key: str) -> Values:
    return {} if (value := self._send("get", key)) is None else {key: value.decode()}

  def delete(self, key: str):
    self._send("del", key)

  def list(self, prefix: str) -> Values:
    keys = self.keys(prefix)
    replies = self._client.pipeline([("get", _name(key)) for key in keys])
    return {key: reply.decode() for key, reply in zip(keys, replies) if reply is not None}

  def keys(self, prefix: str) -> Sequence[str]:
    return [(DATABASE + name).decode() for name in self._send("keys", prefix + "*")]

  def incr(self, key: str) -> int:
    return self._send("incr", key)

  def add_item(self, item: str, value: str):
    self._send("hset", *item.split("#"), value)

  def items(self, prefix: str) -> Values:
    """`prefix` is KEY#."""
    words = [word.decode() for word in self._send("hgetall", prefix.removesuffix("#"))]
    return {prefix + item: value for item, value in zip(words[::2], words[1::2])}

  def _send(self, command: str, key: str, *words: str):
    return self._client.pipeline([(command, _name(key), *words)])[0]


def _name(key: str) -> bytes:
  return key.encode().removeprefix(DATABASE)


class Slipctl(Interface):
  """It cannot watch, as its output does not say when a watch is current."""
  name = "slipctl"
  pause_seconds = 8

  def put(self, key: str, value: str):
    self._run("put", key, value)

  def get(self, key: str) -> Values:
    done = self._run("get", key, "-o", "json", codes=(0, harness.NOT_FOUND))
    return {} if done.code else {key: done.json["value"]}

  def list(self, prefix: str) -> Values:
    lines = self._run("scan", f"--prefix={prefix}", "-o", "json").out.splitlines()
    return {item["key"]: item["value"] for item in map(json.loads, lines)}

  def count(self, prefix: str) -> int:
    return self._run("count", f"--prefix={prefix}", "-o", "json").json["keys"]

  def incr(self, key: str) -> int:
    return self._run("incr", key, "-o", "json").json["value"]

  def delete_prefix(self, prefix: str):
    self._run("delete", f"--prefix={prefix}", "--yes")

  def _run(self, *arguments: str, codes: tuple = (0,)) -> harness.Result:
    try:
      done = self.machine.slipctl(*arguments)
    except subprocess.TimeoutExpired as error:
      raise Refusal(f"{self.machine} lets slipctl wait for {error.timeout} s") from None
    if done.code not in codes:
      raise Refusal(f"slipctl at {self.machine} has exit code {done.code}: {done.error.strip()}")
    return done


class Library(Interface):
  """All users of one library at one machine share a client, as the threads of a program do."""
  pause_seconds = 3
  _watch_numbers = itertools.count()

  def __init__(self, machine: Machine, library: str, driver: scenario.Driver):
    super().__init__(machine)
    self.name = library
    self._driver = driver

  @staticmethod
  def open(machine: Machine, driver: scenario.Driver):
    tls = {"tls_dir": machine.client_directory} if machine.client_directory else {}
    driver.open(endpoints=[machine.endpoint], **tls)

  def put(self, key: str, value: str):
    self._run("put", key=key, value=value)

  def get(self, key: str) -> Values:
    return {key: item["value"]} if (item := self._run("get", key=key)) else {}

  def list(self, prefix: str) -> Values:
    return {item["key"]: item["value"] for item in self._run("scan", prefix=prefix)}

  def watch(self, prefix: str) -> Values:
    """A watch tries for ever, so its user gives it up."""
    name, values = str(next(self._watch_numbers)), {}
    deadline = time.monotonic() + _CALL_SECONDS
    begun = self._driver.begin("watch", name=name, prefix=prefix, present=True, progress=True)
    try:
      self._await(begun, deadline)
      while True:
        event = self._await(self._driver.begin("watch_next", name=name), deadline)
        if event["kind"] == "current":
          return values
        if event["kind"] == "put":
          values[event["key"]] = event["value"]
        else:
          values.pop(event["key"], None)
    finally:
      begun.add_done_callback(
          lambda _: begun.exception() or self._driver.begin("watch_close", name=name))

  def incr(self, key: str) -> int:
    return int(self._run("incr", key=key))

  def delete_prefix(self, prefix: str):
    self._run("delete_prefix", prefix=prefix)

  def _run(self, operation: str, **fields):
    return self._await(self._driver.begin(operation, **fields),
                       time.monotonic() + 2 * scenario.SECONDS_MAX)

  def _await(self, answer: Future, deadline: float):
    try:
      return answer.result(max(deadline - time.monotonic(), 0))
    except scenario.Failure as failure:
      assert failure.reason or failure.code, f"{self.name} has failed by itself: {failure}"
      raise Refusal(f"{self.name} at {self.machine} raises {failure.kind}: {failure.message}"
                    ) from None
    except TimeoutError:
      raise Refusal(f"{self.name} at {self.machine} gets no answer") from None
