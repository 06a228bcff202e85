"""The findings of a RabbitMQ: each rule, with its fix, and the functions that detect it.

discovery.py passes in the manifests, and store.py what it has read from the management API.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator, Mapping, Sized

from holdfast.plugin.discovery import (
    DeclaredWorkload,
    Finding,
    Json,
    PromisesAtRisk,
    Rule,
    Stops,
    as_confirmed,
    as_guess,
)
from holdfast.plugin.store import Unknown
from holdfast.stores.rabbitmq.queues import LONGEST_WAIT_MS, Queue

_AT_RISK = PromisesAtRisk(
    spare=("QU-102",), readiness=("QU-102",), budget=("QU-106",), machines=("QU-102",), volume=("QU-103",)
)
_REDECLARE_ADVICE = (
    "A queue's type and durability cannot be changed: declare a new one, move the publishers, and drain the old one."
)


def check_manifests(workload: DeclaredWorkload, server: Json, config: Mapping[str, str]) -> Iterator[Finding]:
    """Yield the findings in the manifests. `config` has the server's variables and the lines of rabbitmq.conf."""
    yield from workload.risks(server, _AT_RISK)
    yield from _detect_changing_name(workload, server)
    if workload.size > 1:
        yield from _detect_no_peer_discovery(workload, server, config)
        yield from _detect_ordered_start(workload, server)


# --- A queue that stops when one server is down ---

_ADD_MEMBERS_FIX = "Give it three members on three servers, with the command `add_member` of `rabbitmq-queues`."
NOT_REPLICATED = Rule(
    "rabbitmq-no-copy",
    summary="a classic queue in a cluster",
    fix=f"Declare the queue with `x-queue-type: quorum`. {_REDECLARE_ADVICE}",
    promises=("QU-101", "QU-102", "QU-104", "QU-106"),
    stops=Stops.PRIMARY,
)
ONE_MEMBER = Rule(
    "rabbitmq-one-member",
    summary="a quorum queue with one member, in a cluster",
    fix=_ADD_MEMBERS_FIX,
    promises=("QU-101", "QU-102", "QU-104", "QU-106"),
    stops=Stops.PRIMARY,
)
TWO_MEMBERS = Rule(
    "rabbitmq-two-members",
    summary="a quorum queue has no majority without one of its two members",
    fix=_ADD_MEMBERS_FIX,
    promises=("QU-102", "QU-104", "QU-106"),
)


def detect_too_few_copies(queue: Queue) -> Iterator[Finding]:
    """Check whether a queue in a cluster survives the loss of one server."""
    if queue.type == "classic" and queue.policy.get("ha-mode"):
        text = f"the messages are not safely replicated: {queue.name} is a mirrored queue, which a partition can empty"
        yield NOT_REPLICATED.found(text, ("QU-101", "QU-103", "QU-105"))
    elif len(queue.members) == 1:
        rule = NOT_REPLICATED if queue.type == "classic" else ONE_MEMBER
        text = f"the messages are not replicated: {queue.name} is a {queue.type} queue on {queue.leader} alone"
        yield rule.found(text)
    elif len(queue.members) == 2:
        yield TWO_MEMBERS.found(f"{queue.name} has only two members, so it loses its quorum if one fails")


# --- Messages that a restart loses ---

TRANSIENT_QUEUE = Rule(
    "rabbitmq-transient-queue",
    summary="a queue is not durable; also one that the profile does not name, while it holds messages",
    fix=f"Declare the queue as durable. {_REDECLARE_ADVICE}",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
TRANSIENT_MESSAGES = Rule(
    "rabbitmq-transient-messages",
    summary="transient messages in a classic queue; also in one that the profile does not name",
    fix="Publish with `delivery_mode` 2 and set `persistent: true` in the profile, or use a quorum queue.",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
HIDDEN_QUEUES = Rule(
    "rabbitmq-unseen-queues",
    summary="queues in virtual hosts that the user may not list",
    fix="Give holdfast's user permissions on those virtual hosts with patterns that match no name. It can then list "
    "their queues, but not use them.",
)


def detect_transient(queue: Queue, *, persistent: bool) -> Iterator[Finding]:
    """Check whether a restart empties a queue. A quorum queue writes every message to disk, however it is marked."""
    opening = f"messages are not written to disk: {queue.name}"
    if not queue.api_fields["durable"]:
        yield TRANSIENT_QUEUE.found(f"{opening} is not durable")
    elif queue.holds_transient:
        yield TRANSIENT_MESSAGES.found(f"{opening} is a classic queue that holds transient ones")
    elif queue.type == "classic" and not persistent:
        yield TRANSIENT_MESSAGES.found(f"{opening} is a classic queue, and they are sent as transient")


def detect_transient_elsewhere(queue: Queue) -> Iterator[Finding]:
    """Check whether a fault would now lose messages of a queue that the profile does not name."""
    opening = f'messages are not written to disk: {queue.name} in the virtual host "{queue.api_fields["vhost"]}"'
    if queue.holds_transient:
        yield TRANSIENT_MESSAGES.found(f"{opening} holds transient ones")
    elif not queue.api_fields["durable"] and queue.api_fields.get("message_bytes"):
        yield TRANSIENT_QUEUE.found(f"{opening} holds messages, and is not durable")


def detect_hidden_queues(count: int) -> Iterator[Finding]:
    """Report the queues that holdfast's user may not list."""
    if count:
        yield HIDDEN_QUEUES.found(
            f"{count} queues in other virtual hosts could not be checked, but a fault hits them, too"
        )


# --- Messages that are dropped while the consumers are down ---

QUEUE_EXPIRES = Rule(
    "rabbitmq-queue-expires",
    summary="`auto_delete`, or `expires` under 30 minutes",
    fix="Remove its `expires` or `auto_delete`, or leave it out of `queues`.",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
DROPS_HEAD = Rule(
    "rabbitmq-drops-oldest",
    summary="a length limit without `reject-publish` or a dead-letter exchange",
    fix="Set `overflow: reject-publish` along with the length limit, so that publishers learn of a full queue.",
    promises=("QU-101",),
    stops=Stops.PRIMARY,
)
MESSAGES_EXPIRE = Rule(
    "rabbitmq-messages-expire",
    summary="a TTL without a dead-letter exchange",
    fix="If expired messages must not be lost, set a `dead-letter-exchange` that exists.",
    promises=("QU-103",),
)


def detect_dropped_messages(queue: Queue, existing_exchanges: Container[str]) -> Iterator[Finding]:
    """Check whether a queue drops accepted messages while nobody reads it."""
    expires_ms = queue.setting("expires")
    if not queue.outlives_clients:
        yield QUEUE_EXPIRES.found(f"{queue.name} is deleted with its messages when its clients are gone")
    elif expires_ms is not None and expires_ms < LONGEST_WAIT_MS:
        text = f"{queue.name} is deleted with its messages after {expires_ms / 1000:g} s without a consumer"
        yield QUEUE_EXPIRES.found(text)
    if queue.setting("dead-letter-exchange") in existing_exchanges:
        return
    rejecting = ("reject-publish",) if queue.type == "quorum" else ("reject-publish", "reject-publish-dlx")
    limits = [key for key in ("max-length", "max-length-bytes") if queue.setting(key) is not None]
    if limits and queue.setting("overflow") not in rejecting:
        yield DROPS_HEAD.found(f"{queue.name} drops its oldest messages beyond {limits[0]} {queue.setting(limits[0])}")
    ttl_ms = queue.setting("message-ttl")
    if ttl_ms is not None:
        yield MESSAGES_EXPIRE.found(f"{queue.name} drops messages that wait for {ttl_ms / 1000:g} s")


# --- Partitions ---

PARTITIONS = Rule(
    "rabbitmq-partition-handling",
    summary="`ignore` or `autoheal`, without Khepri",
    fix="Set `cluster_partition_handling = pause_minority` in rabbitmq.conf, or enable the feature flag `khepri_db`.",
    promises=("QU-105",),
    stops=Stops.PARTITION,
    chart_values={
        "bitnami-rabbitmq": {"clustering": {"partitionHandling": "pause_minority"}},
        "cloudpirates-rabbitmq": {"config": {"extraConfiguration": "cluster_partition_handling = pause_minority\n"}},
        "rabbitmq-operator": {
            "spec": {"rabbitmq": {"additionalConfig": "cluster_partition_handling = pause_minority\n"}}
        },
    },
)


def detect_unsafe_partition_handling(pod: str, handling: str | None) -> list[Finding]:
    """Report an unsafe `cluster_partition_handling` on a server without Khepri. `handling` is empty if unreadable."""
    if handling in ("pause_minority", "pause_if_all_down"):
        return []
    if not handling:
        return [PARTITIONS.found(f"cluster_partition_handling cannot be read in {pod}")]
    return [PARTITIONS.found(f"cluster_partition_handling is {handling}, so both sides of a partition keep running")]


# --- Alarms ---

NEAR_ALARM = Rule(
    "rabbitmq-near-alarm",
    summary="less than 64 MiB until an alarm",
    fix="Drain the server's queues, or give it more memory or disk: an alarm blocks every publisher.",
    stops=Stops.WRITES,
)
_MIB = 2**20


def detect_near_alarm(node: str, resource: str, bytes_left: int, bytes_needed: int) -> Iterator[Finding]:
    """Check how far a node is from its alarm for "memory" or "disk"."""
    if bytes_left < bytes_needed:
        margin = f"{node} has {max(bytes_left, 0) // _MIB} MiB until its {resource} alarm"
        yield NEAR_ALARM.found(f"{margin}, and the test needs {bytes_needed // _MIB} MiB")


def failed_alarm_check(error: Exception) -> Finding:
    """Return the finding for a server whose health check for alarms has failed."""
    return NEAR_ALARM.found(f"a memory or disk alarm may be active: {error}", passing=True)


# --- Forming the cluster ---

CHANGING_NAME = Rule(
    "rabbitmq-changing-node-name",
    summary="a node that is named after its pod's address, or a Deployment's pod",
    fix="Run it as a StatefulSet whose nodes are named after their pods. Move the messages first: a new name "
    "starts empty.",
    promises=("QU-101", "QU-103"),
    stops=Stops.PRIMARY,
)
NO_CLUSTER = Rule(
    "rabbitmq-no-peer-discovery",
    summary="several servers without peer discovery",
    fix="Set `cluster_formation.peer_discovery_backend`. Move the messages first: only a server without data joins.",
    promises=("QU-101", "QU-102", "QU-103"),
    chart_values={
        "cloudpirates-rabbitmq": {"peerDiscoveryK8sPlugin": {"enabled": True}},
    },
)
ORDERED_START = Rule(
    "rabbitmq-ordered-start",
    summary="`podManagementPolicy: OrderedReady`",
    fix="Set `podManagementPolicy: Parallel`. The field is immutable, so delete the StatefulSet with "
    "`--cascade=orphan` first.",
    promises=("QU-103",),
    stops=Stops.OUTAGE,
    chart_values={
        "bitnami-rabbitmq": {"podManagementPolicy": "Parallel"},
        "cloudpirates-rabbitmq": {"podManagementPolicy": "Parallel"},
    },
)


def _detect_changing_name(workload: DeclaredWorkload, server: Json) -> Iterator[Finding]:
    """Report a RabbitMQ node name that changes when the pod is replaced, which orphans its data directory.

    The name comes from the host name, unless an environment variable sets it.
    """
    variables = workload.settings(server)
    node_name = variables.get("RABBITMQ_NODENAME") or variables.get("RABBITMQ_NODE_NAME", "")
    pod_fields = {}
    for variable in server.get("env", []):
        pod_fields[variable["name"]] = variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
    fields_in_name = {pod_fields.get(name) for name in re.findall(r"\$\((\w+)\)", node_name)}
    has_fixed_host = workload.template.get("hostname") or "bitnami" in server.get("image", "")
    uses_host_name = "@" not in node_name and not has_fixed_host
    if workload.kind == "Deployment" and (uses_host_name or "metadata.name" in fields_in_name):
        named_after = "name"
    elif "status.podIP" in fields_in_name:
        named_after = "address"
    else:
        return
    if workload.has_lasting_volume(server):
        text = f"a RabbitMQ node is named after its pod's {named_after}, so a new pod will not find its messages"
        was_read = "status.podIP" in fields_in_name or "metadata.name" in fields_in_name
        yield as_guess(CHANGING_NAME.found(text), unless=was_read)


def _detect_no_peer_discovery(workload: DeclaredWorkload, server: Json, config: Mapping[str, str]) -> Iterator[Finding]:
    """Report several servers whose configuration has nothing that joins them into a cluster."""
    config_is_visible = "listeners.tcp.default" in config
    if config_is_visible and not re.search("cluster_formation|cluster_nodes|join_cluster", workload.text(server)):
        text = f"its {workload.size} servers have no peer discovery: unless joined by hand, each is a separate broker"
        yield as_guess(NO_CLUSTER.found(text))


def _detect_ordered_start(workload: DeclaredWorkload, server: Json) -> Iterator[Finding]:
    """Report a StatefulSet whose pods start in order, and so could deadlock after a total outage."""
    if workload.kind != "StatefulSet" or workload.body["spec"].get("podManagementPolicy") == "Parallel":
        return
    probes = [server[kind] for kind in ("startupProbe", "readinessProbe") if kind in server]
    commands = [" ".join(probe.get("exec", {}).get("command", [])) for probe in probes]
    if not all(re.search(r"\bping\b", command) for command in commands):  # only a ping passes without the other nodes
        text = "pods start one by one: after a total outage the first may wait for the others, which wait for it"
        yield ORDERED_START.found(text)


def verify_guess(
    guess: Finding, pods_by_node: Mapping[str, str], nodes_seen_by_pod: Mapping[str, Sized]
) -> list[Finding]:
    """Check a finding that was guessed from the manifests against the running nodes.

    Return it as confirmed if they confirm it, unchanged if they cannot decide it, and nothing if they refute it.
    """
    if guess.rule is CHANGING_NAME:
        if not pods_by_node:
            raise Unknown("no RabbitMQ server reported the name of its node")
        is_true = any(pod in node for node, pod in pods_by_node.items())
    elif guess.rule is NO_CLUSTER and nodes_seen_by_pod:
        is_true = any(len(nodes) == 1 for nodes in nodes_seen_by_pod.values())
    else:
        return [guess]
    return [as_confirmed(guess)] if is_true else []
