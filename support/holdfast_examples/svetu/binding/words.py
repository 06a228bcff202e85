"""The marketplace's step vocabulary: for each parameter type, the phrases that it accepts and their values."""

from __future__ import annotations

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

# What one user does -> the key in `visits.ACTIONS`.
_DEEDS = {
    "opens a listing": "open a listing",
    "opens five listings": "open five listings",
    "opens an unknown listing": "open an unknown listing",
    "opens a listing with pictures": "open a listing with pictures",
    "opens a listing of a shop": "open a listing of a shop",
    "opens and searches for a listing": "open and search for a listing",
    "asks for the listings of a seller": "ask for the listings of a seller",
    "searches for a listing": "search for a listing",
    "publishes a listing": "publish a listing",
    "publishes a listing without a price": "publish a listing without a price",
    "changes a listing": "change a listing",
    "changes a listing of somebody else": "change a listing of somebody else",
    "changes, removes and publishes a listing": "change, remove and publish a listing",
    "removes a listing": "remove a listing",
    "publishes, opens, searches for, changes and removes a listing": (
        "publish, open, search for, change and remove a listing"
    ),
}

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
    "People": {plural: kind for _, plural, kind in _PEOPLE} | {"customers and staff": market.MIXED},
    "Deed": _DEEDS,
    "Deeds": list(visits.ACTIONS),
    "Stage": rollout.STAGES,
}
