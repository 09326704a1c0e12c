"""`make bench PUBLISH=1`: writes a run's figures into the tables of docs/reference/performance.md.

A table row names its bench row in a comment after its label. The page and its chart change only if the run measured all of those rows, so they
never mix two runs.
"""
import pathlib
import re
from typing import Any

import chart
from table import with_spread

CONDITIONS = re.compile(r"^Conditions: .*$", re.MULTILINE)
ROW = re.compile(r"^\| (?P<label>.*<!-- (?P<id>[\w-]+) -->) \|.*$", re.MULTILINE)


def format_row(label: str, row: dict[str, Any]) -> str:
    value = f"{with_spread(row, 'value')} {row['unit']}" + (", noisy" if row["noisy"] else "")
    baseline = with_spread(row, "peer_value") + (f" ({row['peer']})" if row["peer"] else "")
    return f"| {label} | {value} | {baseline} | {with_spread(row, 'ratio')} |"


def publish(docs: pathlib.Path, rows: list[dict[str, Any]], conditions: str) -> str:
    """Returns a line that says what was written, or which rows are missing."""
    path, image = docs / "reference/performance.md", docs / "images/performance.svg"
    page, measured = path.read_text(), {row["id"]: row for row in rows}
    missing = [row["id"] for row in ROW.finditer(page) if row["id"] not in measured]
    if missing:
        return f"NOT written: {path} also needs the rows {', '.join(missing)}; it states the command that measures them"
    image.write_text(chart.draw(measured))
    page = ROW.sub(lambda row: format_row(row["label"], measured[row["id"]]), page)
    path.write_text(CONDITIONS.sub(lambda _: f"Conditions: {conditions}.", page))
    return f"written: {path} and {image}"
