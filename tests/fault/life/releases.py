"""The app's images, workload file and mapping.

PostgreSQL and Python have over 100 MB, and hashing them for each release, snapshot and handover would take most of a life's time.
Their containers therefore have an almost empty image, which each machine gets already unpacked, with a shared root that has the programs.
The migration's image is an ordinary one, which gateways import, save and restore.
"""
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import sysconfig

import mariadb_cluster
from app import MARIADB_LOGIN, mariadb_packet
from postgres import INSTALLED
from workload_rig import Image, digest, tar_of

USER = 1000
#: A crash of the machine then drops what was not synced. It needs ext4 and PostgreSQL, and the app's syncs slow a life down.
CUTS_POWER = bool(os.environ.get("HOLDFAST_LIFE_POWER_CUTS"))
SCHEMA = """
CREATE TABLE users (id serial PRIMARY KEY, login text UNIQUE, email text, verified bool DEFAULT true, is_admin bool DEFAULT false)
CREATE TABLE posts (id serial PRIMARY KEY, author int REFERENCES users ON DELETE CASCADE, body text)
CREATE TABLE uploads (id serial PRIMARY KEY, owner int REFERENCES users ON DELETE CASCADE, name text)
CREATE TABLE scans (id serial PRIMARY KEY, owner int REFERENCES users ON DELETE CASCADE, name text, place text)
CREATE TABLE counter AS SELECT 0 AS id
CREATE TABLE migrations (code int, run text)
ALTER DATABASE template1 IS_TEMPLATE false
DROP DATABASE template1
"""
WITHOUT_TEMPLATE = "ALTER DATABASE template0 IS_TEMPLATE false\nDROP DATABASE template0\nCHECKPOINT\n"
SETTINGS = ("unix_socket_directories = ''\njit = off\nautovacuum = off\nshared_buffers = 8MB\nmax_connections = 30\n"
            "min_wal_size = 2MB\nmax_wal_size = 4MB\n" + "fsync = off\n" * (not CUTS_POWER))
HOOKS = {"sql": {"sql": "DELETE FROM users WHERE id = $1"}, "url": {"url": "http://web:8000/erase/{login}"}}
STAFF = {"when": "t.is_admin", "grant": "UPDATE users SET is_admin = true WHERE id = $1", "revoke": "UPDATE users SET is_admin = false WHERE id = $1"}


def stub_image():
    image = Image(Env=["PATH=/usr/bin:/bin:/usr/sbin:" + str(INSTALLED[-1].parent)])
    image.layers = [tar_of({"stub": b""})]
    image.config = json.dumps(json.loads(image.config) | {"rootfs": {"type": "layers", "diff_ids": [digest(image.layers[0])]}}).encode()
    image.id = digest(image.config)
    return image


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def copy_programs(root):
    postgres, python = INSTALLED[-1].parents[1], pathlib.Path(sysconfig.get_path("stdlib"))
    programs = [*(postgres / "bin" / name for name in ("postgres", "initdb", "psql", "pg_dump", "pg_dumpall", "pg_isready")),
                *(postgres / f"lib/{name}.so" for name in ("pgoutput", "plpgsql", "dict_snowball")), *python.glob("lib-dynload/_ssl*"),
                "/bin/sh", "/bin/cat", *mariadb_cluster.PROGRAMS]
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", sys.executable, *programs], capture_output=True, text=True).stdout)
    shutil.copytree(python, f"{root}{python}", symlinks=True, ignore=shutil.ignore_patterns("test", "config-*"))
    data = ["/usr/share/zoneinfo/UTC", f"/usr/share/postgresql/{postgres.name}/timezonesets"]
    subprocess.run(["cp", "-RL", "--parents", *{*programs, *libraries}, *data, root], check=True)
    (root / "usr/bin").mkdir(exist_ok=True)
    # A newer GCC's libraries may lie where only this machine's loader looks.
    outside = [(path, f"usr/lib/{pathlib.Path(path).name}") for path in set(libraries) if not path.startswith(("/lib", "/usr/lib"))]
    for source, name in *outside, (sys.executable, "usr/bin/python3"), (pathlib.Path(__file__).with_name("app.py"), "app.py"):
        shutil.copy(source, root / name)
    write_files(root, {"etc/passwd": f"root:x:0:0::/:/bin/sh\napp:x:{USER}:{USER}::/:/bin/sh\n".encode()})


def create_clusters(root):
    """A new volume starts as /clusters/METHOD. Only the restore of a dump needs template0.

    The second server is a copy of the first, so the two have the same system identifier and tables.
    """
    def as_postgres(program, *words, **options):
        subprocess.run([INSTALLED[-1].with_name(program), *words], user="postgres", cwd="/", check=True, stdout=subprocess.DEVNULL, text=True,
                       **options)

    dumped, copied = root / "clusters/postgresql", root / "clusters/files"
    dumped.mkdir(parents=True)
    shutil.chown(dumped, "postgres")
    as_postgres("initdb", "-D", dumped, "--auth=trust", "--no-sync", "--wal-segsize=1", "--locale=C", "--encoding=UTF8")
    (dumped / "postgresql.conf").write_text(SETTINGS)
    as_postgres("pg_resetwal", "--next-oid=16384", dumped)  # PostgreSQL publishes no table with a lower one.
    single = ("postgres", "--single", "-c", "exit_on_error=on", "-c", "log_checkpoints=off", "-D")
    as_postgres(*single, dumped, "postgres", input=SCHEMA)
    subprocess.run(["cp", "-a", dumped, copied], check=True)
    as_postgres(*single, copied, "postgres", input=WITHOUT_TEMPLATE)
    for cluster in dumped, copied:
        as_postgres("pg_resetwal", cluster)
    subprocess.run(["cp", "-a", dumped, root / "clusters/second"], check=True)
    if mariadb_cluster.IS_CHOSEN:
        shutil.rmtree(copied)
        mariadb_cluster.create(copied)
        subprocess.run(["cp", "-a", copied, root / "clusters/mysql"], check=True)
    subprocess.run(["chown", "-R", f"{USER}:{USER}", *root.glob("clusters/*")], check=True)


def build_images(folder):
    """All lives of a campaign share this folder."""
    stub = stub_image()
    unpacked = folder / "unpacked" / stub.id.removeprefix("sha256:")
    copy_programs(folder / "root")
    create_clusters(folder / "root")
    for layout in unpacked / "layout", folder / "holdfast-images/stub":
        write_files(layout, stub.oci_files())
    (unpacked / "config.json").write_bytes(stub.config)
    (unpacked / "rootfs").symlink_to(folder / "root")
    Image().save(folder / "migrate.tar")


def migration(code):
    """Each run adds rows with a name of its own. The text is the database's protocol: a start, a query and the end.

    It ignores a stop, so that it never reports a failure after its commit.
    """
    sql = f"ALTER TABLE posts ADD IF NOT EXISTS extra_{code} int; INSERT INTO migrations VALUES ({code}, '{'#' * 36}')"
    messages = (b"", b"\0\3\0\0user\0postgres\0\0"), (b"Q", sql.encode() + b"\0"), (b"X", b"")
    packets, port = b"".join(kind + struct.pack(">I", len(body) + 4) + body for kind, body in messages), 5432
    if mariadb_cluster.IS_CHOSEN:
        query = f"\3{sql}; SELECT concat('INSERT 0 ', row_count())".encode()
        packets, port = MARIADB_LOGIN + mariadb_packet(0, query) + mariadb_packet(0, b"\1"), 3306
    sent = "".join(f"\\{byte:03o}" for byte in packets)
    sent = sent.replace("\\043" * 36, "%s")
    return (f"read run </proc/sys/kernel/random/uuid; "
            f"until printf '{sent}' $run | nc 127.0.0.1 {port} 2>&1 | grep -q 'INSERT 0 1'; do sleep 0.5; done")


def mapping(setup):
    stores = {"disk": {"folder": "/uploads"}, "inbox": {"folder": "/inbox"}}
    source, as_text = ("mysql://db/app", "CAST(t.id AS CHAR)") if mariadb_cluster.IS_CHOSEN else ("postgres://db/postgres", "t.id::text")
    unrelated = {"ignore-tables": ["counter", "migrations"], "ignore-volumes": ["database", "numbers"]}
    return {"mirror": 1, "source": source, "stores": stores, **unrelated, "collections": {
        "users": {"table": "users", "subject": "t.id", "people": {"erase": HOOKS[setup.hook], "staff": STAFF},
                  "files": {"folder": {"store": "disk", "prefix": as_text}}},
        "posts": {"table": "posts", "subject": "t.author", "key": "t.id"},
        "scans": {"table": "scans", "subject": "t.owner", "key": "t.id", "files": {name: {"store": name, "path": "t.name"} for name in stores}},
        "uploads": {"table": "uploads", "subject": "t.owner", "key": "t.id",
                    "files": {"file": {"store": "disk", "path": "t.owner || '/' || t.name", "copy-to": "content"}}}}}


def write_workload(folder, images, setup, version, code, flaw=None):
    """`code` numbers the app's files, which a later version can release again. `flaw` is "migration" or "command"."""
    stub, data = {"image": "holdfast-images/stub", "user": "app"}, f"/clusters/{setup.database}"
    containers = {
        "db": {**stub, "command": ["postgres", "-D", data], "volumes": {data: "database"}, "stop-signal": "SIGINT",
               "environment": {"POSTGRES_PASSWORD": {"secret": "database"}}},
        "second": {**stub, "command": ["postgres", "-D", "/clusters/second", "-p", "5433"], "volumes": {"/clusters/second": "numbers"},
                   "stop-signal": "SIGINT"},
        "migrate": {"image": str(images / "migrate.tar"), "once": True,
                    "command": ["sh", "-c", "exit 1" if flaw == "migration" else migration(code)]},
        "web": {**stub, "command": ["absent" if flaw == "command" else "python3", "-S", "/app.py"],
                "volumes": {"/uploads": "uploads", "/inbox": "inbox"}, "depends-on": {"migrate": "completed"},
                "environment": {"CODE": str(code), "IDS": setup.ids, "ENGINE": mariadb_cluster.ENGINE, "SYNCS": str(CUTS_POWER)}}}
    if mariadb_cluster.IS_CHOSEN:
        containers["db"] = {**stub, "command": mariadb_cluster.command(data), "volumes": {data: "database"},
                            "environment": {**mariadb_cluster.ENVIRONMENT, "UNUSED": {"secret": "database"}}}
    shutil.copytree(images / "holdfast-images", folder / "holdfast-images", dirs_exist_ok=True)
    (folder / "mirror.yaml").write_text(json.dumps(mapping(setup)) + "\n")
    volumes = {"database": setup.database, "numbers": "postgresql", "uploads": "files", "inbox": "files"}
    (folder / "workload.yaml").write_text(json.dumps({"workload": "site", "version": version, "mirror": "mirror.yaml", "containers": containers,
                                                      "volumes": volumes}) + "\n")
    return folder / "workload.yaml"
