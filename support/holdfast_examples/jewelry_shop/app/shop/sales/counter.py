"""The till's other endpoints: product search, parked baskets, the daily report and the gold price."""

import hashlib
import json
from datetime import UTC, date, datetime
from typing import Any

from django.core.cache import cache
from django.core.serializers.json import DjangoJSONEncoder
from django_redis import get_redis_connection
from django_redis.exceptions import ConnectionInterrupted
from redis.exceptions import RedisError
from rest_framework import serializers
from rest_framework.exceptions import NotFound, ValidationError
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from shop.api import format_money, format_timestamp
from shop.config import config
from shop.database.tenancy import Shop, active_shop_transaction
from shop.health.checker import dependency_state
from shop.inventory.views import matching_items
from shop.jobs.models import GoldPrice
from shop.sabotage import sabotaged
from shop.sales.models import DayTotal, Receipt

_MAX_RESULTS = 50
_WAIT_FOR_REPLICAS = 2  # both of them, but the request also succeeds with fewer
_REPLICA_WAIT_MS = 200


class DraftBody(serializers.Serializer):
    """The request body for saving a basket for later."""

    content = serializers.JSONField()
    ttl_s = serializers.IntegerField(min_value=1, max_value=600)


class ProductSearch(APIView):
    """GET /api/pos/search/products/?q="""

    def get(self, request: Request) -> Response:
        """Search the shop's items for the words in `q`, using a recent cached result if there is one."""
        query = request.query_params.get("q", "").strip().lower()
        with active_shop_transaction(request.user) as shop:
            key = _search_key(shop, query)
            cached = _read_cached_results(key)
            if cached is not None:
                return Response({"results": cached})
            results = [item.as_dict() for item in matching_items(shop, query)[:_MAX_RESULTS]]
        if results:
            _cache_results(key, results)
        return Response({"results": results})


class Draft(APIView):
    """PUT, GET /api/pos/drafts/{name}/"""

    def put(self, request: Request, name: str) -> Response:
        """Save a basket in Redis with a TTL, and return the number of replicas that have confirmed it."""
        body = DraftBody(data=request.data)
        body.is_valid(raise_exception=True)
        with active_shop_transaction(request.user) as shop:
            key = _draft_key(shop, name)
        text = json.dumps(body.validated_data["content"], ensure_ascii=False)
        # WAIT only covers writes on its own connection, and a pipeline keeps both commands on one.
        pipe = get_redis_connection("default").pipeline(transaction=False)
        pipe.set(key, text, ex=body.validated_data["ttl_s"])
        pipe.execute_command("WAIT", _WAIT_FOR_REPLICAS, _REPLICA_WAIT_MS)
        return Response({"copies": pipe.execute()[1]})

    def get(self, request: Request, name: str) -> Response:
        """Return a saved basket and its remaining TTL, or 404."""
        with active_shop_transaction(request.user) as shop:
            key = _draft_key(shop, name)
        redis = get_redis_connection("default")
        text, ttl_s = redis.get(key), redis.ttl(key)
        if text is None:
            raise NotFound
        return Response({"content": json.loads(text), "ttl_s": ttl_s})


class DayReport(APIView):
    """GET /api/reports/day/?date="""

    def get(self, request: Request) -> Response:
        """Return the count and total of a day's sales. They include only the sales that already have a receipt."""
        try:
            day = date.fromisoformat(request.query_params.get("date") or datetime.now(UTC).date().isoformat())
        except ValueError:
            raise ValidationError({"date": ["A date such as 2026-03-02 is needed."]}) from None
        with active_shop_transaction(request.user) as shop:
            total = DayTotal.objects.filter(tenant_id=shop.id, day=day).first()
            receipts = Receipt.objects.filter(tenant_id=shop.id, sale__created_at__date=day).count()
        return Response(
            {
                "date": day.isoformat(),
                "sales": total.sales if total else 0,
                "receipts": receipts,
                "total": format_money(total.total) if total else "0.00",
            }
        )


class Gold(APIView):
    """GET /api/pricing/gold/"""

    def get(self, request: Request) -> Response:
        """Return the latest gold price and its age, or 404 if there is none yet."""
        with active_shop_transaction(request.user):
            latest = GoldPrice.objects.order_by("-period_start").first()
        if latest is None:
            raise NotFound
        age = (datetime.now(UTC) - latest.period_start).total_seconds()
        return Response(
            {
                "price": format_money(latest.price),
                "period_start": format_timestamp(latest.period_start),
                "age_s": round(age, 1),
            }
        )


def _search_key(shop: Shop, query: str) -> str:
    """Return the cache key for a shop's search. The sabotage `shared_search_cache` leaves the shop's id out."""
    digest = hashlib.sha256(query.encode()).hexdigest()
    return f"search:{digest}" if sabotaged("shared_search_cache") else f"search:{shop.id}:{digest}"


def _draft_key(shop: Shop, name: str) -> str:
    """Return the Redis key of a shop's saved basket."""
    return cache.make_key(f"draft:{shop.id}:{name}")


def _read_cached_results(key: str) -> list[dict[str, Any]] | None:
    """Return cached search results, or None on a miss, or if the cache is disabled or down."""
    if not config.search_cache_s or not dependency_state("cache").ok:
        return None
    try:
        text = cache.get(key)
    except (ConnectionInterrupted, RedisError):
        return None
    return json.loads(text) if text else None


def _cache_results(key: str, results: list[dict[str, Any]]) -> None:
    """Store search results in the cache, unless it is disabled or down."""
    if not config.search_cache_s or not dependency_state("cache").ok:
        return
    try:
        cache.set(key, json.dumps(results, cls=DjangoJSONEncoder), config.search_cache_s)
    except (ConnectionInterrupted, RedisError):
        return  # the next search looks in the database again
