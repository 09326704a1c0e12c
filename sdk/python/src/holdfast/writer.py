"""Collects writes for many people, and sends them in batches."""
from __future__ import annotations

import atexit
import functools
import os
import sys
import threading
import weakref
from collections import Counter
from dataclasses import dataclass, field
from typing import Any, Callable, Dict, List, Optional, Set, Tuple

from .errors import HoldfastError, Invalid, error_of, no_answer
from .release import Version, version_in
from .writes import Kept, Write

#: The server reads this much before it responds, so a batch can be sent whole.
BATCH_WRITES, BATCH_BYTES = 2048, 1 << 20
#: A subject and a write. None erases the subject.
Queued = Tuple[str, Optional[Write]]


@dataclass(frozen=True)
class WriteOutcome:
    """Has an `outcome` (created, replaced, unchanged, removed or erased) or an `error`. `write` is None for an erasure."""
    subject: str
    write: Optional[Write]
    outcome: Optional[str] = None
    version: Optional[Version] = None
    receipt: Optional[int] = None
    kept: List[Kept] = field(default_factory=list, hash=False)
    error: Optional[HoldfastError] = None


def _outcome_of(queued: Queued, line: Dict[str, Any]) -> WriteOutcome:
    problem = line.get("error")
    if problem:
        return WriteOutcome(*queued, error=error_of(problem["status"], problem["code"], problem["detail"], problem.get("where")))
    return WriteOutcome(*queued, line["outcome"], version_in(line.get("etag")), line.get("receipt", line.get("done")), line.get("kept", []))


class Writer:
    """From `Holdfast.writer`. One batch is in flight while the next fills, which keeps each subject's order. Thread-safe."""

    def __init__(self, encode: Callable[[str, Optional[Write]], bytes], send: Callable[[bytes, bool], List[Dict[str, Any]]],
                 on_outcome: Optional[Callable[[WriteOutcome], None]]) -> None:
        self._encode, self._send, self._on_outcome = encode, send, on_outcome or self._note_rejection
        self._changed = threading.Condition()  # It guards the members below.
        self._sent: List[Queued] = []
        self._queued: List[Queued] = []
        self._body = bytearray()
        self._taken = self._confirmed = 0
        self._sender: Optional[threading.Thread] = None
        self._failure: Optional[BaseException] = None
        # It holds at most one error. Each thread keeps the list of its first unflushed write, so that no other flush hides that error.
        self._rejection: List[HoldfastError] = []
        self._thread = threading.local()
        # It counts, by error code, the rejected writes that no flush has raised an error for.
        self._unreported: Counter[str] = Counter()
        self._is_failure_reported = False
        self._sending_pid: Optional[int] = None

    def write(self, subject: str, write: Write) -> None:
        """Queues a write, and blocks while the next batch is full."""
        if not isinstance(write, Write):
            raise Invalid(0, "client.value", 'expected one write, such as Write("put", collection, key, fields)')
        self._add(subject, write)

    def erase(self, subject: str) -> None:
        """Queues the erasure of a person."""
        self._add(subject, None)

    def flush(self) -> None:
        """Returns when all earlier writes have an outcome. Without `on_outcome`, it raises the first error among them."""
        with self._changed:
            taken, rejection = self._taken, vars(self._thread).pop("rejection", self._rejection)
            self._wait_for(lambda: self._confirmed >= taken)
            if rejection:
                if rejection is self._rejection:
                    self._rejection = []
                    self._unreported.clear()
                raise rejection[0]

    @property
    def unconfirmed(self) -> List[Queued]:
        """The subjects and writes of unfinished batches. After a failure, some of them may have been applied."""
        with self._changed:
            return self._sent + self._queued

    def __enter__(self) -> Writer:
        return self

    def __exit__(self, *_: object) -> None:
        self.flush()

    def __del__(self) -> None:
        self._report()

    def _report(self) -> None:
        """Waits for the queued writes, and prints the errors that no call has raised. Subjects stay out of the app's log."""
        if self._sending_pid != os.getpid():  # A forked child leaves its parent's writes to the parent.
            return
        sender = self._sender
        if sender and sender.is_alive() and sender is not threading.current_thread():
            sender.join()
        with self._changed:
            problems = [f"{count} rejected ({code})" for code, count in self._unreported.items()]
            self._unreported.clear()
            if self._failure is not None and not self._is_failure_reported:
                self._is_failure_reported = True
                cause = self._failure.code if isinstance(self._failure, HoldfastError) else type(self._failure).__name__
                problems.append(f"{len(self.unconfirmed)} unconfirmed ({cause})")
        if problems:
            _failed_pids.add(os.getpid())
            print(f"holdfast: writes were not flushed: {', '.join(problems)}. Call the writer's flush() to get the error.", file=sys.stderr)

    def _wait_for(self, condition: Callable[[], bool]) -> None:
        if threading.current_thread() is self._sender:
            raise Invalid(0, "client.value", "`on_outcome` cannot use its own writer, which waits for it; collect the outcome instead")
        self._changed.wait_for(lambda: self._failure is not None or condition())
        if self._failure is not None:
            self._is_failure_reported = True
            raise self._failure

    def _add(self, subject: str, write: Optional[Write]) -> None:
        line = self._encode(subject, write) + b"\n"
        with self._changed:
            self._wait_for(lambda: len(self._queued) < BATCH_WRITES and len(self._body) < BATCH_BYTES)
            self._queued.append((subject, write))
            self._body += line
            self._taken += 1
            vars(self._thread).setdefault("rejection", self._rejection)
            if self._sender is None:  # It is not a daemon, so the process sends what is queued before it exits.
                self._sending_pid = os.getpid()
                _writers.add(self)
                _hook_worker_exit(self._sending_pid)
                self._sender = threading.Thread(target=self._send_all, name="holdfast-writer", daemon=False)
                self._sender.start()

    def _note_rejection(self, outcome: WriteOutcome) -> None:
        if error := outcome.error:
            named = error_of(error.status, error.code, f"a write for subject {outcome.subject!r} was rejected: {error.detail}", error.where)
            with self._changed:
                self._unreported[error.code] += 1
                if not self._rejection:
                    self._rejection.append(named)

    def _next_body(self) -> bytes:
        with self._changed:
            self._confirmed += len(self._sent)
            self._sent, self._queued, body, self._body = self._queued, [], bytes(self._body), bytearray()
            if not body:
                self._sender = None
            self._changed.notify_all()
            return body

    def _send_all(self) -> None:
        try:
            while body := self._next_body():
                lines = self._send(body, any(write is None for _, write in self._sent))
                if [line.get("line") for line in lines] != list(range(1, len(self._sent) + 1)):
                    raise no_answer(200)
                for queued, line in zip(self._sent, lines):
                    self._on_outcome(_outcome_of(queued, line))
        except BaseException as failure:  # Later writes must not overtake this batch, so the writer stops.
            with self._changed:
                self._failure = failure
                self._changed.notify_all()


_writers: weakref.WeakSet[Writer] = weakref.WeakSet()
_failed_pids: Set[int] = set()  # Processes that have lost writes without an exception. A forked child is not among them.


@atexit.register  # Handlers run in reverse order, so an app's own handler can still flush.
def _report_all() -> None:
    for writer in list(_writers):
        writer._report()
    if os.getpid() in _failed_pids:
        # A handler can change the exit code only by ending the process, so the remaining ones run first.
        _failed_pids.clear()
        atexit.unregister(_report_all)
        if not _is_worker():
            atexit._run_exitfuncs()
        for stream in sys.stdout, sys.stderr:
            stream.flush()
        os._exit(1)


def _is_worker() -> bool:
    return "multiprocessing.util" in sys.modules and sys.modules["multiprocessing"].parent_process() is not None


@functools.lru_cache(maxsize=None)
def _hook_worker_exit(pid: int) -> None:
    """Runs once for each pid. A forked worker of `multiprocessing` skips `atexit`, but runs that module's finalisers."""
    if _is_worker():
        sys.modules["multiprocessing.util"].Finalize(None, _report_all, exitpriority=-1)
