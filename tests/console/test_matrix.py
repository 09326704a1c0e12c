"""The console's matrix of an agreement says what the program's own analysis says."""
import json
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from holdfast import run  # noqa: E402

CASES = ROOT / "tests/cases/agreement"


def document_of(case):
    """The document of a case, with nothing forbidden in it: what breaks a prohibition is a way that is worth looking at."""
    parts = re.split(r"^=== (.*)\n", case.read_text(), flags=re.M)
    text, before = (CASES / "base.yaml").read_text(), ""
    for kind, body in zip(parts[1::2], parts[2::2]):
        if kind == "document":
            text = body
        elif kind == "instead of":
            before = body
        elif kind == "write":
            text = text.replace(before, body)
    return re.sub(r"^prohibitions:\n(  .*\n)+", "", text, flags=re.M)


def matrix_of(markdown):
    """The table under "What reaches whom" of `holdfast agreement show --md`."""
    section = markdown.split("\n## What reaches whom\n")[1].split("\n## ")[0]
    lines = [line.replace("\\", "") for line in section.split("\n") if line.startswith("| ")]
    cells = [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]
    columns = [list(re.fullmatch(r"(.*) \((?:abroad: )?(.*)\)", cell).groups()) for cell in cells[0][1:]]

    def read(cell):
        found = re.fullmatch(r"\*\*(.)\*\* .*?, by (.*) \(line (\d+)\)", cell)
        return found and [found[1], "" if found[2] == "its own copy" else re.sub(r", until [\d-]+$", "", found[2]), int(found[3])]
    return {"columns": columns, "rows": [[row[0], *map(read, row[1:])] for row in cells[2:]]}


def test_the_matrix_is_that_of_the_analysis(tmp_path):
    files, expected = [], []
    for case in sorted(CASES.glob("*.case")):
        file = tmp_path / f"{case.stem}.yaml"
        file.write_text(document_of(case))
        shown = run("agreement", "show", file, "--md", "--rules", CASES / "rules", check=False)
        if shown.returncode == 0:
            files.append(file)
            expected.append(matrix_of(shown.stdout))
    assert len(files) > 20
    done = subprocess.run(["node", ROOT / "tests/console/matrix.mjs", *files], cwd=packages.install(), capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    for file, right, line in zip(files, expected, done.stdout.splitlines(), strict=True):
        assert json.loads(line) == right, file.name
