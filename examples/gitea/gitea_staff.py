"""The operator's former administrator needs a ticket: what that account can read."""
import contextlib
import time
import urllib.parse

from app_staff import Tickets
from gitea_people import Account, Person
from gitea_site import Site
from site_demo import expect


def credentials(account: Account) -> dict[str, dict[str, str]]:
    """The request headers of a new browser session, and of a new token."""
    form = urllib.parse.urlencode({"user_name": account.name, "password": account.password})
    with contextlib.closing(account.port.connect()) as connection:
        connection.request("POST", "/user/login", form, {"Content-Type": "application/x-www-form-urlencoded"})
        cookies = dict(each.split(";")[0].split("=", 1) for each in connection.getresponse().headers.get_all("Set-Cookie") or [])
    token = account.call("POST", f"/users/{account.name}/tokens", {"name": f"script-{time.time_ns()}", "scopes": ["all"]})
    return {"cookie": {"Cookie": "; ".join(map("=".join, cookies.items()))}, "token": {"Authorization": f"token {token['sha1']}"}}


class Staff(Tickets):
    def __init__(self, site: Site, person: Person) -> None:
        super().__init__(site, str(site.administrator.call("GET", "/user")["id"]))
        self.person, self.name, self.credentials = person, site.administrator.name, credentials(site.administrator)

    def can_read(self) -> dict[str, bool]:
        """Asks for the administrators' list of addresses, with the same cookie and token each time."""
        paths = {"cookie": "/-/admin/emails", "token": "/api/v1/admin/emails"}
        return {name: self.person.email.encode() in self.site.port.fetch(path, headers=self.credentials[name])[1] for name, path in paths.items()}

    def expect_access(self, has_access: bool) -> None:
        expect(set(found := self.can_read().values()) == {has_access}, f"access to be {has_access} by cookie and token, but got {found}")
        print(f"With its cookie and its token, the account {self.name} "
              f"{'reads' if has_access else 'is refused'} {self.person.name}'s address.")
