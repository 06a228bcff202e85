"""Testing a shop without the example's optional features: its profile, its rate limits, and the fallback checks."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from pydantic import ValidationError

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.observer.clients.http import HttpResponse
from holdfast.profiles import load_profile
from holdfast.profiles.files import file_of
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published
from holdfast_examples.jewelry_shop.binding import health_pages, other_shops
from holdfast_examples.jewelry_shop.binding.api import Person, Session
from holdfast_examples.jewelry_shop.binding.rate_limits import RateLimitRetrier
from holdfast_examples.jewelry_shop.binding.reasons import SALE_PATH, SIGN_IN_PATH
from holdfast_examples.jewelry_shop.binding.sales import books
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import SHOP

OWN = published("jewelry-shop").own
ANNA = Person("anna", "x", "TENANT_OWNER")


def answer(status: int, body: Any, path: str = SALE_PATH) -> HttpResponse:
    return HttpResponse("POST", path, status, body if isinstance(body, str) else json.dumps(body))


class Scripted:
    """A fake HTTP client or database that returns the given results in turn."""

    def __init__(self, *answers: Any) -> None:
        self._answers = iter(answers)

    def send(self, *_: object, **__: object) -> Any:
        return next(self._answers)

    query = send


class NoWait:
    def now(self) -> float:
        return 0.0

    def sleep(self, seconds: float) -> None:
        del seconds


def test_which_promises_need_an_optional_feature() -> None:
    whole, in_part, none = promises_by_coverage(published("jewelry-shop"))
    numbers = "304 305 402 403 404 405 510 606 608 701 703 804 852 853 854 1004 1101 1151"
    assert none == {f"JS-{number}" for number in numbers.split()}
    assert (len(whole), in_part) == (50, {"JS-104", "JS-202", "JS-251", "JS-401", "JS-601", "JS-951", "JS-1053"})


def test_the_published_profile_disables_every_optional_feature_and_the_example_none() -> None:
    doors = [name for name, field in JewelryShopSettings.model_fields.items() if field.annotation is bool]
    assert [door for door in doors if OWN[door] or not load_profile("jewelry-shop").own[door]] == []


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"platform_api": True}, "add `platform_api: false`"),
        ({"platform_api": True, "open_shop": []}, "set `platform_admin`"),
        ({"open_shop": []}, "give either"),
        ({"shops": [{"owner": {"user": "anna", "secret": "a/b"}}]}, "give either"),
    ],
)
def test_a_profile_names_exactly_one_source_of_shops(change: dict[str, Any], words: str) -> None:
    with pytest.raises(ValidationError, match=words):
        JewelryShopSettings.model_validate(OWN | change)


@pytest.mark.parametrize("limited", [answer(429, {}), answer(403, {}, SIGN_IN_PATH), answer(503, "<html>nginx</html>")])
def test_a_rate_limit_is_waited_out_and_skips_when_it_lasts(limited: HttpResponse) -> None:
    patience = RateLimitRetrier(NoWait())
    assert patience.send_with_retries(Scripted(limited, limited, answer(201, {})).send).status == 201
    assert patience.waited >= 2
    with pytest.raises(Skipped, match="the shop's rate limit"):
        patience.send_with_retries(lambda: limited)


def test_a_limit_by_the_hour_is_not_waited_for() -> None:
    with pytest.raises(Skipped):
        RateLimitRetrier(NoWait()).send_with_retries(Scripted(answer(429, {"rate_limit": "20/h"})).send)


@pytest.mark.parametrize("refused", [answer(403, {}), answer(503, {"error": "busy"}), answer(502, "<html></html>")])
def test_other_errors_are_not_retried(refused: HttpResponse) -> None:
    assert RateLimitRetrier(NoWait()).send_with_retries(Scripted(refused).send) is refused


@pytest.mark.parametrize("signed_in", [answer(401, {}), answer(200, {"mfa_required": True})])
def test_a_wrong_account_is_a_mistake_of_the_profile(signed_in: HttpResponse) -> None:
    with pytest.raises(Unknown, match=r"Correct own\.shops"):
        other_shops.prepare_shop(Scripted(signed_in), ANNA, ANNA, "slug", "Goldregen")


def test_an_item_confirmed_without_its_id_must_be_in_the_list() -> None:
    def id_among(*rows: dict[str, str]) -> str:
        owner = Session(Scripted(answer(200, {"results": rows})), "token")
        return TenantShop(SHOP, owner, owner).created_item_id({"sku": "RING-1"}, answer(201, {}))

    assert id_among({"sku": "RING-11", "id": "a"}, {"sku": "RING-1", "id": "b"}) == "b"
    with pytest.raises(Broken, match="not in the stock list"):
        id_among({"sku": "RING-11", "id": "a"})


def test_without_a_history_the_stock_is_recomputed_from_what_was_confirmed() -> None:
    owner, piece = Session(Scripted(*[answer(200, {})] * 3), "token"), StockItem("r", "RING-1", {"quantity": 10}, {})
    store = TenantShop(SHOP, owner, owner, [piece], [answer(201, {"items": [{"inventory_item": "r", "quantity": 3}]})])
    for kind, quantity in (("ADD", 5), ("SET", 30), ("DEDUCT", 2)):
        store.adjust_stock(piece, kind, quantity)

    def complaints(quantity: int) -> Sequence[str]:
        shops = dict.fromkeys(("tenant_id", "branch_shop", "category_shop"), "t")
        truth: Any = Scripted([{"id": "r", "sku": "RING-1", "quantity": quantity, "sold": 3, **shops}], [], [])
        return books.adds_up().complaints(books.read_books_for_items(truth, "slug", "t", store.stocked))

    assert not complaints(28)
    assert "stock unchanged after a confirmed sale" in complaints(31)[0]


def plain_pages(ready: int, detailed: int, **unhealthy: str) -> health_pages.HealthPages:
    checks: dict[str, Any] = {
        name: {"status": unhealthy.get(name, "healthy")} for name in ("database", "cache", "celery")
    }
    checks["celery"]["workers"] = ["celery@worker-a"]
    answers = {path: answer(200, {}, path) for path in ("/health/", "/health/live/", "/health/startup/")}
    answers["/health/ready/"] = answer(ready, {}, "/health/ready/")
    answers["/health/detailed/"] = answer(detailed, {"checks": checks}, "/health/detailed/")
    return health_pages.HealthPages(
        [health_pages.PodHealthPages("django-a", answers)], "", ["worker-a"], detailed=False
    )


@pytest.mark.parametrize(
    ("pages", "missing", "words"),
    [
        (plain_pages(200, 200), "", ""),
        (plain_pages(503, 503, database="unhealthy"), "database", ""),
        (plain_pages(200, 503, cache="unhealthy", celery="warning"), "cache", ""),
        (plain_pages(200, 503, database="unhealthy"), "database", "/health/ready/ returned 200"),
        (plain_pages(200, 200, celery="warning"), "background worker", "/health/detailed/ returned 200"),
        (plain_pages(200, 503, celery="warning"), "cache", "the cache is down, but reported as healthy"),
        (plain_pages(200, 200, cache="unhealthy"), "", "the cache is reported as unhealthy"),
        (replace(plain_pages(200, 200), workers=["worker-b"]), "", "names the workers"),
    ],
)
def test_basic_health_pages_must_report_the_real_state(
    pages: health_pages.HealthPages, missing: str, words: str
) -> None:
    problems = "; ".join(health_pages.reports_health_correctly(missing=missing).complaints(pages))
    assert words in problems
    assert bool(problems) == bool(words)


def test_what_a_released_profile_left_out_is_still_skipped(tmp_path: Path) -> None:
    whole = yaml.safe_load(file_of("jewelry-shop").read_text())
    released = ("drafts", "jobs", "receipts", "gold_price", "export", "web_sign_in")
    whole["own"] = {key: value for key, value in whole["own"].items() if key not in released}
    (file := tmp_path / "mine.yaml").write_text(yaml.safe_dump(whole))
    profile = load_profile(str(file))
    assert [key for key in released if not profile.unmet_need(f"own.{key}")] == []
    assert not profile.unmet_need("own.platform_api")
