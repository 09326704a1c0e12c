"""The example's Gitea at a trustee whose agreement has an escrow and a witness."""
import contextlib
import copy
import pathlib
import re

from custody.rig import Incumbent
from deployment import Deployment, responds
from gitea_images import HERE, build_images
from gitea_people import Person
from gitea_site import VOLUMES, Site
from holdfast import BINARY, free_port
from webdriver import Browser


class GiteaTrustee(Incumbent):
    def __init__(self, folder, **options):
        self.template = folder / "agreement.yaml.in"
        text = (HERE / "agreement.yaml").read_text().replace("\nversion: 1\n", '\nversion: @version@\nlog: "@log.vkey@"\n')
        self.template.write_text(re.sub(r"^  (bytedance|oracle|treasury): +\{", r'  \1: {key: "@\1.vkey@", ', text, flags=re.M))
        super().__init__(folder, witnesses=["notary"], **options)
        config = self.dir / "holdfast.yaml"
        config.write_text(config.read_text().replace("127.0.0.1:0", f"127.0.0.1:{free_port()}", 1))


class Service:
    """Gitea with its mirror and three people. `trustee` and `site` follow a succession."""

    def __init__(self, trustee, cleanup):
        binary = pathlib.Path(BINARY).resolve()
        build_images(binary)
        self.trustee, self.site = trustee, Site(binary, trustee.folder, cleanup)
        self.site.deployment.keys = "."
        self.site.start()
        self.people = [Person(self.site.administrator, name) for name in ("mira", "noah", "priya")]
        for person in self.people:
            person.move_in()
        self.site.start_mirror(cleans_up=True)
        self.people[0].visit(self.people[2])
        self.site.wait_for_mirror()
        self.browser = cleanup.enter_context(contextlib.closing(Browser(trustee.folder, 1280, 900)))

    def move_to(self, successor):
        """Runs the workload without images or secrets, and returns at its port's first response."""
        self.trustee, self.site = successor.start(), copy.copy(self.site)
        site = self.site
        site.folder, site.volumes, site.port = successor.folder, successor.folder / VOLUMES, free_port()
        site.deployment = Deployment(site.deployment.binary, successor.folder, ".", shows_commands=True)
        for account in (site.administrator, *self.people):
            account.port = site.port
        site.run()
        site.wait(lambda: responds(site.port, "/api/healthz"), "the restored Gitea")

    def sign_in_and_play(self, person):
        browser, site = self.browser, f"http://127.0.0.1:{self.site.port}"
        browser.open(f"{site}/api/healthz")
        browser.call("DELETE", "/cookie")
        browser.open(f"{site}/user/login?redirect_to=/user/settings/account")
        for field, text in (("#user_name", person.name), ("#password", person.password + "\n")):
            browser.call("POST", f"/element/{browser.find(field)}/value", {"text": text})
        browser.shows(person.email)
        for path in (each for each in person.files if each.startswith("/attachments/")):
            browser.run("window.clip = Object.assign(document.createElement('video'), {src: arguments[0], muted: true});"
                        "document.body.prepend(clip); clip.play()", path)
            browser.wait(lambda: browser.run("return clip.ended || clip.error !== null"), f"{path} should play")
            assert browser.run("return [clip.error, clip.videoWidth]") == [None, 160]
        person.check_pages_and_files()
