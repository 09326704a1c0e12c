"""The confined Gitea, with its administrator and the mirror's account."""
import contextlib
import json
import pathlib
import secrets
from collections.abc import Callable

import yaml  # type: ignore[import]

from app_site import AppSite
from gitea_before import FormerGitea
from gitea_images import HERE, IMAGES, build_images
from gitea_people import Account, Person

WORKLOAD, HOST = "gitea", "gitea.localhost"
VOLUMES = f"state/workloads/{WORKLOAD}/volumes"
MIRROR_USER = "holdfast-mirror"
CREATE_MIRROR_ACCOUNT = (f"gitea admin user create --username {MIRROR_USER} --email mirror@trustee.example --random-password "
                         "--must-change-password=false >/dev/null; umask 077; "
                         f"gitea admin user generate-access-token --username {MIRROR_USER} --scopes write:admin --raw >/var/lib/gitea/mirror-token")


class Site(AppSite):
    title, workload, health_path = "Gitea", WORKLOAD, "/api/healthz"
    loads = ("database=existing/database.dump", "gitea=existing/gitea", "uploads=existing/uploads", "storage=existing/storage")
    has_tickets = True  # The agreement has `rights: mirror`.

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(binary, folder, cleanup, HERE, {service: IMAGES / service for service in build_images()})
        self.administrator = Account(self.port, "keeper", secrets.token_hex(8))

    def create_administrator(self, execute: Callable[..., bytes]) -> None:
        execute("app", "gitea", "admin", "user", "create", "--admin", "--username", self.administrator.name, "--email", "keeper@gitea.example",
                "--password", self.administrator.password, "--must-change-password=false")

    def use_former_host(self, *names: str) -> list[Person]:
        """People use Gitea before Holdfast exists. Its administrator then stops it, and copies its data."""
        host = FormerGitea(self)
        with host.serving():
            self.create_administrator(host.execute)
            people = [Person(self.administrator, name) for name in names]
            for person in people:
                person.move_in()
        return people

    def switch_clean_up_off(self) -> None:
        """Changes the mapping so that the mirror removes nothing after Gitea's own deletion."""
        mapping = yaml.safe_load((HERE / "mirror.yaml").read_text())
        for collection in mapping["collections"].values():
            collection.get("people", {}).pop("clean-up", None)
            for files in collection.get("files", {}).values():
                files["report-only"] = True
        (self.folder / "mirror.yaml").write_text(yaml.safe_dump(mapping, sort_keys=False))

    def start_with_existing_data(self, *options: str) -> None:
        super().start_with_existing_data(*options)
        self.create_mirror_account()
        self.wait_for_mirror()

    def create_mirror_account(self) -> None:
        """Its password is discarded, and its token stays in Gitea's volume, so nobody sees either."""
        self.deployment.holdfast(*self.exec_words("app", "sh", "-ec", CREATE_MIRROR_ACCOUNT))
        account = int(json.loads(self.port.fetch(f"/api/v1/users/{MIRROR_USER}")[1])["id"])
        if self.has_tickets:
            self.except_from_tickets(account)
        promotion = f'UPDATE "user" SET is_admin = true WHERE id = {account}'
        self.deployment.holdfast(*self.exec_words("database", "psql", "-U", "gitea", "-c", promotion))

    def except_from_tickets(self, account: int) -> None:
        """`holdfast dev` signs and adopts the agreement when it is saved."""
        def version() -> int:
            return int(json.loads(self.deployment.holdfast("status", "--as", self.trustee, "--json", shows="nothing"))["version"])
        before = version()
        self.edit("agreement.yaml", "rights: mirror}", f"rights: mirror, except: [{account}]}}")
        print(f"The parties sign a version in which the mirror's account needs no ticket: except: [{account}]")
        self.wait(lambda: version() > before, "that version")
        self.wait_for_mirror()
