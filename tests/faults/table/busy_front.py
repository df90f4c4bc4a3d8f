"""Stands in for a node that is too busy for some calls. A real one takes a million keys."""

import concurrent.futures
import contextlib
import copy
import threading
from typing import Collection, Iterator

import grpc

from tests.faults.table.machine import Machine


class _Front(grpc.GenericRpcHandler):

  def __init__(self, channel: grpc.Channel, late_methods: Collection[str]):
    self._channel, self._late_methods = channel, late_methods

  def service(self, call: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler:
    def answer(request: bytes, context: grpc.ServicerContext) -> bytes:
      if call.method.rpartition("/")[2] not in self._late_methods:
        return self._channel.unary_unary(call.method)(request)
      has_ended = threading.Event()
      if context.add_callback(has_ended.set):
        has_ended.wait()
      return b""

    return grpc.unary_unary_rpc_method_handler(answer)


@contextlib.contextmanager
def busy_front(machine: Machine, late_methods: Collection[str]) -> Iterator[Machine]:
  """Yields `machine` behind a plain port that passes on all calls but those of `late_methods`."""
  with machine.new_channel() as channel, concurrent.futures.ThreadPoolExecutor(4) as pool:
    server = grpc.server(pool, [_Front(channel, late_methods)])
    front = copy.copy(machine)
    front.endpoint = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    front.client_directory = None
    server.start()
    try:
      yield front
    finally:
      server.stop(None).wait()
