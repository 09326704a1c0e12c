"""Calls the installed client as the tests say: a JSON object a line in, what came of it a line out. driver.mjs is its twin."""
import dataclasses
import datetime
import decimal
import itertools
import json
import os
import pathlib
import signal
import socket
import sys
import time
import types
import uuid
from concurrent.futures import ThreadPoolExecutor

import holdfast
import holdfast.proxy

made = 0
# Every name is this machine's, so that a test can name a server that is not exempt from proxies.
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda _, *others: resolve("127.0.0.1", *others)


def numbered(count, row=False, **begin):
    """So many numbered things, one at a time; `made` counts them."""
    global made
    for number in range(begin.get("from", 0), begin.get("from", 0) + count):
        made += 1
        now = datetime.datetime.now(datetime.timezone.utc)
        yield {"subject": f"n-{number}", "event": "e", "video": "v" * 200, "at": now} if row else f"n-{number}"


def slow(first, *others, until):
    """The first row, and when a file is there the others."""
    yield first
    while not os.path.exists(until):
        time.sleep(0.01)
    yield from others


def read_once(once, path):
    """The rows of a file of JSON lines, from sources that can be read only once."""
    file = open(path)
    left = map(json.loads, file)

    class Result:
        def __iter__(self):
            return (row for row in left)

    if once == "constant":
        same = itertools.repeat(next(left), 100_000)
        return lambda: same
    return {"iterator": left, "iterable": Result(), "function": lambda: left, "file": lambda: map(json.loads, file),
            "wrapped": Result, "reopened": lambda: map(json.loads, open(path))}[once]


ADA = {"name": "Ada", "email": "ada@example.org"}


class Lazy(dict):
    keys, __getitem__ = ADA.keys, ADA.__getitem__


class Attributes(dict):
    def __init__(self):
        self.name = "Ada"


#: Values and records that JSON cannot write, or would write as something else.
ODD = {"nan": float("nan"), "infinite": float("-inf"), "digits": 9007199254740993, "uuid": uuid.UUID(int=7), "bytes": b"abc",
       "2^60": 2.0 ** 60, "2^53": float(2 ** 53 + 1), "1e21": 1e21, "decimal nan": decimal.Decimal("NaN"), "set": {"7"}, "function": len,
       "generator": iter("7"), "lazy": Lazy(), "mapping": types.MappingProxyType(ADA), "attributes": Attributes(),
       "instance": types.SimpleNamespace(**ADA), "pairs": list(ADA.items())}


def meant(value):
    if isinstance(value, dict) and "once" in value:
        return read_once(**value)
    if isinstance(value, dict) and isinstance(value.get("file"), str):
        return pathlib.Path(value["file"]).read_bytes() if value["as"] == "bytes" else pathlib.Path(value["file"])
    if isinstance(value, dict) and "numbered" in value:
        return (lambda: numbered(**value["numbered"])) if value.get("again") else numbered(**value["numbered"])
    if isinstance(value, dict) and "slow" in value:
        return slow(*value["slow"], until=value["until"])
    if isinstance(value, dict) and "odd" in value:
        return ODD[value["odd"]]
    if isinstance(value, list):
        return [meant(each) for each in value]
    return {name: meant(each) for name, each in value.items()} if isinstance(value, dict) else value


def problem(error):
    names = ("status", "code", "detail", "where", "traceparent", "retry_after")
    return {"class": type(error).__name__, "detail": str(error), **{name: getattr(error, name) for name in names if hasattr(error, name)}}


def plain(value):
    if isinstance(value, types.GeneratorType):
        return list(value)
    return problem(value) if isinstance(value, holdfast.HoldfastError) else dataclasses.asdict(value)


def source_of(kind, path):
    """The bytes of a file, as each kind of source that an upload takes."""
    def pieces():
        data = path.read_bytes()
        while True:
            yield from (data[:1000], b"", data[1000:])
            if kind == "failing":
                raise ValueError("of the source")
            if kind != "endless":
                return

    kinds = {"bytes": path.read_bytes, "named": lambda: path, "stream": lambda: open(path, "rb"), "text": lambda: open(path, encoding="latin1")}
    return kinds.get(kind, pieces)()


class Calls:
    client = source = opened = None

    def upload(self, place, kind, path, **options):
        progress = []
        if kind != "same":
            self.source = source_of(kind, pathlib.Path(path))
        uploaded = self.client.upload_file(*place, self.source, on_progress=lambda *told: progress.append(told), **options)
        return {**dataclasses.asdict(uploaded), "progress": progress}

    def begin_download(self, call, args, **options):
        """Returns what is known before the stream is read. `save` or `abandon` follows."""
        self.opened = getattr(self.client, call)(*args, **options)
        return {name: value for name, value in vars(self.opened).items() if name != "stream"}

    def save(self, path):
        self.opened.save(path)

    def abandon(self):
        self.opened.stream.close()

    def open(self, **options):
        self.client = holdfast.Holdfast(**options)

    def is_exempt(self, host, no_proxy):
        return holdfast.proxy.is_exempt(host, no_proxy)

    def import_after_refusal(self, collection, rows, nowhere):
        """The caller tries again with the same source, after an import that got no connection."""
        try:
            holdfast.Holdfast(**nowhere).import_rows(collection, rows)
        except holdfast.Unavailable as error:
            assert error.code == "client.refused"
        return self.client.import_rows(collection, rows)

    def import_from_failing_source(self, collection):
        def rows():
            yield {"subject": "u-1"}
            raise holdfast.Unavailable(0, "client.refused", "of the source")

        return self.client.import_rows(collection, rows())

    def get_in_child(self, flow, subject):
        """Forks while the pool's lock is held, as it is when another thread takes a connection. Returns the child's wait status."""
        with self.client._transport._pool().lock:
            child = os.fork()
            if child == 0:
                signal.alarm(60)
                try:
                    self.client.get(flow, subject)
                    os._exit(0)
                finally:
                    os._exit(1)
        return os.waitpid(child, 0)[1]

    def check_receipt(self, receipt, key, witnesses=None):
        return holdfast.check_receipt(holdfast.Receipt(**receipt), key, witnesses)

    def check_notice(self, notice, key, witnesses=None):
        return holdfast.check_notice(holdfast.Notice(**notice), key, witnesses)

    def receipt(self, of, **options):
        kinds = {"key": holdfast.QueryResult, "error": holdfast.BatchLine, "subject": holdfast.Found, "data": holdfast.Release,
                 "outcome": holdfast.Deposit, "results": holdfast.Written}
        if isinstance(of, dict) and ("disposition" in of or "file" in of):
            return self.client.receipt(holdfast.FileLink(**of) if "file" in of else self.opened, **options)
        kind = next((kinds[name] for name in kinds if isinstance(of, dict) and name in of), lambda **_: of)
        return self.client.receipt(kind(**of) if isinstance(of, dict) else of, **options)

    def write(self, subject, writes, **options):
        return self.client.write(subject, [holdfast.Write(**each) for each in writes], **options)

    def write_many(self, lines, listens=True):
        """Returns the outcomes, how far the writes got ahead of them, and what the writer raised."""
        outcomes, ahead, failure = [], 0, None
        try:
            with self.client.writer(outcomes.append if listens else None) as writer:
                for number, (subject, write) in enumerate(lines):
                    writer.write(subject, holdfast.Write(**write)) if write else writer.erase(subject)
                    ahead = max(ahead, number - len(outcomes))
        except holdfast.HoldfastError as error:
            failure = error.code
        return {"outcomes": [[each.subject, each.outcome or each.error.code] for each in outcomes], "ahead": ahead, "failure": failure,
                "unconfirmed": len(writer.unconfirmed)}

    def share_writer(self, lines):
        """Two callers write and then flush, and the first flushes again. Returns what each flush raised."""
        writer = self.client.writer()
        with ThreadPoolExecutor(1) as first, ThreadPoolExecutor(1) as second:
            for thread, (subject, write) in zip((first, second), lines):
                thread.submit(writer.write, subject, holdfast.Write(**write)).result()
            return [getattr(thread.submit(writer.flush).exception(), "code", None) for thread in (first, second, first)]

    def changes(self, collection, take, **options):
        return [dataclasses.asdict(one) for one in itertools.islice(self.client.changes(collection, **options), take)]

    def batch(self, flow, subjects, take=None, links=None, **options):
        global made
        made, lines, ahead = 0, [], 0
        for line in self.client.with_options(**options).batch(flow, subjects, links=links):
            lines.append({field.name: getattr(line, field.name) for field in dataclasses.fields(line)})
            ahead = max(ahead, made - len(lines))
            if len(lines) == take:
                break
        return {"lines": lines, "ahead": ahead, "made": made}


calls = Calls()
for text in sys.stdin:
    said = json.loads(text)
    options = said["options"] or {}
    try:
        if hasattr(Calls, said["call"]):
            call = getattr(calls, said["call"])
        else:
            general = {name: options.pop(name) for name in ("timeout", "retry_for", "traceparent", "ticket") if name in options}
            call = getattr(calls.client.with_options(**general), said["call"])
        answer = {"ok": call(*map(meant, said["args"]), **meant(options))}
    except Exception as error:
        answer = {"error": problem(error)}
    print(json.dumps(answer, default=plain), flush=True)
