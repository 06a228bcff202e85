"""Finds and rewrites the relative links of a Markdown page.

The pages link to each other by their paths in the repository, so that they can be read there. The site and the wheel
arrange the files differently, so both rewrite the links. The wheel's build imports this module, which must therefore
need only the standard library.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable
from dataclasses import dataclass

# Code comes first, so that text in it that looks like a link is matched as code.
_CODE_OR_LINK = re.compile(
    r"^(?P<fence>```+).*?^(?P=fence)$"
    r"|`[^`\n]+`"
    r"|(?P<image>!?)\[(?P<label>(?:`[^`\n]+`|[^][`])+)\]\((?P<target>[^)\s]+)\)",
    re.DOTALL | re.MULTILINE,
)


@dataclass(frozen=True)
class Link:
    """A link to a file or folder of the repository.

    Attributes:
        path: The target, relative to the root of the repository.
        anchor: The part after `#`, or "".
    """

    path: str
    anchor: str


def find_links(markdown: str, page_path: str) -> list[Link]:
    """Return the relative links and images of the page at `page_path`, which is relative to the repository."""
    links = []
    for match in _CODE_OR_LINK.finditer(markdown):
        link = _relative_link(match, page_path)
        if link:
            links.append(link)
    return links


def rewrite_links(markdown: str, page_path: str, published_path: Callable[[str], str | None]) -> str:
    """Return the page with links that work after it and their targets have been moved.

    `published_path` maps a path in the repository to its new path. It returns None for a file that is not published,
    and a link to such a file is replaced by its label.
    """
    page_folder = posixpath.dirname(published_path(page_path) or page_path)

    def rewrite(match: re.Match[str]) -> str:
        link = _relative_link(match, page_path)
        if link is None:
            return match[0]
        new_path = published_path(link.path)
        if new_path is None:
            return match["label"]
        target = posixpath.relpath(f"/{new_path}", f"/{page_folder}")
        anchor = f"#{link.anchor}" if link.anchor else ""
        return f"{match['image']}[{match['label']}]({target}{anchor})"

    return _CODE_OR_LINK.sub(rewrite, markdown)


def _relative_link(match: re.Match[str], page_path: str) -> Link | None:
    """Return the link that was matched, or None for code and for an absolute URL."""
    target = match["target"]
    if target is None or "://" in target:
        return None
    path, _, anchor = target.partition("#")
    if not path:
        return Link(page_path, anchor)
    return Link(posixpath.normpath(posixpath.join(posixpath.dirname(page_path), path)), anchor)
