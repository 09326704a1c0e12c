"""Releases, and the parts of a response that they are made of."""
from __future__ import annotations

import dataclasses
import re
import sys
from dataclasses import dataclass, field
from typing import Any, List, Optional, Union

from .transport import Answer

#: Of a record, as it was answered: for `if_version`, and nothing to count with.
Version = Union[int, str]


def nobody() -> Optional[List[str]]:
    return []


@dataclass(frozen=True)
class Release:
    """What left Holdfast, with what proves it.

    receipt: index of the entry in the evidence.
    salt: 16 bytes in hex. The entry has SHA-256 of these bytes and `body`.
    body: `data` in the exact text that came.
    version: of the record, where the flow gives just one: for `if_version`. A text where the flow does not show all of it; the
        server then lets nobody replace what was not shown.
    pseudonym: of a flow with `erase-within`. Keep it with your copy, since `notices` names by it who was erased.
    referenced: likewise, of the other people whom the records reference. None if there are more than 128, which no header can
        hold: read them by a batch or page by page.
    """
    data: Any
    receipt: int
    salt: str
    body: str
    version: Optional[Version] = None
    pseudonym: Optional[str] = None
    if sys.version_info >= (3, 10):
        _: dataclasses.KW_ONLY  # The positional arguments of the subclasses keep their places.
    referenced: Optional[List[str]] = field(default_factory=nobody, hash=False)


def referenced_in(answer: Answer) -> Optional[List[str]]:
    listed = answer.headers.get("Holdfast-Referenced")
    if listed:
        return re.split(", *", listed)
    return None if "Holdfast-Referenced-Count" in answer.headers else []


def version_in(etag: Optional[str]) -> Optional[Version]:
    found = re.fullmatch(r'"([^"]+)"', etag or "")
    if found is None:
        return None
    return int(found[1]) if found[1].isdigit() else found[1]


def data_in(line: str) -> str:
    """The exact text of `data`. A quote within a text is escaped, so this is where the member begins; it is the last."""
    return line[line.index(',"data":') + 8:line.rindex("}")]
