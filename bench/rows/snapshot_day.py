"""The space that a day of hourly snapshots of PostgreSQL takes. It needs root."""
import importlib
import os
import pathlib
from typing import Any

from machine import scaled

# Of the end-to-end tests and the example, which have no types.
holdfast: Any = importlib.import_module("holdfast")
rig: Any = importlib.import_module("snapshot_rig")
oci_image: Any = importlib.import_module("oci_image")

NEEDS = ()
DATABASE_MB = scaled(500, "DATABASE_MB")
ROWS = DATABASE_MB * 4000
TOOLS = "PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; "
START = TOOLS + "[ -e $PGDATA ] || initdb --no-sync -U shop; exec postgres -k /tmp -c jit=off -c fsync=off"
BODY = "md5(random()::text) || ' ' || repeat(md5(random()::text), 5)"


def stored_mb(trustee: Any) -> float:
    return sum(path.stat().st_size for path in pathlib.Path(trustee.dir / "data/files").glob("*/*")) / 1e6


def measure(bench: Any) -> None:
    def sql(statement: str) -> None:
        holdfast.run("workload", "exec", "site", "db", "--state", machine.state, "--dir", trustee.dir, "--as", "oracle", "--",
                     "sh", "-c", TOOLS + 'psql -h /tmp -U shop postgres -c "$0"', statement, input="", timeout=3600)

    def snapshot() -> float:
        trustee.cli("workload", "snapshot", "site", profile="oracle", timeout=3600)
        return stored_mb(trustee)

    if os.geteuid() != 0:
        bench.say("skipped, because confined workloads need root")
        return
    folder = bench.folder / "snapshot-day"
    folder.mkdir()
    layer = oci_image.package_layer(["postgresql", "dash", "coreutils"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    oci_image.write_layout(folder / "db", [layer], {"User": "app", "StopSignal": "SIGINT", "Env": ["PGDATA=/db/data", "POSTGRES_USER=shop"]})
    with rig.SnapshotTrustee(folder) as trustee:
        trustee.release(containers={"db": {"image": "db", "command": rig.sh(START), "volumes": {"/db": "database"}}},
                        volumes={"database": {"save": "postgresql", "container": "db"}})
        machine = rig.Machine(trustee, "one", ("--image", folder / "db")).says("ready to accept connections")
        image_mb = snapshot()
        sql(f"CREATE TABLE posts AS SELECT n AS id, {BODY} AS body FROM generate_series(1, {ROWS}) n")
        first_mb = day_mb = snapshot() - image_mb
        for hour in range(1, 25):
            bench.say(f"the snapshot of hour {hour}")
            sql(f"UPDATE posts SET body = {BODY} WHERE id > {ROWS - ROWS // 100}")
            day_mb = snapshot() - image_mb
    bench.table.row("snapshot_day", f"a day of hourly snapshots of {DATABASE_MB:,} MB, whose last 1 % changes each hour", "MB", [day_mb],
                    "one snapshot", [first_mb], reach=1.5, less=True)
