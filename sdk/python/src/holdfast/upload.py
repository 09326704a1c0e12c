"""The bytes and headers of an upload."""
from __future__ import annotations

import base64
import contextlib
import io
import mimetypes
import os
import weakref
from typing import IO, Callable, Dict, Iterable, Iterator, Optional, Union, cast

from .errors import Invalid

#: Bytes, a path, a binary file object, or an iterable of bytes.
FileSource = Union[bytes, bytearray, memoryview, str, "os.PathLike[str]", IO[bytes], Iterable[bytes]]
#: Called with the bytes handed to the connection so far, and the size if it is known.
Progress = Callable[[int, Optional[int]], object]

PIECE_BYTES = 256 * 1024
BYTES = (bytes, bytearray, memoryview)
#: Streams that an upload has read from. Their remainder would be stored as the whole file.
_used: weakref.WeakValueDictionary[int, object] = weakref.WeakValueDictionary()


def _invalid(detail: str) -> Invalid:
    return Invalid(0, "client.file", detail)


def _require_size(size: object) -> None:
    if not isinstance(size, int) or isinstance(size, bool) or size < 0:
        raise _invalid("the size must be a whole number of bytes")


def creation_headers(size: int, name: Optional[str], media_type: Optional[str]) -> Dict[str, str]:
    """The headers that create an upload by tus 1.0."""
    _require_size(size)
    labels = {"filename": name, "filetype": media_type}
    metadata = ",".join(f"{key} {base64.b64encode(text.encode(errors='replace')).decode()}" for key, text in labels.items() if text)
    return {"Tus-Resumable": "1.0.0", "Upload-Length": str(size), **({"Upload-Metadata": metadata} if metadata else {})}


class UploadBody:
    """The body of one PUT. It reads its source only as fast as the connection takes the bytes.

    once: True for a stream, which cannot be sent a second time.
    """

    def __init__(self, source: FileSource, size: Optional[int], on_progress: Optional[Progress]) -> None:
        self._source, self._on_progress = source, on_progress
        own_size = None
        if isinstance(source, BYTES):
            own_size = memoryview(source).nbytes
        elif isinstance(source, io.TextIOBase):
            raise _invalid("the source must yield bytes, not text: open it with mode 'rb'")
        elif not hasattr(source, "read") and not hasattr(source, "__iter__"):
            raise _invalid("expected bytes, a path, a binary file object or an iterable of bytes")
        elif id(source) in _used:
            raise _invalid("this stream has already been read: open the file again")
        elif getattr(source, "seekable", bool)():
            own_size = _size_of(cast("IO[bytes]", source))
        self.once = own_size is None
        self._size = own_size if size is None else size
        if self._size is not None:
            _require_size(self._size)

    def headers(self, media_type: Optional[str]) -> Dict[str, str]:
        # With a length of 0, the headers alone would store a file before the source is checked.
        return {"Content-Type": media_type or "application/octet-stream", **({"Content-Length": str(self._size)} if self._size else {})}

    def pieces(self) -> Iterator[bytes]:
        """The server stores the file when it has the declared size, so the last piece waits until the source has ended there."""
        sent, last = 0, None
        for piece in self._read():
            sent += len(piece)
            if self._size is not None and sent > self._size:
                raise _invalid(f"the source has more than the {self._size} bytes that were declared")
            if sent == self._size:
                last = piece
            else:
                yield piece
                self._report(sent)
        if self._size is not None and sent < self._size:
            raise _invalid(f"the source ended after {sent} of the {self._size} bytes that were declared")
        if last is not None:
            self._report(sent)
            yield last

    def _report(self, sent: int) -> None:
        if self._on_progress:
            self._on_progress(sent, self._size)

    def _read(self) -> Iterator[bytes]:
        for chunk in self._chunks():
            if not isinstance(chunk, BYTES):
                raise _invalid(f"the source must yield bytes, not {type(chunk).__name__}")
            view = memoryview(chunk)
            if view.nbytes:
                view = view.cast("B")
                yield from (bytes(view[at:at + PIECE_BYTES]) for at in range(0, len(view), PIECE_BYTES))

    def _chunks(self) -> Iterable[object]:
        source = self._source
        if isinstance(source, BYTES):
            return [source]
        if not self.once:
            cast("IO[bytes]", source).seek(0)
        elif hasattr(source, "read") or isinstance(source, Iterator):
            with contextlib.suppress(TypeError):  # Built-in iterators take no weak reference.
                _used[id(source)] = source
        if hasattr(source, "read"):  # Iterating a file would read whole lines, of any length.
            return iter(lambda: cast("IO[bytes]", source).read(PIECE_BYTES), b"")
        return cast("Iterable[object]", source)


def _size_of(file: IO[bytes]) -> int:
    if file.tell() != 0:  # As after writing to it, or after an upload that failed.
        raise _invalid("this file is not at its start, so only a part would be stored: call seek(0) first")
    file.seek(0, os.SEEK_END)
    size = file.tell()
    file.seek(0)
    return size


def labels_of(source: FileSource, name: Optional[str], media_type: Optional[str]) -> tuple[Optional[str], Optional[str]]:
    """A path supplies the name and the type that the caller left out."""
    if not isinstance(source, (str, os.PathLike)):
        return name, media_type
    own_name = os.path.basename(source)
    guessed, compression = mimetypes.guess_type(own_name)
    return own_name if name is None else name, media_type or (None if compression else guessed)


@contextlib.contextmanager
def opened(source: FileSource) -> Iterator[FileSource]:
    """Only a file that is opened here is closed afterwards."""
    if isinstance(source, (str, os.PathLike)):
        with open(source, "rb") as file:
            yield file
    else:
        yield source
