"""An old file or a late event does not bring an erased person back."""
import json

from holdfast import RECREATE, disclose


def test_an_erased_id_is_refused_until_a_sign_up_recreates_it(holdfast, tmp_path):
    people = tmp_path / "people.csv"
    people.write_text("subject,name\nida,Ida\ncem,Cem\nlea,Lea\n")
    holdfast.cli("import", "profile", people)
    app = holdfast.client("app-us")
    token, _ = (app.call("DELETE", f"/v1/subjects/{each}").json()["token"] for each in ("ida", "lea"))
    receipt = app.call("GET", f"/v1/erasures/{token}").json()
    assert receipt["id_refused_until"] > receipt["erased"]
    holdfast.stop()
    app = holdfast.start().client("app-us")

    again = json.loads(holdfast.cli("import", "profile", people, "--json", check=False).stdout)
    assert [each["code"] for each in again["errors"]] == ["subject.erased"] * 2
    event = {"subject": "ida", "op": "put", "collection": "views", "key": "1", "fields": {"video": "v"}}
    [outcome] = app.call("POST", "/v1/writes", json.dumps(event) + "\n", {"Content-Type": "application/x-ndjson"}).lines()
    assert "subject.erased" in json.dumps(outcome)
    assert app.call("PATCH", "/v1/collections/profile/subjects/ida", '{"zip":"1"}', {"Content-Type": "application/json"}).code == "subject.erased"
    assert disclose(app, "account", "ida").status == 404

    assert holdfast.deposit(app, "ida", RECREATE).status == 201 and holdfast.deposit(app, "lea").code == "subject.erased"
    holdfast.cli("import", "profile", people, "--recreate")
    assert disclose(app, "account", "lea").status == 200
    assert holdfast.report("--json").count("used 1 erased person's id again") == 2 and holdfast.verify().returncode == 0
