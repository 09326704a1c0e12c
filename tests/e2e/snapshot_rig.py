"""A trustee whose workload `site` has snapshots, and real gateways for it and for its successor."""
import contextlib
import http.client
import json

from custody.rig import Incumbent
from holdfast import BINARY, HANG_SECONDS, run
from workload_api import JSON, SECTION, with_workload
from workload_rig import Instance, Site, wait_until


def sh(script):
    return ["sh", "-ec", script]


def service(script, **settings):
    return {"image": "web.tar", "command": sh(f"trap exit TERM; {script}; echo up; sleep 3600 & wait"), **settings}


def put(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)


def tree(folder):
    def facts(path):
        status = path.lstat()
        content = path.readlink() if path.is_symlink() else path.is_file() and (path.read_bytes(), int(status.st_mtime))
        return status.st_mode, status.st_uid, status.st_gid, status.st_nlink, content
    return {path.relative_to(folder): facts(path) for path in (folder, *folder.rglob("*"))}


class Machine(Instance):
    def __init__(self, trustee, name, options, launcher=(), state=None):
        self.folder, self.trustee, self.launcher = trustee.folder, trustee, launcher
        if not (trustee.dir / "clients/gateway-site-us.key").exists():
            run("key", "certificate", "--gateway", "site-us", "--dir", trustee.dir)
        super().__init__(self, name, options, state)
        self.volumes = self.state / "workloads/site/volumes"
        trustee.others.append(self)

    def run_command(self, machine, options):
        return list(map(str, [*self.launcher, BINARY, "workload", "run", "site", "--dir", self.trustee.dir, "--as", "gateway-site-us",
                              "--machine", machine, "--state", self.state, "--publish", "web=127.0.0.1:0", "--stop-timeout", 1, *options]))

    def says(self, text):
        """Waits for a message, or for a line in the output file."""
        def both():
            return self.printed() + self.logged()
        wait_until(lambda: self.process.poll() is not None or text in both(), lambda: f"'{text}' in\n{both()}")
        assert text in both(), both()
        return self

    def fails(self, code):
        assert self.says(f"[{code}]").process.wait(HANG_SECONDS) != 0
        return self.printed()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def page(self, path="/"):
        """None if the port is closed."""
        connection = http.client.HTTPConnection(*self.says("is published").published(), timeout=60)
        with contextlib.closing(connection), contextlib.suppress(ConnectionError):
            connection.request("GET", path)
            return connection.getresponse().read().decode()


class SnapshotTrustee(Incumbent):
    def __init__(self, folder, terms="", snapshots="every: 1d, keep: 7d"):
        super().__init__(folder, edit=lambda text: with_workload(text, f"{SECTION}{terms}    snapshots: {{{snapshots}}}\n"))
        self.keep_port()
        self.releases = 0
        self.start()

    def submit(self, check=True, **members):
        self.releases += 1
        file = self.folder / "workload.yaml"
        file.write_text(json.dumps({"workload": "site", "version": self.releases, **members}) + "\n")
        return self.cli("workload", "submit", file, "--sign-with", self.folder / "bytedance.key", "-o", self.folder / "site.statement",
                        profile="bytedance", check=check)

    def release(self, **members):
        self.submit(**members)
        Site.approve(self)

    def snapshot(self):
        """The new snapshot's number, or None if it failed."""
        done = self.cli("workload", "snapshot", "site", "--json", profile="oracle", check=False)
        assert done.returncode == 0 or "workload.snapshot.failed" in done.stdout + done.stderr, done.stdout + done.stderr
        return json.loads(done.stdout)["snapshots"][0]["snapshot"] if done.returncode == 0 else None

    def test(self):
        return self.cli("workload", "snapshot", "site", "--test", profile="oracle", check=False)

    def snapshots(self):
        return self.client("oracle").call("GET", "/v1/workloads/site/snapshots").json()["snapshots"]

    def ask_for_deletion(self, snapshot):
        """As the successor. True once a gateway has reported it."""
        response = self.client("newco").call("POST", f"/v1/workloads/site/snapshots/{snapshot}/deletion", '{"step": "ask"}', JSON)
        assert response.status == 200, response.body
        return response.json()["deleted"]
