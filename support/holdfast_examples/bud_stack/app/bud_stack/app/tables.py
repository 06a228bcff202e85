"""The keys and routes of the gateway, in the cache."""

import logging

from prometheus_client import Counter
from pydantic_core import to_json
from redis.exceptions import RedisError
from ref_common import log

from bud_stack.app.means import Means
from bud_stack.store import Rows
from bud_stack.web import Json

CHANGES = Counter("bud_reconcile_changes_total", "Keys and routes that were written or removed")
WRITING = 7001  # number of the lock
ENDPOINTS = "SELECT * FROM endpoint WHERE status IN ('running', 'unhealthy') ORDER BY name"
KEYS = """SELECT credential.* FROM credential JOIN project ON project.id = project_id
  WHERE deleted_at IS NULL AND coalesce(expires_at > now(), true) AND project.status = 'active'"""


async def write(means: Means, rows: Rows) -> None:
    """Makes them equal to the database as this transaction has it; the last thing that the transaction does.

    One writer at a time, until the transaction ends: an old state never replaces a newer one. Without the cache nothing
    happens, and whoever writes next makes up for it.
    """
    await rows.all("SELECT pg_advisory_xact_lock(%s)", WRITING)
    endpoints, keys = await rows.all(ENDPOINTS), await rows.all(KEYS)
    wanted = {f"model_table:{one['id']}": _route(one) for one in endpoints}
    wanted |= {f"api_key:{one['hashed_key']}": _key(one, endpoints) for one in keys}
    try:
        names = await means.tables.keys()
        there = dict(zip(names, await means.tables.mget(names) if names else [], strict=True))
        changed = {name: text for name, entry in wanted.items() if (text := to_json(entry).decode()) != there.get(name)}
        gone = there.keys() - wanted.keys()
        if changed:
            await means.tables.mset(changed)
        if gone:
            await means.tables.delete(*gone)
    except RedisError:
        log.event("cache_away", "keys and routes stay as they are", logging.WARNING)
        return
    if changed or gone:
        CHANGES.inc(len(changed) + len(gone))
        log.event("reconciled", "keys and routes were changed", added=len(changed), removed=len(gone))


def _route(endpoint: Json) -> Json:
    return {"providers": {"vllm": {"type": "vllm", "model_name": endpoint["name"], "api_base": endpoint["url"]}}}


def _key(key: Json, endpoints: list[Json]) -> Json:
    opened = {
        one["name"]: {"endpoint_id": one["id"], "model_id": one["model_id"], "project_id": one["project_id"]}
        for one in endpoints
        if one["project_id"] == key["project_id"]
    }
    about = {"api_key_id": key["id"], "user_id": key["user_id"], "api_key_project_id": key["project_id"]}
    return opened | {"__metadata__": about | {"expires_at": key["expires_at"] and key["expires_at"].timestamp()}}
