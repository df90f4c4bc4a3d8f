"""A stream ends if a stopping node refuses it, and gRPC has no connection to repeat it on."""

import asyncio
import socket
import struct
import threading

import grpc

from case import SECONDS_MAX, check, in_event_loop
from slipstream_kv._asyncio import AsyncioRuntime
from slipstream_kv._blocking import BlockingRuntime
from slipstream_kv._generated import kv_pb2
from slipstream_kv._runtime import Target
from slipstream_kv._threads import run

# Of HTTP/2.
PREFACE_BYTES, HEAD_BYTES = 24, 9
HEADERS, SETTINGS, PING, GOAWAY = 1, 4, 6, 7
STREAM_ID_MAX = 2**31 - 1


class StoppingNode:
  """Takes one connection, and stops in the two steps of HTTP/2 when the first call has come."""

  def __init__(self):
    self._listener = socket.create_server(("127.0.0.1", 0))
    self._listener.settimeout(SECONDS_MAX)
    self.target = Target(f"127.0.0.1:{self._listener.getsockname()[1]}", "", None)

  def announce_stop(self):
    with self._listener:
      self._socket = self._listener.accept()[0]
    self._socket.settimeout(SECONDS_MAX)
    self._file = self._socket.makefile("rb")
    self._file.read(PREFACE_BYTES)
    self._send(SETTINGS, b"")
    self._await(HEADERS)
    self._send(GOAWAY, struct.pack(">II", STREAM_ID_MAX, 0))
    self._send(PING, b"stopping")
    self._await(PING, b"stopping")

  def refuse_all(self):
    self._send(GOAWAY, struct.pack(">II", 0, 0))

  def _send(self, kind, body):
    self._socket.sendall(len(body).to_bytes(3, "big") + struct.pack(">BBI", kind, 0, 0) + body)

  def _await(self, kind, body=None):
    while True:
      head = self._file.read(HEAD_BYTES)
      read = self._file.read(int.from_bytes(head[:3], "big"))
      if head[3] == kind and body in (None, read):
        return


async def watch(channel):
  await channel.stream("Watch", kv_pb2.WatchRequest()).read(2 * SECONDS_MAX)


CALLS = (
    lambda channel: channel.collect("Pipeline", iter([kv_pb2.PipelineRequest()]), 2 * SECONDS_MAX),
    lambda channel: channel.collect("List", kv_pb2.ListRequest(), 2 * SECONDS_MAX),
    watch,
)


async def code_of(call):
  with check.assertRaises(grpc.RpcError) as raised:
    await call
  return raised.exception.code()


async def fail_to_connect(channel):
  check.assertEqual(await code_of(channel.call("Wait", kv_pb2.WaitRequest(), SECONDS_MAX)),
                    grpc.StatusCode.UNAVAILABLE)


def test_it_ends_for_a_thread():
  for call in CALLS:
    node, codes = StoppingNode(), []
    channel = BlockingRuntime().connect(node.target)
    thread = threading.Thread(target=lambda: codes.append(run(code_of(call(channel)))), daemon=True)
    thread.start()
    node.announce_stop()
    run(fail_to_connect(channel))
    node.refuse_all()
    thread.join(SECONDS_MAX)
    check.assertEqual(codes, [grpc.StatusCode.UNAVAILABLE])


@in_event_loop
async def test_it_ends_for_a_task():
  for call in CALLS:
    node = StoppingNode()
    channel = AsyncioRuntime().connect(node.target)
    task = asyncio.create_task(code_of(call(channel)))
    await asyncio.to_thread(node.announce_stop)
    await fail_to_connect(channel)
    node.refuse_all()
    check.assertEqual(await asyncio.wait_for(task, SECONDS_MAX), grpc.StatusCode.UNAVAILABLE)
