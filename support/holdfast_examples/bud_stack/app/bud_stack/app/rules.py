"""Business rules that several kinds of resource share, such as unique names."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from ref_common.background import run_later
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from bud_stack.store import Transaction

# Kind of name -> the error code, the noun in the error message, and the FROM clause that finds a duplicate.
UNIQUE_NAMES = {
    "account": ("email_taken", "address", "account WHERE lower(email) = %s AND status = 'active'"),
    "project": ("name_taken", "name", "project WHERE lower(name) = %s AND created_by = %s AND status = 'active'"),
    "model": ("name_taken", "name", "model WHERE lower(name) = %s AND status = 'active'"),
    "origin": ("uri_taken", "origin", "model WHERE lower(uri) = %s AND status = 'active'"),
    "endpoint": ("name_taken", "name", "endpoint WHERE name = %s AND status <> 'deleted'"),
    "cluster": (
        "name_taken",
        "name",
        """(SELECT name FROM cluster WHERE status <> 'deleted' UNION SELECT inputs ->> 'name' FROM workflow
          WHERE type = 'cluster_onboarding' AND status = 'in_progress' AND triggered_at IS NOT NULL) AS given
          WHERE lower(name) = %s""",
    ),
}


async def reserve_name(rows: Transaction, kind: str, name: str, *scope: Any) -> None:
    """Reserve a unique name until the transaction ends. Raise ServiceError 400 if it is taken.

    `scope` holds further values for the query, such as the owner of a project.
    """
    code, noun, from_clause = UNIQUE_NAMES[kind]
    skips_lock = sabotaged("uniqueness-by-lookup")
    if not skips_lock:
        await rows.all("SELECT pg_advisory_xact_lock(hashtext(%s), hashtext(%s))", kind, name.lower())
    if await rows.first(f"SELECT 1 FROM {from_clause}", name.lower(), *scope):  # noqa: S608
        raise ServiceError(400, code, f"This {noun} is taken already.")
    if skips_lock:
        await asyncio.sleep(0.3)  # widens the race between the check and the insert, as heavy load would


async def store_before_confirming(store: Callable[[], Awaitable[object]]) -> None:
    """Run a write before the request is confirmed. The sabotage "announced-before-stored" delays it instead."""
    if sabotaged("announced-before-stored"):
        run_later(store, 20)  # seconds: longer than any promise allows
    else:
        await store()


def state_guards_enabled() -> bool:
    """Return whether finished workflows and resources in use are protected from changes. False only if sabotaged."""
    return not sabotaged("state-guards-off")


def reports_failures() -> bool:
    """Return whether failed steps and calls are reported in their workflow. False only if sabotaged."""
    return not sabotaged("failures-swallowed")


def codes_work_once() -> bool:
    """Return whether refresh tokens and reset codes are single-use. False only if sabotaged."""
    return not sabotaged("one-time-codes-reusable")


async def require_unused(rows: Transaction, kind: str, resource_id: Any, *, ignore_deleting: bool = False) -> None:
    """Raise ServiceError 400 if a deployment uses this project, model or cluster.

    With `ignore_deleting`, deployments that are being removed do not count.
    """
    query = f"SELECT 1 FROM endpoint WHERE {kind}_id = %s AND status <> ALL(%s)"  # noqa: S608
    ignored_statuses = ["deleted", "deleting"] if ignore_deleting else ["deleted"]
    if state_guards_enabled() and await rows.first(query, resource_id, ignored_statuses):
        raise ServiceError(400, "in_use", f"This {kind} is still in use.")
