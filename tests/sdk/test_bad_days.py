"""Servers that are gone, busy or odd; certificates that are renewed or wrong."""
import contextlib
import json
import os
import shutil
import threading
import time
import urllib.parse

import pytest
from drivers import start_driver
from mocks import Scripted, Way

from conftest import Problem, harness

ADA = {"name": "Ada Example", "email": "ada@example.org", "language": "en"}
DEPOSITED = (201, {"Content-Type": "application/json"}, {"outcome": "created", "version": 1, "receipt": 7})
RELEASED = (200, {"Holdfast-Receipt": "7", "Holdfast-Salt": "00" * 16, "ETag": '"3"'}, {"profile": ADA})


def problem(status, code, **headers):
    return (status, {"Content-Type": "application/problem+json", **{name.replace("_", "-"): str(value) for name, value in headers.items()}},
            {"status": status, "code": code, "detail": "as the test says"})


@pytest.fixture
def mock(server):
    one = Scripted(server.dir)
    yield one
    one.close()


@pytest.fixture
def client(start, server, mock):
    driver = start()
    driver.open(folder=str(server.dir), party="app-us", server=mock.url)
    return driver


def keys(mock):
    return [next(value for name, value in headers.items() if name.lower() == "idempotency-key") for _, _, _, headers, _ in mock.seen]


@pytest.mark.parametrize("timeout", [0.01, 10 ** 7])
def test_a_quiet_time_ends_no_following_of_changes(start, server, mock, timeout):
    """The second is more than a timer of Node's can count."""
    client = start()
    client.open(folder=str(server.dir), party="app-us", server=mock.url, timeout=timeout, retry_for=0)
    mock.answers = [("late", {}, {"missed": True, "next": "c1"})]
    assert client.changes("profile", 1, cursor=None)[0]["cursor"] == "c1"
    assert mock.seen[0][2] == "/v1/collections/profile/changes"


def test_a_keep_alive_moves_the_cursor_and_new_kinds_pass(client, mock):
    changes = [{"subject": "u-1", "kind": "changed"}, {"subject": "u-2", "kind": "of-a-newer-server"}]
    answers = [(200, {}, {"missed": False, "next": "c2"}), (200, {}, {"missed": False, "next": "c3", "data": changes})]
    mock.answers = answers * 2
    assert client.changes("profile", 1, cursor="c1") == [{"missed": False, "changes": changes, "cursor": "c3"}]
    assert [path.partition("?")[2] for _, _, path, *_ in mock.seen] == ["cursor=c1", "cursor=c2"]
    assert [(one["cursor"], one["changes"]) for one in client.changes("profile", 2, cursor="c1", keep_alives=True)] == [("c2", []), ("c3", changes)]


def test_a_large_version_goes_back_as_it_came(client, mock):
    for etag in (f'"{2 ** 53 - 1}"', f'"{2 ** 53 + 1}"'):
        mock.answers = [(200, {**RELEASED[1], "ETag": etag}, RELEASED[2]), DEPOSITED]
        client.put("profile", "u-1", ADA, if_version=client.get("account", "u-1")["version"])
        assert etag in mock.seen[-1][3].values()


def test_an_option_that_a_call_does_not_take_is_not_passed_over(client, mock):
    for call in (lambda: client.put("profile", "u-1", ADA, if_match=3), lambda: client.import_rows("profile", [], if_new=True),
                 lambda: client.records("history", "u-1", "views", limit=3)):
        with pytest.raises(Problem, match="there is no option|unexpected keyword"):
            call()
    assert mock.seen == []


def test_what_one_language_alone_has(client, mock):
    if client.language == "typescript":
        with pytest.raises(Problem, match="this is undefined"):
            client.find("login", {"profile.email": "ada@example.org", "profile.phone": {"odd": "undefined"}})
        return
    with pytest.raises(Problem, match="b64encode"):
        client.put("profile", "u-1", {"name": {"odd": "bytes"}})
    mock.answers = [DEPOSITED]
    client.put("profile", "u-1", ADA, idempotency_key={"odd": "uuid"})
    assert keys(mock) == ["00000000-0000-0000-0000-000000000007"]


def test_a_lost_answer_asks_for_no_second_ticket(client, mock):
    mock.answers = [("drop",), (201, {"Content-Type": "application/json"}, {"ticket": 8})]
    with pytest.raises(Problem) as caught:
        client.ask_ticket("support", "a login that is lost")
    assert caught.value.kind == "Unavailable" and len(mock.seen) == 1


def test_a_deposit_is_sent_again_with_its_key(client, mock):
    mock.answers = [("drop",), (502, {"Content-Type": "text/html"}, b"<h1>Bad Gateway</h1>"), problem(409, "agreement.version.stale"), DEPOSITED]
    assert client.put("profile", "u-1", ADA)["receipt"] == 7
    assert len(mock.seen) == 4 and len(set(keys(mock))) == 1
    assert len({body for *_, body in mock.seen}) == 1
    mock.answers = [DEPOSITED]
    client.put("profile", "u-1", ADA)
    assert len(set(keys(mock))) == 2


def test_it_waits_as_long_as_it_is_asked_to(client, mock):
    mock.answers = [problem(503, "storage.full", Retry_After=1), problem(429, "limit.exceeded", Retry_After=1), RELEASED]
    assert client.get("account", "u-1")["version"] == 3
    times = [at for at, *_ in mock.seen]
    assert all(later - earlier >= 1 for earlier, later in zip(times, times[1:]))


@pytest.mark.parametrize("answer, kind, retry_after", [
    (problem(429, "limit.exceeded", Retry_After=86400), "LimitSpent", 86400),
    (problem(503, "evidence.failed"), "Unavailable", None),
    (problem(500, "internal"), "Failed", None),
    ((404, {"Content-Type": "text/html"}, b"<h1>Not Found</h1>"), "Misconfigured", None),
])
def test_it_does_not_wait_for_nothing(client, mock, answer, kind, retry_after):
    mock.answers = [answer]
    with pytest.raises(Problem) as caught:
        client.get("account", "u-1")
    assert (caught.value.kind, getattr(caught.value, "retry_after", None)) == (kind, retry_after)
    assert len(mock.seen) == 1


def test_no_answer_in_time(client, mock):
    mock.answers = [RELEASED, ("hang",), RELEASED]
    client.get("account", "u-1")  # the handshake lies outside the time
    begun = time.monotonic()
    with pytest.raises(Problem, match="client.timeout") as caught:
        client.get("account", "u-1", timeout=0.5, retry_for=0)
    assert caught.value.kind == "Unavailable" and time.monotonic() - begun >= 0.5
    assert client.get("account", "u-1")["receipt"] == 7


def test_connections_are_kept(client, mock):
    mock.answers = [RELEASED] * 20
    for _ in range(20):
        client.get("account", "u-1")
    assert mock.connections == 1


def test_a_forked_child_has_its_own_lock_and_connections(client, mock):
    if client.language == "python":
        mock.answers = [RELEASED] * 3
        client.get("account", "u-1")
        assert client.get_in_child("account", "u-1") == 0
        client.get("account", "u-1")
        assert mock.connections == 2


@pytest.mark.parametrize("kind", ["path", "bytes"])
def test_certificates_as_the_language_names_and_reads_files(start, server, mock, kind):
    files = {"cert": "clients/app-us.crt", "key": "clients/app-us.key", "ca": "tls/ca.crt"}
    hf = start()
    mock.answers = [RELEASED] * 2
    for given in ({option: {"file": str(server.dir / name), "as": kind} for option, name in files.items()},
                  {"folder": {"file": str(server.dir), "as": "path"}, "party": "app-us"}):
        hf.open(server=mock.url, **given)
        assert hf.get("account", "u-1")["receipt"] == 7
    with pytest.raises(Problem, match="`cert` must be a path"):
        hf.open(server=mock.url, cert=7, key=7)


def test_a_batch_that_breaks_off_goes_on(client, mock):
    def line(subject):
        return json.dumps({"subject": subject, "receipt": 1, "salt": "00", "data": {"of": subject}}, separators=(",", ":")).encode() + b"\n"

    mock.answers = [("cut", {}, line("a") + line("b") + line("c")[:20]), (200, {}, line("c"))]
    lines = client.batch("account", ["a", "b", "c"])["lines"]
    assert [one["data"] for one in lines] == [{"of": "a"}, {"of": "b"}, {"of": "c"}]
    assert [one["body"] for one in lines] == ['{"of":"%s"}' % subject for subject in "abc"]
    assert mock.seen[1][-1] == b'"c"\n'


def test_an_erasure_whose_answer_was_lost(client, mock):
    gone = problem(404, "vault.subject.unknown")
    mock.answers = [("drop",), gone]
    assert {"kept": [], "token": None, **client.erase("u-1")} == {"asked": 0, "done": 0, "kept": [], "token": None}
    mock.answers = [gone]
    with pytest.raises(Problem, match="vault.subject.unknown"):
        client.erase("u-1")


def test_an_import_that_breaks_off_is_sent_again_whole_if_it_can_be(client, mock):
    summary = (200, {}, {"rows": 3, "accepted": 3, "something": "new"})
    rows = {"numbered": {"count": 3, "row": True}}
    mock.answers = [("drop",), summary]
    assert client.import_rows("views", {**rows, "again": True})["accepted"] == 3
    assert [body.count(b"\n") for *_, body in mock.seen] == [3, 3] and len(set(keys(mock))) == 1
    mock.answers = [("drop",)]
    with pytest.raises(Problem) as caught:
        client.import_rows("views", rows)
    assert caught.value.kind == "Unavailable"


def test_rows_are_sent_as_they_come(client, mock, tmp_path):
    mock.answers = [(200, {}, {"rows": 2, "accepted": 2})]
    go = tmp_path / "go"
    client.begin("import_rows", "views", {"slow": [{"subject": "u-1"}, {"subject": "u-2"}], "until": str(go)})
    end = time.monotonic() + harness.HANG_SECONDS
    while b"u-1" not in mock.coming and time.monotonic() < end:
        time.sleep(0.01)
    go.touch()
    assert client.end()["accepted"] == 2 and mock.seen[0][-1].count(b"subject") == 2


def test_a_source_may_pause(installed, tmp_path):
    """For longer than the server waits for a connection of which nothing comes. Rows keep their numbers. Both clients share the pause."""
    one, go = harness.Holdfast(tmp_path), tmp_path / "go"
    with open(one.dir / "holdfast.yaml", "a") as config:
        config.write("\nbounds: {idle-seconds: 7}\n")
    one.start()
    with contextlib.ExitStack() as stack:
        stack.callback(one.stop)
        clients = [stack.enter_context(contextlib.closing(start_driver(language, installed))) for language in ("typescript", "python")]
        stack.callback(go.touch)  # A driver that still waits could not end.
        for hf in clients:
            hf.open(folder=str(one.dir), party="app-us")
            rows = [{"subject": hf.language, **ADA}, {"subject": "u-2", "birthdate": "soon"}]
            hf.begin("import_rows", "profile", {"slow": rows, "until": str(go)})
        time.sleep(9)
        go.touch()
        for hf in clients:
            summary = hf.end()
            assert (summary["accepted"], [error["line"] for error in summary["errors"]]) == (1, [2]), hf.language


def test_an_import_that_was_aborted_reads_no_further(hf):
    if hf.language == "typescript":
        assert hf.aborted_import("views") <= 11


def test_a_record_that_is_too_large(hf):
    """The server says so while it still comes."""
    with pytest.raises(Problem, match="request.body.large") as caught:
        hf.put("profile", "u-1", {"name": "x" * 10_000_000})
    assert (caught.value.kind, caught.value.status) == ("Invalid", 413)


@pytest.mark.parametrize("answer", [
    (200, {"Content-Type": "text/html; charset=utf-8"}, b"<h1>Sign in</h1>"),
    (302, {"Location": "https://login.example/"}, b""),
    (200, {}, b"OK"),
    (200, {"Content-Type": "application/json"}, {"status": "up"}),
])
def test_a_proxy_that_answers_itself(client, mock, answer):
    calls = [lambda: client.get("account", "u-1"), lambda: client.put("profile", "u-1", ADA), lambda: client.import_rows("profile", []),
             lambda: client.find("account", {"profile.email": "ada@example.org"}), lambda: client.link("u-1"), lambda: client.receipt(1)]
    for call in calls[:1] if answer[2] == {"status": "up"} else calls[:5] if answer[2] == b"OK" else calls:
        mock.answers = [answer] * 2
        with pytest.raises(Problem, match="`server` is the address of Holdfast") as caught:
            call()
        assert (caught.value.kind, caught.value.code) == ("Misconfigured", "client.answer")


def test_a_limit_that_is_spent_amid_a_batch_says_until_when(client, mock):
    error = {"status": 429, "code": "limit.exceeded", "detail": "as the test says", "retry_after": 60}
    mock.answers = [(200, {}, json.dumps({"subject": "a", "error": error}).encode() + b"\n")]
    [line] = client.batch("account", ["a"])["lines"]
    assert (line["error"]["class"], line["error"]["retry_after"]) == ("LimitSpent", 60)


def test_an_import_that_is_refused_tells_why(hf):
    """Long before the server has all rows."""
    with pytest.raises(Problem) as caught:
        hf.import_rows("nothing", {"numbered": {"count": 100_000, "row": True}})
    assert caught.value.kind == "Refused", caught.value


def test_a_server_goes_and_comes_back(start, tmp_path):
    """While deposits go on: each is there once, and none is lost."""
    one, way = harness.Holdfast(tmp_path), Way()
    one.start()
    try:
        way.lead_to(urllib.parse.urlsplit(one.url).port)
        hf = start()
        hf.open(folder=str(one.dir), party="app-us", server=way.url, retry_for=harness.HANG_SECONDS)
        hf.put("profile", "first", ADA)
        way.close()
        one.kill()
        # A connection that was kept may not have heard yet that its server is gone.
        with pytest.raises(Problem, match="client.(refused|connection)"):
            hf.get("account", "first", retry_for=0)

        def come_back():
            one.start(adopt=False)
            way.lead_to(urllib.parse.urlsplit(one.url).port)

        back = threading.Thread(target=come_back)
        back.start()
        assert hf.put("profile", "second", ADA)["outcome"] == "created"
        back.join()
        assert hf.get("account", "first")["data"] == hf.get("account", "second")["data"] == {"profile": ADA}
    finally:
        way.close()
        one.stop()


def test_the_server_of_a_folder_is_waited_for(start, tmp_path):
    """It takes another port each time."""
    one = harness.Holdfast(tmp_path)
    one.start()
    one.stop()
    hf = start()
    hf.open(folder=str(one.dir), party="app-us", retry_for=harness.HANG_SECONDS)
    with pytest.raises(Problem, match="client.refused"):
        hf.get("account", "u-1", retry_for=0)
    try:
        for rows in ({"slow": [{"subject": "u-1", **ADA}], "until": str(tmp_path)}, [{"subject": "u-2", **ADA}]):
            hf.begin("import_rows", "profile", rows)
            one.start()
            assert hf.end()["created"] == 1
            one.kill()
    finally:
        one.stop()


def test_a_folder_says_where_its_server_will_be(start, server, tmp_path):
    shutil.copytree(server.dir / "clients", tmp_path / "clients")
    way = Way()
    (tmp_path / "holdfast.yaml").write_text(f'origin: o\nlisten: "{way.url[8:]}"  # as init writes it\nevidence-listen: "127.0.0.1:1"\n')
    hf = start()
    hf.open(folder=str(tmp_path), party="app-us", ca=str(server.dir / "tls/ca.crt"))
    with pytest.raises(Problem, match="client.refused") as caught:
        hf.get("account", "u-1", retry_for=0)
    assert way.url in caught.value.detail


def test_a_renewed_certificate_is_taken_up(start, server, tmp_path):
    def issue(party):
        for kind in ("crt", "key"):
            shutil.copy(server.dir / f"clients/{party}.{kind}", tmp_path / f"new.{kind}")
            (tmp_path / f"new.{kind}").replace(tmp_path / f"me.{kind}")

    issue("bytedance")
    shutil.copy(server.dir / "tls/ca.crt", tmp_path)
    hf = start()
    hf.open(folder=str(tmp_path), server=server.url)
    with pytest.raises(Problem) as caught:
        hf.put("profile", f"renewed-{hf.language}", ADA)
    assert caught.value.kind == "Refused"
    issue("app-us")
    end = time.monotonic() + harness.HANG_SECONDS
    while True:
        try:
            assert hf.put("profile", f"renewed-{hf.language}", ADA)["outcome"] == "created"
            break
        except Problem as error:
            assert error.kind == "Refused" and time.monotonic() < end


@pytest.mark.parametrize("code, given", [
    ("certificate", {}),
    ("folder", {"folder": "nowhere"}),
    ("party", {"folder": "@"}),
    ("party", {"folder": "@", "party": "nobody"}),
    ("pair", {"cert": "@/clients/app-us.crt"}),
    ("pair", {"cert": "@/clients/app-us.crt", "key": "@/clients/oracle.key", "server": "https://holdfast.example"}),
    ("file", {"cert": "@/clients/app-us.crt", "key": "@/clients/none.key", "server": "https://holdfast.example"}),
    ("file", {"cert": "@/clients/app-us.crt", "key": "@/ready.json", "server": "https://holdfast.example"}),
    ("server", {"cert": "@/clients/app-us.crt", "key": "@/clients/app-us.key"}),
    ("server", {"folder": "@", "party": "app-us", "server": "http://127.0.0.1:1"}),
    ("server", {"folder": "@", "party": "app-us", "server": "127.0.0.1:1"}),
])
def test_what_is_missing_is_said(start, server, code, given):
    with pytest.raises(Problem) as caught:
        start().open(**{name: value.replace("@", str(server.dir)) for name, value in given.items()})
    assert (caught.value.kind, caught.value.code) == ("Misconfigured", f"client.{code}")


def test_a_profile_names_the_party_and_the_server(start, server, tmp_path):
    profile = tmp_path / "holdfast"
    for source, copy in (("clients/app-us.crt", None), ("clients/app-us.key", "clients/app-us.tls.key"), ("clients/oracle.crt", None),
                         ("clients/oracle.key", None), ("tls/ca.crt", None)):
        (profile / source).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(server.dir / source, profile / (copy or source))
    (profile / "profile.json").write_text(f'\ufeff{{"name": "app-us", "server": "{server.url}"}}', encoding="utf-8")
    hf = start(XDG_CONFIG_HOME=str(tmp_path))
    hf.open()
    assert hf.put("profile", f"enrolled-{hf.language}", ADA)["outcome"] == "created"
    with pytest.raises(Problem, match="keys/log.vkey"):
        hf.log_key()
    for damaged in ("{", "[]", "null", '{"name": 7}'):
        (profile / "profile.json").write_text(damaged)
        with pytest.raises(Problem, match="profile is damaged"):
            hf.open(folder=str(profile))


def test_another_authority(start, server, tmp_path):
    """A server that `ca` does not know gets nothing, and a server that does not know us says so."""
    harness.run("init", tmp_path / "other", "--trustee", "oracle", "--listen", "127.0.0.1:0", "--evidence-listen", "127.0.0.1:0",
                "--trust-domain", harness.TRUST_DOMAIN, "--party", "app-us")
    hf = start()
    ours = {"cert": str(server.dir / "clients/app-us.crt"), "key": str(server.dir / "clients/app-us.key"), "server": server.url}
    hf.open(**ours, ca=str(tmp_path / "other/tls/ca.crt"))
    with pytest.raises(Problem) as caught:
        hf.get("account", "u-1")
    assert (caught.value.kind, caught.value.code) == ("Misconfigured", "client.authority")
    hf.open(cert=str(tmp_path / "other/clients/app-us.crt"), key=str(tmp_path / "other/clients/app-us.key"), server=server.url,
            ca=str(server.dir / "tls/ca.crt"))
    with pytest.raises(Problem) as caught:
        hf.get("account", "u-1")
    assert caught.value.kind == "Unauthenticated", caught.value


def test_a_writer_repeats_a_batch_with_its_key_and_stops_after_a_failure(client, mock):
    write = ["u-1", {"op": "put", "collection": "profile", "fields": ADA}]
    mock.answers = [("drop",), (200, {}, b'{"line":1,"outcome":"created","receipt":7}\n')]
    assert client.write_many([write])["outcomes"] == [["u-1", "created"]]
    assert len(mock.seen) == 2 and len(set(keys(mock))) == 1
    for answer, code in ((problem(403, "caller.party"), "caller.party"), ((200, {}, b""), "client.answer")):
        mock.answers, mock.seen[:] = [answer], []
        written = client.write_many([write] * 5000)
        assert (written["failure"], written["outcomes"], len(mock.seen)) == (code, [], 1) and written["unconfirmed"] > 0


def test_a_client_has_its_profile_follow_a_handover(start, server, mock, tmp_path):
    """A script stands in for the program, whose checks tests/e2e/custody/test_following.py covers."""
    profile = tmp_path / "profile"
    for name in "clients", "tls":
        shutil.copytree(server.dir / name, profile / name)
    (profile / "profile.json").write_text(json.dumps({"name": "app-us", "server": mock.url}))
    (tmp_path / "moved.json").write_text(json.dumps({"name": "app-us", "server": server.url}))
    (tmp_path / "holdfast").write_text(f'#!/bin/sh\n[ "$*" = "key renew --dir={profile}" ] && /bin/cp {tmp_path}/moved.json {profile}/profile.json\n')
    (tmp_path / "holdfast").chmod(0o755)
    client = start(PATH=f"{tmp_path}:{os.environ['PATH']}")
    client.open(folder=str(profile))
    mock.answers = [problem(503, "handover.moved")]
    assert client.put("profile", f"follower-{client.language}", ADA)["outcome"] == "created" and len(mock.seen) == 1
