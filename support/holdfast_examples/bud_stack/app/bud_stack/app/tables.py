"""Publishes the API keys and model routes to Redis, where the gateway reads them."""

import logging

from prometheus_client import Counter
from pydantic_core import to_json
from redis.exceptions import RedisError
from ref_common import log

from bud_stack.app.clients import Clients
from bud_stack.store import Transaction
from bud_stack.web import Json

CHANGES = Counter("bud_reconcile_changes_total", "Keys and routes that were written or removed")
SYNC_LOCK = 7001  # id of the advisory lock
ENDPOINTS = "SELECT * FROM endpoint WHERE status IN ('running', 'unhealthy') ORDER BY name"
KEYS = """SELECT credential.* FROM credential JOIN project ON project.id = project_id
  WHERE deleted_at IS NULL AND coalesce(expires_at > now(), true) AND project.status = 'active'"""


async def write(clients: Clients, rows: Transaction) -> None:
    """Sync the gateway's API keys and routes in Redis with the database. Call this last in a transaction.

    A lock admits one writer until its transaction ends, so an old state never replaces a newer one. If Redis is down
    nothing is written, and the next sync catches up.
    """
    await rows.all("SELECT pg_advisory_xact_lock(%s)", SYNC_LOCK)
    endpoints, keys = await rows.all(ENDPOINTS), await rows.all(KEYS)
    desired = {f"model_table:{endpoint['id']}": _route_entry(endpoint) for endpoint in endpoints}
    desired |= {f"api_key:{key['hashed_key']}": _api_key_entry(key, endpoints) for key in keys}
    try:
        names = await clients.tables.keys()
        values = await clients.tables.mget(names) if names else []
        current = dict(zip(names, values, strict=True))
        serialized = {name: to_json(entry).decode() for name, entry in desired.items()}
        changed = {name: text for name, text in serialized.items() if text != current.get(name)}
        obsolete = current.keys() - desired.keys()
        if changed:
            await clients.tables.mset(changed)
        if obsolete:
            await clients.tables.delete(*obsolete)
    except RedisError:
        log.event("cache_away", "keys and routes stay as they are", logging.WARNING)
        return
    if changed or obsolete:
        CHANGES.inc(len(changed) + len(obsolete))
        log.event("reconciled", "keys and routes were changed", added=len(changed), removed=len(obsolete))


def _route_entry(endpoint: Json) -> Json:
    """Return the Redis entry that tells the gateway where a deployed model is served."""
    return {"providers": {"vllm": {"type": "vllm", "model_name": endpoint["name"], "api_base": endpoint["url"]}}}


def _api_key_entry(key: Json, endpoints: list[Json]) -> Json:
    """Return the Redis entry for an API key: the models that it may use by name, and its metadata."""
    models = {
        endpoint["name"]: {
            "endpoint_id": endpoint["id"],
            "model_id": endpoint["model_id"],
            "project_id": endpoint["project_id"],
        }
        for endpoint in endpoints
        if endpoint["project_id"] == key["project_id"]
    }
    metadata = {
        "api_key_id": key["id"],
        "user_id": key["user_id"],
        "api_key_project_id": key["project_id"],
        "expires_at": key["expires_at"].timestamp() if key["expires_at"] else None,
    }
    return models | {"__metadata__": metadata}
