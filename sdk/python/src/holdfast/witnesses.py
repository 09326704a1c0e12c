"""Cosignatures of a checkpoint (https://c2sp.org/tlog-cosignature), and the quorum that they must meet (https://c2sp.org/tlog-policy)."""
from __future__ import annotations

from typing import Any, Dict, List, Mapping, NamedTuple, Set, Union

from .errors import Forged, Invalid
from .note import WITNESS_KEY, Note, VerifierKey, parse_key, signatures_by, verifies

#: Who must have cosigned a checkpoint: the section `witnesses` of the agreement, with `keys`, `quorum` and optionally `groups`.
Witnesses = Mapping[str, Any]

TIME_BYTES = 8


class Witness(NamedTuple):
    name: str
    key: VerifierKey


class Group(NamedTuple):
    need: int
    members: List[Union[Witness, Group]]


def _invalid(detail: str) -> Invalid:
    return Invalid(0, "client.option", detail, "witnesses")


def _read_keys(given: Mapping[str, object]) -> Dict[str, VerifierKey]:
    keys: Dict[str, VerifierKey] = {}
    for name, text in given.items():
        key = parse_key(text, WITNESS_KEY) if isinstance(text, str) else None
        if key is None:
            raise _invalid(f"'{name}' has no valid witness key: pass the whole line that 'holdfast witness' prints")
        if any(other.material == key.material for other in keys.values()):
            raise _invalid(f"'{name}' has the same key as another witness")
        keys[name] = key
    return keys


def read_policy(given: Witnesses) -> Group:
    """Raises Invalid for a policy that is malformed, needs no cosignature, or would count one twice."""
    if not isinstance(given, Mapping) or not isinstance(given.get("keys"), Mapping) or not isinstance(given.get("groups") or {}, Mapping):
        raise _invalid("expected keys, quorum and optionally groups, as in the agreement's section 'witnesses'")
    keys, groups = _read_keys(given["keys"]), given.get("groups") or {}
    used: Set[str] = set()

    def read_member(name: object) -> Union[Witness, Group]:
        if not isinstance(name, str) or (name in keys) == (name in groups):
            raise _invalid(f"'{name}' must name either a witness or a group")
        if name in used:
            raise _invalid(f"'{name}' is listed twice, so one cosignature would count twice")
        used.add(name)
        return Witness(name, keys[name]) if name in keys else read_group(name, groups[name])

    def read_group(name: str, group: Any) -> Group:
        members = group.get("of") if isinstance(group, Mapping) else None
        if not isinstance(members, (list, tuple)) or not members:
            raise _invalid(f"'{name}' lacks 'of', a list of witnesses and groups")
        said = group.get("need")
        need = len(members) if said == "all" else 1 if said == "any" else said
        if isinstance(need, bool) or not isinstance(need, int) or not 1 <= need <= len(members):
            raise _invalid(f"'need' of '{name}' must be all, any, or 1 to {len(members)}")
        return Group(need, [read_member(each) for each in members])

    return read_group("quorum", given.get("quorum"))


def _has_cosigned(key: VerifierKey, note: Note) -> bool:
    for raw in signatures_by(key, note):
        time = int.from_bytes(raw[:TIME_BYTES], "big", signed=True)  # The specification allows at most 2^63 - 1.
        if time >= 0 and verifies(key, f"cosignature/v1\ntime {time}\n{note.text}".encode(), raw[TIME_BYTES:]):
            return True
    return False


def _missing(policy: Union[Witness, Group], note: Note) -> List[str]:
    """The witnesses for lack of whom the policy is not met; empty if it is met."""
    if isinstance(policy, Witness):
        return [] if _has_cosigned(policy.key, note) else [f"'{policy.name}'"]
    each = [_missing(member, note) for member in policy.members]
    return [] if each.count([]) >= policy.need else [name for names in each for name in names]


def require_quorum(policy: Group, note: Note) -> None:
    names = _missing(policy, note)
    if names:
        raise Forged(0, "client.receipt.witnesses", f"the checkpoint lacks the quorum: no valid cosignature from {', '.join(names)}. "
                     "If a witness was unreachable, fetch the proof again")
