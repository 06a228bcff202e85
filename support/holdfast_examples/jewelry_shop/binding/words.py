"""The jewelry shop's vocabulary: the phrases that each step placeholder accepts, and the values they stand for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial

from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.jewelry_shop.binding import customers, health_pages, reasons, session_data
from holdfast_examples.jewelry_shop.binding.sales import goods, opening, refused_sales, selling
from holdfast_examples.jewelry_shop.binding.sign_in import authentication, people
from holdfast_examples.jewelry_shop.binding.tenants import isolation, suspension

_RENAMED_STATES = {f"the {name} is missing": f"the {name} is unavailable" for name in health_pages.DEPENDENCY_NAMES}

# A phrase in a plain list is passed to the step unchanged.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subjects": {
        "the status pages": health_pages.look_up,
        "the access rules of the database": isolation.look_up_access_rules,
    },
    "Site": ["shop"],
    "Complete": {"proxy": "front", "Sentinel": "cache sentinel"},  # with their names in the profile
    "News": {_RENAMED_STATES.get(state, state): state for state in health_pages.REPORTED_STATES},
    # User roles, with the binding's name for each.
    "Person": {"owner": "owner", "salesperson": "employee", "platform administrator": people.ADMINISTRATOR},
    "Doing": list(customers.TRAFFIC_BY_ACTIVITY),
    "Keepsake": session_data.SESSION_DATA_CHECKS,
    # The kinds of records that the shop confirms, with the class in which a step keeps each.
    "Thing": {"sale": Sale, "shop": opening.ShopCreation, "person": people.SignInAttempt, "ring": goods.ItemCreation},
    "Stock": {"rings": selling.rings_left},
    "Trial": {"the salesperson tries one sale": refused_sales.try_sales_from_table},
    # What one shop may try to do with another shop's item.
    "Attempt": {"read": "read", "sell": "sell", "change the stock of": "adjust"},
    # What the platform administrator does to a shop.
    "Decision": {
        "creates": opening.create,
        "suspends": partial(suspension.change_shop_status, "suspend"),
        "reopens": partial(suspension.change_shop_status, "resume"),
    },
    # The ways in which a new item can be invalid.
    "Mistake": {
        "the article number of another ring": "duplicate",
        "a selling price below its cost price": "below cost",
    },
    # The references of an item that can point to another shop.
    "Property": {"branch": "branch", "category": "category", "branch and category": "both"},
    "Reason": list(reasons.REASONS),
    "Pretence": {"tries to use the shop as its owner": authentication.impersonate_owner},
    "Credentials": authentication.INVALID_CREDENTIALS,
}
