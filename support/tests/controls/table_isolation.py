"""Controls of shops beside each other: what each of them sees and is answered, and whether its people can work."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

from holdfast.clients.http import HttpResponse
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.tenants.answers import SideBySide
from holdfast_examples.jewelry_shop.tests.test_shop_admission import OTHER, OWN, SALE, SUSPENDED, heard
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import CASES, PIECE, SHOP, SOLD
from support.tests.checks.test_views import POD
from support.tests.controls.control import Control, looked_at, thing


def people(served: Callable[[str], bool]) -> Any:
    """A session whose calls of these paths are done; all others are refused because the shop is suspended."""

    def send(method: str, path: str, *_: Any) -> HttpResponse:
        return replace(SALE if served(path) else SUSPENDED, method=method, path=path)

    return SimpleNamespace(send=send)


def store(session: Any) -> Store:
    """A shop whose people have sold, and now use this session at the entrance."""
    return Store(SHOP, session, session, [PIECE], [SOLD], _category="c")


_SERVED, _REFUSED = people(lambda _: True), people(lambda _: False)
_WITHOUT_SALE = people(lambda path: path != SALE.path)
_PODS: dict[str, Any] = {"installation.parts.ready_pods": [POD], "installation.parts.pods": [POD]}
_FEW: dict[str, Any] = {"side_by_side.NEEDED": 3}  # answers that a verdict needs


def at_instance(well: Any, broken: Any) -> Control:
    """At the entrance everything is well; at the instance it is so."""
    return looked_at("installation.at_instance", well, broken, store(well), **_PODS)


def _heard_also(told: str) -> SideBySide:
    """Three answers, and a refusal that tells of this."""
    (one,) = heard(f'{{"id": "{OWN}"}}').tenants
    refusal = replace(one.answers[0], status=400, text=f'{{"item": "{told}"}}')
    return SideBySide([replace(one, answers=[*one.answers, refusal])])


CONTROLS: dict[str, Control] = {
    "sights of the shops": thing(CASES["own rows"]().good, CASES["own rows"]().bad[0][0]),
    "access rules of the database": thing(CASES["access rules"]().good, CASES["access rules"]().bad[0][0]),
    "people at work": at_instance(_SERVED, _REFUSED),
    "sales of the people at work": at_instance(_SERVED, _WITHOUT_SALE),
    "refusals of two shops": thing(_heard_also(OWN), _heard_also(OTHER), **_FEW),
    "answers of two shops": thing(
        heard(f'{{"id": "{OWN}", "employee": 1}}'), heard(f'{{"id": "{OWN}", "customer": "{OTHER}"}}'), **_FEW
    ),
}
