"""What people do in WordPress, through its own pages and API. Every text and file name contains a random marker, by which a search can find it."""
import contextlib
import json
import re
import secrets
import subprocess
import urllib.parse
from typing import Any

from https_port import HttpsPort
from site_demo import expect

FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def photo(size: str) -> bytes:
    """A JPEG of a random colour, so that its thumbnails differ from all others."""
    source = f"color=0x{secrets.token_hex(3)}:size={size},noise=alls=9:all_seed={secrets.randbits(30)}"
    command = f"ffmpeg -v error -f lavfi -i {source} -frames 1 -f mjpeg -"
    return subprocess.run(command.split(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=True).stdout


def comment_as_guest(port: HttpsPort, post: int) -> None:
    form = {"comment_post_ID": post, "author": "A guest", "email": "guest@example.com", "comment": "A comment without an account"}
    expect(port.fetch("/wp-comments-post.php", "POST", urllib.parse.urlencode(form).encode(), FORM)[0] == 302, "the guest's comment to be accepted")


class Account:
    def __init__(self, port: HttpsPort, name: str) -> None:
        self.port, self.name, self.password = port, name, secrets.token_hex(8)
        self.session: dict[str, str] = {}  # the request headers

    def log_in(self) -> None:
        with contextlib.closing(self.port.connect()) as connection:
            connection.request("POST", "/wp-login.php", urllib.parse.urlencode({"log": self.name, "pwd": self.password}), FORM)
            self.session = {"Cookie": "; ".join(each.split(";")[0] for each in connection.getresponse().headers.get_all("Set-Cookie") or [])}
        self.session["X-WP-Nonce"] = self.request("GET", "/wp-admin/admin-ajax.php?action=rest-nonce").decode()

    def request(self, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> bytes:
        status, content = self.port.fetch(path, method, body, self.session | (headers or {}))
        expect(status < 300, f"WordPress to accept {method} {path}, but got {status} {content[-2000:]!r}")
        return content

    def call(self, method: str, route: str, **fields: Any) -> Any:
        body = json.dumps(fields).encode() if fields else None
        return json.loads(self.request(method, f"/?rest_route=/wp/v2{route}", body, {"Content-Type": "application/json"}))


class Member(Account):
    def __init__(self, administrator: Account, name: str) -> None:
        super().__init__(administrator.port, name)
        self.markers: dict[str, str] = {}  # by what they mark
        self.files: dict[str, bytes] = {}  # every size and version of their pictures, by their URL's path
        self.uploads: dict[int, bytes] = {}  # what the media library shows, by its id
        self.pages: list[tuple[str, str]] = []  # a URL's path, and a text that the page shows
        self.email = f"{self.plant('address')}@example.com"
        self.id = str(administrator.call("POST", "/users", username=name, password=self.password, email=self.email, roles=["author"])["id"])
        self.log_in()

    def plant(self, what: str) -> str:
        self.markers[what] = marker = f"{self.name}-{what.replace(' ', '-')}-{secrets.token_hex(6)}"
        return marker

    def fetch_sizes(self, number: int) -> None:
        media = self.call("GET", f"/media/{number}")
        folder, _, shown = urllib.parse.urlsplit(media["source_url"]).path.rpartition("/")
        details = media["media_details"]
        expect(details["sizes"], "WordPress to make thumbnails")
        for name in {shown, details.get("original_image", shown), *(size["file"] for size in details["sizes"].values())}:
            self.files[f"{folder}/{name}"] = self.request("GET", f"{folder}/{name}")
        self.uploads[number] = self.files[f"{folder}/{shown}"]

    def upload(self, what: str, size: str) -> int:
        headers = {"Content-Type": "image/jpeg", "Content-Disposition": f"attachment; filename={self.plant(what)}.jpg"}
        number = int(json.loads(self.request("POST", "/?rest_route=/wp/v2/media", photo(size), headers))["id"])
        self.fetch_sizes(number)
        return number

    def rotate(self, number: int) -> None:
        """The image editor keeps the earlier picture with its thumbnails."""
        nonce = re.findall(rf'imageEdit\.open\( {number}, "(\w+)"', self.request("GET", f"/wp-admin/post.php?post={number}&action=edit").decode())[0]
        form = {"action": "image-editor", "_ajax_nonce": nonce, "postid": number, "do": "save", "target": "all", "history": '[{"r":90}]'}
        self.request("POST", "/wp-admin/admin-ajax.php", urllib.parse.urlencode(form).encode(), FORM)
        earlier = self.uploads[number]
        self.fetch_sizes(number)
        expect(self.uploads[number] != earlier, "a rotated picture")

    def publish(self, what: str) -> int:
        """Publishes a post and edits it, which leaves a revision."""
        number = int(self.call("POST", "/posts", title=self.plant(f"title of {what}"), status="publish")["id"])
        for text in (f"revision of {what}", what):
            self.call("POST", f"/posts/{number}", content=self.plant(text))
        self.pages.append((f"/?p={number}", self.markers[what]))
        return number

    def comment(self, post: int, parent: int = 0) -> int:
        self.pages.append((f"/?p={post}", self.plant("comment")))
        return int(self.call("POST", "/comments", post=post, parent=parent, content=self.markers["comment"])["id"])

    def move_in(self) -> None:
        """Fills in the profile, and leaves a post, a draft, a post in the trash and an edited picture."""
        self.call("POST", "/users/me", name=self.plant("full name"), description=self.plant("biography"))
        self.post = self.publish("post")
        self.call("POST", "/posts", content=self.plant("draft"))
        self.call("DELETE", f"/posts/{self.call('POST', '/posts', content=self.plant('trashed post'))['id']}")
        self.rotate(self.upload("photo", "640x480"))

    def check_pages_and_files(self) -> None:
        for path, text in self.pages:
            status, page = self.port.fetch(path)
            expect(status == 200 and text.encode() in page, f"{path} to show {text}, but got status {status}")
        for path, content in self.files.items():
            expect(self.port.fetch(path) == (200, content), f"{path} to be {self.name}'s picture")
