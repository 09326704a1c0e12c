"""`make demo-app CONFINED=1`: the app's unchanged backend runs as a workload, and reads its flows through the gateway."""
import json
import os

import pytest

from holdfast import run
from test_demo_app import MEMBER, Demo, browser, log_in, sign_up  # noqa: F401
from test_demo_app_files import PAGES, VIDEO, fetch, join, photo, recording, viewer  # noqa: F401
from test_demo_app_social import PASSWORD, Person

pytestmark = [pytest.mark.full, pytest.mark.skipif(os.geteuid() != 0, reason="confined workloads need root")]


@pytest.fixture(scope="module")
def demo(tmp_path_factory):
    one = Demo(tmp_path_factory.mktemp("demo"), CONFINED="1")
    yield one
    assert one.end() == 0 and os.listdir(one.temporary) == []


def test_the_confined_backend_reads_and_writes_the_vault(browser, demo):  # noqa: F811
    log_in(browser, demo, MEMBER["email"], MEMBER["password"])
    browser.find(".clip")  # The sealed ranker's feed.
    browser.follow("You")
    browser.shows("mira.lind")
    browser.call("DELETE", "/cookie")
    sign_up(browser, demo, "wren", "wren@example.com")
    browser.find(".clip")
    browser.open(demo.app + "/post?id=post-0")
    browser.type("Your comment", "Through the gateway")
    browser.follow("Comment")
    browser.shows("27 comments")
    browser.open(demo.app + "/conversation?handle=mira.lind")
    browser.type("Your message", "Hello from inside")
    browser.follow("Send")
    browser.shows("Hello from inside")
    browser.open(demo.app + "/me/data")
    browser.shows("Your data")
    (backend,) = json.loads(run("workload", "list", "--json", "--dir", demo.holdfast, "--as", "treasury").stdout)["workloads"]
    assert [each["state"] for each in backend["instances"]] == ["running"]
    assert backend["destinations"] == [] and backend["activity"]["blocked"] == []


def test_files_pass_through_the_confined_backend(viewer, demo, recording, photo):  # noqa: F811
    author, mira = join(demo, "filmer"), Person(demo, "/login", MEMBER)
    assert "media-src 'self';" in demo.call("GET", "/login").headers["Content-Security-Policy"]
    assert "@ben.abara" in mira.page("/people?q=ben+ab") and "Sunset through" in mira.page("/posts/search?q=sunset")
    viewer.visit(mira, "/post?id=post-2")  # Its HLS version needs a link, so the MP4 plays.
    viewer.play()
    viewer.until("document.querySelector('img.avatar').naturalWidth === 96")
    viewer.set_avatar(author, photo)
    viewer.visit(mira, viewer.post_video(author, recording, "Through the gateway"))
    viewer.play()
    (url,) = viewer.seek(240)
    assert url.startswith(demo.app + "/post/video?")
    size = recording.stat().st_size
    assert fetch(url, Cookie=mira.cookie, Range="bytes=-10").headers["Content-Range"] == f"bytes {size - 10}-{size - 1}/{size}"
    assert fetch(url, Cookie=mira.cookie, Range=f"bytes={size}-").status == 416

    # Here an upload is served from the origin that has the session.
    assert viewer.run("return fetch('/avatar', {method: 'PUT', body: arguments[0]}).then(({status}) => status)", PAGES["text/html"]) == 204
    viewer.visit(author, "/avatar?handle=mira.lind")
    assert viewer.run("return [document.contentType, document.documentElement.dataset.ran]") == ["image/jpeg", None]

    viewer.visit(mira, url.removeprefix(demo.app).replace("/video", ""))
    viewer.play()
    author.send("/me/delete", 200, password=PASSWORD)
    assert fetch(url, Cookie=mira.cookie).status == 404
    viewer.run(f"{VIDEO}.currentTime = 180")
    viewer.shows("This video is no longer available")


def test_the_partys_own_certificate_is_refused(demo, tmp_path):
    run("key", "certificate", "--party", "app-us", "--dir", demo.holdfast, "-o", tmp_path / "ordinary")
    refused = run("find", "login", f"profile.email={MEMBER['email']}", "--dir", demo.holdfast, "--cert", tmp_path / "ordinary.crt",
                  "--key", tmp_path / "ordinary.key", check=False)
    assert refused.returncode == 4 and "caller.confined" in refused.stderr, refused.stderr


def test_the_support_desk_works_from_outside(demo):
    ticket = demo.ask()
    assert demo.answer("approve", ticket).status == 303
    assert demo.find(ticket, "mira.lind").text.count("tok_") == 2
