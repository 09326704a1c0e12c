"""A draft keeps data from foreign parties, and `agreement check` says what goes abroad."""
import json

import pytest

from holdfast import run
from postgres import MISSING, Postgres

MEMBERS = "id,Full name,Email,Latitude,Longitude,Password,Religion,Xyz\n1,Ada Quill,ada@example.org,37.7599,-122.4148,secret,none,a\n"


@pytest.fixture(autouse=True)
def agreement(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "members.csv").write_text(MEMBERS)
    return tmp_path / "agreement.yaml"


def draft(options, country="US", source="members.csv"):
    at_home = [f"--party-country={name}={country}" for name in ("company", "custodian", "auditor") if f"{name}=" not in options]
    return run("agreement", "new", source, "--country", country, *options.split(), *at_home).stdout


def check(*options):
    return run("agreement", "check", "agreement.yaml", *options, check=False).stdout


def carried_abroad(*options):
    return {(way["to"], item["channel"], item["name"]) for way in json.loads(check("--json", *options))["abroad"] for item in way["carries"]}


def learns_names(who):
    return json.loads(run("agreement", "ask", f"can {who} learn user.name", "agreement.yaml", "--json", check=False).stdout)["answer"]


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


@pytest.mark.parametrize("country, pack", [("US", "us-28cfr202"), ("DE", "gdpr-transfers")])
def test_a_foreign_operator_gets_nothing(agreement, country, pack):
    assert "abroad, in CN" in draft("--party-country company=CN", country)
    assert f"\nunder:\n  - {{rules: {pack}@" in agreement.read_text()
    assert learns_names("app") and not carried_abroad() and "abroad: no channel" in check()
    edit(agreement, "operated-by: custodian", "operated-by: company")
    assert "agreement.prohibition.broken" in check() and ("app", "fields", "members.full_name") in carried_abroad()


@pytest.mark.parametrize("party, options", [("app", ""), ("company", "--app company"), ("auditor", "")])
def test_a_foreign_depositor_or_overseer_gets_no_value(agreement, party, options):
    assert f"abroad: '{party}' (CN" in draft(f"--party-country {party}=CN {options}")
    assert not learns_names("CN") and "us-28cfr202" in agreement.read_text()
    edit(agreement, "\nflows:\n", f"\nflows:\n  more: {{to: {party}, use: essential.service, gives: {{members: {{full_name: clear}}}}}}\n")
    assert "agreement.prohibition.broken" in check()


@pytest.mark.skipif(bool(MISSING), reason=str(MISSING))
def test_a_foreign_app_gets_no_mirror_and_no_lookup(agreement):
    with Postgres() as postgres:
        database = postgres.create("CREATE TABLE users (id int PRIMARY KEY, name text, email text UNIQUE);"
                                   "CREATE TABLE messages (id int PRIMARY KEY, sender_id int REFERENCES users, recipient_id int REFERENCES users)")
        assert "mirror run" not in draft("--party-country app=CN", source=postgres.url(database))
    assert not learns_names("CN") and "mirrored-by" not in agreement.read_text() and "finds" not in agreement.read_text()


@pytest.mark.parametrize("options, party, channel", [("company=CN --allow-abroad", "app", "exports"), ("custodian=CN", "custodian", "custody")])
def test_what_goes_abroad_in_the_clear_is_stated(agreement, options, party, channel):
    printed = draft(f"--party-country {options}")
    assert f"abroad: '{party}' (CN" in printed and "breaks the rule pack us-28cfr202" in printed and "\n# under:" in agreement.read_text()
    assert f"abroad: '{party}' (CN" in check()
    assert (party, channel, "members.latitude") in carried_abroad() == carried_abroad("--strict")


def test_the_eea_is_home_but_the_public_log_is_not(agreement):
    draft("--party-country company=FR", "DE")
    assert learns_names("FR") and not carried_abroad() and "prohibitions:" not in agreement.read_text()
    edit(agreement, "auditors:", "# auditors:")
    assert "abroad: anybody, by the public log" in check()


@pytest.mark.parametrize("term", ["viewed-from: [IN]", "shares-with: [desk]", "owners: [{country: IN, share: 60 %}]"])
def test_indirect_ways_abroad_count(agreement, term):
    draft("")
    edit(agreement, "  app:\n", f"  desk: {{role: recipient, country: IN}}\n  app:\n    {term}\n")
    assert ("app", "fields", "members.email") in carried_abroad()
