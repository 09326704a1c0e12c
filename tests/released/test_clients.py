"""The clients of earlier releases, as frozen in clients-*.tar.xz, make every call that they have to today's server."""
import re
import subprocess
import zipfile

import pytest

import stored
import since_9bc4785
import since_c2018bee
import tools
from custody.rig import Incumbent
from drivers import Problem, start_driver
from holdfast import Holdfast, run
from media import Media
from mocks import Scripted

CLIENTS = sorted(stored.HERE.glob("clients-*.tar.xz"))
ADA = {"email": "ada@bücher.example", "phone": "+1 202 555 0100", "handle": "Ada", "orders": 1}
#: They send no request.
LOCAL = {"close", "with_options"}


@pytest.fixture(scope="module", params=CLIENTS, ids=lambda path: path.name.split(".")[0])
def installed(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("clients")
    subprocess.run(["tar", "-xJf", request.param], cwd=folder, check=True)
    (folder / "package.json").write_text('{"name": "backend", "private": true, "type": "module"}')
    tools.npm("install", "--prefer-offline", *folder.glob("holdfast-*.tgz"), folder=folder)
    return folder


def is_since_c2018bee(installed):
    return (installed / "python/holdfast/queries.py").exists()


@pytest.fixture
def server(installed, tmp_path):
    one = Holdfast(tmp_path)
    one.template = stored.Stored.template
    one.start(adopt=False)
    try:
        edit = since_c2018bee.agreement if is_since_c2018bee(installed) else since_9bc4785.agreement
        one.adopt(edit=lambda text: stored.decided(edit(text)))
        yield one
    finally:
        one.stop()


class Caller:
    """A client of one party. It adds the name of each call to `called`."""

    def __init__(self, driver, called):
        self.driver, self.called = driver, called

    def __getattr__(self, name):
        self.called.add(name)
        return getattr(self.driver, name)


def refusal(call, *args, **options):
    with pytest.raises(Problem) as caught:
        call(*args, **options)
    return caught.value.kind, caught.value.code


def deposit_and_read(app, server):
    first = app.put("contact", "ada", ADA, if_new=True, idempotency_key="sign-up")
    assert first["outcome"] == "created" and app.put("contact", "ada", ADA, if_new=True, idempotency_key="sign-up") == first
    assert app.put("contact", "ada", {**ADA, "orders": 2}, if_version=first["version"])["outcome"] == "replaced"
    for flow, orders in (("card", 3), ("login", 4)):  # The second shows only a part of the record.
        version = app.get(flow, "ada")["version"]
        assert app.patch("contact", "ada", {"orders": orders}, if_version=version)["outcome"] == "replaced"
        assert refusal(app.patch, "contact", "ada", {"orders": 0}, if_version=version) == ("Conflict", "vault.record.version")
    given = app.get("card", "ada")
    assert given["data"] == {"contact": {**ADA, "orders": 4}}
    assert app.check_receipt(app.receipt(given), (server.dir / "keys/log.vkey").read_text())["flow"] == "card"
    assert app.find("login", {"contact.email": "Ada@Bücher.example"})["subject"] == "ada"
    assert refusal(app.find, "login", {"contact.handle": "nobody"}) == ("NotFound", "vault.find.none")
    assert refusal(app.put, "contact", "ada", {"orders": "many"})[0] == "Invalid"


def many_records(app):
    for key in "123":
        assert app.append("views", "ada", key, {"video": f"v{key}"}, if_exists=True)["outcome"] == "created"
    assert app.correct("views", "ada", "1", {"video": "v11"})["outcome"] == "replaced"
    assert app.remove("views", "ada", "2")["outcome"] == "removed"
    pages = app.records("history", "ada", "views", page_size=1)
    assert [record["fields"]["video"] for page in pages for record in page["data"]["records"]] == ["v3", "v11"]
    summary = app.import_rows("contact", [{"subject": "ben", "orders": 1}, {"subject": "cem", "orders": "many"}])
    assert (summary["accepted"], [(error["line"], error["field"]) for error in summary["errors"]]) == (1, [(2, "orders")])
    assert app.import_rows("contact", [{"subject": "ben", "handle": "Ben"}], merge=True, if_exists=True)["accepted"] == 1
    ben, cem = app.batch("card", ["ben", "cem"])["lines"]
    assert ben["data"] == {"contact": {"handle": "Ben", "orders": 1}} and cem["error"]["class"] == "NotFound"
    assert sorted(subject for page in app.subjects("contact") for subject in page["data"]["subjects"]) == ["ada", "ben"]


def references_and_indexes(app, server):
    for key in "12":
        assert app.upsert("posts", "ada", key, {"tags": ["a"], "mentions": "ben"}, if_new=True)["outcome"] == "created"
    app.increment("posts", "ada", "1", {"likes": 2})
    assert app.get_record("social", "ada", "posts", "1")["data"]["fields"] == {"id": "1", "tags": ["a"], "likes": 2, "mentions": "ben"}
    written = app.write("ada", [{"op": "create", "collection": "follows", "key": "f", "fields": {"followed": "ben"}}])
    assert [each["outcome"] for each in written["results"]] == ["created"]
    assert [each["key"] for each in app.query_all("social", "posts.by-tag", {"tags": "a"}, page_size=1)] == ["2", "1"]
    assert app.count("social", "follows.followers", {"followed": ["ben", "ada"]})["data"] == {"counts": [1, 0]}
    for fields, change in (({"followed": "ben"}, app.restrict), ({}, app.unrestrict)):
        (follow,) = app.query("social", "follows.pair", {"subject": "ada", "followed": "ben"})["records"]
        entry = app.check_receipt(app.receipt(follow, private=True), (server.dir / "keys/log.vkey").read_text())
        assert (follow["key"], follow["data"], entry["query"], entry["records"]) == ("f", fields, "follows.pair", 1)
        change("ben")


def files(app, server):
    content, source, saved = since_c2018bee.VIDEOS["p00"], server.folder / "clip.mp4", server.folder / "saved"
    source.write_bytes(content)
    assert app.upload(["posts", "ada", "1", "video"], "stream", str(source))["size"] == len(content)
    app.begin_download("download_file", ["social", "ada", "posts", "1", "video"], range=[10, None])
    app.save(str(saved))
    assert saved.read_bytes() == content[10:]
    browser = Media(server)
    assert browser.send(app.create_upload("posts", "ada", "2", "video", 5)["path"], 0, b"later").status == 204
    assert browser.browser.call("GET", app.file_link("social", "ada", "posts", "2", "video")["path"]).body == b"later"
    app.begin_download("export_archive", ["ada"])
    app.save(str(saved))
    with zipfile.ZipFile(saved) as archive:
        assert {content, b"later"} <= {archive.read(name) for name in archive.namelist()}
    app.called.update(("upload_file", "download_file", "export_archive"))
    app.called.difference_update(("upload", "begin_download", "save"))  # These are the driver's names.


def batching_writer(app):
    put = {"op": "put", "collection": "contact", "fields": {"orders": 1}}
    written = app.write_many([["dan", put], ["dan", {"op": "remove", "collection": "posts", "key": "none"}], ["dan", None]])
    assert written["outcomes"] == [["dan", "created"], ["dan", "vault.record.unknown"], ["dan", "erased"]]
    assert (written["failure"], written["unconfirmed"]) == (None, 0)
    app.called.add("writer")
    app.called.remove("write_many")  # This is the driver's name.


def tickets_and_aggregates(operator, server):
    assert "views" in operator.aggregate("weekly-report")["data"]["noise"]
    ticket = operator.ask_ticket("desk", "a lost login", lasts="1h")
    run("ticket", "approve", ticket, "--key", server.folder / "oracle.key", "--server", server.evidence_url)
    assert operator.wait_for_ticket(ticket)["state"] == "open"
    assert operator.get("desk", "ada", ticket=ticket)["data"] == {"contact": {"orders": 4}}
    operator.end_ticket(ticket)
    assert [(each["ticket"], each["state"]) for each in operator.tickets()] == [(ticket, "ended")]


def rights_and_changes(app, operator):
    """Returns the result of the erasure."""
    (begin,) = app.changes("contact", 1)
    pseudonym = operator.get("billing", "ada")["pseudonym"]
    assert ADA["email"] in app.export("ada")["body"] and "/#/" in app.link("ada")["url"]
    app.choose("ada", "marketing", "objected")
    assert app.choices("ada") == {"marketing": "objected"} and refusal(app.get, "offers", "ada") == ("Refused", "subject.objected")
    app.withdraw_choice("ada", "marketing")
    app.restrict("ada")
    assert refusal(app.get, "offers", "ada") == ("Refused", "subject.restricted")
    app.unrestrict("ada")
    assert app.get("offers", "ada")["data"] == {"contact": {"email": ADA["email"]}}
    erasure = app.erase("ada")
    done = erasure["done"]
    assert refusal(app.get, "card", "ada") == ("NotFound", "vault.subject.unknown")
    assert [(each["notice"], each["pseudonym"]) for each in operator.notices()] == [(done, pseudonym)] and operator.acknowledge(done) == 1
    kinds, cursor = [], begin["cursor"]
    while "erased" not in kinds:
        (more,) = app.changes("contact", 1, cursor=cursor)
        assert not more["missed"]
        kinds, cursor = kinds + [change["kind"] for change in more["changes"]], more["cursor"]
    assert [kind for kind in kinds if kind in ("restricted", "unrestricted", "erased")] == ["restricted", "unrestricted", "erased"]
    return erasure


@pytest.mark.parametrize("language", ["typescript", "python"])
def test_every_call(installed, server, language, request):
    called = set()

    def caller(party):
        driver = start_driver(language, installed)
        request.addfinalizer(driver.close)
        driver.open(folder=str(server.dir), party=party)
        return Caller(driver, called)

    app, operator = caller("app-us"), caller("bytedance")
    deposit_and_read(app, server)
    many_records(app)
    if is_since_c2018bee(installed):
        references_and_indexes(app, server)
        files(app, server)
    tickets_and_aggregates(operator, server)
    erasure = rights_and_changes(app, operator)
    if "/v1/erasures/" in (installed / "python/holdfast/client.py").read_text():
        receipt = server.client("app-us").call("GET", f"/v1/erasures/{erasure['token']}").json()
        assert "bytedance" in [each["party"] for each in receipt["recipients"]]
    if (installed / "python/holdfast/writer.py").exists():
        batching_writer(app)
        assert app.log_key().strip() == (server.dir / "keys/log.vkey").read_text().strip()
    methods = re.findall(r"^    def ([a-z]\w*)", (installed / "python/holdfast/client.py").read_text(), re.M)
    assert set(methods) - LOCAL == called - {"check_receipt"}, "both languages have the same calls"


@pytest.mark.parametrize("language", ["typescript", "python"])
def test_keep_alives_and_new_kinds_of_change(installed, language, tmp_path, request):
    mock, driver = Scripted(Holdfast(tmp_path).dir), start_driver(language, installed)
    request.addfinalizer(mock.close)
    request.addfinalizer(driver.close)
    changes = [{"subject": "ada", "kind": "of-a-newer-server"}]
    mock.answers = [(200, {}, {"missed": False, "next": "c2"}), (200, {}, {"missed": False, "next": "c3", "data": changes})]
    driver.open(folder=str(tmp_path / "hf"), party="app-us", server=mock.url)
    assert driver.changes("contact", 1, cursor="c1") == [{"missed": False, "changes": changes, "cursor": "c3"}]
    assert [path.partition("?")[2] for _, _, path, *_ in mock.seen] == ["cursor=c1", "cursor=c2"]


@pytest.mark.parametrize("language", ["typescript", "python"])
def test_a_new_trustee_needs_only_a_new_address_and_key(installed, language, tmp_path, request):
    driver = start_driver(language, installed)
    request.addfinalizer(driver.close)
    with Incumbent(tmp_path) as old:
        driver.open(folder=str(old.start().dir), party="app-us", retry_for=0)
        version = driver.put("profile", "ada", {"language": "en"})["version"]
        given = driver.get("account", "ada")
        receipt, new = driver.receipt(given), old.successor()
        new.sign()
        new.take_over()
        assert refusal(driver.get, "account", "ada") == ("Unavailable", "handover.moved")
        driver.open(folder=str(new.start().dir), party="app-us")
        assert driver.get("account", "ada")["data"] == given["data"]
        assert driver.check_receipt(receipt, old.log_key) == driver.check_receipt(driver.receipt(given), new.log_key)
        assert driver.patch("profile", "ada", {"language": "fr"}, if_version=version)["outcome"] == "replaced"
