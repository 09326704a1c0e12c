"""Resumable uploads with tus-js-client, the protocol's reference client, against the real server."""
import json
import pathlib
import subprocess
import urllib.parse

import pytest
import tools
from media_server import media

from conftest import harness

DATA = media.content(500_001)
#: No multiple of a segment's size, so that each request ends within a segment.
CHUNK = 150_000


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = media.start_media(tmp_path_factory.mktemp("tus"))
    yield one
    one.stop()


@pytest.fixture
def app(server):
    return media.Media(server)


@pytest.fixture
def tus(server, tmp_path):
    """Runs one upload in a process of its own. The options are those of tus.Upload, and `stopAt` aborts at an offset."""
    def upload(data=DATA, party=None, **options):
        (tmp_path / "file").write_bytes(data)
        tls = {"ca": server.dir / "tls/ca.crt"}
        if party:
            tls.update(cert=server.dir / f"clients/{party}.crt", key=server.dir / f"clients/{party}.key")
        given = json.dumps({"modules": tools.install(), "file": tmp_path / "file", "tls": tls, **options}, default=str)
        done = subprocess.run(["node", pathlib.Path(__file__).with_name("tus.mjs"), given], capture_output=True, text=True,
                              timeout=harness.HANG_SECONDS)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)
    return upload


def test_a_backend_creates_and_uploads_with_its_certificate(tus, server, app):
    endpoint = server.url + media.upload_path("clips.video", "ana", "c1")
    assert tus(endpoint=endpoint)["outcome"] == 401
    done = tus(party="app-us", endpoint=endpoint, metadata={"filename": "Zoë, 東.mp4", "filetype": "video/mp4", "other": ""})
    assert (done["outcome"], done["requests"]) == ("done", [["POST", 201, "0"], ["PATCH", 204, str(len(DATA))]])
    assert app.download("clips.video", "ana", "c1").body == DATA
    file = app.link("clips.video", "ana", "c1")["file"]
    assert (file["name"], file["type"]) == ("Zoë, 東.mp4", "video/mp4")


def test_a_browser_aborts_and_resumes_without_a_certificate(tus, server, app):
    url = server.url + app.create_upload("members.avatar", "bo", len(DATA))
    assert tus(uploadUrl=url, chunkSize=CHUNK, stopAt=2 * CHUNK)["outcome"] == "stopped"
    app.download("members.avatar", "bo", status=404)
    resumed = tus(uploadUrl=url, chunkSize=CHUNK)
    assert resumed["outcome"] == "done"
    assert resumed["requests"] == [["HEAD", 200, str(2 * CHUNK)], ["PATCH", 204, str(3 * CHUNK)], ["PATCH", 204, str(len(DATA))]]
    assert app.download("members.avatar", "bo").body == DATA
    again = tus(uploadUrl=url)  # As after the loss of the last response.
    assert (again["outcome"], again["requests"]) == ("done", [["HEAD", 200, str(len(DATA))]])


def test_an_empty_file(tus, server, app):
    assert tus(b"", "app-us", endpoint=server.url + media.upload_path("members.avatar", "cy"))["outcome"] == "done"
    assert tus(b"", uploadUrl=server.url + app.create_upload("members.avatar", "di", 0))["outcome"] == "done"
    assert [app.download("members.avatar", each).body for each in ("cy", "di")] == [b"", b""]


def test_post_stands_in_for_patch(tus, server, app):
    done = tus(uploadUrl=server.url + app.create_upload("members.avatar", "ed", len(DATA)), chunkSize=CHUNK, overridePatchMethod=True)
    assert (done["outcome"], [method for method, *_ in done["requests"]]) == ("done", ["HEAD"] + ["POST"] * 4)
    assert app.download("members.avatar", "ed").body == DATA


def test_termination_ends_the_upload_and_frees_its_bytes(tus, server, app):
    before = set(media.stored_files(server))
    url = server.url + app.create_upload("members.avatar", "flo", len(DATA))
    stopped = tus(uploadUrl=url, chunkSize=CHUNK, stopAt=CHUNK, terminate=True)
    assert (stopped["outcome"], stopped["requests"][-1][:2]) == ("stopped", ["DELETE", 204])
    assert app.offset(urllib.parse.urlsplit(url).path) is None
    app.download("members.avatar", "flo", status=404)
    server.wait_for(lambda: set(media.stored_files(server)) <= before)
