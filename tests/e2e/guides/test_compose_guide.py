"""docs/move-in/guide.md stays short. tests/packaging/check_guide.py follows it."""
import re

from holdfast import ROOT

PAGE = (ROOT / "docs/move-in/guide.md").read_text()


def test_the_page_stays_short():
    commands = [line for block in re.findall(r"^```sh\n(.*?)^```$", PAGE, re.M | re.S) for line in block.splitlines()]
    assert len(PAGE.split()) <= 900 and "```diff" not in PAGE
    assert commands and not [command for command in commands if re.search(r"[;&|`]|\$\(", command)]
