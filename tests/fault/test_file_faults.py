"""Files at a crash or an error in the middle of one change, and when their time is over."""
import datetime
import errno
import os
import pathlib
import random
from typing import Iterator

import pytest

import campaign
import judge
from holdfast import Holdfast
from media import Media, content, stored_files, with_media
from power import PowerCut
from test_social_faults import server, sweep  # noqa: F401
from uploads import SEGMENT, Call, Clip

MINUTE_MS = 60_000
#: More than any change has.
CALLS_MAX = 40
IS_FULL = bool(os.environ.get("HOLDFAST_FULL"))


def prepared(memory: judge.Memory, call: Call, kind: str) -> Clip:
    """A clip with a file. For tus, also an upload that stands in the middle of a segment."""
    clip = Clip(f"{kind}-{len(memory.clips.all)}", random.Random(len(memory.clips.all)), memory)
    clip.new_content = lambda: content(3 * SEGMENT - 7, clip.chance.getrandbits(32))
    memory.clips.all.append(clip)
    clip.put(call)
    if kind != "put":
        clip.create(call)
        clip.send(call)
    assert not clip.is_in_doubt
    return clip


@pytest.mark.parametrize("call_kind, action, number", [(campaign.SYNC, campaign.KILL_BEFORE, 0), (campaign.SYNC, campaign.FAIL_FOREVER, errno.EIO),
                                                       (campaign.WRITE, campaign.FAIL_FOREVER, errno.ENOSPC)], ids=["power", "sync", "full"])
def test_a_fault_at_any_call_leaves_the_old_file_or_the_new_one_and_no_space_is_lost(
        server: campaign.Server, call_kind: int, action: int, number: int) -> None:  # noqa: F811
    """The campaign hits these moments only by chance. Each fault is followed by a power cut."""
    memory, statuses = judge.Memory(), set()

    def call(*request: object, headers: dict[str, str]) -> object:
        answer = app.call(*request, headers=headers, retry=False)
        statuses.add(answer.status)
        return answer

    for kind in ("put", "tus"):
        failures = 0
        # An error takes the paths of a crash after the restart, so `make test-more` tries only one early call.
        for countdown in range(1, CALLS_MAX) if IS_FULL or action == campaign.KILL_BEFORE else (2 if kind == "put" else 1, CALLS_MAX):
            app = server.client("app-us")
            clip = prepared(memory, call, kind)
            server.control.arm(call_kind, countdown, action, number)
            try:
                clip.put(call) if kind == "put" else clip.send(call, to_end=True)
            except judge.CUT:
                pass
            is_acknowledged = not clip.is_in_doubt
            server.kill()
            server.control.disarm()
            PowerCut(server.journal, server.dir / "data", random.Random(countdown)).play("drop")
            clip.judge(server.start(journal=True).client("app-us").call)
            if is_acknowledged:
                break
            failures += 1
        assert is_acknowledged and failures
    assert number != errno.ENOSPC or 507 in statuses
    server.control[campaign.PASSED_MS] = 2 * campaign.HOUR_MS
    judge.confirm_clock(server)
    judge.judge_space(server, memory)
    judge.judge_log(memory, judge.read_log(server, memory))
    assert memory.findings == []


def test_an_upload_in_one_request_syncs_its_file_once_and_only_the_folders_that_changed(server: campaign.Server) -> None:  # noqa: F811
    app, memory = server.client("app-us"), judge.Memory()
    prepared(memory, app.call, "put")
    earlier, lines = set(stored_files(server)), len(server.journal.read_text().splitlines())
    prepared(memory, app.call, "put")
    (file,) = set(stored_files(server)) - earlier
    synced = [int(line.split()[1]) for line in server.journal.read_text().splitlines()[lines:] if line[0] in "SD"]
    is_new_shard = file.parent not in {each.parent for each in earlier}
    assert [synced.count(path.stat().st_ino) for path in (file, *file.parents[:3])] == [1, 1, int(is_new_shard), 0]


@pytest.fixture
def media(tmp_path: pathlib.Path) -> Iterator[campaign.Server]:
    """The agreement of media.py with shorter times. The flow `watch` has its last day in two days."""
    last_day = datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=2)
    for name in ("template", "server"):
        (tmp_path / name).mkdir()
    template = Holdfast(tmp_path / "template")
    template.start(adopt=False).adopt(edit=lambda text: with_media(text).replace("keep: 30d", "keep: 1h").replace("for: 180d", "for: 1h")
                                      .replace("links: 15m", f"links: 24h\n    until: {last_day}"))
    template.stop()
    one = campaign.Server(template, tmp_path / "server").start()
    yield one
    verdict = one.verify()
    one.kill()
    assert verdict.returncode == 0, verdict.stdout


def pass_time(one: campaign.Server, milliseconds: int) -> Media:
    one.control[campaign.PASSED_MS] += milliseconds
    judge.confirm_clock(one)
    return Media(one)


def test_retention_and_the_end_of_a_hold_end_access_at_once_and_the_sweep_frees_the_files(media: campaign.Server) -> None:
    app = Media(media)
    app.upload("members.avatar", "ana", b"stays")
    stays = stored_files(media)
    app.upload("clips.video", "ana", b"expires", key="1")
    app.upload("complaints.screenshot", "ben", b"evidence", key="1")
    links = [app.link("members.avatar", "ana")["path"], app.link("clips.video", "ana", "1")["path"]]
    hold = app.erase("ben")["kept"][0]["hold"]
    assert app.download("complaints.screenshot", hold, "1", flow="review").body == b"evidence"
    app = pass_time(media, 2 * campaign.HOUR_MS)
    assert [app.browser.call("GET", each).status for each in links] == [200, 404]
    app.download("clips.video", "ana", "1", status=404)
    app.download("complaints.screenshot", hold, "1", flow="review", status=404)
    app.client.close()
    app.browser.close()
    sweep(media)
    media.wait_for(lambda: stored_files(media) == stays)


def test_an_upload_expires_after_an_idle_hour_and_after_a_day_and_a_link_with_its_flow(media: campaign.Server) -> None:
    app = Media(media)
    idle, busy = app.create_upload("members.avatar", "ana", 99), app.create_upload("members.avatar", "ben", 99)
    patient = app.create_upload("members.avatar", "cy", 99, query="?seconds=86400")
    for offset in range(2):
        app = pass_time(media, 40 * MINUTE_MS)
        assert app.send(busy, offset, b"x").status == app.send(patient, offset, b"x").status == 204
    assert [app.offset(each) for each in (idle, busy, patient)] == [None, 2, 2]
    app = pass_time(media, 22 * campaign.HOUR_MS)
    assert app.send(patient, 2, b"x").status == 204
    app = pass_time(media, campaign.HOUR_MS)
    assert app.offset(patient) is None
    media.wait_for(lambda: stored_files(media) == [])

    app.upload("members.avatar", "ana", b"picture")
    now = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(milliseconds=media.control[campaign.PASSED_MS])
    last_day = datetime.date.fromisoformat(Media(media, "oracle").call("GET", "/v1/status").json()["ends"][0]["until"])
    left = datetime.datetime.combine(last_day + datetime.timedelta(days=1), datetime.time(), datetime.timezone.utc) - now
    app = pass_time(media, int(left.total_seconds() * 1000) - 10 * MINUTE_MS)
    link = app.link("members.avatar", "ana")["path"]
    assert app.browser.call("GET", link).body == b"picture"
    assert pass_time(media, 20 * MINUTE_MS).browser.call("GET", link).code == "file.link.ended"
