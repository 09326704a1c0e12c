"""Reads everything that WordPress stores. It uses MariaDB's own programs, and neither the mirror nor its mapping."""
import re

from wordpress_people import Member
from wordpress_site import Site, as_root

# This omits the counts of terms, which include the member's posts, and transients, which WordPress renews by itself.
ROWS_OF_OTHERS = """
SELECT * FROM wp_users WHERE ID <> {id}; SELECT * FROM wp_usermeta WHERE user_id <> {id};
SELECT * FROM wp_posts WHERE post_author <> {id}; SELECT * FROM wp_comments WHERE comment_ID <> {comment};
SELECT m.* FROM wp_postmeta m JOIN wp_posts p ON p.ID = m.post_id WHERE p.post_author <> {id} ORDER BY 1;
SELECT r.* FROM wp_term_relationships r JOIN wp_posts p ON p.ID = r.object_id WHERE p.post_author <> {id} ORDER BY 1, 2;
SELECT * FROM wp_commentmeta; SELECT * FROM wp_terms; SELECT * FROM wp_options WHERE option_name NOT LIKE '%transient%' ORDER BY 1"""


def query(site: Site, sql: str) -> list[bytes]:
    return site.execute("database", *as_root("mariadb", "--skip-column-names", "-e", sql)).splitlines()


def search(site: Site, member: Member) -> dict[str, set[str]]:
    """Returns what was found, by place. The user name counts as a marker where it is a whole word."""
    patterns = {what: re.escape(marker) for what, marker in member.markers.items()} | {"user name": rf"\b{member.name}\b(?!-)"}
    found: dict[str, set[str]] = {}

    def look(place: str, content: bytes) -> None:
        if matches := {what for what, pattern in patterns.items() if re.search(pattern.encode(), content)}:
            found.setdefault(place, set()).update(matches)

    for part in re.split(rb"(?m)^CREATE TABLE ", site.execute("database", *as_root("mariadb-dump", "--single-transaction"))):
        look("table " + part.split()[0].decode().strip("`"), part)
    for path in (site.volumes / "uploads").rglob("*"):
        content = path.read_bytes() if path.is_file() else b""
        look("names and texts of uploads", path.name.encode() + b"\n" + content)
        if content in member.files.values():
            found.setdefault("pictures", set()).add(path.name)
    return found
