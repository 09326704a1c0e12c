"""A server whose agreement has files, and a client for them."""
import base64
import random

from holdfast import Holdfast
from social import App, quoted

COLLECTIONS = """collections:
  members:
    from: [app-us]
    keep: 5y
    fields:
      name: {type: text, category: user.name}
      avatar: {type: file, category: user.content.public}
  clips:
    from: [app-us]
    key: id
    keep: 30d
    fields:
      caption: {type: text, category: user.content.public}
      video: {type: file, category: user.content.public}
  letters:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      sender: {sees: all, type: subject, category: user.content.private, on-erasure: remove}
      attachment: {type: file, category: user.content.private}
  complaints:
    from: [app-us]
    key: id
    keep: 5y
    fields:
      screenshot: {type: file, category: user.content.private}
    indexes:
      queue: {}
    withhold: [{fields: [screenshot], reason: It shows other people.}]
    legal-hold: {basis: legal claims, for: 180d, reason: Complaints are kept as evidence.}
"""
FLOWS = """flows:
  watch:
    to: app-us
    use: essential.service
    gives:
      members: {name: clear, avatar: clear}
      clips: {caption: clear, video: clear}
      letters: {attachment: clear}
    links: 15m
  review:
    to: app-us
    use: essential.service.security
    basis: legal obligation
    legal-hold: true
    gives: {complaints: {screenshot: clear}}
    queries: [complaints.queue]
"""
TUS = {"Tus-Resumable": "1.0.0"}


def with_media(text):
    return text.replace("collections:\n", COLLECTIONS, 1).replace("flows:\n", FLOWS, 1) + "  suspend: {signed-by: overseer}\n"


def start_media(folder, edit=lambda text: text):
    server = Holdfast(folder).start(adopt=False)
    server.adopt(edit=lambda text: edit(with_media(text)))
    server.adopted = True
    return server


def content(size, seed=0):
    return random.Random(seed).randbytes(size)


def stored_files(server):
    return sorted((server.dir / "data/files").glob("*/*"))


def upload_path(place, subject, key=None):
    """`place` is "collection.field"."""
    collection, field = place.split(".")
    return f"/v1/collections/{collection}/subjects/{quoted(subject)}{f'/records/{quoted(key)}' if key else ''}/files/{field}"


def download_path(place, subject, key=None, flow="watch"):
    collection, field = place.split(".")
    below = f"records/{collection}/{quoted(key)}/files" if key else f"files/{collection}"
    return f"/v1/flows/{flow}/subjects/{quoted(subject)}/{below}/{field}"


class Media(App):
    """The app's backend. `browser` has no certificate."""

    def __init__(self, server, profile="app-us"):
        super().__init__(server, profile)
        self.browser = server.client()

    def upload(self, place, subject, data, key=None, name="clip.mp4", media_type="video/mp4", headers=None, **options):
        path = f"{upload_path(place, subject, key)}?name={quoted(name)}"
        return self.call("PUT", path, data, {"Content-Type": media_type, **(headers or {})}, **options)

    def download(self, place, subject, key=None, flow="watch", **options):
        return self.call("GET", download_path(place, subject, key, flow), **options)

    def link(self, place, subject, key=None, query=""):
        return self.call("POST", f"{download_path(place, subject, key)}/link{query}").json()

    def create_upload(self, place, subject, size, key=None, name="clip.mp4", media_type="video/mp4", query=""):
        """Returns the upload's path."""
        metadata = ",".join(f"{label} {base64.b64encode(text.encode()).decode()}" for label, text in (("filename", name), ("filetype", media_type)))
        headers = {**TUS, "Upload-Length": str(size), "Upload-Metadata": metadata}
        return self.call("POST", upload_path(place, subject, key) + query, headers=headers).json()["path"]

    def send(self, path, offset, data):
        """A PATCH of the browser, whose status is not checked."""
        return self.browser.call("PATCH", path, data, {**TUS, "Upload-Offset": str(offset), "Content-Type": "application/offset+octet-stream"})

    def offset(self, path):
        """None if the upload has ended."""
        response = self.browser.call("HEAD", path, headers=TUS)
        assert response.status in (200, 404), response.status
        return int(response.headers["upload-offset"]) if response.status == 200 else None
