"""Checks that every HTTP response contains only the data of the tenant that sent the request."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, without_complaints

ID = re.compile(r"[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}")


@dataclass(frozen=True, slots=True)
class Belongings:
    """The UUIDs, user ids and unique strings by which a tenant's data can be recognised in a response."""

    ids: frozenset[str]
    people: frozenset[int]
    words: frozenset[str]  # such as SKUs and user names


@dataclass(frozen=True, slots=True)
class AnswerForm:
    """Describes an API's responses: which field names a user, and which paths are cached."""

    tenant: str  # the word for a tenant in messages, such as "shop"
    person: str  # the JSON field that holds a user's id
    cached: str  # the prefix of the paths that are served from a cache


@dataclass(frozen=True, slots=True)
class TenantAnswers:
    """All responses that one tenant got, with the identifiers of its own data and of other tenants' data."""

    tenant: str
    answers: Sequence[HttpResponse]
    own: Belongings
    foreign: Belongings
    form: AnswerForm

    @property
    def served(self) -> list[HttpResponse]:
        """The 2xx responses. Unlike errors, these must contain some of the tenant's own data."""
        return [response for response in self.answers if _is_success(response)]

    def foreign_in(self, response: HttpResponse) -> list[str]:
        """Describe each id, string and user in the response that does not belong to this tenant.

        An error response may contain ids that belong to no tenant.
        """
        ids = set(ID.findall(response.text))
        leaked_ids = ids - self.own.ids if _is_success(response) else ids & self.foreign.ids
        leaked_users = _find_user_ids(response.body, self.form.person) - self.own.people
        leaks = [f"the id {leaked_id}" for leaked_id in sorted(leaked_ids)]
        leaks += [f'"{text}"' for text in sorted(self.foreign.words) if text in response.text]
        leaks += [f"user {user_id}" for user_id in sorted(leaked_users)]
        return leaks

    def is_empty(self, response: HttpResponse) -> bool:
        """Return whether a response that should contain some of the tenant's own data contains none."""
        if response.method == "PUT":  # its response does not repeat the stored value
            return False
        if self.own.ids & set(ID.findall(response.text)):
            return False
        return not any(text in response.text for text in self.own.words)

    def complaints(self) -> list[str]:
        """Return messages about responses that contain another tenant's data, or none of this tenant's."""
        leaking = [response for response in self.answers if self.foreign_in(response)]
        empty = [response for response in self.served if self.is_empty(response)]
        problems = []
        if leaking:
            paths = sorted({response.path for response in leaking})
            # If only cached responses leak, the cache has mixed the tenants up.
            only_cached = all(path.startswith(self.form.cached) for path in paths)
            leaked = "cached search results" if only_cached else "rows"
            example = self.foreign_in(leaking[0])[0]
            problems.append(
                f"{self.tenant} got {leaked} of another {self.form.tenant} "
                f"in {len(leaking)} of {len(self.answers)} responses, such as {example}"
            )
            if not only_cached:
                problems += [f"leaked by {path}" for path in paths]
        if empty:
            problems.append(f"{self.tenant} got {len(empty)} responses without any of its own data, such as {empty[0]}")
        return problems


@dataclass(frozen=True, slots=True)
class SideBySide:
    """The responses of all tenants that used the application at the same time."""

    tenants: Sequence[TenantAnswers]

    def __str__(self) -> str:
        return ", ".join(f"{tenant.tenant} {len(tenant.served)} responses" for tenant in self.tenants)


def _is_success(response: HttpResponse) -> bool:
    return 200 <= response.status < 300


def _find_user_ids(body: Any, key: str) -> set[int]:
    """Return all numeric values of the field `key`, at any depth of a JSON body."""
    user_ids: set[int] = set()
    if isinstance(body, list):
        for element in body:
            user_ids |= _find_user_ids(element, key)
    elif isinstance(body, dict):
        if str(body.get(key) or "").isdigit():
            user_ids.add(int(body[key]))
        for value in body.values():
            user_ids |= _find_user_ids(value, key)
    return user_ids


def carry_only_their_own(at_least: int) -> ComplaintMatcher[SideBySide]:
    """Match if no response contains another tenant's data.

    Raise Unknown if there is no leak, but a tenant got fewer than `at_least` successful responses.
    """

    def complaints(results: SideBySide) -> list[str]:
        problems = []
        for tenant in results.tenants:
            problems += tenant.complaints()
        too_few = any(len(tenant.served) < at_least for tenant in results.tenants)
        if not problems and (too_few or not results.tenants):
            raise Unknown(f"too few responses for a verdict ({results}): each tenant needs at least {at_least}")
        return problems

    return without_complaints(f"at least {at_least} responses per tenant, none with another tenant's data", complaints)
