"""Numbers are kept exactly or refused on every way in, and a read says when it cannot give a value in its form."""
import json

import pytest

from holdfast import Holdfast, bring_in, disclose

JSON = {"Content-Type": "application/json"}


def with_numbers(text):
    fields = "      spent: {type: decimal, category: user.behavior}\n      count: {type: integer, category: user.behavior}\n"
    for before in ("      occupation:", "      watched:"):
        text = text.replace(before, fields + before)
    return text.replace("prohibitions:", """  numbers: {to: app-us, use: essential.service, gives: {profile: {spent: clear, count: clear}}}
  coarse: {to: app-us, use: essential.service, gives: {profile: {zip: place to 2 decimals, birthdate: age band of 10, email: token}}}
prohibitions:""")


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("holdfast")).start(adopt=False)
    one.adopt(edit=with_numbers)
    yield one.client("app-us")
    one.stop()


@pytest.mark.parametrize("field, number", [("spent", "0.999999999999999999"), ("spent", "1e-400"), ("count", "9007199254740993.0"),
                                           ("count", "1.0000000000000000001")])
def test_a_number_that_a_double_would_change_is_refused_on_every_way_in(app, field, number):
    member = f'"{field}": {number}'
    for method, path in (("PUT", "profile/subjects/a"), ("PATCH", "profile/subjects/a"), ("POST", "views/subjects/a/records/1")):
        answer = app.call(method, f"/v1/collections/{path}", "{%s}" % member, JSON)
        assert answer.status == 400 and answer.code.startswith("disclosure.value."), path
    told = app.call("POST", "/v1/collections/profile/import", '{"subject": "a", %s}\n' % member, {"Content-Type": "application/x-ndjson"})
    assert (told.json()["accepted"], told.json()["rejected"]) == (0, 1)


def test_each_number_is_read_from_its_own_digits(app):
    body = '{"name": "a\\":1.5,", "zip": null,\n "sp\\u0065nt" : 1.25e-7 , "count":12.0e2\n}'
    assert app.call("PUT", "/v1/collections/profile/subjects/b", body, JSON).status == 201
    assert disclose(app, "numbers", "b").json()["profile"] == {"spent": "0.000000125", "count": 1200}
    twice = app.call("PUT", "/v1/collections/profile/subjects/b", '{"count": 1, "count": 2, "spent": 1.5}', JSON)
    assert (twice.status, twice.code) == (400, "record.json")


def test_a_value_without_its_form_is_null_and_an_empty_one_has_no_token(app):
    bring_in(app, "profile", [{"subject": "c", "zip": "Berlin", "birthdate": "2999-01-01", "email": " "},
                              {"subject": "d", "zip": "51.4712,5.2e-05"}])
    assert json.loads(disclose(app, "coarse", "c").body) == {"profile": {"zip": None, "birthdate": None}}
    assert json.loads(disclose(app, "coarse", "d").body) == {"profile": {"zip": "51.47,0.00"}}
