"""A flow that is shut until parties declare an emergency: loud, for so long, and reviewed after it."""
import json

import pytest

from holdfast import Holdfast, disclose, run

PURPOSE = "a person is missing"


def with_rescue(text):
    flow = ("  rescue:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
            "    limit: 2 subjects per day\n    by: emergency\n")
    rules = "  emergency: {signed-by: any 2, for-at-most: 4h}\n"
    return text.replace("flows:\n", "flows:\n" + flow, 1) + rules


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path)
    it.start(adopt=False)
    it.adopt(edit=with_rescue)
    it.adopted = True
    it.deposit(it.client("app-us"), "ana")
    yield it
    it.stop()


def emergency(one, *words, key="oracle", **options):
    done = run("emergency", *words, "--key", one.folder / f"{key}.key", "--dir", one.dir, "--json", **options)
    return json.loads(done.stdout) if done.returncode == 0 else json.loads(done.stderr)["error"]["code"]


def declare(one, hours="4h"):
    """Two sign one after the other, and the second sends it."""
    file = one.folder / "open.order"
    file.unlink(missing_ok=True)
    emergency(one, "open", "rescue", "--for", hours, "--purpose", PURPOSE, "-o", file)
    return emergency(one, "open", "--order", file, key="treasury", check=False)


def test_two_open_a_flow_and_the_third_reviews_it(one):
    operator, app = one.client("bytedance"), one.client("app-us")
    refused = disclose(operator, "rescue", "ana")
    assert (refused.status, refused.code) == (403, "flow.shut") and "emergency open rescue" in refused.json()["detail"]
    assert emergency(one, "open", "rescue", "--for", "1h", "--purpose", PURPOSE, check=False) == "agreement.emergency.quorum"
    assert declare(one, "5h") == "order.long"
    given = declare(one)
    assert given["says"] == "open flow rescue for 4h"
    assert disclose(operator, "rescue", "ana").json() == {"profile": {"language": "en"}}
    assert disclose(operator, "support", "ana").status == 200
    for profile in ("bytedance", "app-us", "oracle", "treasury"):
        told = one.client(profile).call("GET", "/v1/status").json()["emergencies"]
        assert [(each["flow"], each["state"], each["purpose"], each["signed-by"], each["releases"]) for each in told] == [
            ("rescue", "open", PURPOSE, ["oracle", "treasury"], 1)]
    assert PURPOSE in one.cli("status", profile="bytedance").stdout
    metrics = app.call("GET", "/metrics").body.decode()
    assert 'name="emergencies_open"} 1' in metrics and 'name="emergencies_unreviewed"} 0' in metrics
    one.wait_for(lambda: "emergency.opened" in (one.folder / "server.log").read_text())

    one.kill()  # it holds after any crash
    one.start()
    assert disclose(one.client("bytedance"), "rescue", "ana").status == 200
    assert emergency(one, "review", "rescue", "--statement", "x", check=False) == "cli.order.none"
    assert emergency(one, "close", "rescue")["says"] == f"close {given['order']}"
    assert disclose(one.client("bytedance"), "rescue", "ana").code == "flow.shut"

    checked = json.loads(one.verify("--json").stdout)
    assert checked["findings"] == [] and checked["emergencies_unreviewed"][0]["releases"] == 2
    assert "UNREVIEWED" in one.verify().stdout
    reported = json.loads(one.report("--json"))["emergencies"]
    assert [(each["flow"], each["purpose"], each["reviewed"]) for each in reported] == [("rescue", PURPOSE, False)]
    assert "not reviewed" in one.report()
    assert emergency(one, "review", "rescue", "--statement", "in order", check=False) == "agreement.review.quorum"
    emergency(one, "review", "rescue", "--statement", "in order", key="bytedance")
    assert "emergencies" not in one.client("treasury").call("GET", "/v1/status").json()
    checked = json.loads(one.verify("--json").stdout)
    assert checked["findings"] == checked["emergencies_unreviewed"] == []
    reported = json.loads(one.report("--json"))["emergencies"][0]
    assert (reported["reviewed_by"], reported["review"], reported["releases"]) == (["bytedance"], "in order", 2)


def test_the_commands_explain_themselves_and_the_analysis_counts_it(one):
    for words, code in [(["open", "rescue", "--purpose", PURPOSE], "cli.order.time"), (["open", "--for", "4h"], "cli.order.what"),
                        (["open", "rescue", "--for", "4h"], "order.malformed")]:
        assert emergency(one, *words, check=False) == code, words
    assert emergency(one, "close", "rescue", check=False) == "cli.order.none"
    draft = one.folder / "agreement-1.yaml"
    asked = run("agreement", "ask", "can bytedance learn user.demographic.language by rescue", draft).stdout
    assert "by flow 'rescue' in an emergency" in asked
    assert "only in an emergency" in run("agreement", "show", draft).stdout
