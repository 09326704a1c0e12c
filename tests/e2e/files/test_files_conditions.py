"""Preconditions on downloads and uploads, and what the end of an upload means."""
import json

import pytest

from media import TUS, Media, download_path, start_media, stored_files, upload_path

AVATAR = "members.avatar"
NAMES = "flows:\n  names: {to: treasury, use: essential.service, gives: {members: {name: clear}}}\n"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = start_media(tmp_path_factory.mktemp("conditions"), lambda text: text.replace("flows:\n", NAMES, 1))
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


@pytest.fixture
def app(server):
    return Media(server)


def create(app, subject, headers, place=AVATAR, key=None):
    return app.client.call("POST", upload_path(place, subject, key), None, {**TUS, "Upload-Length": "3", **headers})


@pytest.mark.parametrize("way", ["flow", "link", "own link"])
def test_a_download_evaluates_preconditions_in_order(server, app, way):
    who = way.replace(" ", "-")
    app.upload(AVATAR, who, b"AAAA")
    old = app.download(AVATAR, who).headers["etag"]
    app.upload(AVATAR, who, b"BBCC")
    tag, date = app.download(AVATAR, who).headers["etag"], "Sun, 06 Nov 1994 08:49:37 GMT"
    client, path = app.client, download_path(AVATAR, who)
    if way == "link":
        client, path = app.browser, app.link(AVATAR, who)["path"]
    if way == "own link":
        client, path = app.browser, server.subject_client(who).call("POST", f"/v1/subjects/{who}/files/{tag[1:-1]}/link").json()["path"]
    for headers, status in [
            ({"If-Match": old}, 412), ({"If-Match": tag}, 206), ({"If-Match": "*"}, 206), ({"If-Match": f'"a,b" ,, {old},{tag}'}, 206),
            ({"If-Match": f"W/{tag}"}, 412), ({"If-Match": tag[1:-1]}, 412), ({"If-Match": ""}, 412),
            ({"If-None-Match": tag}, 304), ({"If-None-Match": f"{old}, W/{tag}"}, 304), ({"If-None-Match": "*"}, 304), ({"If-None-Match": old}, 206),
            ({"If-Match": old, "If-None-Match": tag}, 412), ({"If-Match": old, "Range": "bytes=9-"}, 412), ({"If-Match": old, "If-Range": old}, 412),
            ({"If-Range": tag}, 206), ({"If-Range": old}, 200), ({"If-Range": f"W/{tag}"}, 200), ({"If-Range": date}, 200),
            ({"If-Modified-Since": date}, 206), ({"If-Unmodified-Since": date}, 200), ({"If-Unmodified-Since": date, "If-Match": tag}, 206)]:
        response = client.call("GET", path, headers={"Range": "bytes=2-", **headers})
        assert response.status == status, headers
        assert response.code == "file.changed" if status == 412 else response.body == {200: b"BBCC", 206: b"CC", 304: b""}[status]
        assert status != 304 or (response.headers["etag"] == tag and "content-length" not in response.headers)
    assert app.call("POST", download_path(AVATAR, who) + "/link", headers={"If-Match": old}, status=400).code == "request.precondition"


def test_a_finished_upload_cannot_be_abandoned(app):
    path = app.create_upload(AVATAR, "late-canceller", 3)
    assert app.send(path, 0, b"abc").status == 204
    for method, headers in (("DELETE", TUS), ("POST", {**TUS, "X-HTTP-Method-Override": "DELETE"})):
        response = app.browser.call(method, path, headers=headers)
        assert (response.status, response.code) == (409, "file.upload.finished")
    assert (app.offset(path), app.download(AVATAR, "late-canceller").body) == (3, b"abc")


def test_metadata_comes_back_as_it_was_given_and_is_encrypted(server, app):
    given = "relativePath bnVsbA==,name c2VjcmV0LW5hbWUubXA0,is_confidential,type VmlkZW8vTVA0"
    path = create(app, "describer", {"Upload-Metadata": given}).json()["path"]
    for offset, data in ((0, b"a"), (1, b"bc")):
        assert app.send(path, offset, data).status == 204
        assert [each.call("HEAD", path, headers=TUS).headers["upload-metadata"] for each in (app.client, app.browser)] == [given] * 2
    assert not any(b"is_confidential" in each.read_bytes() for each in (server.dir / "data/records").glob("*.log"))
    app.erase("describer")
    assert app.offset(path) is None
    assert "upload-metadata" not in app.browser.call("HEAD", create(app, "silent", {}).json()["path"], headers=TUS).headers
    assert create(app, "verbose", {"Upload-Metadata": "a " + "A" * 6144}).code == "file.upload.metadata"


def test_a_resumable_upload_checks_its_condition_at_both_ends(app):
    version = app.upload(AVATAR, "careful", b"old").headers["etag"]
    for headers in ({"If-None-Match": "*"}, {"If-Match": '"1"'}):
        assert create(app, "careful", headers).status == 412
    assert create(app, "careful", {"If-Match": "*"}, "clips.video", "absent").status == 412
    assert create(app, "careful", {"If-Unmodified-Since": "Sun, 06 Nov 1994 08:49:37 GMT"}).code == "request.precondition"
    condition = {"If-Match": f'"1", {version}'}
    first, second = (create(app, "careful", condition).json()["path"] for _ in range(2))
    chunk = {**TUS, "Upload-Offset": "0", "Content-Type": "application/offset+octet-stream"}
    assert app.browser.call("PATCH", first, b"one", {**chunk, "If-None-Match": "*"}).code == "request.precondition"
    assert app.browser.call("PATCH", first, b"one", {**chunk, **condition}).status == 204
    assert (app.send(second, 0, b"two").code, app.offset(second)) == ("vault.record.version", None)
    assert app.download(AVATAR, "careful").body == b"one"


def test_a_resumable_upload_accepts_the_etag_that_a_recipient_has_read(server, app):
    app.call("PUT", "/v1/collections/members/subjects/seen", {"name": "Ada"})
    condition = {"If-Match": server.client("treasury").call("GET", "/v1/flows/names/subjects/seen").headers["ETag"]}
    assert app.send(create(app, "seen", condition).json()["path"], 0, b"one").status == 204
    app.call("PATCH", "/v1/collections/members/subjects/seen", {"name": "Ida"})
    assert create(app, "seen", condition).status == 412


def test_a_wrong_guess_in_an_upload_is_logged(tmp_path):
    server = start_media(tmp_path)
    refused = create(Media(server), "guessed", {"If-Match": "*"})
    assert refused.status == 412
    server.wait_for(lambda: refused.code in {each["reason"] for each in json.loads(server.report("--json"))["refusals"]})
    server.stop()


def test_no_upload_brings_an_erased_person_back_and_only_a_finished_one_creates_a_person(server, app):
    def late_writes():
        event = app.client.call("POST", "/v1/collections/clips/subjects/new/records/1", '{"caption": "late"}',
                                {"Content-Type": "application/json", "If-Match": "*"})
        reference = app.client.call("PUT", "/v1/collections/letters/subjects/stays/records/1", '{"sender": "new"}',
                                    {"Content-Type": "application/json"})
        return event.status, reference.status

    app.join("gone", "stays")
    begun = app.create_upload(AVATAR, "gone", 3)
    app.erase("gone")
    assert app.send(begun, 0, b"abc").code == "file.link.ended"
    assert create(app, "gone", {"If-Match": "*"}).status == 412
    app.upload(AVATAR, "gone", b"abc", headers={"If-Match": "*"}, status=412)
    app.call("GET", "/v1/subjects/gone/export", status=404)

    assert create(app, "gone", {}).code == "subject.erased"
    abandoned = app.create_upload(AVATAR, "new", 3)
    assert late_writes() == (412, 409)
    assert app.browser.call("DELETE", abandoned, headers=TUS).status == 204
    app.call("GET", "/v1/subjects/new/export", status=404)

    before = set(stored_files(server))
    erased = app.create_upload(AVATAR, "new", 3)
    assert "held" not in app.erase("new")
    app.join("new")
    assert app.send(app.create_upload(AVATAR, "new", 3), 0, b"new").status == 204
    assert app.send(erased, 0, b"old").code == "file.link.ended"
    assert (app.download(AVATAR, "new").body, late_writes()) == (b"new", (201, 201))
    server.wait_for(lambda: len(set(stored_files(server)) - before) == 1)
