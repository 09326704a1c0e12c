"""A server with unique addresses, consent, tickets, an emergency and notices, which tests back up and restore."""
import json
import shutil

from holdfast import Holdfast, run

JSON, NDJSON = {"Content-Type": "application/json"}, {"Content-Type": "application/x-ndjson"}
FLOWS = """flows:
  letters: {to: app-us, use: marketing.communications.email, basis: consent, gives: {profile: {email: clear}}}
  offers: {to: app-us, use: marketing.advertising, gives: {profile: {email: clear}}}
  login: {to: app-us, use: essential.service, gives: {profile: {language: clear}}, finds: profile.email}
  parcels: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, erase-within: 14d}
  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, by: request, approved-by: trustee, for-at-most: 4h,
         subjects-at-most: 20}
  rescue: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 9 subjects per day, by: emergency}
"""


def with_scenario(text):
    text = text.replace("  views:\n    from:", "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:")
    return text.replace("flows:\n", FLOWS, 1) + "  emergency: {signed-by: trustee, for-at-most: 4h}\n"


class Scenario(Holdfast):
    def __init__(self, folder):
        super().__init__(folder)
        self.backups = 0
        self.start(adopt=False)
        self.adopt(edit=with_scenario)
        self.adopted = True

    def start(self, adopt=True):
        super().start(adopt)
        self.app, self.operator, self.trustee = (self.client(name) for name in ("app-us", "bytedance", "oracle"))
        return self

    def put(self, subject, headers=None, method="PUT", **fields):
        return self.app.call(method, f"/v1/collections/profile/subjects/{subject}", json.dumps(fields), {**JSON, **(headers or {})})

    def read(self, subject, flow="account"):
        return self.app.call("GET", f"/v1/flows/{flow}/subjects/{subject}")

    def erase(self, subject, headers=None):
        return self.app.call("DELETE", f"/v1/subjects/{subject}", None, headers)

    def choose(self, subject, use, choice, headers=None):
        return self.app.call("PUT", f"/v1/subjects/{subject}/choices/{use}", json.dumps({"choice": choice}), {**JSON, **(headers or {})})

    def ask_ticket(self, headers=None, purpose="a lost login"):
        return self.operator.call("POST", "/v1/tickets", json.dumps({"flow": "desk", "purpose": purpose}), {**JSON, **(headers or {})})

    def by_ticket(self, subject, ticket):
        return self.operator.call("GET", f"/v1/flows/desk/subjects/{subject}", None, {"Holdfast-Ticket": str(ticket)})

    def sign_order(self, *words):
        """The order that the command would give, signed by the trustee and not yet given."""
        file = self.folder / "next.order"
        file.unlink(missing_ok=True)
        run(*words, "--key", self.folder / "oracle.key", "--dir", self.dir, "-o", file)
        return file.read_bytes()

    def give(self, order):
        return self.trustee.call("POST", "/v1/orders", order, {"Content-Type": "text/plain"})

    def notices(self):
        return self.operator.call("GET", "/v1/notices").json()["notices"]

    def backup(self):
        self.backups += 1
        records = self.folder / f"backup-{self.backups}"
        places = {"directory": str(records), "keys_directory": f"{records}-keys"}
        assert self.trustee.call("POST", "/v1/backup", json.dumps(places), JSON).status == 204
        return records

    def restore(self, records, keys=None):
        self.stop()
        shutil.rmtree(self.dir / "data")
        run("restore", records, "--keys", f"{keys or records}-keys", "--to", self.dir / "data")
        self.start().settle()
