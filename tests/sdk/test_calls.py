"""What the clients do, in both languages alike, against a running server."""
import pytest

from conftest import Problem, harness

ADA = {"name": "Ada Example", "email": "ada@example.org", "zip": "94105", "birthdate": "1990-04-01", "language": "en"}


def test_a_record_goes_in_and_comes_out(hf):
    subject = f"zoë/{hf.language}?"
    first = hf.put("profile", subject, ADA)
    assert first["outcome"] == "created" and isinstance(first["version"], int)
    one = hf.get("account", subject)
    assert one["data"] == {"profile": ADA} and isinstance(one["version"], str), "it does not show all fields"
    changed = hf.put("profile", subject, {**ADA, "zip": "10001"}, if_version=one["version"])
    assert changed["outcome"] == "replaced" and changed["version"] != first["version"]
    hf.append("views", subject, "17", {"video": "v81"})
    assert hf.get("history", subject)["data"] == {"views": [{"video": "v81"}]}
    assert hf.records("history", subject, "views", newest=0) == []
    (page,) = hf.records("history", subject, "views", newest=None, after=None, ticket=None)
    assert len(page["data"]["records"]) == 1, "null is no bound"


@pytest.mark.parametrize("kind, code, call", [
    ("Refused", "flow.unknown", lambda hf, me: hf.get("marketing", me)),
    ("NotFound", "vault.subject.unknown", lambda hf, me: hf.get("account", "nobody")),
    ("Conflict", "vault.record.version", lambda hf, me: hf.put("profile", me, ADA, if_new=True)),
    ("Conflict", "vault.record.version", lambda hf, me: hf.put("profile", me, ADA, if_version=99)),
    ("Conflict", "vault.record.version", lambda hf, me: hf.put("profile", me, ADA, if_version=99, if_exists=True)),
    ("Invalid", "client.ticket", lambda hf, me: hf.wait_for_ticket("7")),
    ("NotFound", "ticket.unknown", lambda hf, me: hf.end_ticket(0)),
    ("Refused", "ticket.unknown", lambda hf, me: hf.wait_for_ticket(0)),
    ("Invalid", "disclosure.value.date", lambda hf, me: hf.put("profile", me, {"birthdate": "1990-02-30"})),
    ("Invalid", "client.path", lambda hf, me: hf.get("account", "")),
])
def test_errors_have_classes_and_say_what_is_wrong(hf, kind, code, call):
    me = f"errors-{hf.language}"
    hf.put("profile", me, ADA)
    with pytest.raises(Problem) as caught:
        call(hf, me)
    error = caught.value
    assert (error.kind, error.code) == (kind, code) and error.detail
    if error.status:
        assert len(error.traceparent) == 55
    if code == "disclosure.value.date":
        assert error.where == "birthdate"


def test_all_that_is_wrong_with_a_record_is_told_at_once(hf):
    with pytest.raises(Problem, match="disclosure.value.date") as caught:
        hf.put("profile", f"faults-{hf.language}", {"birthdate": "1990-02-30", "zip": 94105, "shoe": 43})
    assert caught.value.where == "birthdate" and "zip: expected a text" in caught.value.detail and "shoe: " in caught.value.detail


def test_a_link_for_a_person_to_see_their_own_data(hf):
    me = f"linked-{hf.language}"
    hf.put("profile", me, ADA)
    link = hf.link(me)
    assert "/#/" in link["url"] and link["until"].endswith("Z")
    with pytest.raises(Problem, match="vault.subject.unknown"):
        hf.link("nobody")


def test_a_trace_goes_on(hf):
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    with pytest.raises(Problem) as caught:
        hf.get("marketing", "u-1", traceparent=f"00-{trace}-00f067aa0ba902b7-01")
    assert caught.value.traceparent.split("-")[1] == trace


def test_an_idempotency_key_of_ones_own(hf):
    subject = f"own-key-{hf.language}"
    first = hf.put("profile", subject, ADA, idempotency_key="order-1")
    assert hf.put("profile", subject, ADA, idempotency_key="order-1") == first
    with pytest.raises(Problem) as caught:
        hf.put("profile", subject, {}, idempotency_key="order-1")
    assert (caught.value.kind, caught.value.code) == ("Conflict", "idempotency.reused")


def test_many_in_and_many_out(hf):
    """From sources that make one row at a time; what is read is asked for in pieces."""
    count, begin = 2000, {"typescript": 0, "python": 10_000}[hf.language]
    summary = hf.import_rows("views", {"numbered": {"from": begin, "count": count, "row": True}, "again": True})
    assert (summary["rows"], summary["accepted"], summary["errors"]) == (count, count, [])
    answer = hf.batch("history", {"numbered": {"from": begin, "count": count + 1}})
    *lines, last = answer["lines"]
    assert [line["subject"] for line in lines] == [f"n-{begin + number}" for number in range(count)]
    assert all(line["data"]["views"][0]["video"] == "v" * 200 for line in lines)
    assert (last["error"]["class"], last["error"]["code"]) == ("NotFound", "vault.subject.unknown")
    assert answer["ahead"] <= 256
    few = hf.batch("history", {"numbered": {"from": begin, "count": count}}, take=3)
    assert len(few["lines"]) == 3 and few["made"] <= 256


def test_a_bad_row_is_told_and_the_others_are_taken(hf):
    me = f"rows-{hf.language}"
    rows = [{"subject": me, **ADA}, {"subject": f"{me}-2", "birthdate": "soon"}]
    summary = hf.import_rows("profile", rows)
    assert (summary["accepted"], summary["rejected"]) == (1, 1)
    (error,) = summary["errors"]
    assert (error["line"], error["field"]) == (2, "birthdate")
    hf.import_rows("profile", [{"subject": me, "zip": None, "language": "fr"}], merge=True)
    assert hf.get("account", me)["data"]["profile"] == {**{name: ADA[name] for name in ADA if name != "zip"}, "language": "fr"}


def test_some_fields_of_a_record(hf):
    me = f"fields-{hf.language}"
    hf.put("profile", me, ADA)
    version = hf.get("account", me)["version"]
    assert hf.patch("profile", me, {"zip": None, "language": "fr"}, if_version=version)["outcome"] == "replaced"
    assert hf.get("account", me)["data"]["profile"] == {**{name: ADA[name] for name in ADA if name != "zip"}, "language": "fr"}
    with pytest.raises(Problem, match="vault.record.version"):
        hf.patch("profile", me, {"language": "en"}, if_version=version)


def test_many_records_page_by_page(hf):
    me = f"pages/{hf.language}"
    for number in range(5):
        hf.append("views", me, str(number), {"video": f"v{number}"})
    assert hf.correct("views", me, "3", {"video": "v33"})["outcome"] == "replaced"
    assert hf.remove("views", me, "2")["outcome"] == "removed"
    newest = hf.records("history", me, "views", newest=3, page_size=2)
    assert [[one["key"] for one in page["data"]["records"]] for page in newest] == [["4", "3"], ["1"]]
    pages = hf.records("history", me, "views", page_size=2, after="0")
    assert [[one["key"] for one in page["data"]["records"]] for page in pages] == [["4", "3"], ["1"]]
    assert pages[0]["data"]["records"][1]["fields"]["video"] == "v33" and pages[0]["receipt"] < pages[1]["receipt"]
    assert me in [subject for page in hf.subjects("views") for subject in page["data"]["subjects"]]


def test_changes_are_followed(hf):
    me = f"followed-{hf.language}"
    begin = hf.changes("profile", 1)
    assert begin[0]["missed"] and begin[0]["changes"] == []
    hf.put("profile", me, ADA)
    hf.restrict(me)
    hf.erase(me)
    seen, cursor = [], begin[0]["cursor"]
    while len(seen) < 3:
        [more] = hf.changes("profile", 1, cursor=cursor)
        assert not more["missed"]
        seen, cursor = seen + [one["kind"] for one in more["changes"] if one["subject"] == me], more["cursor"]
    assert seen == ["changed", "restricted", "erased"]
    if hf.language == "typescript":  # The signal ends it, and is no error.
        assert hf.changes("profile", 99, cursor=cursor, end_after=0.2) == []


def test_a_subjects_rights(hf):
    subject = f"rights-{hf.language}"
    hf.put("profile", subject, ADA)
    assert "ada@example.org" in hf.export(subject)["body"]
    hf.restrict(subject)
    with pytest.raises(Problem, match="subject.restricted"):
        hf.get("account", subject)
    hf.unrestrict(subject)
    assert hf.get("account", subject)["data"]["profile"]["name"] == "Ada Example"
    erased = hf.erase(subject)
    assert erased["done"] > erased["asked"] > 0 and erased["token"].startswith("e")
    with pytest.raises(Problem, match="vault.subject.unknown"):
        hf.erase(subject)


def test_a_subjects_choices(hf):
    subject = f"choices-{hf.language}"
    hf.put("profile", subject, ADA)
    assert hf.choices(subject) == {}
    objected = hf.choose(subject, "essential", "objected")
    hf.choose(subject, "marketing.communications", "consented")
    assert hf.choices(subject) == {"essential": "objected", "marketing.communications": "consented"}
    with pytest.raises(Problem, match="subject.objected") as caught:
        hf.get("account", subject)
    assert caught.value.kind == "Refused"
    assert hf.withdraw_choice(subject, "essential") != objected
    assert hf.get("account", subject)["data"]["profile"]["name"] == "Ada Example"
    with pytest.raises(Problem, match="choice.use.unknown") as caught:
        hf.choose(subject, "spying", "consented")
    assert caught.value.kind == "Invalid"


def test_sums_over_all(start, tmp_path):
    one = harness.Holdfast(tmp_path)
    one.start(adopt=False)
    try:
        one.adopt(edit=lambda text: text.replace("prohibitions:", """  sums:
    to: bytedance
    use: functional.service.improve
    aggregate: {from: views, by: [video], measure: {views: count},
                privacy: {epsilon: 1, delta: 1e-9, per: week, contributions: 20}}
prohibitions:"""))
        hf = start(HOLDFAST_DIR=str(one.dir), HOLDFAST_PARTY="bytedance")
        hf.open()
        first = hf.aggregate("sums")
        assert first["data"]["groups"] == [] and first["data"]["noise"]["views"] > 0 and first["data"]["hidden_below"] > 0
        assert hf.aggregate("sums")["body"] == first["body"]
        assert first["renewsAt" if hf.language == "typescript" else "renews_at"].endswith("Z")
    finally:
        one.stop()


def test_a_ticket_is_asked_for_waited_for_used_and_ended(start, tmp_path):
    one = harness.Holdfast(tmp_path)
    one.start(adopt=False)

    def answer(*words):
        harness.run("ticket", *words, "--key", one.folder / "oracle.key", "--server", one.evidence_url)

    try:
        desk = ("  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}},\n"
                "         by: request, approved-by: trustee, for-at-most: 4h, subjects-at-most: 20}\n")
        one.adopt(edit=lambda text: text.replace("prohibitions:", desk + "prohibitions:"))
        for subject in ("ana", "ben"):
            one.deposit(one.client("app-us"), subject)
        hf = start()
        hf.open(folder=str(one.dir), party="bytedance")
        ticket = hf.ask_ticket("desk", "a login that is lost", lasts="90m", subjects=2)
        with pytest.raises(Problem, match="ticket.waits.*oracle|oracle.*ticket.waits"):
            hf.wait_for_ticket(ticket, wait=0.01)
        hf.begin("wait_for_ticket", ticket)
        answer("approve", ticket, "--subjects", "1")
        opened = hf.end()
        assert (opened["state"], opened["subjects"], opened["for" if hf.language == "typescript" else "lasts"]) == ("open", 1, "90m")
        given = hf.get("desk", "ana", ticket=ticket)
        assert hf.check_receipt(hf.receipt(given), (one.dir / "keys/log.vkey").read_text())["ticket"] == ticket
        ana, ben = hf.batch("desk", ["ana", "ben"], ticket=ticket)["lines"]
        assert ana["data"] == given["data"] and ben["error"]["code"] == "ticket.spent"
        hf.end_ticket(ticket)
        hf.end_ticket(ticket)  # as a retry does whose first answer was lost
        with pytest.raises(Problem, match="ticket.ended"):
            hf.wait_for_ticket(ticket)
        second = hf.ask_ticket("desk", "curiosity")
        answer("refuse", second, "--reason", "nobody called")
        with pytest.raises(Problem, match="nobody called") as caught:
            hf.wait_for_ticket(second)
        assert (caught.value.kind, caught.value.code) == ("Refused", "ticket.refused")
        assert [(each["ticket"], each["state"], each["counted"]) for each in hf.tickets()] == [(ticket, "ended", 1), (second, "refused", 0)]
    finally:
        one.stop()


def test_somebody_is_found_and_their_erasure_is_told(start, tmp_path):
    one = harness.Holdfast(tmp_path)
    one.start(adopt=False)
    try:
        login = "  login: {to: app-us, use: essential.service, gives: {profile: {language: clear}}, finds: profile.email, erase-within: 14d}\n"
        one.adopt(edit=lambda text: text.replace("  views:\n    from:", "    find-by: {email: email}\n  views:\n    from:", 1)
                  .replace("prohibitions:", login + "prohibitions:"))
        hf = start()
        hf.open(folder=str(one.dir), party="app-us")
        hf.put("profile", "u-1", ADA)
        found = hf.find("login", {"profile.email": " Ada@Example.org"})
        assert (found["subject"], found["data"]) == ("u-1", {"profile": {"language": "en"}})
        entry = hf.check_receipt(hf.receipt(found), (one.dir / "keys/log.vkey").read_text())
        assert (entry["kind"], entry["flow"]) == ("released", "login")
        with pytest.raises(Problem, match="vault.find.none"):
            hf.find("login", {"profile.email": "nobody@example.org"})
        (line,) = hf.batch("login", ["u-1"])["lines"]
        assert line["body"] == found["body"] and hf.notices() == []
        assert found["pseudonym"] == line["pseudonym"] == hf.get("login", "u-1")["pseudonym"] == entry["subject"]
        done = hf.erase("u-1")["done"]
        assert [(each["notice"], each["pseudonym"]) for each in hf.notices()] == [(done, found["pseudonym"])]
        assert hf.check_notice(hf.notices()[0], (one.dir / "keys/log.vkey").read_text())["subject"] == found["pseudonym"]
        assert hf.receipt(found, private=True).get("private") is None, "the agreement names no auditors"
        assert (hf.acknowledge(done), hf.acknowledge(done), hf.notices()) == (1, 0, [])
        with pytest.raises(Problem, match="subject.erased"):
            hf.put("profile", "u-1", ADA)
        hf.put("profile", "u-1", ADA, recreate=True)
    finally:
        one.stop()
