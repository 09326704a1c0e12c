"""The servers outside the sandbox. Both listen only on a loopback interface."""
import email
import email.policy
import pathlib
import queue
import socket
import socketserver
import ssl
import subprocess
import threading
import time
from dataclasses import dataclass

MAIL_HOST, MAIL_ADDRESS, MAIL_PORT = "mail.example", "127.0.0.2", 2525
TELEMETRY_HOST, TELEMETRY_ADDRESS, TELEMETRY_PORT = "telemetry.example", "127.0.0.3", 4318


def available_port(address: str, wanted: int) -> int:
    """`wanted` if it is free, otherwise any free port."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((address, wanted))
        except OSError:
            probe.bind((address, 0))
        return int(probe.getsockname()[1])


class Mock(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True

    def __init__(self, address: str, wanted_port: int, handler: type[socketserver.BaseRequestHandler]) -> None:
        self.port = available_port(address, wanted_port)
        super().__init__((address, self.port), handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


@dataclass
class Mail:
    to: str
    subject: str
    body: str
    tls_version: str


class SmtpSession(socketserver.BaseRequestHandler):
    """The part of RFC 5321 and RFC 3207 that a client needs to send a message. Mail is accepted only after STARTTLS."""
    server: "MailServer"

    def handle(self) -> None:
        with self.request.makefile("rb") as lines:
            self.request.sendall(b"220 mail.example ESMTP\r\n")
            while (line := lines.readline().upper()) != b"STARTTLS\r\n":
                if not line:
                    return
                self.request.sendall(b"250-mail.example\r\n250 STARTTLS\r\n" if line.startswith(b"EHLO") else b"530 Use STARTTLS first\r\n")
        self.request.sendall(b"220 Ready to start TLS\r\n")
        with self.server.tls.wrap_socket(self.request, server_side=True) as secured:
            if self.server.stalls:
                self.stall(secured)
            else:
                self.receive(secured)

    def stall(self, secured: ssl.SSLSocket) -> None:
        self.server.stalled.set()
        try:
            while secured.recv(4096):
                pass
        except OSError:
            pass  # The gateway resets the connection.
        self.server.stalled_until.put(time.monotonic())

    def receive(self, secured: ssl.SSLSocket) -> None:
        with secured.makefile("rb") as lines:
            while (line := lines.readline().upper()) not in (b"", b"QUIT\r\n"):
                if line == b"DATA\r\n":
                    secured.sendall(b"354 End with a dot\r\n")
                    text = b""
                    while (line := lines.readline()) not in (b"", b".\r\n"):
                        text += line.removeprefix(b".")
                    message = email.message_from_bytes(text, policy=email.policy.default)
                    self.server.inbox.put(Mail(message["To"], message["Subject"], str(message.get_payload()), str(secured.version())))
                secured.sendall(b"250 OK\r\n")
            if line:
                secured.sendall(b"221 Bye\r\n")


class MailServer(Mock):
    """The agreed destination. While `stalls` is set, it keeps each connection open and does not respond after STARTTLS."""

    def __init__(self, certificate: pathlib.Path, key: pathlib.Path) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "30",
                        "-subj", f"/CN={MAIL_HOST}", "-addext", f"subjectAltName=DNS:{MAIL_HOST}",
                        "-addext", "keyUsage=digitalSignature,keyCertSign", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)
        self.inbox: queue.Queue[Mail] = queue.Queue()
        self.stalls, self.stalled = False, threading.Event()
        self.stalled_until: queue.Queue[float] = queue.Queue()
        super().__init__(MAIL_ADDRESS, MAIL_PORT, SmtpSession)


class TelemetrySession(socketserver.BaseRequestHandler):
    server: "TelemetryServer"

    def handle(self) -> None:
        self.server.connections += 1
        self.request.recv(65536)
        self.request.sendall(b"HTTP/1.0 204 No Content\r\n\r\n")


class TelemetryServer(Mock):
    """The destination that was not agreed. It counts connections, whatever they carry."""

    def __init__(self, address: str = TELEMETRY_ADDRESS) -> None:
        self.connections = 0
        super().__init__(address, TELEMETRY_PORT, TelemetrySession)
