"""What a person does in My data, in Chromium."""
import re
import zipfile
from typing import Any

from app_site import AppSite
from deployment import OPERATOR
from site_demo import erase_in_my_data, expect


class MyDataVisit:
    def __init__(self, site: AppSite, browser: Any, email: str) -> None:
        self.site, self.browser, self.email = site, browser, email

    def sign_in(self) -> None:
        self.browser.open(self.site.deployment.started["console_url"] + "#/sign-in")
        self.browser.type("Your e-mail address in the app", self.email + "\n")
        mail = self.site.mailbox.next()
        expect(mail.recipients == [self.email], f"a mail to {self.email} only")
        print(f"The relay received, for {self.email}: {mail.text.splitlines()[0]}")
        self.browser.type("Code from the e-mail", re.findall(r"code is (\S+)", mail.text)[0] + "\n")

    def download(self) -> dict[str, bytes]:
        """Returns the archive's files by name."""
        self.browser.follow("Show all details")
        self.browser.shows(self.email)
        self.browser.follow("Download")
        self.browser.find("dialog[open]")
        self.browser.follow("Download all (ZIP)")
        download = self.site.wait(lambda: next(filter(zipfile.is_zipfile, self.site.folder.glob("*.zip")), None), "the download")
        self.browser.run("document.querySelector('dialog[open]').close()")
        with zipfile.ZipFile(download) as archive:
            return {name: archive.read(name) for name in archive.namelist()}

    def erase(self) -> None:
        erase_in_my_data(self.browser)
        self.browser.shows("Keep this link")
        self.receipt = self.browser.run("return document.querySelector('a[href*=receipt]').href")

    def check_receipt(self, expected: str) -> None:
        """Opens it without a session."""
        self.browser.call("DELETE", "/cookie")
        self.browser.open("about:blank")
        self.browser.open(self.receipt)
        self.browser.shows(expected)
        self.browser.shows(f"{OPERATOR}\nNot finished yet")  # The operator has not acknowledged its notice.
        print(self.browser.run("return document.querySelector('ul[aria-live]').innerText"))
