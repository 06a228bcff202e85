"""Projects, their access keys, and their usage."""

import secrets
from typing import Any, Literal
from uuid import UUID, uuid4

from psycopg.types.json import Jsonb
from pydantic import ConfigDict
from ref_common.background import later
from ref_common.sabotage import sabotaged

from bud_stack.access import digest
from bud_stack.app import rules, tables
from bud_stack.app.means import Form, Leaf, Visit, broken, page
from bud_stack.store import Rows
from bud_stack.web import Json

LONGEST = 100  # characters of a name
VISIBLE = """SELECT project.*, (SELECT count(*) FROM endpoint WHERE project_id = project.id AND status <> 'deleted')
  AS endpoints_count FROM project WHERE status = 'active'
  AND (%s OR id IN (SELECT project_id FROM project_user WHERE user_id = %s)) ORDER BY created_at, id"""
SHOWN = ("id", "name", "description", "tags", "created_by", "created_at")
KEY = """INSERT INTO credential (name, project_id, user_id, hashed_key, last_characters, expires_at)
  VALUES (%s, %s, %s, %s, %s, now() + make_interval(days => nullif(%s, 0))) RETURNING id, expires_at"""


class Project(Form):
    """What people say of one."""

    name: str
    description: str | None = None
    tags: list[Json] | None = None

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        return broken(name=(0 < len(self.name.strip()) <= LONGEST, "1 to 100 characters"))


class Member(Form):
    """Somebody who has an account."""

    user_id: UUID


class Members(Form):
    """Who is to be added."""

    users: list[Member]


class Key(Form):
    """A new one."""

    name: str
    project_id: UUID
    expiry: Literal[0, 30, 60, 90] = 0  # days; 0: never


class OfProject(Leaf):
    """Which list."""

    project_id: UUID


class Usage(Form):
    """The usage service reads it."""

    model_config = ConfigDict(extra="allow")


def _told(project: Json) -> Json:
    return {"object": "project", "project": {name: project[name] for name in SHOWN}}


async def make(rows: Rows, account: Any, form: Project) -> Json:
    """A project whose only member is whoever has made it."""
    new = "INSERT INTO project (name, description, tags, created_by) VALUES (%s, %s, %s, %s) RETURNING *"
    project = await rows.the("project", new, form.name, form.description, Jsonb(form.tags or []), account)
    await rows.all("INSERT INTO project_user VALUES (%s, %s)", project["id"], account)
    return project


@page("POST /projects/")
async def create(visit: Visit) -> Json:
    """Under a name that none of the caller's own has."""
    caller, form = await visit.caller(), await visit.read(Project)

    async def store() -> Json:
        async with visit.means.store.rows() as rows:
            await rules.claim(rows, "project", form.name, caller.id)
            return _told(await make(rows, caller.id, form))

    if sabotaged("projects-stored-late"):
        later(store, 3)  # seconds: some are always waiting when the database goes
        return {"object": "project", "project": {"id": uuid4(), "name": form.name}}
    return await store()


@page("GET /projects/")
async def listed(visit: Visit) -> Json:
    """Those that are the caller's business."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        found = await rows.all(VISIBLE, caller.sees_all, caller.id)
    return visit.query(Leaf).of("projects", [_told(one) | {"endpoints_count": one["endpoints_count"]} for one in found])


@page("GET /projects/{id:uuid}")
async def read(visit: Visit) -> Json:
    """For its members."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        return _told(await caller.project(rows, visit.id))


@page("PATCH /projects/{id:uuid}")
async def change(visit: Visit) -> Json:
    """Its name, and its description if there is one."""
    caller, form = await visit.caller(), await visit.read(Project)
    changing = "UPDATE project SET name = %s, description = coalesce(%s, description) WHERE id = %s RETURNING *"
    async with visit.means.store.rows() as rows:
        project = await caller.project(rows, visit.id, locked=True)
        if form.name.lower() != project["name"].lower():
            await rules.claim(rows, "project", form.name, project["created_by"])
        return _told(await rows.the("project", changing, form.name, form.description, visit.id))


@page("DELETE /projects/{id:uuid}")
async def delete(visit: Visit) -> Json:
    """Unless a model runs for it; its keys end."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        await caller.project(rows, visit.id, locked=True)
        await rules.demand_unused(rows, "project", visit.id)
        await rows.all("UPDATE project SET status = 'deleted' WHERE id = %s", visit.id)
        if await rows.all("UPDATE credential SET deleted_at = now() WHERE project_id = %s RETURNING id", visit.id):
            await tables.write(visit.means, rows)
    return {"object": "project", "message": "The project is deleted."}


@page("POST /projects/{id:uuid}/add-users")
async def add_members(visit: Visit) -> Json:
    """For those who are members already."""
    caller, form = await visit.caller(), await visit.read(Members)
    async with visit.means.store.rows() as rows:
        project = await caller.project(rows, visit.id)
        for one in form.users:
            await rows.the("account", "SELECT 1 FROM account WHERE id = %s AND status = 'active'", one.user_id)
            await rows.all("INSERT INTO project_user VALUES (%s, %s) ON CONFLICT DO NOTHING", visit.id, one.user_id)
    return _told(project)


@page("POST /credentials/")
async def make_key(visit: Visit) -> Json:
    """It is shown this once."""
    caller, form = await visit.caller(), await visit.read(Key)
    key = f"bud_client_{secrets.token_urlsafe(32)}"  # bytes
    async with visit.means.store.rows() as rows:
        await caller.project(rows, form.project_id)
        row = await rows.the("key", KEY, form.name, form.project_id, caller.id, digest(key), key[-4:], form.expiry)
        await tables.write(visit.means, rows)
    told = {"id": row["id"], "name": form.name, "key": key, "project_id": form.project_id, "expiry": row["expires_at"]}
    return {"object": "credential", "result": told}


@page("GET /credentials/")
async def keys(visit: Visit) -> Json:
    """Of one project, each with its last four characters."""
    caller, asked = await visit.caller(), visit.query(OfProject)
    listing = """SELECT id, name, '...' || last_characters AS key, project_id, expires_at AS expiry FROM credential
      WHERE project_id = %s AND deleted_at IS NULL ORDER BY name, id"""
    async with visit.means.store.rows() as rows:
        await caller.project(rows, asked.project_id)
        return asked.of("credentials", await rows.all(listing, asked.project_id))


@page("DELETE /credentials/{id:uuid}")
async def revoke(visit: Visit) -> Json:
    """For the members of its project."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        key = await rows.the("key", "SELECT * FROM credential WHERE id = %s AND deleted_at IS NULL", visit.id)
        await caller.project(rows, key["project_id"])
        await rows.all("UPDATE credential SET deleted_at = now() WHERE id = %s", visit.id)
        await tables.write(visit.means, rows)
    return {"object": "credential", "message": "The key is revoked."}


async def _usage(visit: Visit, path: str) -> Json:
    caller, asked = await visit.caller(), (await visit.read(Usage)).model_dump()
    async with visit.means.store.rows() as rows:
        own = await rows.all("SELECT project_id::text FROM project_user WHERE user_id = %s", caller.id)
    whose = {} if caller.sees_all else {"api_key_project_id": [one["project_id"] for one in own]}
    return await visit.means.others.ask("budmetrics", f"POST /observability/{path}", json=asked | {"filters": whose})


@page("POST /metrics/inferences/list")
async def questions(visit: Visit) -> Json:
    """Those of the caller's own projects."""
    return await _usage(visit, "inferences/list")


@page("POST /metrics/aggregated")
async def totals(visit: Visit) -> Json:
    """Their sums."""
    return await _usage(visit, "metrics/aggregated")
