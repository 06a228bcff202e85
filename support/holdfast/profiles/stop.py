"""The section `stop_when` of a profile: pages and Prometheus queries that end every fault of a run."""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import urlsplit

from pydantic import Field, field_validator, model_validator

from holdfast.profiles.section import Section
from holdfast.profiles.values import SecretKeyOrEmpty

_QUOTED = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#.*""")  # strings and comments of PromQL
_BRACKETED = re.compile(r"\([^()\[\]{}]*\)|\[[^()\[\]{}]*\]|\{[^()\[\]{}]*\}")
_TRAILING_COMPARISON = re.compile(r"([<>]=?|[=!]=)\s*[-+]?[\d.]+(e[-+]?\d+)?\s*$")  # as the expression of an alert ends
_HEADER = re.compile(r"[\w!#$%&'*+.^`|~-]+: [ -~]*", re.ASCII)
_MISTAKEN_KEYS = {"at_most": "above", "max": "above", "at_least": "below", "min": "below"}


def require_named_conditions(raw: Any) -> Any:
    """Require `stop_when` to be a mapping of named conditions, and not a list or a single unnamed condition."""
    if not isinstance(raw, dict) or isinstance(raw.get("url"), str):
        raise ValueError("put each condition under a name of your choice, such as {the start page: {url: ...}}")
    return raw


class StopCondition(Section):
    """A page that must stay healthy or, with `query`, a Prometheus query that must stay within its bounds."""

    url: str
    """the URL of the page, or the base URL of Prometheus, as a pod reaches it. A host name without a dot is a Service
    in the system's namespace"""
    status: int = Field(default=200, ge=200, le=499)
    """the page's status code while it is healthy. Redirects are not followed"""
    contains: str = ""
    """text that the page contains while it is healthy"""
    query: str = ""
    """an instant query in PromQL, without a comparison at its end, such as sum(rate(http_errors_total[1m]))"""
    above: float | None = None
    """the run stops when any series of the query is above this number"""
    below: float | None = None
    """the run stops when any series of the query is below this number"""
    token: SecretKeyOrEmpty = ""
    """<secret>/<key> of a bearer token, in the system's namespace"""
    user: str = ""
    """the user name for basic authentication"""
    password: SecretKeyOrEmpty = ""
    """<secret>/<key> of that user's password"""
    headers: dict[str, str] = {}
    """more request headers, such as {X-Scope-OrgID: staging}"""
    authority: SecretKeyOrEmpty = ""
    """<Secret or ConfigMap>/<key> of a private certificate authority. The default is the authorities in the observer's
    image"""
    verify: bool = True
    """whether the certificate of an https URL is verified. `false` also lets credentials leave the cluster over http"""

    @field_validator("*")
    @classmethod
    def _no_amount_is_negative(cls, value: Any, info: Any) -> Any:
        """Accept any value. This overrides the validator of `Section`, because a threshold may be negative."""
        del info
        return value

    @model_validator(mode="before")
    @classmethod
    def _reject_mistaken_keys(cls, raw: Any) -> Any:
        """Reject keys such as `max` or `at_least`, and suggest `above` or `below`."""
        for key, correct in _MISTAKEN_KEYS.items():
            if isinstance(raw, dict) and key in raw:
                raise ValueError(f"write `{correct}` instead of `{key}`: the run stops beyond that number")
        return raw

    @field_validator("url")
    @classmethod
    def _validate_url(cls, url: str) -> str:
        parts = urlsplit(url := url.strip())
        if "@" in parts.netloc:
            raise ValueError("the URL must not contain credentials; set `user` and `password`, or `token`")
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0:
            raise ValueError("write a full URL, such as http://prometheus.monitoring:9090")
        if not re.fullmatch(r"[!-~]+", url):
            raise ValueError("the URL has spaces or non-ASCII characters; write them in percent-encoding, such as %20")
        if parts.hostname == "localhost":
            raise ValueError("the request comes from a pod, so localhost is not your machine; use the Service's name")
        return url

    @field_validator("above", "below", mode="before")
    @classmethod
    def _validate_threshold(cls, raw: Any) -> Any:
        if isinstance(raw, str) and not re.fullmatch(r"\s*[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?\s*", raw):
            raise ValueError("write a plain number in the unit of the query, such as 0.05 for a share of 5 %")
        return raw

    @field_validator("query")
    @classmethod
    def _validate_query(cls, query: str) -> str:
        """Reject common PromQL mistakes that can be found without a parser.

        `holdfast profile check` also tests the query on Prometheus.
        """
        bare = _QUOTED.sub(" ", query)
        if non_ascii := re.search(r"[^\x00-\x7f]", bare):
            raise ValueError(f"it has the character U+{ord(non_ascii[0]):04X}; use plain quotes, spaces and signs")
        if "$" in bare or re.search(r"""=~?\s*["']\$\{?\w""", query):
            raise ValueError("it has a variable, such as Grafana's; write its value, or name it under `variables`")
        while (flat := _BRACKETED.sub(" _ ", bare)) != bare:
            bare = flat
        if re.search(r"""[()\[\]{}"'`]""", bare):
            raise ValueError("its brackets or quotes do not match; in YAML, put the whole query in single quotes")
        if _TRAILING_COMPARISON.search(bare):
            raise ValueError(
                "the query must not end in a comparison, because a comparison leaves no result while it is false; "
                "put the number under `above` or `below`"
            )
        return query.strip()

    @field_validator("headers", mode="before")
    @classmethod
    def _validate_headers(cls, raw: Any) -> Any:
        if not isinstance(raw, dict):
            return raw
        headers = {name: str(value) if type(value) is int else value for name, value in raw.items()}
        if any(str(name).lower() == "authorization" for name in headers):
            raise ValueError("a credential belongs in a Secret; name it under `token` or `password`")
        if not all(_HEADER.fullmatch(f"{name}: {value}") for name, value in headers.items()):
            raise ValueError("a header needs a name without spaces, and one line of ASCII as its value")
        return headers

    @model_validator(mode="after")
    def _check_page_or_query(self) -> StopCondition:
        """Require the keys to describe either a page, or a query with valid thresholds."""
        bounded, parts = self.above is not None or self.below is not None, urlsplit(self.url)
        if bounded and not self.query:
            raise ValueError("`above` and `below` are the bounds of a `query`, but no query is set")
        if not self.query and "query" in self.model_fields_set:
            raise ValueError("`query` is empty; for a page, leave it out")
        if self.query and not bounded:
            raise ValueError("a query needs a number under `above` or `below`, beyond which the run stops")
        if self.query and {"status", "contains"} & self.model_fields_set:
            raise ValueError("`status` and `contains` are for a page, not for a query")
        if self.query and (parts.query or parts.fragment or re.search(r"/(api/v1.*|graph/?|query/?)$", parts.path)):
            raise ValueError("`url` is the base URL of Prometheus: leave out /api/v1, /graph and whatever follows")
        if self.above is not None and self.below is not None and self.below > self.above:
            raise ValueError(
                f"`below` ({self.below:g}) is greater than `above` ({self.above:g}), "
                "so any value would stop the run; swap the two"
            )
        return self

    @model_validator(mode="after")
    def _check_auth_and_tls(self) -> StopCondition:
        """Reject incomplete or contradictory authentication and TLS settings."""
        if bool(self.user) != bool(self.password) or (self.user and self.token):
            raise ValueError("name either `token`, or both `user` and `password`")
        if self.authority and urlsplit(self.url).scheme != "https":
            raise ValueError("`authority` is for a `url` that begins with https://")
        if self.authority and not self.verify:
            raise ValueError("with `verify: false`, `authority` would not be used; keep one of the two")
        return self
