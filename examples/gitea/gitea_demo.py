"""An unmodified Gitea moves in with its users. Two of them leave, and a search shows what stays. `make demo-gitea` calls this, as root.

    gitea_demo.py build/quick/bin/holdfast     CLEAN_UP=0 only reports what Gitea leaves. KEEP=1 keeps everything running until Ctrl-C
"""
import contextlib
import os
import pathlib
import re
import signal
from typing import Any

from deployment import OPERATOR, OVERSEER, TRUSTEE
from gitea_images import build_images
from gitea_search import search
from gitea_site import MIRROR_USER, WORKLOAD, Site
from gitea_staff import Staff
from my_data_visit import MyDataVisit
from site_demo import expect, heading, main, webdriver


class Demo:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.site = Site(binary, folder, cleanup)
        self.holdfast = self.site.deployment.holdfast
        self.browser = cleanup.enter_context(contextlib.closing(webdriver.Browser(folder)))

    def show_search(self) -> Any:
        *results, self.traces_of_priya = search(self.site, self.mira, self.noah, self.priya)
        for person, found in zip((self.mira, self.noah), results):
            print(f"The search finds {'these traces' if found else 'nothing'} of {person.name}{':' if found else '.'}")
            for place, markers in sorted(found.items()):
                print(f"  {place:35} {', '.join(sorted(markers))}")
        return results

    def set_up(self, cleans_up: bool) -> None:
        heading("2. Gitea, PostgreSQL and MinIO run without Holdfast, and have users")
        self.mira, self.noah, self.priya = people = self.site.use_former_host("mira", "noah", "priya")
        print("mira, noah and priya each have an avatar, a repository, and an issue with videos.\n"
              "The administrator has stopped Gitea, and put a pg_dump and three volumes into the folder 'existing'.")

        heading("3. The parties release compose.yaml with the mirror. The trustee loads the data, and opens one HTTPS port and no other network")
        print("$ cat workload.yaml", (self.site.folder / "workload.yaml").read_text(), sep="\n", end="")
        if not cleans_up:
            self.site.switch_clean_up_off()
            print("The mapping's clean-up is switched off.")
        self.site.serve()
        self.site.start_with_existing_data()
        print(*re.findall(r".*\bload(?:ing|ed)? .*", self.site.messages()), sep="\n")
        self.site.show_mirror("compare")
        self.holdfast("doctor", "--workload", WORKLOAD, *self.site.port.doctor_options(), "--as", OVERSEER)
        for person in people:
            person.check_pages_and_files()
        print("All three find their pages and files at the same address.")
        for person in (self.mira, self.noah):
            person.visit(self.priya)
        for person in people:
            person.replace_uploads()
            person.check_pages_and_files()
        print("mira and noah posted in priya's repository. All three replaced their avatar and deleted a video.")
        self.site.wait_for_mirror()

        heading("4. A search of the database dump, the folders and every object version shows where Gitea keeps their data")
        for person, found in zip((self.mira, self.noah), self.show_search()):
            missed = set(person.markers).difference(*found.values())
            expect(missed == {"name of deleted video"}, f"the search to find all that {person.name} has stored, but it missed {missed}")
        self.earlier_traces_of_priya = self.traces_of_priya

    def require_tickets(self) -> None:
        heading("5. The former administrator has lost its rights, and gets them back only for the time of a ticket")
        self.staff = Staff(self.site, self.priya)
        self.staff.expect_access(False)
        with self.staff.ticket("a wave of spam"):
            self.staff.expect_access(True)
        self.staff.expect_access(False)

    def export(self) -> None:
        heading("6. The operator gets only a token of mira's address. She signs in to My data with a mailed code, and downloads her data")
        expect(self.mira.email not in self.holdfast("get", "support", self.mira.id, "--as", OPERATOR), "only a token")
        self.visit = MyDataVisit(self.site, self.browser, self.mira.email)
        self.visit.sign_in()
        files = self.visit.download()
        del files["export.json"]
        expect(sorted(files.values()) == sorted(self.mira.files.values()), f"exactly her uploads in the archive, but it has {list(files)}")
        print(f"The archive has her avatar and her {len(files) - 1} videos, byte for byte:", *files, sep="\n  ")

    def erase(self) -> None:
        heading("7. mira erases herself in My data, and an administrator deletes noah under a ticket")
        self.visit.erase()
        # A deletion during the mirror's call for mira would wait for confirmation, because that call might have caused it.
        self.site.wait(lambda: any(self.site.outcomes().values()), "the outcome of mira's erasure")
        with self.staff.ticket("a request to close an account"):
            self.site.administrator.call("DELETE", f"/admin/users/{self.noah.name}?purge=true")
            names = {each["login"] for each in self.site.administrator.call("GET", "/admin/users")}
        expect(names == {self.site.administrator.name, MIRROR_USER, self.priya.name}, f"Gitea to have deleted both, but it has {names}")
        print("Gitea has deleted both accounts.")

    def wait_for_outcomes(self, outcome: str) -> None:
        self.site.wait(lambda: self.site.outcomes().get(outcome) == 2, f"two erasures with the outcome '{outcome}'")

    def check_receipt(self, expected: str) -> None:
        heading("9. mira opens her receipt, without signing in")
        self.visit.check_receipt(expected)

    def expect_nothing_left(self) -> None:
        heading("8. The mirror cleans up after Gitea, and checks. The search is repeated")
        self.wait_for_outcomes("checked")
        self.site.show_mirror("status", "--wait")
        expect(not any(self.show_search()), "no trace of either")
        self.check_receipt("Says that it has deleted your data, and that a search found no more")

    def expect_leftovers_reported(self) -> None:
        heading("8. The mirror reports what Gitea has left, and acknowledges neither erasure. The search is repeated")
        self.wait_for_outcomes("incomplete")
        self.site.show_mirror("status", "--wait", exit_code=1)
        expect(all(self.show_search()), "traces of both")
        self.check_receipt("Not finished yet: some of your records or files remain")

    def verify(self) -> None:
        heading("10. priya has lost nothing, and the overseer verifies the evidence")
        self.priya.check_pages_and_files()
        expect(self.earlier_traces_of_priya == self.traces_of_priya, "priya's data in the same places as before")
        print(f"Gitea still serves priya's {len(self.priya.pages)} texts and {len(self.priya.files)} files.")
        expect(not (blocked := self.site.deployment.blocked(WORKLOAD)), f"no attempt to leave the sandbox, but got {blocked}")
        expect("GOOD" in self.site.deployment.verify(), "the verdict GOOD")
        print("The overseer is told of the load and of each `workload exec`, including those of the demo's searches.")

    def keep_running(self) -> None:
        heading("Everything is still running")
        with contextlib.suppress(KeyboardInterrupt):
            print(f"Gitea      {self.site.port.url}, with a certificate from {self.site.port.certificates.ca}")
            for account in (self.priya, self.site.administrator):
                print(f"           as {account.name} with the password {account.password}")
            print(f"Commands   as root: cd {self.site.folder}; export HOLDFAST_DIR=hf PATH={self.site.deployment.binary.parent}:$PATH\n"
                  f"           holdfast {' '.join(self.site.exec_words('mirror'))} holdfast mirror status\n"
                  f"           holdfast console --subject {self.priya.id} --as {TRUSTEE}\n"
                  f"           holdfast console --as {OVERSEER}\n"
                  "Ctrl-C stops everything and removes the folder.")
            signal.pause()

    def run(self) -> None:
        cleans_up = os.environ.get("CLEAN_UP") != "0"
        self.set_up(cleans_up)
        self.require_tickets()
        self.export()
        self.erase()
        if cleans_up:
            self.expect_nothing_left()
        else:
            self.expect_leftovers_reported()
        self.verify()
        if os.environ.get("KEEP"):
            self.keep_running()


if __name__ == "__main__":
    main(Demo, "demo-gitea", __doc__, "1. Images from conda-forge's and Debian's packages, with no registry", lambda _: build_images())
