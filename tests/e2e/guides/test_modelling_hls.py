"""The HLS recipe of docs/develop/modelling.md works as printed, and its link ends when the page says so."""
import pathlib
import re
import shutil
from collections.abc import Callable

from social import App
from test_demo_app_files import fetch
from test_dev import ANY_PORT, Dev, start  # noqa: F401
from test_modelling_guide import blocks, shell
from test_modelling_recipes import Blog

LINK = "/v1/flows/site/subjects/cem/records/articles/my-clip/files/video/link"


def statuses(url: str) -> set[int]:
    return {fetch(f"{url}/{name}").status for name in ("index.m3u8", "index2.ts")}


def test_one_link_plays_the_video_until_it_ends(tmp_path: pathlib.Path, start: Callable[..., Dev]) -> None:  # noqa: F811
    def renewed(ended: str) -> str:
        fresh: str = app.call("POST", LINK).json()["url"]
        assert (statuses(ended), statuses(fresh)) == ({404}, {200})
        return fresh

    def assert_refused(ended: str, status: int) -> None:
        assert statuses(ended) == {404}
        app.call("POST", LINK, status=status)

    def frames(playlist: str) -> list[str]:
        return re.findall(r"^0,.*", shell(f"ffmpeg -nostdin -v error -i {playlist} -f framemd5 -", tmp_path), re.M)

    (agreement,), (recipe,) = blocks("yaml"), blocks("sh", "HLS video")
    (tmp_path / "blog.yaml").write_text(agreement)
    dev = start("blog.yaml", "--keep", "blog", *ANY_PORT)
    app = App(Blog(tmp_path, dev.told()), "app")
    shell("ffmpeg -nostdin -v error -f lavfi -i testsrc=s=64x64:r=5 -f lavfi -i sine=r=8000 -t 10 -metadata title=Telltale clip.mp4", tmp_path)
    probe = dict(re.findall(r"^(\w+)=(.*)", shell(recipe, tmp_path), re.M))
    assert probe["format_name"] == "hls" and round(float(probe["duration"])) == 10
    assert b"Telltale" not in (tmp_path / "video.zip").read_bytes()
    played = frames(probe["filename"])
    assert len(played) >= 50 and played == frames("hls/index.m3u8")
    url = probe["filename"].removesuffix("/index.m3u8")

    for target in ("app", "--flow site"):
        shell(f"holdfast suspend {target} --key blog/parties/office.key --dir blog", tmp_path)
        assert_refused(url, 403)
        shell(f"holdfast resume {target} --key blog/parties/office.key --dir blog", tmp_path)
        url = renewed(url)

    app.restrict("cem")
    assert_refused(url, 403)
    app.restrict("cem", False)
    url = renewed(url)

    (tmp_path / "blog.yaml").write_text(agreement.replace("links: 15m", "links: 20m"))
    assert dev.told()["version"] == 2
    url = renewed(url)

    shell("holdfast backup backup --keys keys --as keeper --dir blog", tmp_path)
    assert dev.end() == 0
    shutil.rmtree(tmp_path / "blog/data")
    shell("holdfast restore backup --keys keys --to blog/data", tmp_path)
    told = start("blog.yaml", "--keep", "blog", *ANY_PORT).told()
    assert told["version"] == 2, "a new version would end the link too"
    shell("holdfast store settle --as keeper --dir blog", tmp_path)
    app = App(Blog(tmp_path, told), "app")
    url = renewed(told["console_url"].rstrip("/") + url[url.index("/v1/"):])
    assert frames(f"{url}/index.m3u8") == played

    app.erase("cem")
    assert_refused(url, 404)
