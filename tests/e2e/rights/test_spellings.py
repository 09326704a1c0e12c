"""An id that holds no records never hides the person under a similar one."""
import json

from scenario import JSON, NDJSON

AS_WRITTEN = {"Holdfast-Subject-Ids": "as-written"}


def test_a_refused_deposit_does_not_hide_another_spelling(scenario):
    assert scenario.put("u-1%20", email="ida@example.org").status < 300
    assert scenario.put("u-1", email="ida@example.org").code == "vault.find.taken"
    assert scenario.app.call("PUT", "/v1/subjects/u-1/restriction", None, AS_WRITTEN).status == 200
    assert scenario.app.call("PUT", "/v1/subjects/u-1/choices/marketing", '{"choice":"objected"}', {**JSON, **AS_WRITTEN}).status == 200
    assert scenario.app.call("GET", "/v1/subjects/u-1/choices", None, AS_WRITTEN).json() == {"choices": {"marketing": "objected"}}
    assert scenario.app.call("GET", "/v1/subjects/u-1/export", None, AS_WRITTEN).json()["subject"] == "u-1 "


def test_erasing_only_an_objection_beside_a_similar_id_fails(scenario):
    scenario.put("u-1", email="ida@example.org")
    scenario.app.call("POST", "/v1/objections/marketing", "\"'u-1\"\n", {"Content-Type": "application/x-ndjson"})
    done = scenario.cli("erase", "'u-1", "--yes", check=False)
    assert done.returncode != 0 and "cli.erase.doubt" in done.stderr and "erased here" not in done.stdout


def test_a_retried_erasure_leaves_later_data_under_any_spelling_alone(scenario):
    keyed = {**AS_WRITTEN, "Idempotency-Key": "first"}
    for subject in ("ana%20", "ben%20", "%20ben", "zoe%CC%88", "ida"):
        assert scenario.put(subject, language="en").status == 201
    listed = "".join(json.dumps(each) + "\n" for each in ("ben", 7, "zo\u00eb", "ida  ", "eve", " "))

    def erase():
        return [scenario.erase("ana", keyed).json(), *scenario.app.call("POST", "/v1/erasures", listed, {**NDJSON, **keyed}).lines()]

    first = erase()
    erased = [each for each in first if "done" in each]
    assert [each.get("subject") for each in erased] == [None, "ben", "zo\u00eb", "ida  "] and not any("replayed" in each for each in erased)
    assert first[5]["error"]["code"] == "vault.subject.unknown"
    assert {scenario.read(subject).status for subject in ("ana%20", "ben%20", "%20ben", "zoe%CC%88", "ida")} == {404}
    assert [each for each in erase() if "done" in each] == [{**each, "replayed": True} for each in erased]

    later = ("ana", "%20ana", "ben", "zo%C3%AB", "ida%20%20", "eve%20")
    for subject in later:
        assert scenario.put(subject, language="fr").status == 201
    scenario.stop()
    scenario.start()
    retried = erase()
    assert {scenario.read(subject).status for subject in later} == {200}
    assert [each["replayed"] for each in retried if "done" in each] == [True] * 4 and retried[0]["done"] == first[0]["done"]
    assert retried[5]["error"]["code"] == "idempotency.erased"
    assert scenario.erase("ana", {**keyed, "Idempotency-Key": "second"}).status == 200
    assert scenario.read("ana").status == scenario.read("%20ana").status == 404


def test_a_withdrawal_finds_a_choice_under_any_spelling(scenario):
    for subject in ("ana", "ana%20"):
        scenario.put(subject, language="en")
    scenario.choose("ana%20", "marketing", "objected")
    assert "marketing: withdrawn" in scenario.cli("choices", "ana", "marketing", "--withdraw").stdout
    assert "marketing: there was nothing to withdraw" in scenario.cli("choices", "ana", "marketing", "--withdraw").stdout
