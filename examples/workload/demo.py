"""A stock Django site and its PostgreSQL run confined by an agreement, and the vault mirrors its accounts. `make demo-workload` calls this, as root.

    demo.py build/release/bin/holdfast        KEEP=1 keeps everything running at the end, until Ctrl-C
"""
import contextlib
import json
import os
import pathlib
import re
import time
from typing import Any

import mocks
from deployment import OPERATOR, OVERSEER, TRUSTEE, WAIT_SECONDS, stop_process, wait_for
from https_port import HttpsPort
from images import HERE, IMAGES
from site_demo import NEW_ADDRESS, USER_IDS, SiteDemo, erase_in_my_data, expect, heading, main

MIRRORED_ADDRESS = "mira@lind.example"
MIRROR_STATE = "state/workloads/site/volumes/mirror"
EXIT_NOT_FOUND = 5
SITE_HOST, DESK_HOST, STAFF = "site.localhost", "desk.localhost", "help-us"
PUBLIC_PAGE = "/accounts/password_reset/"


class Demo(SiteDemo):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(binary, folder, cleanup, folder / "secrets", mocks.TELEMETRY_ADDRESS)
        self.public, self.desk_port = HttpsPort(folder, SITE_HOST, self.port, DESK_HOST), mocks.available_port("127.0.0.1", 8001)
        self.url, self.ticket = self.public.url, ""
        (folder / "images").symlink_to(IMAGES)
        # The mocks use other ports if theirs are taken.
        replacements = {str(mocks.MAIL_PORT): str(self.mail.port), str(mocks.TELEMETRY_PORT): str(self.telemetry.port),
                        "../../build/workload": "images"}
        for name in ("agreement.yaml", "site-1.yaml", "site-2.yaml", "site-3.yaml"):
            text = re.sub("|".join(map(re.escape, replacements)), lambda found: replacements[found[0]], (HERE / name).read_text())
            (folder / name).write_text(text)

    @property
    def admin_url(self) -> str:
        return f"https://{DESK_HOST}:{self.desk_port}"

    def start_site(self) -> None:
        heading("3. The operator submits the first release, all three sign it, and the trustee runs it")
        self.deployment.release("site", "site-1.yaml")
        # The trustee's settings treat both mocks alike. Only the agreement distinguishes them.
        network = [word for host, address in ((mocks.MAIL_HOST, mocks.MAIL_ADDRESS), (mocks.TELEMETRY_HOST, mocks.TELEMETRY_ADDRESS))
                   for word in ("--resolve", f"{host}={address}", "--allow-address", address)]
        images = [word for name in ("database", "web-1", "web-2", "mirror") for word in ("--image", f"images/{name}")]
        ports = ["--publish", f"web=127.0.0.1:{self.port}", "--publish", f"desk=127.0.0.1:{self.desk_port}", *self.public.certificates.flags]
        self.site = self.deployment.start("site", "site-us", *images, "--secrets", "secrets", *ports, *network)
        self.cleanup.callback(stop_process, self.site)
        self.wait_for_site(1)

    def wait_for_site(self, version: int) -> None:
        def is_serving() -> bool:
            # The earlier version still serves after the gateway has announced this one.
            instances = self.deployment.status("site")["instances"]
            return any(each["version"] == version for each in instances) and self.public.responds(PUBLIC_PAGE)
        self.deployment.wait_while_running("site", self.site, is_serving, f"version {version} of the site")
        print(f"Version {version} serves {self.url}")

    def edit_user(self, browser: Any) -> None:
        heading("4. Django's admin is closed until the trustee approves a ticket. An engineer then logs in and edits a user")
        browser.open(self.url + "/admin/")
        browser.shows("404 Not Found")
        print(f"Chromium got 404 at {self.url}/admin/.")
        self.expect_no_admin(browser)
        self.approve_ticket()
        self.log_in(browser)
        self.change_address(browser, NEW_ADDRESS)

    def expect_no_admin(self, browser: Any) -> None:
        def is_refused() -> bool:
            browser.open(self.admin_url + "/admin/auth/user/")
            return "staff with an open ticket" in browser.text()
        wait_for(is_refused, "the staff port to ask for a ticket")
        print(f"Chromium was asked for a ticket at {self.admin_url}.")

    def approve_ticket(self) -> None:
        asked = self.deployment.holdfast("ticket", "ask", "site", "--engineer", "employee 4711", "--purpose", "correct an address", "--as", STAFF)
        self.ticket = asked.split()[1].rstrip(":")
        self.deployment.holdfast("ticket", "approve", self.ticket, "--yes", "--key", self.deployment.key(TRUSTEE))

    def open_login_page(self, browser: Any) -> None:
        browser.open(self.admin_url)
        browser.call("DELETE", "/cookie")
        browser.open(self.deployment.holdfast("ticket", "open", self.ticket, "--as", STAFF).strip())

    def end_ticket(self, browser: Any) -> None:
        heading("14. The ticket ends. The browser keeps its cookies, and is refused")
        expect(self.list_users(browser) == ["admin"], "Django's admin to be open until the ticket ends")
        self.deployment.holdfast("ticket", "end", self.ticket, "--as", STAFF)
        self.expect_no_admin(browser)

    def delete_users(self, browser: Any, *names: str) -> None:
        self.list_users(browser)
        for name in names:
            browser.click(f".action-select[value='{USER_IDS[name]}']")
        browser.click("option[value=delete_selected]")
        browser.click("button[name=index]")
        browser.shows("Are you sure")
        browser.click("#content input[type=submit]")
        browser.shows(f"Successfully deleted {len(names)} user")
        print(f"Chromium deleted {' and '.join(names)} in Django's admin.")

    def add_telemetry(self, browser: Any) -> None:
        heading("6. The second release adds telemetry. The parties sign it without noticing")
        self.probe_telemetry()
        self.deployment.release("site", "site-2.yaml")
        self.wait_for_site(2)
        self.log_in(browser)

        heading("7. Nothing arrives, and the overseer sees the attempts")
        attempts = {f"tcp {mocks.TELEMETRY_HOST}:{self.telemetry.port}", f"tcp {self.telemetry_endpoint}"}
        wait_for(lambda: attempts <= self.deployment.blocked("site"), "the blocked attempts")
        self.deployment.holdfast("workload", "list", "--as", OVERSEER)
        self.deployment.holdfast("workload", "logs", "site", "--state", "state", "--lines", "2", "--as", TRUSTEE)
        expect(self.telemetry.connections == 0, "no connection at the telemetry server")
        print("The telemetry server received 0 connections from the site.")

    def suspend_mailer(self, browser: Any) -> None:
        heading("8. The overseer suspends the mail provider, which cuts an open connection")
        self.mail.stalls = True
        self.fill_in_reset_form(browser)
        # A click would wait for the response, which does not come while the mail server stalls.
        browser.run("const form = document.querySelector('input[type=email]').form; fetch('', {method: 'POST', body: new FormData(form)})")
        expect(self.mail.stalled.wait(WAIT_SECONDS) and self.mail.stalled_until.empty(), "an open connection to the mail server")
        print(f"The site has an open connection to {mocks.MAIL_HOST}.")
        ordered = time.monotonic()
        self.deployment.order("suspend", "mailer")
        cut = self.mail.stalled_until.get(timeout=WAIT_SECONDS)
        expect(cut > ordered, "the connection to stay open until the suspension")
        print(f"The connection was cut {cut - ordered:.2f} s after the command started.")
        self.mail.stalls = False
        self.deployment.order("resume", "mailer")
        wait_for(lambda: "destination 'mail' is open again" in (self.folder / "site.log").read_text(), "the gateway to reopen the destination")
        self.reset_password(browser)

    def wait_for_mirror(self, shows: str = "nothing", exit_code: int = 0) -> str:
        """Returns the mirror's status, once the vault has everything that Django has committed."""
        return str(self.deployment.holdfast("mirror", "status", "--wait", "--state", MIRROR_STATE, shows=shows, exit_code=exit_code))

    def expect_erased(self, *names: str) -> None:
        """The operator can no longer read these people. It gets a notice for each, and acknowledges them."""
        words = ("notices", "list", "--as", OPERATOR)

        def all_notices() -> Any:
            listed = json.loads(self.deployment.holdfast(*words, "--json", shows="nothing"))["notices"]
            return listed if len(listed) >= len(names) else None
        notices: Any = wait_for(all_notices, "the operator's notices")
        expect(len(notices) == len(names), f"notices only for {names}, but got {notices}")
        for name in names:
            self.deployment.holdfast("get", "support", USER_IDS[name], "--as", OPERATOR, shows="nothing", exit_code=EXIT_NOT_FOUND)
        print(f"The vault no longer has {' or '.join(names)}.")
        self.deployment.holdfast(*words)
        self.deployment.holdfast("notices", "acknowledge", str(notices[-1]["notice"]), "--as", OPERATOR)

    def add_mirror(self) -> None:
        heading("9. The third release drops the telemetry and adds the mirror. The trustee reads its status from the volume")
        self.deployment.release("site", "site-3.yaml")
        self.wait_for_site(3)
        # `mirror status --wait` fails while the mirror is still waiting for PostgreSQL to start.
        status = self.folder / MIRROR_STATE / "status.json"
        self.deployment.wait_while_running("site", self.site, lambda: status.exists() and json.loads(status.read_text())["current_at_ms"],
                                           "the mirror's first copy")
        self.wait_for_mirror("all")
        expect(len({self.read_token(name) for name in USER_IDS}) == len(USER_IDS), "a different token for each user")
        print(f"The operator read a token for each of the {len(USER_IDS)} users.")

    def change_token(self, browser: Any) -> None:
        heading("10. An address changed in Django's admin changes the operator's token")
        before = self.read_token("mira", "all")
        expect(self.read_token("mira") == before, "the same token for the same address")
        self.change_address(browser, MIRRORED_ADDRESS)
        self.wait_for_mirror()
        expect(self.read_token("mira", "all") != before, "a new token for the new address")

    def erase_from_django(self, browser: Any) -> None:
        heading("11. A user deleted in Django's admin is erased in the vault, and the operator gets a notice")
        self.delete_users(browser, "noah")
        self.expect_erased("noah")

        heading("12. Two more deletions exceed the mapping's hourly limit, and wait until the trustee confirms them")
        self.delete_users(browser, "omar", "priya")
        expect("PAUSED (2)" in self.wait_for_mirror("all", exit_code=1), "a pause for two people")
        expect(self.read_token("omar") and self.read_token("priya"), "the vault to keep both during the pause")
        self.deployment.holdfast("mirror", "confirm", "deletions", "2", "--state", MIRROR_STATE)
        self.expect_erased("omar", "priya")

    def erase_from_my_data(self, browser: Any) -> None:
        def is_in_admin_log() -> bool:
            browser.open(self.admin_url + "/admin/")
            return "mira" in browser.run("return document.querySelector('#recent-actions-module').innerText")

        heading("13. A person who erases themselves in My data disappears from Django's tables")
        expect(self.list_users(browser) == ["admin", "mira"] and is_in_admin_log(), "mira in Django's users and in its admin log")
        browser.open(self.deployment.holdfast("console", "--subject", USER_IDS["mira"], "--as", TRUSTEE).strip())
        browser.follow("Show all details")
        browser.shows(MIRRORED_ADDRESS)
        erase_in_my_data(browser)
        print(f"Chromium opened mira's page, which showed {MIRRORED_ADDRESS}, and deleted her data.")
        wait_for(lambda: self.list_users(browser) == ["admin"], "mira to disappear from Django's users")
        expect(not is_in_admin_log(), "no entry about mira in Django's admin log")
        print("Django lists only admin, and its admin log no longer names mira.")
        self.expect_erased("mira")
        wait_for(lambda: re.search(r"pending erasures +0 ", self.wait_for_mirror()), "the mirror to complete the erasure")
        self.wait_for_mirror("all")

    def run(self) -> None:
        heading("2. The parties agree that the site serves its users and reaches one mail server, and that the operator gets only tokens")
        self.start_holdfast()
        self.start_site()
        with contextlib.closing(self.public.open_browser(self.folder, 1280, 900)) as browser:
            self.edit_user(browser)
            heading("5. A password-reset mail reaches the agreed mail server")
            self.reset_password(browser)
            self.add_telemetry(browser)
            self.suspend_mailer(browser)
            self.add_mirror()
            self.change_token(browser)
            self.erase_from_django(browser)
            self.erase_from_my_data(browser)
            self.end_ticket(browser)
        heading("15. The overseer verifies the evidence")
        self.verify()
        if os.environ.get("KEEP"):
            self.approve_ticket()
            self.deployment.holdfast("ticket", "open", self.ticket, "--as", STAFF)
            self.keep_running(f"holdfast ticket open {self.ticket} --as {STAFF}   # a new link; the browser warns of the demo's certificate\n"
                              f"           holdfast mirror status --state {MIRROR_STATE}")


if __name__ == "__main__":
    main(Demo, "demo-workload", __doc__, "1. Images from Debian's packages and the holdfast program, with no registry")
