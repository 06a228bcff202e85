"""Asks a PostgreSQL through each way in whether that leads to its primary."""

from __future__ import annotations

from holdfast.clients.sql import QuestionFailed
from holdfast.profiles.ways import Way
from holdfast.stores.postgres import authentication
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.way_in import WayIn

_ASK_S = 3.0  # seconds; a member that is well answers in milliseconds
# The comment and the volatile function make Pgpool send it to the primary.
_FOLLOWS = "/*NO LOAD BALANCE*/ SELECT pg_is_in_recovery() AS follows, random() AS volatile"


def address_of(database: Postgres, way: Way) -> str:
    """As the observer resolves it, with its port where that is another one than the members'."""
    return f"{way.name}.{database.system.namespace}{'' if way.port == database.entry.port else f':{way.port}'}"


def wrong_with(database: Postgres) -> list[str]:
    """Also of the first `service`. Raises AccessDenied if a way keeps the suite out, or leads to another server."""
    entry = database.entry
    every = dict.fromkeys((entry.way(entry.way_in), *entry.ways))
    return list(filter(None, (_wrong_with(database, way) for way in every)))


def _wrong_with(database: Postgres, way: Way) -> str:
    way_in = WayIn(database, way.name, way.word)
    way_in.demand_no_neighbour()
    behind, address = way_in.look(), address_of(database, way)
    if not behind.proxied and behind.addresses[1:]:
        return f"the Service {way.name} leads to several members; name the primary's (key `writes_to`)"
    try:
        if behind.proxied:
            database.answering(way_in, address)
        follows = database.own_sql.value(address, _FOLLOWS, within=_ASK_S)
    except QuestionFailed as error:
        if behind.proxied and (refused := authentication.of_proxy(database.name, way.word, database.account, error)):
            raise refused from error
        way_in.demand_access(behind, error.error)
        return f"no member answers {way.title}: {error.error}; correct `writes_to`, or mend that way"
    return f"a replica answers {way.title}; name only ways to the primary (key `writes_to`)" if follows else ""
