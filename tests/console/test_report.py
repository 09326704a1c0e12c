"""The console's report of a real log says what `holdfast report` says, as far as entries tell it."""
import datetime
import json
import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import SMALLEST_MODULE, Client, Holdfast, bring_in, disclose, run  # noqa: E402

JSON = {"Content-Type": "application/json"}
RIGHTS = {"exports": "exported", "restrictions": "restricted", "restrictions_lifted": "unrestricted", "objections": "objected",
          "consents": "consented", "choices_withdrawn": "choice-withdrawn", "erasures_asked": "erasure-asked", "erasures_done": "erasure-done"}
TODAY = datetime.datetime.now(datetime.timezone.utc).date()
LAST_DAYS = {name: str(TODAY + datetime.timedelta(days)) for name, days in (("agreement", 400), ("history", -2), ("support", 10))}


def next_version(text):
    rescue = ("  rescue:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
              "    limit: 20 subjects per day\n    by: emergency\n"
              "  desk:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
              "    by: request\n    approved-by: trustee\n    for-at-most: 4h\n    subjects-at-most: 20\n    erase-within: 14d\n")
    rules = "\n  emergency: {signed-by: overseer, for-at-most: 4h}\n  suspend: {signed-by: overseer}\n"
    rules += f"  lost-key: {{signed-by: any 2}}\nuntil: {LAST_DAYS['agreement']}\n"
    for flow in ("history", "support"):
        text = text.replace(f"  {flow}:\n", f"  {flow}:\n    until: {LAST_DAYS[flow]}\n")
    return text.replace("birthdate: year", "birthdate: month").replace("flows:\n", "flows:\n" + rescue, 1).rstrip() + rules


def replace_lost_key(holdfast, version):
    """The overseer's, by the two others."""
    key = holdfast.folder / "new.key"
    run("key", "new", "treasury", "-o", key)
    fresh = run("key", "show", key).stdout.strip()
    holdfast.adopt(version, signers=("bytedance", "oracle"), edit=lambda text: next_version(text).replace(holdfast.vkeys["treasury"], fresh))
    key.replace(holdfast.folder / "treasury.key")


def give_orders(holdfast):
    """One emergency that was ended and reviewed, one that is open, and something that was stopped and let go on."""
    def order(*words, key="treasury"):
        run(*words, "--key", holdfast.folder / f"{key}.key", "--dir", holdfast.dir)

    operator = holdfast.client("bytedance")
    for purpose in ("a person is missing", "the flood of December"):
        order("emergency", "open", "rescue", "--for", "2h", "--purpose", purpose)
        assert disclose(operator, "rescue", "s1").status == 200
        if purpose.startswith("a person"):
            order("emergency", "close", "rescue")
            order("emergency", "review", "rescue", "--statement", "one release, as it should be", key="bytedance")
    order("suspend", "app-us", "--reason", "a trial")
    order("resume", "app-us")


def ask_for_tickets(holdfast):
    """One that was refused, one that was ended, one that is open and one that waits."""
    operator, key = holdfast.client("bytedance"), ("--key", holdfast.folder / "oracle.key", "--dir", holdfast.dir)
    wanted = json.dumps({"flow": "desk", "purpose": "a login that is lost", "subjects": 5})
    refused, ended, approved, _ = (str(operator.call("POST", "/v1/tickets", wanted, JSON).json()["ticket"]) for _ in range(4))
    run("ticket", "refuse", refused, "--reason", "too many", *key)
    assert operator.call("DELETE", f"/v1/tickets/{ended}").status == 200
    run("ticket", "approve", approved, "--for", "90m", "--subjects", "3", *key)
    for subject in ("s1", "s1", "s2"):
        assert operator.call("GET", f"/v1/flows/desk/subjects/{subject}", headers={"Holdfast-Ticket": approved}).status == 200


@pytest.fixture(scope="module")
def used(tmp_path_factory):
    """A server on which everything happened that a report tells of, under three versions of the agreement."""
    holdfast = Holdfast(tmp_path_factory.mktemp("report")).start()
    try:
        app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
        for i in range(6):
            holdfast.deposit(app, f"s{i}")
            disclose(operator, "support", f"s{i}")
        bring_in(app, "views", [{"subject": "s1", "event": str(i), "video": f"v{i}"} for i in range(4)])
        record = "/v1/collections/views/subjects/s1/records"
        assert app.call("PATCH", f"{record}/1", '{"video": "v9"}', JSON).status == 200
        assert app.call("DELETE", f"{record}/2").status == 200
        assert app.call("GET", "/v1/collections/profile/subjects").status == 200
        assert disclose(operator, "account", "s1").status == 403
        for method, path, body in (("PUT", "restriction", None), ("DELETE", "restriction", None),
                                   ("PUT", "choices/marketing", '{"choice": "objected"}'), ("PUT", "choices/functional", '{"choice": "consented"}'),
                                   ("DELETE", "choices/functional", None), ("GET", "export", None)):
            assert app.call(method, f"/v1/subjects/s1/{path}", body, JSON if body else {}).status == 200
        assert holdfast.subject_client("s2").call("GET", "/v1/subjects/s2/export").status == 200
        holdfast.release_module(SMALLEST_MODULE)
        assert disclose(app, "feed", "s1").status == 500  # it puts out nothing, and is contained
        holdfast.adopt(2, edit=next_version)
        ask_for_tickets(holdfast)
        replace_lost_key(holdfast, 3)  # which ends them all
        ask_for_tickets(holdfast)
        give_orders(holdfast)
        for i in range(3):
            disclose(operator, "support", f"s{i}")
            disclose(app, "account", f"s{i}")
        assert app.call("DELETE", "/v1/subjects/s3").status == 200
        assert app.call("DELETE", "/v1/subjects/s2").status == 200
        [notice] = operator.call("GET", "/v1/notices").json()["notices"]
        outcome = json.dumps({"outcome": "incomplete", "notices": [notice["notice"]]})
        assert operator.call("POST", "/v1/notices/outcomes", outcome, {"Content-Type": "application/json"}).status == 200
        assert operator.call("POST", f"/v1/notices/{notice['notice']}/acknowledgement").status == 200
        if "console_url" in holdfast.ready:
            link = holdfast.client("treasury").call("POST", "/v1/console/links").json()["url"].split("#/enter/")[1]
            entered = Client(holdfast.ready["console_url"], None).call(
                "POST", "/console-api/enter", json.dumps({"link": link}), {**JSON, "Holdfast-Console": "1"})
            assert entered.status == 200
        run("backup", holdfast.folder / "records", "--keys", holdfast.folder / "backup-keys", "--dir", holdfast.dir, "--as", "oracle")
        yield holdfast
    finally:
        holdfast.stop()


def told_by_program(used, *period):
    parties = [word for key in used.vkeys.values() for word in ("--party", key)]
    return json.loads(run("report", used.evidence_url, *parties, "--json", *period).stdout)


def without(rows, *names):
    return [{name: value for name, value in row.items() if name not in names} for row in rows]


def check(console, program):
    for name in ("agreement", "subjects_country", "trustee", "recipients", "refusals", "retention", "emergencies", "tickets",
                 "ends", "replaced_keys", "disclosures", "countries"):
        assert console[name] == program[name], name
    for name in ("entries", "first_entry", "last_entry"):
        assert console.get(name) == program["period"].get(name), name
    # The agreement's limits stand there as it has them; `method` is the same sentence for all.
    assert without(console["flows"], "limits") == without(program["flows"], "limits", "method")
    handled = [{"count": row.get("records", row.get("subjects")), "what": "deposited", **row} for row in program["deposits"] + program["handled"]]
    assert console["deposits"] + console["handled"] == without(handled, "records", "subjects")
    if "sign_ins" in program:
        assert console["sign_ins"] == program["sign_ins"]
    rights = program["rights"]
    for theirs, ours in RIGHTS.items():
        assert console["rights"][ours] == rights[theirs]["from"], ours
    assert console["rights"]["export_bytes"] == rights["exports"]["bytes"]
    assert console["rights"]["passed_on"] == rights["exports"]["passed_on"]
    assert console["rights"]["erasures"] == rights["erasures"]
    changes = {row["entry"]: row for row in program["changes"]}
    assert {row["entry"] for row in console["changes"]} == set(changes)
    for row in console["changes"]:
        for name in set(row) & set(changes[row["entry"]]) - {"by"}:
            assert row[name] == changes[row["entry"]][name], (row, name)


def milliseconds(moment):
    return int(datetime.datetime.fromisoformat(moment.replace("Z", "+00:00")).timestamp() * 1000 + 0.5)


def test_it_says_what_the_program_says(used):
    whole = told_by_program(used)
    second = next(row["at"] for row in whole["changes"] if row.get("version") == 2 and row["kind"] == "agreement.adopted")
    end = "2100-01-01T00:00:00Z"
    during = next(row["first"] for row in whole["flows"] if row["flow"] == "rescue")
    assert [one["reviewed"] for one in whole["emergencies"]] == [True, False]
    assert [one["state"] for one in whole["tickets"]] == ["refused", "ended", "ended", "ended", "refused", "ended", "open", "waiting"]
    assert [one["ended"] for one in whole["ends"]] == [False, True, False]
    assert [one["party"] for one in whole["replaced_keys"]] == ["treasury"]
    periods = [(during, end), ("2000-01-01T00:00:00Z", end), ("2000-01-01T00:00:00Z", second), (second, end), (end, "2101-01-01T00:00:00Z")]
    times = [str(milliseconds(at)) for period in periods for at in period]
    done = subprocess.run(["node", ROOT / "tests/console/report.mjs", f"{used.evidence_url}/", *times],
                          cwd=packages.install(), capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    assert whole["flows"] and whole["refusals"] and whole["handled"] and whole["rights"]["erasures"]
    for (since, until), line in zip(periods, done.stdout.splitlines(), strict=True):
        console = json.loads(line)
        assert console.pop("forged") == []
        check(console, told_by_program(used, "--from", since, "--to", until))


@needs_browser
def test_pages_show_ends_and_replaced_keys(used):
    given = {"chromium": CHROMIUM, "url": used.url, "console": used.ready["console_url"], "dir": str(used.dir), "dist": str(ROOT / "console/dist"),
             "lastDays": LAST_DAYS}
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/ends.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
