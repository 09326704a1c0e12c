"""The results of a query by an index across subjects."""
from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any, Dict, List, Mapping, Optional

from .files import Link, links_in
from .release import Release, data_in, version_in


@dataclass(frozen=True)
class QueryResult(Release):
    """One record, which is a release of its own. Only a depositor of the collection gets `subject`, `key`, `deposited` and `version`.

    subject: the hold's id, if the record outlasted its subject's erasure.
    erased_subject: the former id of the erased person, for a record under a legal hold.
    held_until: when the legal hold ends, if the record's subject or a person whom it references was erased.
    links: by the file's `id`, if the query asked for them.
    """
    subject: Optional[str] = None
    key: Optional[str] = None
    deposited: Optional[str] = None
    erased_subject: Optional[str] = None
    held_until: Optional[str] = None
    links: Dict[str, Link] = field(default_factory=dict, hash=False)


@dataclass(frozen=True)
class QueryPage:
    """next: the cursor of the next page. Only None marks the end: an earlier page can be short or empty."""
    records: List[QueryResult]
    next: Optional[str] = None


def query_page_of(page: Mapping[str, Any], text: str) -> QueryPage:
    """`text` is the JSON of `page`. A receipt covers exact bytes, so each record's body is cut from it."""
    decoder, end, results = json.JSONDecoder(), text.index("["), []
    for record in page["records"]:
        start = text.index("{", end)
        end = decoder.raw_decode(text, start)[1]
        optional = {name: record.get(name) for name in ("pseudonym", "subject", "key", "deposited", "erased_subject", "held_until")}
        results.append(QueryResult(record["data"], record["receipt"], record["salt"], data_in(text[start:end]), version_in(record.get("etag")),
                                   referenced=record.get("referenced", []), links=links_in(record), **optional))
    return QueryPage(results, page.get("next"))
