"""Both ends of the load on a workload's gateway. Each reads one JSON command per line, and responds with one line.

    workload_load.py sender CORE [PORT [ADDRESS]]     takes commands on PORT of ADDRESS (127.0.0.1), or on stdin
    workload_load.py sink CORE                        listens on SINK_ADDRESS; takes commands on stdin
"""
import json
import os
import resource
import select
import socket
import statistics
import struct
import sys
import tempfile
import time
from collections.abc import Iterable
from typing import Any, TextIO

SINK_ADDRESS = "127.0.0.2"
BLOCK_BYTES = 4 << 20
CONNECTIONS_AT_ONCE = 200
TIMEOUT_SECONDS = 60


class Sender:
    """Runs inside the workload, and outside it for the baseline. Each connection starts with a byte that the sink returns."""

    def __init__(self) -> None:
        self.held: list[socket.socket] = []

    @staticmethod
    def open(address: str, port: int) -> socket.socket:
        connection = socket.socket()
        # Closing resets the connection, so that thousands of them do not use up the ports in TIME_WAIT.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.connect((address, port))
        connection.send(b"?")
        return connection

    @staticmethod
    def confirm(connection: socket.socket) -> None:
        if connection.recv(1) != b"?":
            raise ConnectionError("the sink did not respond")

    @staticmethod
    def resolve(host: str) -> str:
        return socket.gethostbyname(host)

    def bulk(self, address: str, port: int, seconds: float) -> dict[str, float]:
        with self.open(address, port) as connection, tempfile.TemporaryFile() as block:
            self.confirm(connection)
            block.write(bytes(BLOCK_BYTES))
            block.flush()
            sent, started = 0, time.monotonic()
            while time.monotonic() < started + seconds:
                sent += os.sendfile(connection.fileno(), block.fileno(), 0, BLOCK_BYTES)
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)  # The sink closes when it has everything.
            return {"bytes": sent, "seconds": time.monotonic() - started}

    def connect(self, address: str, port: int, seconds: float) -> float:
        """The median time of a connection and its first round trip, in microseconds."""
        times, end = [], time.monotonic() + seconds
        while (started := time.monotonic()) < end:
            with self.open(address, port) as connection:
                self.confirm(connection)
                times.append((time.monotonic() - started) * 1e6)
        return statistics.median(times)

    def hold(self, address: str, port: int, count: int) -> None:
        """Closes the connections that are held, and opens `count` new ones."""
        while self.held:
            self.held.pop().close()
        while len(self.held) < count:
            opened = [self.open(address, port) for _ in range(min(CONNECTIONS_AT_ONCE, count - len(self.held)))]
            self.held += opened
            for connection in opened:
                self.confirm(connection)

    def send_until_cut(self) -> int:
        """Sends on all held connections in turn. Returns how many are still open at the timeout."""
        end, block = time.monotonic() + TIMEOUT_SECONDS, bytes(1024)
        while self.held and time.monotonic() < end:
            for connection in list(self.held):
                try:
                    connection.send(block, socket.MSG_DONTWAIT)
                except BlockingIOError:
                    pass
                except ConnectionError:
                    self.held.remove(connection)
                    connection.close()
        return len(self.held)

    def serve(self, commands: Iterable[str], responses: TextIO) -> None:
        for line in commands:
            name, *arguments = json.loads(line)
            print(json.dumps(getattr(self, name)(*arguments)), file=responses, flush=True)


class Sink:
    """Returns the first byte of each connection and discards the rest. It responds to any command with its totals."""

    def __init__(self) -> None:
        self.listener = socket.create_server((SINK_ADDRESS, 0), backlog=4096)
        self.events = select.epoll()
        self.connections: dict[int, socket.socket] = {}
        self.new: set[int] = set()
        self.buffer = bytearray(BLOCK_BYTES)
        self.received, self.last_byte_at = 0, 0.0

    def accept(self) -> None:
        connection = self.listener.accept()[0]
        self.connections[connection.fileno()] = connection
        self.new.add(connection.fileno())
        self.events.register(connection, select.EPOLLIN)

    def receive(self, descriptor: int) -> None:
        connection = self.connections[descriptor]
        try:
            size = connection.recv_into(self.buffer, 0, socket.MSG_TRUNC)  # The kernel drops the bytes without copying them.
            if size and descriptor in self.new:
                self.new.remove(descriptor)
                connection.send(b"?")
            elif size:
                self.received, self.last_byte_at = self.received + size, time.monotonic()
        except ConnectionError:
            size = 0
        if not size:
            self.connections.pop(descriptor).close()

    def totals(self) -> dict[str, Any]:
        return {"port": self.listener.getsockname()[1], "open": len(self.connections), "bytes": self.received, "last_byte_at": self.last_byte_at}

    def serve(self) -> None:
        self.events.register(self.listener, select.EPOLLIN)
        self.events.register(sys.stdin, select.EPOLLIN)
        while True:
            for descriptor, _ in self.events.poll():
                if descriptor == self.listener.fileno():
                    self.accept()
                elif descriptor in self.connections:
                    self.receive(descriptor)
                elif sys.stdin.readline():
                    print(json.dumps(self.totals()), flush=True)
                else:
                    return


def main() -> None:
    role, core, *port = sys.argv[1:]
    if os.cpu_count() != 1:
        os.sched_setaffinity(0, {int(core)})
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    if role == "sink":
        Sink().serve()
    elif port:
        with socket.create_server((port[1] if port[1:] else "127.0.0.1", int(port[0]))) as listener, listener.accept()[0] as control:
            Sender().serve(control.makefile("r"), control.makefile("w"))
    else:
        Sender().serve(sys.stdin, sys.stdout)


if __name__ == "__main__":
    main()
