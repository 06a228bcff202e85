"""Asks a PostgreSQL through each way in whether that leads to its primary."""

from __future__ import annotations

from holdfast.clients.sql import SqlError
from holdfast.failover.primary_service import PrimaryService
from holdfast.profiles.ways import Way
from holdfast.stores.postgres import authentication
from holdfast.stores.postgres.cluster import Postgres

_ASK_S = 3.0  # seconds; a member that is well answers in milliseconds
# The comment and the volatile function make Pgpool send it to the primary.
_FOLLOWS = "/*NO LOAD BALANCE*/ SELECT pg_is_in_recovery() AS follows, random() AS volatile"


def address_of(database: Postgres, way: Way) -> str:
    """As the observer resolves it, with its port where that is another one than the members'."""
    return database.address_of(way)


def wrong_with(database: Postgres) -> list[str]:
    """Also of the primary endpoint. Raises AccessDenied if a way keeps the suite out, or leads to another server."""
    entry = database.entry
    every = dict.fromkeys((entry.primary_endpoint, *entry.ways))
    return list(filter(None, (_wrong_with(database, way) for way in every)))


def _check_host_list(database: Postgres, host_list: Way) -> str:
    """Return what is wrong with the list. Every host must be a member, since a failover may send writes to any."""
    problems = []
    for host in host_list.hosts:
        endpoint = PrimaryService(database, host.name, host.word)
        endpoint.demand_no_neighbour()
        try:
            database.answering(endpoint, address_of(database, host))
        except SqlError as error:
            if refused := authentication.turned_away(database.name, host.name, database.account, error):
                raise refused from error
            problems.append(f"the host {host.name} of `writes_to` does not answer: {error.error}")
    if problems:
        return "; ".join(problems)
    try:
        database.own_sql.value(address_of(database, host_list), _FOLLOWS, within=_ASK_S)
    except SqlError as error:
        return f"no member accepts writes {host_list.title}: {error.error}; list every member in `writes_to`"
    return ""


def _wrong_with(database: Postgres, way: Way) -> str:
    if way.is_host_list:
        return _check_host_list(database, way)
    way_in = PrimaryService(database, way.name, way.word)
    way_in.demand_no_neighbour()
    behind, address = way_in.look(), address_of(database, way)
    if not behind.proxied and behind.addresses[1:]:
        return f"the Service {way.name} leads to several members; name the primary's (key `writes_to`)"
    try:
        if behind.proxied:
            database.answering(way_in, address)
        follows = database.own_sql.value(address, _FOLLOWS, within=_ASK_S)
    except SqlError as error:
        if behind.proxied and (refused := authentication.of_proxy(database.name, way.word, database.account, error)):
            raise refused from error
        way_in.demand_access(behind, error.error)
        return f"no member answers {way.title}: {error.error}; correct `writes_to`, or mend that way"
    return f"a replica answers {way.title}; name only ways to the primary (key `writes_to`)" if follows else ""
