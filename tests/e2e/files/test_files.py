"""Uploads, downloads, ranges, names and exports of files."""
import base64
import hashlib
import http.client
import io
import json
import random
import socket
import subprocess
import urllib.parse
import zipfile
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast import BINARY, run
from media import TUS, Media, content, download_path, start_media, stored_files, upload_path, with_media

SEGMENT, SEALED = 65536, 65536 + 28


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = start_media(tmp_path_factory.mktemp("files"))
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


@pytest.fixture
def app(server):
    return Media(server)


def entry(app, receipt):
    return app.call("GET", f"/v1/entries/{receipt}").json()


def description(app, subject):
    return app.call("GET", f"/v1/flows/watch/subjects/{subject}").json()["members"].get("avatar")


@pytest.mark.parametrize("size", [0, 1, SEGMENT - 1, SEGMENT, SEGMENT + 1, 4 * SEGMENT, 8 * SEGMENT, 1_500_000])
def test_a_file_comes_back_as_it_was_uploaded(app, size):
    data, subject = content(size, size), f"size-{size}"
    stored = app.upload("members.avatar", subject, data, name="me.png", media_type="Image/PNG; x=1").json()
    assert (stored["outcome"], stored["size"], stored["sha256"]) == ("created", size, hashlib.sha256(data).hexdigest())
    response = app.download("members.avatar", subject)
    assert response.body == data
    assert response.headers["repr-digest"] == f"sha-256=:{base64.b64encode(hashlib.sha256(data).digest()).decode()}:"
    described = description(app, subject)
    assert described == {"id": described["id"], "name": "me.png", "type": "image/png", "size": size, "sha256": stored["sha256"]}


def test_ranges_select_the_same_bytes_as_slices_and_a_link_has_one_entry(app):
    data = content(700_000)
    app.upload("clips.video", "seeker", data, key="a/b")
    link = app.link("clips.video", "seeker", "a/b")
    draw = random.Random(1)
    ranges = [sorted(draw.choices([0, 1, SEGMENT - 1, SEGMENT, 4 * SEGMENT, 699_999, draw.randrange(700_000)], k=2)) for _ in range(40)]
    for first, last in ranges:
        response = app.browser.call("GET", link["path"], headers={"Range": f"bytes={first}-{last}"})
        assert (response.status, response.headers["content-range"]) == (206, f"bytes {first}-{last}/700000")
        assert response.body == data[first:last + 1]
    for field, status, body in [("bytes=-10", 206, data[-10:]), ("bytes=699990-", 206, data[-10:]), ("bytes=5-" + "9" * 30, 206, data[5:]),
                                ("bytes=0-1,5-6", 200, data), ("bytes=9-3", 200, data), ("lines=1-2", 200, data)]:
        response = app.browser.call("GET", link["path"], headers={"Range": field})
        assert (response.status, response.body == body) == (status, True), field
    outside = app.browser.call("GET", link["path"], headers={"Range": "bytes=700000-"})
    assert (outside.status, outside.headers["content-range"]) == (416, "bytes */700000")
    assert app.browser.call("GET", link["path"], headers={"Range": "bytes=0-1", "If-Range": '"other"'}).status == 200
    head = app.browser.call("HEAD", link["path"])
    assert (head.headers["content-length"], head.body) == ("700000", b"")
    assert app.link("clips.video", "seeker", "a/b")["receipt"] == link["receipt"] + 1


def test_the_entry_commits_to_the_hash_with_a_fresh_salt(app):
    data = content(1000)
    app.upload("members.avatar", "prover", data)
    link, direct = app.link("members.avatar", "prover", query="?seconds=60"), app.download("members.avatar", "prover")
    logged = [entry(app, link["receipt"]), entry(app, direct.headers["holdfast-receipt"])]
    for each, salt in zip(logged, [link["salt"], direct.headers["holdfast-salt"]]):
        digest = hashlib.sha256(bytes.fromhex(salt) + hashlib.sha256(data).hexdigest().encode()).digest()
        assert (each["digest"], each["file"], each["size"]) == (base64.urlsafe_b64encode(digest).decode().rstrip("="), "members.avatar", 1000)
    assert (logged[0]["link"], "link" in logged[1]) == (60, False)
    assert logged[0]["digest"] != logged[1]["digest"]


def test_an_upload_resumes_at_any_offset_and_is_invisible_until_it_is_complete(app):
    data = content(400_000)
    app.put("clips", "resumer", "k", caption="kept")
    path = app.create_upload("clips.video", "resumer", len(data), "k", name="Ünï.mp4")
    cuts = [0, 1, 100, SEGMENT, SEGMENT + 7, 3 * SEGMENT - 1, 399_999, 400_000]
    for begin, end in zip(cuts, cuts[1:]):
        assert app.download("clips.video", "resumer", "k", status=404).code == "file.none"
        assert app.send(path, begin + 1, b"x").code == "file.upload.offset"
        assert app.send(path, begin, data[begin:end]).headers["upload-offset"] == str(end)
        assert app.offset(path) == end
    assert app.download("clips.video", "resumer", "k").body == data
    fields = app.get("clips", "resumer", "k", flow="watch").json()["fields"]
    assert (fields["caption"], fields["video"]["name"], fields["video"]["sha256"]) == ("kept", "Ünï.mp4", hashlib.sha256(data).hexdigest())
    assert app.send(path, 400_000, b"x").status == 413
    assert app.send(path, 400_000, b"").status == 204


def test_a_record_that_was_removed_meanwhile_does_not_come_back(app):
    app.put("clips", "regretter", "k", caption="oops")
    path = app.create_upload("clips.video", "regretter", 3, "k")
    app.row("DELETE", "clips", "regretter", "k")
    assert app.send(path, 0, b"abc").status == 409
    assert (app.rows("clips", "regretter", "watch"), app.offset(path)) == ([], None)


def status_of_header_alone(server, method, path, headers):
    address = urllib.parse.urlsplit(server.url)
    with socket.create_connection((address.hostname, address.port), timeout=30) as plain:
        with server.context("app-us").wrap_socket(plain, server_hostname=address.hostname) as connection:
            lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n".encode())
            return int(connection.recv(4096).split()[1])


def test_oversized_input_is_refused_before_it_is_read(server, app):
    path, too_large = upload_path("members.avatar", "large"), 5 * 2**30 + 1
    assert status_of_header_alone(server, "PUT", path, {"Content-Length": too_large, "Expect": "100-continue"}) == 413
    assert status_of_header_alone(server, "POST", path, {**TUS, "Upload-Length": too_large}) == 413
    upload = app.create_upload("members.avatar", "large", 10)
    patch = {**TUS, "Upload-Offset": 0, "Content-Type": "application/offset+octet-stream", "Content-Length": 10**6}
    assert status_of_header_alone(server, "PATCH", upload, patch) == 413
    assert app.offset(upload) == 0


def test_mistakes_are_named(server, app):
    app.upload("members.avatar", "erring", b"x")
    for response, code in [
        (app.upload("members.name", "erring", b"x", status=400), "file.field"),
        (app.upload("members.avtar", "erring", b"x", status=400), "record.field.unknown"),
        (app.upload("clips.video", "erring", b"x", status=400), "collection.append_only"),
        (app.upload("members.avatar", "erring", b"x", media_type="multipart/form-data; boundary=a", status=415), "request.media"),
        (Media(server, "bytedance").upload("members.avatar", "erring", b"x", status=403), "collection.party"),
        (Media(server, "bytedance").download("members.avatar", "erring", status=403), "flow.party"),
        (app.download("complaints.screenshot", "erring", "k", status=403), "flow.file"),
        (app.call("POST", download_path("members.avatar", "erring") + "/link?seconds=901", status=403), "flow.links"),
        (app.call("POST", download_path("complaints.screenshot", "erring", "k", "review") + "/link", status=403), "flow.links"),
        (app.call("POST", upload_path("members.avatar", "erring"), headers={"Upload-Length": "1"}, status=412), "file.upload.version"),
        (app.call("PUT", "/v1/collections/members/subjects/erring", {"avatar": "aGk="}, status=400), "disclosure.value.file"),
        (app.browser.call("GET", app.link("members.avatar", "erring")["path"].removesuffix("/clip.mp4")[:-4] + "AAAA"), "file.link.ended"),
        (app.browser.call("GET", app.create_upload("members.avatar", "erring", 1).replace("uploads", "files")), "file.link.ended"),
    ]:
        assert response.code == code, response.body


def test_a_write_keeps_a_file_only_by_its_own_description(app):
    path = "/v1/collections/members/subjects/"
    app.upload("members.avatar", "keeper", b"mine")
    app.upload("members.avatar", "other", b"theirs")
    app.call("PUT", path + "keeper", {"name": "K", "avatar": description(app, "keeper")})
    app.call("PATCH", path + "keeper", {"name": "L"})
    assert app.call("PUT", path + "keeper", {"avatar": description(app, "other")}, status=409).code == "record.file.other"
    assert app.download("members.avatar", "keeper").body == b"mine"
    app.call("PATCH", path + "keeper", {"avatar": None})
    assert description(app, "keeper") is None


def test_a_repeated_upload_with_one_key_is_stored_once(server, app):
    first = app.upload("members.avatar", "retrier", b"same", headers={"Idempotency-Key": "up-1"}).json()
    assert app.upload("members.avatar", "retrier", b"same", headers={"Idempotency-Key": "up-1"}).json() == first
    assert app.upload("members.avatar", "retrier", b"diff", headers={"Idempotency-Key": "up-1"}, status=409).code == "idempotency.reused"
    assert app.download("members.avatar", "retrier").body == b"same"


@pytest.mark.parametrize("declared, served, disposition", [
    ("video/webm", "video/webm", "inline"), ("image/svg+xml", "image/svg+xml", "attachment"),
    ("image/x+xml", "application/octet-stream", "attachment"),
    ("text/html", "application/octet-stream", "attachment"), ("text/javascript", "application/octet-stream", "attachment"),
    ("image/png,text/html", "application/octet-stream", "attachment")])
def test_nothing_is_served_as_a_page_and_names_stay_text(app, declared, served, disposition):
    app.upload("members.avatar", "scripter", b"<script>alert(1)</script>", name='../"a"\r\nSet-Cookie: é\u202e.html', media_type=declared)
    headers = app.browser.call("GET", app.link("members.avatar", "scripter")["path"]).headers
    assert (headers["content-type"], headers["x-content-type-options"]) == (served, "nosniff")
    assert headers["content-security-policy"].startswith("sandbox;") and "set-cookie" not in headers
    names = "filename=\"__a___Set-Cookie_ ___.html\"; filename*=UTF-8''__a___Set-Cookie_%20%C3%A9_.html"
    assert headers["content-disposition"] == f"{disposition}; {names}"


@pytest.mark.parametrize("damage", ["truncated", "reordered", "swapped", "flipped", "missing"])
def test_damaged_segments_are_detected_and_never_sent(server, app, damage):
    data = content(3 * SEGMENT)
    paths = []
    for subject in (damage, damage + "-twin"):
        app.upload("members.avatar", subject, data)
        paths += [each for each in stored_files(server) if each.name == description(app, subject)["id"]]
    own, twin = (each.read_bytes() for each in paths)
    assert data[:64] not in own and own != twin
    paths[0].write_bytes({"truncated": own[:2 * SEALED], "reordered": own[SEALED:2 * SEALED] + own[:SEALED] + own[2 * SEALED:],
                          "swapped": twin, "flipped": own[:-1] + bytes([own[-1] ^ 1]), "missing": b""}[damage])
    assert app.download("members.avatar", damage, status=500).code == "vault.file.damaged"


def test_the_archive_has_the_export_and_the_files_that_it_shows(server, app):
    app.join("sender")
    app.upload("members.avatar", "owner", b"avatar", name="../../日本.png")
    app.upload("clips.video", "owner", content(300_000), key="1")
    app.upload("clips.video", "owner", b"", key="2")
    app.upload("complaints.screenshot", "owner", b"withheld", key="c")
    app.put("letters", "sender", "l", sender="owner")
    app.upload("letters.attachment", "sender", b"shared", key="l", name="")
    app.link("clips.video", "owner", "1")
    archive = zipfile.ZipFile(io.BytesIO(app.call("GET", "/v1/subjects/owner/export.zip").body))
    assert archive.testzip() is None
    assert {name: archive.read(name) for name in archive.namelist()[1:]} == {
        "files/members/1-_.._日本.png": b"avatar", "files/clips/2-clip.mp4": content(300_000), "files/clips/3-clip.mp4": b"",
        "files/letters/4-file": b"shared"}
    export = json.loads(archive.read("export.json"))
    avatar = export["collections"]["members"]["records"][0]["fields"]["avatar"]
    assert avatar["path"] == "files/members/1-_.._日本.png"
    assert [(each["file"], each["channel"]) for each in export["recipients"] if "file" in each] == [("clips.video", "file-link")]
    assert "file-link" in {each["channel"] for each in export["channels"]}

    own = server.subject_client("owner")
    assert app.browser.call("GET", own.call("POST", f"/v1/subjects/owner/files/{avatar['id']}/link").json()["path"]).body == b"avatar"
    linked = app.browser.call("GET", own.call("POST", "/v1/subjects/owner/export/link").json()["path"])
    assert zipfile.ZipFile(io.BytesIO(linked.body)).namelist() == archive.namelist()
    withheld = app.get("complaints", "owner", "c", flow="review").json()["fields"]["screenshot"]
    assert own.call("POST", f"/v1/subjects/owner/files/{withheld['id']}/link").code == "file.none"
    assert app.call("POST", "/v1/subjects/owner/export/link", status=403).code == "caller.self"


def test_the_command_line_uploads_downloads_links_and_exports(server, app, tmp_path):
    data = content(2_000_000)
    (tmp_path / "My Clip.MP4").write_bytes(data)
    assert "as video/mp4" in server.cli("file", "put", "clips.video", "typist", tmp_path / "My Clip.MP4", "--record", "k").stdout
    got = json.loads(server.cli("file", "get", "watch", "clips.video", "typist", "--record", "k", "-o", tmp_path / "copy", "--json").stdout)
    run("log", "proof", got["receipt"], "--log", server.evidence_url, "-o", tmp_path / "proof")
    run("log", "check-receipt", tmp_path / "proof", "--log", server.evidence_url, "--log-key", server.dir / "keys/log.vkey",
        "--payload", tmp_path / "copy", "--salt", got["salt"])
    assert (tmp_path / "copy").read_bytes() == data
    url = server.cli("file", "link", "watch", "clips.video", "typist", "--record", "k").stdout.strip()
    assert app.browser.call("GET", urllib.parse.urlsplit(url).path).body == data
    subprocess.run([BINARY, "file", "put", "members.avatar", "typist", "-", "--as", "app-us", "--dir", server.dir], input=b"piped", check=True)
    assert "add --zip" in server.cli("export", "typist").stderr
    server.cli("export", "typist", "--zip", "-o", tmp_path / "all.zip")
    archive = zipfile.ZipFile(tmp_path / "all.zip")
    assert [archive.read(name) for name in archive.namelist()[1:]] == [b"piped", data]
    missing = server.cli("file", "get", "watch", "clips.video", "typist", "--record", "none", "-o", tmp_path / "none", check=False)
    assert (missing.returncode, list(tmp_path.glob("none*"))) == (5, [])


def test_the_report_and_the_verifier_show_downloads_and_links(server, app):
    app.upload("members.avatar", "counted", b"x")
    app.download("members.avatar", "counted")
    app.link("members.avatar", "counted")
    assert {"file", "file-link"} <= {each["channel"] for each in json.loads(server.report("--json"))["disclosures"]}
    assert "members.avatar (flow watch, by a link that anybody who has it can use)" in server.verify().stdout


@pytest.mark.parametrize("old, new, code", [
    ("avatar: clear", "avatar: token", "agreement.form"),
    ("links: 15m", "links: 25h", "agreement.duration.malformed"),
    ("gives: {complaints: {screenshot: clear}}", "gives: {complaints: {screenshot: redacted}}\n    links: 1h", "agreement.links.needless"),
    ("queue: {}", "queue: {by: [screenshot]}", "agreement.index.type"),
    ("avatar: {type: file, category: user.content.public}", "avatar: {type: file, category: user}", "Remove 'links'")])
def test_an_agreement_cannot_promise_what_files_and_links_break(server, tmp_path, old, new, code):
    (tmp_path / "a.yaml").write_text(server.agreement(1, with_media).replace(old, new))
    checked = run("agreement", "check", tmp_path / "a.yaml", check=False)
    assert checked.returncode != 0 and code in checked.stdout + checked.stderr


def test_the_analysis_says_that_a_link_reaches_anybody(server, tmp_path):
    linked, plain = tmp_path / "linked.yaml", tmp_path / "plain.yaml"
    linked.write_text(server.agreement(2, with_media))
    plain.write_text(server.agreement(1, lambda text: with_media(text).replace("    links: 15m\n", "")))
    question = "can BR learn user.content.public"
    assert run("agreement", "ask", question, linked, check=False).stdout.startswith("Yes, with a link.")
    assert run("agreement", "ask", question, plain, check=False).stdout.startswith("No")
    assert "for anybody who holds one" in run("agreement", "diff", plain, linked, check=False).stdout


def test_a_download_beside_an_adoption_never_says_that_the_file_is_gone(tmp_path):
    def download(client):
        statuses = set()
        while not adoptions.done():
            try:
                statuses.add(client.call("GET", download_path("members.avatar", "ada")).status)
            except (OSError, http.client.HTTPException):  # An adoption cuts a transfer that has begun.
                client.close()
        return statuses

    server = start_media(tmp_path)
    try:
        Media(server).upload("members.avatar", "ada", b"picture")
        versions = [server.signed(version, edit=with_media) for version in range(2, 6)]
        with ThreadPoolExecutor(17) as pool:
            adoptions = pool.submit(lambda: [server.cli("agreement", "adopt", each, profile="oracle") for each in versions])
            assert set().union(*pool.map(download, [server.client("app-us") for _ in range(16)])) - {503} == {200}
            adoptions.result()
    finally:
        server.stop()
