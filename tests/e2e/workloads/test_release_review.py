"""A signer first sees what a release changes."""
import base64
import contextlib
import json
import pathlib

from workload_api import Release, approve, container, with_workload
from workload_rig import Image, Site, needs_root

SETTINGS = {f"OPTION_{number}": "kept" for number in range(40)}


def web(reports, line):
    return container(environment=SETTINGS | {"REPORTS": reports}, files={"/start": {"text": f"migrate\n{line}\nserve\n"}})


@needs_root
def test_only_signers_and_gateways_get_the_settings(tmp_path):
    with contextlib.closing(Site(tmp_path, {})) as site:
        site.release(Image(), settings="    environment: {INVITATION: harbour-lantern}\n")
        assert b"INVITATION=harbour-lantern" in pathlib.Path(f"/proc/{site.launch().container()}/environ").read_bytes()
        assert "harbour-lantern" in site.cli("workload", "show", "site", profile="treasury").stdout
        site.cli("log", "export", tmp_path / "copy", profile="bytedance")
        statements = [base64.b64decode(json.loads(file.read_text())["payload"]) + file.read_bytes() for file in tmp_path.glob("copy/statement/*")]
        assert statements and not any(b"harbour" in each for each in statements)
        site.assert_good()


def test_the_review_begins_with_the_changes_to_the_release_in_force(holdfast):
    def show(*options):
        return holdfast.cli("workload", "show", "site", *options, profile="treasury").stdout

    holdfast.adopt(2, edit=with_workload)
    approve(holdfast, containers=[web("local", "collect")])
    assert "Changes" not in show()
    # A submission that was never released must not hide a change.
    for version in 2, 3:
        assert Release(holdfast, version, [web("all\n  forged", "dump\nupload"), container(f"job{version}")]).submit().status < 300
    expected = """site version 3: submitted
Changes since version 1:
  changed container/web: environment.REPORTS
          before "local"
          after  "all\\n"
                 "  forged"
  added   container/job3
  changed container/web: files./start:2
          before "collect\\n"
          after  "dump\\n"
                 "upload\\n"
The images' files are NOT COMPARED: no gateway that could compare them is in contact.

The whole release:
"""
    assert show().startswith(expected) and "OPTION_7=kept" in show()
    shown = json.loads(show("--json"))
    assert shown["compared_with"] == 1 and [each["change"] for each in shown["changes"]] == ["changed", "added", "changed"]
    signed = holdfast.cli("workload", "release", "site", "--sign", holdfast.folder / "treasury.key", "--yes", "-o", holdfast.folder / "3.statement",
                          profile="treasury").stdout
    assert signed.startswith(expected) and "3 since version 1, listed at the top" in signed
