"""Debian's PostgreSQL, nginx, Redis and cron, under entry points that take the same steps as those of the stock images."""
import contextlib
import io
import json
import re
import socket
import struct
import sys
import tarfile
import time
import urllib.request

import pytest

from holdfast import HANG_SECONDS, ROOT
from workload_rig import Site, needs_root, wait_until

sys.path.append(str(ROOT / "examples/workload"))
import oci_image  # noqa: E402

pytestmark = [needs_root, pytest.mark.full]
PACKAGES = ["postgresql", "nginx", "redis-server", "cron", "gosu", "util-linux", "libpam-modules", "libpam-runtime", "bash", "dash", "coreutils",
            "findutils", "libc-bin"]
USERS = {"root": 0, "postgres": 999, "redis": 998, "nginx": 101}
POSTGRES = """
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA" /var/run/postgresql
  chmod 00700 "$PGDATA"
  chmod 03775 /var/run/postgresql
  find "$PGDATA" /var/run/postgresql ! -user postgres -exec chown postgres {} +
  exec gosu postgres bash -e "$0"
fi
[ -s "$PGDATA/PG_VERSION" ] || {
  initdb --no-sync --pwfile <(cat /run/secrets/*)
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
}
exec postgres -c jit=off -c listen_addresses='*'
"""
REDIS = """
if [ "$(id -u)" = 0 ]; then
  find . ! -user redis -exec chown redis {} +
  exec setpriv --reuid redis --regid redis --clear-groups --nnp --inh-caps=-all --ambient-caps=-all --bounding-set=-all bash -e "$0"
fi
exec redis-server --save 3600 1
"""
CLIENT = """
export PGPASSWORD=$(cat /run/secrets/password)
psql=$(echo /usr/lib/postgresql/*/bin/psql)
redis-cli -e -h redis ping
rows=$($psql -qtA -h db -U postgres -c 'create table if not exists starts (); insert into starts default values; select count(*) from starts')
echo "rows $rows, counter $(redis-cli -h redis incr starts)"
"""
NGINX = """user nginx; pid /run/nginx.pid; error_log /var/log/nginx/error.log notice; events {}
http { access_log /var/log/nginx/access.log; server { listen 80; return 200 "from nginx"; }
""" + "".join(f"{kind}_temp_path /var/cache/nginx/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")) + "}"
FILES = {
    "etc/passwd": "".join(f"{name}:x:{number}:{number}::/tmp:/bin/sh\n" for name, number in USERS.items()),
    "etc/shadow": "".join(f"{name}:*:19000:0:99999:7:::\n" for name in USERS),
    "etc/group": "".join(f"{name}:x:{number}:\n" for name, number in USERS.items()),
    # Debian's installation writes these.
    **{f"etc/pam.d/common-{name}": f"{name.split('-')[0]} required pam_unix.so\n"
       for name in ("auth", "account", "password", "session", "session-noninteractive")},
    "etc/cron.d/job": "* * * * * nginx id -un >/tmp/job\n",
    "etc/nginx/nginx.conf": NGINX, "postgres.sh": POSTGRES, "redis.sh": REDIS, "client.sh": CLIENT}


def add_configuration(layer):
    for name, text in FILES.items():
        oci_image.add_member(layer, name, tarfile.REGTYPE, text.encode(), 0o644)
    for name, target in {"var/run": "/run", "var/log/nginx/error.log": "/dev/stderr", "var/log/nginx/access.log": "/dev/stdout"}.items():
        oci_image.add_member(layer, name, tarfile.SYMTYPE, target=target)
    for name, owner in {"var/cache/nginx": "root", "data": "redis", "var/lib/postgresql/data": "postgres", "run/postgresql": "postgres",
                        "var/spool/cron/crontabs": "root"}.items():
        folder = tarfile.TarInfo(name)
        folder.type, folder.mode, folder.uid, folder.gid = tarfile.DIRTYPE, 0o755, USERS[owner], USERS[owner]
        layer.addfile(folder, io.BytesIO())


@pytest.fixture(autouse=True)
def image(tmp_path):
    layers = [oci_image.package_layer(PACKAGES, without=["libllvm*", "libz3*", "locales", "libc-l10n"]), oci_image.store_layer(add_configuration)]
    # SIGINT stops all of these programs at once, so one image serves for all.
    oci_image.write_layout(tmp_path / "web.tar", layers, {"User": "", "Cmd": ["nginx", "-g", "daemon off;"], "StopSignal": "SIGINT"})


def test_two_postgresqls_on_one_port_enforce_their_passwords(tmp_path):
    script = """PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
        for host in one two; do
          until pg_isready -qh $host; do sleep 0.1; done
          for password in one two ''; do PGPASSWORD=$password psql -wtA -h $host -U postgres -c "select '$host admits [$password]'"; done
        done; echo tried all; trap exit INT; sleep 3600 & wait"""
    settings = f"    command: {json.dumps(['bash', '-c', script])}\n"
    for name in ("one", "two"):
        (tmp_path / name).write_text(name)
        database = {"image": "web.tar", "command": ["bash", "-e", "/postgres.sh"], "environment": {"PGDATA": "/var/lib/postgresql/data"},
                    "volumes": {"/var/lib/postgresql/data": name}, "secrets": [name]}
        settings += f"  {name}: {json.dumps(database)}\n"
    with contextlib.closing(Site(tmp_path, {}, port="{port: 5432, to: subjects, limit: 1MiB per address and hour}")) as site:
        site.preamble = "network: bridge\nports: {web: two}\n"
        site.submit("web.tar", 1, settings)
        site.approve()
        instance = site.launch(options=("--secrets", tmp_path))
        wait_until(lambda: "web: tried all" in instance.logged(), instance.logged)
        assert re.findall(r"web: (\w+) admits \[(\w*)\]", instance.logged()) == [("one", "one"), ("two", "two")], instance.logged()
        with socket.create_connection(instance.published(), HANG_SECONDS) as client:
            client.sendall(struct.pack(">IHH", 23, 3, 0) + b"user\0postgres\0\0")
            assert b"SCRAM-SHA-256" in client.recv(100), "an outside client is asked for the password"


def test_stock_programs_start_as_root_keep_their_data_and_stop_cleanly(tmp_path):
    containers = {
        "db": {"command": ["bash", "-e", "/postgres.sh"], "environment": {"PGDATA": "/var/lib/postgresql/data"},
               "volumes": {"/var/lib/postgresql/data": "database"}, "secrets": ["password"]},
        "redis": {"command": ["bash", "-e", "/redis.sh"], "workdir": "/data", "volumes": {"/data": "cache"}},
        "cron": {"command": ["sh", "-c", "trap exit INT; cron -f & until [ -s /tmp/job ]; do sleep 1; done; echo ran as $(cat /tmp/job); wait"]},
        "client": {"command": ["bash", "-e", "/client.sh"], "user": "nginx", "secrets": ["password"], "restart": "on-failure"}}
    (tmp_path / "password").write_text("s3cret")
    site = Site(tmp_path, {}, port="{port: 80, to: subjects, limit: 10MiB per address and hour}")
    try:
        site.submit("web.tar", 1, "".join(f"  {name}: {json.dumps({'image': 'web.tar', **each})}\n" for name, each in containers.items()))
        site.approve()
        for start in (1, 2):
            instance = site.launch(options=("--secrets", tmp_path))
            wait_until(lambda: f"client: rows {start}, counter {start}\n" in instance.logged(), instance.logged)
            with urllib.request.urlopen("http://%s:%d/" % instance.published(), timeout=HANG_SECONDS) as page:
                assert page.read() == b"from nginx"
            next_minute = time.monotonic() + 60
            wait_until(lambda: "cron: ran as nginx" in instance.logged() or time.monotonic() > next_minute)
            wait_until(lambda: "cron: ran as nginx" in instance.logged(), instance.logged)
            assert instance.stop() == 0
            for ending in ("database system is shut down", "ready to exit, bye bye", "exited with code 0\n"):
                assert instance.logged().count(ending) >= start, instance.logged()
        assert not any(f"{name}: [exited" in instance.logged() for name in ("web", "db", "redis", "cron")), instance.logged()
    finally:
        site.close()
