"""A node that misbehaves on purpose: answers that no healthy slipstreamd gives."""

import concurrent.futures
import inspect
import threading

import grpc

KV = "/slipstream.v1.KvService/"
ADMIN = "/slipstream.v1.AdminService/"


class FakeNode(grpc.GenericRpcHandler):
  """Answers each call by the function that `answers` has for its full name.

  The function gets the encoded request and the context, and returns the encoded response; or as a
  generator it yields those of a stream.
  """

  def __init__(self, answers: dict):
    self._answers = answers
    self._stopping = threading.Event()
    self._server = grpc.server(concurrent.futures.ThreadPoolExecutor(max_workers=4))
    self._server.add_generic_rpc_handlers((self,))
    self.endpoint = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
    self._server.start()

  def service(self, handler_call_details):
    answer = self._answers.get(handler_call_details.method)
    if inspect.isgeneratorfunction(answer):
      return grpc.unary_stream_rpc_method_handler(answer)
    return grpc.unary_unary_rpc_method_handler(answer) if answer else None

  def silence(self, _request: bytes, _context) -> bytes:
    """An answer that comes only when the test is over."""
    self._stopping.wait()
    return b""

  def add(self, method: str, answer):
    self._answers[method] = answer

  def stop(self):
    self._stopping.set()
    self._server.stop(None).wait()


def refuse(code: grpc.StatusCode, message: str, reason: str = "", version: str = ""):
  """Returns an answer that is an error."""
  def answer(_request: bytes, context) -> bytes:
    trailers = {"slipstream-reason": reason, "slipstream-version": version}
    context.set_trailing_metadata(tuple((name, text) for name, text in trailers.items() if text))
    context.abort(code, message)
    return b""
  return answer


def forward(endpoint: str, method: str):
  """Returns an answer that is what the node at `endpoint` gives."""
  channel = grpc.insecure_channel(endpoint, options=(("grpc.enable_http_proxy", 0),))
  if method in (KV + "Scan", KV + "List"):
    def stream(request: bytes, _context):
      yield from channel.unary_stream(method)(request)
    return stream

  def answer(request: bytes, context) -> bytes:
    try:
      return channel.unary_unary(method)(request)
    except grpc.RpcError as error:
      context.set_trailing_metadata(error.trailing_metadata())
      return context.abort(error.code(), error.details())
  return answer
