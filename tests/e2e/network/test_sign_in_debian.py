"""Sign-in through Debian's mail server chasquid and its OpenID provider Glewlwyd."""
import contextlib
import email
import email.policy
import json
import shutil
import sqlite3
import subprocess
import types

import pytest
import yaml
from cryptography.hazmat.primitives import serialization
from debian_servers import running, unpack
from holdfast import Client, Holdfast, free_port
from issuers import KEY
from mail_rig import Mailbox
from mailed_codes import JSON, Browser, Visitor, code_in, configure, set_address, with_codes

pytestmark = [pytest.mark.full, pytest.mark.skipif(not shutil.which("apt-get"), reason="needs Debian's packages")]
PASSWORD = "a password: of + and %"


@pytest.fixture
def server(tmp_path):
    holdfast = Holdfast(tmp_path)
    yield holdfast
    holdfast.stop()


@pytest.fixture
def relay(tmp_path):
    """Requires STARTTLS and a login. Both domains are its own, so no mail leaves it. It appends each mail to a file in `inbox`."""
    root, port, ca_file = unpack("chasquid", tmp_path / "chasquid"), free_port(), Mailbox(tmp_path).ca_file
    for name in ("certs/localhost", "domains/example.org", "domains/trustee.example", "inbox"):
        (root / name).mkdir(parents=True)
    shutil.copy(ca_file, root / "certs/localhost/fullchain.pem")
    shutil.copy(ca_file.with_suffix(".key"), root / "certs/localhost/privkey.pem")
    settings = {"hostname": "localhost", "smtp_address": "127.0.0.1:0", "submission_address": f"127.0.0.1:{port}",
                "submission_over_tls_address": "127.0.0.1:0", "data_dir": root / "data", "mail_log_path": root / "mail.log",
                "mail_delivery_agent_bin": "tee", "mail_delivery_agent_args": root / "inbox/%to_user%"}
    (root / "chasquid.conf").write_text("".join(f'{name}: "{value}"\n' for name, value in settings.items()))
    for user in ("my-data@trustee.example", "ana@example.org"):
        subprocess.run([root / "usr/bin/chasquid-util", f"-C={root}", "user-add", user, f"--password={PASSWORD}"], check=True)
    with running(root, [root / "usr/bin/chasquid", "-config_dir", root], port):
        yield types.SimpleNamespace(port=port, ca_file=ca_file, login=("my-data@trustee.example", PASSWORD), inbox=root / "inbox")


def test_a_mailed_code_passes_a_real_relay(server, relay):
    configure(server, relay)
    server.start(adopt=False).adopt(edit=lambda text: with_codes(text, relay.port))
    for name in ("ana", "ben"):
        set_address(server.client("app-us"), name, f"{name}@example.org")
    ana, delivered = Visitor(server, "Ana@Example.org"), relay.inbox / "ana"
    assert ana.request_code("fr").status == 202
    server.wait_for(lambda: delivered.exists() and delivered.stat().st_size > 0)
    mail = email.message_from_bytes(delivered.read_bytes(), policy=email.policy.default)
    assert "ESMTPSA" in mail["Received"] and "ana@example.org" in mail["To"] and not mail.defects
    assert ana.enter_code(code_in(types.SimpleNamespace(text=mail.get_content()))).status == 200
    assert ana.call("GET", "/v1/subjects/ana/export").status == 200

    # The relay has no such mailbox. Only the trustee learns that, and not the address.
    assert Visitor(server, "ben@example.org").request_code().status == 202
    log = server.folder / "server.log"
    server.wait_for(lambda: "sign-in.mail.failed" in log.read_text())
    assert "ben@" not in log.read_text()


class Account:
    """Signs in to Glewlwyd by the calls that its pages make."""

    def __init__(self, url, username, password):
        self.client, self.cookie = Client(url, None), {}
        answer = self.call("POST", "/api/auth/", {"username": username, "password": password})
        self.cookie = {"Cookie": answer.headers["Set-Cookie"].split(";")[0]}

    def call(self, method, path, body=None):
        answer = self.client.call(method, path, body and json.dumps(body), JSON | self.cookie)
        assert answer.status < 400, (path, answer.body)
        return answer


@pytest.fixture
def provider(tmp_path):
    """Yields its address, and its administrator."""
    root, port = unpack("glewlwyd", tmp_path / "glewlwyd"), free_port()
    url, modules = f"http://127.0.0.1:{port}", root / "usr/lib/glewlwyd"
    with contextlib.closing(sqlite3.connect(root / "db")) as database:
        database.executescript((root / "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text())
    settings = {"bind_address": "127.0.0.1", "external_url": url, "api_prefix": "api", "login_url": "login.html", "log_mode": "console",
                "user_module_path": modules / "user", "client_module_path": modules / "client", "plugin_module_path": modules / "plugin",
                "user_auth_scheme_module_path": modules / "scheme"}
    lines = [f"port={port}", f'database={{type="sqlite3"; path="{root / "db"}"}}', *(f'{name}="{value}"' for name, value in settings.items())]
    (root / "conf").write_text("\n".join(lines) + "\n")
    with running(root, [root / "usr/bin/glewlwyd", "--config-file", root / "conf"], port):
        admin = Account(url, "admin", "password")  # of every new database
        pem = serialization.Encoding.PEM
        parameters = {
            "iss": f"{url}/api/oidc", "jwt-type": "rsa", "jwt-key-size": "256", "auth-type-code-enabled": True, "allowed-scope": ["openid"],
            "key": KEY.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode(),
            "cert": KEY.public_key().public_bytes(pem, serialization.PublicFormat.SubjectPublicKeyInfo).decode(),
            "pkce-allowed": True, "pkce-required": True, "jwks-show": True, "subject-type": "public",
            "claims": [{"name": "app_user_id", "user-property": "username", "type": "string", "mandatory": True}]}
        admin.call("POST", "/api/mod/plugin/", {"module": "oidc", "name": "oidc", "display_name": "OpenID", "parameters": parameters})
        yield url, admin


def test_a_person_signs_in_at_a_real_provider(server, provider):
    url, admin = provider
    path, secret = server.dir / "holdfast.yaml", server.dir / "keys/openid.secret"
    secret.touch(0o600)
    secret.write_text("s3cret-of.the_client\n")
    config = yaml.safe_load(path.read_text())
    config["console"]["sign-in"] = {"issuer": f"{url}/api/oidc", "client-id": "holdfast", "client-secret": str(secret), "subject": "app_user_id"}
    path.write_text(yaml.safe_dump(config))
    home = server.start().ready["console_url"]
    assert server.deposit(server.client("app-us"), "ana").status == 201
    admin.call("POST", "/api/client/", {
        "client_id": "holdfast", "confidential": True, "password": secret.read_text().strip(), "redirect_uri": [home + "console-api/oidc/back"],
        "authorization_type": ["code"], "token_endpoint_auth_method": ["client_secret_basic"], "scope": []})

    def sign_in(name):
        admin.call("POST", "/api/user/", {"username": name, "password": PASSWORD, "scope": ["openid", "g_profile"]})
        browser, account = Browser(server), Account(url, name, PASSWORD)
        account.call("PUT", "/api/auth/grant/holdfast", {"scope": "openid"})
        there = browser.call("GET", "/console-api/oidc", own=False).headers["Location"]
        back = account.call("GET", there.removeprefix(url) + "&g_continue").headers["Location"]
        assert back.startswith(home), back
        return browser, browser.call("GET", "/" + back.removeprefix(home), own=False).headers["Location"]

    ana, page = sign_in("ana")
    assert page == "/#/my-data", (server.folder / "server.log").read_text()
    assert ana.call("GET", "/v1/subjects/ana/export").status == 200
    assert sign_in("stranger")[1] == "/#/sign-in?failed=vault.subject.unknown"
