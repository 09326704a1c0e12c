"""A party delegates to its staff. tests/cases/evidence/staff-*.case has the ledger's rules."""
import json
import re

import pytest
import yaml

from holdfast import ROOT, run
from scenario import JSON, Scenario, with_scenario
from test_sign_in import Browser, signed
from workload_api import PROTOCOL

NAME = "Zoë Núñez"
POWERS = "read,decide-tickets,review-emergencies,suspend"
TEXT = {"Content-Type": "text/plain"}


def with_staff(text):
    text = with_scenario(text).replace("approved-by: trustee", "approved-by: overseer")
    text = re.sub(r"\{role: (overseer|trustee),", rf"\g<0> may-delegate: [{POWERS}],", text)
    return text + "  suspend: {signed-by: overseer}\nauditors: [treasury]\n"


@pytest.fixture
def one(tmp_path):
    server = Scenario(tmp_path)
    server.adopt(2, edit=with_staff)
    yield server
    server.stop()


def order(one, *words, key="treasury"):
    """The command's result, or its error code."""
    done = run(*words, "--key", one.folder / f"{key}.key", "--dir", one.dir, "--json", check=False)
    return json.loads(done.stdout) if done.returncode == 0 else json.loads(done.stderr)["error"]["code"]


def delegate(one, *words, powers=POWERS, party="treasury", name=NAME):
    public = one.folder / "staff.vkey"
    if not public.exists():
        public.write_text(run("key", "new", f"staff@{party}", "-o", one.folder / "staff.key").stdout)
    return order(one, "staff", "delegate", public, "--name", name, "--powers", powers, "--until", "30d", *words, key=party)


def sign_in(one, party="treasury", code=None):
    browser = Browser(one)
    text = browser.call("POST", "/console-api/challenge", json.dumps({"party": party}), JSON).json()["text"]
    answer = browser.call("POST", "/console-api/sign-in", signed(text, one.folder / "staff.key"), TEXT)
    assert answer.json().get("code") == code
    return browser


def test_staff_act_under_their_own_name_until_they_are_revoked(one):
    one.put("ana", language="en")
    receipt = delegate(one)["receipt"]
    one.stop()
    one.start()
    browser, idle = sign_in(one), sign_in(one)
    assert browser.session()["staff"]["name"] == NAME
    sign_in(one, "oracle", "staff.power")
    ticket = one.ask_ticket().json()["ticket"]
    order(one, "ticket", "approve", ticket, key="staff")
    assert one.by_ticket("ana", ticket).status == 200
    order(one, "suspend", "bytedance", key="staff")
    assert one.by_ticket("ana", ticket).code == "party.suspended"
    assert order(one, "resume", "bytedance", key="staff") == "staff.power"

    listed = one.cli("staff", "list", profile="treasury").stdout
    key = listed.split()[0]
    assert f"{key} ({NAME}): read, decide-tickets, review-emergencies, suspend, until " in listed
    auditor = "--dir", one.dir, "--as", "treasury"
    assert one.report(*auditor, "--json").count(f"by order of {key} ({NAME})") == 2
    for public in (one.report("--json"), one.cli("staff", "list").stdout, run("log", "tail", "-n", "99", "--dir", one.dir).stdout):
        assert key in public and NAME not in public
    assert NAME not in (one.folder / "server.log").read_text()
    assert one.app.call("GET", f"/v1/entries/{receipt}/private").code == "caller.auditor"

    assert browser.call("GET", "/v1/status").status == 200
    order(one, "staff", "revoke", key)
    assert browser.call("GET", "/v1/status").code == "session.none"
    assert order(one, "suspend", "app-us", key="staff") == "staff.power"
    sign_in(one, code="staff.power")
    delegate(one, powers="suspend")
    assert idle.call("GET", "/v1/status").code == "session.none", "a new delegation revives no session"
    assert sign_in(one).call("GET", "/v1/status").code == "staff.route"

    order(one, "suspend", "app-us", "-o", one.folder / "joint.order", key="staff")
    joint = order(one, "suspend", "--order", one.folder / "joint.order", key="oracle")["receipt"]
    assert one.trustee.call("GET", f"/v1/entries/{joint}/private").code == "caller.auditor", "a co-signer does not learn the name"
    for access in ((), auditor):
        assert json.loads(one.verify(*access, "--json").stdout)["findings"] == []


def test_a_session_of_the_trustees_staff_reaches_only_the_listed_routes(one):
    delegate(one, party="oracle")
    browser, reached = sign_in(one, "oracle"), set()
    for path, methods in yaml.load((ROOT / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)["paths"].items():
        for method in set(methods) & {"get", "put", "post", "patch", "delete"}:
            answer = browser.call(method.upper(), re.sub(r"\{.*?\}", "1", path), None, PROTOCOL)
            # The status can name the code too, in a finding about these refusals.
            if path.startswith("/v1/") and (answer.status < 400 or b'"staff.route"' not in answer.body):
                reached.add(f"{method} {path.removeprefix('/v1/')}")
    assert reached == {"get orders", "post orders", "get tickets", "get status", "get jobs", "get modules", "get proposals", "get proposals/{id}",
                       "get workloads", "get workloads/{workload}/activity", "get workloads/{workload}/rollout",
                       "post drafts/ask", "post drafts/check"}
    assert browser.call("GET", "/log/private/entries/000.p/1").code == "caller.auditor"
    shown = run("agreement", "diff", one.folder / "agreement-1.yaml", one.folder / "agreement-2.yaml", check=False).stdout
    assert "'oracle' may delegate to its staff: read, decide-tickets" in " ".join(shown.split())
    one.adopt(3, edit=with_scenario)
    assert browser.call("GET", "/v1/status").code == "session.none"


def test_a_restore_revives_no_revoked_delegation(one):
    file, before = one.folder / "staff.order", one.backup()
    assert delegate(one, powers="read,agreement") == "cli.usage"
    assert delegate(one, name="two\nlines") == "staff.name"
    assert order(one, "staff", "revoke", one.folder / "staff.key") == "cli.staff.key"
    delegate(one, "--agreement", "us-users", "-o", file)
    assert NAME not in file.read_text() and one.give(file.read_bytes()).code == "staff.name"
    assert order(one, "suspend", "--order", file) == "cli.order.other"
    run("staff", "delegate", "--order", file, "--dir", one.dir)
    during = one.backup()
    order(one, "staff", "revoke", one.folder / "staff.vkey")
    one.restore(during)
    sign_in(one, code="staff.power")
    one.restore(before)
    assert order(one, "staff", "delegate", "--order", file) == "order.old"
    delegate(one)
    sign_in(one)
