"""Every output names the same parties as having had all data."""
import json

from custody.people import audit, order, outcome
from custody.rig import Incumbent, error_code
from enrolling import invite, turn_on_enrolment
from holdfast import run
from social import App


def holders_everywhere(server, sentence):
    """Returns `holders`, once all outputs agree on it, and each text has the sentence."""
    holders = server.status()["holders"]
    assert holders == json.loads(server.verify("--json", check=True).stdout)["custody"]["holders"]
    assert holders == json.loads(server.report("--json"))["custody"]["holders"] == App(server).export("ana")["holders"]
    keys = (f"--party={server.folder / party}.vkey" for party in ("bytedance", "oracle", "treasury"))
    asked = run("agreement", "ask", f"who could have had access on {holders[-1]['since'][:10]}?", server.evidence_url, *keys)
    page = server.cli("export", "ana", "--html", profile="app-us")
    for text in (server.cli("status", profile="treasury").stdout, server.verify().stdout, server.report(), asked.stdout, page.stdout):
        assert sentence in text
    return holders


def test_the_overseer_suspends_a_successor_which_stays_in_the_history(old):
    new = old.successor()
    new.sign(edit=lambda text: text.replace("role: trustee, country: US", "role: trustee, country: SG, legal-name: Straits Custody"))
    new.take_over("--copy-only")
    order(old, "suspend", "newco")
    for words in (["--copy-only"], []):
        assert error_code(new.take_over(*words, check=False)) == "party.suspended"
    assert old.client("newco").call("POST", "/v1/handover/stop").code == "party.suspended" and outcome(old, "ana") == 200
    order(old, "resume", "newco")
    new.take_over("--copy-only")
    old.adopt(2)
    old.stop()
    holders = holders_everywhere(old.start(), "newco (Straits Custody, SG, abroad) could copy all data")
    assert [(each["party"], each["role"], each["current"]) for each in holders] == [("oracle", "trustee", True), ("newco", "successor", False)]


def test_a_rehearsal_needs_the_quorum_and_a_party_that_may_have_all_data(old, tmp_path):
    file = tmp_path / "rehearsal.order"

    def allow(*words, signer):
        return old.cli("escrow", "allow-rehearsal", *words, "--key", tmp_path / f"{signer}.key", profile=signer, check=False)

    assert allow("agent", "-o", file, signer="bytedance").returncode == 2
    allow("bytedance", "--until", "2d", "-o", file, signer="bytedance")
    assert error_code(allow("--order", file, signer="treasury")) == "agreement.rehearsal.prohibited"
    allow("agent", "--until", "2d", "-o", file, signer="bytedance")
    assert error_code(allow("--order", file, signer="oracle")) == "agreement.rehearsal.quorum"
    assert error_code(old.cli("suspend", "--order", file, "--key", tmp_path / "treasury.key", profile="treasury", check=False)) == "cli.order.other"
    assert allow("--order", file, signer="treasury").returncode == 0 and "— treasury" in file.read_text()
    assert holders_everywhere(old, "agent (US) was allowed to open a backup")[-1]["current"]
    assert [each["to"] for each in App(old).export("ana")["channels"] if each["channel"] == "custody"] == ["oracle", "agent"]

    (tmp_path / "scratch").mkdir()
    run(*old.rehearsal_words(old.fetch(), file, tmp_path / "scratch"))
    sentence = f"backup {old.fetched['backup']} passed; the deletion of what it restored is only its claim"
    assert holders_everywhere(old, sentence)[-1] == old.status()["rehearsal"]
    assert sentence in run("doctor", "--dir", old.dir, check=False).stdout


def test_a_flow_through_the_trustee_gives_it_no_veto_and_the_overseer_verifies_as_before(tmp_path):
    def edit(text):
        flow = "  reads: {to: subject via oracle, use: essential.service, gives: {profile: {email: clear}}}\n"
        return text.replace("flows:\n", "flows:\n" + flow) + "auditors: [treasury]\n"

    with Incumbent(tmp_path, ["notary"], edit) as old:
        turn_on_enrolment(old)
        assert old.start().deposit(old.client("app-us"), "ana").status == 201
        pinned = ("--log-key", old.log_key, "--state", tmp_path / "state", "--json")
        size = json.loads(audit(old, *pinned, check=True).stdout)["log"]["size"]
        profile = tmp_path / "profile"
        run("enrol", invite(old, "treasury", "--server", old.url), "--dir", profile, "--signing-key", tmp_path / "treasury.key")
        (profile / "keys/first-signers.vkeys").write_text("".join(key + "\n" for key in old.vkeys.values()))
        by_profile = ("verify", "--dir", profile, "--as", "treasury", "--state", profile / "state")
        run(*by_profile)
        new = old.successor()
        turn_on_enrolment(new)
        assert "subject via newco" in new.sign().read_text()
        new.take_over()
        assert outcome(new.start(), "ana", "support", "bytedance") == 200, "this flow waits for the witness"
        verified = json.loads(audit(new, *pinned, check=True).stdout)
        assert (verified["verdict"], verified["checked_from"]) == ("good", size)
        run("enrol", invite(new, "treasury", "--server", new.url), "--dir", profile, "--successor")
        assert "\nGOOD" in run(*by_profile).stdout
        holders = holders_everywhere(new, "oracle (US) held all data as the trustee")
        assert holders == verified["custody"]["holders"] and holders[1]["took-over"]


def test_the_person_and_the_trustee_are_told_about_snapshots(tmp_path):
    def edit(text):
        text = text.replace("parties:\n", "parties:\n  site: {role: recipient, country: US}\n")
        text = text.replace("changes:\n", "changes:\n  workload: {signed-by: [operator, overseer]}\n")
        return text + "auditors: [treasury]\nworkloads: {web: {runs-as: site, snapshots: {keep: 7d}}}\n"

    with Incumbent(tmp_path, edit=edit) as old:
        assert old.start().deposit(old.client("app-us"), "ana").status == 201
        assert App(old).export("ana")["workloads"][0]["snapshots-kept-seconds"] == 7 * 86400
        assert "An erased person stays in them for up to 7 days" in old.cli("export", "ana", "--html", profile="app-us").stdout
        for done in (old.cli("status", profile="treasury"), run("doctor", "--dir", old.dir, check=False)):
            assert "workload web: no snapshot yet" in done.stdout
