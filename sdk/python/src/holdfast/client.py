"""The client: a method for each thing that an app's backend does."""
from __future__ import annotations

import copy
import datetime
import decimal
import json
import re
import time
import urllib.parse
import uuid
from dataclasses import dataclass, field, fields
from types import TracebackType
from typing import Any, Callable, Dict, Iterable, Iterator, List, Mapping, Optional, Sequence, Tuple, Type, TypeVar, Union, cast

from .credentials import Files, Place
from .download import Archive, Download, Range, archive_of, download_of, range_headers
from .errors import Failed, HoldfastError, Invalid, NotFound, Refused, error_of, no_answer
from .files import FileDescription, FileLink, Link, Uploaded, UploadLink, links_in
from .lines import row_of
from .proxy import Default, Route
from .queries import QueryPage, QueryResult, query_page_of
from .receipts import Notice, Receipt, with_private
from .release import Release, Version, data_in, referenced_in, version_in
from .replay import Replay
from .tickets import Ticket, never_opens, require_ticket
from .transport import Answer, Call, Transport
from .upload import FileSource, Progress, UploadBody, creation_headers, labels_of, opened
from .writer import WriteOutcome, Writer
from .writes import UNSAID, Kept, Unsaid, Write, WriteResult, Written, precondition_of

Record = Mapping[str, Any]
#: Rows, or a function that begins them anew: what can be begun anew is sent again whole when the connection breaks.
Rows = Union[Iterable[Record], Callable[[], Iterable[Record]]]
#: The files to return links for: all of them, or those of fields such as "posts.video".
Links = Union[bool, Sequence[str], None]

JSON_TYPE = {"Content-Type": "application/json"}
NDJSON_TYPE = {"Content-Type": "application/x-ndjson"}
#: What takes long on the server: an erasure rewrites files, sums read all records.
LONG_S = 600.0
#: While nothing changes, the server holds a request for changes so long before it answers.
QUIET_S = 15.0
#: Between two looks at a ticket that waits.
TICKET_LOOK_S = 1.0
#: Subjects that are asked for together. So few bytes that they are sent whole before an answer is read.
PIECE_SUBJECTS, PIECE_BYTES = 256, 16_384
#: What has come of a slow source is asked for after this time.
PIECE_WAIT_S = 0.02
#: From here on a float stands for several whole numbers.
EXACT_FLOATS = 2 ** 53
#: Only a float or json field takes a number this large, so it cannot be stored as a rounded integer.
BEYOND_INTEGERS = 2 ** 63
NOT_FINITE = "the number is infinite or NaN: use None to remove the stored value"


@dataclass(frozen=True)
class Found(Release):
    """What a flow gives on the person who has a value.

    subject: only for those who deposit what people are found by.
    """
    subject: Optional[str] = None


@dataclass(frozen=True)
class ConsoleLink:
    """Opens the web console signed in: once, `until` then. Its token stands behind the `#`, which browsers send to nobody."""
    url: str
    until: str


@dataclass(frozen=True)
class BatchLine:
    """One subject's in a batch: a release, or the error because of which nothing is given."""
    subject: str
    data: Any = None
    receipt: Optional[int] = None
    salt: Optional[str] = None
    body: Optional[str] = None
    error: Optional[HoldfastError] = None
    pseudonym: Optional[str] = None
    referenced: List[str] = field(default_factory=list, hash=False)
    links: Dict[str, Link] = field(default_factory=dict, hash=False)


@dataclass(frozen=True)
class Aggregate(Release):
    """Counts and sums over all subjects, with noise; `data` has `groups`, `hidden_below`, `noise` and `privacy`.

    renews_at: when there are other figures. Until then every call answers the same.
    """
    renews_at: Optional[str] = None


@dataclass(frozen=True)
class Changes:
    """changes: one for each, with `subject` and `kind`: changed, restricted, unrestricted, erased, or one of a newer server.

    missed: there may have been others that are told no more; list the subjects anew.
    cursor: to go on from here later.
    """
    missed: bool
    changes: List[Dict[str, str]]
    cursor: str


@dataclass(frozen=True)
class Deposit:
    """outcome: created, replaced, unchanged or removed."""
    outcome: str
    version: Optional[int] = None
    receipt: Optional[int] = None


@dataclass(frozen=True)
class Erasure:
    """asked, done: indices of entries; 0 where a try before had done it and its answer was lost. `kept` is then unknown, and empty."""
    asked: int = 0
    done: int = 0
    kept: List[Kept] = field(default_factory=list, hash=False)
    #: For the person: `GET /v1/erasures/{token}` shows whether the app and each recipient have finished. None if `done` is 0.
    token: Optional[str] = None


@dataclass(frozen=True)
class ImportSummary:
    """errors: the first hundred, with line, field, code and detail; `line` counts rows from 1."""
    rows: int = 0
    accepted: int = 0
    unchanged: int = 0
    rejected: int = 0
    created: int = 0
    changed: int = 0
    replaced: int = 0
    emptied: int = 0
    without_values: int = 0
    first_receipt: Optional[int] = None
    last_receipt: Optional[int] = None
    errors: List[Dict[str, Any]] = field(default_factory=list)


Kind = TypeVar("Kind")


def _made(kind: Type[Kind], answer: Answer) -> Kind:
    return _made_of(kind, answer.said())


def _made_of(kind: Type[Kind], said: Record) -> Kind:
    """Of the members that this version knows: a newer server may send more."""
    known = {one.name for one in fields(cast(Any, kind))}
    return kind(**{name: value for name, value in said.items() if name in known})


def _fields(record: Record) -> Dict[str, Any]:
    """The json module reads a dict's own storage, and a subclass may keep its items elsewhere."""
    if type(record) is dict:
        return record
    found = {name: record[name] for name in record.keys()}
    if not found and isinstance(record, dict) and any(not name.startswith("_") for name in getattr(record, "__dict__", ())):
        raise ValueError("this dict has attributes and no items: pass vars(record)")
    return found


def _plain(value: object) -> Union[str, float, Dict[Any, Any]]:
    """As JSON, what a database's driver answers."""
    if isinstance(value, Mapping):
        return _fields(value)
    if isinstance(value, datetime.datetime):
        if value.tzinfo is None:
            raise TypeError("a time without a time zone is ambiguous: set its tzinfo")
        return value.isoformat()
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, decimal.Decimal) and not value.is_finite():
        raise ValueError(NOT_FINITE)
    if isinstance(value, (decimal.Decimal, uuid.UUID)):
        return format(value, "f") if isinstance(value, decimal.Decimal) else str(value)
    if isinstance(value, (bytes, bytearray, memoryview)):  # Which of the two is meant only the agreement says.
        raise TypeError("JSON cannot represent bytes: pass value.decode() for a field of type text, and "
                        "base64.b64encode(value).decode() for one of type bytes")
    raise TypeError(f"JSON cannot represent a value of type {type(value).__name__}")


def _moment(value: Union[datetime.datetime, str, None]) -> object:
    return value if value is None or isinstance(value, str) else _plain(value)


def _json(record: Record) -> bytes:
    found = _fields(record)
    if any(isinstance(value, float) and EXACT_FLOATS <= abs(value) < BEYOND_INTEGERS for value in found.values()):
        raise ValueError("a float rounds integers this large: pass it as an int, a Decimal or a string of digits")
    return json.dumps(found, default=_plain, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()


def _why_not(error: Exception) -> str:
    if isinstance(error, UnicodeEncodeError):
        return "the string has an unpaired surrogate, which UTF-8 cannot encode"
    if "not JSON compliant" in str(error):
        return NOT_FINITE
    return str(error)


def _record_json(record: object, row: Optional[int] = None) -> bytes:
    """Fields as JSON; says which cannot be written. `row`: of many, counted from 1."""
    if not isinstance(record, Mapping):
        found = "the record is missing" if record is None else f"this is {_kind(record)}"
        raise Invalid(0, "client.value", f"{'' if row is None else f'row {row}: '}{found}: pass a dict with a key for each field")
    try:
        return _json(record)
    except (TypeError, ValueError) as error:
        where = None
        for name, value in record.items():
            try:
                _json({name: value})
            except (TypeError, ValueError):
                where = str(name)
                break
        detail = ("" if row is None else f"row {row}: ") + _why_not(error)
        if isinstance(error, TypeError):  # As Python says it of any value that has the wrong type.
            raise TypeError(f"{where}: {detail}" if where else detail) from error
        raise Invalid(0, "client.value", detail, where) from error


def _require_several(what: str, given: object, one: Tuple[type, ...]) -> None:
    """`one`: what can be iterated over too, a text by its letters and a record by its names."""
    if isinstance(given, one) or not hasattr(given, "__iter__"):
        raise Invalid(0, "client.list", f"expected a list of {what}, or a generator of them")


def _kind(value: object) -> str:
    """What it is, for whoever took it for something else."""
    name = type(value).__name__
    return "None" if value is None else f"{'an' if name[0] in 'aeioAEIO' else 'a'} {name}"


def _why_no_text(name: str, value: object) -> Optional[str]:
    if not isinstance(value, str):
        return f"the {name} is {_kind(value)}, not a string" + ("" if value is None else ": pass str(id)")
    return None if value else f"the {name} is empty"


def _segment(name: str, value: str) -> str:
    why = _why_no_text(name, value)
    if why:
        raise Invalid(0, "client.path", why)
    try:
        return urllib.parse.quote(value, safe="")
    except UnicodeEncodeError as error:
        raise Invalid(0, "client.path", f"{name}: {_why_not(error)}") from error


def _choice_path(subject: str, use: str) -> str:
    return f"/v1/subjects/{_segment('subject', subject)}/choices/{_segment('use', use)}"


def _release(answer: Answer) -> Release:
    body = answer.body.decode()
    data = answer.said()
    if "Holdfast-Receipt" not in answer.headers:
        raise no_answer(answer.status)
    return Release(data, int(answer.headers["Holdfast-Receipt"]), answer.headers["Holdfast-Salt"], body,
                   version_in(answer.headers.get("ETag")), answer.headers.get("Holdfast-Pseudonym"), referenced=referenced_in(answer))


def _record_path(collection: str, subject: str, key: str) -> str:
    return f"{_subject_path(collection, subject)}/records/{_segment('key', key)}"


def _subject_path(collection: str, subject: str) -> str:
    return f"/v1/collections/{_segment('collection', collection)}/subjects/{_segment('subject', subject)}"


def _flow_records_path(flow: str, subject: str, collection: str) -> str:
    return f"/v1/flows/{_segment('flow', flow)}/subjects/{_segment('subject', subject)}/records/{_segment('collection', collection)}"


def _upload_path(collection: str, subject: str, key: Optional[str], field: str) -> str:
    record = _subject_path(collection, subject) if key is None else _record_path(collection, subject, key)
    return f"{record}/files/{_segment('field', field)}"


def _download_path(flow: str, subject: str, collection: str, key: Optional[str], field: str) -> str:
    if key is None:
        files = f"/v1/flows/{_segment('flow', flow)}/subjects/{_segment('subject', subject)}/files/{_segment('collection', collection)}"
    else:
        files = f"{_flow_records_path(flow, subject, collection)}/{_segment('key', key)}/files"
    return f"{files}/{_segment('field', field)}"


def _seconds_query(seconds: Optional[int]) -> str:
    return "" if seconds is None else "?" + urllib.parse.urlencode({"seconds": seconds})


RECREATE = {"Holdfast-Recreate": "true"}


def _condition_headers(if_version: Union[Version, None, Unsaid], if_new: bool, if_exists: bool) -> Dict[str, str]:
    match, none_match = precondition_of(if_version, if_new, if_exists)
    return {name: value for name, value in (("If-Match", match), ("If-None-Match", none_match)) if value}


def _write_headers(idempotency_key: Optional[str], if_version: Union[Version, None, Unsaid], if_new: bool, if_exists: bool) -> Dict[str, str]:
    return {"Idempotency-Key": str(idempotency_key or uuid.uuid4()), **_condition_headers(if_version, if_new, if_exists)}


def _json_of(members: Record, **records: object) -> bytes:
    """An object of the members that are not None, and of records. Each record is written apart, so that an error names its field."""
    given = {name: value for name, value in members.items() if value is not None}
    parts = [_record_json(given)[1:-1]] if given else []
    parts += [b'"%b":%b' % (name.encode(), _record_json(record)) for name, record in records.items()]
    return b"{%b}" % b",".join(parts)


def _write_json(write: object) -> bytes:
    if not isinstance(write, Write):
        raise Invalid(0, "client.value", f'this is {_kind(write)}: pass a list of writes, such as [Write("put", collection, key, fields)]')
    why = _why_no_text("collection", write.collection) or (None if write.key is None else _why_no_text("key", write.key))
    if why:
        raise Invalid(0, "client.path", why)
    match, none_match = precondition_of(write.if_version, write.if_new, write.if_exists)
    members = {"op": write.op, "collection": write.collection, "key": write.key, "if_match": match, "if_none_match": none_match}
    if write.op == "remove" and write.fields is None:
        return _json_of(members)
    return _json_of(members, fields=write.fields)


def _write_line(subject: str, write: Optional[Write]) -> bytes:
    why = _why_no_text("subject", subject)
    if why:
        raise Invalid(0, "client.path", why)
    return b'{"subject":%b,%b' % (json.dumps(subject).encode(), _write_json(write)[1:] if write else b'"op":"erase"}')


def _pieces(subjects: Iterable[str]) -> Iterator[List[bytes]]:
    piece: List[bytes] = []
    size, begun = 0, time.monotonic()
    for subject in subjects:
        # ASCII can write half a character too: what is wrong with an id is told in its line of the answer.
        piece.append(json.dumps(subject, default=_plain).encode() + b"\n")
        size += len(piece[-1])
        if len(piece) == PIECE_SUBJECTS or size >= PIECE_BYTES or time.monotonic() - begun >= PIECE_WAIT_S:
            yield piece
            piece, size, begun = [], 0, time.monotonic()
    if piece:
        yield piece


def _batch_line(subject: bytes, line: bytes) -> BatchLine:
    given, said = json.loads(subject), json.loads(line)
    name = str(given)
    if "error" in said:
        error = said["error"]
        why = _why_no_text("subject", given)
        if why:
            return BatchLine(name, error=Invalid(0, "client.path", why))
        return BatchLine(name, error=error_of(error["status"], error["code"], error["detail"],
                                              retry_after=error.get("retry_after")))
    return BatchLine(name, said["data"], said["receipt"], said["salt"], data_in(line.decode()), pseudonym=said.get("pseudonym"),
                     referenced=said.get("referenced", []), links=links_in(said))


def _wanted_links(links: Links) -> Union[bool, List[str], None]:
    """The option as the server takes it, or None if it asks for no links."""
    if links is None or isinstance(links, bool):
        return links or None
    if isinstance(links, str):
        raise Invalid(0, "client.list", 'expected True, or a list of fields such as ["posts.video"]')
    return list(links) or None


class Holdfast:
    """A client of one Holdfast server. Make one for the whole process: it keeps its connections, and threads share it.

    server: the server's URL. HOLDFAST_SERVER, or the server that `folder` names.
    cert, key, ca: your certificate, its private key, and the authority by which you know the server; each a file's path
        or its PEM text. HOLDFAST_CERT, HOLDFAST_KEY, HOLDFAST_CA.
    folder: instead of the three, a folder that has them, as `holdfast enrol` or `init` made it or the trustee handed it out.
        HOLDFAST_DIR, or the profile in ~/.config/holdfast.
    party: whose certificate in `folder`, where it has several: a file's name without `.crt`. HOLDFAST_PARTY.
    timeout: how many seconds one try may wait for the server.
    retry_for: for how many seconds a call is tried again while the server is not there, or asks to wait; 0: never.
    proxy: the URL of an HTTP proxy, or None for none. Without it HTTPS_PROXY counts.
    """

    def __init__(self, *, server: Optional[str] = None, cert: Optional[Place] = None, key: Optional[Place] = None,
                 ca: Optional[Place] = None, folder: Optional[Place] = None, party: Optional[str] = None, timeout: float = 30,
                 retry_for: float = 30, proxy: Union[str, None, Default] = Default.ENVIRONMENT) -> None:
        self._files = Files(server, cert, key, ca, folder, party)
        self._transport = Transport(self._files, Route(proxy))
        self._timeout: float = timeout
        self._retry_for: float = retry_for
        self._traceparent: Optional[str] = None
        self._ticket: Optional[int] = None

    def log_key(self) -> str:
        """The log's public key that was saved in `folder`, for `check_receipt` and `check_notice`. The server is not asked."""
        return self._files.log_key()

    def with_options(self, *, timeout: Optional[float] = None, retry_for: Optional[float] = None,
                     traceparent: Optional[str] = None, ticket: Optional[int] = None) -> Holdfast:
        """The same client with the same connections, for calls that are to go otherwise: `hf.with_options(timeout=2).get(…)`.

        traceparent: W3C Trace Context of the caller, which the server goes on with.
        ticket: the number of the ticket, for flows that give by request alone.
        """
        other = copy.copy(self)
        other._timeout = self._timeout if timeout is None else timeout
        other._retry_for = self._retry_for if retry_for is None else retry_for
        other._traceparent = traceparent or self._traceparent
        other._ticket = self._ticket if ticket is None else ticket
        return other

    def _send(self, call: Call, at_least: float = 0) -> Answer:
        if self._traceparent:
            call.headers["traceparent"] = self._traceparent
        if self._ticket is not None:
            call.headers["Holdfast-Ticket"] = str(self._ticket)
        return self._transport.send(call, max(self._timeout, at_least), self._retry_for)

    def close(self) -> None:
        """Ends the connections. A process ends without it too."""
        self._transport.close()

    def __enter__(self) -> Holdfast:
        return self

    def __exit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]) -> None:
        self.close()

    def get(self, flow: str, subject: str) -> Release:
        """What a flow gives on one subject."""
        path = f"/v1/flows/{_segment('flow', flow)}/subjects/{_segment('subject', subject)}"
        return _release(self._send(Call("GET", path)))

    def batch(self, flow: str, subjects: Iterable[str], *, links: Links = None) -> Iterator[BatchLine]:
        """What a flow gives on many subjects, in their order.

        They are asked for some hundred at a time while you read, so neither they nor the answers need fit into memory.
        What fails for one subject is in its line.

        links: as for `query`.
        """
        path = f"/v1/flows/{_segment('flow', flow)}/batch"
        wanted = _wanted_links(links)
        if wanted:
            path += "?links=" + (urllib.parse.quote(",".join(wanted), safe=",") if isinstance(wanted, list) else "true")
        _require_several("ids", subjects, (str, bytes))
        for left in _pieces(subjects):
            while left:
                answer = self._send(Call("POST", path, dict(NDJSON_TYPE), b"".join(left), partly=True))
                lines = answer.body.split(b"\n")[:-1]
                if not lines:
                    raise Failed(500, "client.answer", "the server's response to the batch has no lines")
                yield from map(_batch_line, left, lines)
                left = left[len(lines):]  # Of an answer that broke off, the others are asked for again.

    def find(self, flow: str, values: Record) -> Found:
        """What a flow gives on the person who has these values, such as `{"profile.email": "ada@example.org"}`."""
        answer = self._send(Call("POST", f"/v1/flows/{_segment('flow', flow)}/find", dict(JSON_TYPE), _record_json(values)))
        text = answer.body.decode()
        said = answer.said()
        return Found(said["data"], said["receipt"], said["salt"], data_in(text), pseudonym=said.get("pseudonym"), subject=said.get("subject"),
                     referenced=said.get("referenced", []))

    def records(self, flow: str, subject: str, collection: str, *, newest: Optional[int] = None, after: Optional[str] = None,
                before: Optional[str] = None, since: Union[datetime.datetime, str, None] = None,
                until: Union[datetime.datetime, str, None] = None, page_size: int = 100) -> Iterator[Release]:
        """The many records that a flow gives of one collection, page by page, the newest first. Each page is a release of its own.

        `data["records"]` has them, each with `fields`, and for those who deposit them with `key` and `deposited`.

        newest: so many at most, over all pages.
        after, before: only keys above and below these. Keys are ordered by length, then by bytes: 9, 10, 11.
        since, until: only what was deposited from then on, and before that.
        page_size: 1 to 1000.
        """
        path = _flow_records_path(flow, subject, collection)
        if newest == 0:
            return
        asked: Dict[str, object] = {"newest": page_size if newest is None else min(page_size, newest), "after": after, "before": before,
                                    "since": _moment(since), "until": _moment(until)}
        for page in self._pages(path, asked):
            yield page
            if newest is not None:
                newest -= len(page.data["records"])
                if newest == 0:
                    return
                asked["newest"] = min(page_size, newest)

    def get_record(self, flow: str, subject: str, collection: str, key: str) -> Release:
        """One of many records, by its key. NotFound if there is none.

        `data` has `fields`. A depositor also gets `key` and `deposited` there, and the release's `version`.
        """
        return _release(self._send(Call("GET", f"{_flow_records_path(flow, subject, collection)}/{_segment('key', key)}")))

    def query(self, flow: str, index: str, where: Optional[Record] = None, *, order: Optional[str] = None, limit: Optional[int] = None,
              cursor: Optional[str] = None, range: Optional[Record] = None, search: Optional[str] = None, links: Links = None) -> QueryPage:
        """One page of records across subjects, by an index such as "comments.by-video".

        where: a value for each term of the index's `by`. One of them can be a list, which matches any of its values.
        order: "newest" or "oldest". The default is the order that the index declares, and "newest" if it declares both.
        limit: the page size: 1 to 200, and 20 by default.
        cursor: the `next` of the previous page.
        range: for an index with `ranges: true`, bounds on its `sort` field: "gte" or "gt", and "lte" or "lt".
        search: for an index with `words` or `prefixes`, the text as it was typed. All of its words must match.
        links: also return links to the files: True for all of them, or a list of fields such as "posts.video".
        """
        members = {"index": index, "order": order, "limit": limit, "cursor": cursor, "range": range, "search": search, "links": _wanted_links(links)}
        answer = self._ask_index(flow, "query", members, where)
        return query_page_of(answer.said(), answer.body.decode())

    def query_all(self, flow: str, index: str, where: Optional[Record] = None, *, order: Optional[str] = None, limit: Optional[int] = None,
                  page_size: int = 100, cursor: Optional[str] = None, range: Optional[Record] = None, search: Optional[str] = None,
                  links: Links = None) -> Iterator[QueryResult]:
        """The records of all pages of a query. A whole page is released and logged at once, so give a `limit` if you need only some.

        limit: the most records over all pages.
        page_size: 1 to 200.
        """
        while limit != 0:
            page = self.query(flow, index, where, order=order, limit=page_size if limit is None else min(limit, page_size), cursor=cursor,
                              range=range, search=search, links=links)
            yield from page.records
            if page.next is None:
                return
            limit, cursor = None if limit is None else limit - len(page.records), page.next

    def count(self, flow: str, index: str, where: Optional[Record] = None, *, range: Optional[Record] = None,
              search: Optional[str] = None) -> Release:
        """How many records a query would return: `data["count"]`, or `data["counts"]` if a value of `where` is a list.

        `data` also has `capped` if counting stopped at 1,000,000.
        """
        return _release(self._ask_index(flow, "count", {"index": index, "range": range, "search": search}, where))

    def _ask_index(self, flow: str, route: str, members: Record, where: Optional[Record]) -> Answer:
        body = _json_of(members, where={} if where is None else where)
        return self._send(Call("POST", f"/v1/flows/{_segment('flow', flow)}/{route}", dict(JSON_TYPE), body))

    def subjects(self, collection: str) -> Iterator[Release]:
        """On whom a collection holds something, page by page, for those who deposit there.

        `data["subjects"]` has their ids; `data["unnamed"]` counts further ones whose id the server does not know: each has it again
        with its next deposit.
        """
        return self._pages(f"/v1/collections/{_segment('collection', collection)}/subjects", {"limit": 1000})

    def changes(self, collection: str, cursor: Optional[str] = None, *, keep_alives: bool = False) -> Iterator[Changes]:
        """What becomes of the subjects of a collection, as it happens, for those who deposit there: ids and kinds, never values.

        Goes on until you leave it. The first says `missed`, unless you give the `cursor` of one before.

        keep_alives: a quiet time yields its newer `cursor` too, without changes.
        """
        path = f"/v1/collections/{_segment('collection', collection)}/changes"
        while True:
            query = "?cursor=" + urllib.parse.quote(cursor, safe="") if cursor else ""
            said = self._send(Call("GET", path + query, {"Accept": "application/json"}), QUIET_S + self._timeout).said()
            cursor = str(said["next"])
            if said["missed"] or "data" in said or keep_alives:
                yield Changes(said["missed"], said.get("data", []), cursor)

    def _pages(self, path: str, parameters: Mapping[str, object]) -> Iterator[Release]:
        """Whoever reads a page may change what the next one is asked for."""
        cursor: Dict[str, object] = {}
        while True:
            given = {name: value for name, value in {**parameters, **cursor}.items() if value is not None}
            query = "?" + urllib.parse.urlencode(given, quote_via=urllib.parse.quote) if given else ""
            page = _release(self._send(Call("GET", path + query)))
            yield page
            if "next" not in page.data:
                return
            cursor = {"cursor": page.data["next"]}

    def aggregate(self, flow: str) -> Aggregate:
        """What a flow that aggregates tells of all subjects.

        The first call of a period takes as long as all records take to read.
        """
        answer = self._send(Call("GET", f"/v1/flows/{_segment('flow', flow)}/aggregate"), LONG_S)
        one = _release(answer)
        return Aggregate(one.data, one.receipt, one.salt, one.body, one.version, renews_at=answer.headers.get("Holdfast-Renews-At"))

    def ask_ticket(self, flow: str, purpose: str, *, lasts: Optional[str] = None, subjects: int = 1) -> int:
        """Asks for a ticket of a flow that gives by request alone, and answers its number.

        It is not sent again when its answer is lost, since that would ask for a second one: `tickets` tells whether it arrived.

        purpose: on one line. Everybody can read it in the evidence, so name nobody.
        lasts: for how long from its approval on, as "2h" or "90m"; else as long as the agreement lets one last.
        subjects: of how many people at most.
        """
        body = _record_json({"flow": flow, "purpose": purpose, "subjects": subjects, **({} if lasts is None else {"for": lasts})})
        return int(self._send(Call("POST", "/v1/tickets", dict(JSON_TYPE), body, once=True)).said()["ticket"])

    def tickets(self) -> List[Ticket]:
        """The tickets of all parties that wait or are open, and the last that are over; the oldest first."""
        return [_made_of(Ticket, {**each, "lasts": each["for"]}) for each in self._send(Call("GET", "/v1/tickets")).said()["tickets"]]

    def wait_for_ticket(self, ticket: int, *, wait: float = LONG_S) -> Ticket:
        """Answers once a ticket is open. Refused if it never will be, or still waits after `wait` seconds."""
        require_ticket(ticket)
        end = time.monotonic() + wait
        while True:
            found = next((each for each in self.tickets() if each.ticket == ticket), None)
            if found is None or found.state not in ("open", "waiting"):
                raise never_opens(ticket, found)
            if found.state == "open":
                return found
            left = end - time.monotonic()
            if left <= 0:
                raise Refused(0, "ticket.waits", f"ticket {ticket} is waiting for approval by '{found.approver}'")
            time.sleep(min(TICKET_LOOK_S, left))

    def end_ticket(self, ticket: int) -> None:
        """Ends a ticket before its time. One that is over already stays so; NotFound if there is none of this number."""
        require_ticket(ticket)
        try:
            self._send(Call("DELETE", f"/v1/tickets/{ticket}"))
        except NotFound:
            if all(each.ticket != ticket for each in self.tickets()):
                raise

    def put(self, collection: str, subject: str, record: Record, *, if_version: Union[Version, None, Unsaid] = UNSAID,
            if_new: bool = False, if_exists: bool = False, recreate: bool = False, idempotency_key: Optional[str] = None) -> Deposit:
        """Deposits the one record that a collection holds on a subject. It replaces the whole record that was there.

        if_version: only if the record still has this version; if_new: only if there is none yet; if_exists: only if there is one, so that
            nobody comes back who was erased meanwhile. Otherwise Conflict.
        idempotency_key: made anew for each call. Give your own, such as an order's number, to have a call of another
            process count as a retry.
        recreate: for a sign-up that may reuse the id of an erased person. Otherwise that id gets Conflict.
        """
        return self._deposit("PUT", _subject_path(collection, subject), record, idempotency_key, if_version, if_new, if_exists, recreate)

    def patch(self, collection: str, subject: str, changes: Record, *, if_version: Union[Version, None, Unsaid] = UNSAID,
              if_new: bool = False, if_exists: bool = False, idempotency_key: Optional[str] = None) -> Deposit:
        """Changes some fields of that record: those with None go, and those that are left out stay."""
        return self._deposit("PATCH", _subject_path(collection, subject), changes, idempotency_key, if_version, if_new, if_exists)

    def append(self, collection: str, subject: str, key: str, record: Record, *, if_exists: bool = False,
               idempotency_key: Optional[str] = None) -> Deposit:
        """Deposits a record under a key of its own, into a collection that holds many on a subject.

        if_exists: only if something is held on the subject, so that a late event brings nobody back who was erased. Otherwise Conflict.
        """
        return self._deposit("POST", _record_path(collection, subject, key), record, idempotency_key, if_exists=if_exists)

    def upsert(self, collection: str, subject: str, key: str, record: Record, *, if_version: Union[Version, None, Unsaid] = UNSAID,
               if_new: bool = False, if_exists: bool = False, idempotency_key: Optional[str] = None) -> Deposit:
        """Creates the record under this key, or replaces the whole record that has it. The options are those of `put`."""
        return self._deposit("PUT", _record_path(collection, subject, key), record, idempotency_key, if_version, if_new, if_exists)

    def correct(self, collection: str, subject: str, key: str, changes: Record, *, if_version: Union[Version, None, Unsaid] = UNSAID,
                if_exists: bool = False, idempotency_key: Optional[str] = None) -> Deposit:
        """Changes some fields of one of many records, as `patch` does."""
        return self._deposit("PATCH", _record_path(collection, subject, key), changes, idempotency_key, if_version, if_exists=if_exists)

    def remove(self, collection: str, subject: str, key: str, *, if_version: Union[Version, None, Unsaid] = UNSAID, if_exists: bool = False,
               idempotency_key: Optional[str] = None) -> Deposit:
        """Removes one of many records."""
        return self._deposit("DELETE", _record_path(collection, subject, key), UNSAID, idempotency_key, if_version, if_exists=if_exists)

    def increment(self, collection: str, subject: str, key: Optional[str], amounts: Record, *, if_version: Union[Version, None, Unsaid] = UNSAID,
                  if_new: bool = False, if_exists: bool = False, idempotency_key: Optional[str] = None) -> Deposit:
        """Adds to numeric fields atomically. A missing record or field counts as 0. The sum is not returned: read it through a flow.

        key: None for a collection without a key.
        """
        written = self.write(subject, [Write("increment", collection, key, amounts, if_version, if_new, if_exists)], idempotency_key=idempotency_key)
        return Deposit(written.results[0].outcome, cast("Optional[int]", written.results[0].version), written.receipt)

    def write(self, subject: str, writes: Sequence[Write], *, idempotency_key: Optional[str] = None) -> Written:
        """Applies up to 100 writes to one subject, in order. Either all apply or none does."""
        _require_several("writes", writes, (str, bytes, Mapping))
        headers = {**JSON_TYPE, "Idempotency-Key": str(idempotency_key or uuid.uuid4())}
        body = b'{"writes":[%b]}' % b",".join(map(_write_json, writes))
        said = self._send(Call("POST", f"/v1/subjects/{_segment('subject', subject)}/writes", headers, body)).said()
        return Written([WriteResult(each["outcome"], version_in(each.get("etag"))) for each in said["results"]], said["receipt"])

    def writer(self, on_outcome: Optional[Callable[[WriteOutcome], None]] = None) -> Writer:
        """Sends writes for many people in batches. Use it in a `with` statement, or call its `flush`.

        on_outcome: gets every outcome, in the order of the writes, on the writer's thread.
        """
        def send(body: bytes, erases: bool) -> List[Dict[str, Any]]:
            answer = self._send(Call("POST", "/v1/writes", {**NDJSON_TYPE, "Idempotency-Key": str(uuid.uuid4())}, body), LONG_S if erases else 0)
            lines = [Answer(answer.status, answer.headers, line).said() for line in answer.body.splitlines()]
            return [{**line, "kept": [_made_of(Kept, each) for each in line["kept"]]} if "kept" in line else line for line in lines]

        return Writer(_write_line, send, on_outcome)

    def _deposit(self, method: str, path: str, record: Union[Record, Unsaid], idempotency_key: Optional[str],
                 if_version: Union[Version, None, Unsaid] = UNSAID, if_new: bool = False, if_exists: bool = False,
                 recreate: bool = False) -> Deposit:
        headers = {**_write_headers(idempotency_key, if_version, if_new, if_exists), **(RECREATE if recreate else {})}
        body = None if record is UNSAID else _record_json(record)
        if body is not None:
            headers.update(JSON_TYPE)
        return _made(Deposit, self._send(Call(method, path, headers, body)))

    def import_rows(self, collection: str, rows: Rows, *, merge: bool = False, if_exists: bool = False, recreate: bool = False,
                    idempotency_key: Optional[str] = None) -> ImportSummary:
        """Deposits any number of rows, as fast as they can be stored.

        A row has `subject`, the collection's key if it has one, and fields. A bad one is passed over and told in the sum.
        Rows that can be begun anew (a list, a function) are sent again whole when the connection breaks; others once.

        merge: fields that a row does not have stay as they are held, and those with None go. Otherwise a row is the whole
            record.
        if_exists: rows of people on whom nothing is held are passed over and told, so that nobody comes back who was erased.
        recreate: rows may reuse the ids of erased people. Otherwise they are rejected.
        """
        if not callable(rows):
            _require_several("rows", rows, (str, bytes, Mapping))
        replay = Replay()

        def lines() -> Iterator[bytes]:
            source = rows() if callable(rows) else rows
            _require_several("rows", source, (str, bytes, Mapping))
            return replay.checked(source, lambda row, number: _record_json(row, number) + b"\n")

        headers = {**NDJSON_TYPE, "Idempotency-Key": str(idempotency_key or uuid.uuid4()), **({"If-Match": "*"} if if_exists else {}),
                   **(RECREATE if recreate else {})}
        call = Call("PATCH" if merge else "POST", f"/v1/collections/{_segment('collection', collection)}/import", headers,
                    lines, once=isinstance(rows, Iterator))
        summary = _made(ImportSummary, self._send(call))
        for error in summary.errors:
            error["line"] = row_of(error["line"], call.empty)
            # It has the same value.
            error["detail"] = re.sub(r"^line (\d+)", lambda found: f"line {row_of(int(found[1]), call.empty)}", error["detail"])
        return summary

    def upload_file(self, collection: str, subject: str, key: Optional[str], field: str, source: FileSource, *, name: Optional[str] = None,
                    type: Optional[str] = None, size: Optional[int] = None, on_progress: Optional[Progress] = None,
                    if_version: Union[Version, None, Unsaid] = UNSAID, if_new: bool = False, if_exists: bool = False,
                    idempotency_key: Optional[str] = None) -> Uploaded:
        """Streams a file into a field. The record's other fields stay. The conditions are those of `put`.

        key: None for a collection without a key.
        source: bytes, a path or a seekable file, which are sent again after a failure; or another binary stream or an iterable of bytes,
            which is sent once.
        name, type: the file's name and media type. A path supplies both.
        size: the length of a stream, if it is known. The server can then refuse a file that is too large before it is sent.
        on_progress: called with the bytes handed to the connection so far, and the size. A retry counts from 0 again.
        """
        name, media_type = labels_of(source, name, type)
        path = _upload_path(collection, subject, key, field) + (f"?name={_segment('name', name)}" if name else "")
        headers = _write_headers(idempotency_key, if_version, if_new, if_exists)
        with opened(source) as readable:
            body = UploadBody(readable, size, on_progress)
            return _made(Uploaded, self._send(Call("PUT", path, {**headers, **body.headers(media_type)}, body.pieces, once=body.once, raw=True)))

    def create_upload(self, collection: str, subject: str, key: Optional[str], field: str, size: int, *, name: Optional[str] = None,
                      type: Optional[str] = None, seconds: Optional[int] = None, if_version: Union[Version, None, Unsaid] = UNSAID,
                      if_new: bool = False, if_exists: bool = False) -> UploadLink:
        """Creates a resumable upload of `size` bytes. A browser gives its `url` to a tus client as `uploadUrl`, and needs no certificate.

        seconds: how long the upload may go without new bytes. The default is an hour.
        The conditions are those of `put`. They must hold now, and again when the last byte arrives.
        """
        path = _upload_path(collection, subject, key, field) + _seconds_query(seconds)
        headers = {**creation_headers(size, name, type), **_condition_headers(if_version, if_new, if_exists)}
        return _made(UploadLink, self._send(Call("POST", path, headers)))

    def download_file(self, flow: str, subject: str, collection: str, key: Optional[str], field: str, *, range: Optional[Range] = None,
                      if_range: Optional[str] = None) -> Download:
        """Opens a file that a flow gives. Reading fails if it is truncated, or if a whole file has another SHA-256.

        range: (start, end) with both included, (start, None), or the value of a Range header.
        if_range: the `etag` of an earlier download. If the file has been replaced since, all of the new one comes instead of the range.
        """
        path = _download_path(flow, subject, collection, key, field)
        return download_of(self._send(Call("GET", path, range_headers(range, if_range), streamed=True)))

    def file_link(self, flow: str, subject: str, collection: str, key: Optional[str], field: str, *, seconds: Optional[int] = None) -> FileLink:
        """A short-lived URL of a file, for a <video> or <img> element. The flow needs `links`. Whoever holds the URL can read the file.

        seconds: a shorter lifetime than the flow's `links`.
        """
        answer = self._send(Call("POST", f"{_download_path(flow, subject, collection, key, field)}/link{_seconds_query(seconds)}"))
        said = answer.said()
        if "file" not in said:
            raise no_answer(answer.status)
        file = _made_of(FileDescription, said["file"])
        return _made_of(FileLink, {**said, "file": file, "body": file.sha256, "pseudonym": answer.headers.get("Holdfast-Pseudonym"),
                                   "referenced": referenced_in(answer)})

    def export_archive(self, subject: str) -> Archive:
        """A subject's export together with their files, as a ZIP archive. Reading fails if it is truncated."""
        return archive_of(self._send(Call("GET", f"/v1/subjects/{_segment('subject', subject)}/export.zip", streamed=True)))

    def export(self, subject: str) -> Release:
        """Everything that is held on a subject, and who received what and when (GDPR 15 and 20).

        `data` has `collections`, `choices` and `recipients`; `channels`, the standing channels that leave no entry for each person; and
        `entries`, each with the `index` and the `private` part of a log entry about them. `referenced-in` has other subjects' records that name
        them, if there are any. A collection states what is `withheld`, its `legal-hold` and each reference's `on-erasure`.
        """
        return _release(self._send(Call("GET", f"/v1/subjects/{_segment('subject', subject)}/export")))

    def link(self, subject: str) -> ConsoleLink:
        """A link with which a person sees their own data in the web console, for a party that serves them.

        Hand it to whom your app has signed in, and to nobody else.
        """
        return _made(ConsoleLink, self._send(Call("POST", f"/v1/subjects/{_segment('subject', subject)}/links")))

    def restrict(self, subject: str) -> int:
        """Stops all flows, except those to the subject and those with `legal-hold: true` (GDPR 18). Answers the receipt."""
        return self._restriction("PUT", subject)

    def unrestrict(self, subject: str) -> int:
        """Lifts the restriction. Answers the receipt."""
        return self._restriction("DELETE", subject)

    def _restriction(self, method: str, subject: str) -> int:
        answer = self._send(Call(method, f"/v1/subjects/{_segment('subject', subject)}/restriction"))
        return int(answer.said()["receipt"])

    def choose(self, subject: str, use: str, choice: str) -> int:
        """What a subject chose about a use of their data and all beneath it: "objected" or "consented" (GDPR 21 and 7).

        From now on no flow gives anything against it. Answers the receipt.

        use: as the agreement names it, such as "marketing".
        """
        body = json.dumps({"choice": choice}).encode()
        return int(self._send(Call("PUT", _choice_path(subject, use), dict(JSON_TYPE), body)).said()["receipt"])

    def withdraw_choice(self, subject: str, use: str) -> int:
        """Takes back the objection to this use, or else the consents to it and beneath it. Answers the receipt.

        Conflict if a consent to a broader use still covers it.
        """
        return int(self._send(Call("DELETE", _choice_path(subject, use), {"Idempotency-Key": str(uuid.uuid4())})).said()["receipt"])

    def choices(self, subject: str) -> Dict[str, str]:
        """What a subject chose, by use: {"marketing": "objected"}."""
        answer = self._send(Call("GET", f"/v1/subjects/{_segment('subject', subject)}/choices"))
        return cast("Dict[str, str]", answer.said()["choices"])

    def erase(self, subject: str) -> Erasure:
        """Erases a subject (GDPR 17). When it answers, the vault has only what is `kept`. A mirrored app and recipients finish later."""
        lost: List[HoldfastError] = []

        def on_retry(error: HoldfastError) -> None:
            if error.status == 0 and error.code != "client.refused":
                lost.append(error)

        try:
            call = Call("DELETE", f"/v1/subjects/{_segment('subject', subject)}", {"Idempotency-Key": str(uuid.uuid4())}, on_retry=on_retry)
            said = self._send(call, LONG_S).said()
            return _made_of(Erasure, {**said, "kept": [_made_of(Kept, each) for each in said.get("kept", [])]})
        except NotFound as error:
            if lost and error.code == "vault.subject.unknown":
                return Erasure()
            raise

    def notices(self) -> List[Notice]:
        """The oldest 500 erasures that you have not acknowledged, of people whom you received by a flow with `erase-within` (GDPR 19)."""
        return [_made_of(Notice, each) for each in self._send(Call("GET", "/v1/notices")).said()["notices"]]

    def acknowledge(self, notice: int) -> int:
        """Says on record that your copies are erased, for this notice and all before it. Answers how many of them still waited."""
        return int(self._send(Call("POST", f"/v1/notices/{_segment('notice', str(notice))}/acknowledgement")).said()["acknowledged"])

    def receipt(self, of: Union[int, Release, BatchLine, Deposit, Written, Uploaded, Download, FileLink, Archive], *,
                private: bool = False) -> Receipt:
        """Fetches the proof of what was deposited or received, for `check_receipt` and to be kept: it holds without the server.

        of: what another call answered, or the index of an entry.
        private: also fetch the entry's private part, if it has one. Only its party, its subject and the auditors may: others get Refused.
        """
        index = of if isinstance(of, int) else of.receipt
        if index is None:
            raise Invalid(0, "client.receipt", "this result has no receipt, because the call changed nothing")
        salt, body = (of.salt, of.body) if isinstance(of, (Release, BatchLine, Download, FileLink)) else (None, None)
        entry, proof = (self._send(Call("GET", f"/v1/{kind}/{index}")) for kind in ("entries", "receipts"))
        part = None
        if private and "private" in entry.said():
            part = self._send(Call("GET", f"/v1/entries/{index}/private")).body.decode()
            with_private(entry.said(), part)
        return Receipt(index, entry.body.decode(), proof.body.decode(), salt, body, part)
