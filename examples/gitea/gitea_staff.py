"""The operator's former administrator needs a ticket: the parties' commands, and what that account can read."""
import contextlib
import json
import time
import urllib.parse
from collections.abc import Iterator

from deployment import TRUSTEE
from gitea_people import Account, Person
from gitea_site import WORKLOAD, Site
from site_demo import expect

STAFF = "support-us"


def credentials(account: Account) -> dict[str, dict[str, str]]:
    """The request headers of a new browser session, and of a new token."""
    form = urllib.parse.urlencode({"user_name": account.name, "password": account.password})
    with contextlib.closing(account.port.connect()) as connection:
        connection.request("POST", "/user/login", form, {"Content-Type": "application/x-www-form-urlencoded"})
        cookies = dict(each.split(";")[0].split("=", 1) for each in connection.getresponse().headers.get_all("Set-Cookie") or [])
    token = account.call("POST", f"/users/{account.name}/tokens", {"name": f"script-{time.time_ns()}", "scopes": ["all"]})
    return {"cookie": {"Cookie": "; ".join(map("=".join, cookies.items()))}, "token": {"Authorization": f"token {token['sha1']}"}}


class Staff:
    def __init__(self, site: Site, person: Person) -> None:
        self.site, self.person, self.holdfast = site, person, site.deployment.holdfast
        self.account_id = str(site.administrator.call("GET", "/user")["id"])
        self.credentials = credentials(site.administrator)

    def can_read(self) -> dict[str, bool]:
        """Asks for the administrators' list of addresses, with the same cookie and token each time."""
        paths = {"cookie": "/-/admin/emails", "token": "/api/v1/admin/emails"}
        return {name: self.person.email.encode() in self.site.port.fetch(path, headers=self.credentials[name])[1] for name, path in paths.items()}

    def expect_access(self, has_access: bool) -> None:
        expect(set(found := self.can_read().values()) == {has_access}, f"access to be {has_access} by cookie and token, but got {found}")
        print(f"With its cookie and its token, the account {self.site.administrator.name} "
              f"{'reads' if has_access else 'is refused'} {self.person.name}'s address.")

    def adopt_term(self) -> None:
        """`holdfast dev` signs and adopts the agreement when it is saved."""
        self.site.wait(lambda: self.reported() == {self.account_id, self.site.mirror_account}, "the mirror's list of administrators")
        self.holdfast("mirror", "status", "--as", TRUSTEE)
        comment = next(line for line in (self.site.folder / "agreement.yaml").read_text().splitlines() if "# staff:" in line)
        term = comment.replace("# ", "").replace("[ID]", f"[{self.site.mirror_account}]")
        self.site.edit("agreement.yaml", comment, term)
        print("The parties sign a version with this line:", term, sep="\n")
        self.site.wait(lambda: self.site.mirror_status()["staff"]["administrators"] == [self.site.mirror_account], "the end of the old rights")
        self.site.wait(lambda: all(port["open"] for port in self.site.deployment.status(WORKLOAD)["ports"]), "the mirror's confirmation")
        self.site.wait(lambda: self.site.port.responds("/api/healthz"), "Gitea")

    def reported(self) -> set[str]:
        report = json.loads(self.holdfast("status", "--as", TRUSTEE, "--json", shows="nothing")).get("mirror", {})
        return set(report.get("staff", {}).get("administrators", []))

    def await_rights(self, ticket: str, state: str) -> None:
        def has_state() -> bool:
            tickets = json.loads(self.holdfast("ticket", "list", "--json", shows="nothing"))["tickets"]
            return any((str(each["ticket"]), each.get("rights")) == (ticket, state) for each in tickets)
        begun = time.monotonic()
        self.site.wait(has_state, f"the rights to be {state}")
        print(f"The mirror has reported the rights as {state} after {time.monotonic() - begun:.1f} s.")

    @contextlib.contextmanager
    def ticket(self, purpose: str) -> Iterator[None]:
        asked = self.holdfast("ticket", "ask", WORKLOAD, "--account", self.account_id, "--engineer", "Example Engineer", "--purpose", purpose,
                              "--for", "1h", "--as", STAFF)
        number = asked.split()[1].rstrip(":")
        self.holdfast("ticket", "approve", number, "--key", self.site.deployment.key(TRUSTEE), shows="last")
        self.await_rights(number, "granted")
        yield
        self.holdfast("ticket", "end", number, "--as", STAFF)
        self.await_rights(number, "ended")
