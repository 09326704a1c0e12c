"""What a client meets on bad days: a server that answers as a test says, and a way to the real one that can be closed."""
import contextlib
import http.server
import itertools
import json
import select
import socket
import ssl
import threading
import time


class Scripted:
    """Answers requests with what `answers` has, in its order, and keeps what came in `seen`; `coming` has the chunks of one that still comes.

    An answer is a status with headers and a body; or `drop`: the connection ends without one; `cut`: it ends amid one; `hang`: nothing comes;
    `late`: 200, after a fifth of a second. `breaks_after`: the next chunked request loses its connection after so many chunks, and takes no answer.
    """

    def __init__(self, holdfast_dir):
        self.answers, self.seen, self.coming, self.connections = [], [], b"", 0
        self.breaks_after = None
        self.ended = threading.Event()
        scripted = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True  # Otherwise each body waits 40 ms for the acknowledgement of its headers.

            def setup(self):
                super().setup()
                scripted.connections += 1

            def handle_one_request(self):
                if scripted.breaks_after == 0:  # Node sends a request's head only with its first chunk.
                    scripted.breaks_after, self.close_connection = None, True
                    return
                try:
                    super().handle_one_request()
                except OSError:  # The client has gone.
                    self.close_connection = True

            def _answer(self):
                scripted.seen.append((time.monotonic(), self.command, self.path, dict(self.headers), self._body()))
                scripted._play(self, *scripted.answers.pop(0))

            do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = _answer

            def _body(self):
                if self.headers.get("Transfer-Encoding") != "chunked":
                    return self.rfile.read(int(self.headers.get("Content-Length", 0)))
                body, last, scripted.breaks_after = bytearray(), scripted.breaks_after, None
                for chunks in itertools.count():
                    if chunks == last:
                        raise ConnectionAbortedError
                    if not (size := int(self.rfile.readline(), 16)):
                        break
                    body += self.rfile.read(size)
                    scripted.coming = body
                    self.rfile.readline()
                self.rfile.readline()
                return bytes(body)

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            daemon_threads = True
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)

            def finish_request(self, request, address):  # In the connection's own thread: a handshake holds up no other.
                with self.context.wrap_socket(request, server_side=True) as wrapped:
                    super().finish_request(wrapped, address)

            def handle_error(self, *_):  # A client that does not like this server's certificate, or has gone.
                pass

        Server.context.load_cert_chain(holdfast_dir / "tls/server.crt", holdfast_dir / "tls/server.key")
        self._server = Server(("127.0.0.1", 0), Handler)
        self.url = f"https://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def _play(self, handler, what, headers=None, body=b""):
        if what == "late":
            self.ended.wait(0.2)
            what = 200
        if what == "hang":
            self.ended.wait(60)
        if what in ("hang", "drop"):
            handler.close_connection = True
            return
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        handler.send_response(200 if what == "cut" else what)
        for name, value in (headers or {}).items():
            handler.send_header(name, value)
        handler.send_header("Content-Length", str(len(body) + (what == "cut")))
        handler.end_headers()
        handler.wfile.write(body)
        handler.close_connection = what == "cut"

    def close(self):
        self.ended.set()
        self._server.shutdown()
        self._server.server_close()


class Way:
    """A port that leads to a server's, also when that starts anew on another one; closed, it refuses connections."""

    def __init__(self):
        # It never listens, and keeps the port from others while the way is closed.
        self._holder = self._bound(0)
        self._listening = None
        self.url = f"https://127.0.0.1:{self._holder.getsockname()[1]}"

    @staticmethod
    def _bound(port):
        one = socket.socket()
        one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        one.bind(("127.0.0.1", port))
        return one

    def lead_to(self, port):
        self._listening = self._bound(self._holder.getsockname()[1])
        self._listening.listen(64)
        threading.Thread(target=self._accept, args=(self._listening, port), daemon=True).start()

    def close(self):
        if self._listening:
            self._listening.shutdown(socket.SHUT_RDWR)  # Wakes the thread that accepts.
            self._listening.close()
            self._listening = None

    def _accept(self, listening, port):
        while True:
            try:
                near, _ = listening.accept()
            except OSError:
                return
            threading.Thread(target=self._carry, args=(near, port), daemon=True).start()

    @staticmethod
    def _carry(near, port):
        with near:
            try:
                with socket.create_connection(("127.0.0.1", port)) as far:
                    other = {near: far, far: near}
                    while True:
                        for one in select.select([near, far], [], [])[0]:
                            data = one.recv(65536)
                            if not data:
                                return
                            other[one].sendall(data)
            except OSError:
                return


class Proxy(Way):
    """An HTTP proxy whose tunnels all lead to one port on loopback. `seen` has the head of each request.

    `answer` is a status; or `drop`: it closes the connection; `hang`: it says nothing; `inspect`: it opens the tunnel and speaks no TLS in it.
    """

    def __init__(self, port):
        super().__init__()
        self.url = self.url.replace("https:", "http:")
        self.answer, self.seen = 200, []
        self.lead_to(port)

    def _carry(self, near, port):
        with near, near.makefile("rb", buffering=0) as lines, contextlib.suppress(OSError):
            self.seen.append(b"".join(itertools.takewhile(bytes.strip, lines)).decode())
            if self.answer == "hang":
                near.recv(1)
            elif self.answer != "drop":
                near.sendall(f"HTTP/1.1 {200 if self.answer == 'inspect' else self.answer} As the test says\r\n\r\n".encode())
            if self.answer == "inspect":
                near.recv(65536)
                near.sendall(b"HTTP/1.1 403 Forbidden\r\n\r\n")
            if self.answer == 200:
                super()._carry(near, port)
