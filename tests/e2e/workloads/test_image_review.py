"""Signers see what a release changes in its images, and a reviewer reads the differences under a ticket."""
import contextlib
import json

import pytest

from holdfast import run
from workload_rig import Image, Site, needs_root, tar_of, wait_until

pytestmark = needs_root
CODE = "    code: {to: [treasury], approved-by: trustee, for-at-most: 4h}\n"
PACKAGES = "Package: curl\nStatus: install ok installed\nVersion: {}\n\n"
FIRST = {"app/login.php": b"<?php\ncheck($password);\nshow();\n", "app/old.php": b"old\n", "app/logo.png": b"\x89PNG\0one",
         "var/lib/dpkg/status": PACKAGES.format("8.1").encode()}
SECOND = {**FIRST, "app/login.php": b"<?php\nsend($password);\x1b[2J\nshow();\n", "app/logo.png": b"\x89PNG\0two",
          "var/lib/dpkg/status": PACKAGES.format("8.2").encode()}
LAYER = tar_of({"app/.wh.old.php": b"", "usr/bin/collect\nforged line": b"\x7fELF\0"})


class ReviewedSite(Site):
    def show(self, *options, party="treasury"):
        return self.cli("workload", "show", "site", *options, profile=party, check=False)

    def ask_to_read(self, party="treasury"):
        return self.cli("ticket", "ask", "site", "--code", "--purpose", "review of version 2", "--json", profile=party, check=False)

    def answer(self, *words):
        run("ticket", *words, "--key", self.folder / "oracle.key", "--dir", self.dir)

    def propose(self):
        self.submit(Image(SECOND, more_layers=[LAYER], Labels={"audited": "yes"}).save(self.folder / "second.tar"), 2)

    def deliver(self):
        (self.folder / "second.tar").rename(self.instances[0].state / "workloads/site/inbox/web.tar")
        wait_until(lambda: "image of web" in self.show().stdout, lambda: self.show().stdout)


@pytest.fixture
def site(tmp_path):
    with contextlib.closing(ReviewedSite(tmp_path, {}, terms=CODE)) as one:
        run("key", "certificate", "--party", "mailer", "--dir", one.dir)
        one.release(Image(FIRST))
        one.launch()
        one.propose()
        yield one


def test_signers_see_the_changes_and_a_reviewer_reads_them_under_a_ticket(site):
    assert "NOT COMPARED" in site.show().stdout
    site.deliver()
    shown = site.show().stdout
    for text in ("3 changed, 1 added, 1 removed", "curl: 8.1 -> 8.2 (claimed)", "audited: added yes (claimed)", "/app: 2 changed, 1 removed",
                 "new program /usr/bin/collect"):
        assert text in shown, shown
    assert "\nforged" not in shown and "password" not in shown
    assert "/app" not in site.show(party="mailer").stdout

    assert site.ask_to_read("mailer").returncode != 0 and "[ticket.missing]" in site.show("--diff").stderr
    ticket = json.loads(site.ask_to_read().stdout)["ticket"]
    assert "[ticket.waits]" in site.show("--diff", "--ticket", ticket).stderr
    site.answer("approve", ticket)
    read = site.show("--diff", "/app", "--ticket", ticket).stdout
    assert "-check($password);\n+send($password);" in read and "\x1b" not in read and "-old" in read and "+?PNG?two" in read
    assert "no file has changed there" in site.show("--diff", "/etc", "--ticket", ticket).stderr

    for_operator = site.show(party="bytedance").stdout
    assert f"code read by  treasury, under ticket {ticket}: 3 files" in for_operator and "web:/app/login.php" in for_operator
    assert "login.php" not in json.dumps(site.entries())
    order = site.order("suspend", "treasury")
    assert not site.show("--diff", "--ticket", ticket).stdout
    site.order("resume", order)
    site.answer("refuse", ticket, "--reason", "done")
    assert not site.show("--diff", "--ticket", ticket).stdout
    site.assert_good()


def test_a_ticket_for_the_code_opens_no_output_and_ends_with_its_agreement(site):
    site.deliver()
    ticket = json.loads(site.ask_to_read().stdout)["ticket"]
    site.answer("approve", ticket)
    assert site.cli("workload", "logs", "site", "--ticket", ticket, profile="treasury", check=False).returncode != 0
    assert "send(" in site.show("--diff", "--ticket", ticket).stdout
    site.terms = ""
    site.adopt(2)
    assert not site.show("--diff", "--ticket", ticket).stdout and "send(" in site.show("--diff", party="oracle").stdout
    site.assert_good()
