"""The links of every page lead somewhere, and its Markdown reads well both in the repository and on the site."""

import re

import pytest

from docs_site.links import find_links
from support.tests.manual.pages import ALL_PAGES, DOCS, ROOT, blocks_of, name_of, prose_of

LINE_LENGTH = 120
every_page = pytest.mark.parametrize("page", ALL_PAGES, ids=name_of)


def anchors_of(page):
    """Return the anchors that GitHub gives to the page's headings, and those that the page sets itself."""
    prose = prose_of(page)
    anchors = set(re.findall(r'<a id="([^"]+)">', prose))
    for heading in re.findall(r"^#+ (.+)$", prose, re.MULTILINE):
        anchors.add(re.sub(r"[^\w\- ]", "", heading).strip().lower().replace(" ", "-"))
    return anchors


@every_page
def test_every_link_leads_somewhere(page):
    broken = []
    for link in set(find_links(page.read_text(), name_of(page))):
        target = ROOT / link.path
        if not target.exists() or (link.anchor and link.anchor not in anchors_of(target)):
            broken.append(f"{link.path}#{link.anchor}")
    assert sorted(broken) == []


@every_page
def test_prose_is_wrapped(page):
    lines = [line for line in prose_of(page).splitlines() if not line.startswith(("|", "![", "<!--"))]
    assert [line for line in lines if len(line) > LINE_LENGTH] == []


@every_page
def test_code_is_fenced_and_names_its_language(page):
    """The other tests find examples by their language, so they would miss any other block."""
    assert [block.line for block in blocks_of(page) if block.language in ("", "yml", "feature", "sh", "shell")] == []
    assert re.findall(r"\n\n {4,}\S.*|\n +```.*", prose_of(page)) == []


def test_every_picture_is_shown_on_a_page():
    linked = set()
    for page in ALL_PAGES:
        linked.update(link.path for link in find_links(page.read_text(), name_of(page)))
    assert {name_of(picture) for picture in (DOCS / "images").iterdir()} - linked == set()
