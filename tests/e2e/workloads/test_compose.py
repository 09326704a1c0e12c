"""A Compose project as a release, with the real Compose and a registry on loopback."""
import itertools
import json
import os
import pty
import shlex
import subprocess
import sys
import textwrap

import pytest

from holdfast import BINARY, ROOT, run
from snapshot_rig import put
from workload_rig import Image, Site, needs_root, wait_until

sys.path.append(str(ROOT / "examples/workload"))
from compose_tools import Registry, compose_environment  # noqa: E402

pytestmark = [needs_root, pytest.mark.full]
PASSWORD = "made-up-7kq"
HEAD = "workload: site\nversion: 1\ncompose: compose.yaml\n"


@pytest.fixture(autouse=True)
def compose(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", compose_environment()["PATH"])
    monkeypatch.setenv("REGISTRY_AUTH_FILE", str(tmp_path / "auth.json"))


@pytest.fixture
def site(tmp_path):
    one = Site(tmp_path, {})
    yield one
    one.close()


def submit(site, *words, **options):
    return site.cli("workload", "submit", site.folder / "app/workload.yaml", "--sign-with", site.folder / "bytedance.key",
                    "-o", site.folder / "site.statement", *words, profile="bytedance", **options)


def trial(folder, **options):
    return run("workload", "try", "workload.yaml", "--seconds", 30, cwd=folder, check=False, **options)


def save_image(folder, service, **config):
    (folder / "holdfast-images").mkdir(exist_ok=True)
    Image(**config).save(folder / f"holdfast-images/{service}.tar")


def draft(folder, *words):
    """What `dev` has printed, and the workload file in one line; None if it has drafted none."""
    with subprocess.Popen([BINARY, "dev", *words], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as dev:
        printed = "".join(itertools.takewhile(lambda line: "reading workload.yaml" not in line, dev.stdout))
        dev.terminate()
        dev.communicate()
    if not (folder / "workload.yaml").exists():
        return printed, None
    return printed, " ".join(line.strip() for line in (folder / "workload.yaml").read_text().splitlines() if "#" not in line)


def test_a_project_runs_as_under_docker(tmp_path, monkeypatch):
    monkeypatch.setenv("FROM_SHELL", "leaked")
    image = Image(Entrypoint=["env", "ENTERED=yes"], Healthcheck={"Test": ["CMD", "true"], "Interval": 10**9})
    with Registry(tmp_path) as registry:
        name = registry.push(image.save(tmp_path / "a.tar"), "app:1")
        digest = json.loads(subprocess.check_output(["skopeo", "inspect", "--tls-verify=false", f"docker://{name}"]))["Digest"]
        files = {"compose.yaml": f"""
services:
  my_db:
    image: {name}@{digest}
    container_name: store
    profiles: [full]
    command: sh -c 'httpd -h /www; until [ -e /data/done ]; do sleep 0.1; done'
    volumes: [./data:/data]
  app:
    image: {name}
    command: sh /conf/run.sh
    env_file: .env
    environment: ["URL=db://a:${{PW}}@b/$$x", "OTHER=${{FALLBACK:-${{NONE:-nested-9}}}}", FROM_SHELL]
    depends_on: {{my_db: {{condition: service_healthy}}}}
    volumes: [./conf:/conf:ro]
    volumes_from: [my_db]
    secrets: [token]
    configs: [inline]
  updater: {{image: {name}, privileged: true}}
secrets: {{token: {{file: token.txt}}}}
configs: {{inline: {{content: "is ${{PW}}"}}}}
""", "compose.override.yaml": "services: {updater: {scale: 0}}", ".env": f"PW={PASSWORD}\r\nCOMPOSE_PROFILES=full\r\n", "token.txt": "t0ken-1 ",
                 "conf/key": "k3y-222 ", "data/old": "kept", "workload.yaml": HEAD + "secrets: [PW, FALLBACK, ./conf/key]\nfiles: [./conf]\n",
                 "conf/run.sh": "echo $ENTERED $PW $URL $OTHER $FROM_SHELL $(cat /run/secrets/token /conf/key /inline) $(wget -qO- store) |"
                                "tr a-z A-Z; touch /new /data/done"}
        app = tmp_path / "my app"
        put(app, files)
        done = trial(app)
    assert "app: YES MADE-UP-7KQ DB://A:MADE-UP-7KQ@B/$X NESTED-9 T0KEN-1 K3Y-222 IS MADE-UP-7KQ HELLO" in done.stderr, done.stderr
    assert done.returncode == 0 and "--load data=" in done.stderr and "the shell: FROM_SHELL" in done.stderr, done.stderr
    assert files == {str(each.relative_to(app)): each.read_bytes().decode() for each in app.rglob("*")
                     if each.is_file() and "holdfast-images" not in each.parts}


def test_submit_pins_shows_and_exports(site, tmp_path):
    first, second = Image(), Image({"new": b""})
    with Registry(tmp_path, login=True) as registry:
        name = registry.push(first.save(tmp_path / "web.tar"), "app:1")
        web = {"image": name, "env_file": ".env", "stop_signal": "SIGKILL", "command": "sh -c 'echo $$PW | tr a-z A-Z; exec sleep 999'"}
        put(tmp_path / "app", {"compose.yaml": json.dumps({"services": {"web": web}}), ".env": f"PW={PASSWORD}\nSHOWN=openly\n",
                               "workload.yaml": HEAD + "secrets: [PW]\n"})
        assert "skopeo login" in submit(site, check=False).stderr
        registry.log_in(tmp_path / "auth.json")
        shown = submit(site, "--dry-run").stdout
        assert first.id in shown and "SHOWN=openly" in shown and PASSWORD not in shown
        registry.push(second.save(tmp_path / "next.tar"), "app:1")
        assert first.id in submit(site, "--dry-run").stdout
        assert second.id in submit(site, "--dry-run", "--pull").stdout
    failed = submit(site, "--pull", check=False)
    assert "workload.image.pull" in failed.stderr
    keyboard, terminal = pty.openpty()
    with open(keyboard, "wb", buffering=0) as typed, open(terminal) as tty:
        typed.write(b"n\n")
        declined = subprocess.run([each for each in failed.args if each != "--pull"], stdin=tty, stderr=tty, stdout=subprocess.PIPE, timeout=60)
    assert declined.returncode == 2 and b"SHOWN=openly" in declined.stdout
    assert "module.submitted" not in [entry["kind"] for entry in site.entries()]

    submit(site, "--export-secrets", tmp_path / "exported")
    assert (tmp_path / "exported/PW").stat().st_mode & 0o077 == 0
    site.approve()
    assert PASSWORD not in site.cli("workload", "show", "site", profile="treasury").stdout
    instance = site.launch(options=("--image", tmp_path / "app/holdfast-images", "--secrets", tmp_path / "exported"))
    wait_until(lambda: PASSWORD.upper() in instance.logged(), instance.printed)
    site.assert_good()


def test_all_problems_come_at_once_and_their_remedies_work(tmp_path):
    put(tmp_path, {"workload.yaml": HEAD + "secrets: [PW, TYPO]\n", ".env": f"PW={PASSWORD}\nCOPY=a{PASSWORD}\n", "a.conf": "", "compose.yaml": """
services:
  a: {build: ., command: "true", env_file: .env, privileged: true, ports: [53/udp], volumes: [./docker.sock:/docker.sock, ./a.conf:/a.conf]}
  b: {build: ., command: "true", network_mode: host, deploy: {replicas: 2}, cap_add: [NET_ADMIN]}
"""})
    refused = trial(tmp_path)
    assert refused.returncode == 2 and PASSWORD not in refused.stderr
    for word in ("'build'", "privileged", "UDP", "docker.sock", "./a.conf", "network_mode", "replicas", "NET_ADMIN", "COPY", "TYPO"):
        assert word in refused.stderr, refused.stderr
    put(tmp_path, {"workload.yaml": HEAD + "secrets: [PW, COPY]\nfiles: [a.conf]\n", "compose.override.yaml": """
services:
  a: {privileged: !reset null, ports: !override [], volumes: !override [./a.conf:/a.conf]}
  b: {network_mode: !reset null, deploy: {replicas: 1}, cap_add: !reset null}
"""})
    (tmp_path / "holdfast-images").mkdir()
    Image().save(tmp_path / "holdfast-images/a.tar")
    done = trial(tmp_path)
    assert done.returncode == 0, done.stderr


def test_the_draft_publishes_neither_passwords_nor_data(tmp_path):
    put(tmp_path, {".env": f"X={PASSWORD}\nTAG=sha-9f8e7d6c\nFLAGS=serve quietly\n", "conf/plain": "a", "conf/login": f"as {PASSWORD}",
                   "uploads/cv.txt": "a", "members.json": "{}", "compose.yaml": """
services:
  app:
    image: app:${TAG}
    command: app ${FLAGS}
    ports: [22, 8000]
    environment: {URL: "db://a:${X}@db", CACHE: "redis://:written-3@cache", DB_PASS_PROD: $$ABC123, DB_LOGIN: letmein,
                  DEBUG: "false", WORKERS: 4, SITE: "https://shop.example/", NODE_ENV: production, RELEASE: $TAG}
    volumes: [./conf:/conf:ro, ./uploads:/uploads, mixed:/more, ./members.json:/members.json]
  db: {build: ., ports: [5432], environment: {POSTGRES_PASSWORD: $X}, volumes: [./db:/var/lib/postgresql/data, ./uploads:/seen:ro]}
  nightly: {build: ., environment: {POSTGRES_HOST: db, POSTGRES_PASSWORD: $X}, volumes: [/var/lib/postgresql/data]}
  other: {build: ., volumes: [mixed:/var/lib/postgresql]}
volumes: {mixed: {}}
"""})
    save_image(tmp_path, "app")
    save_image(tmp_path, "db")
    printed, drafted = draft(tmp_path, "compose.yaml")
    assert drafted is None and "app.tar has app:1, but the project names app:sha-9f8e7d6c" in printed
    put(tmp_path, {"compose.yaml": (tmp_path / "compose.yaml").read_text().replace("image: app:", "image: own:")})
    assert draft(tmp_path, "compose.yaml")[1].endswith(
        "ports: {web: app} secrets: - ./conf/login - ./members.json - CACHE - DB_LOGIN - DB_PASS_PROD - X files: - ./conf "
        "volumes: db: {save: postgresql, container: db} mixed: files nightly-var-lib-postgresql-data: files uploads: files")
    assert "port: 8000" in (tmp_path / "agreement.yaml").read_text()


def test_a_secret_does_not_change_what_a_container_gets(tmp_path):
    service = "services: {%s: {build: .., environment: {KEY: $KEY}, command: [sh, -c, 'echo $$KEY | tr a-z A-Z']}}"
    put(tmp_path, {"workload.yaml": HEAD + "secrets: [KEY, WORDS]\n", ".env": f"WORDS=--password {PASSWORD}\n",
                   "compose.yaml": "include: [shop/compose.yaml, blog/compose.yaml]\nservices: {cache: {build: ., command: 'true $WORDS'}}",
                   "shop/compose.yaml": service % "shop", "shop/.env": "KEY=for-shop",
                   "blog/compose.yaml": service % "blog", "blog/.env": "KEY=for-blog"})
    save_image(tmp_path, "cache")
    refused = trial(tmp_path)
    assert refused.returncode == 2 and "cache: the command would differ" in refused.stderr and PASSWORD not in refused.stderr, refused.stderr
    put(tmp_path, {"compose.override.yaml": "services: {cache: {command: ['true', $WORDS]}}"})
    printed = trial(tmp_path).stderr
    assert "shop: FOR-SHOP" in printed and "blog: FOR-BLOG" in printed, printed
    assert "provides it as shop.KEY" in printed and "provides it as blog.KEY" in printed, printed


def test_a_keys_mode_and_tmp_in_memory_are_named_and_their_remedies_work(tmp_path):
    put(tmp_path, {"workload.yaml": HEAD + "secrets: [./tls.key]\n", "tls.key": PASSWORD, "compose.yaml": """
services:
  app: {build: ., mem_limit: 64m, volumes: [./tls.key:/tls.key:ro],
        command: [sh, -c, 'echo $$(stat -c %a:%u /tls.key) $$(grep -c " / /tmp .* - tmpfs " /proc/self/mountinfo)']}
"""})
    (tmp_path / "tls.key").chmod(0o600)
    save_image(tmp_path, "app")
    printed = trial(tmp_path).stderr
    assert "mode of ./tls.key" in printed and "/tmp count towards its memory" in printed and "app: 444:0 1" in printed, printed
    put(tmp_path, {"compose.override.yaml": "services: {app: {user: app, volumes: [/tmp]}}"})
    printed = trial(tmp_path).stderr
    assert "mode of" not in printed and "towards its memory" not in printed and "app: 400:1234 0" in printed, printed


def test_dev_takes_files_and_profiles_and_leaves_out_what_is_safe(tmp_path):
    put(tmp_path, {"prod.yaml": "services: {site: {networks: {default: {ipv4_address: 10.5.0.5}}}}", "compose.yaml": textwrap.indent("""
services:
  proxy: {image: traefik, ports: [80, 443, 443/udp], volumes: [/var/run/docker.sock:/var/run/docker.sock]}
  site: {build: ., depends_on: [proxy], labels: [traefik.http.services.site.loadbalancer.server.port=2368]}
  search: {build: ., profiles: [search], ports: [443, 443/udp]}
  debug: {build: ., profiles: [debug], privileged: true}
""", "  ").replace("\n", "\r")})
    save_image(tmp_path, "site")
    printed, drafted = draft(tmp_path, "-f", "compose.yaml", "-f", "prod.yaml", "--profile", "search")
    assert drafted.endswith("compose: [compose.yaml, prod.yaml, compose.holdfast.yaml] ports: {web: site} profiles: [search]")
    for said in "proxy: left out", "10.5.0.5 is left out", "search: UDP at port 443", "debug (debug)", "port 2368 of 'site'":
        assert said in printed, printed


def test_an_override_that_loses_a_function_waits_for_the_user(tmp_path):
    put(tmp_path, {"compose.yaml": """
services:
  dns: {build: ., ports: [53/udp], networks: {default: {ipv4_address: 10.5.0.5}}}
  app: {build: ., environment: {DNS: 10.5.0.5}, volumes: [/var/run/docker.sock:/docker.sock, ./data:/data],
        healthcheck: {test: "wget -q http://localhost:8123/up"}}
"""})
    save_image(tmp_path, "app")
    for _ in range(2):
        printed, drafted = draft(tmp_path, "compose.yaml")
        assert drafted is None and all(each in printed for each in ("UDP at port 53", "'environment' of app", "without Docker's socket")), printed
    printed, drafted = draft(tmp_path, *shlex.split(printed.partition("sudo holdfast dev")[2].partition("[")[0]))
    assert "port 8123 of 'app'" in printed and drafted.endswith("volumes: data: files")


def test_errors_name_the_cause_but_no_password(tmp_path):
    put(tmp_path, {"workload.yaml": HEAD, "compose.yaml": "services: {a: {build: .}}", ".env": f'PW="{PASSWORD}'})
    errors = trial(tmp_path).stderr
    assert ".env" in errors and "unterminated" in errors and PASSWORD not in errors
    assert "apt install docker-compose" in trial(tmp_path, env=os.environ | {"PATH": str(tmp_path)}).stderr
    assert "this is a Compose file" in run("workload", "try", tmp_path / "compose.yaml", check=False).stderr
