"""Who deposits follows what becomes of people: as it happens, on record, and never a value."""
import base64
import hashlib
import json
import threading

from holdfast import HANG_SECONDS

JSON = {"Accept": "application/json"}


def ask(client, cursor=None, collection="profile"):
    answer = client.call("GET", f"/v1/collections/{collection}/changes" + (f"?cursor={cursor}" if cursor else ""), headers=JSON)
    assert answer.status == 200, answer.body
    return answer.json()


def events(client, cursor=None, collection="profile"):
    """The stream's events as they come: kind, id and data."""
    client.call("GET", "/healthz")  # which connects
    client.connection.request("GET", f"/v1/collections/{collection}/changes", headers={"Last-Event-ID": cursor} if cursor else {})
    answer = client.connection.getresponse()
    assert (answer.status, answer.getheader("Content-Type")) == (200, "text/event-stream")
    event = {}
    while line := answer.readline():
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if name:
            event[name] = value
        elif event.get("event"):
            yield event["event"], event["id"], json.loads(event["data"])
            event = {}


def told(one, client, cursor, collection="profile"):
    """Everything up to a change that the test brings about itself."""
    seen = []
    while "last" not in [subject for subject, _ in seen]:
        said = ask(client, cursor, collection)
        assert not said["missed"]
        seen += [(change["subject"], change["kind"]) for change in said.get("data", [])]
        cursor = said["next"]
    return seen[:-1], cursor


def test_what_becomes_of_people_is_told_and_on_record(shared):
    app = shared.client("app-us")
    cursor = ask(app)["next"]
    shared.deposit(app, "kim")
    shared.deposit(app, "kim")  # the same again is no change
    app.call("PATCH", "/v1/collections/profile/subjects/kim", '{"zip":"10001"}', {"Content-Type": "application/json"})
    rows = '{"subject":"lea","name":"Lea"}\n{"subject":"max","name":"Max"}\n'
    assert app.call("POST", "/v1/collections/profile/import", rows, {"Content-Type": "application/x-ndjson"}).json()["accepted"] == 2
    app.call("PUT", "/v1/subjects/lea/restriction")
    shared.deposit(app, "lea")  # of whom nothing is told meanwhile
    app.call("DELETE", "/v1/subjects/lea/restriction")
    assert app.call("DELETE", "/v1/subjects/max").status == 200
    app.call("POST", "/v1/collections/views/subjects/kim/records/1", '{"video":"v1"}', {"Content-Type": "application/json"})
    shared.deposit(app, "last")
    seen, _ = told(shared, app, cursor)
    assert sorted(seen[2:4]) == [("lea", "changed"), ("max", "changed")]
    assert seen[:2] + seen[4:] == [("kim", "changed"), ("kim", "changed"), ("lea", "restricted"), ("lea", "unrestricted"),
                                   ("max", "erased")]
    said = ask(app, cursor)
    entry = app.call("GET", f"/v1/entries/{said['receipt']}").json()
    text = json.dumps(said["data"], separators=(",", ":"))
    assert (entry["kind"], entry["collection"], entry["subjects"]) == ("subjects.listed", "profile", len(said["data"]))
    digest = hashlib.sha256(bytes.fromhex(said["salt"]) + text.encode()).digest()
    assert entry["digest"] == base64.urlsafe_b64encode(digest).rstrip(b"=").decode()
    assert shared.verify().returncode == 0


def test_a_stream_tells_at_once_and_goes_on_from_its_last_event(shared):
    app, other = shared.client("app-us"), shared.client("app-us")
    stream = events(other)
    kind, cursor, data = next(stream)
    assert (kind, data) == ("begin", {"missed": True})
    late = threading.Timer(0.3, shared.deposit, (app, "streamed"))  # while the stream waits
    late.start()
    kind, after, data = next(stream)
    assert kind == "changes" and {"subject": "streamed", "kind": "changed"} in data["data"]
    late.join(HANG_SECONDS)
    other.close()
    again = events(shared.client("app-us"), cursor)
    assert next(again)[2] == {"missed": False}
    assert {"subject": "streamed", "kind": "changed"} in next(again)[2]["data"]


def test_who_may_not_deposit_is_told_nothing(shared):
    for party in ("bytedance", "treasury"):
        refused = shared.client(party).call("GET", "/v1/collections/profile/changes")
        assert (refused.status, refused.code) == (403, "collection.party")
    app = shared.client("app-us")
    cursor = ask(app)["next"]
    assert app.call("GET", f"/v1/collections/views/changes?cursor={cursor}").code == "page.cursor", "it is of profile"
    assert app.call("GET", "/v1/collections/profile/changes?cursor=abc").code == "page.cursor"


def test_over_a_restart_the_list_is_to_be_read_anew(shared):
    app = shared.client("app-us")
    cursor = ask(app)["next"]
    stream = events(shared.client("app-us"))
    next(stream)
    shared.stop()
    assert list(stream) == [], "a server that stops ends its streams"
    shared.start()
    said = ask(shared.client("app-us"), cursor)
    assert said["missed"] and "data" not in said


def test_choices_removals_and_narrower_agreements_reach_followers(scenario):
    app = scenario.app
    for subject in ("ana", "ben"):
        scenario.put(subject, language="en")
    app.call("POST", "/v1/collections/views/subjects/ben/records/1", '{"video":"v"}', {"Content-Type": "application/json"})
    cursor, of_views = ask(app)["next"], ask(app, collection="views")["next"]
    scenario.choose("ana", "marketing", "objected")
    app.call("DELETE", "/v1/subjects/ana/choices/marketing")
    app.call("PUT", "/v1/subjects/ben/restriction")
    app.call("DELETE", "/v1/collections/views/subjects/ben/records/1")
    app.call("DELETE", "/v1/subjects/ben/restriction")
    assert [(each["subject"], each["kind"]) for each in ask(app, cursor)["data"]] == [
        ("ana", "changed"), ("ana", "changed"), ("ben", "restricted"), ("ben", "unrestricted")]
    assert [each["kind"] for each in ask(app, of_views, "views")["data"]] == ["restricted", "unrestricted"], "though his last row is gone"
    scenario.adopt(2)
    assert ask(app, cursor)["missed"]


def test_a_stream_that_breaks_after_its_first_event_loses_nothing(shared):
    app = shared.client("app-us")
    cursor = ask(app)["next"]
    shared.deposit(app, "between")
    _, resumed, _ = next(events(shared.client("app-us"), cursor))
    assert {"subject": "between", "kind": "changed"} in ask(app, resumed)["data"]
