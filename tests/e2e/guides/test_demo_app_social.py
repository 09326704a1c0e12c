"""Posts, comments, follows, messages and reports in the example app, and what an erasure leaves of them."""
import html
import json
import re
import subprocess
import uuid
from collections.abc import Callable

import pytest

from holdfast import ROOT
from my_data_page import assert_brief
from test_demo_app import MEMBER, Demo, browser, demo, pytestmark  # noqa: F401

PASSWORD = "a few long words"
FEEDS = ("/posts", "/posts/following", "/posts/tag?tag=night", "/posts/search?q=night", "/posts/search?q=nowhere")


class Person:
    """Somebody who uses the app's forms without a browser."""

    def __init__(self, site, path, form):
        self.site = site
        response = site.call("POST", path, form)
        assert response.status == 303, response.text
        self.cookie = response.headers["Set-Cookie"].split(";")[0]

    def send(self, path, status=303, **form):
        response = self.site.call("POST", path, {"key": uuid.uuid4(), **form}, Cookie=self.cookie)
        assert response.status == status, response.text
        return response

    def page(self, path, status=200):
        response = self.site.call("GET", path, Cookie=self.cookie)
        assert response.status == status, response.text
        return " ".join(response.text.split())

    def pages(self, path):
        """The page and all that its cursors lead to."""
        page = self.page(path)
        further = re.search(r'href="([^"]*cursor=[^"]*)"', page)
        return [page, *(self.pages(html.unescape(further[1])) if further else [])]

    def post(self, caption):
        return self.send("/posts/new", video="v000001", text=caption).headers["Location"].partition("=")[2]


@pytest.fixture
def join(demo):  # noqa: F811
    def one(handle):
        profile = {"handle": handle, "email": f"{uuid.uuid4()}@example.com", "birthdate": "1990-01-01", "language": "en", "password": PASSWORD}
        return Person(demo, "/signup", profile)

    return one


@pytest.fixture(scope="module")
def moderator(demo):  # noqa: F811
    return Person(demo, "/login", MEMBER)


def report_id(moderator, caption):
    (report,) = [each for each in moderator.page("/moderation").split('class="report"') if caption in each]
    return re.search(r'name="id" value="([^"]+)"', report)[1]


def test_an_erased_person_leaves_every_page_and_the_report_stays(browser, demo, join, moderator):  # noqa: F811
    def visit(path):
        browser.open(demo.app + path)
        return browser.text()

    def write(label, text, button):
        browser.type(label, text)
        browser.follow(button)
        browser.shows(text)

    def become(person):
        """Skips the login, whose feed takes long to draw without a GPU."""
        visit("/login")
        name, _, value = person.cookie.partition("=")
        browser.call("POST", "/cookie", {"cookie": {"name": name, "value": value}})
        visit("/messages")

    def followers():
        return int(re.search(r"(\d+) followers", visit("/person?handle=mira.lind"))[1])

    rook = join("rook")
    become(rook)
    browser.follow("Posts")
    browser.follow("New post")
    write("Caption", "You are all <b>fools</b> #Rant", "Post")
    post = browser.run("return location.pathname + location.search")
    before = followers()
    browser.follow("Follow")
    browser.shows(f"{before + 1} followers")
    browser.follow("Message")
    write("Your message", "Answer me, Mira", "Send")
    assert "26 comments" in visit("/post?id=post-0")
    write("Your comment", "Dullest clip ever", "Comment")

    become(moderator)
    browser.follow("rook")
    write("Your message", "Please stop writing", "Send")
    visit("/person?handle=rook")
    browser.follow("Follow")
    browser.shows("1 follower")
    visit(post)
    write("Your comment", "That is unkind", "Comment")
    browser.follow("Report")
    browser.follow("Send report")
    browser.shows("A moderator will review")
    traces = {
        "/posts": "fools", "/posts/following": "fools", "/posts/tag?tag=rant": "fools", post: "That is unkind",
        "/post?id=post-0": "Dullest clip ever", "/messages": "Please stop writing", "/conversation?handle=rook": "Answer me, Mira",
        "/posts/search?q=fools": "You are all", "/people?q=roo": "@rook",
        "/person?handle=rook": "fools", "/person/followers?handle=mira.lind": "@rook", "/person/following?handle=mira.lind": "@rook"}
    for path, trace in traces.items():
        assert trace in visit(path), path
    assert "27 comments" in visit("/posts")

    # The accused sees that there is a report, but not who made it.
    become(rook)
    assert "This protects the person who made the report." in visit("/me/data")
    export = browser.run("return fetch('/me/data.json').then(response => response.json())")
    (report,) = export["referenced-in"]["reports"]["records"]
    assert "subject" not in report and "reason" not in report["fields"]
    visit("/me/delete")
    browser.type("Your password", PASSWORD)
    browser.follow("Delete for good")
    browser.shows("Your account is deleted")
    assert re.search(r"1 report, until \w+ \d+, \d{4}\s+Reports of abuse are kept as evidence.\s+Legal basis: legal claims", browser.text())

    # Counts below 10,000 have no lag, so nothing is waited for.
    become(moderator)
    for path, trace in traces.items():
        text = visit(path)
        assert trace not in text and "rook" not in text and "did not work" not in text, path
    assert "26 comments" in visit("/posts") and followers() == before
    own = json.dumps(browser.run("return fetch('/me/data.json').then(response => response.json())"))
    assert "Phone on a railing" in own and "Please stop writing" not in own and "That is unkind" not in own
    browser.follow("You")
    browser.follow("Moderation")
    browser.shows("post by @rook")
    assert re.search(r"You are all <b>fools</b> #Rant.*reported by @mira.lind.*account is deleted.*Under legal hold until", browser.text(), re.S)
    for folder in (demo.temporary, ROOT / "build/app"):
        assert subprocess.run(["grep", "-rlF", "-e", "Answer me, Mira", "-e", "<b>fools", folder], capture_output=True).stdout == b""


def test_my_data_is_brief_after_two_visits(browser, demo, moderator, tmp_path):  # noqa: F811
    ticket = demo.ask()
    demo.answer("approve", ticket)
    assert "Born in" in demo.find(ticket, "mira.lind").text
    for path in 2 * ("/", "/me", "/me/data", "/messages", "/post?id=post-0", "/person?handle=mira.lind", "/people?q=mira", *FEEDS):
        moderator.page(path)
    browser.open(demo.call("GET", "/me/my-data", Cookie=moderator.cookie).headers["Location"])
    browser.shows("Your browser verified")
    print(assert_brief(browser, tmp_path))
    for text in ("Example Data Custody, Inc. (United States) holds", "Recipients abroad: China", "Clips you watched"):
        assert text in browser.text()
    assert browser.text().count("Example App Services LLC") == 1


def test_a_report_outlasts_its_reporter_and_is_decided(join, moderator):
    author, reporter = join("author"), join("reporter")
    bad, fine = author.post("A real threat"), author.post("Harmless words")
    moderator.send("/comment", id=bad, text="Under the threat")
    for post in (bad, bad, fine):
        reporter.send("/report", id=post, reason="harassment")
    assert "2 reports, until" in reporter.send("/me/delete", 200, password=PASSWORD).text
    assert "Under legal hold until" in moderator.page("/moderation")
    upheld, dismissed = report_id(moderator, "A real threat"), report_id(moderator, "Harmless words")
    author.page("/moderation", 403)
    author.send("/moderation/dismiss", 403, id=upheld)
    moderator.send("/moderation/uphold", id=upheld)
    moderator.send("/moderation/dismiss", id=dismissed)
    author.page(f"/post?id={bad}", 404)
    author.page(f"/post?id={fine}")
    assert not re.search("A real threat|Harmless words", moderator.page("/moderation"))
    assert re.findall("A real threat|Harmless words", moderator.page("/moderation/upheld")) == ["A real threat"]
    assert "Under the threat" not in moderator.page("/me/data.json")
    reporter.send("/posts/new", 401, video="v000001", text="Back again")
    for path in FEEDS:
        reporter.page(path, 401)


def test_a_pause_hides_a_person_until_it_ends(join, moderator):
    quiet = join("quiet")
    quiet.post("Soon hidden #pause")
    quiet.send("/conversation", handle="mira.lind", text="Hidden as well")

    def seen():
        return "Soon hidden" in moderator.page("/posts/tag?tag=pause"), "Hidden as well" in moderator.page("/messages")

    quiet.send("/me/data", paused="yes")
    assert seen() == (False, False) and all("Your feed is paused" in quiet.page(path) for path in FEEDS)
    moderator.page("/person?handle=quiet", 404)
    quiet.send("/me/data", paused="no")
    assert seen() == (True, True)


def test_one_call_deletes_a_post_with_its_comments_and_likes(demo: Demo, join: Callable[[str], Person]) -> None:  # noqa: F811
    author, fan = join("fickle"), join("fan")
    post = author.post("Soon deleted")
    for person, liked, shown in ((fan, "yes", "1 like<.*>Unlike<"), (fan, "yes", "1 like<"), (author, "yes", "2 likes"),
                                 (author, "no", "1 like<.*>Like<")):
        person.send("/post/like", id=post, liked=liked)
        assert re.search(shown, person.page(f"/post?id={post}"))
    fan.send("/comment", id=post, text="Keep it")
    assert fan.page("/me/data.json").count(post) >= 2
    before = demo.calls()
    author.send("/post/delete", id=post)
    assert demo.calls() - before == 1
    assert post not in fan.page("/me/data.json")
    fan.send("/comment", 404, id=post, text="Too late")
    fan.send("/post/like", 404, id=post, liked="yes")
    author.send("/posts/new", key=post, video="v000001", text="The same id again")
    assert re.search("0 comments.*0 likes", fan.page(f"/post?id={post}"))


def test_searches_with_unusual_text(join: Callable[[str], Person]) -> None:
    zoe = join("Zoë")
    zoe.post("東京のラーメン")
    assert "@Zoë" in zoe.page("/people?q=%40zoe") and "東京のラーメン" in zoe.page("/posts/search?q=%E6%9D%B1%E4%BA%AC")
    assert "No caption has" in zoe.page("/posts/search?q=sunset+kitchen") and "@" not in zoe.page("/people?q=z")
    for text in ("", "%23", "%00", "+".join("abcdefghijklmnopq"), "x" * 1001):
        assert "1 to 16 words" in zoe.page(f"/posts/search?q={text}") and "@" not in zoe.page(f"/people?q={text}")


def test_long_lists_are_paged(join, moderator):
    assert [page.count('class="member"') - 1 for page in moderator.pages("/post?id=post-0")] == [20, 6]
    posts = re.findall(r'/post\?id=(post-\w+)">', "".join(moderator.pages("/posts")))
    assert len(posts) == len(set(posts)) == 49
    talker = join("talker")
    for number in range(22):
        talker.send("/conversation", handle="ada.berg", text=f"line {number}.")
    pages = [re.findall(r"line (\d+)\.", page) for page in talker.pages("/conversation?handle=ada.berg")]
    assert pages == [[str(number) for number in range(2, 22)], ["0", "1"]]
    assert "line 21." not in moderator.page("/conversation?handle=ada.berg") + moderator.page("/conversation?handle=talker")
    moderator.page("/posts?cursor=nonsense", 404)


def test_forms_count_once_and_change_only_own_records(join):
    one, other = join("one"), join("other")
    assert "Follow somebody" in other.page("/posts/following")
    post = one.post("Mine")
    for _ in range(2):
        other.send("/follow", handle="one")
        other.send("/comment", id=post, key="same", text="Once")
        other.send("/conversation", handle="one", key="same", text="Once")
    one.send("/comment/delete", id=post, key="same")
    other.send("/post/delete", id=post)
    assert re.search(r"1 follower\b.*1 comment\b", other.page("/person?handle=one"))
    assert one.page("/conversation?handle=other").count("Once") == 1
    for _ in range(2):
        other.send("/unfollow", handle="one")
        other.send("/comment/delete", id=post, key="same")
    assert re.search("0 followers.*0 comments", other.page("/person?handle=one"))
    one.send("/comment", id=post, text="On my own post")
    for text in (" ", "x" * 501, "a\x00b"):
        one.send("/comment", 422, id=post, text=text)
    one.send("/follow", 400, handle="one")
    one.send("/follow", 404, handle="")
    other.send("/report", 422, id=post, reason="constructor")
    one.send("/post/delete", id=post)
    one.page(f"/post?id={post}", 404)
