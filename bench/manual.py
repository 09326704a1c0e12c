"""`make bench PUBLISH=1`: writes a run's figures into the tables of docs/performance.md.

A table row names its bench row in a comment after its label. The line "Conditions: ..." before the table describes the run. A table changes only
if the run measured all of its rows, so that no table mixes two runs.
"""
import re
from typing import Any

from table import with_spread

TABLE = re.compile(r"^Conditions: .*\n\n(?P<header>\|.*\n\| ---.*\n)(?P<body>(?:\|.*\n)+)", re.MULTILINE)
ROW = re.compile(r"^\| (?P<label>.*<!-- (?P<id>[\w-]+) -->) \|.*$", re.MULTILINE)


def format_row(label: str, row: dict[str, Any]) -> str:
    value = f"{with_spread(row, 'value')} {row['unit']}" + (", noisy" if row["noisy"] else "")
    baseline = with_spread(row, "peer_value") + (f" ({row['peer']})" if row["peer"] else "")
    return f"| {label} | {value} | {baseline} | {with_spread(row, 'ratio')} |"


def with_figures(page: str, rows: list[dict[str, Any]], conditions: str) -> tuple[str, list[str]]:
    """Returns the new page, and the rows that were missing for the tables of which the run measured only a part."""
    measured = {row["id"]: row for row in rows}
    lacking: list[str] = []

    def refresh(table: re.Match[str]) -> str:
        names = [row["id"] for row in ROW.finditer(table["body"])]
        missing = [name for name in names if name not in measured]
        if len(names) != table["body"].count("\n"):
            raise SystemExit(f"bench: a row of this table has no <!-- id --> after its label:\n{table['body']}")
        if missing:
            lacking.extend(missing if missing != names else [])
            return table[0]
        body = ROW.sub(lambda row: format_row(row["label"], measured[row["id"]]), table["body"])
        return f"Conditions: {conditions}.\n\n{table['header']}{body}"

    return TABLE.sub(refresh, page), lacking
