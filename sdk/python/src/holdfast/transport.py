"""Connections that are kept and shared, and requests that are sent again where that is safe."""
from __future__ import annotations

import http.client
import json
import os
import random
import select
import ssl
import threading
import time
import urllib.parse
from dataclasses import dataclass, field
from typing import Any, Callable, Dict, Iterable, Iterator, List, Optional, Tuple, Union

from .credentials import Files
from .errors import HoldfastError, Invalid, LimitSpent, Misconfigured, Unauthenticated, Unavailable, error_of, no_answer
from .lines import Lines
from .proxy import Route

#: Waits between tries: 50 ms, then twice as long each time up to this, half of it by chance so that clients spread.
LONGEST_PAUSE_S = 5.0
#: The server closes a connection that was idle for a minute.
IDLE_S = 50.0
#: While its last rows are stored, a stream is answered nothing.
STREAM_TIMEOUT_S = 300.0


@dataclass
class Call:
    method: str
    path: str
    headers: Dict[str, str] = field(default_factory=dict)
    #: A function makes the body's lines anew for each try.
    body: Union[bytes, Callable[[], Iterable[bytes]], None] = None
    #: Of a stream that cannot be made anew, and of what would be done twice.
    once: bool = False
    #: Is an answer that broke off still of use?
    partly: bool = False
    #: True if the function's pieces are a file's bytes, which are sent as they are.
    raw: bool = False
    #: True if the body of a release is passed on as it comes.
    streamed: bool = False
    #: Told why, each time before it is sent again.
    on_retry: Callable[[HoldfastError], None] = lambda error: None
    #: How many lines of the last try's body were before each empty one that was sent between them.
    empty: List[int] = field(default_factory=list)


class OpenBody:
    """The unread body of a response. `release` gets the connection back, and is told whether it can be used again."""

    def __init__(self, response: http.client.HTTPResponse) -> None:
        self._response = response
        self.release: Optional[Callable[[bool], None]] = None

    def read(self, size: int) -> bytes:
        """Returns up to `size` bytes, and none at the end."""
        piece = self._response.read1(size)
        if not piece:
            self.close(reusable=not self._response.length and not self._response.will_close)
        return piece

    def close(self, reusable: bool = False) -> None:
        self._response.close()
        release, self.release = self.release, None
        if release:
            release(reusable)


@dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes
    #: Takes the place of `body` in the response to a `streamed` call, if that is a release.
    stream: Optional[OpenBody] = None

    def said(self) -> Dict[str, Any]:
        """Holdfast answers with objects only."""
        try:
            said = json.loads(self.body)
        except ValueError:
            said = None
        if not isinstance(said, dict):
            raise no_answer(self.status)
        return said


class _SourceFailed(Exception):
    """An error of the caller's own rows, which is thrown on as it came. It is never retried, also if it is a HoldfastError."""

    def __init__(self, error: Exception) -> None:
        super().__init__()
        self.error = error


class _Connection(http.client.HTTPSConnection):
    def __init__(self, server: urllib.parse.SplitResult, context: ssl.SSLContext, route: Route, timeout: float) -> None:
        super().__init__(str(server.hostname), server.port or 443, context=context, timeout=timeout)
        self.context, self._route = context, route

    def connect(self) -> None:
        assert self.timeout is not None
        self.sock = self._route.connect(self.host, self.port, self.context, self.timeout)


@dataclass
class _Kept:
    connection: _Connection
    since: float

    def is_open(self) -> bool:
        """Nothing is to be read from an idle connection, if it is not its end."""
        if time.monotonic() - self.since > IDLE_S or self.connection.sock is None:
            return False
        if not hasattr(select, "poll"):  # Windows
            return not select.select([self.connection.sock], [], [], 0)[0]
        poll = select.poll()
        poll.register(self.connection.sock, select.POLLIN)
        return not poll.poll(0)


class _Pool:
    """The idle connections of one process."""

    def __init__(self) -> None:
        self.process = os.getpid()
        self.lock = threading.Lock()  # Of `idle`, and of reloading the certificate.
        self.idle: List[_Kept] = []


def _error_in(answer: Answer) -> HoldfastError:
    after = answer.headers.get("Retry-After", "")
    seconds = int(after) if after.isdecimal() else None
    traceparent = answer.headers.get("traceparent")
    try:
        problem = json.loads(answer.body)
        where = problem.get("where")
        return error_of(answer.status, str(problem["code"]), str(problem.get("detail")), where and str(where), traceparent, seconds)
    except (ValueError, KeyError, AttributeError):
        return error_of(answer.status, "client.answer", f"a proxy or another server responded with status {answer.status}",
                        None, traceparent, seconds)


def _pause(error: HoldfastError, tries: int) -> Optional[float]:
    """Seconds until this is tried again; None: trying again is of no use."""
    backoff = min(0.05 * 2.0 ** min(tries, 10), LONGEST_PAUSE_S) * random.uniform(0.5, 1)
    if isinstance(error, Unavailable):
        # Without Retry-After the trustee has something to mend first. What came from before Holdfast, or not at all, passes.
        if error.status == 503 and error.retry_after is None and error.code != "client.answer":
            return None
        return max(backoff, float(error.retry_after or 0))
    if isinstance(error, LimitSpent) and error.retry_after is not None:
        return error.retry_after + backoff
    # An agreement came into force while the request was under way.
    return backoff if error.code == "agreement.version.stale" else None


class Transport:
    """Safe to use from several threads; each call has a connection to itself."""

    def __init__(self, files: Files, route: Route) -> None:
        self._files = files
        self._route = route
        self._last_pool = _Pool()

    def _pool(self) -> _Pool:
        """After a fork the connections are the parent's, and its lock may be held by a thread that the child does not have."""
        if self._last_pool.process != os.getpid():
            self._last_pool = _Pool()
        return self._last_pool

    def close(self) -> None:
        pool = self._pool()
        with pool.lock:
            idle, pool.idle = pool.idle, []
        for kept in idle:
            kept.connection.close()

    def send(self, call: Call, timeout: float, retry_for: float) -> Answer:
        """Answers what came with a status below 400.

        Every call that is not `once` is safe to repeat: deposits bear an idempotency key, and the others read or say the same again.
        """
        end = time.monotonic() + retry_for
        renewed = False
        tries = 0
        while True:
            server = self._files.server
            try:
                answer = self._send_once(call, timeout)
                if answer.stream:
                    return answer
                if answer.status >= 400:
                    raise _error_in(answer)
                if answer.status >= 300 or "html" in answer.headers.get("Content-Type", "").lower():
                    raise no_answer(answer.status)
                return answer
            except _SourceFailed as failed:
                raise failed.error from failed.error.__cause__
            except HoldfastError as error:
                if error.code in ("handover.moved", "client.authority") and self._has_left(server, error) and not call.once:
                    call.on_retry(error)
                    continue
                if call.once and error.code != "client.refused":  # Nothing was read of it before there was a connection.
                    raise
                if isinstance(error, Unauthenticated) and not renewed and self._renew():
                    renewed = True
                    continue
                pause = _pause(error, tries)
                if pause is None or time.monotonic() + pause > end:
                    raise
                call.on_retry(error)
            tries += 1
            time.sleep(pause)
            if self._files.look_for_server():
                self.close()

    def _has_left(self, server: Optional[urllib.parse.SplitResult], error: HoldfastError) -> bool:
        """True if the profile has followed a handover since a call went to `server`."""
        if error.code == "handover.moved":
            self._files.follow_handover()
        if self._files.look_for_server():
            self.close()
        return self._files.server != server

    def _renew(self) -> bool:
        """Takes up a renewed certificate."""
        try:
            with self._pool().lock:
                if not self._files.reload():
                    return False
        except (Misconfigured, OSError):
            return False  # Half written: what was read before still counts.
        self.close()
        return True

    def _connect(self, server: urllib.parse.SplitResult, timeout: float) -> _Connection:
        self._renew()
        pool = self._pool()
        with pool.lock:
            while pool.idle:
                kept = pool.idle.pop()  # The newest first, so that the others can go.
                if kept.is_open():
                    kept.connection.timeout = timeout
                    kept.connection.sock.settimeout(timeout)
                    return kept.connection
                kept.connection.close()
        return _Connection(server, self._files.context, self._route, timeout)

    def _send_once(self, call: Call, timeout: float) -> Answer:
        if callable(call.body):
            timeout = max(timeout, STREAM_TIMEOUT_S)
        server = self._files.server
        if server is None:
            raise Unavailable(0, "client.refused", "the server in `folder` is not running: start it, or set `server`")
        connection = self._connect(server, timeout)
        try:
            answer, stays = self._exchange(connection, call, server.path.rstrip("/") + call.path)
        except BaseException as error:
            connection.close()
            if isinstance(error, (OSError, http.client.HTTPException)):
                raise self._with_proxy(self._connection_error(error, f"https://{server.netloc}", timeout)) from error
            if isinstance(error, ValueError):
                raise Invalid(0, "client.header", f"the request cannot be sent: {error}") from error
            raise
        if answer.stream:
            answer.stream.release = lambda reusable: self._release(connection, reusable)
        else:
            self._release(connection, stays)
        return answer

    def _release(self, connection: _Connection, stays: bool) -> None:
        if stays and connection.context is self._files.context:
            pool = self._pool()
            with pool.lock:
                pool.idle.append(_Kept(connection, time.monotonic()))
        else:
            connection.close()

    @staticmethod
    def _exchange(connection: http.client.HTTPSConnection, call: Call, path: str) -> Tuple[Answer, bool]:
        sent = True
        if connection.sock is None:
            connection.connect()
        try:
            if callable(call.body) and call.raw:
                connection.request(call.method, path, _watched(call.body), call.headers)
            elif callable(call.body):
                connection.putrequest(call.method, path)
                for name, value in {**call.headers, "Transfer-Encoding": "chunked"}.items():
                    connection.putheader(name, value)
                connection.endheaders()
                assert connection.sock is not None
                lines = Lines(connection.sock)
                call.empty = lines.empty
                lines.send(_watched(call.body))
            else:
                connection.request(call.method, path, call.body, call.headers)
        except (ConnectionError, ssl.SSLEOFError):
            sent = False  # Refused before it had come whole: the answer says why.
        response = connection.getresponse()
        if call.streamed and 200 <= response.status < 300 and "Holdfast-Receipt" in response.headers:
            return Answer(response.status, response.headers, b"", OpenBody(response)), False
        try:
            body = response.read()
        except http.client.IncompleteRead as error:
            if not call.partly or b"\n" not in error.partial:
                raise
            return Answer(response.status, response.headers, error.partial), False
        return Answer(response.status, response.headers, body), sent and not response.will_close

    def _with_proxy(self, error: HoldfastError) -> HoldfastError:
        note = self._route.note
        return type(error)(0, error.code, error.detail + "." + note) if note else error

    def _connection_error(self, error: Exception, origin: str, timeout: float) -> HoldfastError:
        """What Python says of a connection that failed, in words that help."""
        if isinstance(error, ssl.SSLCertVerificationError) and not self._files.has_authority:
            return Misconfigured(0, "client.authority", f"the certificate of {origin} cannot be verified ({error.verify_message}): set "
                                 "`ca` to the ca.crt that its trustee issued")
        if isinstance(error, ssl.SSLCertVerificationError):
            return Misconfigured(0, "client.authority", f"the certificate of {origin} cannot be verified with `ca` ({error.verify_message}): "
                                 "check the address, and that `ca` is the trustee's current ca.crt")
        if isinstance(error, ssl.SSLError) and "ALERT" in str(error):
            return Unauthenticated(0, "client.certificate", f"the server rejected this certificate ({error.reason}): ask the "
                                   "trustee for a new one")
        if isinstance(error, TimeoutError) or "timed out" in str(error):
            return Unavailable(0, "client.timeout", f"no response within {timeout:g} s: `timeout` sets how long to wait")
        # Nobody took the connection: the request was certainly not carried out.
        kind = "refused" if isinstance(error, ConnectionRefusedError) else "connection"
        return Unavailable(0, f"client.{kind}", f"no response from {origin} ({error or type(error).__name__}): check that the server is "
                           "running at this address")


def _watched(begin: Callable[[], Iterable[bytes]]) -> Iterator[bytes]:
    """Tells errors of the source from those of the connection."""
    try:
        yield from begin()
    except Exception as error:
        raise _SourceFailed(error) from None
