"""Gitea takes pushes, uploads and renames during its snapshots, and each of them is restored."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import tempfile
import threading

from deployment import stop_process
from disk_image import mounted
from gitea_rig import GiteaTrustee, Service, print_logs
from gitea_search import search
from holdfast import HANG_SECONDS

SNAPSHOTS = int(os.environ.get("GITEA_SNAPSHOTS", "10"))


@contextlib.contextmanager
def service_on(kind):
    with tempfile.TemporaryDirectory(prefix="holdfast-gitea-") as name, contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(name)
        cleanup.enter_context(mounted(folder / "state", kind, "8G"))
        cleanup.callback(print_logs, folder)
        yield Service(cleanup.enter_context(GiteaTrustee(folder)).start(), cleanup)


class Author:
    """Pushes to one repository and renames another. `commit` and `person.files` are what Gitea has confirmed."""

    def __init__(self, site, person):
        self.site, self.person, self.work = site, person, site.folder / f"work-{person.name}"
        self.work.mkdir()
        self.repairs = 0
        self.git("clone", self.url("clips"), ".")
        self.first = self.commit = self.git("rev-parse", "HEAD")
        self.renamed = person.call("POST", "/user/repos", {"name": "moving-0"})
        self.git("push", self.url("moving-0"), "main")

    def url(self, repository):
        return self.site.port.url.replace("//", f"//{self.person.name}:{self.person.password}@") + f"/{self.person.name}/{repository}.git"

    def git(self, *words):
        port = self.site.port
        settings = (f"http.sslCAInfo={port.certificates.ca}", f"http.curloptResolve={port.host}:{port.number}:127.0.0.1",
                    "user.name=Author", "user.email=author@example.com", "transfer.fsckObjects=true")
        return subprocess.check_output(["git", *(word for each in settings for word in ("-c", each)), *words], cwd=self.work, text=True,
                                       env={"PATH": os.environ["PATH"]}, timeout=HANG_SECONDS).strip()

    def work_until(self, done):
        while not done.is_set():
            name = secrets.token_hex(4)
            self.renamed = self.person.call("PATCH", f"/repos/{self.renamed['full_name']}", {"name": f"moving-{name}"})
            self.person.attach_video(self.person.issue, f"video {name}")
            (self.work / name).write_bytes(os.urandom(20_000))
            self.git("add", name)
            self.git("commit", "-qm", name)
            self.git("push", "-q")
            self.commit = self.git("rev-parse", "HEAD")

    def assert_clones(self, source, commit):
        with tempfile.TemporaryDirectory() as clone:
            self.git("clone", "-q", "--bare", source, clone)
            self.git("-C", clone, "merge-base", "--is-ancestor", commit, "main")

    def assert_restored(self, commit, files):
        self.assert_clones(self.url("clips"), commit)
        [folder] = (self.site.volumes / "uploads/repositories" / self.person.name).glob("moving-*")
        name = self.person.call("GET", f"/repositories/{self.renamed['id']}")["name"]
        if folder.stem != name:
            # The row and the folder are renamed in two steps, and a pause can come between them. The example's README has this repair.
            print(f"the row has {name}, and the folder is {folder.name}")
            self.repairs += 1
            assert self.repairs <= SNAPSHOTS // 5
            folder.rename(folder.with_stem(name))
        self.assert_clones(self.url(name), self.first)
        for path, content in files.items():
            assert self.site.port.fetch(path) == (200, content), path
        for row in self.person.call("GET", f"/repos{self.person.issue}/assets"):
            if (path := f"/attachments/{row['uuid']}") not in files:
                assert self.site.port.fetch(path) == (200, self.person.files[path]), path


def snapshot_command(service, *words, **options):
    return service.trustee.cli("workload", "snapshot", "gitea", *words, profile="oracle", **options)


def take_snapshots(service, author, count, proves=False):
    """Returns what Gitea had confirmed before each snapshot that is good, and with `proves` also proven, by the snapshot's number."""
    good, done = {}, threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as thread, contextlib.ExitStack() as cleanup:
        cleanup.callback(done.set)
        working = thread.submit(author.work_until, done)
        for _ in range(count):
            confirmed = author.commit, dict(author.person.files)
            taken = snapshot_command(service, "--json", check=False)
            if "workload.snapshot.marked" not in taken.stdout + taken.stderr:
                assert taken.returncode == 0, taken.stdout + taken.stderr
                tested = snapshot_command(service, "--test") if proves else None
                if not tested or "and is proven" in tested.stdout:
                    good[json.loads(taken.stdout)["snapshots"][0]["snapshot"]] = confirmed
            service.site.wait(lambda: author.commit != confirmed[0] or working.done(), "another push")
    working.result()
    return good


def restore_each(site, author, snapshots):
    for number, confirmed in snapshots.items():
        stop_process(site.process)
        shutil.rmtree(site.volumes)  # The unpacked images stay.
        site.run("--restore", str(number), "--secrets", "secrets")
        site.wait(lambda: site.port.responds("/api/healthz"), f"Gitea from snapshot {number}")
        author.assert_restored(*confirmed)


def test_btrfs():
    with service_on("btrfs") as service:
        site, (mira, noah, priya) = service.site, service.people
        author = Author(site, noah)
        dumped = take_snapshots(service, author, SNAPSHOTS // 2)
        print(snapshot_command(service, "--test").stdout)
        site.edit("workload.yaml", "database: postgresql", "database: files")
        site.release()
        site.wait_for_release()
        copied = take_snapshots(service, author, SNAPSHOTS // 2)
        pauses = re.findall(r"paused the containers for (\d+) ms", site.messages())
        print("pauses in ms:", *pauses)
        assert len(dumped) + len(copied) == SNAPSHOTS <= len(pauses)
        service.trustee.cli("erase", mira.id, "--yes", profile="oracle")
        site.wait(lambda: site.outcomes().get("checked"), "the acknowledgement of mira's erasure")
        for before, method, snapshots in (("files", "postgresql", dumped), ("postgresql", "files", copied)):
            stop_process(site.process)
            site.edit("workload.yaml", f"database: {before}", f"database: {method}")
            site.release()
            service.trustee.cli("workload", "release", "gitea", "--unrehearsed", profile="oracle")
            restore_each(site, author, snapshots)
            assert search(site, mira) == [{}] and site.port.fetch(f"/{priya.name}")[0] == 200


def test_ext4():
    with service_on("ext4") as service:
        author = Author(service.site, service.people[1])
        snapshots = take_snapshots(service, author, SNAPSHOTS, proves=True)
        print(f"{len(snapshots)} of {SNAPSHOTS} snapshots are good and proven")
        print("pauses in ms:", *re.findall(r"paused the containers for (\d+) ms", service.site.messages()))
        assert len(snapshots) >= SNAPSHOTS * 0.9
        restore_each(service.site, author, snapshots)
