"""The console on a real log with queries, counts, references and legal holds: its verdict, its report and its pages."""
import json
import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import run  # noqa: E402
from social import App, start_social  # noqa: E402
from test_report import check, milliseconds, told_by_program  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"


def with_categorised_ids_and_blocks(text):
    """The blocked person's export has no part of a block."""
    blocks = """  blocks:
    from: [app-us]
    key: id
    keep: 5y
    fields: {blocked: {sees: all, type: subject, category: user.content.private, on-erasure: remove}}
    withhold: {fields: [subject, id, blocked], from: [blocked], reason: Blocks are private.}
"""
    assert "served-by:" in text
    text = text.replace("served-by:", "id-category: user.unique_id, served-by:", 1)
    return text.replace("collections:\n", "collections:\n" + blocks, 1)


def deposit(app):
    app.join("ana", "ben", "cy", "dee", "eve")
    app.call("PUT", "/v1/collections/login/subjects/ben", {"hash": "secret-hash", "visits": 3})
    app.call("PUT", "/v1/collections/login/subjects/cy", {"hash": "other-hash", "invited-by": "ben"})
    app.put("posts", "ben", "hello", title="Hello", tags=["cats"], created="2026-01-01T00:00:00Z", likes=2, score=0.5, extra=[1, [2]])
    app.put("comments", "ana", "c-1", video="v-1", text="Agreed", reply_to="ben")
    app.put("comments", "ben", "c-2", video="v-1", text="First")
    app.put("follows", "ana", "f-1", followed="ben")
    app.put("blocks", "cy", "b-1", blocked="ben")
    app.put("messages", "ana", "m-1", sender="ben", text=MARKUP, read=True)
    app.put("reports", "ana", "r-1", accused="ben", text="secret-complaint")
    app.put("reports", "ben", "r-2", accused="cy", text="Spam")
    app.put("reports", "dee", "r-3", accused="eve", text="Abuse")


def read(app, operator):
    assert len(app.found("comments.by-video", {"video": "v-1"})) == 2
    assert app.found("comments.by-video", {"video": "v-2"}) == []
    assert app.found("posts.by-slug", {"slug": "hello"}) == app.found("posts.newest") == [("ben", "hello")]
    assert app.found("follows.followers", {"followed": "ben"}) == [("ana", "f-1")]
    assert (app.count("follows.followers", {"followed": "ben"}), app.count("posts.by-tag", {"tags": "cats"})) == (1, 1)
    assert len(app.rows("messages", "ana", flow="inbox")) == 1
    app.get("follows", "ana", "f-1")
    assert len(operator.query("posts.by-tag", {"tags": "cats"}, flow="research")["records"]) == 1
    assert len(operator.rows("follows", "ana", flow="research")) == 1
    operator.query("posts.newest", flow="research", status=403)


def place_and_end_holds(server, app):
    """Moderators read a restricted person, then two holds. The holds become empty, and the sweep erases them."""
    app.restrict("eve")
    assert len(app.found("reports.against", {"accused": "eve"}, flow="moderation")) == 1
    [hold] = app.erase("dee")["kept"]
    assert (hold["hold"], "r-3") in app.found("reports.queue", flow="moderation")
    assert app.erase("eve")["kept"][0]["records"] == 1
    assert (hold["hold"], "r-3") in app.found("reports.queue", flow="moderation")
    app.row("DELETE", "reports", hold["hold"], "r-3")
    server.stop()
    server.start()  # A start sweeps.
    server.wait_for(lambda: told_by_program(server)["rights"]["erasures_done"]["from"]["entries"] == 4)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    holdfast = start_social(tmp_path_factory.mktemp("data-model"), with_categorised_ids_and_blocks)
    try:
        app = App(holdfast)
        deposit(app)
        read(app, App(holdfast, "bytedance"))
        place_and_end_holds(holdfast, app)
        yield holdfast
    finally:
        holdfast.stop()


def node(*arguments, **environment):
    done = subprocess.run(["node", *arguments], cwd=packages.install(), env=dict(os.environ, **environment), capture_output=True, text=True,
                          timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    return done.stdout


def test_the_report_is_that_of_the_program(server):
    since, until = "2000-01-01T00:00:00Z", "2100-01-01T00:00:00Z"
    program = told_by_program(server, "--from", since, "--to", until)
    assert {row["channel"] for row in program["disclosures"]} >= {"query", "empty-query", "count", "reference"}
    assert [row["records"] for row in program["handled"] if row["what"] == "held"] == [2]
    console = json.loads(node(ROOT / "tests/console/report.mjs", f"{server.evidence_url}/", str(milliseconds(since)), str(milliseconds(until))))
    assert console.pop("forged") == []
    check(console, program)


@needs_browser
def test_in_a_browser(server):
    parties = [word for key in server.vkeys.values() for word in ("--party", key)]
    run("verify", server.evidence_url, *parties)
    given = {"chromium": CHROMIUM, "url": server.url, "console": server.ready["console_url"], "dir": str(server.dir),
             "dist": str(ROOT / "console/dist"), "markup": MARKUP}
    node("--test", "--test-reporter=spec", ROOT / "tests/console/data-model.test.mjs", CONSOLE_TEST=json.dumps(given))
