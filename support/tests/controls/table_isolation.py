"""Controls for the isolation of tenants, and for suspended shops."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

from holdfast.observer.clients.http import HttpResponse
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.leaks import AllTenantResponses
from holdfast_examples.jewelry_shop.tests.test_shop_admission import OTHER, OWN, SALE, SUSPENDED, tenant_responses_with
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import CASES, PIECE, SHOP, SOLD
from support.tests.checks.test_views import POD
from support.tests.controls.control import Control, looked_at, thing


def people(served: Callable[[str], bool]) -> Any:
    """Return a fake session that succeeds on paths that `served` accepts, and is rejected as suspended on others."""

    def send(method: str, path: str, *_: Any) -> HttpResponse:
        return replace(SALE if served(path) else SUSPENDED, method=method, path=path)

    return SimpleNamespace(send=send)


def store(session: Any) -> TenantShop:
    """A shop whose people have sold, and now use this session at the entrance."""
    return TenantShop(SHOP, session, session, [PIECE], [SOLD], _category="c")


_SERVED, _REFUSED = people(lambda _: True), people(lambda _: False)
_WITHOUT_SALE = people(lambda path: path != SALE.path)
_PODS: dict[str, Any] = {"installation.parts.ready_pods": [POD], "installation.parts.pods": [POD]}
_FEW: dict[str, Any] = {"side_by_side.MIN_RESPONSES": 3}  # answers that a verdict needs


def at_instance(well: Any, broken: Any) -> Control:
    """Return a control that varies the session that goes directly to a pod.

    The one through the ingress always passes.
    """
    return looked_at("installation.session_at_pod", well, broken, store(well), **_PODS)


def _heard_also(item_id: str) -> AllTenantResponses:
    """Return a tenant's responses, plus a 400 response that mentions `item_id`."""
    (tenant,) = tenant_responses_with(f'{{"id": "{OWN}"}}').tenants
    refusal = replace(tenant.responses[0], status=400, text=f'{{"item": "{item_id}"}}')
    return AllTenantResponses([replace(tenant, responses=[*tenant.responses, refusal])])


CONTROLS: dict[str, Control] = {
    "sights of the shops": thing(CASES["own rows"]().good, CASES["own rows"]().bad[0][0]),
    "access rules of the database": thing(CASES["access rules"]().good, CASES["access rules"]().bad[0][0]),
    "people at work": at_instance(_SERVED, _REFUSED),
    "sales of the people at work": at_instance(_SERVED, _WITHOUT_SALE),
    "refusals of two shops": thing(_heard_also(OWN), _heard_also(OTHER), **_FEW),
    "answers of two shops": thing(
        tenant_responses_with(f'{{"id": "{OWN}", "employee": 1}}'),
        tenant_responses_with(f'{{"id": "{OWN}", "customer": "{OTHER}"}}'),
        **_FEW,
    ),
}
