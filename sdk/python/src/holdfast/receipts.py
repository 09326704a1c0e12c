"""Receipts: what proves, without the server, that something was deposited or released."""
from __future__ import annotations

import base64
import json
import re
from dataclasses import dataclass
from typing import Any, Dict, List, Optional, Tuple

from .errors import Forged, Invalid
from .note import LOG_KEY, Note, from_base64, parse_key, parse_note, sha256, signatures_by, verifies
from .witnesses import Witnesses, read_policy, require_quorum


@dataclass(frozen=True)
class Receipt:
    """All that it takes to show later what came, and when. `dataclasses.asdict` makes plain JSON of it: keep it with the data.

    index: the place of the entry in the log.
    entry: the entry's exact text.
    proof: C2SP tlog-proof, the way from the entry to the log's signed root.
    salt, body: of what was received, as they came.
    private: the exact text of the entry's private part, if it was asked for. It has the subject's pseudonym.
    """
    index: int
    entry: str
    proof: str
    salt: Optional[str] = None
    body: Optional[str] = None
    private: Optional[str] = None


@dataclass(frozen=True)
class Notice:
    """Somebody whom you received has been erased: erase your copies by `due`.

    notice: index of the erasure's entry in the evidence, which `proof` proves.
    entry: the exact text of that entry.
    private: under an agreement with auditors, the exact text of the entry's private part, which has the pseudonym.
    """
    notice: int
    pseudonym: str
    erased: str
    due: str
    proof: str
    entry: str = ""
    private: Optional[str] = None


def _forged(code: str, detail: str) -> Forged:
    return Forged(0, f"client.receipt.{code}", detail)


def _digest(*parts: bytes) -> str:
    return base64.urlsafe_b64encode(sha256(*parts)).rstrip(b"=").decode()


def _open_checkpoint(note: Note, log_key: str) -> Tuple[int, bytes]:
    """The size and root of a checkpoint (C2SP tlog-checkpoint) that bears the signature of `log_key`."""
    log = parse_key(log_key, LOG_KEY)
    if log is None:
        raise Invalid(0, "client.log-key", "invalid log key: pass the whole text of log.vkey, one line such as name+1a2b3c4d+AQOhB7…, "
                      "and not its path")
    signatures = signatures_by(log, note)
    if not signatures or not all(verifies(log, note.text.encode(), one) for one in signatures):
        raise _forged("signature", f"the checkpoint is not signed by this key of the log {log.name}, or was changed after signing. "
                      "If the log's key has changed, pass the one that was in force when the receipt was fetched")
    origin, size, root = (note.text.split("\n") + ["", ""])[:3]
    found = from_base64(root)
    if origin != log.name or not re.fullmatch(r"0|[1-9][0-9]{0,18}", size) or not found or len(found) != 32:
        raise _forged("checkpoint", "the checkpoint is malformed, or belongs to another log")
    return int(size), found


def _root_of(leaf: bytes, index: int, size: int, path: List[bytes]) -> Optional[bytes]:
    """RFC 9162 §2.1.3.2: the root to which `path` leads from a leaf; None when it is too long or too short."""
    if index >= size:
        return None
    at, last, found = index, size - 1, leaf
    for sibling in path:
        if last == 0:
            return None
        if at % 2 == 1 or at == last:
            found = sha256(b"\1", sibling, found)
            while at % 2 == 0 and at != 0:
                at, last = at // 2, last // 2
        else:
            found = sha256(b"\1", found, sibling)
        at, last = at // 2, last // 2
    return found if last == 0 else None


def _check_digest(entry: Dict[str, Any], salt: str, body: str) -> None:
    """The digest covers salt and body joined, so a longer salt could take the beginning of the body."""
    if not re.fullmatch(r"[0-9a-fA-F]{32}", salt):
        raise _forged("salt", "the salt must be 32 hex digits (16 bytes): pass it as it was received with the body")
    if _digest(bytes.fromhex(salt), body.encode()) != entry.get("digest"):
        raise _forged("digest", "the entry's digest does not match: the body or the salt was changed")


def with_private(entry: Dict[str, Any], part: str) -> Dict[str, Any]:
    """The entry with the members of its private part. Raises Forged unless the entry commits to this part."""
    if _digest(part.encode()) != entry.get("private"):
        raise _forged("private", "the entry does not commit to this private part: it was changed, or belongs to another entry")
    members = json.loads(part)
    members.pop("salt", None)  # It is not the salt of the body.
    return {**members, **entry}


def check_receipt(receipt: Receipt, log_key: str, witnesses: Optional[Witnesses] = None) -> Dict[str, Any]:
    """Checks a receipt offline, and returns its entry, with the members of the private part if the receipt has one.

    Raises Forged unless the entry is in the log that this key signs, and matches the receipt's body and private part.
    log_key: the text of `log.vkey`, from somewhere you trust; the agreement has it.
    witnesses: who must have cosigned the checkpoint, as in the agreement's section `witnesses`. Without it no cosignature is checked.
    """
    policy = None if witnesses is None else read_policy(witnesses)
    head, blank, checkpoint = receipt.proof.partition("\n\n")
    lines = head.split("\n")
    if len(lines) > 1 and lines[1].startswith("extra "):
        del lines[1]
    index = re.fullmatch(r"index (0|[1-9][0-9]{0,18})", lines[1]) if len(lines) > 1 else None
    path = [raw for raw in map(from_base64, lines[2:]) if raw and len(raw) == 32]
    if not blank or lines[0] != "c2sp.org/tlog-proof@v1" or not index or len(path) != len(lines) - 2:
        raise _forged("proof", "the proof is not a complete tlog-proof")
    note = parse_note(checkpoint)
    size, root = _open_checkpoint(note, log_key)
    leaf = sha256(b"\0", receipt.entry.encode())
    if int(index[1]) != receipt.index or _root_of(leaf, receipt.index, size, path) != root:
        raise _forged("entry", "the entry is not in the log at this index: it was changed, or belongs to another receipt")
    entry: Dict[str, Any] = json.loads(receipt.entry)
    if receipt.body is not None or receipt.salt is not None:
        _check_digest(entry, receipt.salt or "", receipt.body or "")
    if receipt.private is not None:
        entry = with_private(entry, receipt.private)
    if policy is not None:
        require_quorum(policy, note)
    return entry


def check_notice(notice: Notice, log_key: str, witnesses: Optional[Witnesses] = None) -> Dict[str, Any]:
    """Checks a notice as `check_receipt` does, and returns its entry.

    Raises Forged unless the entry records the erasure of the notice's pseudonym. `erased` and `due` are not checked.
    """
    entry = check_receipt(Receipt(notice.notice, notice.entry, notice.proof, private=notice.private), log_key, witnesses)
    if entry["kind"] != "erasure.done":
        raise _forged("notice", "the notice's entry does not record an erasure")
    if "subject" not in entry:
        raise _forged("private", "the notice lacks its private part, which is needed to prove the pseudonym")
    if entry["subject"] != notice.pseudonym:
        raise _forged("notice", "the entry records the erasure of another pseudonym")
    return entry
