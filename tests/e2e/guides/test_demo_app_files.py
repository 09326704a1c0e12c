"""Videos and avatars in the example app, in a real browser: upload, play, seek, and what an erasure leaves."""
import hashlib
import io
import json
import re
import subprocess
import urllib.error
import urllib.request
import zipfile

import pytest
from PIL import Image

from holdfast import HANG_SECONDS, run
from test_demo_app import MEMBER, Demo, demo, pytestmark  # noqa: F401
from test_demo_app_social import PASSWORD, Person
from webdriver import Browser

FFMPEG = ("ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i")
PLACE = "+37.7749-122.4194/"
SECRETS = (PLACE.encode(), b"Telltale Phone", b"Telltale track")
VIDEO = "document.querySelector('video')"
RAN = "<script>document.documentElement.setAttribute('data-ran', 'yes')</script>"
PAGES = {"text/html": f"<!DOCTYPE html><html><body>{RAN}</body></html>", "image/svg+xml": f'<svg xmlns="http://www.w3.org/2000/svg">{RAN}</svg>'}


class Viewer(Browser):
    """A browser that records its requests, and acts for the people of one demo."""

    def __init__(self, folder, site):
        super().__init__(folder)
        self.site = site

    def call(self, method, path, body=None):
        if body and "capabilities" in body:
            body["capabilities"]["alwaysMatch"]["goog:loggingPrefs"] = {"performance": "ALL"}
        return super().call(method, path, body)

    def devtools(self, command, **parameters):
        return self.call("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def requests(self):
        """Those since the last call."""
        events = [json.loads(line["message"])["message"] for line in self.call("POST", "/se/log", {"type": "performance"})]
        return [event["params"]["request"] for event in events if event["method"] == "Network.requestWillBeSent"]

    def visit(self, person, path):
        name, _, value = person.cookie.partition("=")
        self.devtools("Network.setCookie", name=name, value=value, url=self.site.app)
        self.open(self.site.app + path)

    def until(self, expression):
        return self.wait(lambda: self.run(f"return {expression}"), expression)

    def choose(self, file):
        self.call("POST", f"/element/{self.find('input[type=file]:enabled')}/value", {"text": str(file)})

    def post_video(self, author, file, caption):
        """Returns the path of the post's page."""
        self.visit(author, "/posts/new")
        self.choose(file)
        self.type("Caption", caption)
        self.follow("Post")
        return self.until(f"{VIDEO}?.duration > 0 && location.pathname + location.search")

    def set_avatar(self, person, file):
        self.visit(person, "/me/picture")
        self.choose(file)
        self.follow("Upload")
        self.shows("Your profile is saved")
        self.until("document.querySelector('img.avatar').naturalWidth === 256")

    def play(self):
        self.until(f"{VIDEO}.readyState > 0")
        self.run(f"{VIDEO}.muted = true; {VIDEO}.play()")
        self.until(f"{VIDEO}.currentTime > 0.2")

    def seek(self, seconds):
        """Waits until the video has played on from there. Returns the URLs that were asked for a range after the start."""
        self.requests()
        self.run(f"{VIDEO}.currentTime = arguments[0]", seconds)
        self.until(f"!{VIDEO}.seeking && {VIDEO}.currentTime > {seconds + 0.3} && {VIDEO}.currentTime < {seconds + 20}")
        return {each["url"] for each in self.requests() if each["headers"].get("Range", "bytes=0-") != "bytes=0-"}


@pytest.fixture(scope="module")
def viewer(tmp_path_factory, demo):  # noqa: F811
    one = Viewer(tmp_path_factory.mktemp("viewer"), demo)
    yield one
    one.close()


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    """Five minutes as from a phone, with a place, a device and a third track. Filler makes it too large for a browser to buffer at once."""
    folder = tmp_path_factory.mktemp("recording")
    (folder / "track.srt").write_text("1\n00:00:01,000 --> 00:00:02,000\nTelltale track\n\n2\n00:04:00,000 --> 00:04:02,000\nTelltale track\n")
    subprocess.run(
        [*FFMPEG, "testsrc=s=96x128:r=4:d=300", "-i", "track.srt", "-threads", "1",
         "-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-g", "4", "-b:v", "500k", "-maxrate", "500k", "-bufsize", "500k",
         "-x264-params", "filler=1", "-c:s", "mov_text", "-metadata", f"location={PLACE}", "-metadata", "model=Telltale Phone",
         "-metadata", "creation_time=2024-05-17T12:00:00Z", "IMG_0042.mov"], cwd=folder, check=True)
    return folder / "IMG_0042.mov"


@pytest.fixture(scope="module")
def photo(tmp_path_factory):
    file = tmp_path_factory.mktemp("photo") / "me.jpg"
    subprocess.run([*FFMPEG, "testsrc2=s=320x240", "-threads", "1", "-frames:v", "1", file], check=True)
    exif = Image.Exif()
    exif[0x0110] = "Telltale Phone"  # Model
    Image.open(io.BytesIO(file.read_bytes())).save(file, exif=exif)
    return file


def join(site, handle):
    profile = {"handle": handle, "email": f"{handle}@example.com", "birthdate": "1990-01-01", "language": "en", "password": PASSWORD}
    return Person(site, "/signup", profile)


def fetch(url, **headers):
    try:
        response = urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=HANG_SECONDS)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        response.body = response.read()
        return response


def as_app(site, *arguments):
    return json.loads(run(*arguments, "--json", "--dir", site.holdfast, "--as", "app-us").stdout)


def subject_of(person):
    return person.cookie.partition("=")[2].split(".")[0]


def releases_during(site, action):
    """Two links mark the places in the log."""
    def mark():
        return as_app(site, "file", "link", "directory", "profile.avatar", "p-0")["receipt"]

    first = mark()
    action()
    entries = [run("log", "entry", str(index), "--dir", site.holdfast, "--as", "treasury").stdout for index in range(first, mark())]
    assert '"released"' in entries[0]
    return [entry for entry in entries[1:] if '"released"' in entry]


def test_a_video_is_uploaded_watched_and_erased(viewer, demo, recording, photo):  # noqa: F811
    author, mira = join(demo, "filmer"), Person(demo, "/login", MEMBER)
    holdfast = json.loads((demo.holdfast / "ready.json").read_text())["console_url"].rstrip("/")
    assert f"media-src 'self' {holdfast} blob:;" in demo.call("GET", "/login").headers["Content-Security-Policy"]
    viewer.requests()
    viewer.set_avatar(author, photo)
    page = viewer.post_video(author, recording, "My first film #film")
    uploads = [each["url"] for each in viewer.requests() if each["method"] in ("PATCH", "PUT")]
    assert len(uploads) == 2 and all(url.startswith(holdfast + "/v1/uploads/") for url in uploads)

    viewer.visit(mira, page)
    viewer.play()
    viewer.until("document.querySelector('img.avatar').naturalWidth === 256")
    link = viewer.run(f"return {VIDEO}.src")
    assert link.startswith(holdfast + "/v1/files/")

    def seek():
        assert viewer.seek(240) == {link}

    assert releases_during(demo, seek) == []

    # The categories in the agreement are true only if the metadata stays on the device.
    video, avatar = fetch(link).body, fetch(demo.app + "/avatar?handle=filmer", Cookie=mira.cookie)
    assert all(secret in recording.read_bytes() for secret in SECRETS) and SECRETS[1] in photo.read_bytes()
    assert not any(secret in video + avatar.body for secret in SECRETS) and len(video) == recording.stat().st_size
    probe = subprocess.run(["ffprobe", "-v", "error", "-show_format", "-show_streams", link], capture_output=True, text=True, check=True).stdout
    assert "nb_streams=1" in probe and "creation_time" not in probe
    with zipfile.ZipFile(io.BytesIO(fetch(demo.app + "/me/data.zip", Cookie=author.cookie).body)) as archive:
        assert {hashlib.sha256(archive.read(name)).digest() for name in archive.namelist()} > {hashlib.sha256(video).digest()}
    assert re.search("work for whoever holds them: [^<]*videos you uploaded", author.page("/me/data"))

    # A pause ends the link for good. The player gets another one and continues where it was sent.
    for paused in ("yes", "no"):
        author.send("/me/data", paused=paused)
    assert fetch(link).status == 404
    viewer.seek(120)
    fresh = viewer.run(f"return {VIDEO}.src")
    assert fresh != link and fetch(fresh, Range="bytes=0-9").status == 206

    picture = fetch(demo.app + "/avatar?handle=filmer", Cookie=mira.cookie).url
    assert picture.startswith(holdfast) and fetch(picture).status == 200
    author.send("/me/delete", 200, password=PASSWORD)
    assert fetch(fresh).status == fetch(picture).status == 404
    viewer.run(f"{VIDEO}.currentTime = 180")
    viewer.shows("This video is no longer available")
    assert viewer.run(f"return {VIDEO}") is None
    mira.page(page, 404)
    assert "My first film" not in mira.page("/posts")


@pytest.mark.parametrize("path", ["/posts", "/posts/tag?tag=slow", "/posts/search?q=slow"])
def test_a_feed_page_takes_three_calls(viewer: Viewer, demo: Demo, path: str) -> None:  # noqa: F811
    mira = Person(demo, "/login", MEMBER)
    before = demo.calls()
    viewer.visit(mira, path)
    videos = viewer.run("return document.querySelectorAll('video').length")
    for number in range(videos):
        viewer.run(f"document.querySelectorAll('video')[{number}].scrollIntoView()")
        viewer.until(f"document.querySelectorAll('video')[{number}].videoWidth === 270")
    viewer.until("document.images.length > 5 && [...document.images].every(image => image.naturalWidth === 96)")
    assert videos >= 2 and "26 comments" in viewer.text()
    assert demo.calls() - before == 3


def test_people_appear_while_typing_and_captions_are_searched(viewer: Viewer, demo: Demo) -> None:  # noqa: F811
    viewer.visit(Person(demo, "/login", MEMBER), "/posts/search")
    viewer.type("Find people or posts", "be")
    viewer.until("document.querySelectorAll('.people li').length === 8")
    viewer.type("Find people or posts", "ab BE")
    viewer.until("document.querySelector('.people').innerText.trim() === 'Ben Abara @ben.abara'")
    viewer.type("Find people or posts", "window sunset")
    viewer.follow("Search")
    viewer.shows("Sunset through the bathroom window")
    assert viewer.run("return document.querySelectorAll('.post').length") == 1


def test_a_video_plays_as_hls_from_one_link(viewer: Viewer, demo: Demo) -> None:  # noqa: F811
    mira = Person(demo, "/login", MEMBER)
    viewer.requests()
    viewer.visit(mira, "/post?id=post-2")
    viewer.play()
    viewer.until(f"{VIDEO}.buffered.end(0) > 11.5")
    link, source = viewer.run(f"return [{VIDEO}.dataset.src.replace('/index.m3u8', ''), {VIDEO}.src]")
    loaded = {each["url"] for each in viewer.requests() if each["url"].endswith((".m3u8", ".ts", ".mp4", "/post/link"))}
    assert loaded == {f"{link}/index.m3u8", *(f"{link}/index{number}.ts" for number in range(6))}

    # A pause ends the link. The player gets another one, and does not start again from the beginning.
    viewer.run(f"{VIDEO}.pause(); {VIDEO}.currentTime = 7")
    for paused in ("yes", "no"):
        mira.send("/me/data", paused=paused)
    viewer.run(f"{VIDEO}.play().catch(() => {{}})")
    viewer.until(f"{VIDEO}.src !== '{source}' && {VIDEO}.currentTime > 7.5")
    assert viewer.run(f"return {VIDEO}.played.start(0)") > 6


def test_the_demo_has_videos_and_a_buffered_one_stops_with_its_post(viewer, demo):  # noqa: F811
    ben = Person(demo, "/login", {**MEMBER, "email": "ben.abara@example.com"})
    viewer.visit(Person(demo, "/login", MEMBER), "/posts")
    viewer.until(f"{VIDEO}.videoWidth === 270 && document.querySelector('img.avatar').naturalWidth === 96")
    viewer.open(demo.app + "/post?id=post-9")
    viewer.play()
    viewer.run(f"{VIDEO}.pause()")
    playlist = viewer.run(f"return {VIDEO}.dataset.src")
    ben.send("/post/delete", id="post-9")
    assert fetch(playlist).status == 404
    viewer.run(f"{VIDEO}.play().catch(() => {{}})")
    viewer.shows("This video is no longer available")


@pytest.mark.parametrize("media_type", PAGES)
def test_an_uploaded_page_does_not_run(viewer, demo, tmp_path, media_type):  # noqa: F811
    """The app refuses such files, so they are put in with its certificate."""
    author = join(demo, media_type.partition("/")[0])
    file = tmp_path / ("page.html" if media_type == "text/html" else "page.svg")
    file.write_text(PAGES[media_type])
    ran = "return document.documentElement.dataset.ran"
    viewer.open(file.as_uri())
    assert viewer.run(ran) == "yes", "outside Holdfast, the script runs"
    as_app(demo, "file", "put", "profile.avatar", subject_of(author), file, "--type", media_type)
    viewer.visit(author, "/messages")
    downloads = tmp_path / "downloads"
    viewer.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))
    viewer.run("location.href = arguments[0]", as_app(demo, "file", "link", "directory", "profile.avatar", subject_of(author))["url"])
    viewer.wait(lambda: (downloads / file.name).exists(), "the file is saved, not shown")
    assert viewer.run("return location.pathname") == "/messages" and viewer.run(ran) is None


def test_wrong_files_and_unfinished_uploads(viewer, demo, recording, tmp_path):  # noqa: F811
    author, other = join(demo, "clumsy"), join(demo, "onlooker")
    (tmp_path / "page.jpg").write_text(PAGES["text/html"])
    (tmp_path / "cut.mp4").write_bytes(recording.read_bytes()[:5000])
    for path, name, button, error in (("/posts/new", "cut.mp4", "Post", "not an MP4 or MOV"), ("/me/picture", "page.jpg", "Upload", "not a picture")):
        viewer.visit(author, path)
        viewer.choose(tmp_path / name)
        viewer.run("document.querySelector('#text')?.setAttribute('value', 'Wrong file')")
        viewer.follow(button)
        viewer.shows(error)
    for size, status in (("", 422), ("0", 422), ("-1", 422), ("500000001", 413)):
        author.send("/posts/upload", status, size=size, text="Wrong size")
    author.send("/avatar/upload", 413, size="1000001")
    assert "Wrong" not in author.page("/person?handle=clumsy")

    post = json.loads(author.send("/posts/upload", 200, size="1000", text="Half done").text)["post"]
    assert "Upload not finished" in author.page("/person?handle=clumsy")
    assert "Half done" not in other.page("/person?handle=clumsy") + other.page("/posts")
    other.send("/post/link", 404, id=post)
    assert demo.call("PUT", f"/post/video?id={post}", {"some": "bytes"}, Cookie=other.cookie).status == 403
    assert demo.call("PUT", f"/post/video?id={post}", {"some": "bytes"}, Cookie=author.cookie).status == 204
    assert demo.call("PUT", f"/post/video?id={post}", {"other": "bytes"}, Cookie=author.cookie).status == 403
    assert demo.call("POST", "/post/link", {"id": post}).headers["Location"] == "/login"
    viewer.visit(other, f"/post?id={post}")
    viewer.shows("Your browser cannot play this video")

    assert demo.call("PUT", "/avatar", {"some": "bytes"}, Cookie=author.cookie).status == 204
    assert "<img" in other.page("/person?handle=clumsy")
    author.send("/avatar/delete")
    assert "<img" not in other.page("/person?handle=clumsy")
    other.page("/avatar?handle=clumsy", 404)
