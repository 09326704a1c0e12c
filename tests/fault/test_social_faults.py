"""References, indexes and legal holds at a crash in the middle of one change, and when their time is over."""
import contextlib
import errno
import json
import os
import pathlib
import random
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pytest

import campaign
import judge
from circles import FaultyCircle
from counters import Counters
from event_model import Events
from power import PowerCut
from social import App
from social_model import Change, caller

#: The later syncs of an erasure rewrite the files of the keys.
SYNCS = 200 if os.environ.get("HOLDFAST_FULL") else 8
NEVER = 10**6


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[campaign.Server]:
    for name in ("template", "server"):
        (tmp_path / name).mkdir()
    one = campaign.Server(judge.installation(tmp_path / "template"), tmp_path / "server").start(journal=True)
    yield one
    verdict = one.verify()
    one.kill()
    assert verdict.returncode == 0, verdict.stdout


def several_writes(circle: FaultyCircle) -> Change:
    """Moves references and index entries, frees a unique value and increments."""
    person, other, key = circle.ids[0], circle.ids[3], circle.keys[0]
    return Change("write", person, (
        {"op": "merge", "collection": "comments", "key": key, "fields": {"video": circle.keys[1], "reply-to": other}},
        {"op": "put", "collection": "follows", "key": key, "fields": {"followed": other}},
        {"op": "remove", "collection": "messages", "key": key},
        {"op": "create", "collection": "reports", "key": circle.keys[1], "fields": {"accused": other, "text": "new"}},
        {"op": "increment", "collection": "posts", "key": key, "fields": {"likes": 1}}))


@pytest.mark.parametrize("kind", ["write", "erase"])
def test_a_crash_or_power_cut_at_any_sync_leaves_a_change_whole_or_absent(server: campaign.Server, kind: str) -> None:
    """The campaign hits these moments only by chance."""
    chance, outcomes = random.Random(1), set()
    for sync in (*range(1, SYNCS + 1), NEVER):
        is_power_cut = sync % 2 == 1 or sync == NEVER
        circle, call = FaultyCircle(f"c{sync}", chance), caller(server.client("app-us"))
        for each in circle.populating_changes():
            circle.apply(call, each)
        change = several_writes(circle) if kind == "write" else Change("erase", circle.ids[0])
        after = circle.state.after(change)
        server.control.arm(campaign.SYNC, sync, campaign.KILL_BEFORE)
        try:
            circle.apply(call, change)
        except judge.CUT:
            circle.pending = change, after
        is_acknowledged = not circle.pending
        server.kill()
        server.control.disarm()
        if is_power_cut:
            PowerCut(server.journal, server.dir / "data", chance).play("drop")
        call = caller(server.start(journal=True).client("app-us"))
        assert circle.judge(call) is None, f"sync {sync}, power cut: {is_power_cut}"
        outcomes.add((is_acknowledged, circle.state == after))
        circle.apply(call, Change("erase", circle.ids[3]))  # It needs every back-pointer.
        circle.check(call)
        if is_acknowledged and is_power_cut:
            break
    assert outcomes == {(False, False), (False, True), (True, True)}


def test_a_retry_completes_a_batch_that_a_crash_or_power_cut_interrupted(server: campaign.Server) -> None:
    """The batch has several parts, so commits run side by side and some of them finish."""
    chance, interrupted = random.Random(1), 0
    for sync in range(1, SYNCS + 5):
        counters = Counters(f"b{sync}", chance, people=1000)
        server.control.arm(campaign.SYNC, sync, campaign.KILL_BEFORE)
        try:
            assert counters.step(server.client("app-us").call, size=350) is None
        except judge.CUT:
            interrupted += 1
        server.kill()
        server.control.disarm()
        if sync % 2 == 1:
            PowerCut(server.journal, server.dir / "data", chance).play("drop")
        assert counters.judge(server.start(journal=True).client("app-us").call) is None and not counters.pending, f"sync {sync}"
        if interrupted < sync:
            break
    assert interrupted >= 5


def test_a_retry_of_events_returns_the_first_outcomes_however_it_is_divided(server: campaign.Server) -> None:
    """A rival batch keeps some people busy during the first attempt, which moves them to other parts. One person needs two passes."""
    chance, events, interrupted = random.Random(1), Events("e", 1, people=270), 0
    people = list(events.videos)
    rival = [{"subject": person, "op": "increment", "collection": "login", "fields": {"visits": 1}} for person in people[::3]]
    events.choose(people)
    assert events.step(server.client("app-us").call)
    for sync in range(2, SYNCS + 2):
        events.choose(people + people[:1] * 110)
        server.control.arm(campaign.SYNC, sync, campaign.KILL_AFTER)
        with ThreadPoolExecutor(1) as pool, contextlib.suppress(*judge.CUT):
            pool.submit(App(server).stream, rival, str(sync))
            events.step(server.client("app-us").call)
        server.kill()
        server.control.disarm()
        if sync % 2 == 1:
            PowerCut(server.journal, server.dir / "data", chance).play("torn")
        call = server.start(journal=True).client("app-us").call
        events.replay(call)
        if not events.pending:
            break
        interrupted += 1
        assert events.step(call), f"sync {sync}"
        events.check(call, people[:6])
    events.check(call, people[::3])
    assert interrupted >= 4


def test_full_parts_share_syncs_on_a_slow_disk(server: campaign.Server) -> None:
    def syncs_of_records() -> int:
        logs = tuple(f"S {path.stat().st_ino} " for path in server.dir.glob("data/records/*.log"))
        return sum(line.startswith(logs) for line in server.journal.read_text().splitlines())

    def write_eight_parts(key: str) -> None:
        lines = [{"subject": f"p{n}", "op": "create", "collection": "views", "key": key, "fields": {"video": "v"}} for n in range(2048)]
        assert {each["outcome"] for each in App(server).stream(lines)} == {"created"}

    write_eight_parts("1")
    before = syncs_of_records()
    server.control.arm(campaign.SYNC, 1, campaign.DELAY, 300_000)
    write_eight_parts("2")
    server.control.disarm()
    assert 0 < syncs_of_records() - before < 8


def adopt(server: campaign.Server, *replacements: tuple[str, str]) -> App:
    text = judge.agreement(server, 2)
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    server.cli("agreement", "adopt", server.signed(2, edit=lambda _: text), "--yes", profile="oracle")
    return App(server)


def sweep(server: campaign.Server) -> App:
    """A start sweeps in the background."""
    judge.confirm_clock(server)
    server.stop()
    return App(server.start())


def test_an_expired_record_leaves_queries_counts_exports_and_unique_indexes(server: campaign.Server) -> None:
    app = adopt(server, *((f"keep: 5y\n    fields:\n      {first}", f"keep: 1h\n    fields:\n      {first}") for first in ("title", "followed")))
    app.join("ana", "ben")

    def write(author: str, key: str) -> None:
        app.put("posts", author, "wanted", tags=["x"])
        app.put("follows", "ana", key, followed="ben")

    def seen() -> list[Any]:
        return [app.found("posts.by-tag", {"tags": "x"}), app.count("posts.by-tag", {"tags": "x"}), app.rows("follows", "ana"),
                app.count("follows.followers", {"followed": "ben"}), "referenced-in" in app.export("ben")]

    write("ana", "1")
    assert seen() == [[("ana", "wanted")], 1, [{"followed": "ben"}], 1, True]
    server.control[campaign.PASSED_MS] = 2 * campaign.HOUR_MS
    app = App(server)
    assert seen()[:4] == [[], 0, [], 0], "no sweep is needed"
    app = sweep(server)
    server.wait_for(lambda: "posts" not in app.export("ana")["collections"] and "follows" not in app.export("ana")["collections"])
    assert seen() == [[], 0, [], 0, False]
    write("ben", "2")
    assert seen() == [[("ben", "wanted")], 1, [{"followed": "ben"}], 1, True]


def test_a_hold_hides_its_records_when_its_time_is_over_and_the_sweep_erases_it(server: campaign.Server) -> None:
    app = adopt(server, ("for: 180d", "for: 1h"), ("    queries: [reports.queue,", "    counts: [reports.queue]\n    queries: [reports.queue,"))
    app.join("troll", "victim", "witness", "other")
    for reporter, accused in (("victim", "other"), ("witness", "troll"), ("witness", "other")):
        app.put("reports", reporter, accused, accused=accused, text="insults")
    app.erase("troll")
    held = [(app.erase("victim")["kept"][0]["hold"], "other"), ("witness", "troll")]

    def seen() -> dict[str, Any]:
        return {"query": app.found("reports.queue", flow="moderation"),
                "count": app.call("POST", "/v1/flows/moderation/count", {"index": "reports.queue", "where": {}}).json()["count"],
                "by key": [app.get("reports", *place, flow="moderation", status=(200, 404)).status for place in held],
                "reporter's export": len(app.export("witness")["collections"]["reports"]["records"]),
                "accused's export": len(app.export("other")["referenced-in"]["reports"]["records"])}

    assert seen() == {"query": [*held, ("witness", "other")], "count": 3, "by key": [200, 200], "reporter's export": 2, "accused's export": 2}
    server.control[campaign.PASSED_MS] = 2 * campaign.HOUR_MS
    app = App(server)
    before_sweep = seen()
    app = sweep(server)
    server.wait_for(lambda: [json.loads(entry)["kind"] for entry in judge.read_entries(server)[1]].count("erasure.done") == 4)
    ended = {"query": [("witness", "other")], "count": 1, "by key": [404, 404], "reporter's export": 1, "accused's export": 1}
    assert seen() == ended
    # Exports show what is stored, so they can have the records until the sweep.
    assert [before_sweep[way] for way in ("query", "count", "by key")] == [ended[way] for way in ("query", "count", "by key")], before_sweep


def test_a_failed_log_does_not_show_what_it_has_not_stored(server: campaign.Server) -> None:
    app, choices = server.client("app-us"), "/v1/subjects/una/choices"
    assert app.call("PUT", "/v1/collections/profile/subjects/una", '{"zip": "10001"}', {"Content-Type": "application/json"}).status == 201
    server.control.arm(campaign.WRITE, 1, campaign.FAIL_FOREVER, errno.EIO)
    assert app.call("PUT", choices + "/personalize.content", '{"choice": "objected"}', {"Content-Type": "application/json"}).status == 503
    assert {app.call("GET", path).code for path in (choices, "/v1/orders", "/v1/workloads")} == {"evidence.log.failed"}
    assert "not-ready" in server.client("oracle").call("GET", "/v1/status").json()
    server.kill()
    server.control.disarm()
    server.start()
