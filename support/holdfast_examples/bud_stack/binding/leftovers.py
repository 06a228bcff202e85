"""Removes what a scenario has made, as an operator would; it is found by its names, so also what was not meant."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack

from holdfast import Broken, Deadline, attach_text, expect
from holdfast_examples.bud_stack.binding.checks import nothing_wrong, often
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.work.forms import CANCELLING
from holdfast_examples.common.binding.responses import answered

WHAT = "accounts, projects, clusters and models"
_AT_ONCE = 8  # requests at the same time where nobody waits for them
_REMOVED_S = 45.0  # seconds: half as long again as a removal is promised to take
_ABANDONED_S = 600  # no scenario needs half as long
_MINE = "strpos(lower({}), %s) > 0"
_PEOPLE = f"(SELECT id FROM account WHERE {_MINE.format('email')})"  # noqa: S608
_PROJECTS = f"(SELECT id FROM project WHERE created_by IN {_PEOPLE})"  # noqa: S608
# In this order: how each kind is removed, and where those of a scenario are.
_THERE = {
    "POST /endpoints/{}/delete-workflow": f"endpoint WHERE project_id IN {_PROJECTS}",
    "POST /clusters/{}/delete-workflow": f"cluster WHERE {_MINE.format('name')}",
    "DELETE /models/{}": f"model WHERE {_MINE.format('name')}",
    "DELETE /projects/{}": f"project WHERE created_by IN {_PEOPLE}",
    "DELETE /users/{}": f"account WHERE {_MINE.format('email')}",
}
_OPEN = "SELECT id, type, triggered_at FROM workflow WHERE id = ANY(%s::uuid[]) AND status = 'in_progress'"
# The marks of scenarios that have made something so many seconds ago which is still there.
_ABANDONED = r"""
SELECT DISTINCT mark FROM (
  SELECT lower(email), created_at FROM account WHERE status <> 'deleted'
  UNION ALL SELECT name, triggered_at FROM workflow
    JOIN (SELECT name, status FROM cluster UNION ALL SELECT name, status FROM model) AS thing ON inputs->>'name' = name
    WHERE thing.status <> 'deleted'
) AS made (name, since), substring(name FROM '^(hf-[a-z0-9]+-[0-9a-f]{6})-[0-9a-f]{6}(?:@example\.com)?$') AS mark
WHERE mark IS NOT NULL AND since < now() - make_interval(secs => %s)"""


def remove(system: Platform) -> None:
    """Raises Broken when something stays; everything else goes all the same, the scenario's clusters last."""
    if not system.own.platform_tables:
        _remove_accounts(system)
        return
    with ExitStack() as afterwards:
        if system.world.suite.once.first("remove what killed runs have left on the platform"):
            afterwards.callback(_remove_abandoned, system)
        for target in system.targets:
            afterwards.callback(target.remove)
        for asked, place in reversed(_THERE.items()):
            afterwards.callback(_remove_all, system, asked, _finding(place))
        _end_work(system)


def _remove_accounts(system: Platform) -> None:
    """With their projects, as far as the operator sees them. No form is begun where the tables cannot be read."""
    there = [one["id"] for one in system.accounts()]
    owners = {*there, *system.account_ids}
    projects = (one["project"] for one in system.listed(system.operator, "/projects/?", "projects")) if owners else ()
    due = [f"/projects/{one['id']}" for one in projects if one["created_by"] in owners]
    due += [f"/users/{one}" for one in there]
    for answer in system.ask_all([system.by(system.operator, f"DELETE {path}") for path in due], 1):
        expect(answer, answered(200), "Something that the scenario has made cannot be removed")


def _finding(place: str) -> str:
    return f"SELECT id FROM {place} AND status <> 'deleted'"  # noqa: S608


def _remove_abandoned(system: Platform) -> None:
    """What is older than any scenario. Its clusters may be gone, so nothing is waited for in its order."""
    marks = [one["mark"] for one in system.rows(_ABANDONED, _ABANDONED_S)]

    def look(_: Deadline) -> list[str]:
        kinds = [(asked, _finding(place), mark) for asked, place in _THERE.items() for mark in marks]
        due = [asked.format(one["id"]) for asked, finding, mark in kinds for one in system.rows(finding, mark)]
        return [str(answer) for answer in system.ask_all([system.by(system.operator, one) for one in due], 1)]

    reason = "Something that a killed run has left cannot be removed"
    try:
        system.world.eventually(look, nothing_wrong("nothing left"), _REMOVED_S, reason)
    except Broken as broken:  # it says nothing of this scenario
        attach_text("Left by an earlier run", str(broken))
    else:
        system.left_data.swept(WHAT, _ABANDONED_S)


def _end_work(system: Platform) -> None:
    """Forms are thrown away, and work is cancelled; what is refused here has ended, or is about to."""
    calls = [
        system.by(system.operator, CANCELLING[one["type"]], {"workflow_id": one["id"]})
        if one["triggered_at"] and one["type"] in CANCELLING
        else system.by(system.operator, f"DELETE /workflows/{one['id']}")
        for one in (system.rows(_OPEN, list(system.workflows)) if system.workflows else ())
    ]
    if system.ask_all(calls):
        _await_none(system, _OPEN, list(system.workflows))


def _remove_all(system: Platform, asked: str, finding: str) -> None:
    calls = [system.by(system.operator, asked.format(one["id"])) for one in system.rows(finding, system.mark)]
    for answer in system.ask_all(calls, _AT_ONCE):
        if answer.json_field("error.code") != "being_deleted":
            expect(answer, answered(200), "Something that the scenario has made cannot be removed")
    if calls:
        _await_none(system, finding, system.mark)


def _await_none(system: Platform, finding: str, value: str | Sequence[str]) -> None:
    def look(_: Deadline) -> list[str]:
        return [f"{one['id']} is still there" for one in system.rows(finding, value)]

    reason = "Something that the scenario has made or begun does not go"
    system.world.eventually(look, nothing_wrong("nothing left"), _REMOVED_S, reason, pause=often)
