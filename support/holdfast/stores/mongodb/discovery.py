"""Finds MongoDB in a namespace: the workloads and arbiter of each replica set, and its clients' write concern."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import parse_qsl

from holdfast.plugin.discovery import (
    DeclaredWorkload,
    DiscoveredComponent,
    Json,
    Namespace,
    merge_workloads,
    most_related,
    port_of,
    program_of,
)
from holdfast.stores.mongodb import rules

_PORT = 27017
SERVER_IMAGES = re.compile(r"^(mongo(db)?(-sharded)?|mongodb-(community|enterprise)-server|percona-server-mongodb)\s")
SHARDED = re.compile(r"\A\S* mongos\b|\A\S*-sharded |--(shardsvr|configsvr|configdb)\b|^MONGODB_SHARDING_MODE=", re.M)
_ARBITER = re.compile(r"-arb(iter)?$")  # of a workload's name, or its container's
_NEVER_PRIMARY = re.compile(r"-(hidden|nv)$")  # workloads of hidden or non-voting members
_TLS = re.compile(r"(tlsMode[ =]|^\s*mode:\s*)[\"']?requireTLS|sslMode[ =]requireSSL", re.M)
_AUTH = re.compile(r"--(auth|keyFile)\b|authorization:\s*[\"']?enabled")
_URI = re.compile(r"mongodb(?:\+srv)?://(?:\S*@)?([^\s/?]+)/?[^\s?]*\??([^\s\"']*)")
# The variables of the user and the password: the official image, Bitnami's, Percona's operator.
ADMIN_VARIABLES = (
    ("MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_ROOT_PASSWORD"),
    ("MONGODB_ROOT_USER", "MONGODB_ROOT_PASSWORD"),
    ("MONGODB_DATABASE_ADMIN_USER", "MONGODB_DATABASE_ADMIN_PASSWORD"),
)
_CREATE_ACCOUNT_COMMENT = "create this account and its Secret; see `holdfast docs stores`"


def find_mongodb_container(workload: DeclaredWorkload) -> Json | None:
    """Return the spec of the workload's container that runs MongoDB, or None if it has none."""
    # MongoDB's own operator declares no port, and lists its agent's container first.
    mongod = next((container for container in workload.containers if container["name"] == "mongod"), None)
    server = mongod or workload.server(_PORT, SERVER_IMAGES)
    return server if server and "mongo" in program_of(server) else None  # other databases speak its protocol, too


def discover_databases(_: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield each standalone MongoDB and each replica set among the workloads.

    A workload of arbiters or hidden members is assigned to the most closely related replica set.
    """
    servers: dict[DeclaredWorkload, Json] = {}
    arbiters: list[DeclaredWorkload] = []
    for workload in workloads:
        server = find_mongodb_container(workload)
        if not server:
            continue
        if SHARDED.search(workload.text(server)):
            description = "a part of a sharded MongoDB, which holdfast does not test"
            yield DiscoveredComponent("", workload.name, description, {}, covers=[workload])
            continue
        servers[workload] = server
        if _ARBITER.search(workload.name) or _ARBITER.search(server["name"]):
            arbiters.append(workload)

    groups = {main: [main] for main in servers if main not in arbiters and not _NEVER_PRIMARY.search(main.name)}
    for workload in servers:
        if workload in groups:
            continue
        same_name = [main for main in groups if workload.name.rpartition("-")[0] == main.name]
        if closest := most_related(workload, same_name or list(groups)):
            groups[closest].append(workload)
        else:
            yield DiscoveredComponent(
                "", workload.name, "a member of a MongoDB whose primary is elsewhere", {}, covers=[workload]
            )

    clients = [workload for workload in workloads if workload not in servers]
    for main, group in groups.items():
        group_arbiters = [workload for workload in group if workload in arbiters]
        data_bearing = [workload for workload in group if workload not in arbiters]
        arbiter = None
        if group_arbiters and group_arbiters[0].kind == "StatefulSet":
            arbiter = (group_arbiters[0], servers[group_arbiters[0]])
        yield _describe_database(merge_workloads(data_bearing), servers[main], arbiter, clients)


def _describe_database(
    workload: DeclaredWorkload,
    server: Json,
    arbiter: tuple[DeclaredWorkload, Json] | None,
    clients: Sequence[DeclaredWorkload],
) -> DiscoveredComponent:
    """Build the description, proposed profile entry and findings of one MongoDB.

    `server` is its container, and `arbiter` is the arbiter's workload and container.
    """
    port = port_of(server, _PORT)
    manifests = workload.text(server)
    entry = {
        **workload.entry(server, _PORT),
        **replace(workload, others=()).service_entry(port),
        **workload.volume(server),
    }
    if "service" not in entry:
        return DiscoveredComponent("", workload.name, "a MongoDB without a Service", {}, covers=[workload])
    account, comment = _propose_account(workload, server)
    application, concern = _find_weakest_write_concern(workload, clients)
    optional = {"account": account, "tls": bool(_TLS.search(manifests)), "write_concern": concern}
    entry |= {key: value for key, value in optional.items() if value}
    if workload.size > 1:
        description = f"a MongoDB replica set of {workload.size} members"
    else:
        description = "a single MongoDB, without failover"
    covers = [workload]
    arbiter_count = 0
    if arbiter:
        arbiter_workload, arbiter_container = arbiter
        entry["arbiter"] = arbiter_workload.entry(arbiter_container, _PORT)
        description += " and an arbiter"
        covers.append(arbiter_workload)
        arbiter_count = arbiter_workload.size
    risks = list(rules.check_manifests(workload, server, arbiter_count, application, concern))
    undetermined: list[str] = []
    if not concern:
        undetermined.append("the applications' write concern: add `write_concern` if they set one")
    if comment == _CREATE_ACCOUNT_COMMENT:
        undetermined.append("an account: none was found in the pods' environment variables")
    comments = {
        "account": comment,
        "write_concern": f"from the connection string of {application}",
        "tls": "add `certificate` and `key` if the server requires a client certificate",
    }
    comments = {key: value for key, value in comments.items() if key in entry}
    return DiscoveredComponent(
        "mongodb",
        workload.name,
        description,
        entry,
        risks,
        undetermined,
        comments,
        covers,
        workload.policy_warnings(port),
    )


def _propose_account(workload: DeclaredWorkload, server: Json) -> tuple[dict[str, str], str]:
    """Return a value for the profile's `account`, and a YAML comment for it. Prefer the administrator's account.

    Both are empty if nothing suggests that the servers require a login.
    """
    sources = workload.sources(server)
    for user, password in ADMIN_VARIABLES:
        if secret := workload.password(server, [password])[0]:
            user_secret = sources.secrets.get(user)
            name = {"user_from": user_secret} if user_secret else {"user": sources.settings.get(user) or "root"}
            return {"secret": secret, **name}, "an administrator; for fewer privileges, see `holdfast docs stores`"
    if _AUTH.search(workload.text(server)) or workload.owner:
        return {"secret": "holdfast-mongodb/password", "user": "holdfast"}, _CREATE_ACCOUNT_COMMENT
    return {}, ""


def _find_weakest_write_concern(
    workload: DeclaredWorkload, clients: Sequence[DeclaredWorkload]
) -> tuple[str, dict[str, Any]]:
    """Return the client with the weakest write concern in its connection string, and that concern.

    Both are empty if none is found. Connection strings in Secrets are not read.
    """
    service_names = {service["metadata"]["name"] for service in workload.services}
    concerns: list[tuple[str, dict[str, Any]]] = []
    for client in clients:
        for hosts, query in _URI.findall("\n".join(map(client.text, client.containers))):
            if service_names.intersection(re.split(r"[.,:\"']", hosts)):
                concerns.append((client.name, _parse_write_concern(dict(parse_qsl(query.lower())))))
    if not all(concern for _, concern in concerns):  # a client uses the server's default, which may be as weak as w=1
        concerns = [(name, concern) for name, concern in concerns if concern.get("w") == 1]
    return min(concerns, key=lambda pair: _concern_strength(pair[1]), default=("", {}))


def _concern_strength(concern: Mapping[str, Any]) -> tuple[str, bool]:
    """Return a sort key that puts weaker write concerns first."""
    return str(concern.get("w", "majority")), concern.get("j", False)


def _parse_write_concern(options: Mapping[str, str]) -> dict[str, Any]:
    """Convert the options of a connection string to the profile's `write_concern`."""
    concern: dict[str, Any] = {}
    w = options.get("w", "")
    if w.isdecimal():
        concern["w"] = min(max(int(w), 1), 50)  # w=0 confirms nothing, so 1 is the closest that can be measured
    elif w == "majority":
        concern["w"] = w
    journal = options.get("journal", "")
    if journal in ("true", "false"):
        concern["j"] = journal == "true"
    return concern
