"""Child records: what hides and deletes them, what is refused without a parent, and what that discloses."""
import contextlib
import json
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterator

import pytest

from holdfast import RECREATE, ROOT, bring_in, run
from media import TUS, stored_files, upload_path
from test_social_lifecycle import back_up, restore
from test_write_stream import brief, line
from videos import LEVELS, NDJSON, Videos, VideoSite, separate_site, shared_site, wait_for_indexes, with_flow, with_videos  # noqa: F401

sys.path.append(str(ROOT / "tests/fault"))
import campaign  # noqa: E402
import judge  # noqa: E402

UNKNOWN, DAY_MS = "vault.parent.unknown", 24 * campaign.HOUR_MS
NO_PARENT = ("    parent: {collection: posts, field: post}\n", "")
DRAFTS_PARENT = "    parent: {collection: posts, field: number, same-subject: true}\n"
PLAIN = {"Content-Type": "text/plain"}


def remove(app: Videos, key: str, collection: str = "posts") -> None:
    app.row("DELETE", collection, f"{key}-{collection}", key)


def attach(app: Videos, key: str) -> None:
    """The lowest record of a thread gets a file, so the disk shows when the cascade has reached it."""
    app.upload("likes.sticker", f"{key}-likes", b"sticker", key)


def log_size(app: Videos) -> int:
    return int(app.call("GET", "/log/checkpoint").body.split()[1])


def changes(app: Videos, collection: str, cursor: str = "") -> Any:
    return app.call("GET", f"/v1/collections/{collection}/changes{cursor and '?cursor='}{cursor}", headers={"Accept": "application/json"}).json()


@pytest.fixture
def faulty(tmp_path: pathlib.Path) -> Iterator[campaign.Server]:
    """A server whose clock and disk the test controls."""
    for name in ("template", "server"):
        (tmp_path / name).mkdir()
    template = VideoSite(tmp_path / "template")
    template.stop()
    server = campaign.Server(template, tmp_path / "server").start()
    yield server
    verdict = server.verify()
    server.kill()
    assert verdict.returncode == 0, verdict.stdout


ENDS: dict[str, Callable[[Videos, str], object]] = {
    "removed": remove,
    "streamed": lambda app, key: app.stream([line(f"{key}-posts", "remove", "posts", key)]),
    "erased": lambda app, key: app.erase(f"{key}-posts"),
    "unreferenced": lambda app, key: app.erase(f"{key}-guest"),
}


@pytest.mark.parametrize("key", ENDS)
def test_three_levels_are_hidden_at_once_and_deleted_later_and_a_new_parent_inherits_none(site: VideoSite, key: str) -> None:
    app = site.app
    app.join(f"{key}-guest")
    app.write_thread(key)
    app.write_thread(f"beside{key}")
    app.row("PATCH", "posts", f"{key}-posts", key, {"guest": f"{key}-guest"})
    with site.new_files() as files:
        attach(app, key)
    link, cursors = app.link_of("likes.sticker", key), {each: changes(app, each)["next"] for each in LEVELS[1:]}
    assert app.thread(key) == LEVELS and site.works(link) and app.total("comments.by-words", search=key) == 1
    ENDS[key](app, key)
    assert not site.works(link) and app.total("comments.by-words", search=key) == 0 and app.thread(key) == ()
    assert app.row("PUT", "likes", "latecomer", key, {"stars": 1}, status=409).code == UNKNOWN
    app.row("PUT", "posts", f"{key}-posts", key, {"caption": key}, headers=RECREATE)
    assert app.thread(key) == ("posts",)
    site.wait_until_freed(files)
    for collection, cursor in cursors.items():
        site.wait_for(lambda: f"{key}-{collection}" in [each["subject"] for each in changes(app, collection, cursor)["data"]])
        assert app.exported(collection, f"{key}-{collection}") == []
    app.write_thread(key)
    assert app.thread(key) == app.thread(f"beside{key}") == LEVELS


def test_a_cascade_has_one_entry_and_a_child_is_not_the_data_of_its_parents_subject(site: VideoSite) -> None:
    app = site.app
    app.write_thread("own")
    with site.new_files() as files:
        attach(app, "own")
    assert "own-comments" not in json.dumps(app.export("own-posts"))
    first = log_size(app)
    app.get("comments", "own-comments", "own")
    remove(app, "own", "comments")
    site.wait_until_freed(files)
    kinds = [app.call("GET", f"/v1/entries/{index}").json()["kind"] for index in range(first, log_size(app))]
    assert len(kinds) - kinds.count("refused") == 2, kinds
    assert app.thread("own") == ("posts",)


def test_changing_or_restricting_a_parent_leaves_its_children(site: VideoSite) -> None:
    app = site.app
    app.write_thread("kept")
    app.put("posts", "kept-posts", "kept", caption="replaced")
    app.upload("posts.video", "kept-posts", b"film", "kept")
    app.write("kept-posts", {"op": "increment", "collection": "posts", "key": "kept", "fields": {"rank": 1}})
    post = {"collection": "posts", "key": "kept"}
    app.write("kept-posts", {"op": "remove", **post}, {"op": "merge", **post, "fields": {"rank": 1}, "if_match": "*"}, status=(404, 409))
    assert app.thread("kept") == LEVELS
    app.restrict("kept-posts")
    app.call("PUT", "/v1/subjects/kept-comments/choices/functional.service.improve", {"choice": "objected"})
    assert app.thread("kept") == LEVELS[2:]
    app.put("comments", "newcomer", "kept-2", post="kept")
    app.restrict("kept-likes")
    site.order("suspend", "app-us")
    remove(site.app, "kept")
    site.order("resume", "app-us")
    site.app.restrict("kept-likes", on=False)
    assert site.app.thread("kept") == () and site.app.rows("comments", "newcomer") == []


def test_every_kind_of_write_needs_a_parent(site: VideoSite) -> None:
    app, tus = site.app, {**TUS, "Upload-Length": "1"}
    app.write_thread("7")
    app.put("drafts", "7-posts", "own", number=7)
    refusals = [*(app.row(method, "comments", "orphan", "o", fields, status=409) for method in ("POST", "PUT")
                  for fields in ({"post": "none"}, {"text": "no post"})),
                *(app.row("PATCH", "comments", "7-comments", "7", {"post": post}, status=409) for post in ("none", None)),
                app.row("PUT", "drafts", "7-comments", "foreign", {"number": 7}, status=409),
                app.write("orphan", {"op": "increment", "collection": "likes", "key": "none", "fields": {"stars": 1}}, status=409),
                *(app.upload(place, "uploader", b"x", "none", status=409) for place in ("likes.sticker", "comments.picture")),
                app.call("POST", upload_path("likes.sticker", "uploader", "none"), headers=tus, status=409)]
    assert {each.code for each in refusals} == {UNKNOWN} and app.thread("7") == LEVELS
    app.call("GET", "/v1/subjects/orphan/export", status=404)
    rows = "".join(json.dumps({"subject": "importer", "id": f"on-{post}", "post": post}) + "\n" for post in ("none", "7"))
    imported = app.call("POST", "/v1/collections/comments/import", rows, NDJSON)
    assert imported.json()["accepted"] == 1 and UNKNOWN in imported.body.decode()
    with site.new_files() as files:
        app.upload("likes.sticker", "uploader", b"x", "7")
        app.upload("comments.picture", "importer", b"x", "on-7")
        unfinished = app.create_upload("likes.sticker", "slow", 1, "7")
    remove(app, "7")
    assert app.send(unfinished, 0, b"x").code == UNKNOWN
    assert app.rows("drafts", "7-posts") == app.rows("comments", "importer") == app.rows("likes", "uploader") == []
    site.wait_until_freed(files)


def test_a_child_moves_with_its_own_children(site: VideoSite) -> None:
    app = site.app
    app.write_thread("from")
    app.put("posts", "to-posts", "to", caption="to")
    with site.new_files() as left_behind:
        app.put("comments", "stayer", "stays", post="from")
        app.upload("comments.picture", "stayer", b"x", "stays")
    app.row("PATCH", "comments", "from-comments", "from", {"post": "to"})
    remove(app, "from")
    site.wait_until_freed(left_behind)
    assert app.thread("from") == LEVELS[1:]
    remove(app, "to")
    assert app.thread("from") == ()


@pytest.mark.parametrize("key", ["list", "stream"])
def test_a_parent_that_one_request_removes_and_creates_again_has_only_its_new_children(site: VideoSite, key: str) -> None:
    app, author = site.app, f"{key}-posts"
    app.write_thread(key)
    with site.new_files() as files:
        attach(app, key)
    again = [line(author, "remove", "posts", key), line(author, "create", "posts", key, caption=key)]
    between, after = (line(author, "create", "comments", f"{key}-{name}", post=key) for name in ("between", "after"))

    def send(*lines: dict[str, Any], status: int = 200) -> str:
        if key == "stream":
            return str(app.stream(lines))
        return app.write(author, *({name: each[name] for name in each.keys() - {"subject"}} for each in lines), status=status).body.decode()

    assert "error" not in send(*again, between, *again, after)
    assert app.thread(key) == ("posts",)
    site.wait_until_freed(files)
    assert app.found("comments.by-post", {"post": key}) == [(author, f"{key}-after")]
    assert UNKNOWN in send(again[0], between, status=409)


def test_a_stream_can_bring_parents_and_other_peoples_children_together(site: VideoSite) -> None:
    keys = [f"together-{number}" for number in range(300)]
    lines = [each for key in keys for each in (line(f"{key}-a", "put", "posts", key, rank=1), line(f"{key}-b", "put", "comments", key, post=key))]
    assert UNKNOWN not in brief(site.app.stream(lines))
    assert len(site.app.found("comments.by-post", {"post": keys}, limit=200)) == len(keys)


def test_no_write_that_races_with_a_removal_leaves_an_orphan(site: VideoSite) -> None:
    app, writers, before = site.app, {f"racer-{number}": Videos(site) for number in range(4)}, set(stored_files(site))

    def like(name: str) -> None:
        while writers[name].upload("likes.sticker", name, b"x", "race", status=(200, 201, 404, 409)).status < 300:
            pass

    with ThreadPoolExecutor(len(writers)) as pool:
        for turn in range(20):
            app.write_thread("race")
            assert app.found("likes.by-id", {"id": "race"}) == [("race-likes", "race")]
            racing = pool.map(like, writers)
            ENDS["erased" if turn % 4 == 0 else "removed"](app, "race")
            list(racing)
            assert app.total("likes.by-id", {"id": "race"}) == 0
    site.wait_for(lambda: set(stored_files(site)) <= before)


@pytest.mark.parametrize("end", ["removed", pytest.param("erased", marks=pytest.mark.full)])
def test_a_kill_during_a_cascade_shows_no_orphan_and_the_cascade_resumes(faulty: campaign.Server, end: str) -> None:
    app, interrupted = Videos(faulty), 0
    for write in (1, 3, 8, 20):
        key = f"crash{write}"
        app.write_thread(key)
        bring_in(app.client, "likes", [{"subject": f"fan-{number}", "id": key, "stars": 1} for number in range(300)])
        for number in range(0, 300, 15):
            app.upload("likes.sticker", f"fan-{number}", b"x", key)
        faulty.control.arm(campaign.WRITE, write, campaign.KILL_AFTER)
        is_acknowledged = False
        with contextlib.suppress(*judge.CUT):
            ENDS[end](app, key)
            is_acknowledged = True
        with contextlib.suppress(AssertionError):  # The wait fails when the server ends.
            faulty.wait_for(lambda: not stored_files(faulty))
        faulty.kill()
        faulty.control.disarm()
        has_remains = bool(stored_files(faulty))
        app = Videos(faulty.start())
        seen = app.total("likes.by-id", {"id": key}), app.thread(key)
        if seen == (301, LEVELS) and not is_acknowledged:
            remove(app, key)
        else:
            assert seen == (0, ())
            interrupted += has_remains
        faulty.wait_for(lambda: not stored_files(faulty))
    assert interrupted


def pass_days(server: campaign.Server, days: int) -> Videos:
    server.control[campaign.PASSED_MS] += days * DAY_MS
    return Videos(server)


def sweep(server: campaign.Server) -> Videos:
    judge.confirm_clock(server)
    server.kill()
    return Videos(server.start())


def test_children_expire_with_their_parent(faulty: campaign.Server) -> None:
    app = Videos(faulty)
    for key in ("old", "reused"):
        app.write_thread(key)
        attach(app, key)
    assert pass_days(faulty, 29).thread("old") == LEVELS
    app = pass_days(faulty, 2)
    assert app.row("PUT", "likes", "late", "old", {"stars": 1}, status=409).code == UNKNOWN
    app.put("posts", "reused-posts", "reused", caption="reused")
    assert (app.thread("old"), app.thread("reused")) == ((), ("posts",))
    app = sweep(faulty)
    faulty.wait_for(lambda: not stored_files(faulty))
    assert (app.thread("old"), app.thread("reused")) == ((), ("posts",))


@pytest.mark.parametrize("end", ["removed", "erased"])
def test_a_legal_hold_keeps_children_for_its_time_after_they_lose_their_parent(faulty: campaign.Server, end: str) -> None:
    app = Videos(faulty)
    app.write_thread("bad")
    app.write_thread("good")
    for who in ("ana", "ben", "cy"):
        app.put("flags", who, who, post="bad", text="spam")
    app.upload("flags.proof", "ana", b"proof", "ana")
    proof = stored_files(faulty)
    attach(app, "bad")

    def held() -> list[str]:
        return sorted(key for _, key in app.found("flags.by-id", {"id": ["ana", "ben", "cy"]}, flow="review"))

    app = pass_days(faulty, 5)
    ENDS[end](app, "bad")
    assert held() == ["ana", "ben", "cy"] and not app.is_visible("flags", "ana", "ana")
    faulty.wait_for(lambda: stored_files(faulty) == proof)
    app.row("PUT", "posts", "bad-posts", "bad", {"caption": "again"}, headers=RECREATE)
    app.row("PATCH", "flags", "ana", "ana", {"text": "fraud"})
    refusals = [app.upload("flags.proof", "ana", b"x", "ana", status=(403, 409)),
                *(app.row(method, "flags", "ana", "ana", {"post": post}, status=(403, 409))
                  for method, post in (("PATCH", "good"), ("PUT", "bad"), ("POST", "bad")))]
    assert [each.code for each in refusals] == ["vault.hold.parent"] * 3 + ["vault.record.exists"]
    assert app.row("PUT", "flags", "ben", "ana", {"post": "good"}, status=409).code == "vault.find.taken"
    app.row("DELETE", "flags", "ben", "ben")
    app.erase("cy")
    pass_days(faulty, 9)
    app = sweep(faulty)
    assert held() == ["ana", "cy"] and not app.is_visible("flags", "ana", "ana")
    assert [each["fields"]["text"] for each in app.exported("flags", "ana")] == ["fraud"]
    assert app.download("flags.proof", "ana", "ana", "review").body == b"proof"
    app = pass_days(faulty, 2)
    assert held() == app.rows("flags", "ana", "review") == []
    app = sweep(faulty)
    faulty.wait_for(lambda: not stored_files(faulty))
    assert app.exported("flags", "ana") == []


def test_a_restore_brings_back_the_children_of_a_removed_parent_but_not_of_an_erased_one(own_site: VideoSite) -> None:
    site, keys = own_site, ("removed", "erased")
    for key in keys:
        site.app.write_thread(key)
        attach(site.app, key)
    monday = back_up(site, "monday")
    for key in keys:
        ENDS[key](site.app, key)
    restore(site, monday, keys=back_up(site, "tuesday"))
    site.cli("key", "rotate-root", profile="oracle")
    assert [site.app.thread(key) for key in keys] == [LEVELS, ()]
    remove(site.app, "removed")
    assert site.app.thread("removed") == ()
    site.wait_for(lambda: not stored_files(site))


def test_new_versions_unlink_link_and_move_stored_records(own_site: VideoSite) -> None:
    site, app = own_site, own_site.app
    for key in ("unlinked", "moved", "target"):
        app.write_thread(key)
    site.amend(NO_PARENT)
    remove(app, "unlinked")
    app.write_thread("linked")
    attach(app, "linked")
    assert app.thread("unlinked") == LEVELS[1:]
    site.amend()
    assert app.thread("unlinked") == () and app.thread("linked") == LEVELS
    remove(app, "linked")
    assert app.thread("linked") == ()
    site.wait_for(lambda: not stored_files(site))
    app.row("PATCH", "comments", "moved-comments", "moved", {"text": "target"})
    site.amend(("posts, field: post}", "posts, field: text}"))
    remove(app, "moved")
    assert app.thread("moved") == LEVELS[1:]
    remove(app, "target")
    assert app.thread("moved") == ()


def test_a_new_parent_deletes_the_records_that_name_a_missing_one_after_a_confirmation(own_site: VideoSite) -> None:
    site, app = own_site, own_site.app
    site.amend(NO_PARENT, ("    parent: {field: post, collection: posts}\n", ""), (DRAFTS_PARENT, ""))
    for key in ("kept", "lost"):
        app.write_thread(key)
        app.put("flags", "ana", key, post=key)
        app.put("drafts", f"{key}-posts", "draft", number=7)
    app.put("posts", "kept-posts", "7", caption="of one drafter")
    app.put("comments", "ben", "nameless", text="no post")
    attach(app, "lost")
    remove(app, "lost")
    note, trustee = site.signed(3, edit=with_videos).read_bytes(), Videos(site, "oracle")
    counted = trustee.call("POST", "/v1/drafts/check", note, PLAIN).json()["consequences"]
    assert [(each["kind"], each["name"], each["count"], each["held"]) for each in counted] == [
        ("orphaned", "comments", 1, 3), ("orphaned", "drafts", 1, 2), ("orphaned", "flags", 1, 2)]
    assert trustee.call("POST", "/v1/agreement", note, PLAIN, status=409).code == "agreement.unconfirmed"
    assert app.thread("lost") == LEVELS[1:]
    site.amend()
    app.put("posts", "newcomer", "lost", caption="inherits nothing")
    assert (app.thread("kept"), app.total("comments.by-post", {"post": "lost"})) == (LEVELS, 0)
    assert [len(app.rows(*each)) for each in (("comments", "ben"), ("drafts", "kept-posts"), ("drafts", "lost-posts"))] == [1, 1, 0]
    assert [app.found("flags.by-id", {"id": "lost"}, flow=flow) for flow in ("social", "review")] == [[], [("ana", "lost")]]
    site.wait_for(lambda: not stored_files(site))


@pytest.mark.full
@pytest.mark.parametrize("end", ["removed", "erased"])
def test_a_parent_that_ends_while_its_children_are_being_linked_leaves_none(own_site: VideoSite, end: str) -> None:
    site, app = own_site, own_site.app
    site.amend(NO_PARENT)
    app.write_thread("busy")
    bring_in(app.client, "comments", [{"subject": f"fan-{number}", "id": str(number), "post": "busy"} for number in range(9000)])
    Videos(site, "oracle").call("POST", "/v1/agreement", site.signed(3, edit=with_videos).read_bytes(), PLAIN)
    assert app.row("DELETE", "posts", "busy-posts", "busy", status=503).code == "vault.index.incomplete"
    if end == "erased":
        app.erase("busy-posts")
    wait_for_indexes(site)
    if end == "removed":
        remove(app, "busy")
    assert app.total("comments.by-post", {"post": "busy"}) == 0 and app.thread("busy") == ()


def test_ask_check_and_diff_show_what_children_disclose_about_their_parents(site: VideoSite) -> None:
    def deposits(collection: str) -> tuple[str, str]:
        return f"  {collection}:\n    from: [app-us", f"  {collection}:\n    from: [bytedance, app-us"

    key, score = (("missing-parent", f"posts.{name}") for name in ("id (the record key)", "score"))
    reads = with_flow("gives: {comments: {text: clear}}")
    assert site.learned(deposits("comments")) & {key, score} == {key} and site.learned(deposits("drafts")) >= {key, score}
    assert ("parent-status", "posts.score") in site.learned(with_flow("gives: {drafts: {number: token}}")) - site.learned(reads)
    for edit, channel in ((deposits("comments"), "missing-parent"), (reads, "parent-status")):
        assert channel in dict(site.learned(edit)) and channel not in dict(site.learned(edit, NO_PARENT))
        shown = run("agreement", "diff", site.draft(edit, NO_PARENT, version=1), site.draft(edit), check=False).stdout
        assert any("bytedance" in each and "posts" in each for each in shown.splitlines()), shown
    edits = deposits("comments"), ("prohibitions:\n", "prohibitions:\n  - {never: user.device.cookie_id, to: {country: CN}}\n")
    assert "agreement.prohibition.broken" in run("agreement", "check", site.draft(*edits), "--json", check=False).stdout
    run("agreement", "check", site.draft(*edits, NO_PARENT))


def test_the_export_page_shows_a_childs_key_and_its_parent(site: VideoSite) -> None:
    site.app.write_thread("page")
    site.cli("export", "page-likes", "--html", "-o", site.folder / "export.html", profile="app-us")
    page = (site.folder / "export.html").read_text()
    assert "<td>page</td>" in page and f"belongs to a record in {LEVELS[2]}, and is removed with it" in page
