"""Administrators' rights by ticket: a real mirror and PostgreSQL, and a client that plays the workload's gateway."""
import json
import os
import pty
import subprocess
import time
from unittest import mock

import pytest

from findings_rig import campaign, past_clock
from holdfast import BINARY, HANG_SECONDS, Holdfast, run
from mirroring import SETTINGS, Shop, with_shop
from postgres import MISSING, Postgres
from workload_api import JSON, SECTION, Gateway, approve, with_workload
from workload_rig import Site

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
ENGINEER = "Made-up Engineer"
TERM = "    staff: {to: [mailer], use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror, except: [7]}\n"
GRANT, REVOKE = "UPDATE users SET is_admin = true WHERE id = $1", "UPDATE users SET is_admin = false WHERE id = $1"


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


class AdministeredShop(Shop):
    """Accounts 1 and 7 are administrators, and the mapping knows them. The agreement lacks the term until `adopt`."""

    def set_up(self):
        self.sql("ALTER TABLE users ADD is_admin bool NOT NULL DEFAULT false; UPDATE users SET is_admin = true WHERE id IN (1, 7)")
        self.edit("      deleted-when: t.gone\n",
                  f"      deleted-when: t.gone\n      staff: {{when: t.is_admin, grant: '{GRANT}', revoke: '{REVOKE}'}}\n")
        self.version = 1
        self.adopt("")
        run("key", "certificate", "--party", "mailer", "--dir", self.server.dir)
        self.gateway = Gateway(self.server)
        assert self.gateway.start(approve(self.server)).status == 201
        self.start().wait()
        return self

    def adopt(self, term=TERM):
        self.version += 1
        self.server.adopt(self.version, edit=lambda text: with_workload(with_shop(text), SECTION + term))

    def enforce(self):
        self.adopt()
        self.server.wait_for(self.is_open)
        return self

    def ask(self, account, party="mailer", check=True):
        return self.server.cli("ticket", "ask", "site", "--account", account, "--engineer", ENGINEER, "--purpose", "spam", "--for", "1h",
                               "--json", profile=party, check=check)

    def approve(self, account):
        ticket = json.loads(self.ask(account).stdout)["ticket"]
        run("ticket", "approve", ticket, "--key", self.server.folder / "oracle.key", "--dir", self.server.dir)
        return ticket

    def administrators(self):
        return [int(each) for each in self.sql("SELECT id FROM users WHERE is_admin ORDER BY id").split()]

    def await_administrators(self, *expected):
        self.server.wait_for(lambda: self.administrators() == list(expected))

    def await_rights(self, ticket, state):
        client = self.server.client()
        self.server.wait_for(lambda: any((each["ticket"], each.get("rights")) == (ticket, state)
                                         for each in client.call("GET", "/v1/tickets").json()["tickets"]))

    def is_open(self):
        return not self.gateway.endpoints()["web"]["closed"]

    def findings(self):
        status = self.server.client("treasury").call("GET", "/v1/status").json()
        return {each["kind"]: each["severity"] for each in status["attention"] if each["kind"].startswith("staff.")}

    def trustees_view(self):
        return self.server.cli("mirror", "status", profile="oracle", check=False).stdout


@pytest.fixture
def shop(postgres, tmp_path):
    with AdministeredShop(postgres, Holdfast(tmp_path)) as one:
        yield one.set_up()


def test_rights_begin_and_end_with_a_ticket(shop):
    shop.server.wait_for(lambda: "administrators    1, 7\n  They lose their rights" in shop.trustees_view())
    assert shop.administrators() == [1, 7] and shop.is_open()
    assert shop.enforce().administrators() == [7] and not shop.findings()

    ticket = shop.approve(2)
    shop.await_administrators(2, 7)
    shop.await_rights(ticket, "granted")
    assert "administrator's rights (granted), for mailer: spam" in run("ticket", "list", "--dir", shop.server.dir).stdout
    shown = shop.server.client("treasury").call("GET", "/v1/workloads/site/activity").json()["tickets"]
    assert [(each["engineer"], each["account"]) for each in shown] == [(ENGINEER, "2")]
    assert shop.findings() == {"staff.admitted": "info"}
    assert "no port 'to: staff'" in shop.server.cli("ticket", "open", ticket, profile="mailer", check=False).stderr

    shop.sql("UPDATE users SET is_admin = true WHERE id = 3")
    shop.await_administrators(2, 7)
    shop.server.wait_for(lambda: [each.get("result") for each in Site.entries(shop.server)].count("confirmed") == 2)
    assert shop.findings()["staff.unticketed"] == "critical"
    shop.server.cli("ticket", "end", ticket, profile="mailer")
    shop.await_rights(ticket, "ended")
    assert shop.administrators() == [7] and shop.is_open()
    leaves = Site.entries(shop.server)
    assert [each["result"] for each in leaves if each["kind"] == "workload.rights"] == [
        "revoked", "confirmed", "granted", "unticketed", "revoked", "confirmed", "revoked"]
    assert ENGINEER not in json.dumps(leaves) and not [each for each in leaves if "subject" in each]
    assert shop.server.verify("--as", "treasury", "--dir", shop.server.dir, source=f"{shop.server.url}/log").returncode == 0


def test_a_wrong_request_says_what_to_do_and_shows_no_id_to_others(shop):
    assert "'staff'" in shop.ask(2, check=False).stdout + shop.ask(2, check=False).stderr
    shop.enforce()
    for account, party, code in (("ana", "mailer", "ticket.account.unknown"), (7, "mailer", "ticket.account"),
                                 (2, "bytedance", "release.recipient"), (99, "bytedance", "release.recipient")):
        refused = shop.ask(account, party, check=False)
        assert refused.returncode != 0 and f'"{code}"' in refused.stdout + refused.stderr
    body = json.dumps({"flow": "site", "purpose": "spam", "engineer": ENGINEER})
    assert "--account" in shop.server.client("mailer").call("POST", "/v1/tickets", body, JSON).json()["detail"]


def test_a_suspension_a_new_version_and_an_erasure_end_rights(shop):
    shop.enforce()
    shop.server.client("oracle").call("PUT", "/v1/subjects/5/restriction")
    for account, end in ((2, lambda: shop.erase(2)), (5, shop.adopt), (4, lambda: shop.adopt(""))):
        shop.await_rights(shop.approve(account), "granted")
        end()
        shop.await_administrators(7)
    shop.enforce().await_rights(shop.approve(3), "granted")
    run("suspend", "mailer", "--key", shop.server.folder / "treasury.key", "--dir", shop.server.dir)
    shop.await_administrators(7)
    assert "party.suspended" in shop.ask(99, check=False).stdout + shop.ask(99, check=False).stderr
    assert "staff.unticketed" not in shop.findings() and shop.is_open()


def test_a_ticket_outlasts_restarts_and_ends_with_a_restore_of_the_server(shop, tmp_path):
    shop.enforce()
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    shop.kill()
    ticket = shop.approve(2)
    shop.server.kill()
    shop.server.start()
    shop.start().await_rights(ticket, "granted")
    shop.kill()
    shop.restore(tmp_path / "records", tmp_path / "keys")
    shop.gateway.reconnect()
    assert not shop.is_open() and shop.administrators() == [2, 7]
    shop.start().server.wait_for(shop.is_open)
    assert shop.administrators() == [7] and "staff.unticketed" not in shop.findings()


def test_sql_that_does_the_wrong_thing_grants_nothing_and_is_reported(shop):
    shop.enforce().kill()
    shop.edit(GRANT, "UPDATE users SET is_admin = true WHERE id >= $1")
    shop.approve(2)
    shop.start().wait(lambda status: "another account's rights" in " ".join(status["attention"]))
    shop.server.wait_for(lambda: "'grant' of the mapping's 'staff' fails" in shop.trustees_view())
    shop.kill()
    shop.edit("id >= $1", "id = $1")
    shop.edit("is_admin = false", "admin = false")
    shop.start().wait(lambda status: "'revoke' of the mapping" in " ".join(status["attention"]))
    assert shop.administrators() == [7] and "staff.unticketed" not in shop.findings()


def test_a_wait_for_the_status_does_not_show_a_fault_that_has_ended(shop):
    shop.enforce().kill()
    shop.edit("when: t.is_admin", "when: t.is_admin AND is_on()")
    shop.start().wait(lambda status: "'when' of the mapping" in " ".join(status["attention"]))
    shop.sql("CREATE FUNCTION is_on() RETURNS bool LANGUAGE sql AS 'SELECT true'")
    assert shop.wait()["attention"] == []


def test_rights_end_while_the_app_keeps_changing_the_accounts_row(shop):
    ticket = shop.enforce().approve(2)
    shop.await_rights(ticket, "granted")
    requests = ("DO $$ BEGIN FOR i IN 1..200 LOOP UPDATE users SET about = i WHERE id = 2 AND is_admin; EXIT WHEN NOT FOUND;"
                " PERFORM pg_sleep(0.1); COMMIT; END LOOP; END $$")
    with subprocess.Popen([*shop.postgres.psql(shop.database), "-c", requests], env=shop.postgres.environment):
        shop.server.wait_for(lambda: shop.sql("SELECT about FROM users WHERE id = 2"))
        shop.server.cli("ticket", "end", ticket, profile="mailer")
    assert shop.administrators() == [7] and int(shop.sql("SELECT about FROM users WHERE id = 2")) < 200


def test_only_an_unconfirmed_end_closes_the_ports(postgres, tmp_path):
    clock = past_clock(tmp_path)
    control = campaign.Control(tmp_path / "control")
    control[campaign.CLOCK_MS] = 0
    with mock.patch.dict(os.environ, clock), AdministeredShop(postgres, Holdfast(tmp_path)) as shop:
        shop.set_up().enforce().kill()
        control[campaign.PASSED_MS] += campaign.HOUR_MS
        assert shop.is_open()
        ticket = shop.approve(2)
        shop.start().await_rights(ticket, "granted")
        shop.kill()
        control[campaign.PASSED_MS] += campaign.HOUR_MS + 61_000
        assert not shop.is_open() and shop.findings()["staff.unconfirmed"] == "critical"
        shop.start().server.wait_for(shop.is_open)
        assert shop.administrators() == [7] and "staff.unconfirmed" not in shop.findings()


@pytest.mark.full
def test_a_stopped_mirror_is_a_finding(shop):
    shop.enforce().kill()
    begun = time.monotonic()
    shop.server.wait_for(lambda: shop.findings() == {"staff.unwatched": "warning"})
    assert time.monotonic() - begun > 50 and shop.is_open()
    shop.start().server.wait_for(lambda: shop.findings() == {"staff.unwatched": "info"})


def test_the_approver_sees_the_engineer_and_the_account_and_is_asked_on_a_terminal(shop):
    ticket, names = json.loads(shop.enforce().ask(2).stdout)["ticket"], f"engineer {ENGINEER}, account 2"
    assert names in run("ticket", "list", "--dir", shop.server.dir, "--as", "oracle").stdout
    assert ENGINEER not in run("ticket", "list", "--json", "--dir", shop.server.dir, "--as", "app-us").stdout
    for typed, state in ((b"no\n", "waiting"), (b"yes\n", "open")):
        keyboard, terminal = pty.openpty()
        os.write(keyboard, typed)
        asked = subprocess.run([BINARY, "ticket", "approve", str(ticket), "--key", shop.server.folder / "oracle.key", "--dir", shop.server.dir,
                                "--as", "oracle"], stdin=terminal, capture_output=True, text=True, timeout=HANG_SECONDS)
        os.close(keyboard), os.close(terminal)
        assert names in asked.stderr and (asked.returncode == 0) == (state == "open"), asked.stderr
        assert [each["state"] for each in shop.server.client().call("GET", "/v1/tickets").json()["tickets"]] == [state]
