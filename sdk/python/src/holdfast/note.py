"""C2SP signed-note: the keys and signatures of a checkpoint. https://c2sp.org/signed-note"""
from __future__ import annotations

import base64
import binascii
import hashlib
import re
from typing import List, NamedTuple, Optional

#: The first byte of a verifier key.
LOG_KEY, WITNESS_KEY = 0x01, 0x04


class VerifierKey(NamedTuple):
    name: str
    id: bytes
    material: bytes


class Note(NamedTuple):
    """text: what is signed, with its last newline."""
    text: str
    signature_lines: List[str]


def sha256(*parts: bytes) -> bytes:
    return hashlib.sha256(b"".join(parts)).digest()


def from_base64(text: str) -> Optional[bytes]:
    """Bytes of canonical base64 (RFC 4648 §4); None for any other spelling."""
    try:
        raw = base64.b64decode(text.encode("ascii"), validate=True)
    except (binascii.Error, UnicodeEncodeError):
        return None
    return raw if base64.b64encode(raw).decode() == text else None


def parse_key(text: str, key_type: int) -> Optional[VerifierKey]:
    """Reads `name+id+base64`; None if it is malformed or of another type."""
    parts = re.fullmatch(r"([^+\s]+)\+([0-9a-f]{8})\+(\S+)", text.strip())
    typed = from_base64(parts[3]) if parts else None
    if not parts or not typed or len(typed) != 33 or typed[0] != key_type:
        return None
    key_id = sha256(parts[1].encode(), b"\n", typed)[:4]
    return VerifierKey(parts[1], key_id, typed[1:]) if key_id.hex() == parts[2] else None


def verifies(key: VerifierKey, message: bytes, signature: bytes) -> bool:
    # Loading the library takes longer than loading this client, and most programs check no signature.
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    try:
        Ed25519PublicKey.from_public_bytes(key.material).verify(signature, message)
    except InvalidSignature:
        return False
    return True


def parse_note(note: str) -> Note:
    text, blank, lines = note.rpartition("\n\n")
    return Note(text + "\n", lines.split("\n") if blank else [])


def signatures_by(key: VerifierKey, note: Note) -> List[bytes]:
    """The signatures that have this key's name and id, without the id. They are not verified yet."""
    found = []
    for line in note.signature_lines:
        words = line.split(" ")
        raw = from_base64(words[2]) if len(words) == 3 and words[:2] == ["—", key.name] else None
        if raw and raw[:4] == key.id:
            found.append(raw[4:])
    return found
