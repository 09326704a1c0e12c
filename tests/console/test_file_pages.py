"""The console and the printable export on a real log with uploads, downloads and links."""
import html
import json
import os
import pathlib
import subprocess
import sys
import zipfile

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import run  # noqa: E402
from media import Media, start_media  # noqa: E402
from test_data_model import node  # noqa: E402
from test_report import check, milliseconds, told_by_program  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>.html"
PAGE = b"<script>document.title = 'ran'</script>"


def with_feed(text):
    """Adds search, ranges, child records and cached links."""
    text = text.replace("  letters:\n", """      rank: {type: integer, category: user.behavior}
    indexes:
      by-id: {by: [id], unique: true}
      by-caption: {words: [caption], sort: rank, ranges: true}
  likes:
    from: [app-us]
    key: clip
    keep: 30d
    parent: {collection: clips, field: clip}
    fields:
      emoji: {type: text, category: user.content.public}
  letters:
""", 1)
    return text.replace("    links: 15m\n", """      likes: {emoji: clear}
    queries: [clips.by-caption]
    counts: [clips.by-caption]
    links: 15m
    link-cache: 5m
""", 1)


def generate(path, source, *options):
    subprocess.run(["ffmpeg", "-v", "error", "-f", "lavfi", "-i", source, *options, path], check=True, timeout=120)
    return path.read_bytes()


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("console-files")


@pytest.fixture(scope="module")
def server(folder):
    def keep_agreement(text):
        text = with_feed(text)
        (folder / "media.yaml").write_text(text)
        return text

    video = generate(folder / "holiday.webm", "testsrc=size=320x180:rate=5:duration=8", "-c:v", "libvpx", "-g", "5")
    picture = generate(folder / "me.png", "testsrc=size=240x160", "-frames:v", "1")
    holdfast = start_media(folder, keep_agreement)
    try:
        app = Media(holdfast)
        app.upload("members.avatar", "ana", picture, name="me.png", media_type="image/png")
        app.put("clips", "ana", "c-1", caption="Holiday", rank=1)
        app.upload("clips.video", "ana", video, "c-1", name="holiday.webm", media_type="video/webm")
        app.upload("clips.video", "ana", b"not a video", "c-2", name="broken.mp4")
        app.upload("members.avatar", "ben", picture, name="ben.png", media_type="image/png")
        app.put("letters", "ben", "l-1", sender="ana")
        app.upload("letters.attachment", "ben", PAGE, "l-1", name=MARKUP, media_type="text/html")
        search = {"index": "clips.by-caption", "search": "holiday"}
        for route in ("query", "count"):
            app.call("POST", f"/v1/flows/watch/{route}", search)
        [linked] = app.call("POST", "/v1/flows/watch/query", {**search, "links": True}).json()["records"]
        (folder / "linked-entry").write_text(str(linked["receipt"]))
        app.call("POST", "/v1/flows/watch/batch?links=true", '"ana"\n"ben"\n', {"Content-Type": "application/x-ndjson"})
        app.download("clips.video", "ana", "c-1")
        app.download("letters.attachment", "ben", "l-1")
        app.link("letters.attachment", "ben", "l-1")
        app.link("clips.video", "ana", "c-1")
        link = app.link("clips.video", "ana", "c-1", "?seconds=120")
        (folder / "link.json").write_text(json.dumps(link))
        (folder / "link.tlog-proof").write_bytes(app.call("GET", f"/v1/receipts/{link['receipt']}").body)
        yield holdfast
    finally:
        holdfast.stop()


def test_the_report_is_that_of_the_program(server):
    since, until = "2000-01-01T00:00:00Z", "2100-01-01T00:00:00Z"
    program = told_by_program(server, "--from", since, "--to", until)
    assert {row["channel"] for row in program["disclosures"]} >= {"file", "file-link", "reference"}
    console = json.loads(node(ROOT / "tests/console/report.mjs", f"{server.evidence_url}/", str(milliseconds(since)), str(milliseconds(until))))
    assert console.pop("forged") == []
    check(console, program)


def test_the_printable_export_describes_files_and_links(server, folder):
    page = run("export", "ana", "--html", "--as", "app-us", "--dir", server.dir).stdout
    text = html.unescape(page)
    assert f"me.png ({(folder / 'me.png').stat().st_size:,} bytes, image/png), in the ZIP archive at files/members/" in text
    assert "downloaded the file clips.video" in text
    assert "got a link to the file clips.video. Anybody who held the link" in text
    assert MARKUP in text and MARKUP not in page and '"sha256"' not in text


@needs_browser
def test_in_a_browser(server, folder):
    given = {"chromium": CHROMIUM, "url": server.url, "console": server.ready["console_url"], "dir": str(server.dir),
             "dist": str(ROOT / "console/dist"), "markup": MARKUP, "folder": str(folder), "shots": os.environ.get("HOLDFAST_SHOTS")}
    node("--test", "--test-reporter=spec", ROOT / "tests/console/files.test.mjs", CONSOLE_TEST=json.dumps(given))
    with zipfile.ZipFile(folder / "saved.zip") as archive:
        export = json.loads(archive.read("export.json"))
        [clip] = (record["fields"]["video"] for record in export["collections"]["clips"]["records"] if record["key"] == "c-1")
        assert archive.read(clip["path"]) == (folder / "holiday.webm").read_bytes()
        assert archive.read(export["referenced-in"]["letters"]["records"][0]["fields"]["attachment"]["path"]) == PAGE
