"""`holdfast init --openapi FILE`: a profile whose website has an action for each operation of an OpenAPI document."""

from __future__ import annotations

import re
from unicodedata import normalize

from holdfast.journeys.drafting.draft import mapping, refusal, text
from holdfast.journeys.drafting.openapi.drafts import Drafts
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.journeys.drafting.openapi.operations import server
from holdfast.journeys.drafting.writer import Drafted, Source, Website, is_reachable, one_line, written


def drafted(file: str) -> Drafted:
    """Reads only files. Raises Refusal when nothing can be drafted."""
    document = Document(file)
    drafts = Drafts(document)
    if not drafts.actions:
        why = f"none of its operations fits an action; {one_line(drafts.left_out[0])}" if drafts.left_out else ""
        raise refusal(
            file, why or "it has no operations under `paths`", "Name the API's main document, or mend this one."
        )
    unaccented = normalize("NFKD", text(mapping(document.top.get("info")).get("title"))).encode("ascii", "ignore")
    title = re.findall("[a-z0-9]+", unaccented.decode().lower())
    site = "-".join(title[:2])[:40].strip("-") if title and title[0][0].isalpha() else "site"
    origin = server(document)[0]
    if origin and is_reachable(origin):
        url, remark = origin, "as the document says"
        told = f"Its url is the document's, {url}: make sure that this is the installation to test."
    else:
        url, remark = f"http://{site}", "put in yours"
        told = f"Put in the url: the document names none that the cluster could reach, and {url} is a guess."
    lines = [f"Operations left out: {len(drafts.left_out)}; the end of the draft says why."] * bool(drafts.left_out)
    website = Website(site, url, remark, drafts.page, drafts.actions, drafts.journey(), drafts.left_out)
    remedy = "Try a copy of the document that has only the paths you need."
    return written(website, Source(file, "an OpenAPI document", remedy), [*lines, told])
