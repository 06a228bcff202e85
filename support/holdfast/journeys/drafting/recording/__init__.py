"""`holdfast init --har FILE` and `--curl FILE`: a profile with the actions and the journey of a recording."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

from holdfast.base.yaml_files import Unreadable
from holdfast.journeys.drafting.draft import Unusable, refusal
from holdfast.journeys.drafting.recording import curl, har
from holdfast.journeys.drafting.recording.drafts import Drafts
from holdfast.journeys.drafting.recording.exchange import Recording
from holdfast.journeys.drafting.recording.files import TooLarge
from holdfast.journeys.drafting.recording.selection import Selection, selected
from holdfast.journeys.drafting.writer import Drafted, Source, Website, is_reachable, one_line, written

_MOST_REQUESTS = 500  # that are no images or scripts
_MOST_HOSTS = 5  # that are named
_SHORTER = "Record one short journey: sign in, create something, look at it, and delete it."


def from_har(file: str) -> Drafted:
    """Reads only that file. Raises Refusal when nothing can be drafted."""
    return _drafted(Source(file, "a browser's recording", _SHORTER), har.read, har.WANTED)


def from_curl(file: str) -> Drafted:
    """Reads that file, and those of its folder that a command sends. Raises Refusal when nothing can be drafted."""
    return _drafted(Source(file, "curl commands", _SHORTER), curl.read, curl.WANTED)


def _drafted(source: Source, read: Callable[[Path], Recording], wanted: str) -> Drafted:
    if re.match(r"\s*(curl\s|\w+://)", source.file):  # never shown: it may have a credential
        raise refusal("that text", "it is no file's name", f"Save it as a file. {wanted}")
    try:
        selection = selected(recording := read(Path(source.file).expanduser()), _MOST_REQUESTS)
        if not selection.exchanges:
            why = "".join(f"; {one_line(one)}" for one in selection.left_out[:1])
            raise Unreadable(f"it has no request that fits an action{why}")
        drafts = Drafts(recording, selection, site := _site(selection.origin))
    except TooLarge as error:
        raise refusal(source.file, str(error), _SHORTER) from error
    except (Unreadable, Unusable) as error:
        raise refusal(source.file, str(error), wanted) from error
    url = selection.origin
    about = "as recorded" if is_reachable(url) else "put in one that the cluster can reach"
    website = Website(
        site, url, about, drafts.page, drafts.actions, drafts.journey, selection.left_out, _scenario(drafts)
    )
    return replace(written(website, source, list(_told(drafts, selection))), unjoined=list(_left_to_do(website)))


def _site(origin: str) -> str:
    labels = (urlsplit(origin).hostname or "").split(".")
    named = [one for one in labels if re.fullmatch("[a-z][a-z0-9-]*", one) and one not in ("www", "api", "localhost")]
    return named[0][:40].rstrip("-") if named else "site"


def _scenario(drafts: Drafts) -> list[str]:
    if not drafts.journey or drafts.grave:
        return []
    again = drafts.journey["again"]
    return [
        "Feature: A recorded journey",
        "  @journey @disruptive",
        "  Scenario: The journey goes on when the database crashes",
        *(f"    Given a customer {first}" for first in [drafts.journey.get("first")] if first),
        f"    Given again and again the customer {again if isinstance(again, str) else ', '.join(again)}",
        "    When the leading database crashes",
        "    Then customers are served again within 60 seconds",
        *["    And everything that was confirmed to them is there exactly once"] * drafts.write,
    ]


def _told(drafts: Drafts, selection: Selection) -> Iterator[str]:
    if hosts := selection.other_hosts:
        yield f"Other hosts left out: {', '.join(hosts[:_MOST_HOSTS])}{', ...' * bool(hosts[_MOST_HOSTS:])}."
    if not drafts.sign_in:
        yield "It has no sign-in. If the website needs one, begin the recording at its sign-in page."
    if not drafts.write:
        yield f"No write is read back, so a lost one would not be found. {_SHORTER}"
    if drafts.grave:
        yield (
            f'The `journey` is commented out: "{drafts.grave}" may pay, send or remove something, '
            "and would be done 10 to 100 times a second."
        )
    elif drafts.journey:
        yield "Check the `journey`. It is sent 10 to 100 times a second; `most_per_second` at the top level caps that."


def _left_to_do(site: Website) -> Iterator[str]:
    if is_reachable(site.url):
        yield f"Its url is the recorded one, {site.url}: make sure that this is the installation to test."
    else:
        yield f"Put in the url: the cluster cannot reach {site.url}."
    if site.scenario:
        yield "The draft ends with a scenario for features/. It needs your database, which `holdfast discover` finds."
