"""docs/move-in/guide.md as it is written, on the app in shop/."""
import contextlib
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import urllib.request

import pytest
from aiosmtpd.smtp import AuthResult

from guide_reader import FOLDERS, PAGE, RIG, Reader, isolate, steps
from holdfast import HANG_SECONDS, ROOT
from mail_rig import Mailbox
from mailed_codes import code_in
from postgres import Postgres
from workload_rig import needs_root, wait_until

sys.path.append(str(ROOT / "examples/workload"))
import compose_tools  # noqa: E402
import oci_image  # noqa: E402

SHOP = pathlib.Path(__file__).with_name("shop")
STEPS = [step for number in range(1, 9) for step in steps(number)]
DB_PASSWORD, MAIL_PASSWORDS = "made-up-7Kq2", {"shop": "made-up-9Xw4", "custodian": "made-up-3Rt8"}
ANA, BO, CY = (f"{name}@example.org" for name in ("ana", "bo", "cy"))
ROWS = f"""INSERT INTO users (email, email_verified, avatar) VALUES ('{ANA}', true, '1.png'), ('{BO}', true, '2.png');
           INSERT INTO orders (user_id, city) VALUES (1, 'Austin'), (2, 'Boston')"""


def build_images(folder):
    python = oci_image.package_layer(["python3-django", "python3-psycopg2", "gunicorn"])  # The demo has cached both layers.
    postgres = oci_image.package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    files = oci_image.file_layer({SHOP: "/app"})
    for version in ("1.0", "1.1"):
        oci_image.write_layout(folder / f"shop-{version}", [python, files],
                               {"Cmd": ["python3", "/app/app.py"], "Env": [f"VERSION={version}"], "StopSignal": "SIGINT"})
    oci_image.write_layout(folder / "postgres-latest", [postgres, files], {
        "Entrypoint": ["/app/docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT", "Env": ["PGDATA=/var/lib/postgresql/data"]})


class Relay(Mailbox):
    def authenticate(self, _server, _session, _envelope, _mechanism, given):
        return AuthResult(success=MAIL_PASSWORDS.get(given.login.decode()) == given.password.decode(), handled=False)


def browser(context):
    return urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context),
                                       urllib.request.HTTPCookieProcessor())


class ShopReader(Reader):
    """Also does what the page's prose asks for, and checks the results."""

    def prepare(self, folder, cleanup):
        self.browser = browser(isolate(folder).context)
        registry = cleanup.enter_context(compose_tools.Registry(folder, port=5000))
        for image in (folder / "images").iterdir():
            registry.push(image, image.name.replace("-", ":"))
        self.relay = cleanup.enter_context(Relay(RIG, login=True, port=587))
        former = cleanup.enter_context(Postgres())
        former.sql(f"CREATE ROLE shop SUPERUSER LOGIN PASSWORD '{DB_PASSWORD}'; CREATE DATABASE shop OWNER shop")
        former.sql("SET ROLE shop;" + (SHOP / "schema.sql").read_text() + ROWS, "shop")
        self.environments["operator"] = {"PGHOST": "127.0.0.1", "PGPORT": str(former.port), "PGPASSWORD": DB_PASSWORD}
        (RIG / "former/srv/uploads").mkdir(parents=True)
        for name in ("1.png", "2.png"):
            (RIG / "former/srv/uploads" / name).touch()
        FOLDERS["operator"].mkdir(parents=True)
        shutil.copy(SHOP / "compose.yaml", FOLDERS["operator"])
        (FOLDERS["operator"] / ".env").write_text(f"SHOP_TAG=1.0\nDB_PASSWORD={DB_PASSWORD}\nSMTP_PASSWORD={MAIL_PASSWORDS['shop']}\n")
        cleanup.callback(self.close)
        self.enrol()

    def site(self, sign_up=None):
        return json.load(self.browser.open("https://shop.example/", sign_up and sign_up.encode(), HANG_SECONDS))

    def is_up(self):
        with contextlib.suppress(OSError):
            return self.site()

    def my_data(self, method, path, **body):
        request = urllib.request.Request("https://hf.example:8490" + path, json.dumps(body).encode() if body else None,
                                         {"Holdfast-Console": "1", "Content-Type": "application/json"}, method=method)
        return self.browser.open(request, timeout=HANG_SECONDS).read().decode()

    def use_under_dev(self):
        self.dev.says("ready: shop version 1, https://shop.localhost/")
        browser(ssl.create_default_context(cafile=self.dev.says(r"the authority is (\S+)")[1])).open("https://shop.localhost/", b"test@example.org")
        self.dev.says('host: "smtp.example", port: 587, protocol: smtp')
        assert not self.relay.mails

    def use_in_production(self):
        assert wait_until(self.is_up) == {"version": "1.0", "users": [ANA, BO], "orders": ["Austin", "Boston"], "uploads": ["1.png", "2.png"]}
        self.site(sign_up=CY)
        assert self.relay.next().recipients == [CY]

    def erase_on_my_data(self):
        self.my_data("POST", "/console-api/mail", address=BO, language="en")
        self.my_data("POST", "/console-api/mail/code", address=BO, code=code_in(self.relay.next()))
        export = self.my_data("GET", "/v1/subjects/2/export")
        assert "Boston" in export and "Austin" not in export
        self.my_data("DELETE", "/v1/subjects/2")

    def follow(self, party, kind, text):
        if "holdfast dev" in text:
            self.dev = self.start(party, text)
            return self.use_under_dev()
        if "--load" in text:
            self.start(party, text).says("loaded the existing data")
            return self.terminals[-1].interrupt()
        if "/dev/stdin" in text:
            return self.run(party, text, typed=MAIL_PASSWORDS["custodian"] + "\n\x04")
        if " URL " in text:
            text = text.replace("URL", self.dev.says(r"agreement new (\S+) --into")[1])
        self.check(text, self.take(party, kind, text))

    def check(self, text, printed):
        remaining = {"users": [ANA, CY], "orders": ["Austin"], "uploads": ["1.png", "3.png"]}
        if "+mirror:" in text:
            self.dev.says("ready: shop version 2")
            assert "agreement.yaml: version 2 is in force" in self.dev.interrupt()
        elif "workload submit" in text:
            assert "SMTP_HOST=smtp.example" in printed and "made-up" not in printed, printed
        elif "holdfast-workload@" in text:
            self.use_in_production()
        elif "mirror status" in text:
            self.erase_on_my_data()
            wait_until(lambda: "1 checked" in self.run("trustee", text))
            assert self.site() == {"version": "1.0", **remaining}, self.site()
        elif text == "holdfast-images" and self.is_up():
            wait_until(lambda: "images present" in self.run("overseer", "holdfast workload show shop"))
        elif "released: shop version 2" in (printed or ""):
            wait_until(lambda: self.site() == {"version": "1.1", **remaining})
        elif "--test" in text:
            assert "equals what was saved, and the app started" in printed and self.site()["version"] == "1.1", printed
        elif "holdfast verify" in text:
            assert printed.splitlines()[-1].startswith("GOOD"), printed


def test_the_page_stays_short():
    assert len(PAGE.split()) <= 1500
    assert sum(kind == "sh" for _, kind, _ in STEPS) <= 28
    assert sum(text.count("\n+") for _, kind, text in STEPS if kind == "diff") <= 27


@needs_root
@pytest.mark.full
def test_three_parties_take_an_app_with_users_to_production():
    with tempfile.TemporaryDirectory() as folder:
        build_images(pathlib.Path(folder, "images"))
        environment = os.environ | compose_tools.compose_environment() | {"PYTHONPATH": os.pathsep.join(sys.path)}
        done = subprocess.run(["unshare", "--mount", "--net", sys.executable, "-B", __file__, folder], env=environment)
        for log in sorted(pathlib.Path(folder).glob("srv/rig/*.log")):
            print(log.read_text()[-4000:])
        assert done.returncode == 0


if __name__ == "__main__":
    with contextlib.ExitStack() as stack:
        reader = ShopReader()
        reader.prepare(pathlib.Path(sys.argv[1]), stack)
        for step in STEPS:
            reader.follow(*step)
        assert [mail.recipients for mail in reader.relay.mails] == [[CY], [BO]]
