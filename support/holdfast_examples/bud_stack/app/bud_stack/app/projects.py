"""The routes for projects, their API keys, and their usage."""

import secrets
from typing import Any, Literal
from uuid import UUID, uuid4

from psycopg.types.json import Jsonb
from pydantic import ConfigDict
from ref_common.background import run_later
from ref_common.sabotage import sabotaged

from bud_stack.access import digest
from bud_stack.app import rules, tables
from bud_stack.app.clients import Form, Pagination, RequestContext, broken_rules, handles
from bud_stack.store import Transaction
from bud_stack.web import Json

MAX_NAME_LENGTH = 100  # characters of a name
SELECT_VISIBLE = """\
SELECT project.*, (SELECT count(*) FROM endpoint WHERE project_id = project.id AND status <> 'deleted')
  AS endpoints_count FROM project WHERE status = 'active'
  AND (%s OR id IN (SELECT project_id FROM project_user WHERE user_id = %s)) ORDER BY created_at, id"""
PUBLIC_FIELDS = ("id", "name", "description", "tags", "created_by", "created_at")
INSERT_KEY = """INSERT INTO credential (name, project_id, user_id, hashed_key, last_characters, expires_at)
  VALUES (%s, %s, %s, %s, %s, now() + make_interval(days => nullif(%s, 0))) RETURNING id, expires_at"""


class Project(Form):
    """The body of a request that creates or changes a project."""

    name: str
    description: str | None = None
    tags: list[Json] | None = None

    def validation_errors(self) -> dict[str, str]:
        """Return the validation error of the name, by field."""
        return broken_rules(name=(0 < len(self.name.strip()) <= MAX_NAME_LENGTH, "1 to 100 characters"))


class Member(Form):
    """A user to add to a project."""

    user_id: UUID


class Members(Form):
    """The body of a request that adds users to a project."""

    users: list[Member]


class Key(Form):
    """The body of a request that creates an API key."""

    name: str
    project_id: UUID
    expiry: Literal[0, 30, 60, 90] = 0  # days; 0: never


class ProjectQuery(Pagination):
    """The query parameters of a list that belongs to one project."""

    project_id: UUID


class Usage(Form):
    """The body of a usage query. It is passed on to the usage service, which validates it."""

    model_config = ConfigDict(extra="allow")


def _project_response(project: Json) -> Json:
    """Return the response body for a project's database row."""
    return {"object": "project", "project": {name: project[name] for name in PUBLIC_FIELDS}}


async def insert_project(rows: Transaction, account_id: Any, form: Project) -> Json:
    """Insert a project with its creator as the only member, and return its row."""
    insert = "INSERT INTO project (name, description, tags, created_by) VALUES (%s, %s, %s, %s) RETURNING *"
    project = await rows.first_or_404(
        "project", insert, form.name, form.description, Jsonb(form.tags or []), account_id
    )
    await rows.all("INSERT INTO project_user VALUES (%s, %s)", project["id"], account_id)
    return project


@handles("POST /projects/")
async def create(context: RequestContext) -> Json:
    """Create a project. Its name must be unique among those that the caller has created."""
    caller, form = await context.caller(), await context.read(Project)

    async def store() -> Json:
        async with context.clients.store.rows() as rows:
            await rules.reserve_name(rows, "project", form.name, caller.id)
            return _project_response(await insert_project(rows, caller.id, form))

    if sabotaged("projects-stored-late"):
        run_later(store, 3)  # seconds: long enough that some are always pending when the database fails
        return {"object": "project", "project": {"id": uuid4(), "name": form.name}}
    return await store()


@handles("GET /projects/")
async def list_projects(context: RequestContext) -> Json:
    """List the projects that the caller may access."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        projects = await rows.all(SELECT_VISIBLE, caller.sees_all, caller.id)
    entries = [_project_response(project) | {"endpoints_count": project["endpoints_count"]} for project in projects]
    return context.query(Pagination).paginate("projects", entries)


@handles("GET /projects/{id:uuid}")
async def read(context: RequestContext) -> Json:
    """Return a project to one of its members."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        return _project_response(await caller.project(rows, context.id))


@handles("PATCH /projects/{id:uuid}")
async def change(context: RequestContext) -> Json:
    """Update a project's name, and its description if one is given."""
    caller, form = await context.caller(), await context.read(Project)
    update = "UPDATE project SET name = %s, description = coalesce(%s, description) WHERE id = %s RETURNING *"
    async with context.clients.store.rows() as rows:
        project = await caller.project(rows, context.id, locked=True)
        if form.name.lower() != project["name"].lower():
            await rules.reserve_name(rows, "project", form.name, project["created_by"])
        return _project_response(await rows.first_or_404("project", update, form.name, form.description, context.id))


@handles("DELETE /projects/{id:uuid}")
async def delete(context: RequestContext) -> Json:
    """Delete a project and revoke its API keys, unless it has a deployed model."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        await caller.project(rows, context.id, locked=True)
        await rules.require_unused(rows, "project", context.id)
        await rows.all("UPDATE project SET status = 'deleted' WHERE id = %s", context.id)
        if await rows.all("UPDATE credential SET deleted_at = now() WHERE project_id = %s RETURNING id", context.id):
            await tables.write(context.clients, rows)
    return {"object": "project", "message": "The project is deleted."}


@handles("POST /projects/{id:uuid}/add-users")
async def add_members(context: RequestContext) -> Json:
    """Add users to a project of which the caller is a member."""
    caller, form = await context.caller(), await context.read(Members)
    async with context.clients.store.rows() as rows:
        project = await caller.project(rows, context.id)
        for member in form.users:
            await rows.first_or_404(
                "account", "SELECT 1 FROM account WHERE id = %s AND status = 'active'", member.user_id
            )
            await rows.all(
                "INSERT INTO project_user VALUES (%s, %s) ON CONFLICT DO NOTHING", context.id, member.user_id
            )
    return _project_response(project)


@handles("POST /credentials/")
async def make_key(context: RequestContext) -> Json:
    """Create an API key for a project. Only this response ever contains the key."""
    caller, form = await context.caller(), await context.read(Key)
    key = f"bud_client_{secrets.token_urlsafe(32)}"
    async with context.clients.store.rows() as rows:
        await caller.project(rows, form.project_id)
        row = await rows.first_or_404(
            "key", INSERT_KEY, form.name, form.project_id, caller.id, digest(key), key[-4:], form.expiry
        )
        await tables.write(context.clients, rows)
    result = {
        "id": row["id"],
        "name": form.name,
        "key": key,
        "project_id": form.project_id,
        "expiry": row["expires_at"],
    }
    return {"object": "credential", "result": result}


@handles("GET /credentials/")
async def keys(context: RequestContext) -> Json:
    """List a project's API keys, showing only their last four characters."""
    caller, query = await context.caller(), context.query(ProjectQuery)
    statement = """SELECT id, name, '...' || last_characters AS key, project_id, expires_at AS expiry FROM credential
      WHERE project_id = %s AND deleted_at IS NULL ORDER BY name, id"""
    async with context.clients.store.rows() as rows:
        await caller.project(rows, query.project_id)
        return query.paginate("credentials", await rows.all(statement, query.project_id))


@handles("DELETE /credentials/{id:uuid}")
async def revoke(context: RequestContext) -> Json:
    """Revoke an API key of a project of which the caller is a member."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        key = await rows.first_or_404(
            "key", "SELECT * FROM credential WHERE id = %s AND deleted_at IS NULL", context.id
        )
        await caller.project(rows, key["project_id"])
        await rows.all("UPDATE credential SET deleted_at = now() WHERE id = %s", context.id)
        await tables.write(context.clients, rows)
    return {"object": "credential", "message": "The key is revoked."}


async def _query_usage_service(context: RequestContext, path: str) -> Json:
    """Forward a query to the usage service, restricted to the projects that the caller may access."""
    caller, query = await context.caller(), (await context.read(Usage)).model_dump()
    async with context.clients.store.rows() as rows:
        memberships = await rows.all("SELECT project_id::text FROM project_user WHERE user_id = %s", caller.id)
    filters = {} if caller.sees_all else {"api_key_project_id": [row["project_id"] for row in memberships]}
    return await context.clients.services.call(
        "budmetrics", f"POST /observability/{path}", json=query | {"filters": filters}
    )


@handles("POST /metrics/inferences/list")
async def list_inferences(context: RequestContext) -> Json:
    """List the usage records of the caller's projects, one for each inference request."""
    return await _query_usage_service(context, "inferences/list")


@handles("POST /metrics/aggregated")
async def totals(context: RequestContext) -> Json:
    """Return the usage totals of the caller's projects."""
    return await _query_usage_service(context, "metrics/aggregated")
