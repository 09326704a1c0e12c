"""Keyed records, references, indexes, withheld fields, legal holds and the types json, float and raw text."""
import concurrent.futures
import json
import random

import pytest

from holdfast import Holdfast, bring_in, run
from social import App, start_social, with_social


@pytest.fixture(scope="module")
def common(tmp_path_factory):
    one = start_social(tmp_path_factory.mktemp("social"))
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


@pytest.fixture
def app(common):
    return App(common)


@pytest.fixture
def server(tmp_path):
    one = start_social(tmp_path)
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


def test_a_record_is_read_replaced_and_removed_by_key_under_its_etag(app):
    created = app.put("posts", "kim", "a/b c", title="one")
    assert created.status == 201
    read = app.get("posts", "kim", "a/b c")
    assert read.json()["fields"] == {"slug": "a/b c", "title": "one"} and read.headers["ETag"] == created.headers["ETag"]
    tag = {"If-Match": read.headers["ETag"]}
    replaced = app.row("PUT", "posts", "kim", "a/b c", {"likes": 1}, headers=tag)
    assert replaced.json()["outcome"] == "replaced"
    for method, body in (("PUT", {}), ("PATCH", {"likes": 2}), ("DELETE", None)):
        app.row(method, "posts", "kim", "a/b c", body, headers=tag, status=412)
    app.row("PUT", "posts", "kim", "a/b c", {}, headers={"If-None-Match": "*"}, status=412)
    app.row("PUT", "posts", "kim", "other", {}, headers={"If-Match": "*"}, status=412)
    assert app.get("posts", "kim", "a/b c").json()["fields"] == {"slug": "a/b c", "likes": 1}
    app.row("DELETE", "posts", "kim", "a/b c", headers={"If-Match": replaced.headers["ETag"]})
    assert app.get("posts", "kim", "a/b c", status=404).code == "vault.record.unknown"


def test_concurrent_increments_all_count(common, app):
    def add(_):
        own = App(common)
        for _ in range(25):
            own.write("lee", {"op": "increment", "collection": "posts", "key": "counted", "fields": {"likes": 1, "score": 0.5, "price": "0.10"}},
                      {"op": "increment", "collection": "login", "fields": {"visits": -1}})

    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(add, range(12)))
    assert app.get("posts", "lee", "counted").json()["fields"] == {"slug": "counted", "likes": 300, "score": 150.0, "price": "30"}
    assert app.call("GET", "/v1/flows/social/subjects/lee").json()["login"] == {"visits": -300}
    too_much = {"op": "increment", "collection": "posts", "key": "counted", "fields": {"likes": 10**9}}
    for probe in ({"likes": 2**62}, {"price": "0.0000001"}, {"score": 1e-30}):
        assert app.write("lee", {**too_much, "fields": probe}, status=400).code == "record.increment"
    app.row("PATCH", "posts", "lee", "counted", {"likes": 2**63 - 2})
    assert app.write("lee", too_much, status=409).code == "record.overflow"
    assert app.write("lee", {**too_much, "fields": {"title": "x"}}, status=400).code == "record.increment"


def test_several_writes_apply_together_or_not_at_all_and_once(app):
    first = {"op": "create", "collection": "comments", "key": "1", "fields": {"video": "atomic"}}
    add = {"op": "increment", "collection": "posts", "key": "atomic", "fields": {"likes": 1}}
    app.join("max")
    failed = app.write("max", first, add, {"op": "remove", "collection": "comments", "key": "absent"}, status=404)
    assert "write 3 of 3" in failed.json()["detail"]
    assert app.rows("comments", "max") == [] and app.count("comments.by-video", {"video": "atomic"}) == 0
    moved = {"op": "merge", "collection": "comments", "key": "1", "fields": {"video": "moved"}}
    results = [app.write("max", first, add, moved, add, headers={"Idempotency-Key": "k"}).json() for _ in range(2)]
    assert results[0] == results[1]
    assert [each["outcome"] for each in results[0]["results"]] == ["created", "created", "replaced", "replaced"]
    read = app.get("posts", "max", "atomic")
    assert read.json()["fields"]["likes"] == 2 and read.headers["ETag"] == results[0]["results"][3]["etag"]
    assert app.count("comments.by-video", {"video": ["atomic", "moved"]}) == [0, 1]
    for body in ("", "[]", '{"writes": []}', '{"writes": [{"op": "delete"}]}', '{"writes": [1]}', json.dumps({"writes": [add] * 101})):
        assert app.call("POST", "/v1/subjects/max/writes", body, status=400).code == "request.writes"


def test_json_floats_and_raw_text_come_back_as_they_were(common, app):
    extra = '{"b":[1.10,12345678901234567890123,{"x":null}],"a":"} \\" ,","b":2}'
    body = "a\r\n\x00\x1b e\u0301"
    app.row("PUT", "posts", "ned", "types", '{"extra": %s, "score": 0.30000000000000004, "body": %s}'
            % (extra.replace(":[", " :\n["), json.dumps(body)))
    read = app.get("posts", "ned", "types")
    assert extra in read.body.decode()
    assert (read.json()["fields"]["score"], read.json()["fields"]["body"]) == (0.1 + 0.2, body)
    assert app.export("ned")["collections"]["posts"]["records"][0]["fields"]["body"] == body
    app.row("PUT", "posts", "ned", "deep", '{"score": 0.5, "extra": %s}' % ("[" * 60 + "]" * 60))
    assert "<td>0.5</td>" in run("export", "ned", "--html", "--dir", common.dir, "--as", "app-us").stdout
    for wrong in ('{"score": 1e999}', '{"score": "nan"}', '{"body": 1}', '{"extra": 1, "extra": 2}'):
        app.row("PUT", "posts", "ned", "types", wrong, status=400)


def test_queries_page_through_people_in_either_order(app):
    written = [(f"viewer-{n % 7}", f"c{n}") for n in range(45)]
    for subject, key in written:
        app.put("comments", subject, key, video="caf\u00e9", text=key)
    where = {"video": "cafe\u0301"}
    assert app.found("comments.by-video", where, limit=8) == written[::-1]
    assert app.found("comments.by-video", where, order="oldest", limit=45) == written
    page = app.query("comments.by-video", where)
    assert len(page["records"]) == 20 and page["records"][0]["data"] == {"video": "caf\u00e9", "text": "c44"}
    assert app.query("comments.by-video", {"video": "other"}, cursor=page["next"], status=400)["code"] == "page.cursor"
    app.row("PATCH", "comments", *written[0], {"video": "elsewhere"})
    app.row("DELETE", "comments", *written[1])
    assert app.count("comments.by-video", where) == 43
    app.restrict("viewer-2")
    visible = [each for each in written[2:] if each[0] != "viewer-2"]
    assert app.found("comments.by-video", where, order="oldest", limit=3) == visible and app.count("comments.by-video", where) == len(visible)


def test_lists_alternatives_and_a_sort_field(app):
    posts = [(f"author-{n % 3}", f"sorted-{n}") for n in range(12)]
    for n in random.Random(1).sample(range(12), 12):
        app.put("posts", *posts[n], created=f"19{60 + n}-01-01T00:00:00Z", tags=["all", "all", f"t{n % 2}"])
    assert app.found("posts.by-tag", {"tags": "t1"}) == posts[::-2]
    assert app.found("posts.by-tag", {"tags": ["t0", "all", "t1"]}, limit=5) == posts[::-1]
    assert app.found("posts.by-author", {"subject": ["author-0", "author-2", *(f"nobody-{n}" for n in range(998))]}, limit=3) == [
        each for each in posts[::-1] if each[0] != "author-1"]
    assert app.query("posts.by-author", {"subject": []}) == {"records": []}
    assert app.query("posts.by-author", {"subject": ["x"] * 1001}, status=400)["code"] == "query.large"
    for wrong in ({"where": {"tag": "x"}}, {"limit": 0}, {"order": "oldest"}, {"sort": "x"}):
        assert app.query("posts.by-tag", **{"where": {"tags": "x"}, **wrong}, status=400)["code"] == "query.malformed"
    assert app.query("follows.pair", {"subject": "a", "followed": "b"}, status=403)["code"] == "flow.index"


def test_one_of_many_writers_gets_a_unique_value(common, app):
    def claim(n):
        return App(common).row("PUT", "posts", f"rival-{n}", "wanted", {}, status=(201, 409)).status

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(claim, range(8))) == [201] + [409] * 7
    [(winner, _)] = app.found("posts.by-slug", {"slug": "wanted"})
    app.erase(winner)
    app.put("posts", "late", "wanted")
    app.join("idol")
    follow = {"op": "put", "collection": "follows", "key": "1", "fields": {"followed": "idol"}}
    assert app.write("late", follow, {**follow, "key": "2"}, status=409).code == "vault.find.taken"
    app.write("late", follow)
    app.write("late", {"op": "remove", "collection": "follows", "key": "1"}, {**follow, "key": "2"})
    assert app.found("follows.followers", {"followed": "idol"}) == [("late", "2")]


def test_a_referenced_person_counts_in_restriction_choices_export_notices_and_erasure(app):
    app.join("alice", "bob")
    assert app.row("PUT", "messages", "bob", "0", {"sender": "nobody"}, status=409).code == "vault.reference.unknown"
    app.call("GET", "/v1/subjects/nobody/export", status=404)
    app.put("messages", "bob", "1", sender="alice", text="hello", read=True)
    app.put("comments", "bob", "1", video="pair", text="yes", reply_to="alice")
    app.put("follows", "bob", "1", followed="alice")
    app.call("PUT", "/v1/collections/login/subjects/bob", {"hash": "secret", "visits": 3, "invited-by": "alice"})

    def seen():
        return app.rows("messages", "bob", "inbox"), app.rows("comments", "bob"), app.count("follows.followers", {"followed": "alice"})

    whole = ([{"sender": "alice", "text": "hello"}], [{"video": "pair", "text": "yes", "reply-to": "alice"}], 1)
    without = ([], [{"video": "pair", "text": "yes"}], 0)
    assert seen() == whole
    app.restrict("alice")
    assert seen() == without
    app.get("messages", "bob", "1", flow="inbox", status=404)
    app.restrict("alice", False)
    assert seen() == whole

    export = app.export("alice")
    [message] = export["referenced-in"]["messages"]["records"]
    assert (message["subject"], message["as"], message["fields"]) == ("bob", ["sender"], {"sender": "alice", "text": "hello"})
    [invitation] = export["referenced-in"]["login"]["records"]
    assert invitation["fields"] == {"invited-by": "alice"} and "subject" not in invitation
    assert {each.get("referenced-by") for each in export["recipients"]} >= {"messages.sender", "comments.reply-to"}
    login = app.export("bob")["collections"]["login"]
    assert "hash" not in login["records"][0]["fields"] and login["withheld"][0]["fields"] == ["hash"]

    done = app.erase("alice")["done"]
    assert seen() == without
    assert done in [each["notice"] for each in app.call("GET", "/v1/notices").json()["notices"]]
    app.join("alice")
    assert seen() == without and "referenced-in" not in app.export("alice")
    assert "messages" not in app.export("bob")["collections"]
    app.row("POST", "follows", "bob", "1", {"followed": "alice"}, status=201)
    app.call("PUT", "/v1/subjects/alice/choices/essential.service", {"choice": "objected"})
    assert app.rows("follows", "bob") == []


def test_limits_count_referenced_people_and_end_a_page(server):
    app, operator = App(server), App(server, "bytedance")
    app.join(*"abcde")
    for n, subject in enumerate("abcde"):
        app.put("posts", subject, subject, tags=["x"], likes=n, created=f"202{n}-01-01T00:00:00Z")
    app.put("follows", "e", "1", followed="d")
    assert operator.query("posts.by-tag", {"tags": "guess"}, flow="research") == {"records": []}
    assert operator.call("GET", "/v1/flows/research/subjects/e").json()["follows"][0]["followed"].startswith("tok_")
    assert operator.query("posts.by-tag", {"tags": ["x", "guess"]}, flow="research", status=400)["code"] == "query.large"
    page = operator.query("posts.by-tag", {"tags": "x"}, flow="research")
    assert [each["data"]["likes"] for each in page["records"]] == [4, 3, 2]
    assert set(page["records"][0]) == {"receipt", "salt", "data"} and page["records"][0]["data"]["slug"].startswith("tok_")
    assert operator.query("posts.by-tag", {"tags": "x"}, flow="research", cursor=page["next"], status=429)["code"] == "limit.exceeded"
    app.put("follows", "e", "2", followed="a")
    operator.call("GET", "/v1/flows/research/subjects/e", status=429)
    assert operator.get("posts", "e", "e", flow="research", status=403).code == "flow.range"
    assert operator.query("posts.by-tag", {"tags": "guess"}, flow="research", status=429)["code"] == "limit.exceeded"
    app.count("posts.by-tag", {"tags": "x"})
    app.rows("follows", "e")
    assert {each["channel"] for each in json.loads(server.report("--json"))["disclosures"]} >= {"query", "empty-query", "count", "reference"}


def test_spent_misses_refuse_hits_too(server):
    App(server).put("posts", "a", "a", tags=["x"])
    operator = App(server, "bytedance")
    for _ in range(2):
        assert operator.query("posts.by-tag", {"tags": "guess"}, flow="research") == {"records": []}
    for tag in ("guess", "x"):
        operator.query("posts.by-tag", {"tags": tag}, flow="research", status=429)


def test_a_legal_hold_outlasts_restriction_and_both_erasures(server):
    app = App(server)
    app.join("troll", "victim")
    app.put("reports", "victim", "r1", accused="troll", text="insults")
    report = app.export("troll")["referenced-in"]["reports"]
    assert set(report["records"][0]) == {"as", "fields"} and report["records"][0]["fields"] == {"accused": "troll"}
    assert report["legal-hold"]["basis"] == "legal claims"

    page = run("export", "troll", "--html", "--dir", server.dir, "--as", "app-us").stdout
    assert "of other people, naming you" in page and "This protects the person" in page and "kept for up to" in page
    assert "victim" not in page and "insults" not in page

    def queue(index="reports.queue", where=None):
        return app.query(index, where, flow="moderation")["records"]

    expected = {"accused": "troll", "text": "insults"}
    assert "(flow 'moderation')" in server.cli("restrict", "troll").stdout
    page = server.cli("export", "troll", "--html").stdout
    assert "For legal reasons" in page and "only to show" not in page
    assert queue()[0]["data"] == expected and app.rows("reports", "victim", "own-reports") == []
    [kept] = app.erase("troll")["kept"]
    assert (kept["collection"], kept["records"], kept["reason"]) == ("reports", 1, "Reports of abuse are kept as evidence.")
    assert queue()[0]["data"] == expected and app.rows("reports", "victim", "own-reports") == []
    hold = app.erase("victim")["kept"][0]["hold"]
    server.kill()
    server.start()
    app = App(server)
    [held] = queue("reports.against", {"accused": "troll"})
    assert (held["subject"], held["erased_subject"], held["data"]) == (hold, "victim", expected)
    app.row("PATCH", "reports", hold, "r1", {"text": "resolved"})
    assert app.get("reports", hold, "r1", flow="moderation").json()["fields"]["text"] == "resolved"
    app.get("reports", hold, "r1", flow="own-reports", status=404)
    assert app.row("PUT", "reports", hold, "r2", {}, status=403).code == "vault.hold.closed"
    assert app.call("DELETE", f"/v1/subjects/{hold}", status=403).code == "subject.hold"
    assert app.call("GET", "/v1/collections/reports/subjects").json()["subjects"] == []

    app.row("DELETE", "reports", hold, "r1")
    server.stop()
    server.start()  # A start sweeps, and the sweep ends empty holds.
    server.wait_for(lambda: json.loads(server.report("--json"))["rights"]["erasures_done"]["from"]["entries"] == 4)


def test_the_erase_command_says_what_is_kept(common, app):
    app.join("reported")
    app.put("reports", "reporter", "1", accused="reported")
    told = run("erase", "reported", "--yes", "--dir", common.dir, "--as", "app-us").stdout
    assert "legal hold" in told and "reports: 1 record, until 20" in told and "(basis: legal claims)" in told


def test_a_conditional_put_keeps_a_reference_that_the_read_left_out(app):
    app.join("quiet")
    app.put("comments", "editor", "1", text="one", reply_to="quiet")
    app.restrict("quiet")
    read = app.get("comments", "editor", "1")
    assert read.json()["fields"] == {"text": "one"}
    app.row("PUT", "comments", "editor", "1", {"text": "two"}, headers={"If-Match": read.headers["ETag"]})
    app.restrict("quiet", False)
    assert app.rows("comments", "editor") == [{"text": "two", "reply-to": "quiet"}]


def test_oversized_records_repeated_writes_and_a_dropped_reference(tmp_path):
    def first(text):
        text = text.replace("    erase-within: 14d\n", "    erase-within: 14d\n    limit: 1KiB per release\n", 1)
        return text.replace("category: user.name}\n", "category: user.name}\n    indexes: {by-name: {by: [name], unique: true}}\n", 1)

    def without_accused(text):
        lines = [line for line in with_social(text).splitlines(True) if "from: [accused]" not in line and "accused: {type" not in line]
        text = "".join(lines).replace("      against: {by: [accused]}\n    withhold:\n", "")
        return text.replace("accused: clear, ", "").replace(", reports.against", "")

    server = start_social(tmp_path, first)
    try:
        app = App(server)
        for key, text in (("1", "short"), ("2", "long" * 500), ("3", "short")):
            app.put("comments", "a", key, video="v", text=text)
        assert app.found("comments.by-video", {"video": "v"}, limit=1) == [("a", "3"), ("a", "1")]
        app.write("b", *({"op": op, "collection": "members", "fields": {"name": name}} for op, name in (("put", "x"), ("put", "y"), ("put", "x"))))
        app.put("reports", "reporter", "r", accused="b", text="secret")
        server.adopt(2, edit=without_accused)
        assert app.export("b")["referenced-in"]["reports"]["records"] == [{"as": ["accused"], "fields": {"accused": "b"}}]
    finally:
        server.stop()


def test_the_change_feed_reports_records_whose_referenced_person_changed(common, app):
    def changes(cursor=None):
        path = "/v1/collections/reports/changes" + (f"?cursor={cursor}" if cursor else "")
        return app.call("GET", path, headers={"Accept": "application/json"}).json()

    app.join("watched")
    app.put("reports", "watcher", "1", accused="watched")
    for act in (app.restrict, app.erase):
        cursor = changes()["next"]
        act("watched")
        common.wait_for(lambda: ("watcher", "changed") in [(each["subject"], each["kind"]) for each in changes(cursor).get("data", [])])


def test_the_commands_query_and_count(common, app):
    for n in range(3):
        app.put("comments", "typist", str(n), video="typed")

    def command(verb, *more, where='{"video": "typed"}', **options):
        return run(verb, "social", "comments.by-video", "--where", where, *more, "--dir", common.dir, "--as", "app-us", **options)

    first = json.loads(command("query", "--order", "oldest", "--limit", "2").stdout)
    rest = json.loads(command("query", "--order", "oldest", "--cursor", first["next"]).stdout)
    assert [each["key"] for each in first["records"] + rest["records"]] == ["0", "1", "2"]
    assert json.loads(command("count").stdout)["count"] == 3
    assert "--where" in command("count", where="video=typed", check=False).stderr


def test_an_import_may_reference_the_people_that_it_creates(app):
    rows = [{"subject": f"invited-{n}", "visits": n, **({"invited-by": f"invited-{n - 1}"} if n else {})} for n in range(30)]
    bring_in(app.client, "login", rows)
    assert app.call("GET", "/v1/flows/social/subjects/invited-29").json()["login"] == {"visits": 29, "invited-by": "invited-28"}


def test_an_import_refuses_single_rows_and_finds_unordered_keys(app):
    app.join("star")
    keys = [f"{n:x}" for n in random.Random(2).sample(range(1 << 40), 6000)]
    bring_in(app.client, "comments", [{"subject": "busy", "id": key, "video": "many", "text": key} for key in keys])
    for key in keys[::300]:
        assert app.get("comments", "busy", key).json()["fields"]["text"] == key
        app.row("POST", "comments", "busy", key, {"text": "other"}, status=409)
    assert app.count("comments.by-video", {"video": "many"}) == 6000
    rows = [{"subject": "fan", "id": n, "followed": whom} for n, whom in enumerate(("nobody-at-all", "star", "star"))]
    summary = app.call("POST", "/v1/collections/follows/import", "\n".join(map(json.dumps, rows)), {"Content-Type": "application/x-ndjson"}).json()
    assert summary["accepted"] == 1
    assert [(each["line"], each["code"]) for each in summary["errors"]] == [(1, "vault.reference.unknown"), (3, "vault.find.taken")]


def test_a_new_version_builds_an_index_and_changes_a_policy_for_stored_records(tmp_path):
    def before(text):
        text = with_social(text).replace("    indexes:\n      by-video: {by: [video], order: both}\n", "")
        return text.replace(", comments.by-video", "").replace("comments.by-video, ", "")

    server = Holdfast(tmp_path).start(adopt=False)
    try:
        server.adopt(edit=before)
        app = App(server)
        bring_in(app.client, "comments", [{"subject": f"s{n}", "id": "1", "video": f"v{n % 2}"} for n in range(3000)])
        app.put("comments", "s0", "2", video="reply", reply_to="s1")
        server.adopt(2, edit=lambda text: with_social(text).replace("public, on-erasure: blank", "public, on-erasure: remove"))
        app.row("DELETE", "comments", "s2", "1")
        server.kill()
        server.start(adopt=False)
        app = App(server)
        server.wait_for(lambda: all(each["state"] == "ready" for each in App(server, "oracle").call("GET", "/v1/status").json()["indexes"]))
        assert app.count("comments.by-video", {"video": ["v0", "v1", "reply"]}) == [1499, 1500, 1]
        app.restrict("s1")
        assert app.found("comments.by-video", {"video": "reply"}) == []
        assert server.verify().returncode == 0
    finally:
        server.stop()
