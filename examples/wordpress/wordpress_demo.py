"""An unmodified WordPress moves in with its members. One leaves, and a search shows what stays. `make demo-wordpress` calls this, as root.

    wordpress_demo.py build/quick/bin/holdfast
"""
import contextlib
import pathlib
import re

from app_staff import Tickets
from deployment import OPERATOR, TRUSTEE
from my_data_visit import MyDataVisit
from site_demo import expect, heading, main, webdriver
from wordpress_images import build_images
from wordpress_people import Member, comment_as_guest
from wordpress_search import ROWS_OF_OTHERS, query, search
from wordpress_site import Site
from wordpress_upgrade import MIGRATION_PATH, propose, read_changes


class Demo:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.site = Site(binary, folder, cleanup)
        self.browser = cleanup.enter_context(contextlib.closing(webdriver.Browser(folder)))

    def set_up(self) -> None:
        heading("2. WordPress and MariaDB run without Holdfast, and have members")
        with self.site.on_former_host():
            self.mira, self.noah, self.priya = members = [Member(self.site.administrator, name) for name in ("mira", "noah", "priya")]
            for member in members:
                member.move_in()
            comment_as_guest(self.site.port, self.priya.post)
            self.comment = self.mira.comment(self.priya.post)
            self.noah.comment(self.priya.post, self.comment)
        print("mira, noah and priya each have a post, a draft and an edited photo. mira, noah and a guest have commented on priya's post.\n"
              "The administrator has stopped WordPress, and put a dump and the uploads into the folder 'existing'.")

        heading("3. The parties release compose.yaml with the mirror. The trustee loads the data, and opens one HTTPS port and no other network")
        print("$ cat workload.yaml", (self.site.folder / "workload.yaml").read_text(), sep="\n", end="")
        self.site.serve()
        self.site.start_with_existing_data()
        self.mira.upload("panorama", "2600x200")  # WordPress scales it down, and keeps the original too.
        for member in members:
            member.check_pages_and_files()
        print("All three find their pages and pictures at the same address, and mira has uploaded a panorama.")
        self.site.wait_for_mirror()
        self.site.show_mirror("compare")

        heading("4. A search of the database dump and the uploads shows where WordPress keeps mira's data")
        found = search(self.site, self.mira)
        self.pictures = found.pop("pictures")
        for place, markers in sorted(found.items()):
            print(f"  {place:28} {', '.join(sorted(markers))}")
        print(f"Her {len(self.mira.uploads)} uploads are {len(self.pictures)} files, with their thumbnails and earlier versions.")
        missed = set(self.mira.markers).difference(*found.values())
        expect(not missed and len(self.pictures) == len(self.mira.files), f"the search to find all that she has stored, but it missed {missed}")

    def expect_access(self, has_access: bool) -> None:
        """Asks for the administrators' list of members, with the same cookie each time."""
        keeper = self.site.administrator
        pages = [self.site.port.fetch(path, headers=keeper.session)[1] for path in ("/wp-admin/users.php", "/?rest_route=/wp/v2/users&context=edit")]
        expect(all((self.priya.email.encode() in page) == has_access for page in pages), f"access to be {has_access} in the dashboard and the API")
        print(f"The account {keeper.name} {'reads' if has_access else 'is refused'} priya's address.")

    def require_tickets(self) -> None:
        heading("5. The former administrator has lost its rights, and gets them back only for the time of a ticket")
        tickets = Tickets(self.site, str(self.site.administrator.call("GET", "/users/me")["id"]))
        self.expect_access(False)
        with tickets.ticket("a wave of spam"):
            self.expect_access(True)
        self.expect_access(False)

    def await_rehearsal(self, verdict: str) -> None:
        statuses = []

        def has_ended() -> bool:
            statuses.append(self.site.port.fetch(f"/?p={self.priya.post}")[0])
            return re.search(f"version {self.site.version} (passed|failed) its rehearsal", self.site.messages()) is not None
        self.site.approve()
        self.site.wait(has_ended, "the rehearsal")
        expect(f"version {self.site.version} {verdict}" in self.site.messages(), f"a rehearsal that has {verdict}, but got {self.site.messages()}")
        expect(set(statuses) == {200}, f"every page during the rehearsal, but got {set(statuses)}")
        print(f"The rehearsal has {verdict}. The site answered all {len(statuses)} requests meanwhile.")

    def upgrade(self) -> None:
        heading("6. The operator proposes a new image. The overseer reads its changes under a ticket, and the operator sees that she did")
        propose(self.site, "wp_comment")
        difference, reads = read_changes(self.site)
        expect("ALTER TABLE wp_comment " in difference and MIGRATION_PATH in reads, "the migration's text, and a record of its reading")

        heading("7. All sign, but its migration fails on a copy of the data, so it never serves. The correction passes, and takes over")
        self.await_rehearsal("failed")
        expect("at the step 'tasks'" in self.site.deployment.holdfast("workload", "list", "--as", TRUSTEE), "the step that has failed")
        propose(self.site, "wp_comments")
        self.await_rehearsal("passed")
        self.site.wait_for_release()
        self.site.wait(lambda: query(self.site, "SHOW INDEX FROM wp_comments WHERE Key_name = 'comment_user'"), "the migration")
        self.site.wait(lambda: self.site.port.responds(self.site.health_path), "the new release")
        for member in (self.mira, self.noah, self.priya):
            member.check_pages_and_files()
        print("The migration has run. The rehearsal's trial erasure has touched nobody here.")

    def export(self) -> None:
        heading("8. The operator gets only a token of mira's address. She signs in to My data with a mailed code, and downloads her data")
        expect(self.mira.email not in self.site.deployment.holdfast("get", "support", self.mira.id, "--as", OPERATOR), "only a token")
        self.visit = MyDataVisit(self.site, self.browser, self.mira.email)
        self.visit.sign_in()
        files = self.visit.download()
        records = files.pop("export.json")
        expect(sorted(files.values()) == sorted(self.mira.uploads.values()), f"exactly her uploads in the archive, but it has {list(files)}")
        missed = [what for what, marker in self.mira.markers.items() if marker.encode() not in records]
        expect(not missed, f"all her texts in the archive, but it lacks {missed}")
        expect(not re.search(rb"(noah|priya)-", records), "nobody else's texts in the archive")
        password, sessions = query(self.site, f"SELECT user_pass FROM wp_users WHERE ID = {self.mira.id}; "
                                              f"SELECT meta_value FROM wp_usermeta WHERE user_id = {self.mira.id} AND meta_key = 'session_tokens'")
        secrets = [password, *re.findall(rb"[0-9a-f]{64}", sessions)]
        expect(len(secrets) == 2 and not any(each in records for each in secrets), "her password hash and session token only in the database")
        print("The archive has all her texts, but neither her password hash nor her session token. It has her uploads, byte for byte:",
              *files, sep="\n  ")

    def expect_nothing_left(self) -> None:
        expect(not (found := search(self.site, self.mira)), f"no trace of mira, but found {found}")
        print(f"The search finds nothing of mira, and none of her {len(self.pictures)} files.")
        rows = self.rows_of_others()
        expect(rows == self.earlier_rows, f"everybody else's rows to be unchanged, but these differ: {set(rows) ^ set(self.earlier_rows)}")
        for member in (self.noah, self.priya):
            member.check_pages_and_files()
        print(f"The {len(rows)} rows of the other members, the guest and the site are unchanged. WordPress still serves their pages and pictures.")

    def rows_of_others(self) -> list[bytes]:
        return query(self.site, ROWS_OF_OTHERS.format(id=self.mira.id, comment=self.comment))

    def erase(self) -> None:
        heading("9. The trustee takes a snapshot. mira then erases herself, and the search is repeated")
        self.earlier_rows, self.snapshot = self.rows_of_others(), self.site.take_snapshot()
        self.visit.erase()
        self.site.wait(lambda: any(self.site.outcomes().values()), "the outcome of mira's erasure")
        self.site.show_mirror("status", "--wait")
        self.expect_nothing_left()
        self.visit.check_receipt("Says that it has deleted your data, and that a search found no more")

    def restore(self) -> None:
        heading("10. The volumes are lost, and the trustee restores that snapshot. The mirror erases mira again before the port opens")
        later = self.priya.call("POST", "/posts", title="After the snapshot", status="publish")["id"]
        self.site.restore(self.snapshot)
        expect(self.site.port.fetch(f"/?p={self.mira.post}")[0] == 404, "her post to be gone when the port opens")
        expect(self.site.port.fetch(f"/?p={later}")[0] == 404, "the snapshot's data, without a later post")
        self.site.wait(lambda: self.site.outcomes().get("checked"), "the outcome of the repeated erasure")
        self.expect_nothing_left()
        self.expect_access(False)

    def run(self) -> None:
        self.set_up()
        self.require_tickets()
        self.upgrade()
        self.export()
        self.erase()
        self.restore()
        heading("11. The overseer verifies the evidence")
        print("Blocked attempts:", ", ".join(sorted(self.site.deployment.blocked(self.site.workload))) or "none")
        expect("GOOD" in self.site.deployment.verify(), "the verdict GOOD")


if __name__ == "__main__":
    main(Demo, "demo-wordpress", __doc__, "1. Images from Debian's packages, with no registry", lambda _: build_images())
