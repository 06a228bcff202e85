"""Checks that every HTTP response contains only the data of the tenant that sent the request."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, without_complaints

UUID_PATTERN = re.compile(r"[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}")


@dataclass(frozen=True, slots=True)
class TenantIdentifiers:
    """The UUIDs, user ids and unique strings by which a tenant's data can be recognised in a response."""

    ids: frozenset[str]
    user_ids: frozenset[int]
    unique_strings: frozenset[str]  # such as SKUs and user names


@dataclass(frozen=True, slots=True)
class ResponseLayout:
    """Describes an API's responses: which field names a user, and which paths are cached."""

    tenant_noun: str  # the word for a tenant in messages, such as "shop"
    user_field: str  # the JSON field that holds a user's id
    cached_prefix: str  # the prefix of the paths that are served from a cache


@dataclass(frozen=True, slots=True)
class TenantResponses:
    """All responses that one tenant got, with the identifiers of its own data and of other tenants' data."""

    tenant: str
    responses: Sequence[HttpResponse]
    own: TenantIdentifiers
    foreign: TenantIdentifiers
    layout: ResponseLayout

    @property
    def served(self) -> list[HttpResponse]:
        """The 2xx responses. Unlike errors, these must contain some of the tenant's own data."""
        return [response for response in self.responses if _is_success(response)]

    def find_leaks(self, response: HttpResponse) -> list[str]:
        """Describe each id, string and user in the response that does not belong to this tenant.

        An error response may contain ids that belong to no tenant.
        """
        ids = set(UUID_PATTERN.findall(response.text))
        leaked_ids = ids - self.own.ids if _is_success(response) else ids & self.foreign.ids
        leaked_users = _find_user_ids(response.body, self.layout.user_field) - self.own.user_ids
        leaks = [f"the id {leaked_id}" for leaked_id in sorted(leaked_ids)]
        leaks += [f'"{text}"' for text in sorted(self.foreign.unique_strings) if text in response.text]
        leaks += [f"user {user_id}" for user_id in sorted(leaked_users)]
        return leaks

    def lacks_own_data(self, response: HttpResponse) -> bool:
        """Return whether a response that should contain some of the tenant's own data contains none."""
        if response.method == "PUT":  # its response does not repeat the stored value
            return False
        if self.own.ids & set(UUID_PATTERN.findall(response.text)):
            return False
        return not any(text in response.text for text in self.own.unique_strings)

    def complaints(self) -> list[str]:
        """Return messages about responses that contain another tenant's data, or none of this tenant's."""
        leaking = [response for response in self.responses if self.find_leaks(response)]
        empty = [response for response in self.served if self.lacks_own_data(response)]
        problems = []
        if leaking:
            paths = sorted({response.path for response in leaking})
            # If only cached responses leak, the cache has mixed the tenants up.
            only_cached = all(path.startswith(self.layout.cached_prefix) for path in paths)
            leaked = "cached search results" if only_cached else "rows"
            example = self.find_leaks(leaking[0])[0]
            problems.append(
                f"{self.tenant} got {leaked} of another {self.layout.tenant_noun} "
                f"in {len(leaking)} of {len(self.responses)} responses, such as {example}"
            )
            if not only_cached:
                problems += [f"leaked by {path}" for path in paths]
        if empty:
            problems.append(f"{self.tenant} got {len(empty)} responses without any of its own data, such as {empty[0]}")
        return problems


@dataclass(frozen=True, slots=True)
class AllTenantResponses:
    """The responses of all tenants that used the application at the same time."""

    tenants: Sequence[TenantResponses]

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


def leak_no_tenant_data(at_least: int) -> ComplaintMatcher[AllTenantResponses]:
    """Match if no response contains another tenant's data.

    Raise Unknown if there is no leak, but a tenant got fewer than `at_least` successful responses.
    """

    def complaints(results: AllTenantResponses) -> list[str]:
        problems = []
        for tenant in results.tenants:
            problems += tenant.complaints()
        too_few = any(len(tenant.served) < at_least for tenant in results.tenants)
        if not problems and (too_few or not results.tenants):
            raise Unknown(f"too few responses for a verdict ({results}): each tenant needs at least {at_least}")
        return problems

    return without_complaints(f"at least {at_least} responses per tenant, none with another tenant's data", complaints)
