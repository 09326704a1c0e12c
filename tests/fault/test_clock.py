"""A machine's clock that is wrong: nothing is lost by it, limits keep their days, and the server says what is the matter
and how it is mended."""
import json
import os
import pathlib
import sys
from unittest import mock

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))
from custody.rig import Incumbent  # noqa: E402
from holdfast import Holdfast, bring_in, disclose, run  # noqa: E402
from mirroring import ERASE, SETTINGS, Shop, with_shop  # noqa: E402
from postgres import Postgres  # noqa: E402

import campaign  # noqa: E402

MINUTE = 60 * 1000
HOUR = 60 * MINUTE
DAY = 24 * HOUR
PEOPLE = 30


class Clocked(Holdfast):
    """A server whose clock the test sets; its callers' certificates outlive that."""

    def __init__(self, folder):
        super().__init__(folder, limit="3 subjects per day")
        self.control = campaign.Control(self.folder / "control")
        for party in ("app-us", "bytedance", "oracle", "treasury"):
            for end in ("crt", "key"):
                (self.dir / f"clients/{party}.{end}").unlink()
            run("key", "certificate", "--party", party, "--days", 3600, "--dir", self.dir)

    def set_clock(self, ahead):
        self.control[campaign.CLOCK_MS] = ahead

    def lend_clock(self):
        """Processes that start within this context have the server's clock."""
        preloaded = f"{os.environ.get('LD_PRELOAD', '')} {campaign.LIBRARY}"
        return mock.patch.dict(os.environ, LD_PRELOAD=preloaded, HOLDFAST_FAULT_CONTROL=str(self.folder / "control"),
                               HOLDFAST_FAULT_DATA=str(self.dir / "data"))

    def start(self, adopt=True):
        with self.lend_clock():
            super().start(adopt=False)
        assert self.control[campaign.LOADED]
        if adopt and not getattr(self, "adopted", False):
            self.adopt()
            self.adopted = True
        return self

    def restart(self, ahead):
        self.stop()
        self.set_clock(ahead)
        self.start()

    def status(self):
        return json.loads(self.cli("status", "--json", profile="oracle").stdout)

    def said(self):
        return (self.folder / "server.log").read_text()

    def doctor(self):
        found = json.loads(run("doctor", "--dir", self.dir, "--json", check=False).stdout)
        return {check["check"]: check for check in found["checks"] if check["grade"] != "ok"}

    def held(self):
        app = self.client("app-us")
        return sum(disclose(app, "account", f"u{i}").status == 200 for i in range(PEOPLE))


@pytest.fixture
def clocked(tmp_path):
    one = Clocked(tmp_path)
    one.start()
    app = one.client("app-us")
    for i in range(PEOPLE):
        assert one.deposit(app, f"u{i}").status == 201
    yield one
    one.stop()


def test_backups_become_overdue_without_their_timer_and_a_wrong_clock_prunes_none(clocked):
    def rotate(*more):
        return json.loads(clocked.cli("backup", "--rotate", "--json", *more, profile="oracle").stdout)

    rotate()
    clocked.set_clock(30 * DAY)
    assert rotate()["pruned"] == []
    clocked.set_clock(0)
    clocked.restart(2 * DAY)
    clocked.wait_for(lambda: "backup.overdue" in str(clocked.status()["attention"]))
    assert clocked.doctor()["backup"]["found"].startswith("overdue: the last checked one is 2 days old")
    assert rotate("--if-due")["taken"] and "overdue" not in clocked.doctor()["backup"]["found"]


def test_a_large_export_works_while_the_clock_is_unknown(clocked):
    rows = [{"subject": "u1", "event": str(i), "video": "v" * 20_000, "watched": "3s", "at": "2026-01-01T00:00:00Z"} for i in range(150)]
    bring_in(clocked.client("app-us"), "views", rows)
    clocked.restart(380 * DAY)
    app = clocked.client("app-us")
    assert disclose(app, "account", "u1").code == "clock.unknown"
    assert len(app.call("GET", "/v1/subjects/u1/export").json()["collections"]["views"]["records"]) == len(rows)


def test_a_start_years_ahead_removes_nobody_and_poisons_no_limit(clocked):
    before = clocked.status()["limits"]
    clocked.restart(6 * 365 * DAY)
    ready = clocked.client().call("GET", "/readyz")
    assert ready.status == 503 and ready.code == "clock.unknown" and "holdfast clock confirm" in ready.json()["detail"]
    clocked.wait_for(lambda: "clock.unknown" in clocked.said())
    assert "clock.unknown" in clocked.status()["clock"]
    app = clocked.client("app-us")
    assert disclose(app, "account", "u1").code == "clock.unknown"
    assert clocked.deposit(app, "new").code == "clock.unknown"
    clocked.wait_for(lambda: "clock.unknown" in clocked.status().get("sweep-failed", ""))
    assert clocked.doctor()["server"]["grade"] == "BAD"
    clocked.wait_for(lambda: '"server.not-ready"' in clocked.said())
    assert clocked.said().count('"server.not-ready"') == 1, "though its sentence has another time each moment"

    clocked.set_clock(0)
    assert clocked.client().call("GET", "/readyz").status == 200, "it needs no restart"
    assert clocked.held() == PEOPLE
    clocked.restart(0)
    assert clocked.held() == PEOPLE
    assert clocked.status()["limits"] == before
    assert "clock.behind-log" not in clocked.status()["clock"]
    assert clocked.verify().returncode == 0


def test_a_long_absence_is_confirmed_once(clocked):
    clocked.restart(100 * DAY)
    refused = clocked.cli("clock", "confirm", profile="oracle", check=False, input="")
    assert refused.returncode == 2 and "cli.clock.unconfirmed" in refused.stderr
    clocked.cli("clock", "confirm", "--yes", profile="oracle")
    assert clocked.held() == PEOPLE
    clocked.restart(100 * DAY)
    assert clocked.held() == PEOPLE, "the word is kept"
    assert clocked.verify().returncode == 0


def test_a_shorter_keep_is_counted_and_confirmed(clocked):
    clocked.restart(3 * DAY)
    clocked.cli("clock", "confirm", "--yes", profile="oracle")
    clocked.deposit(clocked.client("app-us"), "recent")
    shorter = clocked.signed(2, edit=lambda text: text.replace("keep: 5y", "keep: 2d"))
    assert run("agreement", "diff", clocked.folder / "agreement-1.signed", shorter).stdout.startswith("destroys ")
    refused = clocked.cli("agreement", "adopt", shorter, profile="oracle", check=False, input="")
    assert refused.returncode == 2 and f"removes {PEOPLE} of {PEOPLE + 1} records in profile" in refused.stderr
    assert clocked.held() == PEOPLE
    clocked.cli("agreement", "adopt", shorter, "--yes", profile="oracle")
    assert clocked.held() == 0 and disclose(clocked.client("app-us"), "account", "recent").status == 200


def test_a_long_weekend_needs_no_hand(clocked):
    clocked.restart(3 * DAY)
    assert clocked.client().call("GET", "/readyz").status == 200
    assert clocked.held() == PEOPLE
    assert "clock.absence" in clocked.status()["clock"]


def test_two_hours_ahead_for_an_evening_leave_tomorrows_limit_alone(clocked):
    operator = clocked.client("bytedance")
    clocked.set_clock(25 * HOUR)  # tomorrow, whenever this runs
    assert [disclose(operator, "support", f"u{i}").status for i in range(4)] == [200, 200, 200, 429]
    assert "clock.stepped" in clocked.status()["clock"]
    assert "server's clock" in clocked.doctor()
    clocked.set_clock(0)
    assert "clock.stepped" not in clocked.status()["clock"]
    clocked.restart(25 * HOUR)
    assert disclose(clocked.client("bytedance"), "support", "u1").status == 200, "tomorrow has a limit of its own"


def test_a_start_that_was_ahead_says_what_it_did_to_limits(clocked):
    clocked.restart(2 * HOUR)
    assert disclose(clocked.client("bytedance"), "support", "u1").status == 200
    clocked.restart(0)
    assert clocked.held() == PEOPLE
    told = clocked.status()["clock"]["clock.behind-log"]
    assert "limits count" in told and "renames them" in told
    clocked.wait_for(lambda: "clock.behind-log" in clocked.said())
    assert "evidence" in clocked.doctor()
    assert clocked.verify().returncode == 0


def test_a_recipient_that_lets_a_notice_lie_is_named(clocked):
    clocked.adopt(2, edit=lambda text: text.replace("  support:\n", "  support:\n    erase-within: 1h\n", 1))
    assert disclose(clocked.client("bytedance"), "support", "u1").status == 200
    clocked.cli("erase", "u1", "--yes")
    assert "OVERDUE" not in clocked.verify().stdout
    clocked.restart(2 * HOUR)
    assert [(each["party"], each["overdue"]) for each in clocked.status()["notices"]] == [("bytedance", 1)]
    assert b'{name="notices_overdue"} 1' in clocked.client().call("GET", "/metrics").body
    assert "bytedance has not acknowledged 1 erasure notice" in clocked.verify().stdout.partition("OVERDUE")[2]


def test_retention_erases_nobody_in_a_mirrored_app_and_a_late_erasure_is_overdue(tmp_path):
    server = Clocked(tmp_path)
    with Postgres(SETTINGS) as postgres, Shop(postgres, server) as shop:
        shorter = server.signed(2, edit=lambda text: with_shop(text).replace("keep: 5y", "keep: 2d"))
        server.cli("agreement", "adopt", shorter, "--yes", profile="oracle")
        shop.edit(ERASE, "by hand")
        shop.start().wait()
        shop.erase(1)
        assert shop.wait(lambda status: status["pending_erasures"] == 1)["overdue_erasures"] == 0
        shop.kill()
        server.restart(8 * DAY)
        server.cli("clock", "confirm", "--yes", profile="oracle")
        server.restart(8 * DAY)
        server.wait_for(lambda: "retention.swept" in server.verify().stdout)
        with server.lend_clock():
            assert shop.start().wait()["overdue_erasures"] == 1
            assert "overdue" in run("mirror", "status", shop.mapping, check=False).stdout.lower()
            assert [each["overdue"] for each in server.status()["notices"]] == [1]
            assert [each["overdue"] for each in json.loads(server.report("--json"))["notices"]] == [1]
            shop.kill()
            shop.edit("by hand", ERASE)
            shop.start().wait(lambda _: shop.notices() == 0)
            assert shop.users() == list(range(2, 11)) and shop.read(3) == 404
            shop.sql("UPDATE users SET about = 'active again' WHERE id = 3")
            shop.wait()
            assert shop.read(3)["users"]["about"] == "active again"


def test_a_keyholders_copy_becomes_overdue(tmp_path):
    class ClockedIncumbent(Incumbent, Clocked):
        pass

    def overdue():
        return [each["party"] for each in server.status()["keyholders"] if each["overdue"]]

    with ClockedIncumbent(tmp_path) as server:
        server.start().fetch()
        assert overdue() == []
        server.restart(3 * DAY)
        assert overdue() == ["agent", "treasury"]
        server.fetch()
        assert overdue() == ["agent"]
        server.wait_for(lambda: b'"escrow_copies_overdue"} 1' in server.client().call("GET", "/metrics").body)
        assert "agent: no copy, OVERDUE" in run("doctor", "--dir", server.dir, check=False).stdout
