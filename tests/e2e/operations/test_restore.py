"""A restored store has forgotten what happened after its backup. Nothing from that time may act on later data."""
import shutil

from holdfast import RECREATE, run


def test_a_restore_ends_tickets_and_emergencies_and_their_orders_do_not_count_again(scenario):
    scenario.put("ana", language="en")
    early = scenario.backup()
    ticket = scenario.ask_ticket().json()["ticket"]
    approval = scenario.sign_order("ticket", "approve", ticket)
    emergency = scenario.sign_order("emergency", "open", "rescue", "--for", "1h", "--purpose", "a person is missing")
    assert [scenario.give(order).status for order in (approval, emergency)] == [201, 201]
    assert scenario.by_ticket("ana", ticket).status == 200
    scenario.restore(scenario.backup())
    assert scenario.by_ticket("ana", ticket).code == "ticket.ended"
    assert scenario.operator.call("GET", "/v1/flows/rescue/subjects/ana").code == "flow.shut"
    assert "store.restored" in (scenario.folder / "server.log").read_text()
    assert scenario.report("--json").count("restored from a backup") == 1

    scenario.restore(early)
    assert scenario.give(emergency).code == "order.old"
    later = scenario.ask_ticket()
    number = later.json()["ticket"]
    assert number > 2 ** 40 and scenario.app.call("GET", f"/v1/entries/{later.headers['Holdfast-Receipt']}").json()["ticket"] == number
    assert scenario.give(approval).code == "ticket.unknown"
    assert scenario.give(scenario.sign_order("ticket", "approve", number)).status == 201
    scenario.stop()
    scenario.start()
    assert scenario.by_ticket("ana", number).status == 200, "a plain restart ends nothing"
    assert scenario.verify().returncode == 0 and f'"ticket":{number}' in scenario.report("--json").replace(" ", "")
    assert scenario.verify().stdout.count("RESTORED  entry") == 1
    asked = scenario.cli("ticket", "ask", "desk", "--purpose", "a lost login", profile="bytedance").stdout
    assert scenario.give(scenario.sign_order("ticket", "approve", asked.split()[-1])).status == 201


def test_newer_keys_complete_the_erasures_that_the_log_has_lost(scenario):
    pseudonyms = {}
    for subject in ("erased", "returned", "stays"):
        scenario.put(subject, language="en", email=f"{subject}@example.org")
        pseudonyms[subject] = scenario.operator.call("GET", f"/v1/flows/parcels/subjects/{subject}").headers["Holdfast-Pseudonym"]
    monday = scenario.backup()
    for subject in ("erased", "returned"):
        scenario.erase(subject)
    stale_notice = scenario.notices()[-1]["notice"]
    for subject in ("returned", "newcomer"):
        scenario.put(subject, RECREATE, language="fr")
    scenario.restore(monday, keys=scenario.backup())
    assert scenario.operator.call("POST", f"/v1/notices/{stale_notice}/acknowledgement").code == "notice.stale"
    notices = scenario.notices()
    assert {each["pseudonym"] for each in notices} == {pseudonyms["erased"], pseudonyms["returned"]}
    assert scenario.operator.call("POST", f"/v1/notices/{notices[-1]['notice']}/acknowledgement").json()["acknowledged"] == 2
    for subject in ("erased", "returned", "newcomer"):
        assert scenario.read(subject).code == "vault.subject.unknown"
        assert (scenario.put(subject, language="en").status == 409) == (subject != "newcomer")
        assert scenario.put(subject, RECREATE, email=f"{subject}@example.org").status < 300
    assert scenario.read("stays").status == 200 and scenario.verify().returncode == 0


def lose_rights_after_a_backup(scenario):
    for subject in ("erased", "restricted", "stays"):
        scenario.put(subject, language="en")
    backup = scenario.backup()
    scenario.erase("erased")
    scenario.cli("restrict", "restricted")
    scenario.stop()
    return backup


def test_a_restored_server_releases_nothing_until_the_loss_is_accepted(scenario):
    backup = lose_rights_after_a_backup(scenario)
    shutil.rmtree(scenario.dir / "data")
    assert "holdfast store settle" in run("restore", backup, "--keys", f"{backup}-keys", "--to", scenario.dir / "data").stdout
    for _ in range(2):
        scenario.start()
        assert {scenario.read(each).code for each in ("erased", "stays")} == {"recovery.unsettled"}
        assert scenario.app.call("GET", "/v1/subjects/erased/export").code == "recovery.unsettled"
        assert "BAD   recovery" in run("doctor", "--dir", scenario.dir, check=False).stdout
        scenario.stop()
    assert scenario.start().erase("erased").status == 200
    scenario.settle()
    assert [scenario.read(each).status for each in ("erased", "stays")] == [404, 200] and scenario.verify().returncode == 0


def test_a_restore_takes_the_newer_entries_from_the_former_store(scenario):
    backup = lose_rights_after_a_backup(scenario)
    (scenario.dir / "data").rename(scenario.dir / "data.old")
    assert "Appended" in run("restore", backup, "--keys", f"{backup}-keys", "--to", scenario.dir / "data").stdout
    scenario.start()
    assert [scenario.read(each).status for each in ("erased", "restricted", "stays")] == [404, 403, 200]
    assert scenario.put("erased", language="en").code == "subject.erased" and scenario.verify().returncode == 0


def test_a_restore_warns_of_keys_that_are_older_than_the_records(scenario):
    first, second = scenario.backup(), scenario.backup()
    for number, (records, keys, warns) in enumerate(((second, first, True), (first, second, False), (first, first, False))):
        done = run("restore", records, "--keys", f"{keys}-keys", "--to", scenario.folder / f"restored-{number}")
        assert ("the keys are older than the records" in done.stderr) == warns


def test_a_snapshot_that_is_marked_counts_as_a_restore(scenario):
    scenario.put("ana", language="en")
    scenario.stop()
    shutil.copytree(scenario.dir / "data", scenario.folder / "snapshot")
    lost = scenario.start().put("ana", language="fr").headers["ETag"]
    assert run("store", "mark-restored", "--dir", scenario.dir, check=False).returncode != 0, "the server still runs"
    scenario.stop()
    shutil.rmtree(scenario.dir / "data")
    shutil.move(scenario.folder / "snapshot", scenario.dir / "data")
    run("store", "mark-restored", "--dir", scenario.dir)
    scenario.start().put("ana", language="de")
    assert scenario.put("ana", {"If-Match": lost}, language="fr").status == 412
