"""Tickets, by which a flow gives that is `by: request`."""
from __future__ import annotations

from dataclasses import dataclass
from typing import Optional

from .errors import Invalid, Refused


@dataclass(frozen=True)
class Ticket:
    """What a party asked for, and what became of it.

    ticket: its number, for `with_options(ticket=…)`.
    state: waiting, open, refused or ended.
    subjects, lasts: as asked for, then as approved.
    until: when it ends, or ended; while it waits, until when it can be approved.
    approver: for whom it waits. reason: what the approver said.
    counted: people whose data was given by it.
    """
    ticket: int
    flow: str
    party: str
    state: str
    purpose: str
    subjects: int
    lasts: str
    asked: str
    until: str
    approver: Optional[str] = None
    reason: Optional[str] = None
    counted: int = 0


def require_ticket(ticket: object) -> None:
    if not isinstance(ticket, int) or isinstance(ticket, bool):
        raise Invalid(0, "client.ticket", "expected the ticket's number, as returned by `ask_ticket`")


def never_opens(number: int, ticket: Optional[Ticket]) -> Refused:
    """Of a ticket that will never open: the error that a read by it would get."""
    if ticket is None:
        return Refused(0, "ticket.unknown", f"ticket {number} does not exist, or ended long ago")
    how = f"was refused at {ticket.until}: {ticket.reason}" if ticket.state == "refused" else f"ended at {ticket.until}; request a new one"
    return Refused(0, f"ticket.{ticket.state}", f"ticket {number} {how}", ticket.flow)
