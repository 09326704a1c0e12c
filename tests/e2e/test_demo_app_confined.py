"""`make demo-app CONFINED=1`: the app's unchanged backend runs as a workload, and reads its flows through the gateway."""
import json
import os

import pytest

from holdfast import run
from test_demo_app import MEMBER, Demo, browser, log_in, sign_up  # noqa: F401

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


def test_the_partys_own_certificate_is_refused(demo, tmp_path):
    run("key", "certificate", "--party", "app-us", "--dir", demo.holdfast, "-o", tmp_path / "ordinary")
    refused = run("find", "login", f"profile.email={MEMBER['email']}", "--dir", demo.holdfast, "--cert", tmp_path / "ordinary.crt",
                  "--key", tmp_path / "ordinary.key", check=False)
    assert refused.returncode == 4 and "caller.confined" in refused.stderr, refused.stderr


def test_the_support_desk_works_from_outside(demo):
    ticket = demo.ask()
    assert demo.answer("approve", ticket).status == 303
    assert demo.find(ticket, "mira.lind").text.count("tok_") == 2
