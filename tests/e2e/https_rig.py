"""For tests of HTTPS ports: a certificate authority, and an HTTP app whose responses the test chooses."""
import base64
import hashlib
import http.client
import http.server
import json
import socket
import ssl
import subprocess
import threading

from holdfast import HANG_SECONDS

HOST, APP_PORT = "git.example", 8001


def https_port(hosts=(HOST,), origins=(), report_only=False, port=APP_PORT, limit="1GiB", isolated=False, apps=(), links=False):
    """The port of a workload_rig.Site. The origins belong to the party `mailer`."""
    terms = {"hosts": hosts, "report-only": report_only}
    if isolated:
        terms["isolated"] = True
    if links:
        terms["external-links"] = True
    if apps:
        terms["app-redirects"] = apps
    if origins:
        terms["origins"] = {origin: {"to": "mailer", "use": "essential.service"} for origin in origins}
    return json.dumps({"port": port, "to": "subjects", "limit": f"{limit} per address and hour", "https": terms})


class Certificates:
    def __init__(self, folder):
        self.ca, self.ca_key, self.cert, self.key = (folder / name for name in ("https-ca.crt", "https-ca.key", "fullchain.pem", "privkey.pem"))
        self.flags = ("--https-cert", self.cert, "--https-key", self.key)
        self.create(self.ca, self.ca_key, "-subj", "/CN=Test authority", "-addext", "keyUsage=critical,keyCertSign")
        self.context = ssl.create_default_context(cafile=self.ca)

    @staticmethod
    def create(cert, key, *options, clock=()):
        subprocess.run([*clock, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "90",
                        "-out", cert, "-keyout", key, *options], check=True, capture_output=True)

    def issue(self, *hosts, at=None):
        """Replaces the files, as a renewal does. Returns the certificate in DER."""
        self.create(self.cert, self.key, "-subj", "/CN=site", "-CA", self.ca, "-CAkey", self.ca_key, "-addext", "basicConstraints=CA:FALSE",
                    "-addext", "subjectAltName=" + ",".join(f"DNS:{host}" for host in hosts), clock=("faketime", at) if at else ())
        return ssl.PEM_cert_to_DER_cert(self.cert.read_text())

    def listener(self):
        """The socket of a server that has the site's certificate, but is not its gateway."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.cert, self.key)
        return context.wrap_socket(socket.socket(), server_side=True)

    def connect(self, port, host=HOST, source="127.0.0.1"):
        """A connection to 127.0.0.1, also when it reconnects."""
        connection = http.client.HTTPSConnection(host, port, context=self.context)
        connection._create_connection = lambda *_: socket.create_connection(("127.0.0.1", port), HANG_SECONDS / 10, (source, 0))
        return connection


def fetch(connection, path="/", method="GET", body=None, headers=None):
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    response.body = response.read()
    return response


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def read_body(self):
        if "Transfer-Encoding" not in self.headers:
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        while not chunks or chunks[-1]:
            chunks.append(self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2])
        return b"".join(chunks)

    def respond(self, status, headers=(), body=b""):
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        body = self.read_body()
        self.server.seen[self.path] = self.headers
        if self.headers["Upgrade"]:
            accept = hashlib.sha1(self.headers["Sec-WebSocket-Key"].encode() + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()
            self.respond(101, [("Upgrade", "websocket"), ("Connection", "upgrade"), ("Sec-WebSocket-Accept", base64.b64encode(accept).decode())])
            self.wfile.write(b"\x81\x06<http>")
        elif callable(page := self.server.pages.get(self.path, (200, (), body))):
            page(self)
        else:
            self.respond(*page)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class App(http.server.ThreadingHTTPServer):
    """`pages` maps a path to (status, headers, body), or to a function of the handler. Other paths echo the body."""

    def __init__(self, listener, address=("127.0.0.1", APP_PORT)):
        super().__init__(address, Handler, bind_and_activate=False)
        self.socket.close()
        self.socket, self.pages, self.seen = listener, {}, {}
        listener.bind(address)
        listener.listen()
        self.port = listener.getsockname()[1]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_):
        """Tests reset connections on purpose."""

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
