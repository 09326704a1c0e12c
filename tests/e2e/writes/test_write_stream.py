"""POST /v1/writes: writes for many people in one request."""
import http.client
import json
import os
import pathlib
import shutil
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast import run
from social import App, start_social, with_social

BATCH = 2048
NDJSON = {"Content-Type": "application/x-ndjson"}


def with_orders(text):
    return text + "  suspend: {signed-by: overseer}\n"


@pytest.fixture
def server(tmp_path):
    one = start_social(tmp_path, with_orders)
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


@pytest.fixture
def app(server):
    return App(server)


def line(subject, op, collection=None, key=None, **fields):
    return {"subject": subject, "op": op, **({"collection": collection} if collection else {}), **({"key": key} if key else {}),
            **({"fields": fields} if fields else {})}


def visit(subject):
    return line(subject, "increment", "login", visits=1)


def visits(app, subject):
    return app.export(subject)["collections"]["login"]["records"][0]["fields"]["visits"]


def brief(outcomes):
    return [each.get("outcome") or each["error"]["code"] for each in outcomes]


class Stream:
    """A request whose body is sent batch by batch."""

    def __init__(self, server, key):
        client = server.client("app-us")
        self.connection, self.response = http.client.HTTPSConnection(client.host, client.port, context=client.context, timeout=300), None
        self.connection.putrequest("POST", "/v1/writes")
        for name, value in {**NDJSON, "Transfer-Encoding": "chunked", "Idempotency-Key": key}.items():
            self.connection.putheader(name, value)
        self.connection.endheaders()
        self.socket = self.connection.sock

    def send(self, lines):
        body = "".join(json.dumps(each) + "\n" for each in lines).encode()
        self.socket.sendall(b"%x\r\n%b\r\n" % (len(body), body))

    def exchange(self, lines):
        self.send(lines)
        self.response = self.response or self.connection.getresponse()
        return [json.loads(self.response.readline()) for _ in lines]


def test_each_line_has_its_own_outcome_and_entry(app):
    lines = [line("ana", "merge", "posts", "a", title="early"), line("ana", "create", "posts", "a", title="one"), visit("ben"),
             line("ana", "create", "posts", "a", title="other"), line("ana", "merge", "posts", "a", likes=2),
             line("ana", "put", "posts", "b", likes=1), line("ana", "remove", "posts", "b"), line("ana", "put", "posts", "c", likes="many"),
             line("ana", "put", "post", "c", likes=1), {**line("late", "create", "posts", "d", likes=1), "if_match": "*"}, line("nobody", "erase")]
    outcomes = app.stream(lines)
    assert [each["line"] for each in outcomes] == list(range(1, len(lines) + 1))
    assert brief(outcomes[:7]) == ["vault.record.unknown", "created", "created", "vault.record.exists", "replaced", "created", "removed"]
    assert (outcomes[7]["error"]["status"], outcomes[7]["error"]["where"]) == (400, "likes")
    assert brief(outcomes[8:]) == ["collection.unknown", "vault.record.version", "vault.subject.unknown"]
    assert app.rows("posts", "ana") == [{"slug": "a", "title": "one", "likes": 2}]
    assert app.get("posts", "ana", "a").headers["ETag"] == outcomes[4]["etag"]
    app.call("GET", "/v1/subjects/late/export", status=404)
    entries = [app.call("GET", f"/v1/entries/{outcomes[number]['receipt']}").json() for number in (1, 2, 4, 6)]
    assert [(each["kind"], each["collection"], each.get("records")) for each in entries] == [
        ("deposited", "posts", 2), ("deposited", "login", 1), ("record.corrected", "posts", None), ("record.removed", "posts", None)]


def test_a_bad_line_fails_alone(app):
    good = json.dumps(visit("ana")).encode()
    bad = [b"{", b"[]", b'"ana"', b"\xff\xfe", good.replace(b'"ana"', b"7"), good.replace(b'"ana"', b'""'), good[:-1] + b', "op": "erase"}',
           json.dumps(line("ana", "erase", "posts", "a")).encode(), b'{"op": "erase"}', b"[" * 5000, b"x" * (3 << 20)]
    outcomes = app.call("POST", "/v1/writes", b"\r\n".join([b"\xef\xbb\xbf" + good, *bad, b"", b" \t", good]), NDJSON).lines()
    assert [each["error"]["status"] // 100 for each in outcomes[1:-1]] == [4] * len(bad)
    assert outcomes[-1]["line"] == len(bad) + 4 and visits(app, "ana") == 2
    assert app.stream([]) == []
    assert app.call("POST", "/v1/writes", good, {**NDJSON, "If-Match": "*"}, status=400).code == "request.precondition"


def test_only_depositors_write_and_only_serving_parties_erase(server, app):
    app.join("ana")
    assert brief(App(server, "bytedance").stream([visit("ana"), line("ana", "erase")])) == ["collection.party", "caller.serves"]
    assert server.subject_client("ana").call("POST", "/v1/writes", json.dumps(line("ana", "erase")), NDJSON).code == "caller.party"
    assert list(app.export("ana")["collections"]) == ["members"]


def test_a_line_can_depend_on_earlier_lines_of_other_people(app):
    people = [f"p{number}" for number in range(40)]
    chain = [line(person, "put", "follows", "f", followed=before) for before, person in zip(people, people[1:])]
    lines = [line("p0", "put", "follows", "x", followed="nobody"), visit("p0"), *chain, line("p0", "put", "follows", "f", followed="p39")]
    assert brief(app.stream(lines)) == ["vault.reference.unknown"] + ["created"] * 41
    app.put("posts", "p1", "wanted", likes=1)
    assert brief(app.stream([line("p1", "remove", "posts", "wanted"), line("p2", "put", "posts", "wanted", likes=2)])) == ["removed", "created"]
    lines = [visit("p2"), line("p2", "erase"), line("p3", "put", "posts", "wanted", likes=3), line("p4", "erase")]
    assert brief(app.stream(lines, "k")) == brief(app.stream(lines, "k")) == ["created", "erased", "created", "erased"]


def test_lines_that_fail_or_change_nothing_cost_no_entries_of_their_own(app):
    lines = [each for number in range(100)
             for each in (line(f"p{number}", "put", "follows", "f", followed="gone"), line(f"p{number}", "create", "comments", "c", text="x"))]
    for records in (100, 0):
        [receipt] = {each["receipt"] for each in app.stream(lines)[1::2]}
        assert app.call("GET", f"/v1/entries/{receipt}").json()["records"] == records


def test_a_replaced_write_returns_no_tag(app):
    first, second = app.stream([line("ana", "put", "members", name="one"), line("ana", "put", "members", name="two")])
    assert "etag" not in first
    guarded = {**line("ana", "put", "members", name="three"), "if_match": second["etag"]}
    assert brief(app.stream([guarded, guarded])) == ["replaced", "vault.record.version"]


def test_concurrent_batches_and_single_writes_lose_nothing_and_keep_values_unique(server, app):
    def work(number):
        own, posts = App(server), [line(f"w{number}-{slug}", "create", "posts", f"s{slug}", tags=["t"]) for slug in range(300)]
        outcomes = own.stream([each for post in posts for each in (post, visit("hot"))])
        for _ in range(20):
            own.write("hot", {"op": "increment", "collection": "login", "fields": {"visits": 1}})
        return brief(outcomes[::2])

    with ThreadPoolExecutor(4) as pool:
        results = list(pool.map(work, range(4)))
    assert all(sorted(of_slug) == ["created"] + ["vault.find.taken"] * 3 for of_slug in zip(*results))
    assert visits(app, "hot") == 4 * 320 and app.count("posts.by-tag", {"tags": "t"}) == 300


def test_a_retry_applies_nothing_twice_and_nothing_late(server, app):
    lines = [line("ana", "remove", "posts", "a"), *(visit(f"p{number % 300}") for number in range(BATCH - 1)),
             line("ana", "put", "posts", "a", likes=1), visit("p0")]
    stream = Stream(server, "k")
    first = stream.exchange(lines[:BATCH])
    stream.send(lines[BATCH:])
    server.kill()
    app = App(server.start())
    assert visits(app, "p0") == 7
    whole = app.stream(lines, "k")
    assert whole[:BATCH] == first and app.stream(lines, "k") == whole
    assert visits(app, "p0") == 8 and app.rows("posts", "ana") == [{"slug": "a", "likes": 1}]
    assert app.call("POST", "/v1/writes", json.dumps(visit("p0")), {**NDJSON, "Idempotency-Key": "k"}, status=409).code == "idempotency.reused"
    with pytest.raises(http.client.IncompleteRead) as broken:
        app.stream(lines[:-1], "k")
    assert json.loads(broken.value.partial.splitlines()[-1])["error"]["code"] == "idempotency.reused"


def test_a_retry_repeats_more_errors_than_can_be_stored_in_full(app):
    lines = [visit("ana"), *(line("ana", "put", f"{number:0300}", name="x") for number in range(BATCH - 1))]
    assert brief(app.stream(lines, "k")) == brief(app.stream(lines, "k")) == ["created"] + ["collection.unknown"] * (BATCH - 1)


def test_erasures_keep_their_place_and_a_retry_neither_repeats_nor_undoes_them(app):
    app.join("troll")
    lines = [visit("ana"), line("ana", "put", "reports", "r", accused="troll"), line("ana", "erase"), visit("ana"), visit("ben")]
    first = app.stream(lines, "k")
    assert brief(first) == ["created", "created", "erased", "subject.erased", "created"] and first[2]["kept"][0]["records"] == 1
    app.erase("ben")
    again = app.stream(lines, "k")
    assert again[:3] == [*first[:2], {**first[2], "replayed": True}] and again[3:] == first[3:]
    for subject in "ana", "ben":
        app.call("GET", f"/v1/subjects/{subject}/export", status=404)
    hold = first[2]["kept"][0]["hold"]
    assert brief(app.stream([line(hold, "merge", "reports", "r", text="x"), line(hold, "put", "reports", "new", text="x")])) == [
        "replaced", "vault.hold.closed"]


def test_a_retry_of_a_batch_with_erasures_recreates_nobody_else(server, app):
    lines = [visit("first"), *(each for n in range(40) for each in (visit(f"q{n}"), line(f"q{n}", "erase"))), visit("q0"), visit("zoe")]
    app.stream([visit("zoe")])
    with ThreadPoolExecutor(1) as pool:
        pool.submit(App(server).stream, lines, "crashed")
        server.wait_for(lambda: server.client("app-us").call("GET", "/v1/subjects/first/export").status == 200)
        server.kill()
    app = App(server.start())
    app.stream([line("zoe", "erase")])
    assert brief(app.stream(lines, "crashed"))[-2:] == ["subject.erased"] * 2 and visits(app, "first") == 1


def test_a_refused_erasure_stays_refused_in_a_retry(server, app):
    lines = [line("ada", "erase"), visit("ada")]
    for version, served_by in ((2, "[oracle]"), (3, "[app-us, oracle]")):
        server.adopt(version, edit=lambda text: with_orders(with_social(text)).replace("served-by: [app-us, oracle]", f"served-by: {served_by}"))
        assert brief(app.stream(lines, "refused")) == ["caller.serves", "created"]
    assert visits(app, "ada") == 1


def test_an_erasure_overtakes_no_earlier_line(app):
    app.stream([line("ada", "put", "posts", "slug", likes=1)])
    lines = [visit("cy"), line("ada", "erase"), line("bo", "put", "posts", "slug", likes=1), line("bo", "put", "reports", "r", accused="cy"),
             line("cy", "erase")]
    assert brief(app.stream(lines)) == ["created", "erased", "created", "created", "erased"]


def test_orders_restrictions_and_new_versions_apply_within_a_stream(server, app):
    def order(*arguments):
        server.cli(*arguments, "--key", server.folder / "treasury.key", profile="treasury")

    stream, views = Stream(server, "k"), [line(f"p{number % 50}", "put", "views", "1", video="v") for number in range(BATCH)]
    assert set(brief(stream.exchange(views))) == {"created", "unchanged"}
    app.restrict("p0")
    order("suspend", "app-us")
    assert set(brief(stream.exchange(views))) == {"unchanged"}, "as with single deposits, the app loses no data"
    server.adopt(2, edit=lambda text: with_orders(with_social(text)).replace("from: [app-us]\n    key: event", "from: [oracle]\n    key: event"))
    assert set(brief(stream.exchange(views))) == {"collection.party"}
    order("revoke", "--certificate", server.dir / "clients/app-us.crt")
    with pytest.raises((OSError, http.client.HTTPException, json.JSONDecodeError)):
        stream.exchange([visit("stolen")] * BATCH)
    App(server, "oracle").call("GET", "/v1/subjects/stolen/export", status=404)


def test_after_a_restore_a_retry_applies_what_the_backup_lacks(server, app, tmp_path):
    app.stream([visit("ana")], "before")
    server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    app.stream([visit("ana")], "after")
    server.stop()
    shutil.rmtree(server.dir / "data")
    run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", server.dir / "data")
    app = App(server.start().settle())
    assert [brief(app.stream([visit("ana")], key)) for key in ("before", "after")] == [["created"], ["replaced"]]
    assert visits(app, "ana") == 2


def test_the_change_feed_names_the_people_who_changed(app):
    def changes(query=""):
        return app.call("GET", f"/v1/collections/members/changes{query}", headers={"Accept": "application/json"}).json()

    app.join("same", "restricted")
    app.restrict("restricted")
    cursor = changes()["next"]
    app.stream([line(subject, "put", "members", name="same") for subject in ("same", "restricted", "new")])
    assert changes(f"?cursor={cursor}")["data"] == [{"subject": "new", "kind": "changed"}]


def test_a_caller_that_reads_nothing_is_stalled_and_holds_little_memory(server, app):
    def resident():
        return int(pathlib.Path(f"/proc/{server.process.pid}/statm").read_text().split()[1]) * 4096

    stream = Stream(server, "k")
    stream.exchange(["x" * 100] * BATCH)
    before = resident()
    stream.socket.settimeout(2)
    with pytest.raises(socket.timeout):
        for _ in range(2000):
            stream.send(["x" * 100] * BATCH)
    # A sanitizer keeps freed memory.
    assert resident() - before < 32 << 20 or "ASAN_OPTIONS" in os.environ
    stream.connection.close()
    assert brief(app.stream([visit("ana")])) == ["created"]
