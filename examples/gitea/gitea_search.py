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


def read_tables(site: Site) -> Iterator[Item]:
    dump = site.execute("database", "sh", "-c", "PGPASSWORD=$(cat /run/secrets/database-password) "
                        "/usr/lib/postgresql/*/bin/pg_dump --host 127.0.0.1 --username gitea postgres")
    for part in re.split(rb"(?m)^(?=COPY )", dump):
        yield f"table {part.split()[1].decode()}" if part.startswith(b"COPY ") else "schema", part


def read_folders(site: Site) -> Iterator[Item]:
    for volume, mount in (("uploads", "/data"), ("gitea", "/var/lib/gitea")):
        for path in (site.volumes / volume).rglob("*"):
            name = path.relative_to(site.volumes / volume)
            place = f"folder {mount}/{name.parts[0]}"
            yield place, bytes(name) + b"\n" + (path.read_bytes() if path.is_file() else b"")
            if path.suffix == ".git":  # Git compresses its objects.
                yield place, site.execute("app", "git", f"--git-dir={mount}/{name}", "cat-file", "--batch-all-objects", "--batch")


def read_object_versions(site: Site) -> Iterator[Item]:
    listing = ElementTree.fromstring(site.execute("app", "sh", "/srv/s3.sh", "?versions="))
    expect(listing.findtext("{*}IsTruncated") == "false", "all object versions in one listing")
    for version in listing.findall("{*}Version"):
        suffix = f"/{urllib.parse.quote(version.findtext('{*}Key', ''))}?versionId={version.findtext('{*}VersionId')}"
        place = "S3, current objects" if version.findtext("{*}IsLatest") == "true" else "S3, old versions"
        yield place, site.execute("app", "sh", "/srv/s3.sh", suffix)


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
