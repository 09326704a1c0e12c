"""The campaign's files: uploads in one request and by tus, replacements, removals, erasures and downloads.

A clip is one subject's file. One thread changes it, and stops at the first change without a certain response. So after a fault the clip
must be whole, as before that change or as after it, and an upload under way must continue from an offset that the client can accept.
"""
import dataclasses
import hashlib
import json
import random
import threading
from typing import Any, Callable, Iterator

from holdfast import RECREATE, Answer
from media import TUS, content, download_path, upload_path

#: The method, the path, the body and the keyword `headers`.
Call = Callable[..., Answer]
PLACE, FLOW = "reels.clip", "play"
SEGMENT = 64 << 10
#: The largest is written in two pieces.
SIZES = (1, 900, SEGMENT, SEGMENT + 1, 3 * SEGMENT - 7, 9 * SEGMENT + 5)
#: Unchanged clips that one judgement reads again.
OLD_CLIPS = 4


class Violation(Exception):
    pass


@dataclasses.dataclass
class Resumable:
    path: str
    data: bytes
    acknowledged: int = 0
    sent: int = 0


class Clip:
    def __init__(self, name: str, chance: random.Random, memory: Any) -> None:
        self.name, self.chance, self.memory = name, chance, memory
        #: What a download may return. None stands for no file.
        self.possible: set[bytes | None] = {None}
        self.upload: Resumable | None = None
        #: A change without a certain response can take effect as late as the next start, so a judgement does not settle it.
        self.is_in_doubt = False
        self.is_erased = False

    def step(self, call: Call) -> None:
        if self.is_erased:
            actions = {self.sign_up: 1, self.download: 1}
        elif self.upload:
            actions = {self.send: 8, self.terminate: 1, self.download: 2}
        else:
            actions = {self.put: 3, self.create: 3, **({} if None in self.possible else {self.download: 2, self.remove: 1, self.erase: 0.5})}
        self.chance.choices(list(actions), list(actions.values()))[0](call)

    def change(self, call: Call, after: set[bytes | None], *request: Any, headers: dict[str, str]) -> Answer | None:
        """Returns the response if it is a success. `after` is what the clip is then."""
        self.is_in_doubt, self.possible = True, self.possible | after
        answer = call(*request, headers=headers)
        if answer.status < 300:
            self.is_in_doubt, self.possible = False, after
            return answer
        has_expired = answer.status == 401 or (self.memory.clips.may_expire and answer.code == "file.link.ended")
        was_finished = answer.status == 409 and answer.code == "file.upload.finished"  # The response to its last bytes was lost.
        if answer.status < 500 and not has_expired and not was_finished:
            raise Violation(f"{self.name}: {request[0]} got {answer.status} {answer.body!r}")
        return None

    def new_content(self) -> bytes:
        return content(self.chance.choice(SIZES), self.chance.getrandbits(32))

    def put(self, call: Call) -> None:
        data = self.new_content()
        if answer := self.change(call, {data}, "PUT", upload_path(PLACE, self.name), data, headers={"Content-Type": "video/mp4"}):
            self.memory.receipts[int(answer.headers["Holdfast-Receipt"])] = ("deposited",)

    def create(self, call: Call) -> None:
        data = self.new_content()
        if answer := self.change(call, self.possible, "POST", upload_path(PLACE, self.name), None, headers={**TUS, "Upload-Length": str(len(data))}):
            self.upload = Resumable(answer.json()["path"], data)

    def send(self, call: Call, to_end: bool = False) -> None:
        upload = self.upload
        begin, size = upload.acknowledged, len(upload.data)
        upload.sent = size if to_end else min(size, begin + self.chance.randint(1, size))
        headers = {**TUS, "Upload-Offset": str(begin), "Content-Type": "application/offset+octet-stream"}
        after = {upload.data} if upload.sent == size else self.possible
        if answer := self.change(call, after, "PATCH", upload.path, upload.data[begin:upload.sent], headers=headers):
            upload.acknowledged = int(answer.headers["Upload-Offset"])
            if upload.acknowledged != upload.sent:
                raise Violation(f"{self.name}: {upload.sent} bytes were sent, and the offset is {upload.acknowledged}")
            if upload.sent == size:
                self.upload = None

    def terminate(self, call: Call) -> None:
        path, self.upload = self.upload.path, None
        self.change(call, self.possible, "DELETE", path, None, headers=TUS)

    def remove(self, call: Call) -> None:
        self.change(call, {None}, "PATCH", f"/v1/collections/reels/subjects/{self.name}", json.dumps({"clip": None}),
                    headers={"Content-Type": "application/json"})

    def erase(self, call: Call) -> None:
        self.is_erased = True
        self.change(call, {None}, "DELETE", f"/v1/subjects/{self.name}", None, headers={})

    def sign_up(self, call: Call) -> None:
        """An upload cannot use an erased person's id."""
        self.is_erased = False
        self.change(call, {None}, "PUT", f"/v1/collections/reels/subjects/{self.name}", "{}",
                    headers={"Content-Type": "application/json", **RECREATE})

    def download(self, call: Call, has_evidence: bool = True) -> Answer:
        """An error of the server is left to the caller."""
        answer = call("GET", download_path(PLACE, self.name, flow=FLOW), None, headers={})
        if answer.status == 200 and answer.body not in self.possible:
            raise Violation(f"{self.name}: a download has {len(answer.body)} bytes that are no whole, current upload")
        if 401 < answer.status < 500 and None not in self.possible:
            raise Violation(f"{self.name}: an acknowledged file is gone: {answer.body!r}")
        if answer.status == 200 and has_evidence:
            digest = hashlib.sha256(bytes.fromhex(answer.headers["Holdfast-Salt"]) + hashlib.sha256(answer.body).hexdigest().encode()).digest()
            self.memory.releases[int(answer.headers["Holdfast-Receipt"])] = (digest, FLOW, self.name)
        return answer

    def judge(self, call: Call) -> str | None:
        """Finishes the upload under way, which shows that its bytes up to the offset are right. Returns the id of the clip's file."""
        answer = self.download(call)
        if self.upload:
            self.resume(call)
            answer = self.download(call)
        if answer.status >= 500:
            raise Violation(f"{self.name}: a download got {answer.status} {answer.body!r}")
        return answer.headers["ETag"].strip('"') if answer.status == 200 else None

    def resume(self, call: Call) -> None:
        upload = self.upload
        head = call("HEAD", upload.path, None, headers=TUS)
        if head.status == 404 and self.memory.clips.may_expire:
            self.upload = None
            return
        offset = int(head.headers.get("Upload-Offset", -1))
        if head.status != 200 or not upload.acknowledged <= offset <= upload.sent:
            raise Violation(f"{self.name}: {upload.acknowledged} bytes were acknowledged and {upload.sent} sent; HEAD gets {head.status}, {offset}")
        if offset == len(upload.data):  # A client takes this for a success.
            self.upload, self.possible = None, {upload.data}
            return
        upload.acknowledged = offset
        self.send(call, to_end=True)
        if self.upload:
            raise Violation(f"{self.name}: the upload cannot be finished from byte {offset}")


class Clips:
    """All clips of one installation."""

    def __init__(self, memory: Any) -> None:
        self.memory, self.lock = memory, threading.Lock()
        self.all: list[Clip] = []
        self.taken: list[Clip] = []  # since the last judgement
        #: Set by a fault that moves the clock, until the next judgement.
        self.may_expire = False

    def take(self, chance: random.Random) -> Clip:
        with self.lock:
            clip = next((each for each in self.all if not each.is_in_doubt and each not in self.taken), None)
            if not clip:
                clip = Clip(f"clip{len(self.all)}", random.Random(chance.random()), self.memory)
                self.all.append(clip)
            self.taken.append(clip)
            return clip

    def judge(self, call: Call) -> Iterator[str]:
        """No load may run meanwhile."""
        old = [each for each in self.all if each not in self.taken][-OLD_CLIPS:]
        changed, self.taken = self.taken, []
        for clip in changed + old:
            try:
                clip.judge(call)
            except Violation as violation:
                yield str(violation)
        self.may_expire = False

    def file_ids(self, call: Call) -> set[str]:
        return {each.judge(call) for each in self.all} - {None}
