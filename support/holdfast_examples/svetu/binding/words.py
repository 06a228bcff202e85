"""The marketplace's step vocabulary: for each parameter type, the phrases that it accepts and their values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import partial

from holdfast_examples.svetu.binding import access_checks, customers, market, readiness, reasons, rollout, visits

# For each kind of user: (singular phrase, plural phrase, kind).
_PEOPLE = (
    ("an ordinary customer", "ordinary customers", market.ORDINARY),
    ("an invited customer", "invited customers", market.INVITED),
    ("a member of staff", "members of staff", market.STAFF),
    ("a customer with a similar number", "customers with similar numbers", market.SIMILAR),
    ("a visitor", "visitors", market.VISITOR),
    ("a direct caller", "direct callers", market.DIRECT),
)


def _third_person_singular(action: str) -> str:
    """Conjugate the verbs of an action for a single user: "open a listing" becomes "opens a listing"."""
    action = re.sub(r"(ask|open|change|remove)\b", r"\1s", action)
    return re.sub(r"(search|publish)\b", r"\1es", action)


# Where the phrases are a list and not a mapping, each phrase is its own value.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subject": {
        "the readiness of the marketplace": readiness.run_smoke_checks,
        "the health of the listings service": partial(readiness.run_smoke_checks, names=readiness.HEALTH_CHECKS),
    },
    "Back": {"are served by monolith and listings service": "were not served by monolith and listings service"},
    "Subjects": {"the settings of the roll-out": rollout.inspect_rollout_settings},
    "Doing": list(customers.RATES_BY_ACTIVITY),
    "Group": [market.ORDINARY, market.INVITED],
    "Reason": list(reasons.REASONS),
    "Trial": {"a seller publishes one listing": access_checks.publish_invalid_listings},
    "Thing": {"listing": visits.Visits},
    "Pretence": {"tries to change the listing of a seller": access_checks.try_wrong_credentials},
    "Credentials": access_checks.CREDENTIALS,
    "Who": {singular: kind for singular, _, kind in _PEOPLE},
    "People": {plural: kind for _, plural, kind in _PEOPLE} | {"people of every kind": market.MIXED},
    "Deed": {_third_person_singular(action): action for action in visits.ACTIONS},
    "Deeds": list(visits.ACTIONS),
    "Stage": rollout.STAGES,
}
