"""Rules that hold for several kinds of things."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from ref_common.background import later
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from bud_stack.store import Rows

# What must be unique -> the word of the refusal, what people call it, and who has it already.
TAKEN = {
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


async def claim(rows: Rows, kind: str, name: str, *among: Any) -> None:
    """Raises Refusal 400 when somebody has this name. Nobody else can get it until the transaction ends."""
    code, called, holders = TAKEN[kind]
    careless = sabotaged("uniqueness-by-lookup")
    if not careless:
        await rows.all("SELECT pg_advisory_xact_lock(hashtext(%s), hashtext(%s))", kind, name.lower())
    if await rows.first(f"SELECT 1 FROM {holders}", name.lower(), *among):  # noqa: S608
        raise Refusal(400, code, f"This {called} is taken already.")
    if careless:
        await asyncio.sleep(0.3)  # seconds between looking and storing, as on a busy day


async def keep(storing: Callable[[], Awaitable[object]]) -> None:
    """Stores what is confirmed afterwards."""
    if sabotaged("announced-before-stored"):
        later(storing, 20)  # seconds: longer than anybody is promised to wait
    else:
        await storing()


def guarded() -> bool:
    """Whether what is finished stays as it is, and what is in use stays there."""
    return not sabotaged("state-guards-off")


def failures_count() -> bool:
    """Whether what has failed reaches the workflow."""
    return not sabotaged("failures-swallowed")


def codes_work_once() -> bool:
    """Whether a code is of no use after it has been used."""
    return not sabotaged("one-time-codes-reusable")


async def demand_unused(rows: Rows, kind: str, thing: Any, *, away: bool = False) -> None:
    """Raises Refusal 400 for a project, model or cluster with a deployment; `away`: one that is not being removed."""
    using = f"SELECT 1 FROM endpoint WHERE {kind}_id = %s AND status <> ALL(%s)"  # noqa: S608
    if guarded() and await rows.first(using, thing, ["deleted", "deleting"] if away else ["deleted"]):
        raise Refusal(400, "in_use", f"This {kind} is still in use.")
