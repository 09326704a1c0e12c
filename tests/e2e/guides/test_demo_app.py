"""The example's app and support desk as `make demo-app` starts them, used in a browser as people would."""
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import urllib.parse

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, Client, run
from webdriver import CHROMEDRIVER, Browser

APP = ROOT / "examples/shortvideo/app"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
MEMBER = {"email": "mira@example.com", "password": "twelve seconds"}
pytestmark = pytest.mark.skipif(not (CHROMEDRIVER and shutil.which("npm")), reason="there is no chromedriver, or no npm")


class Demo:
    """All that one command starts, with its temporary files in a folder that is seen into."""

    def __init__(self, folder, **environment):
        self.temporary = folder / "tmp"
        self.temporary.mkdir()
        self.errors = open(folder / "errors", "w+")
        self.process = subprocess.Popen(
            [APP / "demo.sh", BINARY.parents[1]], stdout=subprocess.PIPE, stderr=self.errors, text=True,
            env=os.environ | {"TMPDIR": str(self.temporary), "APP_PORT": "0", "DESK_PORT": "0", "APPROVALS_PORT": "0", **environment})
        said = ""
        while "Ctrl-C" not in said:
            line = self.process.stdout.readline()
            assert line, said + (folder / "errors").read_text()
            said += line
        self.app, self.desk, self.approvals = re.findall(r"http://127\.0\.0\.1:\d+", said)
        self.switch = re.search(r"^The switch +(.*)$", said, re.M)[1]
        self.holdfast = pathlib.Path(re.search(r"all of it in (\S+)\.", said)[1])

    def call(self, method, path, form=None, site=None, **headers):
        """One request as some program makes it, with the headers that a browser would send from a page of the app."""
        connection = http.client.HTTPConnection(urllib.parse.urlsplit(site or self.app).netloc, timeout=HANG_SECONDS)
        given = {"Origin": site or self.app, **FORM, **{name.replace("_", "-"): value for name, value in headers.items()}}
        connection.request(method, path, form and urllib.parse.urlencode(form), {name: value for name, value in given.items() if value})
        answer = connection.getresponse()
        answer.text = answer.read().decode()
        connection.close()
        return answer

    def calls(self) -> int:
        """How many API requests Holdfast has answered, without downloads from links."""
        url = json.loads((self.holdfast / "ready.json").read_text())["url"]
        metrics = Client(url, ssl.create_default_context(cafile=self.holdfast / "tls/ca.crt")).call("GET", "/metrics").body.decode()
        return sum(map(int, re.findall(r'^holdfast_requests_total{.*route="/v1/(?!files/|log/).*} (\d+)$', metrics, re.M)))

    def ask(self):
        """The number of a ticket that the desk has just asked for."""
        return self.call("POST", "/", {"purpose": "login"}, site=self.desk).headers["Location"].partition("=")[2]

    def answer(self, how, ticket, **more):
        return self.call("POST", f"/{how}", {"ticket": ticket, **more}, site=self.approvals)

    def find(self, ticket, handle):
        return self.call("POST", f"/call?ticket={ticket}", {"handle": handle}, site=self.desk)

    def end(self):
        self.process.send_signal(signal.SIGINT)
        code = self.process.wait(HANG_SECONDS)
        self.process.stdout.close()
        self.errors.close()
        return code


@pytest.fixture(scope="module")
def demo(tmp_path_factory):
    one = Demo(tmp_path_factory.mktemp("demo"))
    server = json.loads((one.holdfast / "ready.json").read_text())["pid"]
    yield one
    assert one.end() == 0 and os.listdir(one.temporary) == [] and not pathlib.Path(f"/proc/{server}").exists()


@pytest.fixture
def browser(tmp_path):
    one = Browser(tmp_path)
    yield one
    one.close()


def sign_up(browser, demo, handle, email):
    browser.open(demo.app)
    browser.follow("Sign up")
    browser.type("User name", handle)
    browser.type("E-mail address", email)
    browser.type("Date of birth", "05171994")
    browser.type("Password", "a few long words")
    browser.follow("Create account")


def log_in(browser, demo, email, password):
    browser.open(demo.app + "/login")
    browser.type("E-mail address", email)
    browser.type("Password", password)
    browser.click("form .button")


def log_out(browser):
    """Waits for the front page too: its redirect would take a slow browser away from whatever is opened next."""
    browser.follow("Log out")
    browser.shows("Twelve seconds at a time")


def on_screen(browser):
    """The title of the clip that plays."""
    shown = "[...document.querySelectorAll('.clip')].find(clip => clip.getBoundingClientRect().top >= 0)"
    return browser.run(f"return {shown}.querySelector('h2').textContent")


def test_a_person_comes_and_goes(browser, demo):
    sign_up(browser, demo, "wren", "Mira@Example.com")
    browser.shows("This e-mail address has an account already")
    browser.type("E-mail address", "wren@example.com")
    browser.type("Password", "a few long words")
    browser.follow("Create account")

    # The sealed ranker's feed. What is watched and liked is there afterwards, and the next feed is without it.
    browser.find(".clip")
    feed = browser.run("return [...document.querySelectorAll('.clip')].map(clip => clip.dataset.video)")
    title = on_screen(browser)
    assert len(feed) == 20 and len(set(feed)) == 20
    browser.click(".clip .like button")
    browser.shows("Liked")
    browser.wait(lambda: browser.run("return new DOMMatrix(getComputedStyle(document.querySelector('.progress')).transform).a > 0.1"), "it plays")
    browser.run("document.querySelectorAll('.clip')[1].scrollIntoView()")
    told = "return performance.getEntriesByType('resource').some(({name}) => name.endsWith('/watched'))"
    browser.wait(lambda: browser.run(told), "the app is told")
    browser.follow("You")
    browser.shows("Watched last")
    assert browser.text().count(title) == 2, "watched and liked"
    browser.follow("Feed")
    browser.find(".clip")
    assert feed[0] not in browser.run("return [...document.querySelectorAll('.clip')].map(clip => clip.dataset.video)")

    # One's own text stays text.
    browser.open(demo.app + "/me/edit")
    browser.type("Name", "<img src=x> & \"Wren\"")
    browser.type("Phone number", "+1 415 555 0142")
    browser.follow("Save")
    browser.shows("<img src=x> & \"Wren\"")
    assert browser.run("return document.images.length") == 0
    log_out(browser)
    log_in(browser, demo, " WREN@example.com", "a few wrong words")
    browser.shows("E-mail address or password is wrong")
    log_in(browser, demo, " WREN@example.com", "a few long words")
    browser.find(".clip")

    # The support desk finds them by what they say, and sees tokens and years, once the trustee has approved its ticket.
    browser.open(demo.desk)
    browser.follow("Ask for a ticket")
    browser.shows("Waiting for the trustee")
    browser.call("POST", "/window", browser.call("POST", "/window/new", {}))
    browser.open(demo.approvals)
    browser.shows("A caller cannot log in")
    browser.follow("Approve")
    browser.shows("bytedance saw 0 of 1 person")
    browser.call("POST", "/window", {"handle": browser.call("DELETE", "/window")[0]})
    browser.shows("Who is calling?")
    browser.type("User name", "wren@example.com")
    browser.follow("Find")
    browser.shows("Nobody has this user name")
    browser.type("User name", "@Wren")
    browser.follow("Find")
    browser.shows("Born in")
    seen = browser.run("return document.querySelector('.card').innerText")
    assert "1994" in seen and seen.count("tok_") == 2
    assert not re.search("img src|wren@example|555 0142|1994-|May", seen)
    browser.follow("End the call")
    browser.shows("Earlier calls")

    # They see that, and take their data out.
    browser.open(demo.app + "/me/data")
    browser.shows("Bytedance, who make it in China")
    browser.shows("e-mail address (as a code)")
    taken = json.loads(browser.run("const get = new XMLHttpRequest(); get.open('GET', '/me/data.json', false); get.send(); return get.responseText"))
    (profile,) = taken["collections"]["profile"]["records"]
    assert profile["fields"]["email"] == "wren@example.com" and "password" not in profile["fields"]
    assert feed[0] in [record["fields"]["video"] for record in taken["collections"]["views"]["records"]]
    assert [record["key"] for record in taken["collections"]["likes"]["records"]] == [feed[0]]

    # Nothing of theirs lies beside Holdfast, and in Holdfast no thief can read it.
    for folder in (demo.temporary, ROOT / "build/app"):
        assert subprocess.run(["grep", "-rilF", "wren@example.com", folder], capture_output=True).stdout == b""

    browser.open(demo.app + "/me/delete")
    browser.type("Your password", "a few wrong words")
    browser.follow("Delete for good")
    browser.shows("Nothing was deleted")
    browser.type("Your password", "a few long words")
    browser.follow("Delete for good")
    browser.shows("Your account is deleted")
    log_in(browser, demo, "wren@example.com", "a few long words")
    browser.shows("E-mail address or password is wrong")


def test_somebody_pauses_the_use_of_their_data(browser, demo):
    sign_up(browser, demo, "pausing", "pausing@example.com")
    browser.find(".clip")
    browser.open(demo.app + "/me/data")
    browser.follow("Pause")
    browser.shows("Its use is paused")
    ticket = demo.ask()
    demo.answer("approve", ticket)
    assert "Nobody has this user name" in demo.find(ticket, "pausing").text
    browser.open(demo.app + "/me")
    log_out(browser)
    log_in(browser, demo, "pausing@example.com", "a few long words")
    browser.shows("Your feed is paused")
    browser.follow("Go on")
    browser.find(".clip")
    assert "Born in" in demo.find(ticket, "pausing").text


def test_somebody_objects_to_personalisation_in_my_data(browser, demo):
    def choose(button, then):
        use = "[...document.querySelectorAll('.use')].find(use => use.querySelector('h3').textContent.startsWith('Personalised content'))"
        click = f"const it = [...{use}.querySelectorAll('button')].find(each => each.textContent.startsWith(arguments[0])); it.click(); return true"
        browser.wait(lambda: browser.run(click, button), button)
        browser.wait(lambda: then in browser.run(f"return {use}.innerText"), then)

    def clips():
        browser.open(demo.app)
        return browser.run("return new Set([...document.querySelectorAll('.clip')].map(clip => clip.dataset.video)).size")

    assert demo.call("GET", "/me/my-data").headers["Location"] == "/login"
    sign_up(browser, demo, "objecting", "objecting@example.com")
    browser.find(".clip")
    browser.follow("You")
    browser.follow("My data, at the trustee")
    browser.follow("Show all details")
    browser.shows("objecting@example.com")
    choose("I object", "You objected")
    assert clips() == 20 and "Not personalised" in browser.text()

    # A pause counts for more than the objection, and My data stays open meanwhile.
    browser.open(demo.app + "/me/data")
    browser.follow("Pause")
    browser.shows("Its use is paused")
    browser.follow("Open My data")
    browser.shows("You have paused the use of your data")
    assert clips() == 0
    browser.follow("Go on")
    browser.follow("Change that")
    browser.follow("Show all details")
    choose("Withdraw my choice", "unless you object")
    assert clips() == 20 and "Not personalised" not in browser.text()


def test_the_desk_has_no_standing_access(demo):
    def shut(ticket, handle, says):
        answer = demo.find(ticket, handle)
        assert answer.status == 403 and says in answer.text and "tok_" not in answer.text, answer.text

    assert "ticket.missing" in run("get", "support", "p-1", "--as", "bytedance", "--dir", demo.holdfast, check=False).stderr
    assert demo.call("POST", "/", {"purpose": "Mira Lind called"}, site=demo.desk).status == 400, "a purpose names nobody"
    refused, ticket = demo.ask(), demo.ask()
    shut(ticket, "mira.lind", "Waiting for the trustee")
    assert "Say why" in demo.answer("refuse", refused, reason=" ").text
    assert demo.answer("refuse", refused, reason="--no <b>call").status == 303
    shut(refused, "mira.lind", "--no &lt;b&gt;call")
    assert "was not taken: no such ticket" in demo.answer("approve", refused).text
    assert demo.call("POST", "/approve", {"ticket": ticket}, site=demo.approvals, Origin=demo.desk).status == 403
    assert demo.answer("approve", ticket).status == 303
    entry = re.search(r"signed entry (\d+)", demo.find(ticket, "mira.lind").text)[1]
    assert json.loads(run("log", "entry", entry, "--dir", demo.holdfast, "--as", "treasury").stdout)["ticket"] == int(ticket)
    assert run("log", "proof", entry, "--dir", demo.holdfast).stdout.count("/witness/") == 2
    shut(ticket, "ada.berg", "for one person")
    subprocess.run(demo.switch, shell=True, check=True)
    shut(ticket, "mira.lind", "treasury")
    assert demo.call("POST", "/login", MEMBER).status == 303, "the app goes on"
    subprocess.run(demo.switch.replace(" suspend ", " resume "), shell=True, check=True)
    assert demo.find(ticket, "mira.lind").status == 200
    assert demo.answer("end", ticket).status == 303
    shut(ticket, "mira.lind", "This call is over")
    assert demo.call("GET", "/end", site=demo.approvals).headers["Location"] == "/", "where 'Try again' leads"
    for wrong in ("", "0", "--help"):
        assert demo.find(wrong, "mira.lind").status == demo.answer("end", wrong).status == 404


def test_all_likes_count_and_the_last_is_first(demo):
    cookie = session(demo).split(";")[0]
    for number in range(320, 210, -1):
        assert demo.call("POST", "/liked", {"video": f"v{number:06}", "liked": "yes"}, Cookie=cookie).status == 303
    assert 'aria-pressed="true"' in demo.call("GET", "/clip?video=v000211", Cookie=cookie).text
    shelf = demo.call("GET", "/me", Cookie=cookie).text.partition("<h2>Liked")[2]
    assert "v000211" in shelf and "v000320" not in shelf


def test_two_windows_do_not_undo_each_other(browser, demo):
    sign_up(browser, demo, "two.windows", "two@example.com")
    browser.find(".clip")
    browser.open(demo.app + "/me/edit")
    elsewhere = "fetch('/me/edit', {method: 'POST', body: new URLSearchParams([...new FormData(document.forms[0]), ['name', 'New']].reverse())})"
    browser.run(f"return {elsewhere}.then(answer => answer.url)")
    browser.type("Name", "Old")
    browser.follow("Save")
    browser.shows("Your profile was changed elsewhere")
    assert browser.run("return document.querySelector('#name').value") == "New"


def session(demo):
    answer = demo.call("POST", "/login", MEMBER)
    assert answer.status == 303, answer.text
    return answer.headers["Set-Cookie"]


def test_an_account_deleted_elsewhere_does_not_come_back(browser, demo):
    sign_up(browser, demo, "gone", "gone@example.com")
    browser.find(".clip")
    cookie = demo.call("POST", "/login", {"email": "gone@example.com", "password": "a few long words"}).headers["Set-Cookie"].split(";")[0]
    assert demo.call("POST", "/watched", {"video": "v000001", "seconds": "5"}, Cookie=cookie).status == 204
    assert demo.call("POST", "/me/delete", {"password": "a few long words"}, Cookie=cookie).status == 200
    late = {"Cookie": cookie, "X-Requested-By": "script"}
    assert demo.call("POST", "/watched", {"video": "v000001", "seconds": "5"}, **late).status == 401
    assert demo.call("POST", "/liked", {"video": "v000001", "liked": "yes"}, **late).status == 401
    browser.open(demo.app)
    browser.shows("This account does not exist any more")


def test_forms_of_other_sites_are_refused(demo):
    cookie = session(demo)
    assert "HttpOnly" in cookie and "SameSite=Strict" in cookie
    cookie = cookie.split(";")[0]
    like = {"video": "v000001", "liked": "yes"}
    assert demo.call("POST", "/liked", like, Cookie=cookie).status == 303
    for wrong in ({"Origin": "http://127.0.0.1:1"}, {"Origin": demo.desk}, {"Origin": "null"}, {"Origin": None},
                  {"Sec-Fetch-Site": "same-site"}, {"Sec-Fetch-Site": "cross-site"}, {"Host": "app.example.org"}):
        assert demo.call("POST", "/liked", like, Cookie=cookie, **wrong).status == 403, wrong
    moved = demo.call("GET", "/me?x=1", Cookie=cookie, Host="app.example.org")
    assert (moved.status, moved.headers["Location"]) == (303, demo.app + "/me?x=1")


def test_a_session_is_only_what_the_app_signed(demo):
    name, value = session(demo).split(";")[0].split("=", 1)
    subject, until, signature = value.split(".")
    assert demo.call("GET", "/me", Cookie=f"{name}={value}").status == 200
    for forged in (f"p-1.{until}.{signature}", f"{subject}.{int(until) + 1}.{signature}", f"{subject}.{until}.", f"{subject}.{until}", ""):
        assert demo.call("GET", "/me", Cookie=f"{name}={forged}").headers["Location"] == "/login", forged


def test_passwords_cannot_be_guessed_for_long(demo):
    tries = [demo.call("POST", "/login", {"email": "ada.berg@example.com", "password": f"guess {i}"}).status for i in range(11)]
    assert tries == [401] * 10 + [429]
    assert demo.call("POST", "/login", MEMBER).status == 303, "others log in"


@pytest.mark.parametrize("path, form, status", [
    ("/signup", {}, 422), ("/signup", {"handle": "a" * 20_000}, 413), ("/login", {}, 401), ("/nothing", {}, 404), ("//[", {}, 400),
    ("/watched", {"video": "../../etc", "seconds": "5"}, 404), ("/watched", {"video": "v000001", "seconds": "-1"}, 400),
    ("/me/edit", {"version": '"\r\nX: y'}, 400),
])
def test_wrong_input(demo, path, form, status):
    answer = demo.call("POST", path, form, Cookie=session(demo).split(";")[0])
    assert answer.status == status, answer.text


def test_holdfast_is_away_for_a_while(browser, demo):
    log_in(browser, demo, **MEMBER)
    browser.find(".clip")
    server = json.loads((demo.holdfast / "ready.json").read_text())["pid"]
    os.kill(server, signal.SIGSTOP)
    try:
        browser.open(demo.app + "/me")
        browser.shows("We cannot reach your data")
        kept = demo.call("POST", "/signup", {"handle": "patient", "email": "patient@example.com", "birthdate": "1990-01-01", "language": "en",
                                             "password": "a few long words"})
        assert kept.status == 503 and "Nothing is lost" in kept.text and 'value="patient@example.com"' in kept.text
    finally:
        os.kill(server, signal.SIGCONT)
    browser.follow("Try again")
    browser.shows("Mira Lind")


def test_the_types_are_those_of_the_agreement():
    assert run("agreement", "types", APP / "agreement.yaml", "--ts").stdout == (APP / "src/agreement.ts").read_text()
