"""`holdfast dev compose.yaml` asks what only a person knows, and drafts all three files from the answers."""
import contextlib
import os
import re
import subprocess

import pytest

from holdfast import run
from test_dev_app import COMPOSE, DevApp, compose_tools, images, own_port, page
from workload_rig import Image, needs_root, wait_until

pytestmark = needs_root
SITE = "name: site\nservices:\n  web: {build: ., ports: [8000], environment: {URL: 'https://site.example/'}}\n"
USERS = """create table users (id serial primary key, email text unique not null, email_verified boolean not null, avatar text);
           insert into users values (7, 'ana@example.org', true, null)"""


class Person(DevApp):
    def __init__(self, folder, *words):
        self.keyboard, terminal = os.openpty()
        super().__init__(folder, "compose.yaml", own_port(), *words, environment=compose_tools.compose_environment(), stdin=terminal)
        os.close(terminal)

    def answer(self, question, text):
        found = wait_until(lambda: re.compile(re.escape(question)).search(self.log.read_text(), self.position), self.log.read_text)
        self.position = found.end()
        os.write(self.keyboard, text.encode() + b"\n")


def make_site(folder, compose):
    (folder / "holdfast-images").mkdir()
    Image().save(folder / "holdfast-images/web.tar")
    (folder / "compose.yaml").write_text(compose)


def test_answers_fill_the_agreement_and_the_real_host_is_served_locally(tmp_path):
    make_site(tmp_path, SITE)
    with Person(tmp_path, "--keep", "hf", "--trustee", "keeper", "--party-country", "auditor=fr") as dev:
        for question, text in (("users live", "Germany"), ("two letters", "de"), ("'company'", "NO"), ("'keeper'", "DE"),
                               ("real host", "https://Site.example/"), ("Mail relay", "smtp.example"), ("'mailer'", "DE"), ("an escrow (", "y")):
            dev.answer(question, text)
        assert dev.line("only here").endswith("site.localhost stands for site.example in URL")
        url = dev.line("ready: site version 1").split()[-1]
        assert url.startswith("https://site.localhost:") and page(url, tmp_path / "hf") == "hello\n"
    drafted = (tmp_path / "agreement.yaml").read_text()
    for text in "hosts: [site.example]", "\nescrow:", 'country: "NO"', "region: EEA", "operated-by: keeper", "host: smtp.example, port: 587":
        assert text in drafted, drafted
    assert 'country: ""' not in drafted and "version" not in (tmp_path / "workload.yaml").read_text()
    with Person(tmp_path, "--keep", "hf", "--country", "US") as dev:
        dev.line("answers for its draft are not used")
        dev.line("agreement.yaml: version 1 is in force")
    assert (tmp_path / "agreement.yaml").read_text() == drafted


@pytest.mark.parametrize("flag", ["--host=a.example/shop", "--mail-relay=a.example:0", "--escrow=perhaps",
                                  "--party-country=app=US", "--trustee=company"])
def test_a_wrong_flag_is_named_and_nothing_is_drafted(tmp_path, flag):
    make_site(tmp_path, SITE)
    done = run("dev", "compose.yaml", "--no-input", flag, cwd=tmp_path, env=os.environ | compose_tools.compose_environment(), check=False)
    assert done.returncode == 2 and flag.replace("=", " ", 1) in done.stderr and not list(tmp_path.glob("[aw]*.yaml"))


def test_a_udp_port_is_dropped_only_with_consent_and_stale_subnets_are_named(tmp_path):
    make_site(tmp_path, """
services:
  web: {build: ., ports: [443, 443/udp], environment: {PROXIES: '127.0.0.1,10.5.0.0/16', GATE: 'http://10.5.0.1:80', OTHER: 110.5.0.1}}
networks: {default: {ipam: {config: [{subnet: 10.5.0.0/16}]}}}
""")
    with Person(tmp_path) as dev:
        dev.answer("Calls through it do not work\nAccept them", "no")
        assert dev.process.wait() == 2 and not (tmp_path / "workload.yaml").exists()
    with Person(tmp_path, "--accept-override", "--no-input") as dev:
        assert "GATE" in dev.line("subnet 10.5.0.0/16") and "PROXIES" in dev.line("subnet 10.5.0.0/16")
    assert "OTHER" not in dev.log.read_text()


@pytest.mark.full
@pytest.mark.parametrize("way", ["observed", "asked", "flags"])
def test_the_mirror_is_drafted_and_turned_on_without_an_edit(tmp_path, way):
    is_asked = way != "flags"
    (tmp_path / ".env").write_text("DB_PASSWORD=made-up-password\n")
    images.build_database_image(tmp_path / "database", "django", images.HERE / "database/mirror.sql")
    words = ["--keep=hf", "--country=US", "--host=site.example", "--mail-relay=smtp.example:465", "--escrow=no",
             *(f"--party-country={party}=US" for party in ("company", "custodian", "auditor", "mailer"))]
    if not is_asked:
        words += ["--no-input", "--mirror=quick", "--files=users.avatar=/www/data/", "--verified=all"]
    with contextlib.ExitStack() as stack:
        registry = stack.enter_context(compose_tools.Registry(tmp_path))
        registry.push(Image().save(tmp_path / "web.tar"), "web:1")
        registry.push(tmp_path / "database", "postgres:15")
        compose = COMPOSE.format(registry=registry.address)
        (tmp_path / "compose.yaml").write_text(compose.replace("    ports:", "    volumes: [./up:/www/data]\n    ports:"))
        dev = stack.enter_context(Person(tmp_path, *words))
        database = dev.line("database db").split()[2]
        if is_asked:
            dev.answer("press Enter here", "quick")
            dev.line("the mirror was not drafted")
        else:
            dev.line("waits for the app's first account")
        subprocess.run(["psql", "-w", database, "-c", USERS], check=True)
        if way == "asked":
            for question, text in ("press Enter here", "quick"), ("that users.avatar names", "/www/data"), ("[users.email_verified]", ""):
                dev.answer(question, text)
        elif is_asked:
            dev.answer("press Enter here", "db/postgres")
            for step in range(1, 5):
                dev.line(f"Step {step} of 4")
                for address in re.findall(r"\w+@example.org", dev.line("Sign up as") if step < 3 else ""):
                    row = f"insert into users (email, email_verified) values ('{address}', true)"
                    subprocess.run(["psql", "-w", database, "-c", row], check=True)
                dev.answer("Press Enter when", "")
            dev.answer("No file was found by users.avatar", "unrelated")
            dev.answer("[users.email_verified]", "")
            dev.line("It passed")
        dev.line("ready: site version 2")
        trustee = "--dir", tmp_path / "hf", "--as", "custodian"
        assert "had copied the app's tables" in run("mirror", "status", "--wait", *trustee).stdout
        assert "ana@example.org" in run("export", "7", *trustee).stdout
        if is_asked:
            run("erase", "7", "--yes", *trustee)
            assert "Ended erasures: 1 " in run("mirror", "status", "--wait", *trustee).stdout
    agreement, mapping = (tmp_path / "agreement.yaml").read_text(), (tmp_path / "mirror.yaml").read_text()
    mark = "email_verified" if is_asked else "address_verified"
    assert f'{{address: users.email, verified: users.{mark}, relay: {{party: mailer, host: "smtp.example", port: 465}}}}' in agreement
    assert ("/www/data" in mapping and "\n    files:\n" in mapping) == (way != "observed")
    assert (tmp_path / "workload.yaml").read_text().endswith("\nmirror: mirror.yaml\n")
