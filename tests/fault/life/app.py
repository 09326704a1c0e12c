"""The app that lives the random life: accounts, posts, uploads and scans in PostgreSQL and two volumes. It runs in the container `web`.

POST /ACTION/LOGIN/ITEM acts for the user with that login. With IDS=counter, ids come from a table, so a restore hands them out again.
A scan moves between the volumes, and only its row says whose it is. A second PostgreSQL has the number of each post.
With ENGINE=mariadb, the first database is a MariaDB.
"""
import contextlib
import functools
import os
import pathlib
import signal
import socket
import socketserver
import ssl
import struct
import threading

UPLOADS = pathlib.Path("/uploads")
PLACES = {"inbox": pathlib.Path("/inbox"), "filed": UPLOADS}


class Database:
    """PostgreSQL's simple query protocol, so that the image needs no driver."""
    KEEP_ROW = "FOR KEY SHARE"

    def __init__(self, port):
        self.port, self.stream, self.lock = port, None, threading.Lock()

    @contextlib.contextmanager
    def transaction(self):
        with self.lock:
            try:
                if not self.stream:
                    self.stream = socket.create_connection(("127.0.0.1", self.port)).makefile("rwb")
                    self.log_in()
                self.query("BEGIN")
                yield self.query
                self.query("COMMIT")
            except OSError:
                self.stream = None
                raise

    def log_in(self):
        self.exchange(b"", b"\0\3\0\0user\0postgres\0")

    def query(self, text):
        """Returns the first column."""
        return self.exchange(b"Q", text.encode())

    def exchange(self, kind, body):
        self.stream.write(kind + struct.pack(">I", len(body) + 5) + body + b"\0")
        self.stream.flush()
        rows = []
        while len(head := self.stream.read(5)) == 5:
            kind, body = head[:1], self.stream.read(int.from_bytes(head[1:], "big") - 4)
            if kind == b"E":
                raise OSError(body)
            if kind == b"D":
                rows.append(body[6:].decode())
            if kind == b"Z":
                return rows
        raise OSError("the database has closed the connection")


def mariadb_packet(number, body):
    return len(body).to_bytes(3, "little") + bytes([number]) + body


#: The flags ask for protocol 4.1, a database and several statements in a query. Root has no password.
MARIADB_LOGIN = mariadb_packet(1, struct.pack("<IIB23x", 0x38209, 1 << 24, 45) + b"root\0\0app\0")


class MariaDB(Database):
    """The same for MariaDB's text protocol, with values of under 251 bytes."""
    KEEP_ROW = "LOCK IN SHARE MODE"

    def log_in(self):
        self.receive()
        self.send(MARIADB_LOGIN)
        self.query("SET sql_mode = 'STRICT_ALL_TABLES,PIPES_AS_CONCAT', tx_isolation = 'READ-COMMITTED'")

    def query(self, text):
        if self.send(mariadb_packet(0, b"\3" + text.encode()))[0] == 0:
            return []
        self.receive_list()  # the columns
        return [row[1:1 + row[0]].decode() for row in self.receive_list()]

    def send(self, packet):
        self.stream.write(packet)
        self.stream.flush()
        return self.receive()

    def receive_list(self):
        packets = []
        while (packet := self.receive())[0] != 0xfe:
            packets.append(packet)
        return packets

    def receive(self):
        size = int.from_bytes(self.stream.read(4)[:3], "little")
        body = self.stream.read(size)
        if not body or len(body) < size or body[0] == 0xff:
            raise OSError(body or "the database has closed the connection")
        return body


@functools.cache
def vault_context():
    context = ssl.create_default_context(cafile=os.environ["HOLDFAST_CA"])
    context.load_cert_chain(os.environ["HOLDFAST_CERT"], os.environ["HOLDFAST_KEY"])
    return context


def call_vault(method, path):
    host = os.environ["HOLDFAST_SERVER"].removeprefix("https://")
    with vault_context().wrap_socket(socket.create_connection((host, 443), 10), server_hostname=host) as connection:
        connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: {host}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
        response = connection.makefile("rb").read().decode()
    return int(response[9:12] or 503), response.partition("\r\n\r\n")[2]


def read_file(path):
    with contextlib.suppress(FileNotFoundError):
        return path.read_text()
    return ""


def write_file(path, text):
    path.write_text(text)
    for each in (path, path.parent, UPLOADS) if os.environ["SYNCS"] == "True" else ():
        os.fsync(descriptor := os.open(each, os.O_RDONLY))
        os.close(descriptor)


def read_upload(user, item):
    return read_file(UPLOADS / user / item)


def rows_without_files(query):
    """An erasure deletes rows before their files, so a row counts only if it still exists afterwards."""
    def paths():
        scans = (row.split("/") for row in query("SELECT place || '/' || name FROM scans"))
        return {PLACES[place] / name for place, name in scans} | {UPLOADS / row for row in query("SELECT owner || '/' || name FROM uploads")}

    missing = {path for path in paths() if read_file(path) != path.name}
    return " ".join(map(str, missing & paths()))


def move_scans(query, user):
    """A crash at any step leaves each row with its file. Returns the copies to delete after the commit."""
    old = []
    for place, name in (row.split("/") for row in query(f"SELECT place || '/' || name FROM scans WHERE owner = {user} ORDER BY id DESC LIMIT 3")):
        other = "filed" if place == "inbox" else "inbox"
        write_file(PLACES[other] / name, (PLACES[place] / name).read_text())
        query(f"UPDATE scans SET place = '{other}' WHERE name = '{name}'")
        old.append(PLACES[place] / name)
    return old


def sign_up(query, login, item):
    number = "DEFAULT"
    if os.environ["IDS"] == "counter":
        query("UPDATE counter SET id = id + 1")
        [number] = query("SELECT id FROM counter")
    query(f"INSERT INTO users (id, login, email) VALUES ({number}, '{login}', '{item}@example.org')")


def act(query, action, user, item):
    if action == "write":
        query(f"INSERT INTO posts (author, body) VALUES ({user}, '{item}')")
    elif action == "upload":
        query(f"INSERT INTO uploads (owner, name) VALUES ({user}, '{item}')")
        (UPLOADS / user).mkdir(exist_ok=True)
        write_file(UPLOADS / user / item, item)
    elif action == "scan":
        name = item.replace("item", "scan")
        query(f"INSERT INTO scans (owner, name, place) VALUES ({user}, '{name}', 'inbox')")
        write_file(PLACES["inbox"] / name, name)
    elif action == "rename":
        query(f"UPDATE users SET email = '{item}@example.org' WHERE id = {user}")
    elif action == "promote":
        query(f"UPDATE users SET is_admin = true WHERE id = {user}")
    elif action == "erase":
        query(f"DELETE FROM users WHERE id = {user}")  # The files are left to the mirror.
    elif action == "page":
        return [*query(f"SELECT email FROM users WHERE id = {user} UNION ALL SELECT body FROM posts WHERE author = {user}"),
                *(read_upload(user, name) for name in query(f"SELECT name FROM uploads WHERE owner = {user}"))]
    return []


def respond(action, login="", item=""):
    if action == "files":  # Files are public to those who know their address, with or without a row.
        names = [name for name in item.split(",") if name]
        return 200, " ".join(read_file(folder / name) for name in names for folder in (UPLOADS / login, *PLACES.values()))
    if action == "numbers":
        with SECOND.transaction() as query:
            return 200, " ".join(query("SELECT id FROM counter"))
    with MOVING:
        status, text = respond_from_database(action, login, item)
    if action == "write" and status == 200:
        with SECOND.transaction() as query:
            query(f"INSERT INTO counter VALUES ({item.partition('item')[2]})")
    return (status, text) if status else call_for(action, text)


def respond_from_database(action, login, item):
    """The status is 0 if the vault must answer, and the text is then the user's id."""
    with DATABASE.transaction() as query:
        if action == "version":
            return 200, " ".join([os.environ["CODE"], *query("SELECT code || '@' || run FROM migrations")])
        if action == "administrators":
            return 200, " ".join(query("SELECT login FROM users WHERE is_admin"))
        if action == "unfound":
            return 200, rows_without_files(query)
        if action == "sign-up":
            sign_up(query, login, item)
        user = "".join(query(f"SELECT id FROM users WHERE login = '{login}' {DATABASE.KEEP_ROW}"))
        if not user:
            return 404, ""
        if action in ("export", "restrict"):
            return 0, user
        if action != "move":
            return 200, " ".join([user, *act(query, action, user, item)])
        old = move_scans(query, user)
    for path in old:
        path.unlink(missing_ok=True)
    return 200, user


def call_for(action, user):
    return call_vault("GET", f"/v1/subjects/{user}/export") if action == "export" else call_vault("PUT", f"/v1/subjects/{user}/restriction")


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        words, length = self.rfile.readline().decode().split(), 0
        while line := self.rfile.readline().strip().lower():
            length = int(line[15:]) if line.startswith(b"content-length:") else length
        self.rfile.read(length)
        if not words:
            return
        try:
            status, text = respond(*words[1].split("/")[1:])
        except OSError as error:
            status, text = 503, repr(error)
        self.wfile.write(f"HTTP/1.0 {status} -\r\nContent-Length: {len(text.encode())}\r\n\r\n{text}".encode())


if __name__ == "__main__":
    DATABASE = MariaDB(3306) if os.environ["ENGINE"] == "mariadb" else Database(5432)
    SECOND, MOVING = Database(5433), threading.Lock()
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(("", 8000), Handler).serve_forever()
