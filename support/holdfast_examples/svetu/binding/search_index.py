"""Checks the search index: OpenSearch through its own API, or else the example's table search_documents."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import quote, urlsplit

from holdfast import ComplaintMatcher, HttpClient, HttpResponse, Unknown, World, without_complaints
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.svetu.binding.api import LISTINGS, Listing, summarise_ids
from holdfast_examples.svetu.binding.market import Marketplace, market_of
from holdfast_examples.svetu.binding.settings import OpenSearchIndex

_TIMEOUT_S = 3.0  # the promised time for a response
_PAGE_SIZE = 1000
_INDEXED_FIELDS = ("title", "price", "category_id")
_SELECT_FOR_SALE = "SELECT id, title, price, category_id FROM listings WHERE status = 'active' AND NOT is_deleted"
_SELECT_TABLE_MISMATCHES = """
SELECT coalesce(l.id, d.listing_id) AS id, d.listing_id IS NOT NULL AS found,
  coalesce(l.status = 'active' AND NOT l.is_deleted, false) AS for_sale
FROM listings l FULL JOIN search_documents d ON d.listing_id = l.id
WHERE (coalesce(l.status = 'active' AND NOT l.is_deleted, false)) <> (d.listing_id IS NOT NULL)
  OR (d.price, d.category_id) <> (l.price, l.category_id)
  OR NOT tsvector_to_array(d.document) @> tsvector_to_array(to_tsvector('simple', l.title))
"""
_PROBLEMS = {  # by (whether the listing is in the index, whether it is for sale)
    (True, False): "removed listings are still in the search index",
    (False, True): "listings that are for sale are missing from the search index",
    (True, True): "the search index has a wrong title, price or category",
}


class OpenSearchFailed(Exception):
    """OpenSearch could not answer a request. The message says why."""


class OpenSearch:
    """A client that only reads. Its methods raise OpenSearchFailed, or Unknown if the profile is at fault."""

    def __init__(self, system: Marketplace, index: OpenSearchIndex) -> None:
        self._index = index
        url = urlsplit(index.url.rstrip("/"))
        base = url.geturl()
        if url.hostname and re.fullmatch(r"[\w-]+", url.hostname):  # a service; the observer is in another namespace
            base = base.replace(f"//{url.hostname}", f"//{system.platform.host_of(system.namespace, url.hostname)}", 1)
        self._client = HttpClient(system.observer, base, url.netloc, system.run, system.trust.tls_for_request)
        login = base64.b64encode(f"{index.user}:{system.secret(index.password)}".encode()).decode()
        # Empty headers are not sent. OpenSearch 3 rejects a request id that is not 32 hexadecimal digits.
        self._headers = {"Authorization": f"Basic {login}" if index.password else "", "X-Request-ID": ""}

    def is_red(self) -> bool:
        """Return whether a primary shard of the index is unassigned."""
        return bool(self._ask("GET", f"/_cluster/health/{self._name}?timeout=1s").json_field("status") == "red")

    def finds(self, listing: Listing) -> bool:
        """Return whether a search for the listing's title finds it."""
        query = {"bool": {"must": {"match": {"title": listing.title}}, "filter": {"ids": {"values": [listing.id]}}}}
        return bool(self._search({"query": query, "_source": False}))

    def documents(self) -> Iterator[tuple[int, Row]]:
        """Yield the listing id and the fields of every document."""
        request: dict[str, Any] = {
            "size": _PAGE_SIZE,
            "_source": [*_INDEXED_FIELDS, "status"],
            "sort": [{"id": {"order": "asc", "unmapped_type": "long"}}],
        }
        while hits := self._search(request):
            yield from ((int(hit["_id"]), hit["_source"]) for hit in hits if hit["_id"].isdecimal())
            request["search_after"] = hits[-1]["sort"]

    @property
    def _name(self) -> str:
        return quote(self._index.index)

    def _search(self, request: Mapping[str, Any]) -> Sequence[Mapping[str, Any]]:
        response = self._ask("POST", f"/{self._name}/_search?allow_partial_search_results=false", request)
        hits = response.json_field("hits.hits")
        if not isinstance(hits, list):
            raise Unknown(f"{self._index.url} does not respond like OpenSearch; check `own.search_index.url`")
        return hits

    def _ask(self, method: str, path: str, body: Any = None) -> HttpResponse:
        response = self._client.send(method, path, body, self._headers, _TIMEOUT_S)
        if response.failure in ("unresolved", "untrusted") or response.status in (400, 401, 403):
            raise Unknown(
                f"holdfast cannot query OpenSearch at {self._index.url}; check `own.search_index`: {response}"
            )
        if response.json_field("error.type") == "index_not_found_exception":
            raise OpenSearchFailed(f"OpenSearch has no index {self._index.index}")
        if response.status != 200:
            raise OpenSearchFailed(f"OpenSearch at {self._index.url} failed: {response}")
        return response


def opensearch_problems(system: Marketplace, index: OpenSearchIndex, listings: Sequence[Listing]) -> list[str]:
    """Return a message if OpenSearch is down or its index is red, and one for each listing that it does not find."""
    opensearch = OpenSearch(system, index)
    try:
        missing = [listing for listing in listings if not opensearch.finds(listing)]
        if opensearch.is_red():
            return [f"the status of the index {index.index} is red"]
    except OpenSearchFailed as error:
        return [str(error)]
    return [f"OpenSearch does not find listing {listing.id}, which is for sale" for listing in missing]


def table_mismatches(system: Marketplace) -> list[Row]:
    """Return `id`, `found` and `for_sale` of each listing whose row in search_documents is wrong or missing."""
    return system.stored(LISTINGS, _SELECT_TABLE_MISMATCHES)


def opensearch_mismatches(stored: Sequence[Row], documents: Mapping[int, Row]) -> list[Row]:
    """Compare the rows that are for sale with the documents, and return the same as `table_mismatches`.

    The index may also hold drafts and sold listings, as long as their `status` says so.
    """
    for_sale = {int(row["id"]): row for row in stored}
    found = {number: fields for number, fields in documents.items() if fields.get("status", "active") == "active"}
    mismatches: list[Row] = []
    for number in for_sale.keys() | found.keys():
        is_in_both = number in for_sale and number in found
        if not is_in_both or differences(for_sale[number], found[number], _INDEXED_FIELDS):
            mismatches.append({"id": number, "found": number in found, "for_sale": number in for_sale})
    return mismatches


def describe_mismatches(mismatches: Sequence[Row]) -> list[str]:
    """Return one message for each kind of mismatch between the index and the database."""
    problems: list[str] = []
    for state, cause in _PROBLEMS.items():
        if listing_ids := [int(row["id"]) for row in mismatches if (row["found"], row["for_sale"]) == state]:
            problems.append(f"{cause}: {summarise_ids(listing_ids)}")
    return problems


def find_mismatches(system: Marketplace) -> list[Row]:
    """Compare the profile's search index with the listings database. Raises OpenSearchFailed."""
    index = system.own.search_index
    if not isinstance(index, OpenSearchIndex):
        return table_mismatches(system)
    documents = dict(OpenSearch(system, index).documents())
    return opensearch_mismatches(system.stored(LISTINGS, _SELECT_FOR_SALE), documents)


def assert_index_matches(world: World, limit: float) -> None:
    """Raise Broken unless the index holds exactly the listings that are for sale, within `limit` seconds.

    Listings that other users change during the wait are ignored, because they have had less time to be indexed.
    """
    system = market_of(world)
    require_capabilities(system.profile, "search_index")
    pending_ids: set[int] | None = None

    def find_problems(_: object) -> list[str]:
        nonlocal pending_ids
        try:
            mismatches = find_mismatches(system)
        except OpenSearchFailed as error:
            return [str(error)]
        mismatches = [row for row in mismatches if pending_ids is None or int(row["id"]) in pending_ids]
        pending_ids = {int(row["id"]) for row in mismatches}
        return describe_mismatches(mismatches)

    matcher: ComplaintMatcher[list[str]] = without_complaints("exactly the listings that are for sale", list)
    world.eventually(find_problems, matcher, limit, "The search index differs from the listings database")
