"""Downloads of files and archives, as streams that fail unless they are complete."""
from __future__ import annotations

import base64
import hashlib
import http.client
import io
import os
import re
import tempfile
import urllib.parse
from dataclasses import dataclass, field
from typing import Dict, Iterator, List, Optional, Tuple, TypeVar, Union

from .errors import Failed, Invalid, Unavailable, no_answer
from .release import nobody, referenced_in
from .transport import Answer, OpenBody

#: The first and the last byte, both included as in HTTP. None stands for the file's last byte. A text is the value of a Range header.
Range = Union[Tuple[int, Optional[int]], str]

PIECE_BYTES = 256 * 1024
#: The last record of a ZIP archive without a comment (APPNOTE 4.3.16).
ZIP_END_SIGNATURE, ZIP_END_BYTES = b"PK\x05\x06", 22


class ByteStream(io.BufferedIOBase):
    """A binary file object over a response. Iterating it gives pieces of bounded size, not lines."""

    def __init__(self, body: OpenBody, pieces: Iterator[bytes]) -> None:
        super().__init__()
        self._body, self._pieces = body, pieces
        self._rest = b""
        self._error: Optional[BaseException] = None

    def readable(self) -> bool:
        return True

    def read1(self, size: int = -1) -> bytes:
        if self.closed:
            raise ValueError("the download is closed")
        if self._error:  # A generator that has failed would look like one that has ended.
            raise self._error
        if not self._rest and size != 0:
            try:
                self._rest = next(self._pieces, b"")
            except BaseException as error:
                self._error = error
                self._body.close()
                raise
        piece, self._rest = (self._rest, b"") if size < 0 else (self._rest[:size], self._rest[size:])
        return piece

    def read(self, size: Optional[int] = -1) -> bytes:
        if size is None or size < 0:
            return b"".join(self)
        pieces = []
        while size > 0 and (piece := self.read1(size)):
            pieces.append(piece)
            size -= len(piece)
        return b"".join(pieces)

    def __next__(self) -> bytes:
        if piece := self.read1():
            return piece
        raise StopIteration

    def close(self) -> None:
        self._body.close()
        super().close()


Self = TypeVar("Self", bound="_Streamed")


@dataclass(frozen=True)
class _Streamed:
    stream: ByteStream
    receipt: int
    salt: str

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stream.close()

    def save(self, path: Union[str, os.PathLike[str]]) -> None:
        """Writes the stream to a file that only its owner can read. If the download fails, the path stays as it was."""
        with self.stream:
            descriptor, partial = tempfile.mkstemp(".part", ".holdfast-", os.path.dirname(os.path.abspath(path)))
            try:
                with open(descriptor, "wb") as file:
                    file.writelines(self.stream)
                os.replace(partial, path)
            except BaseException:
                os.unlink(partial)
                raise


@dataclass(frozen=True)
class Download(_Streamed):
    """An open file, which holds a connection. Use it in a `with` block, or call `save`.

    size, sha256: of the whole file. `length` is how many bytes the stream has.
    range: the first and the last byte, if the server sent a range.
    type: the type under which a browser may get the file. That of HTML is "application/octet-stream".
    name: without path separators and control characters.
    disposition: the Content-Disposition header, for a backend that passes the file on.
    receipt, salt, body, pseudonym, referenced: as of a `Release`. `body` is the file's SHA-256 in hex, to which the entry commits.
    """
    size: int
    length: int
    range: Optional[Tuple[int, int]]
    type: str
    name: str
    disposition: str
    etag: str
    sha256: str
    body: str
    pseudonym: Optional[str] = None
    referenced: Optional[List[str]] = field(default_factory=nobody, hash=False)


@dataclass(frozen=True)
class Archive(_Streamed):
    """An open ZIP archive, which holds a connection. Use it in a `with` block, or call `save`. The entry commits to its `export.json`.

    content_size: the sum of its files' sizes, for a progress bar. The archive is slightly larger.
    """
    content_size: int


def range_headers(wanted: Optional[Range], if_range: Optional[str]) -> Dict[str, str]:
    if wanted is None:
        return {}
    if not isinstance(wanted, str):
        start, end = wanted if isinstance(wanted, (tuple, list)) and len(wanted) == 2 else (-1, None)
        if type(start) is not int or start < 0 or not (end is None or (type(end) is int and end >= start)):
            # The server would ignore it and send the whole file.
            raise Invalid(0, "client.range", "a range must be (start, end) in whole bytes, with 0 <= start <= end, or (start, None)")
        wanted = f"bytes={start}-{'' if end is None else end}"
    return {"Range": wanted, **({"If-Range": if_range} if if_range else {})}


def _truncated() -> Unavailable:
    return Unavailable(0, "client.truncated",
                       "the download is incomplete: the connection failed, or access to the file ended. Discard the data")


def _pieces_of(body: OpenBody) -> Iterator[bytes]:
    try:
        while piece := body.read(PIECE_BYTES):
            yield piece
    except (OSError, http.client.HTTPException) as error:
        raise _truncated() from error


def _checked_file(pieces: Iterator[bytes], length: int, sha256: Optional[str]) -> Iterator[bytes]:
    """The last piece waits for the check, so that nobody who counts bytes takes a changed file for complete."""
    digest, received, last = hashlib.sha256(), 0, b""
    for piece in pieces:
        if sha256 is not None:
            digest.update(piece)
        received += len(piece)
        if received < length:
            yield piece
        else:
            last = piece
    if received != length:  # http.client does not report this when it reads in pieces.
        raise _truncated()
    if sha256 is not None and digest.hexdigest() != sha256:
        raise Failed(0, "client.digest", "the downloaded bytes do not match the file's SHA-256: discard them")
    yield last


def _checked_archive(pieces: Iterator[bytes]) -> Iterator[bytes]:
    """An archive has no declared length, so a proxy may end a truncated one in good order."""
    tail = b""
    for piece in pieces:
        tail = (tail + piece[-ZIP_END_BYTES:])[-ZIP_END_BYTES:]
        yield piece
    if len(tail) < ZIP_END_BYTES or not tail.startswith(ZIP_END_SIGNATURE):
        raise _truncated()


def _body_of(answer: Answer) -> OpenBody:
    if answer.stream is None:
        raise no_answer(answer.status)
    return answer.stream


def download_of(answer: Answer) -> Download:
    body, headers = _body_of(answer), answer.headers
    digest = re.search(r"sha-256=:([A-Za-z0-9+/]{43}=):", headers.get("Repr-Digest", ""))
    part = re.fullmatch(r"bytes (\d+)-(\d+)/(\d+)", headers.get("Content-Range", ""))
    if digest is None or not headers.get("Content-Length", "").isdecimal() or (answer.status == 206) != (part is not None):
        body.close()
        raise no_answer(answer.status)
    sha256, length = base64.b64decode(digest[1]).hex(), int(headers["Content-Length"])
    size = int(part[3]) if part else length
    disposition = headers.get("Content-Disposition", "attachment")
    name = re.search(r"filename\*=UTF-8''([^;]*)", disposition)
    return Download(
        stream=ByteStream(body, _checked_file(_pieces_of(body), length, sha256 if length == size else None)),
        receipt=int(headers["Holdfast-Receipt"]), salt=headers["Holdfast-Salt"], size=size, length=length,
        range=(int(part[1]), int(part[2])) if part else None, type=headers.get("Content-Type", "application/octet-stream"),
        name=urllib.parse.unquote(name[1]) if name else "", disposition=disposition, etag=headers.get("ETag", ""), sha256=sha256, body=sha256,
        pseudonym=headers.get("Holdfast-Pseudonym"), referenced=referenced_in(answer))


def archive_of(answer: Answer) -> Archive:
    body, headers = _body_of(answer), answer.headers
    return Archive(ByteStream(body, _checked_archive(_pieces_of(body))), int(headers["Holdfast-Receipt"]), headers["Holdfast-Salt"],
                   int(headers.get("Holdfast-Content-Size", 0)))
