"""The steps that the demos under runc and on Kubernetes share."""
import contextlib
import importlib
import json
import os
import pathlib
import queue
import signal
import sys
import tempfile
import urllib.request
from collections.abc import Callable
from typing import Any

import mocks
from deployment import OPERATOR, WAIT_SECONDS, Deployment, write_site_secrets
from images import build_images, build_mirror_image
from oci_image import ROOT

sys.path.append(str(ROOT / "tests/e2e"))
webdriver: Any = importlib.import_module("webdriver")

NEW_ADDRESS = "mira.lind@example.com"
# Django's primary keys are the subject ids. web/start.py creates the accounts in this order.
USER_IDS = {"admin": "1", "mira": "2", "noah": "3", "omar": "4", "priya": "5"}


def heading(text: str) -> None:
    print(f"\n\033[1m{text}\033[0m" if sys.stdout.isatty() else f"\n{text}")


def expect(condition: object, what: str) -> None:
    if not condition:
        raise SystemExit(f"The demo went wrong: expected {what}")


def erase_in_my_data(browser: Any) -> None:
    browser.follow("Delete")
    browser.click("dialog input[type=checkbox]")
    browser.follow("Delete permanently")
    browser.shows("The trustee has deleted your records")


class SiteDemo:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack, secrets: pathlib.Path,
                 telemetry_address: str) -> None:
        self.folder, self.cleanup = folder, cleanup
        self.deployment = Deployment(binary, folder, "hf/parties", shows_commands=True)
        self.password = write_site_secrets(secrets)
        self.mail = mocks.MailServer(secrets / "mail.crt", folder / "mail.key")
        self.telemetry = mocks.TelemetryServer(telemetry_address)
        self.telemetry_endpoint = f"{telemetry_address}:{self.telemetry.port}"
        cleanup.callback(self.mail.stop)
        cleanup.callback(self.telemetry.stop)
        self.port = mocks.available_port("127.0.0.1", 8000)
        self.url = f"http://127.0.0.1:{self.port}"

    @property
    def admin_url(self) -> str:
        return self.url

    def probe_telemetry(self) -> None:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.telemetry_endpoint}/", timeout=WAIT_SECONDS).close()
        expect(self.telemetry.connections == 1, "the telemetry server to count a connection from outside the sandbox")
        self.telemetry.connections = 0
        print(f"The telemetry server at {self.telemetry_endpoint} is reachable from outside.")

    def start_holdfast(self, port: int = 0) -> None:
        agreement = (self.folder / "agreement.yaml").read_text()
        print(agreement[agreement.index("workloads:"):agreement.index("changes:")].rstrip())
        self.deployment.serve(port, self.cleanup)

    def open_login_page(self, browser: Any) -> None:
        browser.open(self.url)
        browser.call("DELETE", "/cookie")
        browser.open(self.url)

    def log_in(self, browser: Any) -> None:
        self.open_login_page(browser)
        browser.type("Username:", "admin")
        browser.type("Password:", self.password)
        browser.click("input[type=submit]")
        browser.shows("Site administration")
        print("Chromium logged in as admin.")

    def change_address(self, browser: Any, address: str) -> None:
        self.list_users(browser)
        browser.follow("mira")
        browser.type("Last name:", "Lind")
        browser.type("Email address:", address)
        browser.click("input[name=_save]")
        browser.shows("was changed successfully")
        browser.shows(address)
        print(f"Chromium changed mira's address to {address}. Django says: {browser.run('return document.querySelector(`.success`).innerText')}")

    def list_users(self, browser: Any) -> list[str]:
        browser.open(self.admin_url + "/admin/auth/user/")
        return list(browser.run("return [...document.querySelectorAll('.field-username')].map(cell => cell.innerText)"))

    def fill_in_reset_form(self, browser: Any) -> None:
        browser.open(self.url + "/accounts/password_reset/")
        browser.type("Email address:", NEW_ADDRESS)

    def reset_password(self, browser: Any) -> None:
        self.fill_in_reset_form(browser)
        browser.click("input[type=submit]")
        browser.shows("Password reset sent")
        mail = self.mail.inbox.get(timeout=WAIT_SECONDS)
        expect(mail.to == NEW_ADDRESS and f"{self.url}/accounts/reset/" in mail.body, f"a reset link for {NEW_ADDRESS}, but got {mail}")
        print(f"{mocks.MAIL_HOST} received '{mail.subject}' for {mail.to}, after STARTTLS with {mail.tls_version}.")

    def read_token(self, name: str, shows: str = "nothing") -> str:
        record = self.deployment.holdfast("get", "support", USER_IDS[name], "--as", OPERATOR, shows=shows)
        expect(name not in record, f"only a token, but the operator got {record}")
        return str(json.loads(record)["account"]["email"])

    def verify(self) -> None:
        expect("GOOD" in self.deployment.verify(), "the verdict GOOD")
        expect(self.telemetry.connections == 0, "no connection at the telemetry server")

    def keep_running(self, command: str) -> None:
        heading("Everything is still running")
        with contextlib.suppress(KeyboardInterrupt):
            print(f"The site   {self.admin_url}, as admin with the password {self.password}\n"
                  f"Commands   as root: cd {self.folder}; export HOLDFAST_DIR=hf PATH={self.deployment.binary.parent}:$PATH\n"
                  "           holdfast workload list --as treasury\n"
                  f"           {command}\n"
                  "           holdfast get support 1 --as bytedance\n"
                  "           holdfast console --as treasury\n"
                  "Mail that the site sends appears here. Ctrl-C stops everything and removes the folder.")
            while True:
                mail = self.mail.inbox.get()
                print(f"\nTo: {mail.to}\nSubject: {mail.subject}\n{mail.body}")


def build_site_images(binary: pathlib.Path) -> dict[str, str]:
    return {**build_images(), "mirror": build_mirror_image(binary)}


def main(demo: Callable[[pathlib.Path, pathlib.Path, contextlib.ExitStack], Any], target: str, usage: str, first_heading: str,
         build: Callable[[pathlib.Path], dict[str, str]] = build_site_images) -> None:
    if len(sys.argv) != 2:
        raise SystemExit(usage)
    if os.geteuid() != 0:
        raise SystemExit(f"Confined workloads need root. 'make {target}' uses sudo.")
    if not webdriver.CHROMEDRIVER:
        raise SystemExit(f"The demo needs the packages chromium and chromium-driver. 'make {target}' installs them.")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    heading(first_heading)
    binary = pathlib.Path(sys.argv[1]).resolve()
    for name, image in build(binary).items():
        print(f"{name:9} {image}")
    try:
        with tempfile.TemporaryDirectory(prefix="holdfast-workload-") as folder, contextlib.ExitStack() as cleanup:
            demo(binary, pathlib.Path(folder).resolve(), cleanup).run()
    except queue.Empty:
        raise SystemExit("The demo went wrong: the mail server waited in vain") from None
    except KeyboardInterrupt:
        raise SystemExit("interrupted") from None
