"""Witnesses that run beside a test's server, as strangers would run them elsewhere."""
import http.server
import json
import pathlib
import signal
import subprocess
import threading
import time

from holdfast import BINARY, HANG_SECONDS, Client, free_port


class Witness:
    """One `holdfast witness` in a folder of its own; the same after a restart, at the same address."""

    def __init__(self, folder, name, log_key):
        self.folder, self.name, self.log_key = pathlib.Path(folder) / name, name, log_key
        self.listen, self.process = f"127.0.0.1:{free_port()}", None
        self.start()

    def start(self):
        self.errors = open(self.folder.with_suffix(".log"), "ab")
        self.process = subprocess.Popen(
            [str(BINARY), "witness", "--dir", str(self.folder), "--name", f"{self.name}.example/w", "--log", self.log_key,
             "--listen", self.listen, "--json"], stdout=subprocess.PIPE, stderr=self.errors, text=True)
        told = json.loads(self.process.stdout.readline())
        self.url, self.key = told["url"], told["witness_key"]
        return self

    def stop(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            assert self.process.wait(timeout=HANG_SECONDS) == 0
        self.process.stdout.close()
        self.errors.close()


class Limiter:
    """Stands before a witness, and passes `rate` requests a second (None: all). `reply` is a (status, headers, body) to send instead."""

    def __init__(self, witness):
        self.key, self.name, self.rate, self.reply, self.seen = witness.key, witness.name, None, None, []
        self.passed_at, self.target, limiter = 0, witness.url, self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                asked, now = self.rfile.read(int(self.headers["Content-Length"])), time.monotonic()
                reply = limiter.reply
                if not reply and limiter.rate and now < limiter.passed_at + 1 / limiter.rate:
                    reply = 429, {}, b""
                if not reply:
                    limiter.passed_at, answer = now, Client(limiter.target, None).call("POST", self.path, asked)
                    reply = answer.status, {}, answer.body
                limiter.seen.append((now, reply[0]))
                self.send_response(reply[0])
                for name, value in {**reply[1], "Content-Length": len(reply[2])}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(reply[2])

            def log_message(self, *_):
                pass

        self.server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


def have_shown(holdfast, witnesses):
    """Writes them into the server's configuration; before its start."""
    listed = ", ".join(f'{{key: "{each.key}", url: "{each.url}"}}' for each in witnesses)
    with open(holdfast.dir / "holdfast.yaml", "a") as config:
        config.write(f"witnesses: [{listed}]\n")


def witnessed(witnesses, flow="support", quorum="{need: all, of: [keepers, bytedance]}"):
    """An edit of the tests' agreement: this flow waits until one witness of each side has seen it."""
    keys = "".join(f'    {each.name}: "{each.key}"\n' for each in witnesses)
    others = ", ".join(each.name for each in witnesses if each.name != "bytedance")
    section = f"witnesses:\n  keys:\n{keys}  groups:\n    keepers: {{need: 1, of: [{others}]}}\n  quorum: {quorum}\n"

    def edit(text):
        before, after = text.split(f"  {flow}:\n", 1)
        return before.replace("parties:\n", section + "parties:\n", 1) + f"  {flow}:\n    witnessed: true\n" + after

    return edit
