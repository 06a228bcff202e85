"""Everything that the platform keeps of one scenario: rows, routes, and objects in its clusters."""

from __future__ import annotations

from collections.abc import Callable, Collection

from holdfast_examples.bud_stack.binding.checks import Complaints
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.common.binding.doors import demand_open

# Without what changes by itself, and without what must not be shown.
_ROWS = """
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
_OF_ACCOUNTS = ("id", "email", "name", "role", "user_type", "status")


def _everything(system: Platform, workflows: Collection[str]) -> set[str]:
    rows = {str(one["row"]) for one in system.rows(_ROWS, system.mark, list(workflows))}
    if not system.targets:
        return rows
    routes = {f"route {name}" for name, text in system.of_gateway("model_table:*").items() if system.mark in text}
    return rows | routes | {name for target in system.targets for name in target.objects()}


def watch(system: Platform) -> Complaints:
    """What will be stored otherwise than it is now. Without the tables, whoever asks for it is skipped."""
    if not system.own.platform_tables:
        return lambda: _unseen(system)
    workflows = set(system.workflows)
    return _changes(lambda: _everything(system, workflows))


def watch_accounts(system: Platform) -> Complaints:
    """The same where only accounts and the customer's projects can change: these the platform shows, too."""
    return watch(system) if system.own.platform_tables else _changes(lambda: _shown(system))


def _shown(system: Platform) -> set[str]:
    projects = system.listed(system.customer, "/projects/?", "projects") if system.people else ()
    accounts = {f"account {[one.get(name) for name in _OF_ACCOUNTS]}" for one in system.accounts()}
    return accounts | {f"project {one['project']['name']}" for one in projects}


def _unseen(system: Platform) -> list[str]:
    demand_open(system.profile, "platform_tables")
    return []


def _changes(look: Callable[[], set[str]]) -> Complaints:
    before = look()

    def changes() -> list[str]:
        now = look()
        return [*(f"now: {one}" for one in sorted(now - before)), *(f"before: {one}" for one in sorted(before - now))]

    return changes
