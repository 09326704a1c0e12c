"""`ask` and `check` say "nobody" and "nothing" only where no channel contradicts it. test_leaks.py checks the same against a server."""
import hashlib
import json

import pytest
from holdfast import Holdfast, run

PACK = """holdfast-rules: 1
rules-of: small-law
version: 1
title: A law with one rule
subjects: US
covered: {cite: SL 1, countries: {China: [CN]}, owned-from: 50 %}
rules:
  jobs: {cite: SL 2, says: No job title goes there., never: user.job_title}
"""


@pytest.fixture(scope="module")
def base(tmp_path_factory):
    return Holdfast(tmp_path_factory.mktemp("claims")).agreement()


@pytest.fixture
def agreement(tmp_path):
    def command(text, *words):
        (tmp_path / "agreement.yaml").write_text(text)
        done = run("agreement", *words, tmp_path / "agreement.yaml", check=False)
        assert done.stdout, done.stderr
        return done.stdout
    return command


def with_categories(text):
    text = text.replace("served-by:", "id-category: user.unique_id, served-by:")
    return text.replace("key: event", "key: {name: event, category: user.device}")


def test_nobody_is_said_only_if_no_key_or_id_could_hold_the_category(base, agreement):
    question = "who can learn user.financial"
    assert agreement(with_categories(base), "ask", question).startswith("Nobody can learn user.financial.\n")
    assert agreement(base, "ask", question).startswith("Nobody can learn a field of user.financial. Uncategorised record keys or subject ids")


def test_a_read_by_id_discloses_an_id_that_has_a_category(base, agreement):
    """The recipient learns from the response that the id exists."""
    text = base.replace("served-by:", "id-category: user.account.username, served-by:")
    assert agreement(text, "ask", "can CN learn user.account.username").startswith("Yes: CN can learn user.account.username in the clear")
    assert "prohibitions:\n" in text
    forbidden = text.replace("prohibitions:\n", "prohibitions:\n  - {never: user.account.username, to: {country: CN}}\n")
    assert "whether an id is known" in agreement(forbidden, "check")


def test_a_field_that_no_flow_gives_is_still_known_to_the_trustee(base, agreement):
    text = base.replace(", served-by: [app-us, oracle]", "").replace("from: [app-us, oracle]", "from: [app-us]")
    assert agreement(text, "ask", "who can learn user.government_id").startswith("One party can learn user.government_id: 'oracle'")


def test_an_ended_agreement_does_not_claim_that_nothing_leaves(base, agreement):
    answer = json.loads(agreement(base + "until: 2099-12-31\n", "ask", "--json", "can app-us learn user.name on 2100-01-01"))
    assert answer["answer"] and "channels outside flows stay open" in answer["notes"][0]


def test_no_rule_forbids_is_not_said_under_a_rule_pack(base, agreement, tmp_path):
    (tmp_path / "rules").mkdir()
    (tmp_path / "rules/small-law.yaml").write_text(PACK)
    adopted = base + f"under: [{{rules: small-law@1, sha256: {hashlib.sha256(PACK.encode()).hexdigest()}}}]\n"
    question, rules = "why can CN not learn user.job_title", ("--rules", tmp_path / "rules")
    assert "No rule forbids it" in agreement(base, "ask", question)
    assert "SL 2" in agreement(adopted.replace("{email: token,", "{occupation: clear, email: token,"), "check", *rules)
    answer = agreement(adopted, "ask", *rules, question)
    assert "No rule forbids it" not in answer and "its rule packs may" in answer


def test_a_redacted_flow_that_gives_record_keys_is_not_said_to_give_nothing(base, agreement):
    text = with_categories(base).replace("from: [app-us]", "from: [app-us, oracle]").replace("{video: clear, at: clear}", "{video: redacted}")
    assert agreement(text, "ask", "can app-us learn user.device by history").startswith("Yes")
    assert "flow 'history' releases no values" in agreement(text, "check", "--strict")


def test_an_idle_prohibition_is_not_said_to_mean_that_nothing_arrives(base, agreement):
    text = base.replace("prohibitions:\n", "prohibitions:\n  - {never: user.behavior, to: {country: GB}}\n")
    assert "public log" in agreement(text, "ask", "can GB learn user.behavior").splitlines()[0]
    assert "has no effect: no data that it could cover reaches its target" in agreement(text, "check", "--strict")


def test_a_flow_that_another_covers_is_never_needed(base, agreement):
    flow = "flows:\n  short: {to: app-us, use: essential.service, gives: {profile: {%s: clear}}}\n"
    assert "flow 'short' is redundant" in agreement(base.replace("flows:\n", flow % "name"), "check", "--strict")
    assert "is redundant" not in agreement(base.replace("flows:\n", flow % "occupation"), "check", "--strict")
