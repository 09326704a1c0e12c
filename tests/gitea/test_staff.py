"""What Gitea's former administrator can read of a private repository, with a ticket and without one."""
import base64
import contextlib
import gzip
import io
import json
import pathlib
import re
import tempfile
import time
import zipfile

import pytest

from deployment import OVERSEER
from gitea_demo import Demo
from gitea_staff import credentials
from holdfast import BINARY

SECRET = "made-up-secret"
PAGES = ["/-/admin/users", "/-/admin/users/{id}", "/-/admin/users/{id}/edit", "/-/admin/emails", "/-/admin/repos", "/explore/users?q=mira",
         "/explore/repos", "/mira", "/mira?tab=activity", "/mira.rss",
         *("/mira/diary" + rest for rest in (
             "", "/src/branch/main/notes.txt", "/raw/branch/main/notes.txt", "/commits/branch/main", "/commit/{sha}", "/commit/{sha}.patch",
             "/issues", "/issues/{index}", "/wiki", "/releases", "/milestones", "/labels", "/activity", "/settings", "/archive/main.zip",
             "/archive/main.tar.gz"))]


@pytest.fixture(scope="module")
def demo():
    with tempfile.TemporaryDirectory(prefix="holdfast-gitea-") as folder, contextlib.ExitStack() as cleanup:
        one = Demo(pathlib.Path(BINARY).resolve(), pathlib.Path(folder).resolve(), cleanup)
        one.set_up(cleans_up=True)
        one.require_tickets()
        yield one


def write_diary(mira):
    """Returns a value for each parameter of a route that leads to it."""
    mira.call("PATCH", "/user/settings", {"hide_email": True})
    mira.call("POST", "/user/repos", {"name": "diary", "private": True, "auto_init": True, "description": SECRET})
    encoded = base64.b64encode(SECRET.encode()).decode()
    made = {path: mira.call("POST", f"/repos/mira/diary/{path}", body) for path, body in (
        ("contents/notes.txt", {"content": encoded, "message": SECRET}), ("issues", {"title": SECRET, "body": SECRET}),
        ("issues/1/comments", {"body": SECRET}), ("wiki/new", {"title": "Home", "content_base64": encoded}),
        ("releases", {"tag_name": "v1", "name": SECRET}), ("milestones", {"title": SECRET}), ("labels", {"name": SECRET, "color": "#000000"}))}
    return {"owner": "mira", "username": "mira", "repo": "diary", "index": 1, "filepath": "notes.txt", "ref": "main", "branch": "main", "tag": "v1",
            "pageName": "Home", "archive": "main.zip", "diffType": "patch", "sha": made["contents/notes.txt"]["commit"]["sha"], "id": 1,
            "comment": made["issues/1/comments"]["id"]}


def routes_to(site, values, account_id):
    """Each path with the credential that it takes: every GET route of the API that the values fill, and the pages."""
    described = json.loads(site.port.fetch("/swagger.v1.json")[1])["paths"]
    templates = [path.replace("comments/{id}", "comments/{comment}") for path, methods in described.items() if "get" in methods]
    return ({"/api/v1" + path.format(**values): "token" for path in templates if set(re.findall(r"{([\w-]+)}", path)) <= set(values)}
            | {path.format(**values | {"id": account_id}): "cookie" for path in PAGES})


def unpacked(body):
    if body.startswith(b"PK"):
        with zipfile.ZipFile(io.BytesIO(body)) as archive:
            return b"".join(map(archive.read, archive.namelist()))
    return gzip.decompress(body) if body.startswith(b"\x1f\x8b") else body


def test_without_a_ticket_no_route_shows_more_than_it_shows_another_user(demo):
    site, staff = demo.site, demo.staff
    routes = routes_to(site, write_diary(demo.mira), demo.mira.id)

    def shown_to(headers):
        bodies = {path: unpacked(site.port.fetch(path, headers=headers[kind])[1]) for path, kind in routes.items()}
        return {(path, word) for path, body in bodies.items() for word in (SECRET, demo.mira.email) if word.encode() in body}

    ordinary = shown_to(credentials(demo.noah))
    assert not shown_to(staff.credentials) - ordinary
    with staff.ticket("a test of every route"):
        private = {path for path, _ in shown_to(staff.credentials) - ordinary}
    print(f"{len(private)} of {len(routes)} routes show private data under a ticket")
    assert len(private) >= 60
    assert not shown_to(staff.credentials) - ordinary


def test_rights_that_an_administrator_passes_on_are_revoked_and_reported(demo):
    site = demo.site
    with demo.staff.ticket("a test of rights without a ticket"):
        site.administrator.call("PATCH", "/admin/users/noah", {"login_name": "noah", "source_id": 0, "admin": True})
        begun = time.monotonic()
        site.wait(lambda: not demo.noah.call("GET", "/user")["is_admin"], "the end of noah's rights")
        print(f"revoked after {time.monotonic() - begun:.1f} s")
    findings = json.loads(site.deployment.holdfast("status", "--as", OVERSEER, "--json", shows="nothing"))["attention"]
    assert [each["severity"] for each in findings if each["kind"] == "staff.unticketed"] == ["critical"]
    assert "GOOD" in site.deployment.verify()
