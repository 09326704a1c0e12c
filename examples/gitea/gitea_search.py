"""Searches everything that Gitea stores for people's markers. It uses pg_dump, git and curl, and neither the mirror nor its mapping."""
import re
import urllib.parse
from collections.abc import Iterator
from xml.etree import ElementTree

from gitea_people import Person
from gitea_site import Site
from site_demo import expect

# Where something is stored, and its bytes.
Item = tuple[str, bytes]


def run_for_each(site: Site, container: str, command: str, arguments: list[str]) -> bytes:
    """One shell runs them all, because the overseer gets a finding for each `workload exec`."""
    return bytes(site.execute(container, "sh", "-ec", f"for each; do {command}; done", "sh", *arguments))


def read_tables(site: Site) -> Iterator[Item]:
    dump = site.execute("database", "pg_dump", "-U", "gitea", "gitea")
    for part in re.split(rb"(?m)^(?=COPY )", dump):
        yield f"table {part.split()[1].decode()}" if part.startswith(b"COPY ") else "schema", part


def read_folders(site: Site) -> Iterator[Item]:
    for volume, mount in (("uploads", "/data"), ("gitea", "/var/lib/gitea")):
        for path in (site.volumes / volume).rglob("*"):
            name = path.relative_to(site.volumes / volume)
            yield f"folder {mount}/{name.parts[0]}", bytes(name) + b"\n" + (path.read_bytes() if path.is_file() else b"")
    # Git compresses its objects.
    repositories = [f"/data/{path.relative_to(site.volumes / 'uploads')}" for path in (site.volumes / "uploads").rglob("*.git")]
    yield "folder /data/repositories", run_for_each(site, "app", 'git --git-dir="$each" cat-file --batch-all-objects --batch', repositories)


def read_object_versions(site: Site) -> Iterator[Item]:
    listing = ElementTree.fromstring(site.execute("storage", "s3.sh", "?versions="))
    expect(listing.findtext("{*}IsTruncated") == "false", "all object versions in one listing")
    for place, is_latest in (("S3, current objects", True), ("S3, old versions", False)):
        suffixes = [f"/{urllib.parse.quote(each.findtext('{*}Key', ''))}?versionId={each.findtext('{*}VersionId')}"
                    for each in listing.findall("{*}Version") if (each.findtext("{*}IsLatest") == "true") == is_latest]
        yield place, run_for_each(site, "storage", 's3.sh "$each"', suffixes)


def search(site: Site, *people: Person) -> list[dict[str, set[str]]]:
    """Returns for each person what was found, by place. Their user name counts as a marker where it is a whole word."""
    items = [*read_tables(site), *read_folders(site), *read_object_versions(site)]
    results = []
    for person in people:
        patterns = {what: re.escape(marker) for what, marker in person.markers.items()} | {"user name": rf"[\s/\"]{person.name}[\s/\"]"}
        found: dict[str, set[str]] = {}
        for place, content in items:
            if matches := {what for what, pattern in patterns.items() if re.search(pattern.encode(), content)}:
                found.setdefault(place, set()).update(matches)
        results.append(found)
    return results
