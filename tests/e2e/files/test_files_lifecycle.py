"""When links and transfers end, when a file's space is freed, and files in backups and under a new agreement.

Retention and the end of a legal hold need a clock that the test sets, so they are in tests/fault/test_file_faults.py.
"""
import contextlib
import io
import json
import os
import pathlib
import shutil
import zipfile
from typing import Callable, Iterator

import pytest

from holdfast import Client, Holdfast, run
from media import TUS, Media, content, download_path, stored_files, upload_path, with_media
from test_social_lifecycle import back_up
from transfers import LARGE_BYTES, OpenUpload, SlowDownload, StalledDownload

LARGE, SMALL = content(LARGE_BYTES), content(200_000, 1)
#: Half of it is more than the server collects before it writes.
MEDIUM = LARGE[:2 << 20]
MORE_FLOWS = """flows:
  adverts: {to: app-us, use: marketing.advertising, gives: {members: {avatar: clear}}, links: 15m}
  showcase: {to: app-us, use: marketing.communications.email, basis: consent, gives: {members: {avatar: clear}}, links: 15m}
  desk: {to: app-us, use: essential.service, gives: {members: {avatar: clear}}, links: 15m, by: request, approved-by: overseer,
         for-at-most: 4h, subjects-at-most: 20}
  rescue: {to: app-us, use: essential.service, gives: {members: {avatar: clear}}, links: 15m, limit: 9 subjects per day, by: emergency}
"""
COPY_TO = "      copy-to: {sees: all, type: subject, category: user.content.private, on-erasure: blank}\n"


def agreement(text: str) -> str:
    text = with_media(text).replace("flows:\n", MORE_FLOWS, 1).replace("      attachment: {type", COPY_TO + "      attachment: {type")
    return text + "  emergency: {signed-by: trustee, for-at-most: 4h}\n"


class Site(Holdfast):
    """`app` is always a client of the running server."""

    app_type = Media

    def __init__(self, folder: pathlib.Path, edit: Callable[[str], str] = agreement) -> None:
        super().__init__(folder)
        self.clients: list[Client] = []
        self.start().adopt(edit=edit)

    def start(self, adopt: bool = False) -> "Site":
        super().start(adopt)
        self.app = self.app_type(self)
        return self

    def client(self, profile: str | None = None) -> Client:
        self.clients.append(Client(self.url, self.context(profile)))
        return self.clients[-1]

    def stop(self) -> int:
        """A server that stops waits for its idle connections."""
        while self.clients:
            self.clients.pop().close()
        return super().stop()

    def order(self, *words: object, signer: str = "treasury") -> None:
        run(*words, "--key", self.folder / f"{signer}.key", "--dir", self.dir)
        self.app = self.app_type(self)

    def renew_certificate(self) -> None:
        for ending in ("crt", "key"):
            (self.dir / f"clients/app-us.{ending}").unlink()
        run("key", "certificate", "--party", "app-us", "--dir", self.dir)
        self.app = self.app_type(self)

    def works(self, link: str) -> bool:
        response = self.app.browser.call("GET", link, headers={"Range": "bytes=0-0"})
        assert response.status == 206 or (response.status, response.code) == (404, "file.link.ended"), response.body
        return response.status == 206

    @contextlib.contextmanager
    def new_files(self) -> Iterator[list[pathlib.Path]]:
        """Afterwards the list has the files that the block has made."""
        before, made = stored_files(self), []
        yield made
        made += [each for each in stored_files(self) if each not in before]
        assert made

    def wait_until_freed(self, files: list[pathlib.Path]) -> None:
        self.wait_for(lambda: not any(each.exists() for each in files))

    def open_upload(self, subject: str, profile: str | None = None) -> tuple[str, OpenUpload, list[pathlib.Path]]:
        """Returns once a part of the body is on disk."""
        before = stored_files(self)
        path = upload_path("clips.video", subject, "open") if profile else self.app.create_upload("clips.video", subject, len(MEDIUM), "open")
        upload, made = OpenUpload(self, path, MEDIUM, profile), []
        self.wait_for(lambda: made.extend(each for each in stored_files(self) if each not in before and each.stat().st_size) or made)
        return path, upload, made


def serve(one: Site) -> Iterator[Site]:
    yield one
    verdict = one.verify()
    one.stop()
    assert verdict.returncode == 0, verdict.stdout


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Each test has subjects of its own, and lifts what it has ordered."""
    yield from serve(Site(tmp_path_factory.mktemp("site")))


@pytest.fixture
def own_site(tmp_path: pathlib.Path) -> Iterator[Site]:
    yield from serve(Site(tmp_path))


# ---- links
Step = Callable[[Site, str], object]
#: What happens, and what lifts it.
EVENTS: dict[str, tuple[Step, Step]] = {
    "erasure": (lambda site, who: site.app.erase(who), lambda site, who: site.app.join(who) or site.app.upload("members.avatar", who, SMALL)),
    "restriction": (lambda site, who: site.app.restrict(who), lambda site, who: site.app.restrict(who, on=False)),
    "party-suspension": (lambda site, _: site.order("suspend", "app-us"), lambda site, _: site.order("resume", "app-us")),
    "flow-suspension": (lambda site, _: site.order("suspend", "--flow", "watch"), lambda site, _: site.order("resume", "--flow", "watch")),
    "revocation": (lambda site, _: site.order("revoke", "app-us"), lambda site, _: site.renew_certificate()),
    "certificate-revocation": (lambda site, _: site.order("revoke", "--certificate", site.dir / "clients/app-us.crt"),
                               lambda site, _: site.renew_certificate()),
}


@pytest.mark.parametrize("event", EVENTS)
def test_an_event_cuts_transfers_and_ends_links_for_good(site: Site, event: str) -> None:
    (happen, lift), who, other = EVENTS[event], event, f"beside-{event}"
    site.app.upload("members.avatar", who, LARGE)
    site.app.upload("members.avatar", other, SMALL)
    link, other_link = (site.app.link("members.avatar", each)["path"] for each in (who, other))
    downloads = [StalledDownload(site, link), StalledDownload(site, download_path("members.avatar", who), "app-us"), SlowDownload(site, link)]
    upload_link, upload, _ = site.open_upload(who)
    ends_uploads = event != "flow-suspension"  # An upload belongs to no flow.

    happen(site, who)
    assert not site.works(link)
    for download in downloads:
        with download:
            assert download.is_cut() and download.read_to_end() < LARGE_BYTES // 2
    with upload:
        assert not ends_uploads or upload.is_cut()
        assert (upload.finish() == 204) != ends_uploads

    lift(site, who)
    new_link = site.app.link("members.avatar", who)["path"]
    for restart in (lambda: None, lambda: site.kill() or site.start(), lambda: site.stop() or site.start()):
        restart()
        assert [site.works(each) for each in (link, new_link, other_link)] == [False, True, event in ("erasure", "restriction")]
        assert site.app.offset(upload_link) == (None if ends_uploads else len(MEDIUM))
        site.app.download("clips.video", who, "open", status=404 if ends_uploads else 200)
    site.app.erase(who)


@pytest.mark.parametrize("event", ["restriction", "party-suspension"])
def test_the_party_itself_can_finish_an_upload_that_has_ended_for_the_browser(site: Site, event: str) -> None:
    (happen, lift), who = EVENTS[event], f"finished-in-{event}"
    path = site.app.create_upload("members.avatar", who, len(SMALL))
    assert site.app.send(path, 0, SMALL[:999]).status == 204
    happen(site, who)
    assert site.app.send(path, 999, SMALL[999:]).code == "file.link.ended"
    site.app.call("PATCH", path, SMALL[999:], {**TUS, "Upload-Offset": "999", "Content-Type": "application/offset+octet-stream"}, status=204)
    lift(site, who)
    assert site.app.download("members.avatar", who).body == SMALL


def sign_in_for_links(site: Site, who: str) -> tuple[dict[str, str], list[str]]:
    """Returns the session's headers, and its links to the archive and to a file."""
    console = Client(site.ready["console_url"], None)
    site.app.upload("members.avatar", who, SMALL)
    headers = {"Holdfast-Console": "1"}
    link = json.dumps({"link": site.app.call("POST", f"/v1/subjects/{who}/links").json()["url"].split("#/enter/")[1]})
    entered = console.call("POST", "/console-api/enter", link, {**headers, "Content-Type": "application/json"})
    headers["Cookie"] = entered.headers["Set-Cookie"].split(";")[0]
    file = site.app.export(who)["collections"]["members"]["records"][0]["fields"]["avatar"]["id"]
    links = [console.call("POST", f"/v1/subjects/{who}/{what}/link", None, headers).json()["path"] for what in ("export", f"files/{file}")]
    console.close()
    assert [site.client().call("GET", each).status for each in links] == [200, 200]
    return headers, links


def test_own_links_end_for_good_when_their_subject_signs_out(site: Site) -> None:
    (headers, links), (_, others) = sign_in_for_links(site, "signs-out"), sign_in_for_links(site, "stays-signed-in")
    console = Client(site.ready["console_url"], None)
    assert console.call("POST", "/console-api/sign-out", None, headers).status == 204
    console.close()
    assert [site.client().call("GET", each).status for each in links + others] == [404, 404, 200, 200]
    sign_in_for_links(site, "signs-out")
    assert [site.client().call("GET", each).status for each in links] == [404, 404]


@pytest.mark.parametrize("event", ["party-suspension", "revocation", "certificate-revocation"])
def test_own_links_end_with_the_party_that_opened_the_session(site: Site, event: str) -> None:
    who = f"session-{event}"
    _, links = sign_in_for_links(site, who)
    for step in EVENTS[event]:
        step(site, who)
        assert [site.client().call("GET", each).status for each in links] == [404, 404]


def test_an_erasure_cuts_a_put_and_the_subject_does_not_come_back(site: Site) -> None:
    _, upload, files = site.open_upload("leaving", "app-us")
    site.app.erase("leaving")
    with upload:
        assert upload.is_cut() and upload.finish() in (None, 404)
    site.wait_until_freed(files)
    site.app.call("GET", "/v1/subjects/leaving/export", status=404)


def test_an_expired_link_ends_and_its_transfer_finishes(site: Site) -> None:
    site.app.upload("members.avatar", "brief", LARGE)
    link = site.app.link("members.avatar", "brief", query="?seconds=2")["path"]
    with StalledDownload(site, link) as download:
        with site.new_files() as abandoned:
            path = site.app.create_upload("clips.video", "brief", len(SMALL), "1", query="?seconds=2")
        assert site.app.send(path, 0, SMALL[:99_999]).status == 204
        site.wait_until_freed(abandoned)
        assert site.app.offset(path) is None and not site.works(link)
        assert download.answer() == (200, None, LARGE)
    site.app.erase("brief")


@pytest.mark.parametrize("event", ["erasure", "restriction"])
def test_a_link_ends_with_a_referenced_person_unless_the_reference_is_blanked(site: Site, event: str) -> None:
    (happen, lift), (reader, sender, copied) = EVENTS[event], (f"{role}-{event}" for role in ("reader", "sender", "copied"))
    site.app.join(reader, sender, copied)
    site.app.put("letters", reader, "1", sender=sender, copy_to=copied)
    with site.new_files() as files:
        site.app.upload("letters.attachment", reader, LARGE, "1")
    link = site.app.link("letters.attachment", reader, "1")["path"]
    happen(site, copied)
    assert site.works(link)
    with StalledDownload(site, link) as download:
        happen(site, sender)
        assert download.is_cut()
    lift(site, sender)
    assert not site.works(link)
    if event == "restriction":
        assert site.works(site.app.link("letters.attachment", reader, "1")["path"])
        site.app.erase(sender)
    site.wait_until_freed(files)


def test_a_link_is_refused_while_a_choice_holds(site: Site) -> None:
    site.app.upload("members.avatar", "choosy", SMALL)

    def choose(use: str, choice: str | None) -> None:
        site.app.call("PUT" if choice else "DELETE", f"/v1/subjects/choosy/choices/{use}", {"choice": choice} if choice else None)

    for flow, use, allowing, refusing in (("adverts", "marketing.advertising", None, "objected"),
                                          ("showcase", "marketing.communications.email", "consented", None)):
        choose(use, allowing)
        link = site.app.call("POST", download_path("members.avatar", "choosy", flow=flow) + "/link").json()["path"]
        for choice in (refusing, allowing):
            choose(use, choice)
            assert site.works(link) == (choice == allowing), (flow, choice)


def test_a_link_ends_with_its_ticket_or_emergency(site: Site) -> None:
    site.app.upload("members.avatar", "missing", SMALL)
    ticket = site.app.call("POST", "/v1/tickets", {"flow": "desk", "purpose": "a lost login"}).json()["ticket"]
    site.order("ticket", "approve", ticket)
    site.order("emergency", "open", "rescue", "--for", "1h", "--purpose", "a person is missing", signer="oracle")
    links = [site.app.call("POST", download_path("members.avatar", "missing", flow=flow) + "/link", headers=headers).json()["path"]
             for flow, headers in (("desk", {"Holdfast-Ticket": str(ticket)}), ("rescue", {}))]
    assert [site.works(each) for each in links] == [True, True]
    site.cli("ticket", "end", ticket)
    assert [site.works(each) for each in links] == [False, True]
    site.order("emergency", "close", "rescue", signer="oracle")
    assert [site.works(each) for each in links] == [False, False]


# ---- space
#: Each takes away the clip "1" of a subject.
REMOVALS: dict[str, Callable[[Media, str], object]] = {
    "erased": lambda app, who: app.erase(who),
    "replaced": lambda app, who: app.upload("clips.video", who, SMALL, "1"),
    "set-to-null": lambda app, who: app.row("PATCH", "clips", who, "1", {"video": None}),
    "left-out": lambda app, who: app.put("clips", who, "1", caption="no video"),
    "removed": lambda app, who: app.row("DELETE", "clips", who, "1"),
}


@pytest.mark.parametrize("is_killed", [False, True], ids=["running", "killed"])
def test_a_file_that_is_taken_away_loses_its_links_and_its_space(site: Site, is_killed: bool) -> None:
    links, stays = {}, f"stays-{is_killed}"
    with site.new_files() as kept:
        site.app.upload("clips.video", stays, SMALL, "1")
    with site.new_files() as files:
        for name in REMOVALS:
            site.app.upload("clips.video", f"{name}-{is_killed}", SMALL, "1")
            links[name] = site.app.link("clips.video", f"{name}-{is_killed}", "1")["path"]
        terminated = site.app.create_upload("clips.video", stays, 9, "2")
        site.app.create_upload("clips.video", stays, 9, "3", query="?seconds=1")
    kept_link = site.app.link("clips.video", stays, "1")["path"]
    site.app.row("PATCH", "clips", stays, "1", {"caption": "The file stays."})
    for name, remove in REMOVALS.items():
        remove(site.app, f"{name}-{is_killed}")
    assert site.app.browser.call("DELETE", terminated, headers=TUS).status == 204
    if is_killed:
        site.kill()
        site.start()
    assert [name for name, link in links.items() if site.works(link)] == []
    site.wait_until_freed(files)
    assert kept[0].exists() and site.app.browser.call("GET", kept_link).body == SMALL
    assert site.app.download("clips.video", f"replaced-{is_killed}", "1").body == SMALL


@pytest.mark.parametrize("removal", ["replaced", "removed"])
def test_a_download_stops_when_its_file_is_taken_away(site: Site, removal: str) -> None:
    who = f"watched-and-{removal}"
    with site.new_files() as files:
        site.app.upload("clips.video", who, LARGE, "1")
    with StalledDownload(site, site.app.link("clips.video", who, "1")["path"]) as download:
        REMOVALS[removal](site.app, who)
        site.wait_until_freed(files)
        assert download.read_to_end() < LARGE_BYTES
    assert "file.unread" not in (site.folder / "server.log").read_text(), "a removed file is not a damaged one"


def test_a_put_that_breaks_off_is_never_visible_and_is_freed(site: Site) -> None:
    _, upload, files = site.open_upload("hasty", "app-us")
    with upload:
        site.app.download("clips.video", "hasty", "open", status=404)
    site.wait_until_freed(files)
    site.app.download("clips.video", "hasty", "open", status=404)


def test_a_legal_hold_keeps_only_its_file_across_a_kill(site: Site) -> None:
    site.app.upload("complaints.screenshot", "victim", SMALL, "1")
    with site.new_files() as avatar:
        site.app.upload("members.avatar", "victim", SMALL)
    [kept] = site.app.erase("victim")["kept"]
    site.kill()
    site.start().wait_until_freed(avatar)
    assert site.app.download("complaints.screenshot", kept["hold"], "1", flow="review").body == SMALL
    site.app.download("complaints.screenshot", "victim", "1", flow="review", status=404)
    site.app.download("complaints.screenshot", kept["hold"], "1", status=(403, 404))


# ---- backups
def test_a_restore_has_the_files_of_its_backup_and_ends_all_links(own_site: Site) -> None:
    site = own_site
    with site.new_files() as files:
        site.app.upload("members.avatar", "ana", SMALL)
    site.app.upload("members.avatar", "erased-later", SMALL)
    link = site.app.link("members.avatar", "ana")["path"]
    upload_link, upload, _ = site.open_upload("ben")
    with upload:
        monday = back_up(site, "monday")
        assert upload.finish() == 204
    site.app.upload("members.avatar", "ana", b"newer")
    site.app.erase("erased-later")
    site.wait_until_freed(files)
    tuesday = back_up(site, "tuesday")
    site.stop()
    shutil.rmtree(site.dir / "data")
    run("restore", monday, "--keys", f"{tuesday}-keys", "--to", site.dir / "data")
    site.start().settle()
    assert site.app.download("members.avatar", "ana").body == SMALL
    site.app.download("members.avatar", "erased-later", status=404)
    site.app.download("clips.video", "ben", "open", status=404)
    assert not site.works(link) and site.app.offset(upload_link) is None
    assert site.works(site.app.link("members.avatar", "ana")["path"])
    site.app.erase("ben")
    site.wait_for(lambda: stored_files(site) == files)


@pytest.mark.parametrize("damage", ["no folder", "no file", "truncated"])
def test_a_backup_without_all_its_files_is_refused(site: Site, tmp_path: pathlib.Path, damage: str) -> None:
    with site.new_files() as files:
        site.app.upload("members.avatar", f"backed up with {damage}", SMALL)
    backup = back_up(site, damage)
    copy = backup / files[0].relative_to(site.dir / "data")
    copy.unlink()  # It is a hard link to the server's own file.
    if damage == "truncated":
        copy.write_bytes(files[0].read_bytes()[:-1])
    if damage == "no folder":
        shutil.rmtree(backup / "files")
    done = run("restore", backup, "--keys", f"{backup}-keys", "--to", tmp_path / "data", check=False)
    assert done.returncode != 0 and "storage.corrupt" in done.stderr and f"{backup}/files/" in done.stderr, done.stderr
    assert not (tmp_path / "data").exists() or not os.listdir(tmp_path / "data")


# ---- a new agreement
def without_avatars_and_clips(text: str) -> str:
    text = agreement(text).replace(MORE_FLOWS, "flows:\n").replace(", avatar: clear", "").replace("      clips: {caption: clear, video: clear}\n", "")
    text = text.replace("      avatar: {type: file, category: user.content.public}\n", "")
    return text[:text.index("  clips:\n")] + text[text.index("  letters:\n"):].replace("  emergency: {signed-by: trustee, for-at-most: 4h}\n", "")


def exported_files(app: Media, subject: str) -> list[bytes]:
    with zipfile.ZipFile(io.BytesIO(app.call("GET", f"/v1/subjects/{subject}/export.zip").body)) as archive:
        described = json.dumps(json.loads(archive.read("export.json")))
        return sorted(archive.read(name) for name in archive.namelist() if name != "export.json" and json.dumps(name) in described)


def test_a_new_agreement_ends_links_and_what_it_drops_stays_in_the_export_until_the_erasure(own_site: Site) -> None:
    site, places = own_site, (("members.avatar", None), ("clips.video", "1"), ("letters.attachment", "1"))
    for place, key in places:
        site.app.upload(place, "ana", place.encode(), key)
    links = [site.app.link(place, "ana", key)["path"] for place, key in places]
    uploads = [site.app.create_upload(place, "ana", 3, key and "2") for place, key in places]
    site.cli("agreement", "adopt", site.signed(2, edit=without_avatars_and_clips), "--yes", profile="oracle")
    assert [site.works(each) for each in links] == [False] * 3
    assert [site.app.send(each, 0, b"new").status for each in uploads] == [404, 404, 204]
    for place, key in places[:2]:
        assert site.app.download(place, "ana", key, status=403).code == "flow.file"
    site.stop()
    assert exported_files(site.start().app, "ana") == [b"clips.video", b"letters.attachment", b"members.avatar", b"new"]
    site.app.erase("ana")
    site.wait_for(lambda: stored_files(site) == [])
