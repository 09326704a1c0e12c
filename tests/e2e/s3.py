"""A mock S3 bucket on loopback. It checks Signature Version 4, keeps versions, and paginates from a sorted index."""
import base64
import bisect
import hashlib
import hmac
import http.server
import itertools
import re
import threading
from urllib.parse import parse_qsl, quote, quote_plus, unquote
from xml.etree import ElementTree

ACCESS_KEY, SECRET_KEY, BUCKET = "MOCKACCESSKEY", "mock/secret+key", "uploads"


def error(status, code):
    return status, {}, f"<Error><Code>{code}</Code></Error>".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        try:
            super().handle()
        except ConnectionError:
            pass  # Tests kill the client.

    def log_message(self, *_):
        pass

    def is_signed(self, path, query, body):
        given = re.fullmatch(rf"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/(\d{{8}}/us-east-1/s3/aws4_request), ?"
                             r"SignedHeaders=([^,]+), ?Signature=(\w+)", self.headers.get("Authorization", ""))
        digest = hashlib.sha256(body).hexdigest()
        if not given or self.headers["x-amz-content-sha256"] != digest:
            return False
        scope, names, signature = given.groups()
        if not {"host", *(name.lower() for name in self.headers if name.lower().startswith("x-amz-"))} <= set(names.split(";")):
            return False
        canonical = "\n".join([
            self.command, quote(path), "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted(query.items())),
            "".join(f"{name}:{self.headers[name]}\n" for name in sorted(names.split(";"))), names, digest])
        text = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        key = f"AWS4{SECRET_KEY}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == signature

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, query = self.path.partition("?")
        path, query = unquote(path), dict(parse_qsl(query, keep_blank_values=True))
        if self.is_signed(path, query, body):
            status, headers, content = self.server.bucket.answer(self.command, path, query, self.headers, body)
        else:
            status, headers, content = error(403, "SignatureDoesNotMatch")
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(content)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    do_GET = do_HEAD = do_POST = do_DELETE = respond


class S3:
    """Use it in a `with` statement. While `denied` is true, every request gets a 403. `on_request(method)` runs before each."""

    credentials = f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n"

    def __init__(self, versioned=True, page_size=1000):
        self.versioned, self.page_size, self.denied = versioned, page_size, False
        self.on_request = lambda method: None
        self._lock = threading.RLock()  # guards the next three
        self._versions = {}  # key -> version -> (content, headers), oldest first. A delete marker's content is None.
        self._index = []  # sorted keys
        self._numbers = itertools.count(1)

    def __enter__(self):
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.bucket = self
        self.url = f"http://127.0.0.1:{self._server.server_port}/{BUCKET}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def put(self, key, content, content_type="binary/octet-stream"):
        with self._lock:
            if key not in self._versions:
                bisect.insort(self._index, key)
            number = f"{next(self._numbers):012}"
            headers = {"ETag": f'"{number}"', "Content-Type": content_type}
            self._versions.setdefault(key, {})[f"v+{number}" if self.versioned else "null"] = content, headers

    def delete(self, key, version=None):
        """Without a version, a versioned bucket only adds a delete marker."""
        with self._lock:
            if self.versioned and not version:
                self.put(key, None)
            elif self._versions.get(key, {}).pop(version or "null", None) and not self._versions[key]:
                del self._versions[key], self._index[bisect.bisect_left(self._index, key)]

    def keys(self):
        """The sorted keys that have any version or marker."""
        with self._lock:
            return list(self._index)

    def versions(self, key):
        """The contents, oldest first, with None for a marker."""
        with self._lock:
            return [content for content, _ in self._versions.get(key, {}).values()]

    def answer(self, method, path, query, headers, body):
        self.on_request(method)
        bucket, _, key = path[1:].partition("/")
        if self.denied:
            return error(403, "AccessDenied")
        if bucket != BUCKET:
            return error(404, "NoSuchBucket")
        with self._lock:
            if key and method in ("GET", "HEAD"):
                return self._read(key, headers)
            if key and method == "DELETE":
                self.delete(key, query.get("versionId"))
                return 204, {}, b""
            if method == "GET" and "versions" in query:
                return self._list(query)
            if method == "POST" and "delete" in query:
                return self._delete_batch(headers, body)
        return error(501, "NotImplemented")

    def _read(self, key, asked):
        content, headers = next(reversed(self._versions.get(key, {}).values()), (None, {}))
        if content is None:
            return error(404, "NoSuchKey")
        if asked["If-Match"] not in (None, headers["ETag"]):
            return error(412, "PreconditionFailed")
        if not asked["Range"]:
            return 200, headers, content
        first, last = map(int, asked["Range"].removeprefix("bytes=").split("-"))
        last = min(last, len(content) - 1)
        return 206, {**headers, "Content-Range": f"bytes {first}-{last}/{len(content)}"}, content[first:last + 1]

    def _entries(self, prefix, after_key, after_version):
        for position in range(bisect.bisect_left(self._index, max(prefix, after_key)), len(self._index)):
            key = self._index[position]
            if not key.startswith(prefix):
                return
            for version, (content, _) in reversed(self._versions[key].items()):
                if key != after_key or version < after_version:
                    yield "DeleteMarker" if content is None else "Version", quote_plus(key, safe="/"), version

    def _list(self, query):
        size = min(int(query.get("max-keys", 1000)), self.page_size)
        entries = self._entries(*(query.get(name, "") for name in ("prefix", "key-marker", "version-id-marker")))
        page = list(itertools.islice(entries, size))
        text = "".join(f"<{kind}><Key>{key}</Key><VersionId>{version}</VersionId></{kind}>" for kind, key, version in page)
        is_truncated = next(entries, None) is not None
        if is_truncated:
            text += f"<NextKeyMarker>{page[-1][1]}</NextKeyMarker><NextVersionIdMarker>{page[-1][2]}</NextVersionIdMarker>"
        return 200, {}, (f"<ListVersionsResult><Name>{BUCKET}</Name><EncodingType>url</EncodingType>"
                         f"<IsTruncated>{str(is_truncated).lower()}</IsTruncated>{text}</ListVersionsResult>").encode()

    def _delete_batch(self, headers, body):
        objects = ElementTree.fromstring(body).findall("{*}Object")
        if headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode() or len(objects) > 1000:
            return error(400, "InvalidRequest")
        for one in objects:
            self.delete(one.findtext("{*}Key"), one.findtext("{*}VersionId"))
        return 200, {}, b"<DeleteResult/>"
