"""Conditions of writes, and several writes in one request."""
from __future__ import annotations

import enum
from dataclasses import dataclass
from typing import Any, List, Literal, Mapping, Optional, Tuple, Union

from .errors import Invalid
from .release import Version


class Unsaid(enum.Enum):
    """Tells an argument that was left out from None."""
    UNSAID = 0


UNSAID = Unsaid.UNSAID


@dataclass(frozen=True)
class Write:
    """One of several writes.

    key: None for a collection without a key.
    fields: the record, its changes, or the amounts to add. `remove` has none.
    if_version, if_new, if_exists: as for `Holdfast.put`. If one fails, none of the writes applies.
    """
    op: Literal["create", "put", "merge", "remove", "increment"]
    collection: str
    key: Optional[str] = None
    fields: Optional[Mapping[str, Any]] = None
    if_version: Union[Version, None, Unsaid] = UNSAID
    if_new: bool = False
    if_exists: bool = False


@dataclass(frozen=True)
class WriteResult:
    """outcome: created, replaced, unchanged or removed.

    version: for `if_version`. It is None after `create` and `remove`.
    """
    outcome: str
    version: Optional[Version] = None


@dataclass(frozen=True)
class Written:
    """results: one for each write, in their order."""
    results: List[WriteResult]
    receipt: int


@dataclass(frozen=True)
class Kept:
    """Records of one collection that outlast an erasure under a legal hold. Tell the person.

    basis: the exception of GDPR 17(3).
    hold: works in place of a subject's id to read, correct or remove the held records.
    """
    collection: str
    records: int
    until: str
    basis: str
    reason: str
    hold: str


def precondition_of(if_version: Union[Version, None, Unsaid], if_new: bool, if_exists: bool) -> Tuple[Optional[str], Optional[str]]:
    """The values of If-Match and If-None-Match."""
    if if_version is None:  # It would look like a guard, and guard nothing.
        raise Invalid(0, "client.version", "this release has no version, because its flow gives more than one record: change fields "
                      "with `patch`, or read the record through a flow that gives only that record")
    none_match = "*" if if_new else None
    if if_version is not UNSAID:  # A record that has the version exists.
        return f'"{if_version}"', none_match
    return "*" if if_exists else None, none_match
