"""What the agreement commands say about an escrow and a new trustee, without a server."""
import json

import pytest
from holdfast import run

DRAFT = """\
holdfast: 1
agreement: shop
version: 1
subjects: {country: US}
parties:
  maker: {role: operator, country: CN}
  keeper: {role: trustee, country: US}
  watcher: {role: overseer, country: US}
  agent: {role: recipient, country: CH}
  desk: {role: recipient, country: US}
escrow: {keyholders: [maker, watcher, agent], threshold: 2}
collections:
  profile: {from: [desk], keep: 5y, fields: {email: {type: text, category: user.contact.email}}}
flows:
  account: {to: desk, use: essential.service, gives: {profile: {email: clear}}, erase-within: 30d}
auditors: [keeper]
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  trustee: {signed-by: [operator, overseer]}
"""
SHARING = DRAFT.replace("country: CH", "country: CH, shares-with: [maker]")
SUCCESSION = DRAFT.replace("version: 1", "version: 2").replace("keeper", "newco")
UNSAVED = SHARING + """\
  module: {signed-by: [operator, trustee]}
workloads:
  site:
    runs-as: desk
    collects: [user.financial]
    snapshots: none
"""
SAVED = UNSAVED.replace("snapshots: none", "snapshots: {keep: 7d}")


@pytest.fixture
def draft(tmp_path):
    def write(text, name="draft.yaml"):
        (tmp_path / name).write_text(text)
        return tmp_path / name
    return write


@pytest.fixture
def keyed(tmp_path, draft):
    """Writes a draft with the keys of its parties, and a new log key."""
    def new_key(name, file):
        return run("key", "new", name, "-o", tmp_path / f"{file}.key").stdout.strip()
    keys = {party: new_key(party, party) for party in ("maker", "keeper", "watcher", "agent", "newco")}

    def write(text, name):
        path = draft(text, f"{name}.yaml")
        options = [f"--party={key}" for party, key in keys.items() if party in text]
        run("agreement", "add-keys", path, *options, "--log-key", new_key("log.example", name))
        return path
    return write


def ask(question, path):
    return json.loads(run("agreement", "ask", question, path, "--json", check=False).stdout)


def sign(path, party, *more):
    return run("agreement", "sign", path, "--key", path.parent / f"{party}.key", *more, check=False)


def test_one_share_is_a_note(draft):
    answer = ask("can CN learn user.contact?", draft(DRAFT))
    assert not answer["answer"] and not answer["ways"]
    assert any("share of 'maker'" in note and "any 1 of 'agent', 'watcher'" in note for note in answer["notes"])
    holders, together = ask("who can learn user.contact?", draft(DRAFT))["sentence"].split("Together")
    assert "maker" not in holders and "any 2 of 'agent', 'maker', 'watcher'" in together


@pytest.mark.parametrize("text, who, other", [(SHARING, "maker", "agent"), (DRAFT.replace("CH", "CN"), "CN", "maker")], ids=["party", "country"])
def test_shares_count_together(draft, text, who, other):
    answer = ask(f"can {who} learn user.contact as clear?", draft(text))
    assert answer["answer"] and "the shares of 'agent', 'maker'" in answer["path"][1]["text"]
    carried = answer["ways"][0]["carries"][0]
    assert carried["channel"] == "escrow" and carried["while_suspended"] and carried["while_restricted"]
    assert not ask(f"can {other} learn user.contact?", draft(text))["answer"]


def test_a_workload_can_pass_a_share_on(draft):
    text = DRAFT + """\
  module: {signed-by: [operator, trustee]}
workloads:
  site:
    runs-as: agent
    collects: [user.name]
    destinations:
      home: {host: maker.example, port: 443, party: maker, use: analytics, limit: 1MiB per day}
"""
    text = text.replace("country: CH", "country: US, operated-by: keeper")
    assert ask("can maker learn user.contact?", draft(text))["answer"]
    assert not ask("can maker learn user.contact?", draft(text.replace("threshold: 2", "threshold: 3")))["answer"]


@pytest.mark.parametrize("old, new, code", [
    ("[maker, watcher, agent]", "[keeper, agent]", "analysis.escrow.threshold"),
    ("  trustee:", "#", "analysis.escrow.succession"),
    ("escrow:", "#", "analysis.escrow.missing"),
])
def test_terms_that_cannot_replace_a_trustee_fail_the_strict_check(draft, old, new, code):
    run("agreement", "check", "--strict", draft(DRAFT))
    assert code in run("agreement", "check", "--strict", draft(DRAFT.replace(old, new)), check=False).stdout


@pytest.mark.parametrize("text, expected", [
    (SHARING, "enough shares reach CN"),
    (SUCCESSION, "a new trustee holds all data: 'newco'"),
    (DRAFT.replace("threshold: 2", "threshold: 3"), "before: any 2 of"),
    (DRAFT.replace("threshold: 2", "threshold: 2, max-age: 9d"), "overdue after 9 days"),
    (DRAFT + f'gap: {{from: 5, to: 9, root: "{"A" * 43}="}}\n', "up to 4 more are lost"),
], ids=["sharing", "trustee", "threshold", "age", "gap"])
def test_diff_shows_changes_of_custody(draft, text, expected):
    done = run("agreement", "diff", draft(DRAFT, "old.yaml"), draft(text), check=False)
    assert done.returncode == 1 and expected in done.stdout


def test_every_format_shows_the_escrow(draft):
    for options in ([], ["--md"], ["--html"]):
        assert "Backups are in escrow" in run("agreement", "show", draft(DRAFT), *options).stdout
    shown = json.loads(run("agreement", "show", draft(DRAFT), "--json").stdout)
    assert shown["escrow"] == {"keyholders": ["maker", "watcher", "agent"], "threshold": 2, "max_age_s": 172800}
    assert shown["changes"]["trustee"] == {"signed_by": ["maker", "watcher"]}


def test_keyholders_at_the_threshold_learn_what_snapshots_hold(draft):
    prohibition = "prohibitions: [{never: user.financial, to: {country: CN}}]\n"
    for text, learns in ((SAVED, True), (UNSAVED, False), (SAVED.replace("threshold: 2", "threshold: 3"), False)):
        assert ask("can CN learn user.financial?", draft(text))["answer"] == learns
        done = run("agreement", "check", draft(text + prohibition), check=False)
        assert (done.returncode != 0) == ("agreement.prohibition.broken" in done.stdout + done.stderr) == learns


def test_show_and_diff_state_how_long_snapshots_keep_erased_people(draft):
    for options in ([], ["--md"], ["--html"]):
        assert "Erased people stay in them for 7 days" in run("agreement", "show", draft(SAVED), *options).stdout
    assert json.loads(run("agreement", "show", draft(SAVED), "--json").stdout)["workloads"][0]["snapshots"] == {"every_s": 86400, "keep_s": 604800}
    for old, new, expected in ((UNSAVED, SAVED, "get all that it holds"), (SAVED, UNSAVED, "does not move"),
                               (SAVED, SAVED.replace("7d", "9d"), "for 9 days")):
        done = run("agreement", "diff", draft(old, "old.yaml"), draft(new), check=False)
        assert done.returncode == 1 and expected in done.stdout


def test_check_names_what_does_not_move(draft):
    database = "    destinations: {db: {host: db.example, port: 5432, protocol: tcp, party: keeper, use: essential.service, limit: 1GiB per day}}\n"
    mirrored = DRAFT.replace("{country: US}", "{country: US, served-by: [desk], mirrored-by: {party: desk, erase-within: 7d}}")
    for text, expected in ((SAVED, []), (UNSAVED, ["volumes"]), (SAVED + database, ["db.example:5432"]), (mirrored, ["that 'desk' mirrors"])):
        done = run("agreement", "check", draft(text))
        notes = [line for line in (done.stdout + done.stderr).splitlines() if "not move to a successor" in line]
        assert len(notes) == len(expected) and all(word in note for word, note in zip(expected, notes))
        run("agreement", "check", "--strict", draft(text))


def test_the_version_in_force_decides_who_signs(keyed):
    in_force = ("--in-force", keyed(DRAFT, "first"))
    path = keyed(SUCCESSION, "next")
    assert "does not count" in sign(path, "newco", *in_force).stderr
    assert "cli.agreement.signer" in sign(path, "first", *in_force).stderr
    assert "still to sign: watcher\n" in sign(path, "maker", *in_force).stdout
    assert "Next: holdfast takeover" in sign(path, "watcher", *in_force).stdout

    path = keyed(SUCCESSION.replace("to: desk", "to: maker"), "wider")
    assert "also changes 'flows'" in sign(path, "maker", *in_force).stdout
    assert "counts only if the version in force names it" in sign(path, "keeper").stderr
    assert "Next: holdfast takeover" in sign(path, "watcher", *in_force).stdout

    path = keyed(DRAFT.replace("version: 1", "version: 2"), "rekeyed")
    assert ["--offline" in sign(path, party, *in_force).stdout for party in ("maker", "watcher", "keeper")] == [False, False, True]
