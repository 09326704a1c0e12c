"""People who use the app and My data. They tell the model all that they send and receive. An action returns true if it was acknowledged."""
import dataclasses
import itertools
import math
import re
import threading
import time

from installation import CUT, log
from mailed_codes import Visitor, code_in
from model import Write, people_in


@dataclasses.dataclass
class Person:
    name: str
    id: str = ""
    address: str = ""
    is_active: bool = True
    session: Visitor | None = None
    receipt: str = ""
    erasure: Write | None = None
    outcome: str | None = None
    seen_in_vault: float = 0
    lock: threading.Lock = dataclasses.field(default_factory=threading.Lock)


class People:
    def __init__(self, site, model):
        self.site, self.model, self.all, self.numbers = site, model, [], itertools.count(1)
        self.served = {}  # for each id, whom the flow last served under it

    def act(self, chance, action, side=""):
        active = [each for each in self.all if each.is_active]
        if action == "sign-up" or not active:
            return self.sign_up() and action == "sign-up"
        person = chance.choice(active + active[-2:])  # The newest people are those whom a snapshot or a backup lacks.
        with person.lock:
            try:
                if action == "sign-in":
                    return self.sign_in(person)
                return person.is_active and (self.in_my_data if side == "my-data" else self.in_app)(person, action)
            except CUT:
                person.session = None
                return False

    def send(self, person, action, side, call):
        write = self.model.begin_write(person.name, action, time.time())
        answer = call(write.item)
        log(f"  {action} {write.item} (id {person.id}) in {side}: {answer.status} {answer.body[:150] if answer.status >= 300 else ''}")
        if 400 <= answer.status < 500:
            write.kind = "refused"
        if not 200 <= answer.status < 300:
            return None
        write.acknowledged = time.time()
        self.model.check_response(f"the {action} in {side}", answer.body.decode(), write.sent, person.name)
        if action in ("sign-up", "rename"):
            person.id, person.address = answer.body.decode(), write.item + "@example.org"
        person.is_active = action != "erase"
        return answer

    def sign_up(self):
        person = Person(f"person{next(self.numbers)}")
        if not self.in_app(person, "sign-up"):
            return False
        self.in_app(person, "export")  # Their id may have been somebody else's.
        self.all.append(person)
        return True

    def in_app(self, person, action):
        # The model expects nothing of a person who has asked for their erasure, so they first see that the site is up.
        if action == "erase" and not self.read_page(person):
            return False
        return bool(self.send(person, action, "the app", lambda item: self.site.visit(action, person.name, item)))

    def sign_in(self, person):
        mailbox, visitor = self.site.mailbox, Visitor(self.site.trustee, person.address)
        known, person.session = len(mailbox.mails), None
        if visitor.request_code().status != 202:
            return False
        with mailbox.changed:
            mails = mailbox.changed.wait_for(lambda: [each for each in mailbox.mails[known:] if person.address in each.recipients], 2)
        if not mails or visitor.enter_code(code_in(mails[-1])).status != 200:
            return False
        person.session = visitor
        return self.in_my_data(person, "export", may_sign_in=False)

    def in_my_data(self, person, action, may_sign_in=True):
        subject = person.session and person.session.session().get("subject")
        if not subject:
            return may_sign_in and self.sign_in(person) and self.in_my_data(person, action, False)
        method, path = {"export": ("GET", "/export"), "restrict": ("PUT", "/restriction"), "erase": ("DELETE", "")}[action]
        sent = time.time()
        answer = self.send(person, action, "My data", lambda _: person.session.call(method, f"/v1/subjects/{subject}{path}"))
        if answer and action == "erase":
            person.erasure = self.model.note_erased_in_vault(person.name, sent, time.time())
            person.receipt = answer.json()["token"]
        return bool(answer)

    def read_receipt(self, person):
        """True if nothing more is to come."""
        sent = time.time()
        if not person.receipt or self.model.is_checked(person.name, sent):
            return True
        answer = self.site.call("GET", f"/v1/erasures/{person.receipt}")
        if answer.status != 200:
            return answer.status == 409 and self.model.may_have_lost(person.erasure)
        app = next(each for each in answer.json()["recipients"] if each["party"] == "site-us")
        person.outcome = app.get("outcome")
        if person.outcome == "checked":
            log(f"  the receipt of {person.name} says checked")
            self.model.checked[person.name] = sent, time.time()
        return app["finished"]

    def read_page(self, person):
        """The text is empty without an account, and None without a response."""
        sent, answer = time.time(), self.site.visit("page", person.name)
        if answer.status not in (200, 404):
            return None
        self.model.check_page(person.name, answer.body.decode(), sent)
        person.is_active &= answer.status == 200
        return answer.body.decode()

    def read_files(self, person):
        """Only its row names a scan, so nothing can erase the file of one that was never committed."""
        names = ",".join(each.item.replace("item", "scan") if each.kind == "scan" else each.item
                         for each in self.model.writes_of(person.name, "upload", "scan") if each.kind == "upload" or each.acknowledged < math.inf)
        sent, answer = time.time(), self.site.visit("files", person.id, names)
        if answer.status == 200:
            self.model.check_response("the app's folder of uploads", answer.body.decode(), sent, person.name)

    def read_flow(self, person):
        sent, answer = time.time(), self.site.call("GET", f"/v1/flows/partner/subjects/{person.id}", "app-us")
        self.model.check_flow(answer.body.decode(), sent)
        if person.name in people_in(answer.body.decode()):
            person.seen_in_vault, self.served[person.id] = sent, person.name
        elif answer.status == 404 and person.seen_in_vault and self.model.writes_of(person.name, "erase"):
            self.model.note_erased_in_vault(person.name, person.seen_in_vault, time.time())
            person.seen_in_vault = 0
        return answer

    def have_kept_their_ids(self):
        """True if the contested rows are those of the vault's people. A restarted MariaDB puts all in doubt, and some then change their address."""
        ids = [re.findall(r"\d+", each["key"])[0] for each in self.site.mirror_status()["rejected"] if each["code"] == "mirror.subject.reused"]
        assert ids, "the mirror no longer lists any"
        return all(self.site.query(f"SELECT login FROM users WHERE id = {each}").strip() == self.served.get(each) for each in ids)

    def read_rows(self):
        answer = self.site.visit("unfound")
        if answer.status == 200:
            self.model.check_rows(answer.body.decode())
        return answer.status == 200

    def look_at(self, person):
        self.read_receipt(person)
        self.read_flow(person)
        self.read_page(person)
        self.read_files(person)
        self.read_rows()
