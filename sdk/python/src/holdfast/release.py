"""Releases, and the parts of a response that they are made of."""
from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any, Optional, Union

#: Of a record, as it was answered: for `if_version`, and nothing to count with.
Version = Union[int, str]


@dataclass(frozen=True)
class Release:
    """What left Holdfast, with what proves it.

    receipt: index of the entry in the evidence.
    salt: 16 bytes in hex. The entry has SHA-256 of these bytes and `body`.
    body: `data` in the exact text that came.
    version: of the record, where the flow gives just one: for `if_version`. A text where the flow does not show all of it; the
        server then lets nobody replace what was not shown.
    pseudonym: of a flow with `erase-within`. Keep it with your copy, since `notices` names by it who was erased.
    """
    data: Any
    receipt: int
    salt: str
    body: str
    version: Optional[Version] = None
    pseudonym: Optional[str] = None


def version_in(etag: Optional[str]) -> Optional[Version]:
    found = re.fullmatch(r'"([^"]+)"', etag or "")
    if found is None:
        return None
    return int(found[1]) if found[1].isdigit() else found[1]


def data_in(line: str) -> str:
    """The exact text of `data`. A quote within a text is escaped, so this is where the member begins; it is the last."""
    return line[line.index(',"data":') + 8:line.rindex("}")]
