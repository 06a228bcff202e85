"""Controls of what a system may use of the machines, and of the settings and passwords that it works with."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal

from holdfast.checks.autoscaler.autoscaler import HpaRules
from holdfast.checks.quota.capacity import QuotaLine, ResourceNeed
from holdfast.scenario.platform.installation import Versions
from support.tests.checks.test_autoscaler import VIEW
from support.tests.checks.test_configuration import KEPT, SECRETS, USED, changed, kept
from support.tests.checks.test_quota_and_volumes import budget_of, newcomer, seen_quota, without_sizes
from support.tests.controls.control import Control, looked_at, thing
from support.tests.fakes.shop_profile import SHOP

_ROOM, _NO_ROOM = (ResourceNeed([QuotaLine("pods", Decimal(need), Decimal(30))]) for need in (27, 28))

CONTROLS: dict[str, Control] = {
    "refused program": thing(newcomer(), newcomer(created={"spec": {}}, refusal="")),
    "limit named in a refusal": thing(newcomer(), newcomer(refusal="exceeded quota: q")),
    "remains of a program": thing(newcomer(), newcomer(left=["newcomer-1"])),
    "share of a program that says nothing": thing(without_sizes(), without_sizes(requests=None)),
    "quota of the shop": looked_at("quota.read_quota", budget_of(seen_quota()), budget_of(seen_quota(pods="31"))),
    "autoscaler of the shop": looked_at(
        "autoscaler.read_rules", HpaRules(VIEW, SHOP), HpaRules(replace(VIEW, maximum=6), SHOP)
    ),
    "default limits of the shop": thing(without_sizes(), without_sizes(limits={"cpu": "1", "memory": "128Mi"})),
    "signing key of the shop": looked_at("installation.secret", "k" * 50, "k" * 49),
    "room for the busiest day": thing(_ROOM, _NO_ROOM),
    "passwords among the settings": thing(
        KEPT, kept(settings={"app-config": {"LOG_LEVEL": SECRETS["redis-secrets"]["password"]}})
    ),
    "passwords in use": thing(USED, changed(environment={"REDIS_PASSWORD": "older"})),
    "settings in use": thing(USED, changed(environment={"LOG_LEVEL": "DEBUG"})),
    "version in use": thing(
        USED, replace(USED, versions=Versions("1.0.0", {"django-a": "1.0.0", "django-b": "0.9.0"}))
    ),
}
