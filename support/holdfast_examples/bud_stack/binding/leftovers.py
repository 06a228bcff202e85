"""Removes a scenario's test data through the operator's API.

The data is found by its name prefix, so this includes what the platform should have refused to create.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack

from holdfast import Broken, Deadline, HttpRequest, attach_text, expect
from holdfast_examples.bud_stack.binding.checks import fast_polling, has_no_problems
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.work.forms import CANCEL_ROUTES
from holdfast_examples.common.binding.responses import has_http_status

DATA_DESCRIPTION = "accounts, projects, clusters and models"
_CONCURRENT_REMOVALS = 8
_REMOVAL_TIMEOUT_S = 45.0  # 1.5 times as long as a removal is promised to take
_ABANDONED_AFTER_S = 600  # more than twice as long as any scenario
_HAS_MARK = "strpos(lower({}), %s) > 0"
_EXISTS = "status <> 'deleted'"
_ACCOUNT_IDS = f'(SELECT id FROM "user" WHERE {_HAS_MARK.format("email")})'  # noqa: S608
_PROJECT_IDS = f"(SELECT id FROM project WHERE created_by IN {_ACCOUNT_IDS})"  # noqa: S608
# In the order of removal: the route that deletes a resource -> the FROM clause that finds those of a scenario.
# The published platform has these tables and columns too. Its API does not show customers' projects to an operator.
_RESOURCES = {
    "POST /endpoints/{}/delete-workflow": f"endpoint WHERE project_id IN {_PROJECT_IDS} AND {_EXISTS}",
    "POST /clusters/{}/delete-workflow": f"cluster WHERE {_HAS_MARK.format('name')} AND {_EXISTS}",
    "DELETE /models/{}": f"model WHERE {_HAS_MARK.format('name')} AND {_EXISTS}",
    "DELETE /proprietary/credentials/{}": f"proprietary_credential WHERE {_HAS_MARK.format('name')}",
    "DELETE /projects/{}": f"project WHERE created_by IN {_ACCOUNT_IDS} AND {_EXISTS}",
    "DELETE /users/{}": f'"user" WHERE {_HAS_MARK.format("email")} AND {_EXISTS}',
}
_OPEN_WORKFLOWS_SQL = (
    "SELECT id, type, triggered_at FROM workflow WHERE id = ANY(%s::uuid[]) AND status = 'in_progress'"
)
# Finds the name prefixes of scenarios whose data still exists and is older than the given number of seconds.
_ABANDONED_MARKS_SQL = r"""
SELECT DISTINCT mark FROM (
  SELECT lower(email), created_at FROM account WHERE status <> 'deleted'
  UNION ALL SELECT name, triggered_at FROM workflow
    JOIN (SELECT name, status FROM cluster UNION ALL SELECT name, status FROM model) AS thing ON inputs->>'name' = name
    WHERE thing.status <> 'deleted'
) AS made (name, since), substring(name FROM '^(hf-[a-z0-9]+-[0-9a-f]{6})-[0-9a-f]{6}(?:@example\.com)?$') AS mark
WHERE mark IS NOT NULL AND since < now() - make_interval(secs => %s)"""


def remove(system: Platform) -> None:
    """Remove the scenario's test data, and then its namespaces.

    If a removal fails, finish the rest and raise Broken.
    """
    with ExitStack() as clean_ups:
        if system.own.platform_tables and system.world.suite.once.first(
            "remove what killed runs have left on the platform"
        ):
            clean_ups.callback(_remove_abandoned, system)
        for target in system.targets:
            clean_ups.callback(target.remove)
        for route, from_clause in reversed(_RESOURCES.items()):
            clean_ups.callback(_remove_all, system, route, _ids_query(from_clause))
        _end_workflows(system)


def _ids_query(from_clause: str) -> str:
    """Return the SQL that selects the ids of the matching rows."""
    return f"SELECT id FROM {from_clause}"  # noqa: S608


def _remove_abandoned(system: Platform) -> None:
    """Remove the test data of killed runs, which is older than any running scenario.

    Their clusters may be gone, so this retries all removals together instead of waiting for each in turn.
    """
    marks = [row["mark"] for row in system.rows(_ABANDONED_MARKS_SQL, _ABANDONED_AFTER_S)]

    def remove_remaining(_: Deadline) -> list[str]:
        """Request the removal of all that remains, and describe the responses. An empty list means nothing is left."""
        removals = []
        for route, from_clause in _RESOURCES.items():
            for mark in marks:
                removals += [route.format(row["id"]) for row in system.rows(_ids_query(from_clause), mark)]
        requests = [system.request_as(system.operator, removal) for removal in removals]
        return [str(response) for response in system.send_all(requests, 1)]

    reason = "Some test data of a killed run could not be removed"
    try:
        system.world.eventually(remove_remaining, has_no_problems("nothing left"), _REMOVAL_TIMEOUT_S, reason)
    except Broken as broken:  # this must not fail the current scenario
        attach_text("Left by an earlier run", str(broken))
    else:
        system.left_data.forget_removed(DATA_DESCRIPTION, _ABANDONED_AFTER_S)


def _discard_request(system: Platform, workflow_id: str) -> HttpRequest:
    return system.request_as(system.operator, f"DELETE /workflows/{workflow_id}")


def _end_workflows(system: Platform) -> None:
    """Cancel the scenario's running workflows, discard its unsubmitted ones, and wait until none is in progress.

    Error responses are ignored: they mean that the workflow has ended, or is about to.
    """
    if not system.workflow_ids:
        return
    if not system.own.platform_tables:  # none of its workflows has created anything in a cluster
        system.send_all([_discard_request(system, workflow_id) for workflow_id in system.workflow_ids], 1)
        return
    requests = []
    for workflow in system.rows(_OPEN_WORKFLOWS_SQL, list(system.workflow_ids)):
        if workflow["triggered_at"] and workflow["type"] in CANCEL_ROUTES:
            requests.append(
                system.request_as(system.operator, CANCEL_ROUTES[workflow["type"]], {"workflow_id": workflow["id"]})
            )
        else:
            requests.append(_discard_request(system, workflow["id"]))
    if system.send_all(requests):
        _wait_for_no_rows(system, _OPEN_WORKFLOWS_SQL, list(system.workflow_ids))


def _remove_all(system: Platform, route: str, query: str) -> None:
    """Call the removal route for each id that the SQL query returns, and wait until all are gone."""
    requests = [
        system.request_as(system.operator, route.format(row["id"]))
        for row in system.published_rows(query, system.name_prefix)
    ]
    # The published platform loses Redis commands of concurrent requests, which would leave routes behind.
    for response in system.send_all(requests, _CONCURRENT_REMOVALS if system.own.platform_tables else 1):
        if response.json_field("error.code") != "being_deleted":
            expect(response, has_http_status(200), "Some of the scenario's test data could not be removed")
    if requests:
        _wait_for_no_rows(system, query, system.name_prefix)


def _wait_for_no_rows(system: Platform, query: str, parameter: str | Sequence[str]) -> None:
    """Wait until the SQL query returns no rows. Raise Broken on a timeout."""

    def describe_remaining(_: Deadline) -> list[str]:
        return [f"{row['id']} is still there" for row in system.published_rows(query, parameter)]

    reason = f"Some of the scenario's test data or workflows still exist {_REMOVAL_TIMEOUT_S:g} s after their removal"
    system.world.eventually(
        describe_remaining, has_no_problems("nothing left"), _REMOVAL_TIMEOUT_S, reason, pause=fast_polling
    )
