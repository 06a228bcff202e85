"""The vocabulary of the cloud's features: the phrases that each step parameter type accepts, and their values."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.persys_cloud.binding import reasons
from holdfast_examples.persys_cloud.binding.access import certificates, github, signatures
from holdfast_examples.persys_cloud.binding.operating import announced, order_flow, parts_at_work, room, servers, trails
from holdfast_examples.persys_cloud.binding.workloads import faulty, hidden_commands, kinds, mishaps, ordering, sights

# A mapping converts each phrase to a value. Phrases in a list are passed to the step unchanged.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subjects": {
        "the answers of all parts": parts_at_work.look_up,
        "the servers": servers.look_up,
        "the certificates of gateways and schedulers": certificates.look_up,
    },
    "Doing": list(order_flow.DOING),
    "Reason": list(reasons.REASONS),
    "Trial": {
        **signatures.FORGED,
        "a server registers once": signatures.register_wrongly,
        "a customer sends one order": faulty.send_mistakes,
        "a person tries to finish the sign-in once": github.come_back_wrongly,
    },
    "Pretence": {**certificates.PRETENCES, "asks for the repositories": github.ask_with},
    "Credentials": [*certificates.CREDENTIALS, github.OTHER_ISSUER],
    "Message": signatures.SENT,
    "Ordered": kinds.KINDS,
    "Several": kinds.SEVERAL,
    "Wish": ordering.WISHES,
    "Status": sights.STATUSES,
    "Mishap": list(mishaps.MISHAPS),
    "Source": announced.SOURCES,
    "Unable": parts_at_work.UNABLE,
    "Errand": {
        **ordering.ERRANDS,
        "orders a workload for a label that only one server has": room.order_by_label,
        "orders a workload for a port that is free on only one server": room.order_taken_port,
        "orders a workload for a label that no server has": room.order_unknown_label,
        "orders a workload for this server": room.order_for_this_server,
        "orders a workload for a test server that records its commands": signatures.order_on_a_stand_in,
        "sends 20 large orders at once to all schedulers, and each server has room for four": room.order_large_ones,
        "orders under a false name": certificates.order_as_somebody_else,
        "hides commands in every text of an order": hidden_commands.send,
        "has one order accepted, one refused and one repaired": trails.order_three_ways,
        "asks for the workloads with an invalid request number": trails.ask_with_unusable_number,
        "orders a workload with a secret and signs in, while strangers send forged requests": trails.use_every_secret,
    },
}

# Parameter type -> wording in release 15a9604 -> current wording. The old wording still parses, but is not listed.
FORMERLY: Mapping[str, Mapping[str, str]] = {
    "Unable": {
        "its agent": "the agent of this server",
    },
    "Doing": {
        "using the cloud on new, kept and slow connections": (
            "reading and ordering workloads, some over long-lived or slow connections"
        ),
    },
    "Reason": {
        "the command is not fresh": "the command was used before, or was not signed just now",
        "no workloads are taken there": "this port takes no orders",
    },
    "Trial": {
        "somebody comes back from GitHub once": "a person tries to finish the sign-in once",
        "somebody sends one command to an agent": "a caller sends one command to an agent",
        "somebody sends one registration to a scheduler": "a caller sends one registration to a scheduler",
        "somebody sends one heartbeat to a scheduler": "a caller sends one heartbeat to a scheduler",
    },
    "Errand": {
        "asks for the workloads under a request number that nobody can use": (
            "asks for the workloads with an invalid request number"
        ),
        "orders with a secret and signs in, while others are refused in every way": (
            "orders a workload with a secret and signs in, while strangers send forged requests"
        ),
        "orders something else under the same id": "sends a different order with the same id",
        "orders under the name of somebody else": "orders under a false name",
        "orders a workload for a server that belongs to the test": (
            "orders a workload for a test server that records its commands"
        ),
    },
}
