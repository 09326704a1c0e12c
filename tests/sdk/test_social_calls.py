"""Keyed records, atomic writes, queries, counts, legal holds and generated types, with the agreement of tests/e2e/social.py."""
import runpy
import subprocess
import sys
import unittest.mock

import pytest
import tools
from mocks import Scripted

from conftest import ROOT, Problem, harness

with unittest.mock.patch.dict(sys.modules, holdfast=harness):  # The client's package has the same name.
    SOCIAL = runpy.run_path(str(ROOT / "tests/e2e/social.py"))


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = SOCIAL["start_social"](tmp_path_factory.mktemp("social"))
    yield one
    one.stop()


@pytest.fixture
def entry_of(hf, server):
    """Fetches a receipt, verifies it and returns its entry."""
    return lambda answer: hf.check_receipt(hf.receipt(answer), (server.dir / "keys/log.vkey").read_text())


def failure(call, *args, **options):
    with pytest.raises(Problem) as caught:
        call(*args, **options)
    return caught.value.kind, caught.value.code


def test_a_keyed_record_is_read_and_changed_under_its_version(hf, entry_of):
    me, key = f"keyed-{hf.language}", f"a/b {hf.language}?"
    stale = ("Conflict", "vault.record.version")
    assert failure(hf.upsert, "posts", me, key, {}, if_exists=True) == stale
    created = hf.upsert("posts", me, key, {"title": "one"}, if_new=True)
    read = hf.get_record("social", me, "posts", key)
    assert (created["outcome"], read["data"]["fields"], read["version"]) == ("created", {"slug": key, "title": "one"}, created["version"])
    assert entry_of(read)["kind"] == "released"
    replaced = hf.upsert("posts", me, key, {"likes": 1}, if_version=read["version"])
    for call, *fields in ((hf.upsert, {}), (hf.correct, {"likes": 2}), (hf.increment, {"likes": 2}), (hf.remove,)):
        assert failure(call, "posts", me, key, *fields, if_version=read["version"]) == stale
    assert failure(hf.upsert, "posts", me, key, {}, if_new=True) == stale
    corrected = hf.correct("posts", me, key, {"title": "two"}, if_version=replaced["version"])
    added = hf.increment("posts", me, key, {"likes": 2, "score": 0.5, "price": "0.10"}, if_version=corrected["version"])
    assert hf.get_record("social", me, "posts", key)["data"]["fields"] == {"slug": key, "title": "two", "likes": 3, "score": 0.5, "price": "0.1"}
    assert hf.remove("posts", me, key, if_version=added["version"])["outcome"] == "removed"
    assert failure(hf.get_record, "social", me, "posts", key) == ("NotFound", "vault.record.unknown")


def test_a_release_has_the_pseudonyms_of_the_people_whom_it_references(hf):
    me, other = f"follower-{hf.language}", f"followed-{hf.language}"
    hf.upsert("posts", other, other, {"title": "mine"})
    hf.upsert("follows", me, "1", {"followed": other})
    expected = [hf.get("social", other)["pseudonym"]]
    assert hf.get("social", me)["referenced"] == expected
    assert hf.query("social", "follows.followers", {"followed": other})["records"][0]["referenced"] == expected


def test_several_writes_apply_together_and_once(hf, entry_of):
    me = f"writes-{hf.language}"
    create = {"op": "create", "collection": "comments", "key": "1", "fields": {"video": me}}
    visit = {"op": "increment", "collection": "login", "fields": {"visits": 1}}
    remove = {"op": "remove", "collection": "comments", "key": "1"}
    assert hf.increment("login", me, None, {"visits": 1})["outcome"] == "created"
    assert failure(hf.write, me, [create, {**visit, "if_new": True}]) == ("Conflict", "vault.record.version")
    assert hf.count("social", "comments.by-video", {"video": me})["data"] == {"count": 0}
    first, again = (hf.write(me, [create, visit, remove], idempotency_key="once") for _ in range(2))
    assert first == again and [each["outcome"] for each in first["results"]] == ["created", "replaced", "removed"]
    assert entry_of(first)["party"] == "app-us"
    hf.write(me, [{**visit, "if_version": first["results"][1]["version"]}])
    assert hf.get("social", me)["data"]["login"] == {"visits": 3}


def test_a_lost_answer_repeats_an_increment_with_the_same_key(start, server):
    mock, client = Scripted(server.dir), start()
    try:
        client.open(folder=str(server.dir), party="app-us", server=mock.url)
        mock.answers = [("drop",), (200, {}, {"results": [{"outcome": "replaced", "etag": '"5"'}], "receipt": 7})]
        assert client.increment("posts", "u", "p", {"likes": 1}) == {"outcome": "replaced", "version": 5, "receipt": 7}
        first, second = ((headers["Idempotency-Key"], body) for *_, headers, body in mock.seen)
        assert first == second
    finally:
        mock.close()


def test_a_write_or_query_that_would_lose_a_part_is_not_sent(hf):
    put = {"op": "put", "collection": "posts", "key": "k", "fields": {}}
    assert failure(hf.write, "u", [{**put, "fields": {"score": {"odd": "nan"}}}]) == ("Invalid", "client.value")
    assert failure(hf.write, "u", [{**put, "fields": None}]) == ("Invalid", "client.value")
    assert failure(hf.write, "u", [{**put, "key": 7}]) == ("Invalid", "client.path")
    assert failure(hf.query, "social", "posts.by-tag", {"tags": {"odd": "nan"}}) == ("Invalid", "client.value")
    for call in (lambda: hf.write("u", [{**put, "if_match": 3}]), lambda: hf.write("u", [put], if_new=True),
                 lambda: hf.query("social", "posts.newest", {}, newest=3)):
        with pytest.raises(Problem, match="there is no option|unexpected keyword"):
            call()


def test_queries_page_and_each_result_has_a_receipt(hf, entry_of):
    written = [(f"viewer-{n % 2}", f"{hf.language}-{n}") for n in range(5)]
    where = {"video": hf.language}
    for subject, key in written:
        hf.append("comments", subject, key, {**where, "text": key})

    def places(records):
        return [(each["subject"], each["key"]) for each in records]

    first = hf.query("social", "comments.by-video", where, limit=3)
    last = hf.query("social", "comments.by-video", where, cursor=first["next"])
    assert places(first["records"] + last["records"]) == written[::-1] and not last.get("next")
    assert places(hf.query_all("social", "comments.by-video", where, order="oldest", page_size=2)) == written
    assert places(hf.query_all("social", "comments.by-video", where, order="oldest", page_size=2, limit=3)) == written[:3]
    assert hf.query_all("social", "comments.by-video", {"video": "none"}) == []
    newest = first["records"][0]
    assert newest["data"] == {**where, "text": written[-1][1]} and newest["pseudonym"] and entry_of(newest)["query"] == "comments.by-video"
    assert failure(entry_of, {**newest, "body": first["records"][1]["body"]}) == ("Forged", "client.receipt.digest")

    counted = hf.count("social", "comments.by-video", where)
    assert counted["data"] == {"count": 5} and entry_of(counted)["kind"] == "query.answered"
    hf.remove("comments", newest["subject"], newest["key"], if_version=newest["version"])
    assert hf.count("social", "comments.by-video", {"video": ["none", hf.language]})["data"] == {"counts": [0, 4]}
    assert failure(hf.count, "social", "posts.newest") == ("Refused", "flow.index")


def test_json_floats_and_raw_text_come_back_as_they_were(hf, entry_of):
    me = f"types-{hf.language}"
    tricky = {"body": 'a\r\n\x00 e\u0301\u2028 \U0001f600 ","data":{[\\', "extra": {"a": [1.5, None, {"data": "}]"}], "data": {"x": 1e30}}}
    posts = [{"score": score, **tricky} for score in (0.1 + 0.2, 5e-324, 6.02e23, 3.0)] + [{"extra": "text", "body": ""}, {"extra": False}]
    for n, fields in enumerate(posts):
        hf.upsert("posts", me, f"{me}-{n}", {**fields, "created": f"200{n}-01-01T00:00:00Z"})
    found = hf.query("social", "posts.by-author", {"subject": me})["records"][::-1]
    assert [{name: each["data"][name] for name in fields} for each, fields in zip(found, posts)] == posts
    assert [entry_of(each)["kind"] for each in found] == ["released"] * len(posts)
    hf.upsert("posts", me, me, {"score": "1e17"})
    assert hf.get_record("social", me, "posts", me)["data"]["fields"]["score"] == 1e17


def test_references_in_exports_and_what_an_erasure_keeps(hf, entry_of):
    troll, victim = f"troll-{hf.language}", f"victim-{hf.language}"
    assert failure(hf.append, "reports", victim, "r", {"accused": troll}) == ("Conflict", "vault.reference.unknown")
    hf.put("members", troll, {"name": "Troll"})
    hf.append("reports", victim, "r", {"accused": troll, "text": "insults"})
    reports = hf.export(troll)["data"]["referenced-in"]["reports"]
    assert reports["on-erasure"] == {"accused": "keep"} and "text" in reports["withheld"][0]["fields"]
    erased = hf.erase(victim)
    [kept] = erased["kept"]
    assert (kept["collection"], kept["records"], kept["basis"]) == ("reports", 1, "legal claims")
    assert "hold.placed" in [entry_of(index)["kind"] for index in range(erased["asked"], erased["done"])]
    [held] = hf.query("moderation", "reports.against", {"accused": troll})["records"]
    names = ("erasedSubject", "heldUntil") if hf.language == "typescript" else ("erased_subject", "held_until")
    assert [held[name] for name in ("subject", *names, "data")] == [kept["hold"], victim, kept["until"], {"accused": troll, "text": "insults"}]
    later = hf.put("members", troll, {"name": "Sorry"})["receipt"]
    assert "reports.accused" in [entry_of(index).get("reference") for index in range(erased["done"], later)]


TYPESCRIPT = """import { Holdfast } from "holdfast";
import type { Collections, Flows } from "./types.js";

const hf = new Holdfast<Flows, Collections>();
const post = await hf.getRecord("social", "u", "posts", "p");
export const score: number | undefined = post.data.fields.score;
await hf.upsert("posts", "u", "p", { score: 0.5, body: "text", extra: { any: [1, null] } }, { ifVersion: post.version });
await hf.increment("login", "u", null, { visits: 1n });
const written = await hf.write("u", [
  { op: "create", collection: "follows", key: "1", fields: { followed: "v" } },
  { op: "increment", collection: "posts", key: "p", fields: { likes: 1 }, ifExists: true },
  { op: "remove", collection: "comments", key: "c" },
]);
const page = await hf.query("social", "comments.by-video", { video: "v" });
await hf.query("social", "comments.by-video", { video: "v" }, { cursor: page.next });
export const replies: (string | undefined)[] = page.records.map((each) => each.data["reply-to"]);
for await (const each of hf.queryAll("moderation", "reports.queue")) await hf.receipt(each);
const one = await hf.count("social", "follows.followers", { followed: "v" });
const several = await hf.count("social", "follows.followers", { followed: ["v", "w"] });
export const counts: number[] = [one.data.count, ...several.data.counts, (await hf.count("social", "posts.newest")).data.count];
await Promise.all([hf.receipt(one), hf.receipt(written)]);
export const reason: string | undefined = (await hf.erase("u")).kept?.[0]?.reason;
export const roles: string[] | undefined = (await hf.export("u")).data["referenced-in"]?.["messages"]?.records[0]?.as;
export const untyped: string = (await new Holdfast().query("any", "any.index")).records[0]?.data.title;
await new Holdfast().write("u", [{ op: "increment", collection: "any", fields: { likes: 1 } }]);

// @ts-expect-error Comments have no title.
page.records[0]?.data.title;
// @ts-expect-error The flow does not give messages.
await hf.query("social", "messages.newest");
// @ts-expect-error The field belongs to another collection.
await hf.write("u", [{ op: "put", collection: "follows", key: "1", fields: { title: "x" } }]);
// @ts-expect-error Alternatives have counts.
several.data.count;
"""
PYTHON = """from typing import List, Optional

from holdfast import Holdfast, Write
from holdfast_types import FollowsRecord, PostsRecord, SocialComments, SocialPosts

hf = Holdfast()
read = hf.get_record("social", "u", "posts", "p")
given: SocialPosts = read.data["fields"]
score: Optional[float] = given.get("score")
post: PostsRecord = {"score": score, "body": "text", "extra": {"any": [1, None]}}
follow: FollowsRecord = {"followed": "v"}
hf.upsert("posts", "u", "p", post, if_version=read.version)
hf.receipt(hf.write("u", [Write("create", "follows", "1", follow), Write("increment", "login", fields={"visits": 1})]))
comments: List[SocialComments] = [each.data for each in hf.query_all("social", "comments.by-video", {"video": "v"})]
reply: Optional[str] = comments[0].get("reply-to")
reasons: List[str] = [kept.reason for kept in hf.erase("u").kept]
Write("delete", "follows")  # type: ignore[arg-type]
"""


def test_generated_types_fit_both_clients(installed, server, tmp_path):
    agreement = tmp_path / "agreement.yaml"
    agreement.write_text(server.agreement(1, SOCIAL["with_social"]))
    harness.run("agreement", "types", agreement, "--ts", "-o", tmp_path / "types.ts")
    harness.run("agreement", "types", agreement, "--python", "-o", tmp_path / "holdfast_types.py")
    (tmp_path / "node_modules").symlink_to(installed / "node_modules")
    (tmp_path / "holdfast").symlink_to(installed / "python/holdfast")
    for name, text in (("package.json", '{"type": "module"}'), ("use.ts", TYPESCRIPT), ("use.py", PYTHON)):
        (tmp_path / name).write_text(text)
    home = tools.install() / "node_modules"
    tsc = [home / ".bin/tsc", "--strict", "--exactOptionalPropertyTypes", "--noEmit", "--skipDefaultLibCheck", "--target", "ES2022",
           "--module", "NodeNext", "--types", "node", "--typeRoots", home / "@types", "use.ts"]
    for command in (tsc, ["mypy", "--strict", "use.py"]):
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=harness.HANG_SECONDS)
        assert done.returncode == 0, done.stdout + done.stderr


def test_a_writer_keeps_the_order_and_holds_its_caller_back(hf):
    people = [f"writer-{hf.language}-{number}" for number in range(100)]
    visit, missing = {"op": "increment", "collection": "login", "fields": {"visits": 1}}, {"op": "remove", "collection": "posts", "key": "none"}
    written = hf.write_many([*([person, visit] for person in people * 100), [people[0], missing], [people[0], None], [people[0], visit]])
    assert written["outcomes"][:-3] == [[person, "replaced" if turn else "created"] for turn in range(100) for person in people]
    assert [outcome for _, outcome in written["outcomes"][-3:]] == ["vault.record.unknown", "erased", "subject.erased"]
    assert written["ahead"] <= 2 * 2048 and (written["failure"], written["unconfirmed"]) == (None, 0)
    assert hf.write_many([[people[1], missing], [people[1], visit]], listens=False)["failure"] == "vault.record.unknown"
    assert [hf.get("social", person)["data"]["login"]["visits"] for person in people[1:3]] == [101, 100]


def test_a_shared_writer_reports_no_success_for_a_rejected_write(hf):
    good, bad = {"op": "increment", "collection": "login", "fields": {"visits": 1}}, {"op": "remove", "collection": "posts", "key": "none"}
    assert hf.share_writer([["sharing", good], ["sharing", bad]])[1:] == ["vault.record.unknown", None]
