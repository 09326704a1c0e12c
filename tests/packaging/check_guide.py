"""`make test-systemd`: docs/move-in/guide.md and the handover as they are printed, with the package, on separate machines."""
import collections
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import threading
import urllib.request

from aiosmtpd.smtp import AuthResult

from systemd_machine import WORK, wait_for
from test_package import HANG_SECONDS, ROOT

sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "examples/workload")]
import compose_tools  # noqa: E402
import oci_image  # noqa: E402
from guide_world import OUTSIDE, World  # noqa: E402
from mail_rig import Mailbox  # noqa: E402
from mailed_codes import code_in  # noqa: E402

PAGE, SHOP = (ROOT / "docs/move-in/guide.md").read_text(), pathlib.Path(__file__).with_name("shop")
DB_PASSWORD, MAIL_PASSWORDS = "made-up-7Kq2", {"shop": "made-up-9Xw4", "custodian": "made-up-3Rt8", "watch": "made-up-5Lm1"}
ANA, BO, CY = (f"{name}@example.org" for name in ("ana", "bo", "cy"))
ROWS = f"""INSERT INTO users (id, email, email_verified, avatar) VALUES (1, '{ANA}', true, '1.png'), (2, '{BO}', true, '2.png'),
                                                                        (12, '{CY}', true, NULL);
           SELECT setval('users_id_seq', 12); INSERT INTO orders (user_id, city) VALUES (1, 'Austin'), (2, 'Boston')"""
ANSWERS = {
    "users live": "US", "Country of 'company'": "CN", "Country of": "US", "real host name": "shop.example", "Mail relay that": "smtp.example",
    "Keep an escrow": "yes", "avatar": "/srv/uploads", "confirmed": "users.email_verified",
    "Your mail relay": "smtp://smtp.example", "Your user name there": "watch", "Your own user name there": "custodian", "Their sender": "",
    "Password of watch": MAIL_PASSWORDS["watch"], "Password of custodian": MAIL_PASSWORDS["custodian"],
    "Type it from": lambda text: re.search(r"Your recovery key: +(.*)", text)[1], r"(?i)type '?yes": "yes", r"\[y/N": "yes",
}


def steps(heading):
    """(party, command) for the sections whose heading matches."""
    for section in re.findall(rf"^## {heading}.*?(?=^## |\Z)", PAGE, re.M | re.S):
        parties = []
        for who, block in re.findall(r"\*\*([\w ]+):\*\*|^```sh\n(.*?)^```$", section, re.M | re.S):
            parties = who.lower().split(" and ") if who else parties
            yield from itertools.product(parties, block.splitlines())


def handover_steps():
    """That page has other names."""
    page = (ROOT / "docs/operate/succession.md").read_text()
    block = re.search(r"^## Planned handover.*?^```sh\n(.*?)^```$", page, re.M | re.S)[1].replace("\\\n", "").replace("old.example", "hf.example")
    parties = {"bytedance": "operator", "treasury": "overseer", "oracle": "trustee", "newco": "successor"}
    return [(parties[party], command) for party, command in re.findall(r"^(\w+)\$ (.*)", block, re.M)]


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
    host = OUTSIDE

    def authenticate(self, _server, _session, _envelope, _mechanism, given):
        return AuthResult(success=MAIL_PASSWORDS.get(given.login.decode()) == given.password.decode(), handled=False)

    def mails_to(self, address):
        return [mail for mail in self.mails if mail.recipients == [address]]


def browser(context):
    return urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context),
                                       urllib.request.HTTPCookieProcessor())


class Life:
    """Runs the printed commands, does what the prose asks for, and checks the results."""

    def __init__(self, folder, cleanup):
        self.world = world = World(folder, cleanup)
        self.counts, self.answers = collections.Counter(), dict(ANSWERS)
        self.browser = browser(world.pebble.browser_context())
        registry = cleanup.enter_context(compose_tools.Registry(folder, port=5000))
        for image in (folder / "images").iterdir():
            registry.push(image, image.name.replace("-", ":"))
        shutil.copy(world.certificates.cert, folder / "relay.crt")
        shutil.copy(world.certificates.key, folder / "relay.key")
        self.relay = cleanup.enter_context(Relay(folder, login=True, port=587))
        self.machines = {"operator": world.boot("operator", is_outside=True), "trustee": world.boot("first", world.disk("place")),
                         "overseer": world.boot("overseer")}
        world.point("hf.example", self.machines["trustee"])
        self.prepare_present_server(self.machines["operator"])

    @staticmethod
    def prepare_present_server(machine):
        """No Docker engine runs here, so a script and this machine's PostgreSQL stand in for the project's containers."""
        machine.home = "/root/shop"
        machine.write("/root/shop/compose.yaml", (SHOP / "compose.yaml").read_text())
        machine.write("/root/shop/.env", f"SHOP_TAG=1.0\nDB_PASSWORD={DB_PASSWORD}\nSMTP_PASSWORD={MAIL_PASSWORDS['shop']}\n")
        machine.write("/root/shop/.containers/db/env",
                      f"PGHOST=127.0.0.1\nPOSTGRES_USER=shop\nPOSTGRES_PASSWORD={DB_PASSWORD}\nPGPASSWORD={DB_PASSWORD}\n")
        for name in ("1.png", "2.png"):
            machine.write(f"/root/shop/.containers/app/root/srv/uploads/{name}", "")
        shutil.copy(shutil.which("docker-compose"), machine.path("/usr/bin/docker-compose"))
        shutil.copy(ROOT / "tests/e2e/docker_stand_in.sh", machine.path("/usr/bin/docker"))
        machine.shell("chmod +x /usr/bin/docker; mv holdfast_*.deb shop; systemctl start postgresql; runuser -u postgres -- psql -v ON_ERROR_STOP=1",
                      input=f"CREATE ROLE shop SUPERUSER LOGIN PASSWORD '{DB_PASSWORD}'; CREATE DATABASE shop OWNER shop;\n\\c shop\n"
                            f"SET ROLE shop; {(SHOP / 'schema.sql').read_text()} {ROWS};")

    def start(self, phase, party, command):
        self.counts[phase] += 1
        if " init " in command:
            command += f" --acme {self.world.pebble.url}"  # Let's Encrypt is out of reach.
        return self.world.start(self.machines[party], command, self.answers)

    def run(self, phase, party, command):
        return self.start(phase, party, command).finish()

    def site(self, sign_up=None):
        return json.load(self.browser.open("https://shop.example/", sign_up and sign_up.encode(), HANG_SECONDS / 10))

    def site_if_up(self):
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.site()
        return {}

    def my_data(self, method, path, host="hf.example", **body):
        request = urllib.request.Request(f"https://{host}:8490{path}", json.dumps(body).encode() if body else None,
                                         {"Holdfast-Console": "1", "Content-Type": "application/json"}, method=method)
        return self.browser.open(request, timeout=HANG_SECONDS).read().decode()

    def sign_in(self, address, host="hf.example"):
        sent = len(self.relay.mails_to(address))
        self.my_data("POST", "/console-api/mail", host, address=address, language="en")
        mail = wait_for(lambda: self.relay.mails_to(address)[sent:], "the code")[0]
        self.my_data("POST", "/console-api/mail/code", host, address=address, code=code_in(mail))

    def use_under_dev(self, dev):
        dev.says("ready: shop version 1, https://shop.localhost/")
        authority = self.machines["operator"].path(dev.says(r"the authority is (\S+)")[1])
        browser(ssl.create_default_context(cafile=authority)).open("https://shop.localhost/", b"test@example.org")
        dev.says("press Enter here")
        dev.type("quick\n")
        dev.says("ready: shop version 2")
        dev.type("\x03")
        dev.finish()

    def go_to_production(self):
        operator, trustee, overseer = self.machines.values()
        for party, command in steps(r"\d\. "):
            if " dev " in command:
                self.use_under_dev(self.start("production", party, command))
                continue
            printed = self.run("production", party, command)
            assert "made-up" not in printed
            if " init " in command:
                self.answers["Recovery key"] = ANSWERS["Type it from"](printed)
                self.signing_key = trustee.path(f"{WORK}/signing/custodian.signing.key").read_text()
                self.world.send(trustee, f"{WORK}/invitations/company.invitation", operator)
                self.world.send(trustee, f"{WORK}/invitations/auditor.invitation", overseer)
            elif " pack" in command:
                self.world.point("shop.example", trustee)

    def use_in_production(self):
        _, trustee, overseer = self.machines.values()
        assert wait_for(self.site_if_up, "the site") == {"version": "1.0", "users": [ANA, BO, CY], "admins": [], "orders": ["Austin", "Boston"],
                                                         "uploads": ["1.png", "2.png"]}
        self.site(sign_up="di@example.org")
        assert self.relay.mails_to("di@example.org") and self.relay.mails_to("duty@auditor.example")
        overseer("systemctl", "start", "holdfast-escrow")
        assert overseer.path("/var/lib/holdfast-escrow/copy/manifest").exists()
        assert trustee("systemctl", "is-enabled", "nginx", check=False).stdout == "masked\n"
        trustee.holdfast("doctor")

    def use_a_ticket(self):
        (asker, ask), (approver, approve) = steps("Administrators")
        number = re.search(r"[Tt]icket (\d+)", self.run("ticket", asker, ask))[1]
        self.run("ticket", approver, approve.replace("NUMBER", number))
        wait_for(lambda: self.site()["admins"] == [CY], "the rights")

    def upgrade(self):
        self.machines["operator"].shell("sed -i s/SHOP_TAG=1.0/SHOP_TAG=1.1/ shop/.env")
        for party, command in steps("Upgrade"):
            self.run("upgrade", party, command)
        wait_for(lambda: self.site_if_up().get("version") == "1.1", "the upgrade")

    def load(self, stop):
        for number in itertools.count():
            with contextlib.suppress(OSError, http.client.HTTPException):
                self.site(sign_up=f"new{number}@example.org")
            if stop.wait(0.2):
                return

    def await_watcher(self, server):
        size = int(server("curl", "-sf", "http://127.0.0.1:8480/log/checkpoint").stdout.splitlines()[1])
        copy = self.machines["overseer"].path("/var/lib/holdfast-watch/log/checkpoint")
        wait_for(lambda: int(copy.read_text().splitlines()[1]) >= size, "the watcher's copy")

    def lose_the_machine(self):
        lost, stop = self.machines["trustee"], threading.Event()
        lost.shell("holdfast workload snapshot shop; holdfast backup")
        load = threading.Thread(target=self.load, args=[stop], daemon=True)
        load.start()
        self.sign_in(BO)
        self.my_data("DELETE", "/v1/subjects/2")
        wait_for(lambda: BO not in self.site()["users"], "the erasure")
        self.await_watcher(lost)
        self.world.destroy(lost)
        stop.set()
        load.join()

    def restore(self):
        new = self.machines["trustee"] = self.world.boot("second", self.world.disk("place"))
        self.world.send(self.machines["overseer"], "/var/lib/holdfast-watch/log", new)
        for party, command in steps("A lost machine"):
            self.run("lost machine", party, command)
        for name in ("hf.example", "shop.example"):
            self.world.point(name, new)
        new.shell(f"install -D -m 600 /dev/stdin {WORK}/signing/custodian.signing.key", input=self.signing_key)
        site = wait_for(self.site_if_up, "the restored site")
        assert site["version"] == "1.1" and site["users"][:3] == [ANA, CY, "di@example.org"] and site["orders"] == ["Austin"], site
        assert "2.png" not in site["uploads"] and not site["admins"]
        assert new.path(f"{WORK}/clients/gateway.uploads.key").exists()
        self.sign_in(ANA)
        assert "Austin" in self.my_data("GET", "/v1/subjects/1/export")

    def hand_over(self):
        self.site(sign_up="last@example.org")
        before = self.site()
        successor = self.machines["successor"] = self.world.boot("third", self.world.disk("other-place"))
        self.world.point("new.example", successor)
        operator, old, overseer = (self.machines[party] for party in ("operator", "trustee", "overseer"))
        sent = {"fetch": [(operator, "/root/shop/current.signed", successor), (operator, "/root/shop/current.signed", overseer)],
                " init ": [(successor, f"{WORK}/next.yaml", operator)],
                "sign next.yaml": [(operator, "/root/shop/next.signed", overseer)], "sign next.signed": [(overseer, "/root/next.signed", successor)],
                "--party newco": [(old, f"{WORK}/clients/newco.crt", successor), (old, f"{WORK}/clients/newco.key", successor),
                                  (old, f"{WORK}/tls/ca.crt", successor, "/root/old-ca.crt")]}
        for party, command in handover_steps():
            if "--address" in command:
                self.world.point("shop.example", successor)
            if "--confirm" in command:
                assert wait_for(self.site_if_up, "the successor's site") == before
            self.run("handover", party, command)
            for transfer in itertools.chain(*(files for words, files in sent.items() if words in command)):
                self.world.send(*transfer)
        wait_for(lambda: sum(each.is_file() for each in (self.world.folder / "place").rglob("*")) == 1, "only the marker at the old place")
        self.sign_in(ANA, "new.example")
        self.await_watcher(successor)
        overseer("systemctl", "start", "holdfast-escrow")
        assert "shop" in operator("holdfast", "workload", "list").stdout
        successor.holdfast("doctor")

    def verify(self):
        ((party, command),) = steps("Verify")
        assert self.run("verify", party, command).splitlines()[-1].startswith("GOOD")
        print(f"commands: {dict(self.counts)}; {self.counts.total()} in all")
        assert self.counts["production"] <= 12 and self.counts["lost machine"] <= 3 and self.counts.total() <= 30


def test_a_life_takes_only_the_printed_commands(tmp_path):
    build_images(tmp_path / "images")
    print(f"the terminals and journals are in {tmp_path}")
    subprocess.run(["unshare", "--mount", "--net", sys.executable, "-B", __file__, tmp_path], check=True,
                   env=os.environ | compose_tools.compose_environment() | {"DEB": os.path.abspath(os.environ["DEB"])})


if __name__ == "__main__":
    with contextlib.ExitStack() as stack:
        life = Life(pathlib.Path(sys.argv[1]), stack)
        for part in (life.go_to_production, life.use_in_production, life.use_a_ticket, life.upgrade, life.lose_the_machine, life.restore,
                     life.hand_over, life.verify):
            part()
