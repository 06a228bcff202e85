"""Detects changes to a scenario's data on the platform: database rows, gateway routes and Kubernetes objects."""

from __future__ import annotations

from collections.abc import Callable, Collection

from holdfast_examples.bud_stack.binding.checks import ProblemCheck
from holdfast_examples.bud_stack.binding.platform import Platform

# Leaves out secrets, and the columns that change by themselves.
_SNAPSHOT_SQL = """
WITH mark AS (SELECT %s::text AS text),
  people AS (SELECT account.* FROM account, mark WHERE strpos(lower(email), text) > 0),
  projects AS (SELECT * FROM project WHERE created_by IN (SELECT id FROM people)),
  endpoints AS (SELECT * FROM endpoint WHERE project_id IN (SELECT id FROM projects))
SELECT 'account ' || (id, email, name, company, purpose, role, user_type, status, md5(password_hash))::text AS row
  FROM people
UNION ALL SELECT 'project ' || projects::text FROM projects
UNION ALL SELECT 'member ' || project_user::text FROM project_user WHERE project_id IN (SELECT id FROM projects)
UNION ALL SELECT 'access key ' || (id, name, expires_at, deleted_at)::text FROM credential
  WHERE project_id IN (SELECT id FROM projects)
UNION ALL SELECT 'deployment ' || (id, name, status, replicas, url)::text FROM endpoints
UNION ALL SELECT 'cluster ' || (id, name, status)::text FROM cluster, mark WHERE strpos(name, text) > 0
UNION ALL SELECT 'model ' || model::text FROM model, mark
  WHERE strpos(name, text) > 0 OR id IN (SELECT model_id FROM endpoints)
UNION ALL SELECT 'workflow ' || (id, status, current_step, reason, triggered_at, cancelled_at, steps, inputs)::text
  FROM workflow WHERE id = ANY(%s::uuid[])
"""
_ACCOUNT_FIELDS = ("id", "email", "name", "role", "user_type", "status")
_WORKFLOW_FIELDS = ("workflow_id", "status", "current_step", "reason", "workflow_steps.name")


def _full_snapshot(system: Platform, workflows: Collection[str]) -> set[str]:
    """Return one line of text for each of the scenario's database rows, gateway routes and Kubernetes objects."""
    lines = {str(row["row"]) for row in system.rows(_SNAPSHOT_SQL, system.name_prefix, list(workflows))}
    if not system.targets:
        return lines
    lines.update(
        f"route {name}" for name, text in system.gateway_entries("model_table:*").items() if system.name_prefix in text
    )
    for target in system.targets:
        lines.update(target.object_names())
    return lines


def watch(system: Platform) -> ProblemCheck:
    """Take a snapshot of the scenario's data, and return a function that describes what has changed since."""
    take_snapshot = _full_snapshot if system.own.platform_tables else _api_snapshot
    workflows = set(system.workflow_ids)
    return _track_changes(lambda: take_snapshot(system, workflows))


def _api_snapshot(system: Platform, workflows: Collection[str]) -> set[str]:
    """Return a line of text for each of the scenario's accounts, models and workflows, and the customer's projects."""
    projects = system.paginate(system.customer, "/projects/?", "projects") if system.people else ()
    lines = {f"project {entry['project']['name']}" for entry in projects}
    lines.update(f"model {model['name']} {model['uri']}" for model in system.models())
    for account in system.accounts():
        values = [account.get(name) for name in _ACCOUNT_FIELDS]
        lines.add(f"account {values}")
    for workflow_id in workflows:
        response = system.call_as(system.operator, f"GET /workflows/{workflow_id}")
        values = [response.json_field(name) for name in _WORKFLOW_FIELDS]
        lines.add(f"workflow {values}")
    return lines


def _track_changes(take_snapshot: Callable[[], set[str]]) -> ProblemCheck:
    """Take a snapshot now, and return a function that lists the lines that have appeared or disappeared since."""
    before = take_snapshot()

    def describe_changes() -> list[str]:
        now = take_snapshot()
        added = [f"now: {line}" for line in sorted(now - before)]
        removed = [f"before: {line}" for line in sorted(before - now)]
        return added + removed

    return describe_changes
