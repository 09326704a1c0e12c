"""How the server gives out the web console: to browsers, and to nobody who did not ask for a page."""
import contextlib
import gzip
import re

from holdfast import ROOT, Client, Holdfast

SIZES = "/console-api/log-size"
BROWSER = {"Accept": "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}


def clients(holdfast):
    return Client(holdfast.evidence_url, None), holdfast.client()


def test_a_browser_gets_the_page_on_both_ports(shared):
    for client in clients(shared):
        page = client.call("GET", "/", headers=BROWSER)
        assert page.status == 200 and page.headers["Content-Type"] == "text/html; charset=utf-8"
        assert page.body == (ROOT / "console/dist/index.html").read_bytes()
        policy = page.headers["Content-Security-Policy"]
        assert "default-src 'none'" in policy and "unsafe" not in policy and "frame-ancestors 'none'" in policy
        assert page.headers["Cache-Control"] == "no-cache" and page.headers["X-Content-Type-Options"] == "nosniff"
        assert client.call("HEAD", "/", headers=BROWSER).body == b""
        assert client.call("GET", "/log", headers=BROWSER).body == page.body  # the evidence's address, as the server prints it
        assert client.call("GET", "/log/", headers=BROWSER).headers["Location"] == "../"


def test_programs_get_what_they_always_got(shared):
    for client in clients(shared):
        for headers in ({}, {"Accept": "*/*"}, {"Accept": "application/json"}):
            for path in ("/", "/log", "/log/"):
                answer = client.call("GET", path, headers=headers)
                assert answer.status == 404 and answer.code == "request.path"
        assert client.call("GET", "/log/checkpoint", headers=BROWSER).headers["Content-Type"] == "text/plain; charset=utf-8"


def test_what_the_page_needs_is_there_and_stays(shared):
    client = clients(shared)[0]
    page = client.call("GET", "/", headers=BROWSER).body.decode()
    names = re.findall(r'(?:src|href)="\./(console/[^"]+)"', page)
    assert len(names) >= 3
    for name in names:
        plain = client.call("GET", f"/{name}")
        assert plain.status == 200 and plain.body == (ROOT / "console/dist" / name).read_bytes()
        assert "immutable" in plain.headers["Cache-Control"] and plain.headers["X-Content-Type-Options"] == "nosniff"
        small = client.call("GET", f"/{name}", headers={"Accept-Encoding": "gzip"})
        assert small.headers["Content-Encoding"] == "gzip" and gzip.decompress(small.body) == plain.body
    for other in ("/console/none.js", "/console/index.html", "/console/", "/console", "/console/..%2Findex.html", "/console/console/x"):
        assert client.call("GET", other).status == 404, other


def sizes(client):
    """Of the log, as the stream tells them."""
    client.call("GET", "/log/checkpoint")  # which connects
    client.connection.request("GET", SIZES)
    answer = client.connection.getresponse()
    assert (answer.status, answer.getheader("Content-Type")) == (200, "text/event-stream")
    while line := answer.readline():
        if line.startswith(b"data: "):
            yield int(line[6:])


def test_a_page_is_told_how_long_the_log_is_until_the_server_stops(tmp_path):
    one = Holdfast(tmp_path).start()
    try:
        streams = [sizes(client) for client in clients(one)]
        first = [next(stream) for stream in streams]
        receipt = int(one.deposit(one.client("app-us"), "ana").headers["Holdfast-Receipt"])
        assert max(first) <= receipt
        for stream in streams:
            while next(stream) <= receipt:
                pass
        assert clients(one)[0].call("HEAD", SIZES).status == 405
    finally:
        one.stop()
    assert [list(stream) for stream in streams] == [[], []], "they end as they should, with their last chunk"


def gets_a_stream(holdfast):
    client = Client(holdfast.evidence_url, None)
    client.call("GET", "/log/checkpoint")  # which connects
    with contextlib.closing(client.connection):
        client.connection.request("GET", SIZES)
        return client.connection.getresponse().status == 200


def test_streams_leave_most_connections_to_others(tmp_path):
    one = Holdfast(tmp_path)
    with open(one.dir / "holdfast.yaml", "a") as config:
        config.write("bounds: {connections: 8}\n")
    one.start(adopt=False)
    try:
        pages = [Client(one.evidence_url, None) for _ in range(2)]
        streams = [sizes(page) for page in pages]
        assert [next(stream) for stream in streams] == [0, 0]
        assert Client(one.evidence_url, None).call("GET", SIZES).status == 204, "by which a browser asks no more"
        pages[0].connection.close()
        one.wait_for(lambda: gets_a_stream(one))
    finally:
        one.stop()
