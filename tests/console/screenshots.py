#!/usr/bin/python3
"""screenshots.py [FOLDER]: saves the README's pictures of the console, by default to docs/images.

It runs the short-video example's agreement with synthetic people, and takes the pages from console/dist.
"""
import csv
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/e2e"))
from findings_stage import run_in_browser  # noqa: E402
from holdfast import Holdfast, bring_in, disclose, run  # noqa: E402
from test_findings_page import FLOWS  # noqa: E402

EXAMPLE = ROOT / "examples/shortvideo"


def add_activity(server):
    """Returns a person whose data went abroad."""
    table = server.folder / "people.csv"
    subprocess.run([sys.executable, "-B", EXAMPLE / "generate_people.py", "--seed", "1", "--people", "200", "--out", table], check=True)
    server.cli("import", "profile", table)
    people = [row[0] for row in csv.reader(table.read_text().splitlines())][1:]
    app, operator = server.client("app-us"), server.client("bytedance")
    bring_in(app, "views", [{"subject": people[0], "event": str(i), "video": f"v{i}", "watched": "12s", "at": "2026-01-01T00:00:00Z"}
                            for i in range(12)])
    order = server.folder / "emergency.order"
    for signer, words in (("bytedance", ("rescue", "--for", "4h", "--purpose", "age checks after an account takeover", "-o", order)),
                          ("oracle", ("--order", order))):
        run("emergency", "open", *words, "--key", server.folder / f"{signer}.key", "--dir", server.dir)
    for client, flow, subjects, status in ((app, "account", people, 200), (operator, "support", people[:120], 200),
                                           (operator, "rescue", people[-9:], 200), (operator, "account", people[:50], 403)):
        assert {disclose(client, flow, subject).status for subject in subjects} == {status}
    server.cli("ticket", "ask", "desk", "--purpose", "a caller cannot log in", "--for", "30m", profile="bytedance")
    return people[0]


def main():
    with tempfile.TemporaryDirectory() as folder:
        server = Holdfast(folder)
        server.template = EXAMPLE / "agreement.yaml.in"
        server.start(adopt=False)
        try:
            flows = FLOWS.replace("{to: bytedance, ", "{to: bytedance, erase-within: 30d, ")
            server.adopt(edit=lambda text: text.replace("flows:\n", flows, 1))
            images = pathlib.Path(sys.argv[1] if sys.argv[1:] else ROOT / "docs/images")
            run_in_browser("screenshots.mjs", server, person=add_activity(server), images=str(images.resolve()))
        finally:
            server.stop()


if __name__ == "__main__":
    main()
