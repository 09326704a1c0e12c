"""The parties' commands that make an app's former administrator work by ticket."""
import contextlib
import json
import time
from collections.abc import Iterator

from app_site import AppSite
from deployment import TRUSTEE

STAFF = "support-us"


class Tickets:
    def __init__(self, site: AppSite, account_id: str, *excepted: str) -> None:
        self.site, self.holdfast, self.account_id, self.excepted = site, site.deployment.holdfast, account_id, list(excepted)

    def adopt_term(self) -> None:
        """`holdfast dev` signs and adopts the agreement when it is saved."""
        self.site.wait(lambda: self.reported() == {self.account_id, *self.excepted}, "the mirror's list of administrators")
        self.holdfast("mirror", "status", "--as", TRUSTEE)
        comment = next(line for line in (self.site.folder / "agreement.yaml").read_text().splitlines() if "# staff:" in line)
        term = comment.replace("# ", "").replace("[ID]", f"[{', '.join(self.excepted)}]")
        self.site.edit("agreement.yaml", comment, term)
        print("The parties sign a version with this line:", term, sep="\n")
        self.site.wait(lambda: self.site.mirror_status()["staff"]["administrators"] == self.excepted, "the end of the old rights")
        self.site.wait(lambda: all(port["open"] for port in self.site.deployment.status(self.site.workload)["ports"]), "the mirror's confirmation")
        # The gateway learns of it a little later, and would log an earlier request as a blocked attempt.
        self.site.wait(lambda: self.site.messages().rpartition("port 'web' is ")[2].startswith("open"), "the gateway to open the port")
        self.site.wait(lambda: self.site.port.responds(self.site.health_path), self.site.title)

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
        asked = self.holdfast("ticket", "ask", self.site.workload, "--account", self.account_id, "--engineer", "Example Engineer",
                              "--purpose", purpose, "--for", "1h", "--as", STAFF)
        number = asked.split()[1].rstrip(":")
        self.holdfast("ticket", "approve", number, "--yes", "--key", self.site.deployment.key(TRUSTEE), shows="last")
        self.await_rights(number, "granted")
        yield
        self.holdfast("ticket", "end", number, "--as", STAFF)
        self.await_rights(number, "ended")
