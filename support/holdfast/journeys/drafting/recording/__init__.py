"""Implements `holdfast init --har FILE` and `--curl FILE`, which draft actions and a journey from recorded requests.

`har.py` and `curl.py` parse the input into exchanges, each a request with its response. `selection.py` drops the
irrelevant ones, and `drafts.py` converts the rest to actions with the help of the other modules. `ownership.py`
decides which of those actions are safe to run.

A selector is the value of a `keep` entry. It says where to find a value in a response: a JSONPath, header, cookie, form
field or regular expression. A leaf is one string or number in a request or a response.

The readers raise `UnreadableYaml` for any input file that cannot be parsed, whatever its format.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

from holdfast.base.yaml_files import UnreadableYaml
from holdfast.journeys.drafting.draft import UnsupportedRequest, drafting_error
from holdfast.journeys.drafting.recording import curl, har
from holdfast.journeys.drafting.recording.drafts import RecordingDrafts
from holdfast.journeys.drafting.recording.exchange import Recording
from holdfast.journeys.drafting.recording.files import TooLarge
from holdfast.journeys.drafting.recording.selection import Selection, select_requests
from holdfast.journeys.drafting.writer import (
    DraftedProfile,
    DraftedWebsite,
    DraftSource,
    is_reachable,
    one_line,
    render_draft,
)

_MAX_REQUESTS = 500  # not counting images or scripts
_MAX_LISTED_HOSTS = 5
_RECORDING_HINT = "Record one short journey: sign in, create something, look at it, and delete it."


def from_har(file: str) -> DraftedProfile:
    """Draft a profile from a HAR file, reading no other file. Raises Refusal if no action can be drafted."""
    return _draft_profile(DraftSource(file, "a browser's recording", _RECORDING_HINT), har.read, har.FORMAT_HINT)


def from_curl(file: str) -> DraftedProfile:
    """Draft a profile from a file of curl commands. Raises Refusal if no action can be drafted.

    Files that a command sends are read too, but only from the same folder.
    """
    return _draft_profile(DraftSource(file, "curl commands", _RECORDING_HINT), curl.read, curl.FORMAT_HINT)


def _draft_profile(source: DraftSource, read: Callable[[Path], Recording], format_hint: str) -> DraftedProfile:
    """Parse the source file with `read`, and draft a profile. Raises Refusal, with `format_hint` for a wrong format."""
    if re.match(r"\s*(curl\s|\w+://)", source.file):  # do not print it: it may contain a credential
        raise drafting_error(
            "that argument", "it is a command or URL, not a file name", f"Save it as a file. {format_hint}"
        )
    try:
        recording = read(Path(source.file).expanduser())
        selection = select_requests(recording, _MAX_REQUESTS)
        if not selection.exchanges:
            example = f"; {one_line(selection.left_out[0])}" if selection.left_out else ""
            raise UnreadableYaml(f"it has no request that can be converted to an action{example}")
        site = _site_name(selection.origin)
        drafts = RecordingDrafts(recording, selection, site)
    except TooLarge as error:
        raise drafting_error(source.file, str(error), _RECORDING_HINT) from error
    except (UnreadableYaml, UnsupportedRequest) as error:
        raise drafting_error(source.file, str(error), format_hint) from error
    url = selection.origin
    url_comment = "as recorded" if is_reachable(url) else "replace with a URL that the cluster can reach"
    website = DraftedWebsite(
        site, url, url_comment, drafts.page, drafts.actions, drafts.journey, selection.left_out, _sample_feature(drafts)
    )
    return replace(
        render_draft(website, source, list(_summary_messages(drafts, selection))),
        standalone_messages=list(_standalone_advice(website)),
    )


def _site_name(origin: str) -> str:
    """Derive the website's name in the profile from its host name, such as "blog" from www.blog.example."""
    labels = (urlsplit(origin).hostname or "").split(".")
    candidates = [
        label for label in labels if re.fullmatch("[a-z][a-z0-9-]*", label) and label not in ("www", "api", "localhost")
    ]
    return candidates[0][:40].rstrip("-") if candidates else "site"


def _sample_feature(drafts: RecordingDrafts) -> list[str]:
    """Return the lines of a feature that crashes the database under the journey, or [] if there is no safe journey."""
    if not drafts.journey or drafts.dangerous_action or drafts.lasting_action:
        return []
    again = drafts.journey["again"]
    repeated = again if isinstance(again, str) else ", ".join(again)
    lines = [
        "Feature: A recorded journey",
        "  @disruptive",
        "  Scenario: The journey goes on when the database crashes",
    ]
    if first := drafts.journey.get("first"):
        lines.append(f"    Given a customer {first}")
    lines += [
        f"    Given again and again the customer {repeated}",
        "    When the primary database crashes",
        "    Then customers are served again within 60 seconds",
    ]
    if drafts.journey_writes:
        lines.append("    And everything that was confirmed to customers is stored exactly once")
    return lines


def _summary_messages(drafts: RecordingDrafts, selection: Selection) -> Iterator[str]:
    """Yield the messages that tell the user what the draft lacks, and what to check."""
    if hosts := selection.other_hosts:
        listed_hosts = ", ".join(hosts[:_MAX_LISTED_HOSTS])
        if len(hosts) > _MAX_LISTED_HOSTS:
            listed_hosts += ", ..."
        yield f"Other hosts left out: {listed_hosts}."
    if disabled_count := sum(bool(draft.disabled_because) for draft in drafts.actions.values()):
        yield f"Actions commented out, since they may change existing data: {disabled_count}. Each says what to do."
    if not drafts.sign_in:
        yield "The recording has no sign-in. If the website needs one, begin the recording at its sign-in page."
    if not drafts.journey_writes:
        yield f"No write is read back, so holdfast could not detect lost data. {_RECORDING_HINT}"
    if drafts.dangerous_action:
        yield (
            f'The `journey` is commented out: "{drafts.dangerous_action}" may pay, send or remove something, '
            "and would be done 10 to 100 times a second."
        )
    elif drafts.lasting_action:
        yield (
            f'The `journey` is commented out: nothing removes what "{drafts.lasting_action}" writes. '
            "Record its deletion too, or name the website's host under `allow.test_data`."
        )
    elif drafts.journey:
        yield "Check the `journey`. It is sent 10 to 100 times a second; `most_per_second` at the top level caps that."


def _standalone_advice(site: DraftedWebsite) -> Iterator[str]:
    """Yield the user's next steps for a draft that is not merged into a discovered profile."""
    if is_reachable(site.url):
        yield f"The `url` {site.url} comes from the recording: make sure that this is the installation to test."
    else:
        yield f"Set `url` in the draft: the cluster cannot reach {site.url}."
    if site.scenario:
        yield "The draft ends with a scenario for features/. It needs your database, which `holdfast discover` finds."
