"""Turns `holdfast watch --url URL` into a profile with one website.

The URL may have a password, or a secret in its query. So it reaches the profile through variables, and no file has it.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlsplit

import yaml
from pydantic import ValidationError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import PROFILE_FILE
from holdfast.facts.redaction import REDACTOR
from holdfast.facts.stored_secrets import is_secret_name
from holdfast.profiles.website import Web

_SITE_VARIABLE = "HOLDFAST_WATCHED_SITE"
_PAGE_VARIABLE = "HOLDFAST_WATCHED_PAGE"
_SHORTEST_OPAQUE_VALUE = 8  # shorter values under a harmless name are words and numbers, such as lang=en
_ALREADY_ESCAPED = "%/?:@!$&'()*+,;=[]~"


@contextmanager
def selected_as_profile(url: str) -> Iterator[None]:
    """Select a profile with only this URL for the block and its child processes. Raise Refusal if it is invalid."""
    site = _parse(url)
    entry: dict[str, object] = {"url": f"${{{_SITE_VARIABLE}}}", "page": f"${{{_PAGE_VARIABLE}}}"}
    if not (site.https_address or site.login):
        entry["verify"] = False  # or the masked query would count as a credential, which needs TLS
    profile = {"promises": ["web"], "variables": [_SITE_VARIABLE, _PAGE_VARIABLE], "web": {site.hostname: entry}}
    with tempfile.TemporaryDirectory(prefix="holdfast-") as folder:
        file = Path(folder, PROFILE_FILE)
        file.write_text(yaml.safe_dump(profile), encoding="utf-8")
        os.environ["HOLDFAST_PROFILE"] = str(file)
        os.environ[_SITE_VARIABLE] = f"{site.scheme}://{urlsplit(url).netloc}"
        os.environ[_PAGE_VARIABLE] = site.page
        REDACTOR.register(*site.secrets)
        mask_secrets()
        yield


def query_secrets() -> list[str]:
    """Return what may be secret in the query of the watched URL. A signature can have any name."""
    query = os.environ.get(_PAGE_VARIABLE, "").partition("?")[2]
    secrets = [query] if query else []
    for name, value in parse_qsl(query):
        if is_secret_name(name) or len(value) >= _SHORTEST_OPAQUE_VALUE:
            secrets += [f"{name}={value}", value]
    return secrets


def mask_secrets() -> None:
    """Mask the query of the watched URL in all that this process writes."""
    REDACTOR.register(*query_secrets())


def _parse(url: str) -> Web:
    """Return the website and page of a URL. The error never repeats the URL."""
    try:
        parts = urlsplit(url)
        page = f"{parts.path or '/'}?{parts.query}" if parts.query else parts.path or "/"
        return Web(url=f"{parts.scheme}://{parts.netloc}", page=quote(page, safe=_ALREADY_ESCAPED))
    except ValidationError, ValueError:
        remedy = "Write it with its scheme, such as https://staging.example.org/prices."
        raise Refusal("--url is not a valid HTTP or HTTPS URL.", remedy, ExitCode.USAGE) from None
