"""The router sends customers to the listings service according to the rollout settings."""

from __future__ import annotations

import json

import pytest
from ref_common import log, sabotage
from svetu.monolith.router import Router, bucket
from svetu.settings import RolloutSettings
from svetu.tokens import Customer

STAFF = Customer(900, staff=True)
VISITOR = Customer()


def router(**changes: str) -> Router:
    """Return a router with the deployed settings, except for these changes."""
    defaults = {
        "use_marketplace_microservice": "true",
        "marketplace_rollout_percent": "0",
        "marketplace_canary_user_ids": "1, 2,3",
    }
    settings = RolloutSettings.model_construct(service_name="monolith", **(defaults | changes))
    sabotage.start(settings)
    return Router(settings, admin_override=True)


@pytest.mark.parametrize(
    ("number", "expected"), [(0, 78), (1, 19), (2, 54), (3, 17), (7, 43), (42, 28), (777, 47), (12345, 54)]
)
def test_a_user_id_always_hashes_to_the_same_bucket(number, expected):
    router()
    assert bucket(number) == expected


@pytest.mark.parametrize(("percent", "moved"), [(0, 0), (10, 106), (25, 247), (50, 496), (75, 733), (100, 1000)])
def test_the_percentage_routes_about_that_share_of_customers_to_the_service(percent, moved):
    configured = router(marketplace_rollout_percent=str(percent), marketplace_canary_user_ids="")
    assert sum(configured.decide(Customer(number), private=True).moved for number in range(1, 1001)) == moved


@pytest.mark.parametrize(
    ("changes", "customer", "private", "decision"),
    [
        ({}, Customer(1), True, (True, "canary_user")),
        ({}, Customer(11), True, (False, "rollout_zero_percent")),
        ({}, VISITOR, True, (False, "rollout_zero_percent")),
        ({}, STAFF, True, (True, "admin_override")),
        ({}, STAFF, False, (False, "monolith_only")),
        ({"use_marketplace_microservice": "TRUE "}, STAFF, True, (False, "feature_flag_disabled")),
        ({"use_marketplace_microservice": "1"}, Customer(1), True, (False, "feature_flag_disabled")),
        ({"marketplace_rollout_percent": "100"}, VISITOR, True, (True, "rollout_full")),
        ({"marketplace_rollout_percent": "50"}, Customer(7), True, (True, "rollout_percent")),
        ({"marketplace_rollout_percent": "43"}, Customer(7), True, (False, "rollout_percent_monolith")),
    ],
)
def test_the_first_matching_rule_decides(changes, customer, private, decision):
    actual = router(**changes).decide(customer, private)
    assert (actual.moved, actual.reason) == decision
    assert actual.side == ("microservice" if actual.moved else "monolith")


@pytest.mark.parametrize("share", ["invalid", "-10", "150", "12.5", "", "\N{FULLWIDTH DIGIT FIVE}"])
def test_an_invalid_percentage_is_logged_and_treated_as_zero(share, capsys):
    log.start(RolloutSettings.model_construct(service_name="monolith"))
    actual = router(marketplace_rollout_percent=share).decide(Customer(7), private=True)
    assert actual.reason == "rollout_zero_percent"
    log_lines = [json.loads(line) for line in capsys.readouterr().out.splitlines()]
    (warning,) = [line for line in log_lines if line["event"] == "setting_rejected"]
    assert (warning["name"], warning["value"], warning["used"]) == ("MARKETPLACE_ROLLOUT_PERCENT", share, 0)


def test_only_invalid_canary_ids_are_dropped():
    configured = router(marketplace_canary_user_ids=" 5 ,x,7,")
    assert [number for number in range(10) if configured.decide(Customer(number), private=True).moved] == [5, 7]
