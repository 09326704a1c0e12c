"""Parties' legal names and contacts in every output, and the report's totals by country."""
import html
import json

import pytest
from holdfast import Holdfast, run
from named_parties import FIRST_NAME, MARKUP, SCRIPT, add_history, named


@pytest.fixture(scope="module")
def used(tmp_path_factory):
    holdfast = Holdfast(tmp_path_factory.mktemp("identity")).start(adopt=False)
    try:
        add_history(holdfast)
        yield holdfast
    finally:
        holdfast.stop()


def assert_stays_text(page):
    assert "<img" not in page and 'href="javascript' not in page
    assert f"<bdi>{MARKUP}</bdi>" in html.unescape(page)


def report(used, *options):
    return run("report", used.evidence_url, *(word for key in used.vkeys.values() for word in ("--party", key)), *options).stdout


def test_show_has_them_in_each_format(used):
    def show(*options):
        return run("agreement", "show", used.folder / "agreement-2.signed", *options).stdout

    assert f"legal name: {MARKUP}\n" in show() and f"contact: {SCRIPT}\n" in show()
    parties = {party["name"]: party for party in json.loads(show("--json"))["parties"]}
    assert (parties["bytedance"]["legal_name"], parties["bytedance"]["contact"]) == (MARKUP, "privacy@operator.example")
    assert not {"legal_name", "contact"} & parties["app-us"].keys()
    assert_stays_text(show("--html"))
    assert r"| bytedance | \<img src=x onerror=alert(1)\> \| \*Clips\* \& Co. | privacy@operator.example |" in show("--md")


def test_diff_shows_a_changed_added_or_removed_one(used):
    def changes(before, after):
        paths = [used.folder / "before.yaml", used.folder / "after.yaml"]
        for version, (path, edit) in enumerate(zip(paths, (before, after)), 1):
            path.write_text(used.agreement(version, edit))
        done = run("agreement", "diff", *paths, "--json", check=False)
        assert done.returncode == 1
        return {change["text"] for change in json.loads(done.stdout)["changes"] if change["kind"] == "alters"}

    assert changes(named("A Ltd", "a@a.example"), named("B Ltd", "b@b.example")) == {
        'the legal name of \'bytedance\' is "B Ltd"; before: "A Ltd"', 'the contact of \'bytedance\' is "b@b.example"; before: "a@a.example"'}
    assert 'the legal name of \'oracle\' is "Example Custody, Inc."; before: none' in changes(str, named())
    assert f'the contact of \'treasury\' is none; before: "{SCRIPT}"' in changes(named(), str)


def test_an_export_names_each_recipient_as_it_was_then(used):
    held = used.subject_client("u-2").call("GET", "/v1/subjects/u-2/export").json()
    assert sorted((one["legal-name"], one["times"]) for one in held["recipients"]) == [(MARKUP, 1), (FIRST_NAME, 1)]
    assert [(one["name"], one.get("legal-name"), one["contact"], one["in-force"]) for one in held["parties"]] == [
        ("bytedance", MARKUP, "privacy@operator.example", True),
        ("oracle", "Example Custody, Inc.", "https://trustee.example/privacy?lang=en", True),
        ("treasury", None, SCRIPT, True),
        ("bytedance", FIRST_NAME, "old@operator.example", False),
    ]


def test_the_report_keeps_two_legal_names_apart_and_adds_up_by_country(used):
    told = json.loads(report(used, "--json"))
    operator = {one["party"]["legal_name"]: one for one in told["recipients"] if one["party"]["name"] == "bytedance"}
    assert {name: one["releases"] for name, one in operator.items()} == {FIRST_NAME: 2, MARKUP: 3}
    columns = ("country", "abroad", "parties", "releases", "exports_and_links", "subjects", "records")
    assert [tuple(row[column] for column in columns) for row in told["countries"]] == [
        ("CN", True, ["bytedance"], 5, 0, 3, 5), ("IE", True, ["app-us"], 1, 1, 2, 1), ("US", False, ["app-us"], 1, 1, 2, 1)]
    assert told["countries"][0]["bytes"] == sum(one["bytes"] for one in operator.values())
    page = report(used)
    assert_stays_text(page)
    assert "▲ abroad: IE" in page.split('id="countries"')[1].split("</table>")[0]


def test_the_page_of_an_export_says_whom_to_contact(used):
    page = used.cli("export", "u-2", "--html").stdout
    assert_stays_text(page)
    assert f"<bdi>{SCRIPT}</bdi>" in html.unescape(page.split("Whom to contact")[1])
