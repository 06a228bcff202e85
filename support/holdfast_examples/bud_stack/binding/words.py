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
    "Order": {**orders.MODELS, **orders.CLUSTERS_AND_CLOUD_MODELS},
    "Proviso": checks.CONDITIONS,
    "Milestone": progress.MILESTONES,
    "Cause": progress.CAUSES,
    "Messages": messages.MESSAGES,
    "Wish": suggestions.REQUIREMENTS,
    "Truth": disruptions.STATES,
}

# Parameter type -> former wording -> current wording. A former wording still parses, but is not listed.
FORMERLY: Mapping[str, Mapping[str, str]] = {
    "Trial": {
        "a stranger sends a false renewal code once": "a stranger sends a false refresh token once",
        "somebody logs in once": "a stranger tries to log in once",
        "somebody shows a session at three protected pages once": (
            "a stranger opens three protected pages with a false session, once"
        ),
        "somebody shows a renewal code once": "a stranger sends a false refresh token once",
        "somebody tries every address of the gateway once": "a caller tries every address of the gateway once",
    },
    "OfVisitor": {
        "signs up with the same address, also in capitals": (
            "signs up with the same email address, also in capital letters"
        ),
        "signs up as an administrator, and tries what only administrators may do": (
            "asks for the administrator role when signing up, and tries what only administrators may do"
        ),
        "signs up, calls himself an administrator, and tries what only administrators may do": (
            "signs up and then asks for the administrator role, and tries what only administrators may do"
        ),
    },
    "OfStranger": {
        "asks for codes for the customer, an unknown address and a deleted account": (
            "asks for reset codes for the customer, an unknown address and a deleted account"
        ),
        "cancels the work": "cancels the workflow",
        "logs in once more than agreed from one address": (
            "logs in once more than the limit allows from one network address"
        ),
        "signs up once more than agreed from one address": (
            "signs up once more than the limit allows from one network address"
        ),
        "renews a session once more than agreed from one address": (
            "renews a session once more than the limit allows from one network address"
        ),
        "logs in once more than agreed, and names another address each time": (
            "logs in once more than the limit allows, with a forged network address each time"
        ),
        "guesses the password from five addresses, and then has the right one": (
            "tries a wrong password from five network addresses, and then the right password"
        ),
    },
    "Messages": {
        "a late message that the work has succeeded": "a late message that the workflow has succeeded",
        "all earlier progress messages again, and then a message that the work has failed": (
            "all earlier progress messages again, and then a failure message"
        ),
        "every earlier message again, the newest first": "all earlier progress messages again, the newest first",
        "a late message of success": "a late message that the workflow has succeeded",
        "every earlier message again, and a late one of failure": (
            "all earlier progress messages again, and then a failure message"
        ),
    },
    "Order": {
        "a cluster that grants too few rights": "a cluster that grants too few permissions",
        "a slow model for one user, and the same for two": "a slow model twice, for one user and for two users",
    },
    "OfOperator": {
        "cancels the work": "cancels the workflow",
        "presses the button twice": "submits the form twice",
        "presses the button": "submits the form",
        "adds a cluster that grants too few rights": "adds a cluster that grants too few permissions",
        "deploys a slow model for one user, and the same for two": (
            "deploys a slow model twice, for one user and for two users"
        ),
    },
    "Cause": {
        "the work was cancelled": "the workflow was cancelled",
        "the cluster refuses the access file": "the cluster refuses the kubeconfig",
        "a right is missing": "a permission is missing",
    },
    "OfCustomer": {
        "renews the session ten times with one code at the same moment": (
            "uses one refresh token ten times at the same moment"
        ),
        "logs out with nothing but the renewal code": "logs out with only the refresh token",
        "revokes an access key": "revokes an API key",
        "lets an access key expire": "lets an API key expire",
        "asks for six codes": "asks for six reset codes",
    },
    "Proviso": {
        "after the agreed time": "after the waiting time",
    },
    "Reason": {
        "the address or the password is wrong": "the email address or the password is wrong",
        "it belongs to somebody else": "only the owner may do it",
        "it is still in use": "the item is still in use",
        "it was removed before": "the model was already removed",
        "it cannot be cancelled any more": "the workflow can no longer be cancelled",
        "no key opens that model": "the caller has no valid key for the model",
        "the cluster service is away": "the cluster service is down",
        "the simulator is away": "the simulator is down",
        "the model service is away": "the model service is down",
        "the usage service is away": "the usage service is down",
    },
}
