"""The command line and HTTPS_PROXY. The rules for matching hosts are in src/fetch/proxy_test.cc."""
import os
import socketserver
import threading

from holdfast import run


def test_loopback_is_reached_directly_and_an_error_names_the_proxy(shared):
    visits = []

    class HangUp(socketserver.StreamRequestHandler):
        def handle(self):
            visits.append(self.rfile.readline())

    with socketserver.TCPServer(("127.0.0.1", 0), HangUp) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        place = f"127.0.0.1:{proxy.server_address[1]}"
        env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        env["HTTPS_PROXY"] = f"http://ida:s3cret@{place}"
        status = ("status", "--dir", shared.dir, "--as", "oracle")
        run(*status, env=env)
        assert not visits
        failed = run(*status, "--server", "https://holdfast.invalid:8443", env=env, check=False)
        proxy.shutdown()
    assert visits[0].startswith(b"CONNECT holdfast.invalid:8443 ")
    assert failed.returncode == 3 and f"proxy {place} from HTTPS_PROXY" in failed.stderr and "NO_PROXY" in failed.stderr
    assert "s3cret" not in failed.stderr
