"""Sets up Holdfast and a Compose project with a confined mirror, and gives the trustee's access to them."""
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

from compose_tools import compose_environment
from deployment import OPERATOR, OVERSEER, TRUSTEE, WAIT_SECONDS, Deployment, stop_process
from https_port import HttpsPort
from mocks import available_port
from site_demo import expect

mail_rig: Any = importlib.import_module("mail_rig")  # site_demo has put the tests' folder on the path.


class AppSite:
    """The workload runs as the party WORKLOAD-us, at the host WORKLOAD.localhost."""
    title: str
    workload: str
    health_path: str
    loads: tuple[str, ...]  # the values of --load

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack, example: pathlib.Path,
                 images: dict[str, pathlib.Path]) -> None:
        self.folder, self.cleanup, self.volumes, self.version = folder, cleanup, folder / f"state/workloads/{self.workload}/volumes", 0
        self.deployment = Deployment(binary, folder, "hf/parties", shows_commands=True)
        self.deployment.environment |= compose_environment()
        self.trustee, self.port = TRUSTEE, HttpsPort(folder, f"{self.workload}.localhost", available_port("127.0.0.1", 3000))
        for file in example.glob("*.yaml"):
            shutil.copy(file, folder)
        self.passwords = {name: secrets.token_hex(16) for name in yaml.safe_load((folder / "workload.yaml").read_text())["secrets"]}
        (folder / ".env").write_text("".join(f"{name}={value}\n" for name, value in self.passwords.items()))
        (folder / "holdfast-images").mkdir()
        for service, layout in images.items():  # Local images go here, as with `docker save`.
            (folder / f"holdfast-images/{service}.tar").symlink_to(layout)

    def serve(self) -> None:
        """Starts an SMTP server, and Holdfast with it as the relay. The first start only writes holdfast.yaml."""
        self.mailbox = self.cleanup.enter_context(mail_rig.Mailbox(self.folder))
        self.edit("agreement.yaml", "port: 2525", f"port: {self.mailbox.port}")
        self.deployment.serve(0, self.cleanup)
        stop_process(self.deployment.server)
        mail = json.dumps({"from": "my-data@trustee.example", "ca-file": str(self.mailbox.ca_file)})
        self.edit("hf/holdfast.yaml", "console: {", f"console: {{mail: {mail}, ")
        print(f"The trustee adds this under 'console' in holdfast.yaml, and restarts: mail: {mail}")
        self.deployment.serve(0, self.cleanup)

    def edit(self, name: str, old: str, new: str) -> None:
        text = (self.folder / name).read_text()
        expect(old in text, f"'{old}' in {name}")
        (self.folder / name).write_text(text.replace(old, new))

    def submit(self, shows: str = "all") -> None:
        if self.version:
            self.edit("workload.yaml", f"version: {self.version}", f"version: {self.version + 1}")
        self.version += 1
        self.deployment.holdfast("workload", "submit", "workload.yaml", "--export-secrets", "secrets",
                                 "--sign-with", self.deployment.key(OPERATOR), "--as", OPERATOR, shows=shows)

    def approve(self) -> None:
        self.deployment.approve(f"{self.workload}-{self.version}.statement", signers=(TRUSTEE, OVERSEER))

    def release(self) -> None:
        """The parties release the folder's files as the next version."""
        self.submit()
        self.approve()

    def messages(self) -> str:
        return (self.folder / f"{self.workload}.log").read_text()

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return self.deployment.wait_while_running(self.workload, self.process, condition, what)

    def wait_for_release(self) -> None:
        """The earlier release serves during the rehearsal, so a response alone does not show the new one."""
        def has_started() -> bool:
            return any(each["version"] == self.version for each in self.deployment.status(self.workload)["instances"])
        self.wait(lambda: has_started() and self.port.responds(self.health_path), self.title)

    def run(self, *options: str) -> None:
        self.process = self.deployment.start(self.workload, f"{self.workload}-us", *options, *self.port.certificates.flags,
                                             "--publish", f"web=127.0.0.1:{self.port.number}")
        self.cleanup.callback(stop_process, self.process)

    def start(self, *options: str) -> None:
        self.release()
        self.run("--image", "holdfast-images", "--secrets", "secrets", *options)

    def start_with_existing_data(self, *options: str) -> None:
        self.start(*(word for each in self.loads for word in ("--load", each)), *options)
        # An earlier request would be logged as a blocked attempt.
        self.wait(lambda: "port 'web' is open again" in self.messages(), "the end of the load")
        self.wait_for_release()
        shutil.rmtree(self.folder / "existing")  # No erasure would reach these copies.

    def mirror_status(self) -> Any:
        """The callers poll for a state. This therefore ignores the exit code, and avoids `workload exec`, which logs each call."""
        command = [str(self.deployment.binary), "mirror", "status", "--json", "--state", str(self.volumes / "mirror")]
        return json.loads(subprocess.run(command, capture_output=True, timeout=WAIT_SECONDS).stdout or "{}")

    def outcomes(self) -> dict[str, int]:
        """The number of erasures with each outcome."""
        status = self.mirror_status()
        return {**status["outcomes"], "incomplete": status["incomplete_erasures"]}

    def wait_for_mirror(self) -> None:
        """Returns when the vault has every row and file that the app has committed."""
        self.execute("mirror", "holdfast", "mirror", "status", "--wait")
        self.wait(lambda: self.mirror_status()["pending_files"] == 0, "the copies of the files")

    def exec_words(self, container: str, *command: str) -> list[str]:
        return ["workload", "exec", self.workload, container, "--state", "state", "--as", self.trustee, "--", *command]

    def show_mirror(self, *words: str, exit_code: int = 0) -> None:
        self.deployment.holdfast(*self.exec_words("mirror", "holdfast", "mirror", *words), exit_code=exit_code)

    def execute(self, container: str, *command: str) -> bytes:
        """Returns the output of `workload exec`, which need not be text."""
        done = subprocess.run([self.deployment.binary, *self.exec_words(container, *command)], cwd=self.folder, env=self.deployment.environment,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=WAIT_SECONDS)
        expect(done.returncode == 0, f"{command} to succeed in {container}, but got {done.stdout[-2000:]!r} {done.stderr!r}")
        return done.stdout
