"""What only the marketplace's features say: for each kind of gap in a sentence the words, and what they stand for."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import partial

from holdfast_examples.svetu.binding import customers, market, readiness, reasons, rollout, signed_in, visits

# One of each kind of people, several of them, and what the kind is called in the code.
_PEOPLE = (
    ("an ordinary customer", "ordinary customers", market.ORDINARY),
    ("an invited customer", "invited customers", market.INVITED),
    ("a member of staff", "members of staff", market.STAFF),
    ("a customer with a similar number", "customers with similar numbers", market.SIMILAR),
    ("a visitor", "visitors", market.VISITOR),
    ("a direct caller", "direct callers", market.DIRECT),
)


def _of_one(deed: str) -> str:
    """What somebody does, from what several people do."""
    return re.sub(r"(search|publish)\b", r"\1es", re.sub(r"(ask|open|change|remove)\b", r"\1s", deed))


# Words that stand for themselves are listed without a meaning.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subject": {
        "the readiness of the marketplace": readiness.look_up,
        "the health of the listings service": partial(readiness.look_up, names=readiness.HEALTH),
    },
    "Back": {"are served by both sides": "were not served by both sides"},
    "Subjects": {"the settings of the roll-out": rollout.settings},
    "Doing": list(customers.DOING),
    "Group": [market.ORDINARY, market.INVITED],
    "Reason": list(reasons.REASONS),
    "Trial": {"a seller publishes one listing": signed_in.enter_mistakes},
    "Thing": {"listing": visits.Visits},
    "Pretence": {"tries to change the listing of a seller": signed_in.pretend},
    "Credentials": signed_in.CREDENTIALS,
    "Who": {one: kind for one, _, kind in _PEOPLE},
    "People": {several: kind for _, several, kind in _PEOPLE} | {"people of every kind": market.MIXED},
    "Deed": {_of_one(deed): deed for deed in visits.DEEDS},
    "Deeds": list(visits.DEEDS),
    "Stage": rollout.STAGES,
}

# Parameter type -> wording of release 15a9604 -> today's. The former still parses, and is not listed.
FORMERLY: Mapping[str, Mapping[str, str]] = {
    "Reason": {
        "nobody can tell at the moment": "the listing cannot be looked up at the moment",
        "nobody knows whether it was published": "the monolith does not know whether the listing was published",
    },
}
