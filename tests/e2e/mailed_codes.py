"""An installation whose people sign in with mailed codes."""
import contextlib
import json
import re

import yaml
from holdfast import Holdfast
from mail_rig import Mailbox
from network.test_sign_in import JSON, Browser

RELAY, LOGIN = "mailer", ("holdfast", "the relay's password")


def with_codes(text, port, relay=RELAY, writer="app-us", mark="boolean"):
    document = yaml.safe_load(text)
    document["parties"].setdefault(relay, {"role": "recipient", "country": "IE"})
    document["parties"]["oracle"]["may-delegate"] = ["read"]
    document["auditors"], document["changes"]["suspend"] = ["treasury"], {"signed-by": "overseer"}
    document["collections"]["login"] = {
        "from": [writer], "keep": "1y", "find-by": {"address": "email"},
        "fields": {"address": {"type": "text", "category": "user.contact.email"}, "verified": {"type": mark, "category": "user.account.settings"}}}
    document["subjects"]["mail-sign-in"] = {"address": "login.address", "verified": "login.verified",
                                            "relay": {"party": relay, "host": Mailbox.host, "port": port}}
    return yaml.safe_dump(document, width=1000, sort_keys=False)


def configure(server, mailbox, **more):
    path, password = server.dir / "holdfast.yaml", server.dir / "keys/mail.password"
    config = yaml.safe_load(path.read_text())
    if mailbox.login:
        password.touch(0o600)
        password.write_text(mailbox.login[1] + "\n")
        more |= {"user": mailbox.login[0], "password-file": "keys/mail.password"}
    config["console"]["mail"] = {"from": "my-data@trustee.example", "ca-file": str(mailbox.ca_file), **more}
    path.write_text(yaml.safe_dump(config | {"log-level": "debug"}))


def set_address(client, subject, address, verified=True):
    answer = client.call("PUT", f"/v1/collections/login/subjects/{subject}", json.dumps({"address": address, "verified": verified}), JSON)
    assert answer.status < 300, answer.body


def code_in(mail):
    return re.search(r"\b[0-9A-Z]{4}-[0-9A-Z]{4}\b", mail.text)[0]


class Visitor(Browser):
    def __init__(self, server, address):
        super().__init__(server)
        self.address = address

    def request_code(self, language="en"):
        return self.call("POST", "/console-api/mail", json.dumps({"address": self.address, "language": language}), JSON)

    def enter_code(self, code):
        return self.call("POST", "/console-api/mail/code", json.dumps({"address": self.address, "code": code}), JSON)

    def receive_code(self, mailbox):
        answer = self.request_code()
        assert answer.status == 202, answer.body
        return code_in(mailbox.next())

    def sign_in(self, mailbox):
        answer = self.enter_code(self.receive_code(mailbox))
        assert answer.status == 200, answer.body
        return self


@contextlib.contextmanager
def serving(folder, **terms):
    """Yields the server, whose `mailbox` is its relay."""
    with Mailbox(folder, login=LOGIN) as mailbox:
        server = Holdfast(folder)
        server.mailbox = mailbox
        configure(server, mailbox)
        try:
            server.start(adopt=False).adopt(edit=lambda text: with_codes(text, mailbox.port, **terms))
            yield server
        finally:
            assert server.stop() == 0
