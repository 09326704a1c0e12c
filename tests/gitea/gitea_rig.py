"""The example's Gitea at a trustee whose agreement has an escrow and a witness."""
import contextlib
import copy
import pathlib
import re

from custody.rig import Incumbent
from deployment import Deployment
from gitea_images import HERE
from gitea_site import HOST, VOLUMES, Site
from holdfast import BINARY, free_port
from https_port import HttpsPort


def print_logs(folder):
    """pytest shows them after a failure."""
    for log in (*folder.glob("**/gitea.log"), *folder.glob("**/output.log")):
        print(log, *log.read_text(errors="replace").splitlines()[-30:], sep="\n  ")


def fill_in(browser, selector, text):
    browser.call("POST", f"/element/{browser.find(selector)}/value", {"text": text})


def sign_in(browser, person):
    browser.open(f"{person.port.url}/api/healthz")
    browser.call("DELETE", "/cookie")
    browser.open(f"{person.port.url}/user/login?redirect_to=/user/settings/account")
    fill_in(browser, "#user_name", person.name)
    fill_in(browser, "#password", person.password + "\n")
    browser.shows(person.email)


class GiteaTrustee(Incumbent):
    def __init__(self, folder, **options):
        self.template = folder / "agreement.yaml.in"
        text = (HERE / "agreement.yaml").read_text().replace("\nversion: 1\n", '\nversion: @version@\nlog: "@log.vkey@"\n')
        text = text.replace("rights: mirror}", "rights: none}")  # Only test_staff.py is about tickets.
        self.template.write_text(re.sub(r"^  (bytedance|oracle|treasury): +\{", r'  \1: {key: "@\1.vkey@", ', text, flags=re.M))
        super().__init__(folder, witnesses=["notary"], **options)
        self.keep_port()


class Service:
    """Gitea with its mirror and three people. `trustee` and `site` follow a succession."""

    def __init__(self, trustee, cleanup, options=()):
        self.trustee, self.site = trustee, Site(pathlib.Path(BINARY).resolve(), trustee.folder, cleanup)
        self.site.deployment.keys, self.site.has_tickets = ".", False
        self.people = self.site.use_former_host("mira", "noah", "priya")
        self.site.start_with_existing_data(*options)
        self.people[0].visit(self.people[2])
        self.site.wait_for_mirror()

    def move_to(self, successor):
        """Runs the workload with the successor's own certificate, but without images or secrets, and returns at its port's first response."""
        self.trustee, self.site = successor.start(), copy.copy(self.site)
        site = self.site
        site.trustee = successor.name
        site.folder, site.volumes, site.port = successor.folder, successor.folder / VOLUMES, HttpsPort(successor.folder, HOST, free_port())
        self.browser = site.cleanup.enter_context(contextlib.closing(site.port.open_browser(site.folder, 1280, 900)))
        site.deployment = Deployment(site.deployment.binary, successor.folder, ".", shows_commands=True)
        for account in (site.administrator, *self.people):
            account.port = site.port
        site.run()
        site.wait(lambda: site.port.responds("/api/healthz"), "the restored Gitea")

    def sign_in_and_play(self, person):
        browser = self.browser
        sign_in(browser, person)
        for path in (each for each in person.files if each.startswith("/attachments/")):
            browser.run("window.clip = Object.assign(document.createElement('video'), {src: arguments[0], muted: true});"
                        "document.body.prepend(clip); clip.play()", path)
            browser.wait(lambda: browser.run("return clip.ended || clip.error !== null"), f"{path} should play")
            assert browser.run("return [clip.error, clip.videoWidth]") == [None, 160]
        person.check_pages_and_files()
