"""Descriptions of files, and the links by which a browser reaches them."""
from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Dict, List, Mapping, Optional

from .release import nobody


@dataclass(frozen=True)
class FileDescription:
    """What a read gives for a field of `type: file`. `sha256` is in hex."""
    id: str
    name: str
    type: str
    size: int
    sha256: str


@dataclass(frozen=True)
class Uploaded:
    """outcome, version, receipt: as of any deposit. `sha256` is in hex."""
    outcome: str
    size: int
    sha256: str
    version: Optional[int] = None
    receipt: Optional[int] = None


@dataclass(frozen=True)
class UploadLink:
    """It works without a certificate, so whoever holds it can use it.

    url: at the console's address if the server has one. `path` works at the main address too.
    expires: RFC 3339, in UTC.
    """
    url: str
    path: str
    expires: str


@dataclass(frozen=True)
class Link:
    """A link to a file, from a query or a batch. Its members are those of an `UploadLink`."""
    url: str
    path: str
    expires: str


def links_in(result: Mapping[str, Any]) -> Dict[str, Link]:
    return {file_id: Link(link["url"], link["path"], link["expires"]) for file_id, link in result.get("links", {}).items()}


@dataclass(frozen=True)
class FileLink:
    """url, path, expires: as of an `UploadLink`.

    receipt, salt, body, pseudonym, referenced: as of a `Release`. `body` is the file's SHA-256 in hex, to which the entry commits.
    """
    url: str
    path: str
    expires: str
    file: FileDescription
    receipt: int
    salt: str
    body: str
    pseudonym: Optional[str] = None
    referenced: Optional[List[str]] = field(default_factory=nobody, hash=False)
