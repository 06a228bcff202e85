"""Implements `holdfast init --openapi FILE`, which drafts an action for each operation of an OpenAPI document."""

from __future__ import annotations

import re
from unicodedata import normalize

from holdfast.journeys.drafting.draft import mapping, refusal, text
from holdfast.journeys.drafting.openapi.drafts import Drafts
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.journeys.drafting.openapi.operations import server
from holdfast.journeys.drafting.writer import Drafted, Source, Website, is_reachable, one_line, written


def drafted(file: str) -> Drafted:
    """Draft a profile from an OpenAPI file, without using the network. Raises Refusal if no action can be drafted."""
    document = Document(file)
    drafts = Drafts(document)
    if not drafts.actions:
        reason = "it has no operations under `paths`"
        if drafts.left_out:
            reason = f"none of its operations can be converted to an action; {one_line(drafts.left_out[0])}"
        raise refusal(file, reason, "Pass the API's main document, or fix this one.")
    unaccented = normalize("NFKD", text(mapping(document.top.get("info")).get("title"))).encode("ascii", "ignore")
    title = re.findall("[a-z0-9]+", unaccented.decode().lower())
    site = "-".join(title[:2])[:40].strip("-") if title and title[0][0].isalpha() else "site"
    origin = server(document)[0]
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
    website = Website(site, url, url_comment, drafts.page, drafts.actions, drafts.journey(), drafts.left_out)
    remedy = "Try a copy of the document that has only the paths you need."
    return written(website, Source(file, "an OpenAPI document", remedy), [*messages, url_advice])
