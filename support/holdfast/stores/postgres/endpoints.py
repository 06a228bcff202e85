"""Checks that each write endpoint of a PostgreSQL routes to its primary."""

from __future__ import annotations

from holdfast.plugin.store import PrimaryService, SqlError, WriteEndpoint
from holdfast.stores.postgres import authentication
from holdfast.stores.postgres.cluster import Postgres

_QUERY_TIMEOUT_S = 3.0  # a healthy member responds in milliseconds
# The comment and the volatile function make Pgpool send it to the primary.
_IN_RECOVERY_SQL = "/*NO LOAD BALANCE*/ SELECT pg_is_in_recovery() AS follows, random() AS volatile"


def address_of(database: Postgres, endpoint: WriteEndpoint) -> str:
    """Return the endpoint as the observer resolves it, with its port if that differs from the members'."""
    return database.address_of(endpoint)


def check_write_endpoints(database: Postgres) -> list[str]:
    """Return a message for each write endpoint that does not route to the primary.

    Raise AccessDenied if an endpoint blocks holdfast, or routes to a server of another database.
    """
    entry = database.entry
    endpoints = dict.fromkeys((entry.primary_endpoint, *entry.write_endpoints))
    return list(filter(None, (_check_endpoint(database, endpoint) for endpoint in endpoints)))


def _check_host_list(database: Postgres, host_list: WriteEndpoint) -> str:
    """Return the problems of a multi-host endpoint as one message, or an empty string if there are none.

    Every host must be a member, because a failover may send writes to any of them.
    """
    problems = []
    for host in host_list.hosts:
        endpoint = PrimaryService(database, host.name, host.word)
        endpoint.require_no_foreign_pods()
        try:
            database.identify_behind_proxy(endpoint, address_of(database, host))
        except SqlError as error:
            if denied := authentication.explain_server_rejection(database.name, host.name, database.account, error):
                raise denied from error
            problems.append(f"the host {host.name} of `writes_to` does not respond: {error.error}")
    if problems:
        return "; ".join(problems)
    try:
        database.writer_sql.value(address_of(database, host_list), _IN_RECOVERY_SQL, within=_QUERY_TIMEOUT_S)
    except SqlError as error:
        return f"no member accepts writes {host_list.title}: {error.error}; list every member in `writes_to`"
    return ""


def _check_endpoint(database: Postgres, endpoint: WriteEndpoint) -> str:
    """Return why the endpoint does not route to the primary, or an empty string if it does.

    Raise AccessDenied if it blocks holdfast, or routes to a server of another database.
    """
    if endpoint.is_host_list:
        return _check_host_list(database, endpoint)
    service = PrimaryService(database, endpoint.name, endpoint.word)
    service.require_no_foreign_pods()
    backends, address = service.read_backends(), address_of(database, endpoint)
    if not backends.proxied and len(backends.addresses) > 1:
        return f"the Service {endpoint.name} selects several members; set `writes_to` to the primary's Service"
    try:
        if backends.proxied:
            database.identify_behind_proxy(service, address)
        is_replica = database.writer_sql.value(address, _IN_RECOVERY_SQL, within=_QUERY_TIMEOUT_S)
    except SqlError as error:
        if backends.proxied and (
            denied := authentication.explain_pooler_rejection(database.name, endpoint.word, database.account, error)
        ):
            raise denied from error
        service.require_proxy_access(backends, error.error)
        return f"no member responds {endpoint.title}: {error.error}; correct `writes_to`, or fix that endpoint"
    if is_replica:
        return f"a replica responds {endpoint.title}; list only endpoints of the primary in `writes_to`"
    return ""
