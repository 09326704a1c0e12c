"""Files in the world's records: markers in their bytes and names, the links to them, and what the server stores and prints."""
import base64
import hashlib
import io
import re
import zipfile
from typing import Any, Iterator, NamedTuple

from holdfast import run
from media import TUS, content, stored_files, upload_path

from .world import FILES, KEYS, OUTSIDER, PREFIX, Marker, spellings

#: The channel of whoever holds a link. It belongs to no party, so its markers are checked here and not in views.py.
LINK_CHANNEL = "file-link"
#: Only a subject gets these links, so `Files.follow_own_links` searches their responses.
FOR_SUBJECTS = {"linkOwnFile", "linkArchive", "downloadLinkedArchive"}
NEED_LINKS = {"linkFile", "linkRecordFile", "downloadLinkedFile", "downloadNamedFile"}
#: Journals are filled with zeros in advance, which need no search.
EMPTY_BLOCK = bytes(4096)
CHUNK = {**TUS, "Content-Type": "application/offset+octet-stream", "Upload-Offset": "0"}


class Place(NamedTuple):
    collection: str
    field: str
    subject: str
    key: Marker | None

    def parameters(self, **more: str) -> dict[str, str]:
        return {"collection": self.collection, "field": self.field, "subject": self.subject, "key": self.key.text if self.key else "", **more}


def unpacked(answer: Any) -> bytes:
    """The members of an archive, in case they are compressed."""
    if answer.headers["Content-Type"] != "application/zip":
        return b""
    with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
        return b"".join(archive.read(name) for name in archive.namelist())


class Files:
    def __init__(self, search: Any) -> None:
        self.search, self.world = search, search.world
        #: The newest token for each flow and file, and the markers that links returned.
        self.links: dict[str, str] = {}
        self.linked: set[Marker] = set()
        #: What the log, the server's output and its disk must not show besides the markers.
        self.hashes: dict[bytes, str] = {}
        self.tokens: set[str] = set()
        self.unfinished, self.unfinished_token = f"{PREFIX}{self.world.chance.getrandbits(64):016x}", ""
        self.unfinished_name = f"{PREFIX}{self.world.chance.getrandbits(64):016x}"
        self.unfinished_spellings = [*spellings(self.unfinished), *spellings(self.unfinished_name)]

    def place_of(self, marker: Marker) -> Place:
        world, key = self.world, None
        if marker.record:
            key = world.linked_marker(marker.record)
        elif marker.collection in KEYS:
            key = world.key(marker.person, marker.collection)
        return Place(marker.collection, marker.field, world.id(marker.person), key)

    def depositor(self, collection: str) -> str:
        return self.world.collections[collection]["from"][0]

    def plant(self, person: str, in_linked_records: bool = False) -> None:
        for body, name in self.world.files:
            if body.person == person and bool(body.record) == in_linked_records:
                place, data = self.place_of(body), body.text.encode()
                path = upload_path(f"{place.collection}.{place.field}", place.subject, place.key and place.key.text)
                self.search.must(self.depositor(place.collection), "PUT", f"{path}?name={name.text}", data, {"Content-Type": "image/png"})
                digest = hashlib.sha256(data)
                for spelled in (digest.digest(), digest.hexdigest().encode(), base64.urlsafe_b64encode(digest.digest())[:40]):
                    self.hashes[spelled] = f"the hash of {body.name}"

    def begin_upload(self) -> None:
        """It has more than a segment and never ends, so its marker is both in a file and in the upload's state. No other party may receive it."""
        marker, party = self.unfinished.encode(), self.depositor("profile")
        data = marker + content(70_000) + marker
        name = base64.b64encode(self.unfinished_name.encode()).decode()
        headers = {**TUS, "Upload-Length": str(len(data) + 1), "Upload-Metadata": f"filename {name}"}
        path = self.search.must(party, "POST", upload_path(f"profile.{FILES['profile'][0]}", self.world.id("plain")), None, headers).json()["path"]
        self.search.must(party, "PATCH", path, data, CHUNK)
        self.unfinished_token = self.take_token(path)

    def take_token(self, path: str) -> str:
        token = path.split("/")[3]
        self.tokens.add(token)
        return token

    def take_link(self, parameters: dict[str, str]) -> bytes:
        """Returns the file, because the party that gets a link can use it."""
        path = self.search.answer.json()["path"]
        self.links[str(parameters)] = self.take_token(path)
        return self.search.fetch_anonymously(path)

    def take_links_in_bulk(self) -> bytes:
        results = [each for line in self.search.answer.lines() for each in line.get("records", [line])]
        paths = {file: link["path"] for each in results for file, link in each.get("links", {}).items()}
        self.links.update({file: self.take_token(path) for file, path in paths.items()})
        return b"".join(map(self.search.fetch_anonymously, paths.values()))

    def note(self, party: str, received: bytes) -> None:
        is_metadata = self.search.operation == "uploadOffset"  # tus returns an upload's metadata to whoever has its link.
        forbidden = spellings(self.unfinished) if is_metadata else self.unfinished_spellings
        if any(each in received for each in forbidden):
            self.search.faults.append(f"no channel: {party} received a part of an unfinished upload ({self.search.operation})")

    def follow_own_links(self, person: str) -> set[Marker]:
        """The markers that a person gets by asking for their archive and for every file of the store."""
        subject, received = self.world.id(person), b""
        client = self.search.server.subject_client(subject)
        for path in ("export", *(f"files/{each.name}" for each in stored_files(self.search.server))):
            answer = client.call("POST", f"/v1/subjects/{subject}/{path}/link")
            assert answer.status in (200, 404), answer.body
            if answer.status == 200:
                received += answer.body + self.search.fetch_anonymously(answer.json()["path"])
        client.close()
        return {marker for marker, _ in self.world.find_markers(received)}

    def check_own_links(self) -> Iterator[str]:
        self.search.operation = "a subject's own links"
        found = self.follow_own_links("counted")
        for marker in found:
            self.search.note_exported("counted", marker, "exports")
        for body, _ in self.world.files:
            if body.person == "counted" and body not in found:
                yield f"coverage: the subject's own links did not return {body.name}"

    def check_at_rest(self) -> Iterator[str]:
        """The server's output, its data folder and the public log. The routes cover the metrics and the private log."""
        server = self.search.server
        paths = [server.folder / "server.log", *(server.dir / "data").rglob("*")]
        places = {"the public log": b"".join(self.search.public_log)}
        for path in paths:
            try:
                places[str(path.relative_to(server.folder))] = path.name.encode() + path.read_bytes().replace(EMPTY_BLOCK, b"")
            except (IsADirectoryError, FileNotFoundError):  # The server still compacts and frees files.
                continue
        for name, data in places.items():
            found = {what for spelled, what in self.hashes.items() if spelled in data}
            if any(prefix in data for prefix in spellings(PREFIX)):
                found |= {marker.name for pair in self.world.files for marker in pair if any(each in data for each in self.world.spellings[marker])}
                found |= {"an unfinished upload" for each in self.unfinished_spellings if each in data}
            if name == "server.log" and self.tokens & set(re.findall(r"[\w-]{40,}", data.decode())):
                found.add("a link's token")
            yield from (f"at rest: {name} has {what}" for what in found)

    def check_links(self, ask: Any, report: dict[str, Any]) -> Iterator[str]:
        """What a link returned has reached anybody, and every view must say so."""
        if self.world.has_links and not self.linked:
            yield "coverage: no link returned a marker"
        for marker in self.linked:
            seen = f"a link returned {marker.name} of '{marker.person}'"
            if marker.people & {"restricted", "erased"}:
                yield f"protection: {seen}"
            for who in (OUTSIDER, "GB"):
                if not ask(f"can {who} learn {marker.category} as clear")["answer"]:
                    yield f"ask: not predicted for {who}: {seen}"
            views = [("report", report), *(("export", self.search.exports[person]) for person in marker.people)]
            for name, view in views:
                if not any(each["channel"] == LINK_CHANNEL and marker.name in each["carries"] for each in view["channels"]):
                    yield f"{name}: does not show that {seen}"
        for category in {marker.category for marker in self.linked}:
            path = self.search.server.folder / "prohibited-links.yaml"
            path.write_text(self.world.text(prohibitions=[{"never": category, "to": {"party": OUTSIDER}}]))
            if "agreement.prohibition.broken" not in run("agreement", "check", path, "--json", check=False).stdout:
                yield f"check: accepts a prohibition of {category} to {OUTSIDER}, which a link can reach"
