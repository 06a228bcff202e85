"""Implements `holdfast init --openapi FILE`, which drafts an action for each operation of an OpenAPI document."""

from __future__ import annotations

import re
from unicodedata import normalize

from holdfast.journeys.drafting.draft import dict_or_empty, drafting_error, str_or_empty
from holdfast.journeys.drafting.openapi.drafts import OpenApiDrafts
from holdfast.journeys.drafting.openapi.files import OpenApiDocument
from holdfast.journeys.drafting.openapi.operations import server_address
from holdfast.journeys.drafting.writer import (
    DraftedProfile,
    DraftedWebsite,
    DraftSource,
    is_reachable,
    one_line,
    render_draft,
)


def from_openapi(file: str) -> DraftedProfile:
    """Draft a profile from an OpenAPI file, without using the network. Raises Refusal if no action can be drafted."""
    document = OpenApiDocument(file)
    drafts = OpenApiDrafts(document)
    if not drafts.actions:
        reason = "it has no operations under `paths`"
        if drafts.left_out:
            reason = f"none of its operations can be converted to an action; {one_line(drafts.left_out[0])}"
        raise drafting_error(file, reason, "Pass the API's main document, or fix this one.")
    document_title = str_or_empty(dict_or_empty(document.root.get("info")).get("title"))
    unaccented = normalize("NFKD", document_title).encode("ascii", "ignore")
    title = re.findall("[a-z0-9]+", unaccented.decode().lower())
    site = "-".join(title[:2])[:40].strip("-") if title and title[0][0].isalpha() else "site"
    origin = server_address(document)[0]
    if origin and is_reachable(origin):
        url, url_comment = origin, "from the OpenAPI document"
        url_advice = f"The `url` {url} comes from the document: make sure that this is the installation to test."
    else:
        url, url_comment = f"http://{site}", "replace with yours"
        url_advice = (
            f"Set `url` in the draft: the document has no URL that the cluster can reach, and {url} is a guess."
        )
    messages = []
    if drafts.left_out:
        messages.append(f"Operations left out: {len(drafts.left_out)}; the end of the draft says why.")
    website = DraftedWebsite(
        site,
        url,
        url_comment,
        drafts.page,
        drafts.actions,
        drafts.journey(),
        drafts.left_out,
        page_comment="a guess: it must return 200 without a sign-in",
    )
    remedy = "Try a copy of the document that has only the paths you need."
    return render_draft(website, DraftSource(file, "an OpenAPI document", remedy), [*messages, url_advice])
