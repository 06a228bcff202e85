"""The vocabulary of bud-stack's features: the phrases of each step parameter type, and what they stand for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.bud_stack.binding import checks, customers, health, reasons, sidecars
from holdfast_examples.bud_stack.binding.accounts import (
    authorization,
    passwords,
    rate_limits,
    secrecy,
    sessions,
    signing_up,
)
from holdfast_examples.bud_stack.binding.questions import inference_requests, invalid_inferences, usage
from holdfast_examples.bud_stack.binding.work import (
    disruptions,
    messages,
    mistakes,
    operating,
    orders,
    progress,
    suggestions,
)

# Where a type has a list instead of a mapping, the step receives the phrase itself.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subject": {"the health of the platform": health.check_health},
    "Subjects": {"the sidecars": sidecars.inspect_sidecars},
    "Doing": list(customers.TRAFFIC_STARTERS),
    "Reason": list(reasons.REASONS),
    "Thing": {"account": signing_up.ConfirmedAccount},
    "Trial": {
        "a visitor signs up once": signing_up.send_invalid_sign_ups,
        "a customer replaces the password once": passwords.send_invalid_resets,
        "a stranger tries to log in once": sessions.send_invalid_logins,
        "a stranger opens three protected pages with a false session, once": sessions.send_invalid_access_tokens,
        "a stranger sends a false refresh token once": sessions.send_invalid_refresh_tokens,
        "the operator sends the form for a model once": mistakes.send_invalid_model_forms,
        "the operator sends the form for a cluster once": mistakes.send_invalid_cluster_forms,
        "a caller tries every address of the gateway once": invalid_inferences.send_with_wrong_keys,
        "the customer asks one question": invalid_inferences.send_invalid_inferences,
    },
    "OfVisitor": {**signing_up.ACTIONS, **authorization.VISITOR_ACTIONS},
    "OfCustomer": {
        **sessions.ACTIONS,
        **passwords.CUSTOMER_ACTIONS,
        **invalid_inferences.ACTIONS,
        "asks a question": inference_requests.query_each_model,
        "asks twenty questions, and the model fails on some": inference_requests.send_mixed_inferences,
        "looks at the usage": usage.request_usage,
        "logs in, renews the session, and uses a new key while a cluster is added": secrecy.use_secrets,
    },
    "OfStranger": {
        **rate_limits.ACTIONS,
        **passwords.STRANGER_ACTIONS,
        **authorization.STRANGER_ACTIONS,
        "cancels the workflow": lambda system: operating.cancel(system, system.new_customer()),
        "sends the next step of the customer's form": mistakes.continue_as_stranger,
    },
    "OfOperator": {
        **operating.ACTIONS,
        "deletes the account of the customer": sessions.delete_account,
        "chooses the cluster for one user more than it has room for": suggestions.exceed_capacity,
    },
    "Order": orders.FORMS,
    "Proviso": checks.CONDITIONS,
    "Milestone": progress.MILESTONES,
    "Cause": progress.CAUSES,
    "Messages": messages.MESSAGES,
    "Wish": suggestions.REQUIREMENTS,
    "Truth": disruptions.STATES,
}
