"""The agreement and the commands in docs/develop/modelling.md work as printed."""
import json
import os
import pathlib
import re
import subprocess

from holdfast import BINARY, HANG_SECONDS, ROOT, run
from test_dev import ANY_PORT, Dev

PAGE = (ROOT / "docs/develop/modelling.md").read_text(encoding="utf-8")


def blocks(language: str, heading: str = "The agreement") -> list[str]:
    section = PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(rf"^```{language}\n(.*?)^```$", section, re.M | re.S)


def shell(script: str, folder: pathlib.Path) -> str:
    path = f"{pathlib.Path(BINARY).parent}:{os.environ['PATH']}"
    done = subprocess.run(["bash", "-ec", script], cwd=folder, env={"PATH": path}, capture_output=True, text=True, timeout=HANG_SECONDS)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_agreement_passes_the_strict_check(tmp_path: pathlib.Path) -> None:
    (agreement,) = blocks("yaml")
    (tmp_path / "blog.yaml").write_text(agreement)
    assert "no flow breaks a prohibition" in run("agreement", "check", "--strict", tmp_path / "blog.yaml").stdout


def test_an_erasure_removes_the_article_and_the_follow_and_keeps_the_report(tmp_path: pathlib.Path) -> None:
    (tmp_path / "blog.yaml").write_text(blocks("yaml")[0])
    dev = Dev(tmp_path, "blog.yaml", "--keep", "blog", *ANY_PORT)
    try:
        output = shell("".join(blocks("sh")).replace("https://127.0.0.1:8443", dev.told()["url"]), tmp_path)
    finally:
        dev.end()
    *_, articles, followers, erasure, articles_after, followers_after, reports = [json.loads(line) for line in output.splitlines() if line]
    assert [(each["subject"], each["key"]) for each in articles["records"]] == [("ann", "hello")]
    assert followers == {"count": 1}
    assert [(each["collection"], each["records"]) for each in erasure["kept"]] == [("reports", 1)]
    assert (articles_after, followers_after) == ({"records": []}, {"count": 0})
    assert [(each["subject"], each["key"], each["data"]) for each in reports["records"]] == [("bob", "r-1", {"accused": "ann", "text": "Spam"})]
