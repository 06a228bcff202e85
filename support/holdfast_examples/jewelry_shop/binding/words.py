"""What only the jewelry shop's features say: for each kind of gap in a sentence the words, and what they stand for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial

from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.jewelry_shop.binding import customers, health_pages, reasons, session_data
from holdfast_examples.jewelry_shop.binding.sales import goods, opening, refused_sales, selling
from holdfast_examples.jewelry_shop.binding.sign_in import authentication, people
from holdfast_examples.jewelry_shop.binding.tenants import isolation, suspension

# Words that stand for themselves are listed without a meaning.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subjects": {
        "the status pages": health_pages.look_up,
        "the access rules of the database": isolation.look_up_access_rules,
    },
    "Site": ["shop"],
    "News": health_pages.NEWS,
    # Roles of people, and the shop's own words for them.
    "Person": {"owner": "owner", "salesperson": "employee", "platform administrator": people.ADMINISTRATOR},
    "Doing": list(customers.DOING),
    "Keepsake": session_data.OWN,
    # What the shop has confirmed to somebody, and what a step has recorded of it.
    "Thing": {"sale": Sale, "shop": opening.Opening, "person": people.SignIn, "ring": goods.Adding},
    "Stock": {"rings": selling.rings_left},
    "Trial": {"the salesperson tries one sale": refused_sales.enter_mistakes},
    # What somebody may try with the goods of others.
    "Attempt": {"read": "read", "sell": "sell", "change the stock of": "adjust"},
    # What the platform administrator does to a shop.
    "Decision": {
        "creates": opening.create,
        "suspends": partial(suspension.decide, "suspend"),
        "reopens": partial(suspension.decide, "resume"),
    },
    # What is wrong with a ring that must not come into stock.
    "Mistake": {
        "the article number of another ring": "duplicate",
        "a selling price below its cost price": "below cost",
    },
    # What a piece of jewellery belongs to, in the shop's own words.
    "Property": {"branch": "branch", "category": "category", "branch and category": "both"},
    "Reason": list(reasons.REASONS),
    "Pretence": {"tries to use the shop as its owner": authentication.pretend},
    "Credentials": authentication.PRETENCES,
}
