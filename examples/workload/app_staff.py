"""The parties' commands that make an app's former administrator work by ticket."""
import contextlib
import json
import time
from collections.abc import Iterator

from app_site import AppSite
from deployment import TRUSTEE

STAFF = "support-us"


class Tickets:
    def __init__(self, site: AppSite, account_id: str) -> None:
        self.site, self.holdfast, self.account_id = site, site.deployment.holdfast, account_id

    def await_rights(self, ticket: str, state: str) -> None:
        def has_state() -> bool:
            tickets = json.loads(self.holdfast("ticket", "list", "--json", shows="nothing"))["tickets"]
            return any((str(each["ticket"]), each.get("rights")) == (ticket, state) for each in tickets)
        begun = time.monotonic()
        self.site.wait(has_state, f"the rights to be {state}")
        print(f"The mirror has reported the rights as {state} after {time.monotonic() - begun:.1f} s.")

    @contextlib.contextmanager
    def ticket(self, purpose: str) -> Iterator[None]:
        asked = self.holdfast("ticket", "ask", self.site.workload, "--account", self.account_id, "--engineer", "Example Engineer",
                              "--purpose", purpose, "--for", "1h", "--as", STAFF)
        number = asked.split()[1].rstrip(":")
        self.holdfast("ticket", "approve", number, "--yes", "--key", self.site.deployment.key(TRUSTEE), shows="last")
        self.await_rights(number, "granted")
        yield
        self.holdfast("ticket", "end", number, "--as", STAFF)
        self.await_rights(number, "ended")
