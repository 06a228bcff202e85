"""The vocabulary of the cloud's features: the phrases that each step parameter type accepts, and their values."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.persys_cloud.binding import reasons
from holdfast_examples.persys_cloud.binding.access import certificates, github, signatures
from holdfast_examples.persys_cloud.binding.operating import (
    component_health,
    order_logs,
    order_traffic,
    placement,
    servers,
    service_discovery,
)
from holdfast_examples.persys_cloud.binding.workloads import (
    command_injection,
    container_repairs,
    invalid_orders,
    kinds,
    ordering,
    workload_list,
    workload_state,
)

# A mapping converts each phrase to a value. Phrases in a list are passed to the step unchanged.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subjects": {
        "the answers of all parts": component_health.probe_components,
        "the servers": servers.read_server_listing,
        "the certificates of gateways and schedulers": certificates.check_server_certificates,
    },
    "Doing": list(order_traffic.TRAFFIC_BY_ACTIVITY),
    "Reason": list(reasons.REASONS),
    "Trial": {
        **signatures.FORGERY_ACTIONS,
        "a server registers once": signatures.send_invalid_registrations,
        "a customer sends one order": invalid_orders.send_invalid_orders,
        "a person tries to finish the sign-in once": github.send_invalid_callbacks,
    },
    "Pretence": {**certificates.UNAUTHORIZED_ACTIONS, "asks for the repositories": github.request_with_forged_token},
    "Credentials": [*certificates.CREDENTIALS, github.OTHER_ISSUER],
    "Message": signatures.INVALID_MESSAGES,
    "Ordered": kinds.KINDS,
    "Several": kinds.BATCH_KINDS,
    "Wish": ordering.STATUS_BY_VERB,
    "Status": workload_state.STATUSES,
    "Listed": workload_list.LISTED_FACTS,
    "Mishap": list(container_repairs.DISRUPTIONS),
    "Source": service_discovery.SOURCES,
    "Unable": component_health.MISSING_DEPENDENCIES,
    "Errand": {
        **ordering.CUSTOMER_ACTIONS,
        "orders a workload that needs a label that only one server has": placement.order_by_label,
        "orders a workload that needs a port that is free on only one server": placement.order_taken_port,
        "orders a workload that needs a label that no server has": placement.order_unknown_label,
        "orders a workload that needs more memory than any server has": placement.order_too_much_memory,
        "asks for the repositories without a token, and with a self-made one": github.request_without_sign_in,
        "orders a workload for this server": placement.order_for_this_server,
        "orders a workload for a test server that records its commands": signatures.order_on_decoy_server,
        "sends 20 large orders at once to all schedulers, and each server has room for four": (
            placement.order_beyond_capacity
        ),
        "orders under a false name": certificates.order_with_spoofed_name,
        "hides commands in every text field of an order": command_injection.send_injection_orders,
        "has one order accepted, one refused and one repaired": order_logs.place_logged_orders,
        "asks for the workloads with an invalid request ID": order_logs.request_with_invalid_id,
        "orders a workload with a secret and signs in, while strangers send forged requests": (
            order_logs.use_every_secret
        ),
    },
}
