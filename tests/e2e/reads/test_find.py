"""People are found by what they type: by a flow whose agreement says so, on record, and within its limits."""
import base64
import hashlib
import json
import re

import pytest

from holdfast import Holdfast, run

JSON = {"Content-Type": "application/json"}
FIND_BY = """      id-number: {type: text, category: user.government_id}
    find-by: {email: email, occupation: {as: name, unique: true}}
"""
FLOWS = """flows:
  login: {to: app-us, use: essential.service, gives: {profile: {language: clear}}, finds: [profile.email, profile.occupation],
          limit: [MISSES, SUBJECTS]}
  oversight: {to: treasury, use: essential.service, gives: {profile: {language: clear}}, finds: profile.email}
"""


def with_lookups(misses="1000 misses per hour", subjects="1000 subjects per day"):
    return lambda text: text.replace(FIND_BY.splitlines(True)[0], FIND_BY).replace(
        "flows:\n", FLOWS.replace("MISSES", misses).replace("SUBJECTS", subjects))


def find(client, flow="login", **values):
    wanted = {f"profile.{name}": value for name, value in values.items()}
    return client.call("POST", f"/v1/flows/{flow}/find", json.dumps(wanted), JSON)


def entries(one, kind):
    lines = run("log", "tail", "-n", "1000", "--log", one.evidence_url)
    return [entry for entry in map(json.loads, lines.stdout.splitlines())
            if entry["kind"] == kind]


@pytest.fixture(scope="module")
def found(tmp_path_factory):
    """A server that finds people, shared by tests that each have people of their own."""
    one = Holdfast(tmp_path_factory.mktemp("holdfast"))
    one.start(adopt=False)
    one.adopt(1, edit=with_lookups())
    yield one
    one.stop()


def test_somebody_is_found_however_the_address_is_typed(found):
    app = found.client("app-us")
    assert found.deposit(app, "ana", email="Ana.Müller@Example.org").status == 201
    for typed in ("ana.müller@example.org", " ANA.MÜLLER@EXAMPLE.ORG ", "ana.mu\u0308ller@example.org",
                  "ａｎａ.müller＠example.org"):
        answer = find(app, email=typed)
        assert answer.status == 200, answer.body
        assert answer.json()["subject"] == "ana"
        assert answer.json()["data"] == {"profile": {"language": "en"}}
    assert answer.headers["Cache-Control"] == "no-store"
    entry = app.call("GET", f"/v1/entries/{answer.json()['receipt']}").json()
    assert (entry["kind"], entry["flow"], entry["lookup"]) == ("released", "login", ["profile.email"])
    data = answer.body[answer.body.index(b'"data":') + 7:-1]
    digest = hashlib.sha256(bytes.fromhex(answer.json()["salt"]) + data).digest()
    assert entry["digest"] == base64.urlsafe_b64encode(digest).decode().rstrip("=")


def test_from_the_command_line(found):
    found.deposit(found.client("app-us"), "cli", email="cli@example.org", occupation="Clerk")
    one = found.cli("find", "login", "profile.email= CLI@example.org", "profile.occupation=clerk")
    assert json.loads(one.stdout) == {"profile": {"language": "en"}}
    assert "subject cli, receipt " in one.stderr
    assert json.loads(found.cli("find", "login", "profile.email=cli@example.org", "--json").stdout)["subject"] == "cli"
    assert found.cli("find", "login", "profile.email=nobody@example.org", check=False).returncode == 5
    for wrong in (["profile.email"], ["profile.email=a@b", "profile.email=c@d"], []):
        assert found.cli("find", "login", *wrong, check=False).returncode == 2


def test_a_telephone_number_is_found_however_it_is_written(tmp_path):
    one = Holdfast(tmp_path)
    one.start(adopt=False)
    one.adopt(1, edit=lambda text: with_lookups()(text).replace("occupation: {as: name, unique: true}", "occupation: {as: phone, unique: true}"))
    app = one.client("app-us")
    assert one.deposit(app, "ana", occupation="(415) 555-2671").status == 201
    for typed in ("+1 415 555 2671", "415.555.2671"):
        assert find(app, occupation=typed).json()["subject"] == "ana"
    assert one.deposit(app, "ben", occupation="1-415-555-2671").code == "vault.find.taken"
    assert find(app, occupation="555").code == one.deposit(app, "ben", occupation="ada").code == "find.value"
    both = one.deposit(app, "ben", occupation="ada", email="ben").json()
    assert both["where"] == "profile.email" and "; profile.occupation: expected a telephone number" in both["detail"]
    one.stop()


def test_spellings_of_other_languages(found):
    app = found.client("app-us")
    assert found.deposit(app, "ipek", email="ipek@bücher.example", occupation="İş Analisti").status == 201
    assert found.deposit(app, "weiss", email="info@maße.example", occupation="Γιατρός").status == 201
    assert find(app, email="IPEK@xn--bcher-kva.example").json()["subject"] == "ipek"
    assert find(app, email="info@masse.example").code == "vault.find.none"
    assert find(app, occupation="iş analisti").json()["subject"] == "ipek"
    assert find(app, occupation="ΓΙΑΤΡΟΣ").json()["subject"] == "weiss"
    assert found.deposit(app, "other", occupation="İŞ ANALİSTİ").code == "vault.find.taken"
    for name in ("sıla", "sila"):  # different names under one index key
        assert found.deposit(app, name.replace("ı", "y"), occupation=name).status == 201
    assert [find(app, occupation=typed).json()["subject"] for typed in ("Sıla", "Sila")] == ["syla", "sila"]
    assert find(app, occupation="SILA").json()["subject"] == "sila"
    assert app.call("PUT", "/v1/subjects/sila/restriction").status in (200, 204)
    assert find(app, occupation="SILA").code == "vault.find.none", "a restriction must not redirect a sign-in"
    assert find(app, occupation="Sıla").json()["subject"] == "syla"


def test_a_token_is_found_only_as_it_is(tmp_path):
    one = Holdfast(tmp_path)
    one.start(adopt=False)
    one.adopt(1, edit=lambda text: with_lookups()(text).replace("{as: name, unique: true}", "{as: exact, unique: true}"))
    app = one.client("app-us")
    assert one.deposit(app, "ana", occupation="k_aB3").status == one.deposit(app, "ben", occupation="k_Ab3").status == 201
    assert [find(app, occupation=typed).json()["subject"] for typed in ("k_aB3", "k_Ab3")] == ["ana", "ben"]
    for typed in ("k_ab3", " k_aB3", "ｋ_aB3"):
        assert find(app, occupation=typed).code == "vault.find.none"
    assert one.deposit(app, "cleo", occupation="k_aB3").code == "vault.find.taken"
    one.adopt(2, edit=with_lookups())
    changes = run("agreement", "diff", one.folder / "agreement-1.yaml", one.folder / "agreement-2.yaml", check=False)
    assert "as name, unique; before: exactly, unique" in " ".join(changes.stdout.split())
    one.stop()


def test_the_hashes_of_an_erased_person_leave_the_files(tmp_path):
    one = Holdfast(tmp_path)
    one.start(adopt=False)
    one.adopt(1, edit=with_lookups())
    index_entry = re.compile(b"\\x00{15}\\x03f.{11}(.{13})", re.S)  # the index's locker, 'f', the lookup, the value's hash

    def contents(*folders):
        return b"".join(file.read_bytes() for folder in folders for file in folder.rglob("*") if file.is_file())

    def erase_somebody(name):
        """Returns the hashes of the person's earlier and last address, as the write-ahead log has them."""
        app, records = one.client("app-us"), one.dir / "data/records"
        before = set(index_entry.findall(contents(records)))
        for address in (f"{name}@old.example", f"{name}@new.example"):
            assert one.deposit(app, name, email=address).status in (200, 201)
        hashes = set(index_entry.findall(contents(records))) - before
        assert len(hashes) == 2
        assert app.call("DELETE", f"/v1/subjects/{name}").status in (200, 204)
        return hashes

    def is_in(hashes, *folders):
        try:
            held = contents(*folders)
        except FileNotFoundError:  # the server is compacting
            return True
        return any(each in held for each in hashes)

    one.deposit(one.client("app-us"), "stays")
    hashes = erase_somebody("ana")
    one.cli("backup", tmp_path / "b", "--keys", tmp_path / "k", profile="oracle")
    assert not is_in(hashes, tmp_path / "b", tmp_path / "k", one.dir / "data")
    hashes = erase_somebody("ben")
    one.kill()
    one.start(adopt=False)  # which sweeps, as every hour does
    one.wait_for(lambda: not is_in(hashes, one.dir / "data"))
    assert find(one.client("app-us"), email="stays@example.org").json()["subject"] == "stays"
    one.stop()


def test_who_deposits_nobody_is_told_no_id(found):
    found.deposit(found.client("app-us"), "ben")
    answer = find(found.client("treasury"), "oversight", email="BEN@example.org")
    assert answer.status == 200 and "subject" not in answer.json()


def test_two_who_type_the_same_address(found):
    app = found.client("app-us")
    found.deposit(app, "cleo", email="both@example.org", occupation="Pilot")
    assert found.deposit(app, "carl", email="BOTH@Example.org", occupation="baker").status == 201
    several = find(app, email="both@example.org")
    assert (several.status, several.code) == (409, "vault.find.several")
    assert find(app, email="Both@example.org", occupation=" BAKER").json()["subject"] == "carl"
    # What must be unique the second does not get, and hears neither whose it is nor what.
    taken = found.deposit(app, "dora", occupation="  pilot ")
    assert (taken.status, taken.code, taken.json()["where"]) == (409, "vault.find.taken", "profile.occupation")
    assert b"cleo" not in taken.body and b"ilot" not in taken.body
    rows = 'subject,occupation\ndora,PILOT\nemil,Smith\nfred,smith\n'
    summary = app.call("POST", "/v1/collections/profile/import", rows, {"Content-Type": "text/csv"}).json()
    assert (summary["accepted"], summary["rejected"]) == (1, 2)
    assert {error["code"] for error in summary["errors"]} == {"vault.find.taken"}
    assert any(entry["reason"] == "vault.find.taken" for entry in entries(found, "refused"))


def test_what_changes_and_goes_is_found_no_more(found):
    app = found.client("app-us")
    found.deposit(app, "gil", email="old@example.org", occupation="tailor")
    found.deposit(app, "gil", email="new@example.org", occupation="tailor")
    assert find(app, email="old@example.org").code == "vault.find.none"
    assert find(app, email="new@example.org").json()["subject"] == "gil"
    assert app.call("PUT", "/v1/subjects/gil/restriction").status in (200, 204)
    restricted = find(app, email="new@example.org")
    assert (restricted.status, restricted.code) == (404, "vault.find.none"), "not even that somebody is there"
    assert app.call("DELETE", "/v1/subjects/gil").status in (200, 204)
    assert find(app, email="new@example.org").code == "vault.find.none"
    assert found.deposit(app, "hal", email="new@example.org", occupation="tailor").status == 201


@pytest.mark.parametrize("flow, body, status, code", [
    ("login", "{", 400, "find.values"),
    ("login", "[]", 400, "find.values"),
    ("login", "{}", 400, "find.values"),
    ("login", '{"profile.email":"a@b","profile.email":"c@d"}', 400, "find.values"),
    ("login", '{"profile.email":"no address"}', 400, "find.value"),
    ("login", '{"profile.email":"@"}', 400, "find.value"),
    ("login", '{"profile.email":7}', 400, "disclosure.value.text"),
    ("login", '{"profile.email":"\\u0000@b"}', 400, "disclosure.value.text"),
    ("login", json.dumps({"profile.email": "a" * 20000 + "@b"}), 400, "find.values"),
    ("login", '{"profile.zip":"94105"}', 403, "flow.finds"),
    ("account", '{"profile.email":"a@example.org"}', 403, "flow.finds"),
    ("support", '{"profile.email":"a@example.org"}', 403, "flow.party"),
    ("nothing", '{"profile.email":"a@example.org"}', 403, "flow.unknown"),
], ids=lambda value: str(value)[:40])
def test_wrong_input(found, flow, body, status, code):
    answer = found.client("app-us").call("POST", f"/v1/flows/{flow}/find", body, JSON)
    assert (answer.status, answer.code) == (status, code)
    assert b"example.org" not in answer.body


def test_no_value_is_written_down(found):
    app = found.client("app-us")
    found.deposit(app, "ida", email="needle.here@example.org")
    assert find(app, email="NEEDLE.here@example.org").status == 200
    assert find(app, email="needle.gone@example.org").status == 404
    missed = entries(found, "lookup.missed")[-1]
    assert (missed["party"], missed["flow"], missed["lookup"]) == ("app-us", "login", ["profile.email"])
    written = [file for file in found.folder.rglob("*") if file.is_file()]
    assert len(written) > 20
    for file in written:
        assert b"needle" not in file.read_bytes().lower(), file
    verified = found.verify()
    assert verified.returncode == 0, verified.stdout + verified.stderr
    assert "vault.find.none" in found.report("--json")


def test_who_was_there_before_is_found_and_misses_run_out(holdfast):
    app = holdfast.client("app-us")
    for name in ("kim", "lea", "max"):
        holdfast.deposit(app, name)
    assert find(app, email="kim@example.org").code == "flow.unknown"
    holdfast.adopt(2, edit=with_lookups("3 misses per day", "2 subjects per day"))
    holdfast.wait_for(lambda: find(app, email="lea@example.org").status != 503)  # until all are taken in
    first = find(app, email="KIM@example.org")
    assert first.status == 200 and first.json()["subject"] == "kim"
    holdfast.stop()
    holdfast.start()
    app = holdfast.client("app-us")
    assert find(app, email="lea@example.org").status == 200
    # The limit has no room for a third: whether there is one nobody can tell.
    there, nobody = find(app, email="max@example.org"), find(app, email="nobody@example.org")
    assert (there.status, there.code) == (nobody.status, nobody.code) == (429, "limit.exceeded")
    assert there.json()["detail"] == nobody.json()["detail"]
    assert find(app, email="kim@example.org").status == 200, "who is counted already"
    holdfast.adopt(3, edit=with_lookups("3 misses per day"))
    for _ in range(3):
        assert find(app, email="nobody@example.org").code == "vault.find.none"
    for name in ("nobody", "kim"):  # once misses are spent, a refusal must not tell them from hits
        assert find(app, email=f"{name}@example.org").code == "limit.exceeded"
    assert holdfast.verify().returncode == 0
    shown = run("agreement", "show", holdfast.folder / "agreement-3.yaml").stdout
    assert "finds people by profile.email, profile.occupation, with their ids" in shown
    page = run("agreement", "show", holdfast.folder / "agreement-3.yaml", "--html").stdout
    assert "finds people by profile.email" in page and "3 misses per day" in page
    changes = run("agreement", "diff", holdfast.folder / "agreement-1.yaml", holdfast.folder / "agreement-3.yaml", check=False)
    assert "people are found by profile.email as email; before: not at all" in " ".join(changes.stdout.split())
    asked = run("agreement", "ask", "can treasury learn user.contact.email?", holdfast.folder / "agreement-3.yaml").stdout
    assert asked.startswith("Yes") and "profile.email by lookup" in asked


def test_a_row_by_whose_value_nobody_could_be_found_is_told(found):
    rows = '{"subject":"imported-1","email":"n/a"}\n{"subject":"imported-2","email":"two@example.org"}\n'
    done = found.client("app-us").call("POST", "/v1/collections/profile/import", rows, {"Content-Type": "application/x-ndjson"}).json()
    assert (done["accepted"], done["rejected"]) == (1, 1)
    assert (done["errors"][0]["line"], done["errors"][0]["code"]) == (1, "find.value"), done
