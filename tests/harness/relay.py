"""A link that is long, thin or silent: it relays TCP on loopback, and holds back what it carries.

Not every kernel can delay packets, so this stands between the two ends. It acknowledges bytes at
once, so neither end sees TCP's own windows grow.
"""

import math
import queue
import socket
import threading
import time


class Relay:
  """Leads from `endpoint` to `target`. The first four attributes may change at any time."""

  def __init__(self, target: str, round_trip_seconds: float = 0):
    self.target = target  # Of new connections.
    self.round_trip_seconds = round_trip_seconds
    self.bytes_per_second = math.inf  # Of each connection, in each direction.
    # While it is clear nothing arrives, and nobody gets an error.
    self.is_open = threading.Event()
    self.is_open.set()
    self.carried_bytes = 0  # In both directions; about, as threads may miss each other's sums.
    self._listener = socket.create_server(("127.0.0.1", 0))
    self._sockets = [self._listener]
    self.endpoint = f"127.0.0.1:{self._listener.getsockname()[1]}"
    _in_background(self._accept)

  def close(self):
    self.is_open.set()
    for each in self._sockets:
      _shut(each)

  def _accept(self):
    with self._listener:
      while True:
        try:
          near, _ = self._listener.accept()
        except OSError:  # It was closed.
          return
        _in_background(self._connect, near)

  def _connect(self, near: socket.socket):
    self._travel(time.monotonic() + self.round_trip_seconds)  # TCP's own handshake.
    host, port = self.target.rsplit(":", 1)
    with near, socket.socket() as far:
      if far.connect_ex((host, int(port))) != 0:
        return
      for each in (near, far):
        each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._sockets.append(each)
      back = _in_background(self._carry, far, near)
      self._carry(near, far)
      back.join()

  def _carry(self, source: socket.socket, sink: socket.socket):
    under_way = queue.Queue()
    delivery = _in_background(self._deliver, under_way, sink)
    data = None
    while data != b"":
      try:
        data = source.recv(int(min(1 << 16, self.bytes_per_second / 10)))
      except OSError:  # To the other end, a reset is an end like any other.
        data = b""
      self.carried_bytes += len(data)
      time.sleep(len(data) / self.bytes_per_second)  # This is the width of the link.
      under_way.put((time.monotonic() + self.round_trip_seconds / 2, data))
    delivery.join()

  def _deliver(self, under_way: queue.Queue, sink: socket.socket):
    while True:
      due, data = under_way.get()
      self._travel(due)
      if not data:
        return _shut(sink)
      try:
        sink.sendall(data)
      except OSError:  # The way back tells the sender.
        return None

  def _travel(self, due: float):
    time.sleep(max(due - time.monotonic(), 0))  # This is the length of the link.
    self.is_open.wait()


def _in_background(function, *arguments) -> threading.Thread:
  thread = threading.Thread(target=function, args=arguments, daemon=True)
  thread.start()
  return thread


def _shut(connection: socket.socket):
  try:
    connection.shutdown(socket.SHUT_RDWR)
  except OSError:  # It has ended already.
    pass
