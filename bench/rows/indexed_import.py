"""The import of indexed comments. The group `social` uses the same stores."""
from typing import Any

from rows.social import COMMENTS, with_comments

NEEDS = ()


def measure(bench: Any) -> None:
    (_, large), (_, small) = with_comments(bench, COMMENTS), with_comments(bench, COMMENTS // 10)
    bench.table.row("indexed_import", f"import of {COMMENTS:,} indexed comments", "rows/s", [large], f"{COMMENTS // 10:,} comments", [small])
