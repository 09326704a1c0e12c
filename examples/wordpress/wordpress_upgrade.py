"""The operator's next image, which has a migration, and the parties' commands for its review."""
import pathlib

import yaml  # type: ignore[import]

from deployment import OPERATOR, OVERSEER, TRUSTEE
from oci_image import file_layer
from wordpress_images import write_app_image
from wordpress_site import Site

MIGRATION = """<?php
$database = new mysqli(...array_map(fn($name) => getenv("WORDPRESS_DB_$name"), ['HOST', 'USER', 'PASSWORD', 'NAME']));
$database->query('ALTER TABLE {table} ADD INDEX IF NOT EXISTS comment_user (user_id)');
"""
MIGRATION_PATH = "/usr/local/lib/migrate.php"


def add_migration_service(compose: pathlib.Path) -> None:
    project = yaml.safe_load(compose.read_text())
    app = project["services"]["app"]
    project["services"]["migrate"] = {"image": app["image"], "command": ["php.default", MIGRATION_PATH], "environment": dict(app["environment"]),
                                      "depends_on": {"database": {"condition": "service_healthy"}}}
    app["depends_on"]["migrate"] = {"condition": "service_completed_successfully"}
    compose.write_text(yaml.safe_dump(project))


def propose(site: Site, table: str) -> None:
    """Submits an image whose migration adds an index to `table`, and returns once the trustee's machine has compared it."""
    script, layout = site.folder / "migrate.php", site.folder / f"app-{table}"
    script.write_text(MIGRATION.format(table=table))
    write_app_image(layout, file_layer({script: MIGRATION_PATH}))
    add_migration_service(site.folder / "compose.yaml")
    for link in "holdfast-images/app.tar", "holdfast-images/migrate.tar", f"state/workloads/{site.workload}/inbox/app.tar":
        (site.folder / link).unlink(missing_ok=True)
        (site.folder / link).symlink_to(layout)
    site.submit(shows="nothing")
    print(f"The operator has submitted version {site.version}, and the trustee has put its image into the inbox.")
    site.wait(lambda: "image of" in show(site, OVERSEER), "the comparison")


def show(site: Site, party: str, *options: str) -> str:
    return site.deployment.holdfast("workload", "show", site.workload, *options, "--as", party, shows="all" if options else "nothing")


def read_changes(site: Site) -> tuple[str, str]:
    """Returns what the overseer reads, and what the operator sees of that."""
    holdfast = site.deployment.holdfast
    site.deployment.show(("workload", "show", site.workload, "--as", OVERSEER))
    summary = show(site, OVERSEER)
    print(summary[summary.index("The trustee's machine"):summary.index("\nThe whole release")], end="")
    ticket = holdfast("ticket", "ask", site.workload, "--code", "--purpose", "review", "--for", "1h", "--as", OVERSEER).split()[1].rstrip(":")
    holdfast("ticket", "approve", ticket, "--yes", "--key", site.deployment.key(TRUSTEE), shows="last")
    difference = show(site, OVERSEER, "--diff", "--ticket", ticket)
    site.deployment.show(("workload", "show", site.workload, "--as", OPERATOR))
    reads = "code read by" + show(site, OPERATOR).partition("code read by")[2].partition("rehearsal ")[0]
    print(reads, end="")
    return difference, reads
