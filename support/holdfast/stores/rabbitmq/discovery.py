"""Finds RabbitMQ in a namespace, and the risks in its manifests. Queue settings need a live server."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.plugin.discovery import (
    DeclaredWorkload,
    DiscoveredComponent,
    Json,
    Namespace,
    StoreData,
    program_of,
)
from holdfast.stores.rabbitmq import rules

_AMQP_PORT = 5672
_AMQP_TLS_PORT = 5671
_MANAGEMENT_PORT = 15672
_MANAGEMENT_TLS_PORT = 15671
IMAGE = re.compile(r"^rabbitmq(-server)?\s")
_OPERATOR_USER_FILE = "/etc/rabbitmq/conf.d/11-default_user.conf"  # its Secret also has `username` and `password`
_RESTRICTED_USER = "a user that cannot touch your queues: see `holdfast docs stores`"
_ADMINISTRATOR_COMMENT = f"the administrator; it is safer to create {_RESTRICTED_USER}"
_CREATE_USER_COMMENT = f"create it as {_RESTRICTED_USER}"
_OPTIONAL_KEYS_COMMENT = "add `queues: [...]` to check only some, and `persistent: true` or `false` for classic queues"


def find_rabbitmq_container(workload: DeclaredWorkload) -> Json | None:
    """Return the spec of the workload's RabbitMQ container, or None. Other AMQP brokers do not count."""
    server = workload.server(_AMQP_PORT, IMAGE)
    return server if server and "rabbit" in program_of(server) else None


def discover(_namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield each RabbitMQ server or cluster among the workloads."""
    for workload in workloads:
        if server := find_rabbitmq_container(workload):
            yield _describe_cluster(workload, server)


def _describe_cluster(workload: DeclaredWorkload, server: Json) -> DiscoveredComponent:
    """Build the description, proposed profile entry and findings of one RabbitMQ. `server` is its container."""
    config = dict(re.findall(r"(?m)^[ \t]*([\w.]+)[ \t]*=[ \t]*(.*?)[ \t]*$", workload.text(server)))
    ports = {declared["containerPort"] for declared in server.get("ports", [])}
    port, tls = _choose_port(config.get("listeners.tcp.default", ""), ports, _AMQP_PORT, _AMQP_TLS_PORT)
    management_port, management_tls = _choose_port(
        config.get("management.tcp.port", ""), ports, _MANAGEMENT_PORT, _MANAGEMENT_TLS_PORT
    )
    login = _find_default_user(workload, server, config)
    service_keys = workload.service_entry(port)
    vhost = config.get("RABBITMQ_DEFAULT_VHOST") or config.get("RABBITMQ_VHOST") or config.get("default_vhost", "/")
    entry = {
        **workload.entry(server),
        **service_keys,
        **(login or {"user": "holdfast", "password": "holdfast/password"}),
    }
    optional = {
        "port": port,
        "management_port": management_port,
        "vhost": vhost,
        "tls": tls,
        "management_tls": management_tls,
    }
    entry |= {key: value for key, value in optional.items() if value not in (_AMQP_PORT, _MANAGEMENT_PORT, "/", False)}
    undetermined = ["its queue settings and partition handling: `holdfast profile check` reads them from the servers"]
    if not login:
        undetermined.append("an account: create the user and the Secret that the profile proposes, or enter your own")
    if management_port not in ports and "management" not in workload.text(server):
        undetermined.append("whether the plugin rabbitmq_management is on, which holdfast needs")
    description = f"a RabbitMQ of {workload.size} servers" if workload.size > 1 else "a single RabbitMQ"
    user_comment = _ADMINISTRATOR_COMMENT if login else _CREATE_USER_COMMENT
    return DiscoveredComponent(
        "rabbitmq" if service_keys else "",
        workload.name,
        description if service_keys else f"{description} without a Service",
        entry | workload.volume(server),
        list(rules.check_manifests(workload, server, config)),
        undetermined,
        {"user": user_comment, "user_from": user_comment, "password": _OPTIONAL_KEYS_COMMENT},
        [workload],
        workload.policy_warnings(port, management_port),
        data=StoreData(workload.has_lasting_volume(server), server["name"], suffix="", save="", restore=""),
    )


def _choose_port(listener_setting: str, container_ports: set[int], plain_port: int, tls_port: int) -> tuple[int, bool]:
    """Return the port to connect to, and whether it uses TLS. TLS is chosen only if there is no plain port."""
    configured = listener_setting.rpartition(":")[2]
    if configured.isdecimal() and (int(configured) in container_ports or tls_port not in container_ports):
        return int(configured), False
    if tls_port in container_ports and plain_port not in container_ports:
        return tls_port, True
    return plain_port, False


def _find_default_user(workload: DeclaredWorkload, server: Json, config: Mapping[str, str]) -> dict[str, Any]:
    """Return the profile keys for RabbitMQ's default user, or an empty dict if its name or password is not found."""
    sources = workload.sources(server)
    if secret := sources.secret_at_path(_OPERATOR_USER_FILE).partition("/")[0]:
        return {"user_from": f"{secret}/username", "password": f"{secret}/password"}
    password = sources.credential(["RABBITMQ_DEFAULT_PASS|RABBITMQ_PASSWORD"])[0]
    password = password or sources.resolve_credential(config.get("default_pass", ""))
    if not password:
        return {}
    user_source, variable = sources.credential(["RABBITMQ_DEFAULT_USER|RABBITMQ_USERNAME"])
    if "/" in user_source:
        return {"user_from": user_source, "password": password}
    user = config.get(variable) or config.get("default_user", "")
    return {"user": user, "password": password} if user and "$" not in user else {}
