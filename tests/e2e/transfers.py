"""Downloads and uploads that stay under way while a test does something else."""
import select
import socket
import threading

from holdfast import Holdfast
from raw import Wire

#: A cut takes a quarter of a second. This allows for a busy machine, and is below the server's own timeouts for slow clients.
CUT_SECONDS = 8
#: More than the kernel's buffers take.
LARGE_BYTES = 9 << 20


class Transfer(Wire):
    def __init__(self, server: Holdfast, profile: str | None, head: str) -> None:
        super().__init__(server.url, server.context(profile))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        assert self.send(f"{head}Host: holdfast\r\n\r\n".encode())

    def is_cut(self) -> bool:
        """Waits for the server to end the connection, and reads nothing meanwhile."""
        poll = select.poll()
        poll.register(self.socket, select.POLLRDHUP)
        return bool(poll.poll(CUT_SECONDS * 1000))


class StalledDownload(Transfer):
    def __init__(self, server: Holdfast, path: str, profile: str | None = None) -> None:
        super().__init__(server, profile, f"GET {path} HTTP/1.1\r\n")
        assert self.more() and self.left.startswith(b"HTTP/1.1 200"), self.left

    def read_to_end(self) -> int:
        """The number of bytes that came in all."""
        while self.more():
            pass
        return len(self.left)


class SlowDownload(StalledDownload):
    """Reads a record of TLS every 20 ms."""

    def __init__(self, server: Holdfast, path: str) -> None:
        super().__init__(server, path)
        self.hurry = threading.Event()
        self.reader = threading.Thread(target=self.read_slowly, daemon=True)
        self.reader.start()

    def read_slowly(self) -> None:
        while not self.hurry.wait(0.02) and self.more():
            pass

    def read_to_end(self) -> int:
        self.hurry.set()
        self.reader.join()
        return super().read_to_end()


class OpenUpload(Transfer):
    """A request that has sent the first half of `data`: a PATCH to an upload's link, or with a profile a PUT."""

    def __init__(self, server: Holdfast, path: str, data: bytes, profile: str | None = None) -> None:
        tus = "Tus-Resumable: 1.0.0\r\nUpload-Offset: 0\r\nContent-Type: application/offset+octet-stream\r\n"
        head = f"PUT {path} HTTP/1.1\r\nContent-Type: video/mp4\r\n" if profile else f"PATCH {path} HTTP/1.1\r\n{tus}"
        super().__init__(server, profile, f"{head}Content-Length: {len(data)}\r\n")
        self.rest = data[len(data) // 2:]
        assert self.send(data[:len(data) // 2])

    def finish(self) -> int | None:
        """The status, or None if the connection has ended."""
        self.send(self.rest)
        answer = self.answer()
        return answer and answer[0]
