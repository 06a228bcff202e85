"""Controls of who is let in, and of visitors who stay signed in."""

from __future__ import annotations

from dataclasses import replace

from holdfast.stores.redis.failover import MasterFailover
from holdfast_examples.jewelry_shop.tests.test_shop_admission import BOTH, NO, everywhere
from support.tests.checks.test_views import CACHE, POD
from support.tests.controls.control import THING, Control, thing
from support.tests.controls.customers import NO_WORLD, attempts, customers, happened
from support.tests.stores.test_cache_promises import BEFORE as SIGNED_IN
from support.tests.stores.test_cache_promises import VISITS

STRANGER = replace(BOTH[1], response=NO, recognised=False)
PAGE = "page-0"
INCIDENT = happened(MasterFailover(NO_WORLD, customers([]), POD, CACHE))

CONTROLS: dict[str, Control] = {
    "sign-ins everywhere": thing(everywhere(), everywhere(BOTH[0], STRANGER)),
    "name of the visitor": Control(
        THING,
        lambda: customers(attempts(PAGE, 5.0, status=302), instances=["django-1"]),
        lambda: customers(attempts(PAGE, 20.0, status=302), instances=["django-1"]),
        (INCIDENT, SIGNED_IN),
        {"web_session.cache_connection_problems": [], "web_session._read_stored_session": ("jewelry:c", "content")},
    ),
    "stored sign-in": thing(VISITS, replace(VISITS, after=("jewelry:c", "other")), SIGNED_IN),
}
