"""`holdfast dev` runs an app from its Compose file or workload file, and follows the developer's edits."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import urllib.parse

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, free_port, run
from webdriver import CHROMEDRIVER, Browser
from workload_rig import AGREED, Image, Mock, Site, descendants, needs_root, program_of, wait_until

sys.path.append(str(ROOT / "examples/workload"))
import compose_tools  # noqa: E402
import images  # noqa: E402

pytestmark = needs_root
AGREEMENT = """holdfast: 1
agreement: site
version: 1
subjects: {country: US}
parties:
  company: {role: operator, country: US}
  custodian: {role: trustee, country: US}
  auditor: {role: overseer, country: US}
  app: {role: recipient, country: US, operated-by: custodian}
  vendor: {role: recipient, country: US}
auditors: [auditor]
changes:
  agreement: {signed-by: [operator, trustee]}
  workload: {signed-by: [operator, trustee], seen-by: [overseer]}
workloads:
  site:
    runs-as: app
    dns: answer-all
    ports:
      web:
        port: 8000
        to: subjects
        limit: 1GiB per address and hour
        https:
          hosts: [site.localhost]
          isolated: true
"""
WORKLOAD = "workload: site\nversion: 1\ncontainers:\n  web:\n    image: web.tar\n    volumes: {/www/data: data}\n"


class DevApp:
    def __init__(self, folder, *words, environment=None, stdin=subprocess.DEVNULL):
        self.log, self.temporary, self.position = folder / "dev.log", folder / "tmp", 0
        self.temporary.mkdir(exist_ok=True)
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([BINARY, "dev", *words], cwd=folder, stdin=stdin, stdout=log, stderr=log,
                                            env=os.environ | {"TMPDIR": str(self.temporary)} | (environment or {}))

    def line(self, text):
        """The next line that has this text."""
        def find():
            has_ended, printed = self.process.poll() is not None, self.log.read_text()
            found = re.compile(f"^.*{re.escape(text)}.*\n", re.M).search(printed, self.position)
            assert found or not has_ended, printed
            return found
        found = wait_until(find, self.log.read_text)
        self.position = found.end()
        return found[0].strip()

    def event(self, kind):
        return json.loads(self.line(f'"event":"{kind}"'))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        self.process.wait(HANG_SECONDS)
        print(self.log.read_text())


def page(url, directory):
    parts = urllib.parse.urlsplit(url)
    connection = http.client.HTTPSConnection(parts.netloc, context=ssl.create_default_context(cafile=f"{directory}/tls/ca.crt"))
    connection._create_connection = lambda *_: socket.create_connection(("127.0.0.1", parts.port or 443), HANG_SECONDS / 10)
    with contextlib.closing(connection):
        connection.request("GET", parts.path)
        return connection.getresponse().read().decode()


def inside(ready, script):
    return run("workload", "exec", "site", "web", "--dir", ready["directory"], "--as", "custodian", "--", "sh", "-c", script, check=False).stdout


def filled(line):
    return line.replace("PARTY", "vendor").replace("USE", "essential.service")


def own_port():
    return f"--publish=web=127.0.0.1:{free_port()}"


@pytest.fixture
def project(tmp_path):
    Image({"www/cgi-bin/pay": b"#!/bin/sh\nprintf 'Status: 302\\r\\nLocation: https://pay.example/for/ana\\r\\n\\r\\n'\n"}).save(tmp_path / "web.tar")
    (tmp_path / "agreement.yaml").write_text(AGREEMENT)
    (tmp_path / "workload.yaml").write_text(WORKLOAD)
    return tmp_path


def test_saves_apply_wrong_ones_leave_the_app_running_and_nothing_remains(project):
    mock, agreement, workload = Mock(), project / "agreement.yaml", project / "workload.yaml"
    with DevApp(project, "workload.yaml", "--json", own_port(), "--allow-address", AGREED, "--resolve", f"api.example={AGREED}") as dev:
        ready, call = dev.event("ready"), f"echo ping | nc api.example {mock.port}"
        assert inside(ready, call) == ""
        line = dev.event("blocked")["line"]
        agreement.write_text(f"{AGREEMENT}    destinations:\n      {line}\n")
        assert "PARTY" in str(dev.event("problem")["findings"]) and mock.connections == 0
        agreement.write_text(filled(agreement.read_text()))
        assert dev.event("ready")["version"] == 2 and inside(ready, call) == "ping\n"

        agreement.write_text(AGREEMENT.replace("  site:", "  other:"))
        assert "cli.dev.workload" in dev.event("problem")["message"]
        for setting, code in ("enviroment: {}", "workload.file"), ("environment: {DB_PASSWORD: made-up-1}", "workload.secret.public"), (
                "environment: {DB_PASSWORD: {secret: db}}", "cli.dev.secret"):
            workload.write_text(f"{WORKLOAD}    {setting}\n")
            assert code in dev.event("problem")["message"]
            assert page(ready["ports"]["web"], ready["directory"]) == "hello\n"
        (project / "secrets").mkdir()
        for value in "made-up-2", "made-up-3":
            (project / "secrets/db").write_text(value)
            again = dev.event("ready")
            assert (again["release"], again["ports"], inside(ready, "printf $DB_PASSWORD")) == (2, ready["ports"], value)
        assert "GOOD" in run(*shlex.split(ready["verify"])[1:]).stdout
        processes = descendants(dev.process.pid)
    assert dev.process.returncode == 0 and "made-up" not in dev.log.read_text()
    assert not list(dev.temporary.iterdir()) and not any(map(program_of, processes))


@pytest.mark.skipif(CHROMEDRIVER is None, reason="there is no chromedriver here")
def test_origins_that_a_browser_blocks_become_lines_for_the_agreement(project):
    options = ["--ignore-certificate-errors", "--no-proxy-server", f"--host-resolver-rules=MAP *.localhost 127.0.0.1, MAP cdn.example {AGREED},"
               " MAP * ~NOTFOUND"]
    cdn = Mock(serve=lambda *_: None)
    load = f"new Image().src = 'https://cdn.example:{cdn.port}/for/ana'"
    with DevApp(project, "workload.yaml", "--json", own_port()) as dev, contextlib.closing(Browser(project, arguments=options)) as browser:
        home, lines = dev.event("ready")["ports"]["web"], []
        browser.open(home)
        for script in load, "new WebSocket('wss://chat.example/for/ana')", "fetch('/cgi-bin/pay')":
            browser.run(script)
            lines.append(dev.event("blocked")["line"])
        assert lines == [f"https://{host}: {{to: PARTY, use: USE}}" for host in (f"cdn.example:{cdn.port}", "chat.example", "pay.example")]
        assert cdn.connections == 0 and "for/ana" not in dev.log.read_text()
        (project / "agreement.yaml").write_text(f"{AGREEMENT}          origins:\n            {filled(lines[0])}\n")
        dev.event("ready")

        def arrives():
            browser.open(f"{home}?{os.urandom(4).hex()}")
            browser.run(load)
            return cdn.connections
        wait_until(arrives)


def test_one_command_opens_a_staff_port(project):
    desk = f"--publish=desk=127.0.0.1:{free_port()}"
    (project / "agreement.yaml").write_text(
        f"{AGREEMENT}      desk: {{port: 8000, to: staff, limit: 1GiB per address and hour, https: {{hosts: [desk.localhost]}}}}\n"
        "    staff: {to: company, use: essential.service, approved-by: trustee, for-at-most: 1h, rights: none}\n")
    with DevApp(project, "workload.yaml", "--keep", "hf", own_port(), desk) as dev:
        words = shlex.split(dev.line("staff link").partition("sudo ")[2])[1:]
        dev.line("ready: site version 1")
        ticket = json.loads(run(*words, "--json", cwd=project).stdout)
        assert (ticket["state"], ticket["party"], ticket["signed-by"]) == ("open", "company", ["custodian"])
        assert [each["url"].split(":")[1] for each in ticket["links"]] == ["//desk.localhost"]
        for wrong, advice in (("site", "--account", "1"), "omit --account"), (("shop",), "no such workload"):
            assert advice in run("ticket", "ask", *wrong, "--approve", "--dir", project / "hf", check=False).stderr
        (project / "hf/ONLY-FOR-TRYING-OUT").unlink()
        assert "cli.dev.folder" in run(*words, cwd=project, check=False).stderr
        assert len(json.loads(run("ticket", "list", "--dir", project / "hf", "--json").stdout)["tickets"]) == 1


def test_a_first_start_that_cannot_work_ends_with_its_reason(project):
    (project / "workload.yaml").write_text(WORKLOAD + "    command: [absent]\n")
    for option, code in ("--publish=web=0.0.0.0:1", "cli.dev.loopback"), (own_port(), "workload.container"):
        with DevApp(project, "workload.yaml", option) as dev:
            dev.line(code)
            assert dev.process.wait(HANG_SECONDS) == 2 and not list(dev.temporary.iterdir())


def test_several_that_start_at_once_choose_different_ports(project):
    folders = [shutil.copytree(project, project / name, ignore=shutil.ignore_patterns("app-*")) for name in ("app-1", "app-2", "app-3")]
    with contextlib.ExitStack() as stack:
        started = [stack.enter_context(DevApp(folder, "workload.yaml", "--json")) for folder in folders]
        for ready in [dev.event("ready") for dev in started]:
            assert page(ready["ports"]["web"], ready["directory"]) == "hello\n"


def test_a_real_gateway_has_no_dev_mode(tmp_path):
    with contextlib.closing(Site(tmp_path, {})) as real:
        done = run("workload", "run", "site", "--dev={}", "--dir", real.dir, "--as", "gateway-app-us", "--state", tmp_path / "state", check=False)
    assert done.returncode == 2 and "only 'holdfast dev'" in done.stderr


@pytest.mark.full
def test_loaded_data_is_kept_and_a_release_that_cannot_start_is_taken_back(project):
    (project / "old").mkdir()
    (project / "old/note").write_text("from before")
    words = "workload.yaml", "--keep", "hf", "--load", "data=old", own_port()
    with DevApp(project, *words) as dev:
        url = dev.line("ready: site version 1").split()[-1]
        certificate = (project / "hf/tls/app.crt").read_text()
        (project / "workload.yaml").write_text(WORKLOAD + "    command: [absent]\n")
        assert "absent" in dev.line("workload.container")
        assert page(url + "data/note", project / "hf") == "from before"
        dev.line("ready: site version 3")
        inside({"directory": project / "hf"}, "echo since >/www/data/note; echo last words >/proc/1/fd/1; kill 1")
        dev.line("web | last words")
    (project / "workload.yaml").write_text(WORKLOAD)
    with DevApp(project, *words) as dev:
        dev.line("ready: site version 3")
        assert page(url + "data/note", project / "hf") == "since\n" and (project / "hf/tls/app.crt").read_text() == certificate


COMPOSE = """name: site
services:
  web:
    image: {registry}/web:1
    ports: ["8000:8000"]
    environment: {{GREETING: one}}
  db:
    image: {registry}/postgres:15
    entrypoint: [sh, -c, 'echo host all all all scram-sha-256 >/tmp/hba; echo "$$POSTGRES_PASSWORD" >/tmp/password; shift;
      POSTGRES_PASSWORD_FILE=/tmp/password exec sh /srv/database/start.sh "$$@"', entrypoint]
    command: postgres -c listen_addresses=* -c hba_file=/tmp/hba -c wal_level=logical
    environment: {{POSTGRES_USER: shop, POSTGRES_DB: postgres, POSTGRES_PASSWORD: "${{DB_PASSWORD}}", POSTGRES_PASSWORD_FILE: "",
                  PGDATA: /var/lib/postgresql/data}}
    volumes: ["db:/var/lib/postgresql"]
volumes: {{db: {{}}}}
"""


@pytest.mark.full
def test_a_compose_file_is_drafted_run_and_mirrored_with_the_printed_commands(tmp_path):
    folder = tmp_path / "project"
    folder.mkdir()
    os.chown(folder, 1234, 4321)
    compose, environment = folder / "compose.yaml", compose_tools.compose_environment() | {"SUDO_UID": "1234", "SUDO_GID": "4321"}
    (folder / ".env").write_text("DB_PASSWORD=made:up-password\n")
    images.build_database_image(tmp_path / "database", "django", images.HERE / "database/mirror.sql")

    def execute(line, typed="", code=0):
        done = subprocess.run([BINARY, *shlex.split(line.partition("sudo ")[2])[1:]], cwd=folder, env=os.environ | environment,
                              input=typed, capture_output=True, text=True, timeout=HANG_SECONDS)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stderr if code else done.stdout

    with contextlib.ExitStack() as stack:
        with compose_tools.Registry(tmp_path) as registry:
            registry.push(Image().save(tmp_path / "web.tar"), "web:1")
            registry.push(tmp_path / "database", "postgres:15")
            compose.write_text(COMPOSE.format(registry=registry.address))
            dev = stack.enter_context(DevApp(folder, "compose.yaml", environment=environment))
            url, command, database = dev.line("port web  ").split()[2], dev.line("run a command"), dev.line("database db").split()[2]
        draft = dev.line("to mirror it")
        dev.line("ready: site version 1")
        directory = pathlib.Path(database.split("=")[1]).parent
        assert page(url, directory) == "hello\n"
        drafts = [folder / "workload.yaml", folder / "agreement.yaml"]
        assert "add 'external-links: true' under workloads.site.ports.web.https" in dev.log.read_text()
        offered = tmp_path / "offered.yaml"
        offered.write_text(drafts[1].read_text().replace("# external-links:", "external-links:").replace("# escrow:", "escrow:"))
        assert all(text in run("agreement", "show", offered).stdout for text in ("with links to any site", "a new trustee", "escrow"))
        assert {each.stat().st_uid for each in [*drafts, *folder.glob("holdfast-images/**/*")]} == {1234}
        assert b"password" in subprocess.run(["psql", "-w", database.split("?")[0], "-c", ""], capture_output=True).stderr
        table = "create table users (id int primary key, email text, is_admin boolean); insert into users values (7, 'ana@example.org', true)"
        subprocess.run(["psql", "-w", database, "-c", table], check=True)

        compose.write_text(compose.read_text().replace("GREETING: one", "GREETING: two"))
        dev.line("ready: site version 2")
        assert execute(command.replace("CONTAINER", "web").replace("COMMAND", "sh -c 'echo $GREETING'")) == "two\n"
        for number in (11, 12):
            address = re.findall(r"\w+@example.org", execute(draft, "\n" * (1 - number % 2), code=2))[-1]
            subprocess.run(["psql", "-w", database, "-c", f"insert into users values ({number}, '{address}', false)"], check=True)
        assert "It passed" in execute(draft, "\n\n\n")
        subprocess.run(["psql", "-w", database, "-c", "delete from users where id > 7"], check=True)
        drafts[1].write_text(drafts[1].read_text().replace("    staff: {", "    # staff: {"))
        my_data = dev.line("My data  ")
        drafts[0].write_text(drafts[0].read_text() + "mirror: mirror.yaml\n")
        dev.line("ready: site version 3")
        execute(command.replace("CONTAINER", "mirror").replace("COMMAND", "holdfast mirror status --wait"))
        subprocess.run(["psql", "-w", database, "-c", "create table mails as select 'To: ana@example.org' as header"], check=True)
        assert "public.mails.header" in dev.line("an erasure of account 7 would leave")
        assert "coverage of db: 1 table mapped, 1 possibly personal (mails)" in dev.log.read_text()
        assert execute(my_data.removesuffix("ID") + "7").startswith("http")
        assert "ana@example.org" in run("export", "7", "--dir", directory, "--as", "custodian").stdout

        def is_administrator():
            return subprocess.check_output(["psql", "-wAt", database, "-c", "select is_admin from users"]) == b"t\n"

        mapping = folder / "mirror.yaml"
        drafted = mapping.read_text()
        mapping.write_text(drafted.partition("      staff:")[0])
        dev.line("ready: site version 4")
        assert is_administrator()
        drafts[1].write_text(drafts[1].read_text().replace("# staff: ", "staff: "))
        assert "under 'people' in the mirror's mapping" in dev.line("the ports stay closed")
        mapping.write_text(drafted)
        ask = dev.line("--account ID")
        dev.line("ready: site version 5")
        assert not is_administrator() and page(url, directory) == "hello\n"
        assert "the account is an administrator until" in execute(ask.removesuffix("ID") + "7") and is_administrator()

        shown = run("workload", "show", "site", "--dir", directory, "--as", "auditor").stdout
        assert "up-password" not in shown + "".join(each.read_text() for each in [*drafts, dev.log])
    assert dev.process.returncode == 0 and not list(dev.temporary.iterdir())
