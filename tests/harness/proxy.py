"""Stands before a real node, and spoils the calls that a test names. No kill is so well timed."""

import collections
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc

_STREAMED_ANSWERS = ("DeleteRange", "List", "Pipeline", "Watch")


class Proxy(grpc.GenericRpcHandler):
  """Leads from `endpoint` to a node without TLS."""

  def __init__(self, target: str):
    # How often each method was called.
    self.calls = collections.Counter()
    # For a method, how many of its next calls the node serves while the client gets no answer.
    self.answers_to_lose = collections.Counter()
    # For a method, what runs between each answer of the node and the client.
    self.on_answer = {}
    # For a method, what turns the bytes of each answer into those that the client gets.
    self.rewrites = {}
    # For a method, the reason with which its calls are refused before they reach the node. With
    # a method and a number from 1, it is for that call alone.
    self.refusals = {}
    # The code of a refusal, and whether its reason comes with it.
    self.refusal_code = grpc.StatusCode.UNAVAILABLE
    self.sends_reason = True
    # If it is set, a refusal waits until its call has so many seconds left.
    self.refusal_margin = None
    self.stopped = threading.Event()
    self._channel = grpc.insecure_channel(target, [("grpc.enable_http_proxy", 0)])
    # It answers pings as a node does, so keepalive sees nothing wrong.
    self._server = grpc.server(ThreadPoolExecutor(16), [self],
                               options=[("grpc.http2.max_ping_strikes", 0)])
    self.endpoint = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
    self._server.start()

  def close(self):
    stopping = self._server.stop(None)  # First, so that no answer that was held gets out.
    self.stopped.set()
    stopping.wait()
    self._channel.close()

  def service(self, handler_call_details):
    path = handler_call_details.method
    service, _, method = path.rpartition("/")
    if service == "/grpc.health.v1.Health":  # A keepalive, which any answer satisfies.
      return None

    def relay(requests, context):
      self.calls[method] += 1
      if reason := self.refusals.get(method) or self.refusals.get((method, self.calls[method])):
        if self.refusal_margin is not None:
          self.stopped.wait(context.time_remaining() - self.refusal_margin)
        if self.sends_reason:
          context.set_trailing_metadata([("slipstream-reason", reason)])
        context.abort(self.refusal_code, "the call is refused")
      loses = self.answers_to_lose[method] > 0
      self.answers_to_lose[method] -= loses
      call = self._channel.stream_stream(path)(requests)
      context.add_callback(call.cancel)
      try:
        answers = call if method in _STREAMED_ANSWERS and not loses else list(call)
        if loses:
          context.abort(grpc.StatusCode.UNAVAILABLE, "the answer is lost")
        for answer in answers:
          self.on_answer.get(method, lambda: None)()
          yield self.rewrites.get(method, bytes)(answer)
      except grpc.RpcError as error:
        context.set_trailing_metadata(error.trailing_metadata() or ())
        context.abort(error.code(), error.details())

    return grpc.stream_stream_rpc_method_handler(relay)
