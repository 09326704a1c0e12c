"""An agreement and its flows give until their last day, and say when that is."""
import datetime
import json

import pytest

from holdfast import Holdfast, disclose, run


def day(days):
    """So many days from today, in UTC."""
    return (datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=days)).isoformat()


def ending(agreement=None, support=None):
    """An edit that gives the agreement and its flow 'support' these last days."""
    def edit(text):
        if agreement:
            text = text.replace("subjects:", f"until: {agreement}\nsubjects:", 1)
        if support:
            text = text.replace("    limit: 200 subjects per day", f"    limit: 200 subjects per day\n    until: {support}")
        own = "  own:\n    to: subject via app-us\n    use: essential.service\n    gives: {profile: {name: clear}}\n"
        return text.replace("flows:\n", "flows:\n" + own, 1)
    return edit


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path)
    yield it.start(adopt=False)
    it.stop()


def test_a_flow_ends_and_then_the_agreement(one):
    one.adopt(edit=ending(day(400), day(-1)))
    app, abroad, overseer = one.client("app-us"), one.client("bytedance"), one.client("treasury")
    one.deposit(app, "ana")
    refused = disclose(abroad, "support", "ana")
    assert (refused.status, refused.code) == (403, "flow.ended") and day(-1) in refused.json()["detail"]
    assert disclose(app, "account", "ana").status == 200
    status = overseer.call("GET", "/v1/status").json()["ends"]
    assert status == [{"flow": "support", "until": day(-1), "ended": True},
                      {"agreement": "us-users", "until": day(400), "days-left": 400}]
    assert 'holdfast_ends_timestamp_seconds{what="agreement",name="us-users"}' in app.call("GET", "/metrics").body.decode()

    one.adopt(2, edit=ending(day(-1), day(1)))
    assert disclose(abroad, "support", "ana").code == "agreement.ended"
    assert disclose(app, "account", "ana").code == "agreement.ended"
    assert disclose(app, "own", "ana").status == 200, "people still see their own data"
    assert one.deposit(app, "ben").status == 201
    assert app.call("GET", "/v1/subjects/ana/export").status == 200
    assert app.call("DELETE", "/v1/subjects/ben").status in (200, 202, 204)
    assert {"agreement": "us-users", "until": day(-1), "ended": True} in json.loads(one.report("--json"))["ends"]

    one.adopt(3, edit=ending())
    assert disclose(abroad, "support", "ana").status == 200
    assert json.loads(one.verify("--json").stdout)["findings"] == []


def test_diff_and_ask_know_the_ends(one):
    drafts = []
    for number, until in enumerate([day(10), day(20)]):
        drafts.append(one.folder / f"draft-{number}.yaml")
        drafts[-1].write_text(one.agreement(1, ending(until)))
    later = run("agreement", "diff", *drafts, check=False)
    assert later.returncode == 1 and f"the last day of the agreement is {day(20)}; before: {day(10)}" in later.stdout
    assert run("agreement", "diff", *reversed(drafts), check=False).returncode == 0
    question = "can bytedance learn user.demographic on"
    assert run("agreement", "ask", f"{question} {day(10)}", drafts[0]).returncode == 0
    assert run("agreement", "ask", f"{question} {day(11)}", drafts[0], check=False).returncode == 1
