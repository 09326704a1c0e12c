"""References, indexes and legal holds under suspension, backup and restore, a copy of the store and key rotation.

Expiry needs a clock that the test sets, so it is in tests/fault/test_social_faults.py.
"""
import pathlib
import random
import shutil
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator

import pytest

from holdfast import RECREATE, Holdfast, run
from social import App, start_social, with_social
from social_model import Change, Circle, caller

Start = Callable[..., Holdfast]


@pytest.fixture
def start(tmp_path: pathlib.Path) -> Iterator[Start]:
    """Starts the test's server. Its log must verify at the end."""
    servers: list[Holdfast] = []

    def start_one(edit: Callable[[str], str] = lambda text: text) -> Holdfast:
        servers.append(start_social(tmp_path, edit))
        return servers[0]

    yield start_one
    for server in servers:
        verdict = server.verify()
        server.stop()
        assert verdict.returncode == 0, verdict.stdout


def populated(server: Holdfast) -> Circle:
    circle = Circle("c", random.Random(1))
    apply(server, circle, *circle.populating_changes())
    return circle


def apply(server: Holdfast, circle: Circle, *changes: Change) -> None:
    call = caller(server.client("app-us"))
    for change in changes:
        circle.apply(call, change)
    circle.check(call)


def keeps_working(server: Holdfast, circle: Circle) -> None:
    """Reads do not use back-pointers and unique entries as changes do."""
    call = caller(server.client("app-us"))
    circle.check(call)
    for _ in range(20):
        circle.apply(call, circle.choose_change(erasures=0))
    apply(server, circle, Change("erase", min(circle.state.people)))


def back_up(server: Holdfast, name: str) -> pathlib.Path:
    folder = server.folder / name
    server.cli("backup", folder, "--keys", f"{folder}-keys", profile="oracle")
    return folder


def restore(server: Holdfast, records: pathlib.Path, keys: pathlib.Path) -> None:
    server.stop()
    shutil.rmtree(server.dir / "data")
    run("restore", records, "--keys", f"{keys}-keys", "--to", server.dir / "data")
    server.start().settle()


def test_a_suspended_party_cannot_query_count_or_read_a_hold_but_can_write_and_erase(start: Start) -> None:
    server = start(lambda text: text + "  suspend: {signed-by: overseer}\n")
    circle, app = populated(server), App(server)
    first, second = circle.ids[:2]
    [kept] = app.erase(first)["kept"]
    circle.state.erase(first)
    where = {"video": circle.keys}
    cursor = app.query("comments.by-video", where, limit=1)["next"]
    order = ("app-us", "--key", server.folder / "treasury.key", "--dir", server.dir)
    run("suspend", *order)
    app = App(server)
    refusals = [app.query("comments.by-video", where, status=403), app.query("comments.by-video", where, cursor=cursor, status=403),
                app.query("comments.by-video", {"video": "none"}, status=403), app.query("reports.queue", flow="moderation", status=403),
                app.call("POST", "/v1/flows/social/count", {"index": "comments.by-video", "where": where}, status=403).json(),
                app.get("comments", second, circle.keys[0], status=403).json(),
                app.get("reports", kept["hold"], circle.keys[0], flow="moderation", status=403).json(),
                app.call("GET", f"/v1/subjects/{second}/export", status=403).json()]
    assert {each["code"] for each in refusals} == {"party.suspended"}
    for change in (circle.choose_change(erasures=0), Change("erase", second)):
        circle.apply(caller(app.client), change)
    run("resume", *order)
    apply(server, circle)


def test_restriction_suspension_new_versions_holds_and_erasure_reach_the_newest_rows(start: Start) -> None:
    """A collection's first row is in its tail, and the next small ones are in its head."""
    orders = "  suspend: {signed-by: overseer}\n"
    server = start(lambda text: text + orders)
    app = App(server)
    app.join("ben")
    for key in "123":
        app.put("views", "ana", key, video=key)
        app.put("reports", "ana", key, accused="ben", text=key)
    app.restrict("ana")
    assert app.get("views", "ana", "3", flow="history", status=403).code == "subject.restricted"
    app.restrict("ana", on=False)
    for order, status in (("suspend", 403), ("resume", 200)):
        run(order, "--flow", "history", "--key", server.folder / "treasury.key", "--dir", server.dir)
        App(server).get("views", "ana", "3", flow="history", status=status)

    def with_index(text: str) -> str:
        text = with_social(text).replace("    key: event\n", "    key: event\n    indexes: {by-video: {by: [video]}}\n")
        return text.replace("  history:\n", "  history:\n    queries: [views.by-video]\n") + orders

    server.adopt(2, edit=with_index)
    server.wait_for(lambda: "records" in app.query("views.by-video", {"video": "3"}, flow="history", status=(200, 503)))
    assert app.found("views.by-video", {"video": "3"}, flow="history") == [("ana", "3")]
    [kept] = app.erase("ana")["kept"]
    assert [each["text"] for each in app.rows("reports", kept["hold"], flow="moderation")] == ["3", "2", "1"]
    assert app.row("PUT", "views", "ana", "3", {"video": "new"}, headers=RECREATE).status == 201
    assert app.rows("views", "ana", flow="history") == [{"video": "new"}]


def test_a_restore_keeps_indexes_references_and_holds(start: Start) -> None:
    server = start()
    circle = populated(server)
    apply(server, circle, Change("erase", circle.ids[0]), Change("restrict", circle.ids[1]))
    backup, backed_up = back_up(server, "backup"), circle.state
    keeps_working(server, circle)
    restore(server, backup, backup)
    circle.state = backed_up
    keeps_working(server, circle)


def test_a_person_who_was_erased_after_the_backup_stays_gone_and_an_older_hold_survives(start: Start) -> None:
    server = start()
    circle = populated(server)
    early, late = circle.ids[0], circle.ids[2]
    apply(server, circle, Change("erase", early))
    records = back_up(server, "monday")
    # The later hold's own records are in no backup that is restored. The reports against that person stay.
    places = {(each.owner, each.key) for each in circle.state.records if each.belongs_to(late) and each.collection == "reports"}
    expected = circle.state.after(Change("erase", late))
    expected.records = [each for each in expected.records if each.collection != "reports" or (each.owner, each.key) not in places]
    assert any(each.is_owner_erased for each in expected.records) and any(each.is_accused_erased for each in expected.records)
    apply(server, circle, Change("erase", late), Change("join", late))
    restore(server, records, keys=back_up(server, "tuesday"))
    assert "legal holds that were placed after the backup of the records have lost records: 1 of 1" in (server.folder / "server.log").read_text()
    circle.state = expected
    apply(server, circle)
    apply(server, circle, Change("join", late))
    keeps_working(server, circle)


def test_a_report_against_somebody_erased_after_the_backup_stays_under_its_hold(start: Start) -> None:
    server = start()
    app = App(server)
    app.join("ida", "ben", "cy")
    app.put("reports", "ben", "1", accused="ida", text="threats")
    app.put("reports", "cy", "2", accused="ben", text="spam")
    monday = back_up(server, "monday")
    app.erase("ida")
    [held, _] = app.query("reports.queue", flow="moderation")["records"]
    assert held["held_until"]
    tuesday = back_up(server, "tuesday")
    app.erase("cy")
    wednesday = back_up(server, "wednesday")
    warning = run("restore", monday, "--keys", f"{wednesday}-keys", "--to", server.folder / "trial").stderr
    assert "own records in 1 legal hold cannot be restored" in warning
    assert run("restore", monday, "--keys", f"{tuesday}-keys", "--to", server.folder / "quiet").stderr == ""

    def first_report() -> tuple[object, object]:
        record = App(server).query("reports.queue", flow="moderation")["records"][0]
        return record["data"], record["held_until"]

    restore(server, monday, keys=tuesday)
    assert first_report() == (held["data"], held["held_until"])
    again = back_up(server, "again")
    restore(server, again, keys=again)
    assert first_report() == (held["data"], held["held_until"])
    assert "store.holds.lost" not in (server.folder / "server.log").read_text()
    App(server).call("GET", "/v1/subjects/ida/export", status=404)


def test_a_copy_of_the_store_has_the_same_indexes_references_and_holds(start: Start) -> None:
    server = start()
    circle = populated(server)
    apply(server, circle, Change("erase", circle.ids[0]))
    server.stop()
    run("store", "copy", "--from", server.dir, "--to", server.folder / "copy")
    shutil.rmtree(server.dir / "data")
    shutil.move(server.folder / "copy", server.dir / "data")
    keeps_working(server.start(), circle)


def test_indexes_references_holds_cursors_and_etags_outlast_a_rotation_of_the_root_key(start: Start) -> None:
    server = start()
    circle, app = populated(server), App(server)
    apply(server, circle, Change("erase", circle.ids[0]))
    where, place = {"video": circle.keys}, ("comments", circle.ids[1], circle.keys[0])
    found, cursor = app.found("comments.by-video", where), app.query("comments.by-video", where, limit=1)["next"]
    tag = app.get(*place).headers["ETag"]
    server.cli("key", "rotate-root", profile="oracle")
    apply(server, circle)
    server.stop()
    app = App(server.start())
    assert [(each["subject"], each["key"]) for each in app.query("comments.by-video", where, cursor=cursor)["records"]] == found[1:]
    app.row("PATCH", *place, {}, headers={"If-Match": tag})
    keeps_working(server, circle)


def test_a_row_can_be_rewritten_while_its_erased_reference_is_cleaned_up(start: Start) -> None:
    """The cleanup removes the same rows in the background, so some writes are overtaken by it."""
    server = start()
    followers = {f"follower-{i}": App(server) for i in range(6)}
    app = App(server)
    app.join("stays", *followers)

    def follow(followed: str) -> None:
        list(pool.map(lambda name: followers[name].put("follows", name, "latest", followed=followed), followers))

    with ThreadPoolExecutor(len(followers)) as pool:
        for turn in range(150):
            app.join(f"leaves-{turn}")
            follow(f"leaves-{turn}")
            app.erase(f"leaves-{turn}")
            follow("stays")
            assert all(app.rows("follows", name) == [{"followed": "stays"}] for name in followers)
