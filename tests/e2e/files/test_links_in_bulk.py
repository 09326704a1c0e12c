"""Links in queries and batches, names in links, file sets and caching."""
import base64
import hashlib
import json
import pathlib
import struct
import subprocess
import urllib.parse
import zipfile

import pytest

from holdfast import run
from media import content, download_path, stored_files
from test_files_lifecycle import EVENTS, exported_files
from test_social_lifecycle import back_up, restore
from videos import Videos, VideoSite, archive_of, separate_site, shared_site, with_flow  # noqa: F401

FILES = {"index.m3u8": b"#EXTM3U\n720p/0.ts\n" * 9, "720p/0.ts": content(20_000) * 10, "720p/東京 1+%.mp4": b"clip", "empty": b"", "a.html": b"<p>"}
TYPES = ["application/vnd.apple.mpegurl", "video/mp2t", "video/mp4", "application/octet-stream", "application/octet-stream"]


def test_a_query_and_a_batch_link_the_wanted_files_in_the_records_own_entry(site: VideoSite) -> None:
    app, video, poster = site.app, content(50_000), content(3000)
    app.put("posts", "ana", "bare", caption="no file")
    app.upload("posts.video", "ana", video, "full")
    app.upload("posts.poster", "ana", poster, "full")
    app.join("ben")
    for links, query, files in ((True, "true", {"poster": poster, "video": video}), (["posts.poster"], "posts.poster", {"poster": poster})):
        record, bare = app.query("posts.by-id", {"id": ["full", "bare"]}, links=links)["records"]
        ana, ben = app.batch("ana", "ben", query=f"?links={query}")
        assert "links" not in bare and "links" not in ben
        assert sorted(each["receipt"] - record["receipt"] for each in (bare, ana, ben)) == [1, 2, 3]
        for result in (record, ana):
            fetched = {file: app.browser.call("GET", link["path"]).body for file, link in result["links"].items()}
            assert fetched == {record["data"][field]["id"]: data for field, data in files.items()}
            assert all(link["url"].endswith(link["path"]) and link["expires"] for link in result["links"].values())
            entry, data = app.call("GET", f"/v1/entries/{result['receipt']}").json(), json.dumps(result["data"], separators=(",", ":")).encode()
            assert (entry["link"], sorted(entry["linked"])) == (900, [f"posts.{field}" for field in files])
            assert entry["size"] == len(data) + sum(map(len, files.values()))
            assert base64.urlsafe_b64decode(entry["digest"] + "=") == hashlib.sha256(bytes.fromhex(result["salt"]) + data).digest()
        assert "link" not in app.call("GET", f"/v1/entries/{bare['receipt']}").json()
    assert "links" not in app.batch("ana")[0] and "links" not in app.query("posts.by-id", {"id": "full"})["records"][0]
    [redacted] = app.query("posts.by-id", {"id": "full"}, "cached", links=True)["records"]
    assert list(redacted["links"]) == [record["data"]["video"]["id"]]


def test_links_need_the_term_a_clear_file_the_records_key_and_room_in_the_release(own_site: VideoSite) -> None:
    site, app, partner = own_site, own_site.app, Videos(own_site, "bytedance")
    app.put("posts", "ana", "1", topic="t")
    app.upload("posts.video", "ana", content(5000), "1")
    assert app.query("flags.by-id", {"id": "1"}, "review", 403, links=True)["code"] == "flow.links"
    assert app.batch("ana", query="?links=true", flow="review", status=403)[0]["code"] == "flow.links"
    for field in ("posts.poster", "posts.stream", "posts.caption", "posts.none", "video"):
        app.query("posts.by-id", {"id": "1"}, "cached", (400, 403, 404), links=[field])
        app.batch("ana", query=f"?links={field}", flow="cached", status=(400, 403, 404))
    assert app.query("posts.by-id", {"id": "1"}, status=400, links=["members.avatar"])["code"] == "query.malformed"
    assert app.batch("ana", query="?links=1", status=400)[0]["code"] == "request.query"
    for key, limit, is_linked in (("token", "8KiB", False), ("clear", "8KiB", True), ("clear", "4KiB", False)):
        site.amend(with_flow(f"gives: {{posts: {{id: {key}, video: clear}}}}, queries: [posts.by-rank], links: 1m, limit: {limit} per release"))
        assert "data" in partner.batch("ana", flow="partner")[0]
        results = (partner.query("posts.by-rank", {"topic": "t"}, "partner", (200, 403), links=True),
                   partner.batch("ana", query="?links=true", flow="partner", status=(200, 403)))
        assert ["/v1/files/" in str(each) for each in results] == [is_linked] * 2, results
        assert ["sha256" in str(each) for each in results] == [key == "clear"] * 2, results


@pytest.mark.full
def test_a_line_of_a_batch_has_at_most_1000_links(site: VideoSite) -> None:
    for number in range(1000):
        site.app.upload("posts.video", "prolific", b"x", f"many-{number}")
    site.app.upload("members.avatar", "prolific", b"x")
    assert len(site.app.batch("prolific", query="?links=posts.video")[0]["links"]) == 1000
    assert "error" in site.app.batch("prolific", query="?links=true")[0]


@pytest.mark.parametrize("name, ending", [("clip.mp4", "clip.mp4"), ("東京 #1%.mp4", "東京 #1%.mp4"), ("../a/b.mp4", "b.mp4"), ("..", ""), ("", "")])
def test_a_link_ends_in_the_files_name_which_the_server_ignores(site: VideoSite, name: str, ending: str) -> None:
    app = site.app
    app.upload("posts.video", "namer", b"film", "named", name=name)
    single = app.call("POST", download_path("posts.video", "namer", "named", "social") + "/link").json()["path"]
    for path in (single, app.link_of("posts.video", "named")):
        token, *rest = path.split("/")[3:]
        last = urllib.parse.unquote("/".join(rest))
        assert last.endswith(ending) and "/" not in last and last != ".." and urllib.parse.urlsplit(path).path == path
        assert {app.browser.call("GET", each).body for each in (path, f"/v1/files/{token}", f"/v1/files/{token}/other.html")} == {b"film"}
        assert app.browser.call("GET", f"/v1/files/{token}/other.html").headers["Content-Type"] == "video/mp4"


def zipped(folder: pathlib.Path, *options: str) -> bytes:
    """Info-ZIP adds entries for folders and extra fields. In a pipe, it writes each file's sizes after its data."""
    for name, data in FILES.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_bytes(data)
    return subprocess.run(["zip", "-qr", *options, "."], cwd=folder, capture_output=True, check=True).stdout or (folder / "set.zip").read_bytes()


@pytest.mark.parametrize("maker", [zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED, "-0 set.zip", "set.zip", "-fz set.zip", "-"])
def test_one_link_serves_every_file_of_a_set(site: VideoSite, tmp_path: pathlib.Path, maker: int | str) -> None:
    app, archive = site.app, archive_of(FILES, maker) if isinstance(maker, int) else zipped(tmp_path, *maker.split())
    upload = app.create_upload("posts.stream", "streamer", len(archive), "set", "set.zip", "application/zip")
    assert app.send(upload, 0, archive[:999]).status == app.send(upload, 999, archive[999:]).status == 204
    link = app.link_of("posts.stream", "set")
    answers = {name: app.browser.call("GET", f"{link}/{urllib.parse.quote(name)}") for name in FILES}
    assert {name: each.body for name, each in answers.items()} == FILES
    headers = [each.headers for each in answers.values()]
    assert [each["Content-Type"] for each in headers] == TYPES
    assert all("Repr-Digest" not in each and "sandbox" in each["Content-Security-Policy"] for each in headers)
    path, data, tag = f"{link}/720p/0.ts", FILES["720p/0.ts"], headers[1]["ETag"]
    for fields, status, body in (({"Range": "bytes=65000-140000", "If-Range": tag}, 206, data[65000:140001]), ({"If-None-Match": tag}, 304, b""),
                                 ({"Range": "bytes=-5"}, 206, data[-5:]), ({"Range": "bytes=199999-300000"}, 206, data[-1:]),
                                 ({"Range": "bytes=0-1", "If-Range": '"other"'}, 200, data)):
        answer = app.browser.call("GET", path, headers=fields)
        assert (answer.status, answer.body == body) == (status, True), fields
    assert [app.browser.call("GET", path, headers=each).status for each in ({"Range": "bytes=200000-"}, {"If-Match": '"other"'})] == [416, 412]
    assert app.browser.call("HEAD", path).headers["Content-Length"] == str(len(data))
    assert app.browser.call("OPTIONS", path).headers["Access-Control-Allow-Origin"] == "*"
    assert {app.browser.call("GET", f"{link}/{name}").code for name in ("0.ts", "720p", "INDEX.M3U8")} == {"file.set.member"}
    assert [app.download("posts.stream", "streamer", "set", "social").body] == exported_files(app, "streamer") == [archive]


def test_the_name_of_a_zipped_folder_is_optional(site: VideoSite) -> None:
    for files, statuses in ((("hls/720p/0.ts", "__MACOSX/hls/._a"), [200, 200, 404]), (("hls/720p/0.ts", "other/a"), [404, 200, 404])):
        site.app.upload("posts.stream", "finder", archive_of(dict.fromkeys(files, b"x")), "folder")
        link = site.app.link_of("posts.stream", "folder")
        assert [site.app.browser.call("GET", f"{link}/{name}").status for name in ("720p/0.ts", "hls/720p/0.ts", "0.ts")] == statuses


def with_sizes(count: int, size: int) -> bytes:
    """An archive of deflated files that each claim this unpacked size."""
    return archive_of({f"{number}.ts": bytes(54321) for number in range(count)}, zipfile.ZIP_DEFLATED).replace(
        struct.pack("<I", 54321), struct.pack("<I", size))


def test_a_bad_archive_is_refused_and_the_stored_one_stays(site: VideoSite) -> None:
    app, most, good = site.app, {str(number): b"x" for number in range(10_000)}, archive_of(FILES)
    app.upload("posts.stream", "packer", archive_of(most), "bad")
    link, before = app.link_of("posts.stream", "bad"), set(stored_files(site))
    bad = {"file.set.malformed": [b"no archive", good[:-1], good[100_000:], archive_of(FILES, zipfile.ZIP_BZIP2)],
           "file.set.large": [archive_of({**most, "more": b""}), with_sizes(1, (64 << 20) + 1), with_sizes(81, 64 << 20)]}
    for code, archives in bad.items():
        assert [app.upload("posts.stream", "packer", each, "bad", status=(400, 413)).code for each in archives] == [code] * len(archives)
    assert app.send(app.create_upload("posts.stream", "packer", 1, "bad"), 0, b"x").code == "file.set.malformed"
    assert app.browser.call("GET", f"{link}/9999").body == b"x"
    site.wait_for(lambda: set(stored_files(site)) <= before)
    for size in (9, 99_999):
        app.upload("posts.stream", "packer", with_sizes(1, size), "bad")
        assert app.browser.call("GET", app.link_of("posts.stream", "bad") + "/0.ts").status >= 400


def test_a_browser_may_cache_for_the_agreed_time_which_every_view_states(site: VideoSite) -> None:
    app, direct = site.app, download_path("posts.video", "cacher", "cache", "cached")
    app.upload("posts.video", "cacher", b"film", "cache")

    def caching(path: str) -> str:
        return ", ".join(app.client.call("GET", path).headers.get_all("Cache-Control"))

    link = app.link_of("posts.video", "cache", "cached")
    assert caching(link) == "private, max-age=420, must-revalidate"
    assert caching(app.link_of("posts.video", "cache")) == caching(direct) == "no-store"
    assert 0 < int(caching(app.call("POST", f"{direct}/link?seconds=100").json()["path"]).split("=")[1].split(",")[0]) <= 100
    assert app.link_of("posts.video", "cache", "cached") != link
    views = {"show": run("agreement", "show", site.draft()).stdout, "report": site.report(),
             "diff": run("agreement", "diff", site.draft((", link-cache: 7m", ""), version=1), site.draft(), check=False).stdout}
    assert [name for name, text in views.items() if "7 minutes" not in text] == []
    assert 420 in [each.get("link-cache-seconds") for each in app.export("cacher")["channels"]]
    app.erase("cacher")
    assert caching(link) == "no-store"


@pytest.mark.parametrize("event", ["erasure", "restriction", "guest-erasure", "guest-restriction", "party-suspension", "version", "restore"])
def test_links_in_bulk_and_to_sets_end_like_any_other(site: VideoSite, event: str) -> None:
    site.app.join(f"{event}-guest")
    site.app.put("posts", event, event, guest=f"{event}-guest")
    site.app.upload("posts.video", event, b"film", event)
    site.app.upload("posts.stream", event, archive_of(FILES, zipfile.ZIP_DEFLATED), event)

    def new_links() -> list[str]:
        [batched] = site.app.batch(event, query="?links=posts.video")[0]["links"].values()
        return [batched["path"], site.app.link_of("posts.video", event), site.app.link_of("posts.stream", event) + "/index.m3u8"]

    links = new_links()
    assert all(map(site.works, links))
    if event == "version":
        site.amend()
    elif event == "restore":
        backup = back_up(site, "backup")
        restore(site, backup, backup)
    else:
        for step in EVENTS[event.removeprefix("guest-")]:
            step(site, f"{event}-guest" if "guest" in event else event)
            assert not any(map(site.works, links))
    assert not any(map(site.works, links))
    assert "erasure" in event or all(map(site.works, new_links()))
