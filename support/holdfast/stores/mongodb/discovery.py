"""MongoDB in a namespace: the workloads of each replica set, its arbiter, and the write concern of its applications."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import parse_qsl

from holdfast.plugin.discovery import (
    DeclaredWorkload,
    Found,
    Json,
    Namespace,
    merged,
    nearest,
    port_of,
    program_of,
)
from holdfast.stores.mongodb import rules

_PORT = 27017
_SERVERS = re.compile(r"^(mongo(db)?(-sharded)?|mongodb-(community|enterprise)-server|percona-server-mongodb)\s")
_SHARDED = re.compile(r"\A\S* mongos\b|\A\S*-sharded |--(shardsvr|configsvr|configdb)\b|^MONGODB_SHARDING_MODE=", re.M)
_ARBITER = re.compile(r"-arb(iter)?$")  # of a workload's name, or its container's
_BESIDE = re.compile(r"-(hidden|nv)$")  # members that never lead
_TLS = re.compile(r"(tlsMode[ =]|^\s*mode:\s*)[\"']?requireTLS|sslMode[ =]requireSSL", re.M)
_AUTH = re.compile(r"--(auth|keyFile)\b|authorization:\s*[\"']?enabled")
_URI = re.compile(r"mongodb(?:\+srv)?://(?:\S*@)?([^\s/?]+)/?[^\s?]*\??([^\s\"']*)")
# The variables of the user and the password: the official image, Bitnami's, Percona's operator.
_ACCOUNTS = (
    ("MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_ROOT_PASSWORD"),
    ("MONGODB_ROOT_USER", "MONGODB_ROOT_PASSWORD"),
    ("MONGODB_DATABASE_ADMIN_USER", "MONGODB_DATABASE_ADMIN_PASSWORD"),
)
_MAKE_ACCOUNT = "make this account and its Secret, as stores.md says"


def server_of(one: DeclaredWorkload) -> Json | None:
    """MongoDB's own operator declares no port, and runs its agent first."""
    named = next((its for its in one.containers if its["name"] == "mongod"), None)
    server = named or one.server(_PORT, _SERVERS)
    return server if server and "mongo" in program_of(server) else None  # others speak its protocol, too


def databases(_: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each server that is alone, and each replica set. An arbiter or a hidden member belongs to the nearest."""
    servers = {one: its for one in workloads if (its := server_of(one))}
    for one in [one for one, its in servers.items() if _SHARDED.search(one.text(its))]:
        del servers[one]
        yield Found("", one.name, "a part of a sharded MongoDB, which holdfast does not test", {}, covers=[one])
    arbiters = [one for one, its in servers.items() if _ARBITER.search(one.name) or _ARBITER.search(its["name"])]
    groups = {one: [one] for one in servers if one not in arbiters and not _BESIDE.search(one.name)}
    for one in (one for one in servers if one not in groups):
        named = [first for first in groups if one.name.rpartition("-")[0] == first.name]
        if first := nearest(one, named or list(groups)):
            groups[first].append(one)
        else:
            yield Found("", one.name, "a member of a MongoDB whose primary is elsewhere", {}, covers=[one])
    clients = [one for one in workloads if one not in servers]
    for first, group in groups.items():
        voting = [one for one in group if one in arbiters]
        arbiter = (voting[0], servers[voting[0]]) if voting and voting[0].kind == "StatefulSet" else None
        yield _found(merged([one for one in group if one not in voting]), servers[first], arbiter, clients)


def _found(
    one: DeclaredWorkload,
    server: Json,
    arbiter: tuple[DeclaredWorkload, Json] | None,
    clients: Sequence[DeclaredWorkload],
) -> Found:
    port, text = port_of(server, _PORT), one.text(server)
    entry = {**one.entry(server, _PORT), **replace(one, others=()).reached(port), **one.volume(server)}
    if "service" not in entry:
        return Found("", one.name, "a MongoDB to which no Service leads", {}, covers=[one])
    account, comment = _account(one, server)
    named_by, concern = _write_concern(one, clients)
    optional = {"account": account, "tls": bool(_TLS.search(text)), "write_concern": concern}
    entry |= {key: value for key, value in optional.items() if value}
    what = f"a MongoDB replica set of {one.size} members" if one.size > 1 else "a single MongoDB, without failover"
    if arbiter:
        entry["arbiter"], what = arbiter[0].entry(arbiter[1], _PORT), f"{what} and an arbiter"
    arbiters = arbiter[0].size if arbiter else 0
    risks = list(rules.check_manifests(one, server, arbiters, named_by, concern))
    unseen = [] if concern else ["the applications' write concern: add `write_concern` if they name one"]
    unseen += ["an account: no variable of its pods names one"] if comment == _MAKE_ACCOUNT else []
    comments = {
        "account": comment,
        "write_concern": f"as {named_by} names it",
        "tls": "add `certificate` and `key` if it wants a client certificate",
    }
    comments = {key: value for key, value in comments.items() if key in entry}
    covers = [one, *(arbiter or ())[:1]]
    return Found("mongodb", one.name, what, entry, risks, unseen, comments, covers, one.shut_out(port))


def _account(one: DeclaredWorkload, server: Json) -> tuple[dict[str, str], str]:
    """The administrator's, and a remark on it; none where nothing suggests that the servers want one."""
    sources = one.sources(server)
    for user, password in _ACCOUNTS:
        if secret := one.password(server, [password])[0]:
            kept = sources.secrets.get(user)
            name = {"user_from": kept} if kept else {"user": sources.settings.get(user) or "root"}
            return {"secret": secret, **name}, "the administrator's; holdfast needs less, as stores.md says"
    if _AUTH.search(one.text(server)) or one.owner:
        return {"secret": "holdfast-mongodb/password", "user": "holdfast"}, _MAKE_ACCOUNT
    return {}, ""


def _write_concern(one: DeclaredWorkload, clients: Sequence[DeclaredWorkload]) -> tuple[str, dict[str, Any]]:
    """The weakest in a connection string that names it, and whose that is. Those in Secrets are not read."""
    own = {its["metadata"]["name"] for its in one.services}
    found: list[tuple[str, dict[str, Any]]] = []
    for client in clients:
        for hosts, query in _URI.findall("\n".join(map(client.text, client.containers))):
            if own.intersection(re.split(r"[.,:\"']", hosts)):
                found.append((client.name, _concern(dict(parse_qsl(query.lower())))))
    if not all(concern for _, concern in found):  # one takes the server's default, which may be as weak as w=1
        found = [(name, concern) for name, concern in found if concern.get("w") == 1]
    return min(found, key=lambda its: (str(its[1].get("w", "majority")), its[1].get("j", False)), default=("", {}))


def _concern(options: Mapping[str, str]) -> dict[str, Any]:
    """With w=0 nothing is confirmed, so the nearest that can be measured is 1."""
    w, journal = options.get("w", ""), options.get("journal", "")
    concern: dict[str, Any] = {"w": min(max(int(w), 1), 50)} if w.isdecimal() else {"w": w} if w == "majority" else {}
    return concern | ({"j": journal == "true"} if journal in ("true", "false") else {})
