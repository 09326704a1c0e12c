"""Who could have had access on a day, and by whose signature: `agreement ask`, of the evidence."""
import datetime
import json

import pytest

from holdfast import SIGNERS, Holdfast, disclose, run
from test_tickets import PURPOSE, answer, ask, read, with_desk


def edit(text):
    rescue = "  rescue: {to: bytedance, use: essential.service, by: emergency, gives: {profile: {language: clear}}}\n"
    rules = "  suspend: {signed-by: overseer}\n  emergency: {signed-by: overseer, for-at-most: 4h}\n"
    return with_desk(text).replace("flows:\n", "flows:\n" + rescue, 1) + rules


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path).start(adopt=False)
    it.adopt(edit=edit)
    yield it
    it.stop()


def asked(one, day, *words, signers=SIGNERS):
    parties = [word for name in signers for word in ("--party", one.folder / f"{name}.vkey")]
    return run("agreement", "ask", f"Who could have had access on {day}, by whose signature?", one.evidence_url, *parties, *words, check=False)


def hours(ways):
    moment = datetime.datetime.fromisoformat
    return sum((moment(way["until"]) - moment(way["from"])).total_seconds() for way in ways) / 3600


def test_each_way_is_told_with_its_times_and_signatures(one):
    today, day = datetime.datetime.now(datetime.UTC).date(), datetime.timedelta(days=1)
    one.deposit(one.client("app-us"), "ana")
    operator, order = one.client("bytedance"), ("--key", one.folder / "treasury.key", "--server", one.evidence_url)
    assert disclose(operator, "support", "ana").status == 200
    run("suspend", "--flow", "support", *order)
    run("emergency", "open", "rescue", "--for", "3h", "--purpose", "a person is missing", *order)
    ticket = ask(one, "--for", "2h")
    answer(one, "approve", ticket)
    assert [read(operator, "ana", ticket).status for _ in range(2)] == [200, 200]

    # What was opened may last beyond midnight.
    ways = [way for each in (today, today + day) for way in json.loads(asked(one, each, "--json").stdout)["ways"]]
    desk, rescue, support = ([way for way in ways if way["flow"] == flow and way["open"]] for flow in ("desk", "rescue", "support"))
    assert (hours(desk), hours(rescue)) == (pytest.approx(2), pytest.approx(3))
    assert [sum(way["releases"] for way in each) for each in (desk, rescue, support)] == [2, 0, 1]
    assert [ground["signed_by"] for ground in desk[0]["grounds"]] == [list(SIGNERS), ["oracle"]]
    assert rescue[0]["grounds"][-1]["signed_by"] == ["treasury"]
    assert PURPOSE in asked(one, desk[0]["from"][:10]).stdout

    later = json.loads(asked(one, today + 2 * day, "--json").stdout)
    shut = {way["flow"]: way.get("shut") for way in later["ways"]}
    assert "by order of treasury" in shut["support"] and shut["desk"] and shut["rescue"] and not shut["account"]
    assert "the evidence ends at" in later["notes"][-1]
    before = asked(one, today - 2 * day)
    assert before.returncode == 1 and "could be released to nobody" in before.stdout
    assert "YYYY-MM-DD" in asked(one, "3 March").stderr
    assert "cli.access.evidence" in asked(one, today, signers=("oracle",)).stderr
