"""An agreement's way from a draft without keys to being in force, by the commands that its parties type."""
import json
import re

from holdfast import bring_in, run

TEXT_TO_DATE = "occupation: {type: text", "occupation: {type: date"


def convert(**said):
    """An occupation that is a date from now on."""
    terms = json.dumps(said) if said else "{}"
    return lambda text: text.replace(*TEXT_TO_DATE).replace("user.job_title}", f"user.job_title, convert: {terms}}}")


def test_a_draft_does_without_keys(shared, tmp_path):
    signed, draft = tmp_path / "old.yaml", tmp_path / "draft.yaml"
    signed.write_text(shared.agreement())
    text = shared.agreement(2, lambda text: text.replace("birthdate: year", "birthdate: month"))
    for key in shared.vkeys.values():
        text = text.replace(f', key: "{key}"', "", 1)
    draft.write_text(text)
    assert "key" not in text.split("collections:")[0].split("parties:")[1]
    assert "nobody" in run("agreement", "show", draft).stdout
    assert "<html" in run("agreement", "show", draft, "--html").stdout
    assert run("agreement", "ask", "can CN learn user.contact.email?", draft).stdout.startswith("Yes")
    changed = run("agreement", "diff", signed, draft, check=False)
    assert changed.returncode == 1 and "birth" in changed.stdout and "a different key" not in changed.stdout, changed.stdout
    assert run("agreement", "diff", draft, draft).returncode == 0
    # One key that is another is told all the same.
    draft.write_text(text.replace("country: CN}", f'country: CN, key: "{shared.vkeys["oracle"]}"}}', 1))
    assert "signs with a different key" in run("agreement", "diff", signed, draft, check=False).stdout
    assert "still needs keys" in run("agreement", "check", draft).stdout
    assert run("agreement", "sign", draft, "--key", shared.folder / "oracle.key", check=False).returncode == 2


def checked(tmp_path, text):
    (tmp_path / "draft.yaml").write_text(text)
    done = run("agreement", "check", tmp_path / "draft.yaml", "--json", check=False)
    return done.returncode, json.loads(done.stdout)


def test_check_accepts_placeholders_for_keys_and_nothing_else(shared, tmp_path):
    whole, key = shared.agreement(), shared.vkeys["treasury"]
    assert checked(tmp_path, whole)[1]["keys_needed"] == []
    for placeholder in ('""', "", "TODO", '"..."', '"@treasury.vkey@"'):
        code, told = checked(tmp_path, whole.replace(f'"{key}"', placeholder))
        assert code == 0 and told["ok"] and len(told["keys_needed"]) == 1, placeholder
        printed = run("agreement", "check", tmp_path / "draft.yaml").stdout
        assert "the key of party 'treasury' is still missing [agreement.key.missing]" in printed and "malformed" not in printed
    without_any = re.sub(r', key: "[^"]*"|(?<=log: )"[^"]*"', "", whole)
    assert [each["code"] for each in checked(tmp_path, without_any)[1]["keys_needed"]] == 4 * ["agreement.key.missing"]
    draft = whole.replace(key, "TODO")
    for wrong, finding in [
        (draft.replace(shared.vkeys["oracle"], shared.vkeys["oracle"][:-3]), "agreement.key.malformed"),
        (draft.replace(shared.vkeys["oracle"], shared.vkeys["bytedance"]), "agreement.key.repeated"),
        (draft.replace("email: token", "email: clear"), "agreement.prohibition.broken"),
    ]:
        code, told = checked(tmp_path, wrong)
        assert code == 1 and {each["code"] for each in told["findings"]} == {finding}


def test_terms_are_found_by_a_word():
    phone = run("agreement", "terms", "Phone").stdout
    assert "user.contact.phone_number" in phone and "user.contact.email" not in phone
    everything = json.loads(run("agreement", "terms", "--json").stdout)
    assert {"user.contact.email", "user.name"} <= {each["term"] for each in everything["categories"]}
    assert "essential.service" in {each["term"] for each in everything["uses"]}
    none = run("agreement", "terms", "phonee", check=False)
    assert none.returncode == 5 and "did you mean" in none.stderr


def test_values_that_go_are_told_before_and_after(holdfast):
    app = holdfast.client("app-us")
    bring_in(app, "profile", [{"subject": f"u-{i}", "occupation": "1990-04-01" if i < 3 else "baker"} for i in range(10)])
    refused = holdfast.cli("agreement", "adopt", holdfast.signed(2, edit=convert()), profile="oracle", check=False)
    assert refused.returncode == 1 and "7 of 10 stored values" in refused.stderr and "agreement unfit" in refused.stderr
    whose = holdfast.cli("agreement", "unfit", "profile")
    assert sorted(whose.stdout.split()) == [f"u-{i}" for i in range(3, 10)] and "7 subjects" in whose.stderr
    assert "baker" not in whose.stdout + whose.stderr
    other = holdfast.cli("agreement", "unfit", "profile", profile="bytedance", check=False)
    assert other.returncode == 4 and other.stdout == ""

    replacing = holdfast.signed(2, edit=convert(**{"else": "1900-01-01"}))
    asked = holdfast.cli("agreement", "adopt", replacing, profile="oracle", check=False)
    assert asked.returncode == 2 and "the 'else' value for 7 of 10 values" in asked.stderr
    removing = holdfast.signed(2, edit=convert(**{"else": "removed"}))
    asked = holdfast.cli("agreement", "adopt", removing, profile="oracle", check=False)
    assert asked.returncode == 2 and "removes 7 of 10 values in profile.occupation" in asked.stderr and "--yes" in asked.stderr
    assert app.call("GET", "/v1/agreement").body.count(b"version: 1") == 1
    done = holdfast.cli("agreement", "adopt", removing, "--yes", profile="oracle")
    assert "profile.occupation: of 10 values stored, 3 converted, 7 removed" in done.stdout
    assert holdfast.verify().returncode == 0


def test_parties_sign_on_the_server(holdfast):
    draft = holdfast.folder / "next.yaml"
    draft.write_text(holdfast.agreement(2, lambda text: text.replace("birthdate: year", "birthdate: month")))
    made = holdfast.cli("agreement", "propose", draft, profile="bytedance").stdout
    id = made.split()[0]
    assert "us-users version 2, proposed by bytedance, signed by nobody" in made and "oracle" in made
    assert id in holdfast.cli("agreement", "proposals", profile="treasury").stdout
    assert holdfast.cli("agreement", "proposals", id, profile="treasury").stdout == draft.read_text()
    early = holdfast.cli("agreement", "proposals", id, "--adopt", profile="oracle", check=False)
    assert early.returncode == 2 and "cli.agreement.unsigned" in early.stderr
    wrong = holdfast.folder / "wrong.key"
    run("key", "new", "treasury", "-o", wrong)
    refused = holdfast.cli("agreement", "proposals", "--sign", wrong, profile="treasury", check=False)
    assert refused.returncode == 2 and "cli.agreement.signer" in refused.stderr
    for name in ("treasury", "oracle", "bytedance"):
        signed = holdfast.cli("agreement", "proposals", id[:4], "--sign", holdfast.folder / f"{name}.key", profile=name)
        assert "birth" in signed.stderr and name in signed.stdout, "who signs is told what it changes"
    assert "all who must sign have signed" in signed.stdout
    assert "adopted" in holdfast.cli("agreement", "proposals", "--adopt", profile="oracle").stdout
    assert "no agreement is waiting" in holdfast.cli("agreement", "proposals", profile="oracle").stdout
    holdfast.cli("agreement", "propose", holdfast.signed(3, signers=("oracle",)), profile="oracle")
    assert "withdrawn" in holdfast.cli("agreement", "proposals", "--withdraw", profile="oracle").stdout
    assert holdfast.cli("agreement", "proposals", "--withdraw", profile="oracle", check=False).returncode == 5
