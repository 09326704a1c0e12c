"""What must hold once all events have ended."""
import hashlib
import io
import json
import tarfile
import time

import mariadb_cluster
from administrator import CONFIRM_ROLLBACK
from custody.people import audit
from model import DAY, Violation, items_in, people_in
from workload_api import Gateway

TESTED_KEPT = 2  # the last tested snapshot, and the last proven one
POLL_GAP = "the app gave another owner new rows at that time, which may have their content"
SCAN_GAPS = {f"an expression for files in the store {name} leads to no file" for name in ("disk", "inbox")}
WAIVERS = {f"mirror confirm {pause}" for pause in ("strangers", "unchecked", "other-people", "returned")}


class Inspection:
    def __init__(self, site, model, people, operations, staff):
        self.site, self.model, self.people, self.operations, self.until = site, model, people, operations, operations.until
        self.staff = staff
        self.read = {}  # A snapshot is read again only after a restart, a new snapshot or an expiry.

    def run(self):
        self.until("the site", self.serves)
        self.until("the end of the copies", lambda: not list(self.site.state.glob("workloads/site/volumes/.copy-*")), 9)
        self.until("the rows", self.people.read_rows)
        self.until("the second database", self.read_numbers)
        self.until("the mirror", self.is_mirror_current)
        self.model.check_rollback_findings(self.operations.administrator.remedies[CONFIRM_ROLLBACK])
        for person in self.people.all:
            self.until(f"the erasure of {person.name}", lambda: self.people.read_receipt(person))
            if person.outcome not in (None, "checked") and not WAIVERS & self.operations.administrator.remedies.keys():
                self.require_doubt(person)
            self.until(f"the vault and the app to agree on {person.name}", lambda: self.is_in_step(person), 3)
        self.until("the end of rights without an open ticket", self.staff.is_settled, 8)
        self.until("the snapshots to be read", self.read_snapshots, 4)
        self.verify()

    def require_doubt(self, person):
        """A poll cannot rule out that others' new rows are copies of the deleted ones. While one store has all scans, nothing
        proves their expression for the other. This app copies no rows and its mapping is right, so rule 2 applies."""
        gaps = self.site.mirror_status()["gaps"].keys()
        has_reason = gaps & SCAN_GAPS or (mariadb_cluster.IS_CHOSEN and gaps <= {POLL_GAP})
        if person.outcome != "partly-checked" or not has_reason:
            raise Violation(5, f"the erasure of {person.name} ended as {person.outcome}, although nobody waived its check")
        self.model.checked[person.name] = time.time(), time.time()
        self.model.partly_checked.add(person.name)

    def serves(self):
        answer = self.site.visit("version")
        assert answer.status == 200, answer.body
        code, *rows = answer.body.decode().split()
        applied = [(int(row.split("@")[0]), row.split("@")[1]) for row in rows]
        self.model.check_migrations(applied)
        for each, _ in applied:
            self.model.check_run(each, False)
        if int(code) not in dict(applied):
            raise Violation(3, f"code {code} serves without its migration")
        assert int(code) == self.operations.code_in_force(), f"code {code} still serves"
        return True

    def read_numbers(self):
        sent, answer = time.time(), self.site.visit("numbers")
        assert answer.status == 200, answer.body
        self.model.check_numbers(answer.body.decode().split(), sent)
        return True

    def is_mirror_current(self):
        status = self.site.mirror_status()
        waiting = {name: status[name] for name in ("problems", "pauses", "rejected", "copying", "restoring", "pending_erasures") if status[name]}
        assert not waiting, waiting
        return status["current_at_ms"] / 1000 > time.time() - 5

    def is_in_step(self, person):
        page, flow = self.people.read_page(person), self.people.read_flow(person)
        self.people.read_files(person)
        assert page is not None and 0 < flow.status < 500, flow.body
        assert not (page and self.model.must_be_gone(person.name, time.time())), "the app has them after their erasure"
        if flow.status == 403 and flow.code == "subject.restricted":
            assert not page or self.model.writes_of(person.name, "restrict"), "they have another person's restriction"
            flow = self.site.call("GET", f"/v1/subjects/{person.id}/export")
        uploads = [each.item for each in self.model.writes_of(person.name, "upload") if each.item in items_in(page)]
        export = self.site.call("GET", f"/v1/subjects/{person.id}/export").body.decode() if uploads else ""
        assert all(hashlib.sha256(each.encode()).hexdigest() in export for each in uploads), f"the vault lacks a file of {uploads}: {export[:1500]}"
        stored = flow.body.decode()
        assert items_in(page) == items_in(stored) if page else person.name not in people_in(stored), f"the app has '{page}', the vault {stored}"
        return True

    def read_snapshots(self):
        """Restoring each one would take too long, so it is read as a restore would."""
        logged = self.site.get("/v1/workloads/site/snapshots")["logged"]
        listed = {each["snapshot"]: each for each in self.site.snapshots()}
        now, keep, times = self.site.clock.now(), 3600 * self.site.setup.keep_hours, self.site.seen_snapshots
        self.model.check_snapshots(listed, now - min(keep, DAY) + 600)
        self.model.check_days(times, listed, now - keep + 600)
        old = [(each["machine"], each["version"], times[number] // DAY) for number, each in listed.items()
               if times[number] < now - DAY - 600 and not each["final"] and not each["restored"]]
        assert len(old) <= len(set(old)) + TESTED_KEPT, f"old snapshots are not thinned: {old}"
        may_be_lost = self.model.vault_losses and logged < self.operations.surviving + 20  # A copy of the log is newer than its backup.
        is_lost = may_be_lost and any(each.get("lost") or each["expired"] for each in self.site.get("/v1/status")["snapshots"])
        assert logged in listed or is_lost, f"the log counts snapshot {logged} as saved, but the store has only {sorted(listed)}"
        self.site.trustee.context.cache_clear()
        gateway, store = Gateway(self.site.trustee), (self.site.services["server"].process.pid, sorted(listed))
        for number, snapshot in listed.items():
            if self.read.get(number) == store:
                continue
            parts = {part: self.read_part(gateway, number, part) for part in snapshot["parts"]}
            assert parts["volume/mirror"].startswith(b"SQLite format 3")
            assert tarfile.open(fileobj=io.BytesIO(parts["volume/uploads"])).getnames()
            signs = {"files": b"ibdata1" if mariadb_cluster.IS_CHOSEN else b"global/pg_control", "postgresql": b"dump complete",
                     "mysql": b"SET @holdfast_dump = 'complete'"}
            assert signs[self.site.setup.database] in parts["volume/database"]
            assert b"dump complete" in parts["volume/numbers"] and set(snapshot["gaps"]) <= {"instant"}, snapshot
            self.read[number] = store
        return True

    @staticmethod
    def read_part(gateway, number, part):
        pages, position = [], "0"
        while not pages or position != "0":
            answer = gateway.call("GET", f"/v1/workloads/site/snapshots/{number}?part={part}&from={position}")
            assert answer.status == 200, f"{part} of snapshot {number}: {answer.body}"
            pages.append(answer.body)
            position = answer.headers["Holdfast-Next"]
        return b"".join(pages)

    def verify(self):
        site = self.site
        entries = site.get("/v1/status")["log"]["entries"]
        for words in ("--state", site.folder / "verified"), ():
            done = audit(site.trustee, "--json", *words, source=site.trustee.url + "/log")
            verdict = json.loads(done.stdout or "{}")
            gaps = [(each["from"], each["to"]) for each in verdict.get("custody", {}).get("gaps", [])]
            self.model.check_verdict(done.returncode, gaps, f"{verdict.get('findings', verdict)} {done.stderr}")

        def has_watched():
            metrics = site.watcher.metrics()
            if alarms := [kind for kind in ("violation", "forked", "rolled-back", "unverifiable") if metrics.get(f"findings_total watch.{kind}")]:
                raise Violation(6, f"the watcher reports {alarms}")
            return metrics.get("verified_entries", 0) >= entries

        self.until("the watcher", has_watched, 6)
