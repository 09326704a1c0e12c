"""Preconditions and idempotency keys on the routes that change something. test_openapi.py checks that no route lacks them."""
import json
from concurrent.futures import ThreadPoolExecutor

from holdfast import RECREATE
from scenario import JSON, NDJSON
from test_sign_in import Browser

KEY = {"Idempotency-Key": "first"}


def test_if_match_takes_a_list(scenario):
    first = scenario.put("ana", language="en").headers["ETag"]
    assert scenario.put("ana", {"If-Match": f'"999", W/{first}, "other"'}, language="fr").status == 412
    second = scenario.put("ana", {"If-Match": f'"999", {first}'}, language="fr")
    assert second.status == 200
    assert scenario.put("ana", {"If-Match": f'{first},{second.headers["ETag"]}'}, "PATCH", zip="10001").status == 200
    partial = scenario.operator.call("GET", "/v1/flows/parcels/subjects/ana").headers["ETag"]
    assert scenario.put("ana", {"If-Match": f"{first}, {partial}"}, language="de").code == "record.unseen"
    assert scenario.read("ana").json() == {"profile": {"zip": "10001", "language": "fr"}}


def test_a_recipient_s_tag_follows_only_what_it_receives(scenario):
    def tag():
        return scenario.operator.call("GET", "/v1/flows/parcels/subjects/ana").headers["ETag"]

    scenario.put("ana", language="en")
    seen = tag()
    assert scenario.put("ana", {"If-Match": seen}, "PATCH", zip="10001").status == 200
    assert tag() == seen
    assert scenario.put("ana", {"If-Match": seen}, "PATCH", language="fr").status == 200
    assert scenario.put("ana", {"If-Match": seen}, "PATCH", language="de").status == 412


def test_an_erasure_with_a_condition_that_cannot_hold_erases_nobody(scenario):
    scenario.put("ana", language="en")
    assert scenario.erase("ana", {"If-Match": '"999"'}).code == "request.precondition"
    assert scenario.read("ana").status == 200
    assert scenario.erase("ana", {"If-Match": "*"}).status == 200


def test_a_retry_gets_the_first_response_and_changes_nothing(scenario):
    first = scenario.ask_ticket(KEY)
    scenario.stop()
    scenario.start()
    retry = scenario.ask_ticket(KEY)
    assert (retry.status, retry.body, retry.headers["Holdfast-Receipt"]) == (201, first.body, first.headers["Holdfast-Receipt"])
    assert retry.headers["Idempotency-Replayed"] == "true"
    for other in ("a lost phone", "a much longer purpose than the first one"):
        assert scenario.ask_ticket(KEY, other).code == "idempotency.reused"
    assert len(scenario.app.call("GET", "/v1/tickets").json()["tickets"]) == 1

    scenario.put("ana", email="ana@example.org")
    consented = scenario.choose("ana", "marketing", "consented", KEY)
    scenario.app.call("DELETE", "/v1/subjects/ana/choices/marketing")
    assert scenario.choose("ana", "marketing", "consented", KEY).body == consented.body
    assert scenario.read("ana", "letters").code == "subject.unconsented", "the late retry did not renew the consent"
    scenario.erase("ana")
    scenario.put("ana", email="ana@example.org")
    assert scenario.choose("ana", "marketing", "consented", KEY).code == "idempotency.erased"


def test_concurrent_requests_with_one_key_act_once(scenario):
    def ask(_):
        return scenario.client("bytedance").call("POST", "/v1/tickets", json.dumps({"flow": "desk", "purpose": "a login"}), {**JSON, **KEY})

    with ThreadPoolExecutor(8) as pool:
        responses = list(pool.map(ask, range(8)))
    assert all(each.status == 201 or each.code == "idempotency.running" for each in responses)
    assert len(scenario.app.call("GET", "/v1/tickets").json()["tickets"]) == 1


def test_a_retried_erasure_leaves_later_data_alone(scenario):
    for subject in ("ana", "ben"):
        scenario.put(subject, language="en")
    single = scenario.erase("ana", KEY)
    listed = scenario.app.call("POST", "/v1/erasures", '"ben"\n"eve"\n', {**NDJSON, **KEY}).lines()
    for subject in ("ana", "ben", "eve"):
        scenario.put(subject, RECREATE, language="fr")
    retried = scenario.erase("ana", KEY)
    assert retried.json() == {**single.json(), "replayed": True} and retried.headers["Idempotency-Replayed"] == "true"
    again = scenario.app.call("POST", "/v1/erasures", '"ben"\n"eve"\n', {**NDJSON, **KEY}).lines()
    assert again[0] == {**listed[0], "replayed": True} and again[1]["error"]["code"] == "idempotency.erased"
    assert [scenario.read(subject).status for subject in ("ana", "ben", "eve")] == [200, 200, 200]
    assert scenario.erase("ana", {"Idempotency-Key": "second"}).status == 200 and scenario.read("ana").status == 404


def test_a_link_or_session_from_before_an_erasure_does_not_open_later_data(scenario):
    scenario.put("ana", language="en")
    used, unused = (scenario.app.call("POST", "/v1/subjects/ana/links").json()["url"] for _ in range(2))
    browser = Browser(scenario)
    assert browser.enter(used).status == 200 and browser.call("GET", "/v1/subjects/ana/export").status == 200
    scenario.erase("ana")
    scenario.put("ana", RECREATE, language="fr")
    assert browser.call("GET", "/v1/subjects/ana/export").code == "session.none"
    assert Browser(scenario).enter(unused).code == "console.link"


def test_a_ticket_names_the_member_that_is_wrong(scenario):
    for member, value in (("for", "1h30m"), ("subjects", "5"), ("purpose", 1)):
        refused = scenario.operator.call("POST", "/v1/tickets", json.dumps({"flow": "desk", "purpose": "a login", member: value}), JSON)
        assert (refused.status, refused.json()["where"]) == (400, member)
