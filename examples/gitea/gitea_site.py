"""Sets up Holdfast and the confined Gitea, and gives the trustee's access to them."""
import contextlib
import importlib
import json
import pathlib
import secrets
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

import yaml  # type: ignore[import]

from deployment import WAIT_SECONDS, Deployment, stop_process, write_site_secrets
from gitea_images import HERE, IMAGES, REPORT_ONLY_MAPPING
from gitea_people import Account
from https_port import HttpsPort
from mocks import available_port
from site_demo import expect

mail_rig: Any = importlib.import_module("mail_rig")  # site_demo has put the tests' folder on the path.

WORKLOAD, PARTY, HOST = "gitea", "gitea-us", "gitea.localhost"
VOLUMES = f"state/workloads/{WORKLOAD}/volumes"
MIRROR_STATE = f"{VOLUMES}/mirror"
MAIN_PROGRAMS = {"app": "tini", "storage": "minio", "database": "postgres", "mirror": "holdfast"}


def find_process(ancestor: int, program: str) -> pathlib.Path:
    """The folder in /proc of the descendant that runs `program` as the first process of a container."""
    parents, candidates = {}, []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            status = dict(line.split(":\t", 1) for line in (process / "status").read_text().splitlines() if ":\t" in line)
            parents[int(process.name)] = int(status["PPid"])
            if status["Name"] == program and status["NSpid"].endswith("\t1") and (process / "root/run/secrets").exists():
                candidates.append(process)
    for process in candidates:
        pid = int(process.name)
        while pid := parents.get(pid, 0):
            if pid == ancestor:
                return process
    raise SystemExit(f"No container runs {program}.")


class Site:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.folder, self.cleanup, self.volumes, self.version = folder, cleanup, folder / VOLUMES, 0
        self.deployment = Deployment(binary, folder, "hf/parties", shows_commands=True)
        self.port = HttpsPort(folder, HOST, available_port("127.0.0.1", 3000))
        self.administrator = Account(self.port, "keeper", write_site_secrets(folder / "secrets"))
        password = secrets.token_hex(16)
        (folder / "secrets/storage-password").write_text(password)
        (folder / "secrets/storage-credentials").write_text(f"[default]\naws_access_key_id = gitea\naws_secret_access_key = {password}\n")
        (folder / "images").symlink_to(IMAGES)
        shutil.copy(HERE / "agreement.yaml", folder)

    def serve(self) -> None:
        """Starts an SMTP server, and Holdfast with it as the relay. The first start only writes holdfast.yaml."""
        self.mailbox = self.cleanup.enter_context(mail_rig.Mailbox(self.folder))
        agreement, config = self.folder / "agreement.yaml", self.folder / "hf/holdfast.yaml"
        agreement.write_text(agreement.read_text().replace("port: 2525", f"port: {self.mailbox.port}"))
        self.deployment.serve(0, self.cleanup)
        stop_process(self.deployment.server)
        mail = json.dumps({"from": "my-data@trustee.example", "ca-file": str(self.mailbox.ca_file)})
        config.write_text(config.read_text().replace("console: {", f"console: {{mail: {mail}, "))
        print(f"The trustee adds this under 'console' in holdfast.yaml, and restarts: mail: {mail}")
        self.deployment.serve(0, self.cleanup)

    def release(self, mapping: str | None, app_image: str = "images/app", database: str = "postgresql") -> None:
        """Releases workload.yaml under the next version, with one of the mappings in the mirror's image, or without the mirror."""
        text = (HERE / "workload.yaml").read_text().replace("../../build/gitea", "images")
        workload = yaml.safe_load(text.replace("mirror.yaml", mapping or ""))
        workload["containers"]["app"]["image"] = app_image
        workload["volumes"]["database"] = database
        if not mapping:
            del workload["containers"]["mirror"], workload["volumes"]["mirror"]
            workload["containers"]["database"]["secrets"].remove("mirror.pgpass")
        self.version += 1
        file = self.folder / f"{WORKLOAD}-{self.version}.yaml"
        file.write_text(yaml.safe_dump(workload | {"version": self.version}, sort_keys=False))
        self.deployment.release(WORKLOAD, file.name)

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return self.deployment.wait_while_running(WORKLOAD, self.process, condition, what)

    def wait_for_release(self) -> None:
        """The earlier release serves until its snapshot is saved, so a response alone does not show the new one."""
        def has_started() -> bool:
            return any(each["version"] == self.version for each in self.deployment.status(WORKLOAD)["instances"])
        self.wait(lambda: has_started() and self.port.responds("/api/healthz"), "Gitea")

    def run(self, *options: str) -> None:
        self.process = self.deployment.start(WORKLOAD, PARTY, *options, *self.port.certificates.flags,
                                             "--publish", f"web=127.0.0.1:{self.port.number}")
        self.cleanup.callback(stop_process, self.process)

    def start(self, *options: str) -> None:
        self.release(None)
        images = [word for name in ("app", "storage", "database", "mirror") for word in ("--image", f"images/{name}")]
        self.run(*images, "--secrets", "secrets", *options)
        self.wait_for_release()
        token = self.administrator.call("POST", f"/users/{self.administrator.name}/tokens", {"name": "mirror", "scopes": ["write:admin"]})
        (self.folder / "secrets/gitea-token").write_text(token["sha1"])

    def start_mirror(self, cleans_up: bool) -> None:
        self.release("mirror.yaml" if cleans_up else REPORT_ONLY_MAPPING)
        self.wait_for_release()
        # `mirror status --wait` fails while the mirror is still waiting for PostgreSQL to start.
        self.wait(lambda: self.mirror_status().get("current_at_ms"), "the mirror's first copy")

    def mirror_status(self) -> Any:
        """The exit code is ignored, because the callers wait for a state."""
        command = [str(self.deployment.binary), "mirror", "status", "--json", "--state", str(self.folder / MIRROR_STATE)]
        return json.loads(subprocess.run(command, capture_output=True, timeout=WAIT_SECONDS).stdout or "{}")

    def outcomes(self) -> dict[str, int]:
        """The number of erasures with each outcome."""
        status = self.mirror_status()
        return {**status["outcomes"], "incomplete": status["incomplete_erasures"]}

    def wait_for_mirror(self) -> None:
        """Returns when the vault has every row and file that Gitea has committed."""
        self.deployment.holdfast("mirror", "status", "--wait", "--state", MIRROR_STATE, shows="nothing")
        self.wait(lambda: self.mirror_status()["pending_files"] == 0, "the copies of the files")

    def execute(self, container: str, *command: str) -> bytes:
        """Runs a command in a container, as root on the workload's machine can, and returns its output."""
        process = find_process(self.process.pid, MAIN_PROGRAMS[container])
        environment = dict(each.split("=", 1) for each in (process / "environ").read_text().split("\0") if "=" in each)
        done = subprocess.run(["/usr/bin/nsenter", "--all", "--target", process.name, "--setuid", "1000", "--setgid", "1000", *command],
                              env=environment | {"PATH": "/usr/bin"}, capture_output=True, timeout=WAIT_SECONDS)
        expect(done.returncode == 0, f"{command} to succeed in {container}, but got {done.stdout[-2000:]!r} {done.stderr!r}")
        return done.stdout
