"""Exports and reads that are too large for memory or for an event loop."""
import base64
import contextlib
import csv
import hashlib
import http.client
import io
import json
import os
import pathlib
import zipfile
from collections.abc import Iterator

import pytest

from holdfast import Holdfast, bring_in, run
from social import App, start_social

POSTS, LETTERS, COMMENTS = 300, 30, 3000
SUSPEND = "changes:\n  suspend: {signed-by: overseer}\n"
BODY = 'A "long" <letter>. ' * 3000


def fill(server: Holdfast, subject: str) -> None:
    """About 17 MB of its own, which is more than a socket's buffers take, and other people's records that name it."""
    app = App(server)
    app.join(subject, f"{subject}-friend")
    bring_in(app.client, "posts", [{"subject": subject, "slug": f"{subject}{n:03}", "body": BODY} for n in range(POSTS)])
    bring_in(app.client, "messages", [{"subject": f"{subject}-friend", "id": str(n), "sender": subject, "text": f"Dear {n}"} for n in range(LETTERS)])


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Holdfast]:
    one = start_social(tmp_path_factory.mktemp("large-export"), lambda text: text.replace("changes:\n", SUSPEND))
    try:
        fill(one, "ida")
        bring_in(one.client("app-us"), "comments", [{"subject": "ida", "id": str(n), "video": "v", "text": f"={n}"} for n in range(COMMENTS)])
        yield one
    finally:
        one.stop()


@contextlib.contextmanager
def begun(server: Holdfast, path: str) -> Iterator[http.client.HTTPResponse]:
    """A response whose body nobody has read yet."""
    with contextlib.closing(server.client("app-us")) as client:
        client.call("GET", "/healthz")
        client.connection.request("GET", path)
        response = client.connection.getresponse()
        assert response.status == 200
        yield response


def test_it_is_logged_first_and_later_writes_do_not_change_it(server: Holdfast) -> None:
    app = App(server)
    with begun(server, "/v1/subjects/ida/export") as response:
        logged = [json.loads(line) for line in server.cli("log", "tail", "--json", profile="oracle").stdout.splitlines()]
        app.put("comments", "ida", "late", video="v")
        body = response.read()
    app.row("DELETE", "comments", "ida", "late")
    digest = hashlib.sha256(bytes.fromhex(response.headers["Holdfast-Salt"]) + body).digest()
    forms = digest.hex(), base64.b64encode(digest).decode(), base64.urlsafe_b64encode(digest).decode()[:43]
    assert any(form in json.dumps(logged) for form in forms)
    export = json.loads(body)
    assert [each["fields"]["body"] == BODY for each in export["collections"]["posts"]["records"]] == [True] * POSTS
    assert [each["key"] for each in export["collections"]["comments"]["records"]] == [str(n) for n in range(COMMENTS)]
    assert len(export["referenced-in"]["messages"]["records"]) == LETTERS


def test_the_command_writes_each_form(server: Holdfast, tmp_path: pathlib.Path) -> None:
    for name, *options in (("json",), ("html", "--html"), ("zip", "--zip")):
        server.cli("export", "ida", *options, "-o", tmp_path / name)
    collections = json.loads((tmp_path / "json").read_text())["collections"]
    assert len(collections["posts"]["records"]) == POSTS
    assert json.loads(zipfile.ZipFile(tmp_path / "zip").read("export.json"))["collections"] == collections
    page = (tmp_path / "html").read_text()
    assert page.count(f"<td>{'A &quot;long&quot; &lt;letter&gt;. ' * 3000}</td>") == POSTS and page.count("<td>Dear ") == LETTERS
    assert "3,000 records" in page and page.rstrip().endswith("</html>")
    failed = server.cli("export", "ida", "--html", "-o", tmp_path / "none", check=False, env={**os.environ, "TMPDIR": str(tmp_path / "absent")})
    assert "cli.export.spool" in failed.stderr and sorted(each.name for each in tmp_path.iterdir()) == ["html", "json", "zip"]


def test_a_page_gets_a_brief_export_and_whole_downloads(server: Holdfast) -> None:
    own = server.subject_client("ida")
    brief = own.call("GET", "/v1/subjects/ida/export", None, {"Holdfast-Export": "brief"})
    posts, comments = (brief.json()["collections"][name] for name in ("posts", "comments"))
    assert len(brief.body) < 5 << 20 and "omitted" not in comments and len(comments["records"]) == COMMENTS
    assert posts["omitted"] == [{"count": POSTS - len(posts["records"])}] and posts["stored-fields"] == ["body"]
    assert posts["records"][-1]["key"] == f"ida{POSTS - 1}"

    link = own.call("POST", "/v1/subjects/ida/export/link").json()["path"]
    assert len(own.call("GET", f"{link}?only=json").json()["collections"]["posts"]["records"]) == POSTS
    csv.field_size_limit(1 << 20)

    def table(name: str) -> list[dict[str, str]]:
        return list(csv.DictReader(io.StringIO(own.call("GET", f"{link}?only={name}").body.decode("utf-8-sig"), newline="")))

    assert [each["body"] == BODY for each in table("collections/posts")] == [True] * POSTS
    assert [each["text"] for each in table("collections/comments")] == [f"'={n}" for n in range(COMMENTS)]
    assert [(each["subject"], each["as"]) for each in table("referenced-in/messages")] == [("ida-friend", "sender")] * LETTERS


def test_long_reads_are_complete_and_logged_once(server: Holdfast) -> None:
    app = App(server)
    whole = app.call("GET", "/v1/flows/social/subjects/ida")
    assert (len(whole.json()["posts"]), len(whole.json()["comments"])) == (POSTS, COMMENTS)
    lines = app.call("POST", "/v1/flows/social/batch", '"nobody"\n"ida"\n"none"\n', {"Content-Type": "application/x-ndjson"}).lines()
    assert [(each["subject"], each.get("data")) for each in lines] == [("nobody", None), ("ida", whole.json()), ("none", None)]
    assert len(app.rows("posts", "ida")) == 100
    assert len(app.found("posts.by-author", {"subject": "ida"})) == POSTS
    assert sum(each["times"] for each in app.export("ida")["recipients"] if each["flow"] == "social" and "query" not in each) == 3


@pytest.mark.parametrize("cause, path", [("subject", "export"), ("friend", "export.zip"), ("suspension", "export")])
def test_it_breaks_off_visibly(server: Holdfast, cause: str, path: str) -> None:
    """The suspension comes last, because it is not lifted."""
    fill(server, cause)
    with begun(server, f"/v1/subjects/{cause}/{path}") as response:
        if cause == "suspension":
            run("suspend", "app-us", "--key", server.folder / "treasury.key", "--dir", server.dir)
        else:
            App(server).erase(cause if cause == "subject" else "friend-friend")
        with pytest.raises((http.client.IncompleteRead, OSError)):
            response.read()
