"""What goes wrong, a class for each thing that a caller may want to do about it."""
from __future__ import annotations

from typing import Optional


class HoldfastError(Exception):
    """Every error of this client is of this class.

    status: of HTTP; 0 where no answer came.
    code: stable, and meant for programs. docs/reference/errors.md lists the server's; this client's own begin with `client.`.
    detail: what is wrong and what to do about it, for people.
    where: the field, line or resource at fault.
    traceparent: names the request in the server's log (W3C Trace Context). Tell it to the trustee.
    retry_after: seconds after which the server takes the request again.
    """

    def __init__(self, status: int, code: str, detail: str, where: Optional[str] = None,
                 traceparent: Optional[str] = None, retry_after: Optional[int] = None) -> None:
        super().__init__(status, code, detail, where, traceparent, retry_after)
        self.status = status
        self.code = code
        self.detail = detail
        self.where = where
        self.traceparent = traceparent
        self.retry_after = retry_after

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}" + (f" ({self.where})" if self.where else "")


class Misconfigured(HoldfastError):
    """The client was not given what it needs: the server's address, a certificate."""


class Invalid(HoldfastError, ValueError):
    """The request is wrong, and will be next time."""


class Unauthenticated(HoldfastError):
    """The certificate is missing, has expired or names no caller."""


class Refused(HoldfastError):
    """The agreement does not allow it. The refusal is in the evidence."""


class NotFound(HoldfastError):
    """Nothing is held on this subject, or there is no such entry."""


class Conflict(HoldfastError):
    """Somebody was quicker, or an idempotency key was used for something else: read again, then decide."""


class LimitSpent(HoldfastError):
    """A limit of the agreement is spent; `retry_after` says when there is room."""


class Unavailable(HoldfastError):
    """The server, or something that it needs, is not there now. It was tried again for as long as `retry_for` says."""


class Failed(HoldfastError):
    """A fault of the server. Tell the trustee, with `traceparent`."""


class Forged(HoldfastError):
    """A receipt does not prove what it should."""


_CLASSES = {401: Unauthenticated, 403: Refused, 404: NotFound, 409: Conflict, 412: Conflict, 429: LimitSpent,
            408: Unavailable, 502: Unavailable, 503: Unavailable, 504: Unavailable}


def error_of(status: int, code: str, detail: str, where: Optional[str] = None, traceparent: Optional[str] = None,
             retry_after: Optional[int] = None) -> HoldfastError:
    """The error of the class that goes with its status, or with its code where the status says too little."""
    kind = _CLASSES.get(status, Failed if status >= 500 else Invalid)
    if code == "request.path":
        kind = Misconfigured
        detail = ("the server has no such route: check that `server` has no extra path, and that the server is not older than "
                  "this client")
    elif code == "choice.use.unknown":
        kind = Invalid
    elif code == "client.answer" and (status == 404 or status < 400):  # It says nothing of what is held, or was done.
        kind = Misconfigured
        detail += ": check that `server` is the address of Holdfast"
    return kind(status, code, detail, where, traceparent, retry_after)


def no_answer(status: int) -> HoldfastError:
    """Of an answer that Holdfast never gives, such as the page on which a proxy asks people to sign in."""
    return error_of(status, "client.answer", f"the response (status {status}) is not from Holdfast, and may be from a proxy")
