"""What people do in Gitea, through its own API. Every text and file contains a random marker, by which a search can find it later."""
import base64
import functools
import hashlib
import json
import secrets
import struct
import subprocess
import zlib
from typing import Any

from deployment import wait_for
from https_port import HttpsPort
from site_demo import expect

AVATAR_PIXELS, VIDEO_BYTES = 64, 300_000


def png(comment: str) -> bytes:
    """A square of a random colour. Gitea stores such a small picture unchanged."""
    rows = (b"\0" + secrets.token_bytes(3) * AVATAR_PIXELS) * AVATAR_PIXELS
    chunks = (b"IHDR" + struct.pack(">IIBBBBB", AVATAR_PIXELS, AVATAR_PIXELS, 8, 2, 0, 0, 0), b"tEXtComment\0" + comment.encode(),
              b"IDAT" + zlib.compress(rows), b"IEND")
    return b"\x89PNG\r\n\x1a\n" + b"".join(struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks)


@functools.cache
def clip() -> bytes:
    """Half a second of FFmpeg's test picture."""
    command = "ffmpeg -v error -f lavfi -i testsrc=duration=0.5:size=160x90 -pix_fmt yuv420p -movflags empty_moov -brand mp42 -f mp4 -"
    return subprocess.run(command.split(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=True).stdout


class Account:
    def __init__(self, port: HttpsPort, name: str, password: str) -> None:
        self.port, self.name, self.password = port, name, password

    def call(self, method: str, path: str, body: Any = None, content_type: str = "application/json") -> Any:
        headers = {"Authorization": "Basic " + base64.b64encode(f"{self.name}:{self.password}".encode()).decode(), "Content-Type": content_type}
        status, content = self.port.fetch(f"/api/v1{path}", method, json.dumps(body).encode() if isinstance(body, dict) else body, headers)
        expect(status < 300, f"Gitea to accept {method} {path}, but got {status} {content!r}")
        return json.loads(content or "null")


class Person(Account):
    def __init__(self, administrator: Account, name: str) -> None:
        super().__init__(administrator.port, name, secrets.token_urlsafe(12))
        self.markers: dict[str, str] = {}  # by what they mark
        self.files: dict[str, bytes] = {}  # the current uploads, by their URL's path
        self.pages: list[tuple[str, str]] = []  # a URL's path, and a text that the page shows
        self.email, self.repository = f"{self.plant('address')}@example.com", f"/{name}/clips"
        account = {"username": name, "password": self.password, "email": self.email, "full_name": self.plant("full name", f"/{name}"),
                   "must_change_password": False}
        self.id = str(administrator.call("POST", "/admin/users", account)["id"])
        self.markers["hash of address"] = hashlib.md5(self.email.encode(), usedforsecurity=False).hexdigest()

    def plant(self, what: str, page: str = "") -> str:
        self.markers[what] = marker = f"{self.name}-{what.replace(' ', '-')}-{secrets.token_hex(6)}"
        if page:
            self.pages.append((page, marker))
        return marker

    def set_avatar(self, what: str) -> None:
        picture = png(self.plant(what))
        self.call("POST", "/user/avatar", {"image": base64.b64encode(picture).decode()})
        self.files = {path: content for path, content in self.files.items() if not path.startswith("/avatars/")}
        self.files["/avatars/" + self.call("GET", "/user")["avatar_url"].rpartition("/")[2]] = picture

    def attach_video(self, post: str, what: str) -> Any:
        padding = self.plant(what).encode() + secrets.token_bytes(VIDEO_BYTES)
        video = clip() + struct.pack(">I", 8 + len(padding)) + b"free" + padding  # Players skip this box.
        boundary = secrets.token_hex(16)
        head = f'--{boundary}\r\nContent-Disposition: form-data; name="attachment"; filename="{self.plant(f"name of {what}")}.mp4"\r\n\r\n'
        attachment = self.call("POST", f"/repos{post}/assets", head.encode() + video + f"\r\n--{boundary}--\r\n".encode(),
                               f"multipart/form-data; boundary={boundary}")
        self.files[f"/attachments/{attachment['uuid']}"] = video
        return attachment

    def open_issue(self, repository: str, what: str) -> str:
        """Opens an issue with a video, and returns its path."""
        created = self.call("POST", f"/repos{repository}/issues", {"title": self.plant(f"title of {what}"), "body": self.plant(what)})
        issue = f"{repository}/issues/{created['number']}"
        self.pages.append((issue, self.markers[what]))
        self.attach_video(issue, f"video in {what}")
        return issue

    def comment(self, issue: str, what: str) -> None:
        """Writes a comment, edits it, and attaches a video."""
        created = self.call("POST", f"/repos{issue}/comments", {"body": self.plant(f"draft of {what}")})
        comment = f"{issue.rpartition('/')[0]}/comments/{created['id']}"
        self.call("PATCH", f"/repos{comment}", {"body": self.plant(what, issue)})
        self.attach_video(comment, f"video in {what}")

    def move_in(self) -> None:
        """Fills in the profile, and creates a repository with a file and an issue."""
        self.call("POST", "/user/emails", {"emails": [f"{self.plant('second address')}@example.com"]})
        self.set_avatar("first avatar")
        self.call("POST", "/user/repos", {"name": "clips", "description": self.plant("description", self.repository), "default_branch": "main"})
        text = self.plant("committed file", f"{self.repository}/raw/branch/main/notes.txt")
        self.call("POST", f"/repos{self.repository}/contents/notes.txt", {"content": base64.b64encode(text.encode()).decode()})
        wait_for(lambda: any(each["op_type"] == "commit_repo" for each in self.call("GET", f"/users/{self.name}/activities/feeds")),
                 "Gitea to process the commit")
        self.issue = self.open_issue(self.repository, "own issue")
        self.regretted_video = self.attach_video(self.issue, "deleted video")

    def visit(self, host: "Person") -> None:
        """Takes part in another person's repository. The host replies."""
        host.call("PUT", f"/repos{host.repository}/collaborators/{self.name}", {"permission": "write"})
        self.call("PUT", f"/user/following/{host.name}")
        self.call("PUT", f"/user/starred{host.repository}")
        self.comment(host.issue, "comment")
        host.comment(self.open_issue(host.repository, "guest issue"), f"reply {self.id}")

    def replace_uploads(self) -> None:
        """Replaces the avatar and deletes a video. No row names the old files afterwards."""
        self.set_avatar("avatar")
        self.call("DELETE", f"/repos{self.issue}/assets/{self.regretted_video['id']}")
        del self.files[f"/attachments/{self.regretted_video['uuid']}"]

    def check_pages_and_files(self) -> None:
        for path, text in self.pages:
            status, page = self.port.fetch(path)
            expect(status == 200 and text.encode() in page, f"{path} to show {text}, but got status {status}")
        for path, content in self.files.items():
            expect(self.port.fetch(path) == (200, content), f"{path} to be {self.name}'s upload")
