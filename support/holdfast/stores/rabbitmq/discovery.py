"""RabbitMQ in a namespace. The queues' settings are known only to the servers."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.plugin.discovery import (
    Data,
    DeclaredWorkload,
    Found,
    Json,
    Namespace,
    program_of,
)
from holdfast.stores.rabbitmq import rules

_AMQP, _AMQPS, _HTTP, _HTTPS = 5672, 5671, 15672, 15671
_IMAGE = re.compile(r"^rabbitmq(-server)?\s")
_OPERATORS_USER = "/etc/rabbitmq/conf.d/11-default_user.conf"  # its Secret also has `username` and `password`
_RESTRICTED = "a user that cannot touch your queues: see RabbitMQ in stores.md"
_ADMINISTRATOR, _TO_MAKE = f"the administrator; better make {_RESTRICTED}", f"make it as {_RESTRICTED}"
_TO_ADD = "add `queues: [...]` for those that matter, and `persistent: true` or `false` for classic ones"


def runs(one: DeclaredWorkload) -> Json | None:
    """Its container with RabbitMQ. Other brokers speak AMQP on the same port."""
    server = one.server(_AMQP, _IMAGE)
    return server if server and "rabbit" in program_of(server) else None


def discover(_around: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each RabbitMQ there."""
    return (_found(one, server) for one in workloads if (server := runs(one)))


def _found(one: DeclaredWorkload, server: Json) -> Found:
    told = dict(re.findall(r"(?m)^[ \t]*([\w.]+)[ \t]*=[ \t]*(.*?)[ \t]*$", one.text(server)))
    ports = {its["containerPort"] for its in server.get("ports", [])}
    port, secure = _port(told.get("listeners.tcp.default", ""), ports, _AMQP, _AMQPS)
    management, secure_management = _port(told.get("management.tcp.port", ""), ports, _HTTP, _HTTPS)
    login, reached = _login(one, server, told), one.reached(port)
    vhost = told.get("RABBITMQ_DEFAULT_VHOST") or told.get("RABBITMQ_VHOST") or told.get("default_vhost", "/")
    entry = {**one.entry(server), **reached, **(login or {"user": "holdfast", "password": "holdfast/password"})}
    more = {"port": port, "management_port": management, "vhost": vhost, "tls": secure}
    more["management_tls"] = secure_management
    entry |= {key: value for key, value in more.items() if value not in (_AMQP, _HTTP, "/", False)}
    unseen = ["the settings of its queues, and how it handles a partition: `holdfast profile check` asks the servers"]
    if not login:
        unseen.append("an account: make the user and the Secret that the profile names, or name yours")
    if management not in ports and "management" not in one.text(server):
        unseen.append("whether the plugin rabbitmq_management is on, which holdfast needs")
    what = f"a RabbitMQ of {one.size} servers" if one.size > 1 else "a single RabbitMQ"
    return Found(
        "rabbitmq" if reached else "",
        one.name,
        what if reached else f"{what} to which no Service leads",
        entry | one.volume(server),
        list(rules.check_manifests(one, server, told)),
        unseen,
        {**dict.fromkeys(("user", "user_from"), _ADMINISTRATOR if login else _TO_MAKE), "password": _TO_ADD},
        [one],
        one.shut_out(port, management),
        data=Data(one.has_lasting_volume(server), server["name"], suffix="", save="", restore=""),
    )


def _port(setting: str, declared: set[int], plain: int, secure: int) -> tuple[int, bool]:
    """The port, and whether it speaks TLS: only where there is no other."""
    if (number := setting.rpartition(":")[2]).isdecimal() and (int(number) in declared or secure not in declared):
        return int(number), False
    return (secure, True) if secure in declared and plain not in declared else (plain, False)


def _login(one: DeclaredWorkload, server: Json, told: Mapping[str, str]) -> dict[str, Any]:
    """The user that the servers make at their first start; nothing where its name or password cannot be found."""
    sources = one.sources(server)
    if secret := sources.file(_OPERATORS_USER).partition("/")[0]:
        return {"user_from": f"{secret}/username", "password": f"{secret}/password"}
    password = sources.credential(["RABBITMQ_DEFAULT_PASS|RABBITMQ_PASSWORD"])[0]
    if not (password := password or sources.meant_by(told.get("default_pass", ""))):
        return {}
    place, variable = sources.credential(["RABBITMQ_DEFAULT_USER|RABBITMQ_USERNAME"])
    if "/" in place:
        return {"user_from": place, "password": password}
    user = told.get(variable) or told.get("default_user", "")
    return {"user": user, "password": password} if user and "$" not in user else {}
