"""Uploads, downloads, links and archives in both clients, with the agreement of tests/e2e/media.py."""
import base64
import hashlib
import json
import subprocess
import sys
import zipfile

import pytest
import tools
from media_server import media
from mocks import Scripted, Way

from conftest import Problem, harness

DATA = media.content(700_001)
SHA256 = hashlib.sha256(DATA).hexdigest()
RELEASED = {"Holdfast-Receipt": "7", "Holdfast-Salt": "00" * 16, "Repr-Digest": f"sha-256=:{base64.b64encode(bytes.fromhex(SHA256)).decode()}:"}
UPLOADED = (201, {}, {"outcome": "created", "receipt": 7, "size": len(DATA), "sha256": SHA256})
BUSY = (503, {"Retry-After": "0"}, {"code": "server.busy", "detail": "as the test says"})
TRUNCATED = ("Unavailable", "client.truncated")


def with_search(text):
    index = """      rank: {type: integer, category: user.content.public}
    indexes:
      by-caption: {by: [subject], words: [caption], sort: rank, ranges: true}
"""
    grants = "    queries: [clips.by-caption]\n    counts: [clips.by-caption]\n"
    return text.replace("  letters:\n", index + "  letters:\n", 1).replace("  review:\n", grants + "  review:\n", 1)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = media.start_media(tmp_path_factory.mktemp("media"), with_search)
    yield one
    one.stop()


@pytest.fixture
def me(request):
    return request.node.name


@pytest.fixture
def clip(tmp_path):
    (tmp_path / "clip.mp4").write_bytes(DATA)
    return str(tmp_path / "clip.mp4")


@pytest.fixture
def mock(server):
    one = Scripted(server.dir)
    yield one
    one.close()


@pytest.fixture
def mocked(start, server, mock):
    driver = start()
    driver.open(folder=str(server.dir), party="app-us", server=mock.url)
    return driver


def failure(call, *args, **options):
    with pytest.raises(Problem) as caught:
        call(*args, **options)
    return caught.value.kind, getattr(caught.value, "code", None)


def avatar(subject):
    return ["members", subject, None, "avatar"]


def watched(subject):
    return ["watch", subject, "members", None, "avatar"]


def saved(client, folder):
    client.save(str(folder / "saved"))
    return (folder / "saved").read_bytes()


def test_each_kind_of_source_comes_back_unchanged(hf, server, me, clip, tmp_path):
    for kind, options in (("bytes", {}), ("stream", {}), ("pieces", {}), ("pieces", {"size": len(DATA)}), ("named", {})):
        key = f"a/b {kind}{len(options)}?"
        uploaded = hf.upload(["clips", me, key, "video"], kind, clip, **options)
        assert (uploaded["outcome"], uploaded["size"], uploaded["sha256"]) == ("created", len(DATA), SHA256)
        sent = [count for count, _ in uploaded["progress"]]
        assert len(sent) > 2 and sent == sorted(set(sent)) and sent[-1] == len(DATA)
        download = hf.begin_download("download_file", ["watch", me, "clips", key, "video"])
        assert saved(hf, tmp_path) == DATA
    assert uploaded["progress"][-1] == [len(DATA), len(DATA)]
    assert [download[name] for name in ("name", "type", "size", "length", "range")] == ["clip.mp4", "video/mp4", len(DATA), len(DATA), None]
    receipt = hf.receipt(download)
    assert receipt["body"] == SHA256 and hf.check_receipt(receipt, (server.dir / "keys/log.vkey").read_text())["file"] == "clips.video"

    (tmp_path / "empty").touch()
    for kind in ("bytes", "stream", "pieces"):
        assert hf.upload(avatar(me), kind, str(tmp_path / "empty"), name="Zoë & 東+%41.png", type="image/png")["size"] == 0
        download = hf.begin_download("download_file", watched(me))
        assert (download["name"], download["type"], saved(hf, tmp_path)) == ("Zoë & 東+%41.png", "image/png", b"")


def test_ranges_and_conditions(hf, me, clip, tmp_path):
    version = hf.upload(avatar(me), "bytes", clip, if_new=True)["version"]
    for wanted, start, end in (([0, 0], 0, 0), ([65_000, 200_000], 65_000, 200_000), ([9, None], 9, 700_000), ("bytes=-5", 699_996, 700_000)):
        download = hf.begin_download("download_file", watched(me), range=wanted)
        assert (download["range"], download["size"], download["length"]) == ([start, end], len(DATA), end - start + 1)
        assert saved(hf, tmp_path) == DATA[start:end + 1]
    assert failure(hf.begin_download, "download_file", watched(me), range=[len(DATA), None]) == ("Invalid", "file.range")
    assert failure(hf.begin_download, "download_file", watched(me), range=[5, 4]) == ("Invalid", "client.range")
    hf.upload(avatar(me), "bytes", clip, if_version=version)
    assert failure(hf.upload, avatar(me), "bytes", clip, if_version=version) == ("Conflict", "vault.record.version")
    assert hf.begin_download("download_file", watched(me), range=[1, 2], if_range=download["etag"])["range"] is None
    hf.abandon()
    assert failure(hf.begin_download, "download_file", ["watch", me, "clips", "none", "video"])[0] == "NotFound"


def test_a_bad_source_or_a_refusal_stores_nothing(hf, me, clip):
    wrong = ("Invalid", "client.file")
    for size in (0, 1000, len(DATA) - 1, len(DATA) + 1):  # The first piece has 1000 bytes.
        assert failure(hf.upload, avatar(me), "pieces", clip, size=size) == wrong
    assert failure(hf.upload, avatar(me), "text", clip) == wrong
    assert failure(hf.upload, avatar(me), "failing", clip)[0] in ("RangeError", "ValueError")
    assert failure(hf.upload, avatar(me), "stream", clip + ".missing")[0] in ("Error", "FileNotFoundError")
    assert failure(hf.upload, avatar(me), "endless", clip, size=6 << 30) == ("Invalid", "file.large")
    assert failure(hf.upload, ["members", me, None, "name"], "endless", clip)[0] == "Invalid"
    assert failure(hf.get, "watch", me)[0] == "NotFound"
    hf.upload(avatar(me), "stream", clip)
    assert failure(hf.upload, avatar(me), "same", clip) == wrong


def test_links_work_without_a_certificate(hf, server, me):
    app = media.Media(server)
    upload = hf.create_upload("clips", me, "c1", "video", len(DATA), name="Zoë.mp4", type="video/mp4", seconds=60)
    assert upload["url"].endswith(upload["path"]) and app.send(upload["path"], 0, DATA).status == 204
    link = hf.file_link("watch", me, "clips", "c1", "video", seconds=90)
    assert [link["file"][name] for name in ("name", "type", "sha256")] == ["Zoë.mp4", "video/mp4", SHA256]
    assert app.browser.call("GET", link["path"]).body == DATA
    receipt = hf.receipt(link)
    assert receipt["body"] == SHA256 and hf.check_receipt(receipt, (server.dir / "keys/log.vkey").read_text())["link"] == 90


def test_a_resumable_upload_takes_conditions(hf, me):
    assert failure(hf.create_upload, "members", me, None, "avatar", 3, if_exists=True)[1] == "vault.record.version"
    assert hf.create_upload("members", me, None, "avatar", 3, if_new=True)["path"]


def test_an_archive_has_the_export_and_its_files(hf, server, me, clip, tmp_path):
    hf.upload(avatar(me), "named", clip)
    archive = hf.begin_download("export_archive", [me])
    hf.save(str(tmp_path / "me.zip"))
    with zipfile.ZipFile(tmp_path / "me.zip") as opened:
        export = opened.read("export.json").decode()
        assert opened.read(json.loads(export)["collections"]["members"]["records"][0]["fields"]["avatar"]["path"]) == DATA
    assert archive["content_size"] == len(export.encode()) + len(DATA)
    receipt = {**hf.receipt(archive["receipt"]), "salt": archive["salt"], "body": export}
    assert hf.check_receipt(receipt, (server.dir / "keys/log.vkey").read_text())["kind"] == "subject.exported"


def test_an_unread_download_stays_on_the_server_and_ends_with_an_erasure(hf, server, me, tmp_path):
    """A client that read ahead without a bound would have the whole file by the time of the erasure."""
    app = media.Media(server)
    app.upload("members.avatar", me, bytes(24 << 20))
    hf.begin_download("download_file", watched(me))
    assert len(app.download("members.avatar", me).body) == 24 << 20
    hf.erase(me)
    assert failure(hf.save, str(tmp_path / "saved")) == TRUNCATED


def test_a_truncated_or_changed_download_fails_and_is_not_repeated(mocked, mock, tmp_path):
    for call, args, answer, expected in (("download_file", watched("u"), ("cut", RELEASED, DATA[:-1]), TRUNCATED),
                                         ("download_file", watched("u"), (200, RELEASED, DATA[::-1]), ("Failed", "client.digest")),
                                         ("export_archive", ["u"], ("cut", RELEASED, DATA), TRUNCATED),
                                         ("export_archive", ["u"], (200, RELEASED, DATA), TRUNCATED)):
        mock.answers, mock.seen = [BUSY, answer], []
        mocked.begin_download(call, args)
        assert failure(mocked.save, str(tmp_path / "saved")) == expected and len(mock.seen) == 2
        if mocked.language == "python":
            assert not list(tmp_path.iterdir())
        elif call == "download_file":
            assert not (tmp_path / "saved").exists() or (tmp_path / "saved").stat().st_size < len(DATA)
    mock.answers = [(200, {"Content-Type": "text/html"}, b"<p>Sign in")]
    assert failure(mocked.begin_download, "download_file", watched("u")) == ("Misconfigured", "client.answer")


def test_only_a_source_that_can_be_read_again_is_sent_again(mocked, mock, clip):
    for kind in ("bytes", "named"):
        mock.answers, mock.seen = [("drop",), BUSY, UPLOADED], []
        assert mocked.upload(avatar("u"), kind, clip)["receipt"] == 7
        assert [body for *_, body in mock.seen] == [DATA] * 3 and len({headers["Idempotency-Key"] for *_, headers, _ in mock.seen}) == 1
    for answer in (("drop",), BUSY):
        mock.answers, mock.seen = [answer, UPLOADED], []
        assert failure(mocked.upload, avatar("u"), "pieces", clip)[0] == "Unavailable"
        assert failure(mocked.upload, avatar("u"), "same", clip) == ("Invalid", "client.file") and len(mock.seen) == 1


def test_a_stream_is_unread_while_there_is_no_connection(start, server, me, clip):
    way, client = Way(), start()
    client.open(folder=str(server.dir), party="app-us", server=way.url, retry_for=0.2)
    assert failure(client.upload, avatar(me), "pieces", clip) == ("Unavailable", "client.refused")
    client.open(folder=str(server.dir), party="app-us")
    assert client.upload(avatar(me), "same", clip)["sha256"] == SHA256


def test_a_search_and_a_range_apply_to_every_page_and_to_a_count(hf, me):
    for rank, caption in enumerate(["Tokyo ramen", "Ramen in Tokyo", "Tokyo tower", "tokyo RAMEN!", "Tokyo ramen"]):
        hf.upsert("clips", me, f"c-{rank}", {"caption": caption, "rank": rank})
    index, options = ("watch", "clips.by-caption", {"subject": me}), {"search": "ramen tokyo", "range": {"gt": 0, "lte": 3}}
    assert [found["key"] for found in hf.query_all(*index, page_size=1, **options)] == ["c-3", "c-1"]
    assert hf.count(*index, **options)["data"] == {"count": 2}
    assert failure(hf.query, *index, search="") == ("Invalid", "query.search.short")


def test_queries_and_batches_return_links_and_their_receipts_verify(hf, server, me):
    app = media.Media(server)
    app.put("clips", me, "c", caption="ramen")
    app.upload("clips.video", me, DATA, "c", name=',"data":{[.mp4')  # The name precedes `data`, which clients find by its text.
    app.upload("members.avatar", me, DATA)

    def query(links):
        return hf.query_all("watch", "clips.by-caption", {"subject": me}, search="ramen", links=links)[0]

    def batch(links):
        return hf.batch("watch", [me], links=links)["lines"][0]

    video, both = ["clips.video"], ["clips.video", "members.avatar"]
    for read, links, linked in ((query, True, video), (query, video, video), (batch, True, both), (batch, both, both), (batch, video, video)):
        result = read(links)
        assert [app.browser.call("GET", link["path"]).body == DATA for link in result["links"].values()] == [True] * len(linked)
        assert all(f'"id":"{file_id}"' in result["body"] for file_id in result["links"])
        entry = hf.check_receipt(hf.receipt(result), (server.dir / "keys/log.vkey").read_text())
        assert (sorted(entry["linked"]), entry["link"], entry.get("file")) == (linked, 900, None)
        assert entry["size"] == len(result["body"]) + len(DATA) * len(linked)
    for read in (query, batch):
        assert not any(read(links).get("links") for links in (None, False, []))
    assert failure(batch, "clips.video") == ("Invalid", "client.list")


TYPED = {"use.ts": """import { createReadStream, createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { type FileDescription, Holdfast } from "holdfast";
import type { Collections, Flows } from "./types.js";

const hf = new Holdfast<Flows, Collections>();
await hf.uploadFile("members", "u", null, "avatar", createReadStream("a.png"), { onProgress: (sent) => console.log(sent) });
await hf.uploadFile("clips", "u", "c", "video", new File([], "a.mp4"));
const avatar: FileDescription | undefined = (await hf.get("watch", "u")).data.members?.avatar;
await hf.put("members", "u", { name: "Ada", avatar });
const download = await hf.downloadFile("watch", "u", "clips", "c", "video", { range: { start: 1 } });
await pipeline(download.stream, createWriteStream("b.mp4"));
await hf.receipt(download);
await hf.receipt(await hf.fileLink("watch", "u", "members", null, "avatar"));
const page = await hf.query("watch", "clips.by-caption", {}, { search: "ramen", range: { gte: new Date() }, links: ["clips.video"] });
for (const { data, links } of page.records) console.log(data.video && links?.[data.video.id]?.url);
for await (const line of hf.batch("watch", ["u"], { links: true })) console.log(line.links);
// @ts-expect-error: the collection has no such field
await hf.createUpload("members", "u", null, "video", 3);
""", "use.py": """import pathlib
from holdfast import Holdfast
from holdfast_types import MembersRecord, Watch


def use(hf: Holdfast) -> None:
    hf.upload_file("members", "u", None, "avatar", pathlib.Path("a.png"), on_progress=print)
    with open("a.mp4", "rb") as file:
        hf.upload_file("clips", "u", "c", "video", file)
    seen: Watch = hf.get("watch", "u").data
    record: MembersRecord = {"name": "Ada", "avatar": seen["members"]["avatar"]}
    hf.put("members", "u", record)
    print([link.url for line in hf.batch("watch", ["u"], links=["clips.video"]) for link in line.links.values()])
    with hf.download_file("watch", "u", "clips", "c", "video", range=(1, None)) as download:
        print(download.size, [len(piece) for piece in download.stream], hf.receipt(download))
"""}


@pytest.mark.parametrize("language", ["typescript", "python"])
def test_generated_types_with_a_file_field_fit_the_client(language, installed, server, tmp_path):
    (tmp_path / "agreement.yaml").write_text(server.agreement(edit=media.with_media))
    for name, text in TYPED.items():
        (tmp_path / name).write_text(text)
    if language == "typescript":
        harness.run("agreement", "types", tmp_path / "agreement.yaml", "--ts", "-o", tmp_path / "types.ts")
        (tmp_path / "node_modules").symlink_to(installed / "node_modules")
        (tmp_path / "package.json").write_text('{"type": "module"}')
        home = tools.install() / "node_modules"
        commands = [[home / ".bin/tsc", "--strict", "--noEmit", "--skipLibCheck", "--target", "ES2022", "--module", "NodeNext", "--types", "node",
                     "--typeRoots", home / "@types", "use.ts"]]
    else:
        harness.run("agreement", "types", tmp_path / "agreement.yaml", "--python", "-o", tmp_path / "holdfast_types.py")
        (tmp_path / "holdfast").symlink_to(installed / "python/holdfast")
        commands = [[sys.executable, "use.py"], ["mypy", "--strict", "use.py", "holdfast_types.py"]]
    for command in commands:
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=harness.HANG_SECONDS)
        assert done.returncode == 0, done.stdout + done.stderr
