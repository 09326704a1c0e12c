"""The rows of an import, which a retry reads again from their source."""
from __future__ import annotations

import re
from typing import Callable, Iterable, Iterator, List, Optional

from .errors import Unavailable

#: So many of the first rows are compared.
COMPARED = 10
#: A source may stamp its rows with the time at which it makes them.
TIME = re.compile(rb"\d{4}-\d\d-\d\dT[\d:.]+")


class Replay:
    """Checks that each try begins with the same rows as the earlier ones, and has no fewer.

    Comparing iterators is not enough: a function or an iterable may wrap the same file or database cursor in a new iterator each time.
    """

    def __init__(self) -> None:
        self._first: List[bytes] = []
        self._most = 0
        self._spent: Optional[Iterator[object]] = None

    def checked(self, source: Iterable[object], write: Callable[[object, int], bytes]) -> Iterator[bytes]:
        """The lines of one try. `write` makes the line of a row and its number, counted from 1."""
        rows = iter(source)
        if rows is self._spent and self._most > 0:
            raise _not_repeated()
        self._spent = rows
        count = 0
        for count, row in enumerate(rows, 1):
            line = write(row, count)
            if count <= COMPARED:
                if count > len(self._first):
                    self._first.append(line)
                elif not _is_repeated(line, self._first, count - 1):
                    raise _not_repeated()
            self._most = max(self._most, count)
            yield line
        if count < self._most:
            raise _not_repeated()


def _is_repeated(line: bytes, first: List[bytes], index: int) -> bool:
    """Timestamps are ignored only if the rows differ without them: otherwise a source that continues would look like one that starts again."""
    if line == first[index]:
        return True
    stripped = [TIME.sub(b"", each) for each in first]
    return 1 < len(stripped) == len(set(stripped)) and TIME.sub(b"", line) == stripped[index]


def _not_repeated() -> Unavailable:
    return Unavailable(0, "client.connection", "the import was interrupted, and its source did not yield the same rows again; some may have been "
                       "deposited. Import all rows again: a list, or a function that opens the source each time, can be retried")
