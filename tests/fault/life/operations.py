"""The events of the operator, the parties and the machines. Each method is named after its event, and follows the manual."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
import time

from administrator import CONFIRM_ROLLBACK
from custody.people import export_log
from custody.test_rollback import sign_gap
from disk_image import cut_power
from holdfast import run
from installation import GATEWAY, log
from model import Loss, Violation
from releases import CUTS_POWER, write_workload
from schedule import OVER_A_DAY
from short_certificates import expiry, shorten
from workload_rig import descendants

#: Events that share one of these take turns, as the people who cause them would. All others overlap.
LANES = {"release": {"operator"}, "fail-release": {"operator"}, "go-back": {"operator", "trustee"}, "test-snapshot": {"operator", "trustee"},
         "force-release": {"operator"}, "propose": {"operator"},
         "amend": {"parties"}, "suspend": {"overseer"}, "pass-minutes": {"trustee"}, "lose-machine": {"trustee"},
         "lose-store": {"trustee", "parties"}, "hand-over": {"trustee", "parties"}, "vanish": {"trustee", "parties"},
         "move-disk": {"trustee"}, "pass-day": {"trustee"}, "roll-back-disk": {"trustee"}, "ticket:stall": {"trustee"}, "promote": {"staff"}}
COMMANDS = {"db": (b"postgres\0-D", b"mariadbd\0"), "web": b"python3\0", "mirror": b"holdfast\0mirror\0run"}
MONTH = 30 * 86400
UNAVAILABLE = 3  # an exit code
STAFF_PARTY = "app-us"


def lanes_of(event):
    return LANES.get(event.kind, LANES.get(event.name, set()))


class Operations:
    def __init__(self, site, model, administrator, chance):
        self.site, self.model, self.administrator, self.until, self.chance = site, model, administrator, administrator.until, chance
        self.codes, self.good_codes, self.suspended = {}, [], None  # `codes` has the code of each submitted version.
        self.room = {name: threading.Lock() for name in ("server", "machine")}  # It is held while the disk is full, or must not be.
        self.releasing = threading.Lock()
        self.decided = {}  # for each gateway, how many of its lines the trustee has acted on
        administrator.duties += [self.decide_on_migration, self.decide_on_held_release]
        self.surviving = 0  # entries in the last backup or copy of the log, at least
        self.first_unsaved_version = 0  # The last backup has the files of each earlier release.

    def last(self, shortest, longest):
        seconds = self.chance.uniform(shortest, longest)
        self.administrator.last_fault = max(self.administrator.last_fault, time.time() + seconds)
        time.sleep(seconds)

    # ---- releases
    def listed(self):
        return self.site.get("/v1/workloads")["workloads"][0]

    def code_in_force(self):
        return self.codes.get((self.listed().get("release") or {}).get("version"))

    def submit(self, code, flaw=None):
        site, statement = self.site, self.site.folder / "site.statement"
        self.codes[version := len(self.codes) + 1] = code
        file = write_workload(site.folder, site.images, site.setup, version, code, flaw)
        site.cli("workload", "submit", file, "--sign-with", site.folder / "bytedance.key", "-o", statement, profile="bytedance")
        return statement

    def propose(self):
        """The overseer never signs it."""
        def attempt():
            with self.releasing:
                return self.submit(code)

        self.model.unsigned.add(code := next(self.site.numbers))
        self.until("a proposal", attempt)

    def put_in_force(self, code, flaw=None):
        site = self.site

        def attempt():
            with self.releasing:
                if self.code_in_force() == code:
                    return True
                statement = self.submit(code, flaw)
                run("workload", "sign", statement, "--key", site.folder / "treasury.key")
                return site.cli("workload", "release", statement, profile="bytedance")

        self.until(f"the release of code {code}", attempt)

    def release(self, fate=""):
        def has_begun():
            return self.site.services["gateway"].said(f"rehearsing version {len(self.codes)} ") or not self.listed().get("held")

        self.good_codes.append(next(self.site.numbers))
        self.put_in_force(self.good_codes[-1])
        if fate == "killed":
            self.until("the rehearsal", has_begun)
            self.last(0, 3)
            self.kill(self.chance.choice(["gateway", "gateway", "server"]))

    def await_verdict(self):
        self.until("the end of the rehearsal", lambda: self.listed().get("held") != "pending")

    def fail_release(self, flaw):
        self.model.flawed.add(code := next(self.site.numbers))
        self.put_in_force(code, flaw)
        self.await_verdict()
        self.release()

    def go_ahead(self):
        self.until("the trustee's go-ahead", lambda: not self.listed().get("held") or self.site.cli("workload", "release", "site", "--unrehearsed"))

    def force_release(self, flaw=None):
        """The correction of a flaw is urgent too."""
        if flaw:
            self.put_in_force(next(self.site.numbers), flaw)
            self.go_ahead()
            self.last(4, 9)
        self.release()
        self.go_ahead()

    def decide_on_held_release(self):
        """A fault can fail a good release's rehearsal, and a restored log can have a flawed release as the one that serves."""
        listed = self.listed()
        release, serving = (self.codes.get((listed.get(name) or {}).get("version")) for name in ("release", "serving"))
        if listed.get("held") and release in self.good_codes and (listed["held"] == "failed" or serving not in self.good_codes):
            self.administrator.apply("workload release", "site", "--unrehearsed")

    def go_back(self, what):
        site = self.site
        if len(self.good_codes) == 1:
            self.release()
            self.await_verdict()
            self.last(3, 6)
        if what == "code":
            self.good_codes.append(self.good_codes[-2])
            return self.put_in_force(self.good_codes[-1])
        site.services["gateway"].stop()
        snapshots = self.until("the snapshots", site.snapshots, 4)
        chosen = next((each for each in snapshots if self.codes[each["version"]] in self.good_codes[:-1]), snapshots[0])
        if self.codes[chosen["version"]] in self.good_codes:
            self.good_codes.append(self.codes[chosen["version"]])
        self.put_in_force(self.good_codes[-1])
        self.go_ahead()
        with self.room["machine"]:
            shutil.rmtree(site.state / "workloads/site/volumes")
        self.restore(chosen, "--restore", chosen["snapshot"])

    def decide_on_migration(self):
        """The trustee looks at the data, as the gateway's message says."""
        site, gateway = self.site, self.site.services.get("gateway")
        seen = len(gateway.lines) if gateway else 0
        if not gateway or "--outcome succeeded" not in "".join(gateway.lines[self.decided.get(gateway, 0):seen]):
            return
        code = self.codes[int(gateway.said(r"starting site version (\d+)")[-1])]
        outcome = "succeeded" if site.query(f"SELECT 1 FROM migrations WHERE code = {code}") else "failed"
        if code != self.code_in_force():
            return
        try:
            self.administrator.apply("workload exec", "site", "migrate", "--outcome", outcome, "--state", site.state)
        except AssertionError as error:
            if "waits for a decision here" not in str(error):
                raise
        self.decided[gateway] = seen

    # ---- the parties
    def amend(self, term):
        trustee, version = self.site.trustee, self.site.trustee.version + 1
        began, rights = time.time(), self.model.rights
        self.site.amendments ^= {term}
        if "staff" not in self.site.amendments:
            rights.note_removal(began)
        self.until("the adoption", lambda: self.site.get("/v1/orders")["version"] == version or trustee.adopt(version))
        trustee.version, trustee.in_force = version, trustee.folder / f"agreement-{version}.signed"
        rights.end_tickets(began, time.time())
        if term == "staff" and term in self.site.amendments:
            rights.note_adoption(began, time.time())

    def suspend(self, party):
        self.suspended, began = party, time.time()
        self.until("the suspension", lambda: self.site.order("suspend", party))
        if party in (STAFF_PARTY, "site-us"):
            self.model.rights.end_tickets(began, time.time())
        self.last(2, 7)
        self.suspended = None
        self.until("the end of the suspension", self.resume)

    def resume(self):
        for order in self.site.get("/v1/orders")["suspended"]:
            if not self.suspended:
                self.site.order("resume", order["order"])
        return True

    # ---- snapshots and time
    def snapshot(self):
        self.until("a snapshot", lambda: self.site.cli("workload", "snapshot", "site"))

    def await_scheduled_test(self, snapshot):
        """A fault can cut a test short. The gateway would repeat it only after 15 minutes, or for the next snapshot."""
        def is_proven():
            if "tests" not in self.site.amendments:
                return True
            last = self.site.get("/v1/status")["snapshots"][0]
            if last.get("proven", {}).get("snapshot", 0) >= snapshot:
                return True
            tests = [each.get("test", {}) for each in self.site.get("/v1/workloads/site/snapshots")["machines"]]
            if time.time() > began + 20 and any(each.get("result") != "pending" for each in tests):
                self.administrator.apply("workload snapshot", "site")
                self.administrator.apply("workload snapshot", "site", "--test")

        began = time.time()
        self.until("the scheduled test to prove a snapshot", is_proven, 4)

    def test_snapshot(self):
        def is_passed():
            done = self.site.cli("workload", "snapshot", "site", "--test", check=False)
            if "[workload.snapshot.test]" in done.stderr:  # It may have a migration whose outcome was unknown.
                self.administrator.apply("workload snapshot", "site")
            assert done.returncode == 0, done.stderr
            return True

        self.until("a snapshot to pass its test", is_passed, 4)

    def advance_clock(self, minutes):
        self.site.clock.advance(minutes)
        self.model.rights.pass_time(60 * minutes, time.time())

    def pass_minutes(self, minutes):
        """A snapshot is then due, and those that are older than `keep` expire."""
        def is_saved():
            if newer := [each["snapshot"] for each in self.site.snapshots() if self.site.clock.to_real(each["at"]) > began]:
                return newer[-1]
            # The gateway would repeat a failed one only after 15 minutes.
            if time.time() > began + 3 and any(each["last"] == "failed" for each in self.site.get("/v1/workloads/site/snapshots")["machines"]):
                self.administrator.apply("workload snapshot", "site")

        began = time.time()
        self.advance_clock(int(minutes))
        self.await_scheduled_test(self.until("the scheduled snapshot", is_saved, 4))

    def pass_day(self):
        """It leaves enough snapshots of one day to thin."""
        for _ in range(4):
            self.snapshot()
        self.until("the snapshots", self.site.snapshots, 4)
        self.pass_minutes(OVER_A_DAY)

    def end_certificate(self, whose):
        folder = self.site.trustee.dir
        name = {"server": "tls/server", "gateway": f"clients/{GATEWAY}", "watcher": "clients/watcher"}[whose]
        with self.room["server"]:
            end = shorten(folder / f"{name}.crt", folder / f"{name}.key", folder / "tls", MONTH, MONTH - 6)
        self.last(7, 7)
        self.until(f"the {whose} to renew its certificate", lambda: folder != self.site.trustee.dir or expiry(folder / f"{name}.crt") > end)

    # ---- faults
    def signal_container(self, name, number):
        """Returns its pid, or None if it does not run."""
        for pid in descendants(self.site.services["gateway"].process.pid):
            if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().startswith(COMMANDS[name]):
                os.kill(pid, number)
                return pid

    def kill(self, name):
        def attempt():
            if name in COMMANDS:
                return self.signal_container(name, signal.SIGKILL)
            process = self.site.services[name].process
            return process.poll() is None and not process.kill()

        self.until(f"the {name} to run", attempt)
        self.last(0, 0)

    def fill_disk(self, name):
        path = self.site.disks[name] / "filler"
        with self.room[name]:
            with open(path, "wb") as filler:
                for _ in range(4):  # It also takes what others free meanwhile.
                    for size in (1 << bits for bits in range(30, 11, -3)):
                        with contextlib.suppress(OSError):
                            while True:
                                os.posix_fallocate(filler.fileno(), path.stat().st_size, size)
                    self.last(0.7, 2)
            path.unlink()

    # ---- losses
    def restore(self, snapshot, *options):
        """Without a snapshot, it allows for no loss."""
        if snapshot:
            log(f"  the app goes back to snapshot {snapshot['snapshot']}")
            self.model.app_losses.append(Loss(self.site.clock.to_real(snapshot["at"]), time.time()))
        self.model.rights.note_restore(time.time())
        self.site.start_gateway(*options)
        gateway = self.site.services["gateway"]

        def is_restored():
            if any("--unrehearsed" in line for line in gateway.lines[-2:]) and self.code_in_force() in self.good_codes:
                self.go_ahead()
            assert self.site.visit("files").status == 200, "".join(gateway.lines[-1:])
            return True

        self.until("the restore", is_restored, 4)

    def replace_machine(self):
        self.site.keep_output()
        with self.room["machine"]:
            self.site.new_machine()

    def lose_machine(self, which):
        site, lost = self.site, self.site.machine

        def end_instance():
            done = site.cli("workload", "stop", "site", "--machine", lost, check=False)
            assert done.returncode == 0 or "[workload.instance" in done.stderr, done.stderr
            return True

        site.services["gateway"].stop(0)
        self.replace_machine()
        self.until("the end of the lost instance", end_instance)
        chosen = self.until("the snapshots", site.snapshots, 4)[0 if which == "newest" else -1]
        self.restore(chosen, *(() if which == "newest" else ("--restore", chosen["snapshot"])))

    def change_image(self, change):
        """The machine crashes, and `change` gets the file of its disk. Returns the time just before the crash."""
        def succeeds(*command):
            return subprocess.run(command).returncode == 0

        disk, began = self.site.disks["machine"], time.time()
        self.site.services["gateway"].stop(0)
        self.site.keep_output()
        with self.room["machine"]:
            if CUTS_POWER:
                cut_power(disk)
            self.until("the containers to end", lambda: succeeds("umount", disk))
            self.until("the loop device's end", lambda: not subprocess.check_output(["/sbin/losetup", "-j", disk.with_suffix(".image")]))
            change(disk.with_suffix(".image"))
            self.until("the disk", lambda: succeeds("mount", "-o", "loop", disk.with_suffix(".image"), disk))
        return began

    def move_disk(self):
        """Two machines take turns. The model allows for no loss."""
        site = self.site
        self.change_image(lambda image: None)
        site.machine, site.spare = site.spare, site.machine
        site.start_gateway()
        self.until("the site on the other machine", lambda: site.visit("files").status == 200)
        if any("restoring snapshot" in line and "test: " not in line for line in site.services["gateway"].lines):
            raise Violation(3, "a machine has restored a snapshot, although it had the disk")

    def roll_back_disk(self, change_vault):
        """Only a change that has reached the vault since the image shows a rollback."""
        earlier, remedies = self.site.folder / "earlier.image", self.administrator.remedies
        since = self.change_image(lambda image: subprocess.run(["cp", "--sparse=always", image, earlier], check=True))
        self.site.start_gateway()
        change_vault()
        self.last(0, 3)
        self.change_image(earlier.replace)
        log("  the app goes back to the image of its disk")
        confirmed = remedies[CONFIRM_ROLLBACK]
        self.model.note_rollback(since, time.time())
        self.restore(None)
        self.until("the finding about the rollback", lambda: remedies[CONFIRM_ROLLBACK] > confirmed, 2)

    def crash_server(self, back_up, copy_log):
        """People go on between the backup and the loss. Returns the backup."""
        def moment():
            return time.time(), self.site.get("/v1/status")["log"]["entries"]

        people, saved = frozenset(self.model.in_vault), dict(self.model.snapshots)
        self.first_unsaved_version = len(self.codes) + (not self.releasing.locked())
        (began, self.surviving), backup = self.until("a backup", lambda: (moment(), back_up()))
        self.last(2, 6)
        copied = 0
        if copy_log:
            copied, self.surviving = self.until("the server", moment)
            self.until("a checkpoint", lambda: self.site.signed_entries() >= self.surviving)
            self.until("a copy of the log", copy_log)
        self.site.services["server"].stop(0)
        self.model.rights.note_server_loss(time.time())
        self.site.services["watcher"].stop()
        self.model.vault_losses.append(Loss(began, time.time(), copied, people))
        self.model.snapshots, self.model.in_vault = saved, set()
        return backup

    def resume_after_loss(self):
        """The restored log may lack the end of a suspension, or the correction of a release."""
        self.until("the recovered server", self.resume)
        self.site.start_watcher()
        # The manual says to submit a release again that only the log has.
        if (self.until("the workload", self.listed).get("release") or {}).get("version", 0) >= self.first_unsaved_version:
            self.force_release()
        self.put_in_force(self.good_codes[-1])

    def lose_store(self, survivor):
        site, trustee, copy = self.site, self.site.trustee, self.site.folder / f"log-{next(self.site.numbers)}"

        def back_up():
            done = site.cli("backup", "--rotate", check=False)
            if "failed its check" in done.stderr and done.returncode != UNAVAILABLE:
                raise Violation(4, done.stderr)
            assert done.returncode == 0, done.stderr
            return re.findall(r"^(?:records|keys) +(\S+)", done.stdout, re.M)

        records, keys = self.crash_server(back_up, survivor == "log" and (lambda: export_log(trustee, copy)))
        with self.room["server"]:
            shutil.rmtree(trustee.dir / "data")
            run("restore", records, "--keys", keys, "--to", trustee.dir / "data")
            if survivor == "log":
                run("store", "mark-restored", "--dir", trustee.dir, "--log", copy, check=False)  # A gap may remain.
            site.start_server()
            server, advice = site.services["server"], r"declare-gap (\d+) (\d+) (\S+=)"
            self.until("the restored server", lambda: server.said(advice) or site.get("/v1/status"))
            for gap in server.said(advice)[:1]:
                server.stop()
                run("store", "mark-restored", "--dir", trustee.dir, "--order", sign_gap(trustee, gap))
                self.model.note_gap(int(gap[0]), int(gap[1]), self.surviving)
                site.start_server()
        self.resume_after_loss()

    # ---- another trustee
    def successor(self):
        with self.room["server"]:
            new = self.site.prepare(self.site.trustee.successor(f"trustee{next(self.site.numbers)}"))
        new.sign()
        return new

    def hand_over(self):
        site, new = self.site, self.successor()
        self.until("the handover", new.take_over)
        self.model.rights.end_tickets(time.time(), time.time())
        old = dict(site.services)
        old["watcher"].stop()
        site.trustee = new
        site.start_server()
        site.start_watcher()
        self.replace_machine()
        self.restore(None)
        self.until("the successor's backup", lambda: site.cli("backup", "--rotate"))
        self.until("the confirmation", lambda: new.take_over("--confirm", "--delete-volumes"))
        old["gateway"].stop()
        old["server"].stop()

    def vanish(self, survivor):
        site, old, new = self.site, self.site.trustee, self.successor()
        copy = self.crash_server(old.fetch, survivor == "log" and (lambda: old.fetch("--log-only")))
        site.services["gateway"].stop()  # It reaches no server, so this only removes its control groups.

        def recover():
            done = new.recover(copy, check=False)
            if gap := done.returncode and re.search(r'gap: \{from: (\d+), to: (\d+), root: ".*"\}', done.stderr):
                self.model.note_gap(int(gap[1]), int(gap[2]), self.surviving)
                new.sign(edit=lambda text: text + gap[0] + "\n")
            assert done.returncode == 0, done.stderr
            return True

        self.until("the recovery from escrow", recover)
        site.trustee = new
        site.start_server()
        self.resume_after_loss()
        self.replace_machine()
        self.restore(self.until("the snapshots", site.snapshots, 4)[0])
