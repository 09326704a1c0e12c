"""Rate limits on subjects' own requests, and on a party's exports of one subject."""
import pytest

from holdfast import Holdfast


@pytest.fixture(scope="module")
def limited(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("rates"))
    with open(one.dir / "holdfast.yaml", "a") as config:
        config.write("bounds:\n  subject-exports-per-hour: 2\n  subject-requests-per-hour: 3\n  party-exports-per-hour: 4\n")
    one.start()
    app = one.client("app-us")
    for number in range(20):
        assert one.deposit(app, f"u-{number}").status < 300
    yield one
    one.stop()


def export(client, subject):
    return client.call("GET", f"/v1/subjects/{subject}/export")


def test_a_subject_who_exports_too_often_is_told_when_to_retry_and_keeps_the_other_rights(limited):
    assert [export(limited.subject_client("u-0"), "u-0").status for _ in range(2)] == [200, 200]
    own = limited.subject_client("u-0")
    refused = export(own, "u-0")
    assert (refused.status, refused.code) == (429, "subject.rate")
    wait = int(refused.headers["Retry-After"])
    assert 1200 < wait <= 1800
    assert f"wait {wait} s" in refused.json()["detail"] and "subject-exports-per-hour" in refused.json()["detail"]
    assert export(limited.subject_client("u-1"), "u-1").status == 200
    assert export(limited.client("app-us"), "u-0").status == 200
    assert own.call("DELETE", "/v1/subjects/u-0").status == 200


def test_a_refused_request_changes_nothing(limited):
    own = limited.subject_client("u-2")
    assert [own.call("GET", "/v1/subjects/u-2/choices").status for _ in range(3)] == [200] * 3
    assert own.call("PUT", "/v1/subjects/u-2/restriction").code == "subject.rate"
    assert export(own, "u-2").json()["restricted"] is False
    assert own.call("GET", "/log/checkpoint").status == 200


def test_a_party_is_limited_only_for_the_same_subject(limited):
    app = limited.client("app-us")
    assert [export(app, "u-3").status for _ in range(5)] == [200] * 4 + [429]
    assert {export(app, f"u-{number}").status for number in range(4, 20)} == {200}
    assert export(limited.subject_client("u-3"), "u-3").status == 200
    assert app.call("PUT", "/v1/subjects/u-3/restriction").status == 200
    assert {export(limited.client("bytedance"), "u-3").code for _ in range(6)} == {"caller.serves"}
