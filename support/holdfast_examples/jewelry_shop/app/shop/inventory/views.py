"""The API for a shop's categories, items, stock adjustments and CSV export."""

import csv
import io
import time
from collections.abc import Iterator
from typing import Any
from uuid import UUID

from django.db import IntegrityError
from django.db.models import Q, QuerySet
from django.http import StreamingHttpResponse
from rest_framework import serializers
from rest_framework.exceptions import NotFound, ValidationError
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from shop.api import created, format_money, paginated_response
from shop.core.branches import belongs_to_shop
from shop.core.models import Branch
from shop.database.tenancy import Shop, active_shop_transaction, shop_rows
from shop.errors import invalid_request
from shop.inventory.models import Category, Item, StockAdjustment

_LONGEST_EXPORT_S = 12  # ingresses often time out after 15 s
_EXPORT_CHUNKS = 24  # of a slow export


class CategoryBody(serializers.Serializer):
    """The request body for a new category."""

    name = serializers.CharField(max_length=120)
    parent = serializers.UUIDField(required=False, allow_null=True, default=None)


class ItemBody(serializers.Serializer):
    """The request body for a new item. It has no tenant field, so a tenant id in the request is ignored."""

    sku = serializers.CharField(max_length=60)
    name = serializers.CharField(max_length=200)
    category = serializers.UUIDField()
    karat = serializers.IntegerField(min_value=1, max_value=24)
    weight_grams = serializers.DecimalField(max_digits=10, decimal_places=3, min_value=0)
    cost_price = serializers.DecimalField(max_digits=12, decimal_places=2, min_value=0)
    selling_price = serializers.DecimalField(max_digits=12, decimal_places=2, min_value=0)
    quantity = serializers.IntegerField(min_value=0, max_value=1_000_000)
    min_quantity = serializers.IntegerField(min_value=0, max_value=1_000_000, required=False, default=0)
    branch = serializers.UUIDField()

    def validate(self, attrs: dict[str, Any]) -> dict[str, Any]:
        """Reject a selling price below the cost price."""
        if attrs["selling_price"] < attrs["cost_price"]:
            raise ValidationError({"selling_price": ["The selling price is below the cost price."]})
        return attrs


class AdjustmentBody(serializers.Serializer):
    """The request body for a manual stock adjustment."""

    adjustment_type = serializers.ChoiceField(["ADD", "DEDUCT", "SET"])
    quantity = serializers.IntegerField(min_value=0, max_value=1_000_000)
    reason = serializers.CharField(max_length=300, required=False, allow_blank=True, default="")


class Categories(APIView):
    """GET /api/inventory/categories/"""

    def get(self, request: Request) -> Response:
        """List the shop's categories."""
        with active_shop_transaction(request.user) as shop:
            rows = Category.objects.filter(tenant_id=shop.id).order_by("name", "id")
            return paginated_response(request, rows, Category.as_dict)


class NewCategory(APIView):
    """POST /api/inventory/categories/create/"""

    def post(self, request: Request) -> Response:
        """Create a category."""
        body = CategoryBody(data=request.data)
        body.is_valid(raise_exception=True)
        data = body.validated_data
        with active_shop_transaction(request.user) as shop:
            parent = data["parent"]
            if parent is not None and not belongs_to_shop(Category.objects.all(), shop, parent, request.data):
                raise ValidationError({"parent": ["There is no such category."]})
            try:
                category = Category.objects.create(tenant_id=shop.id, name=data["name"], parent_id=parent)
            except IntegrityError as error:
                raise ValidationError({"name": ["The shop has a category of this name already."]}) from error
        return created(category.as_dict())


class Items(APIView):
    """GET /api/inventory/items/"""

    def get(self, request: Request) -> Response:
        """List the shop's items, optionally only those whose name or SKU contains each word of `search`."""
        with active_shop_transaction(request.user) as shop:
            rows = matching_items(shop, request.query_params.get("search", ""))
            return paginated_response(request, rows, Item.as_dict)


class NewItem(APIView):
    """POST /api/inventory/items/create/"""

    def post(self, request: Request) -> Response:
        """Create an item, and record its initial stock."""
        body = ItemBody(data=request.data)
        body.is_valid(raise_exception=True)
        data = dict(body.validated_data)
        category, branch = data.pop("category"), data.pop("branch")
        with active_shop_transaction(request.user) as shop:
            for name, rows, row_id in (
                ("category", Category.objects.all(), category),
                ("branch", Branch.objects.all(), branch),
            ):
                if not belongs_to_shop(rows, shop, row_id, request.data):
                    raise ValidationError({name: [f"There is no such {name}."]})
            try:
                item = Item.objects.create(tenant_id=shop.id, category_id=category, branch_id=branch, **data)
            except IntegrityError as error:
                raise ValidationError({"sku": ["The shop has an item with this article number already."]}) from error
            StockAdjustment.objects.create(
                tenant_id=shop.id,
                item=item,
                kind=StockAdjustment.OPENING,
                delta=item.quantity,
                user_id=request.auth["user_id"],
            )
        return created(item.as_dict())


class OneItem(APIView):
    """GET /api/inventory/items/{id}/"""

    def get(self, request: Request, item_id: UUID) -> Response:
        """Return one of the shop's items, or 404."""
        with active_shop_transaction(request.user) as shop:
            item = shop_rows(Item, shop).filter(id=item_id).first()
        if item is None:
            raise NotFound
        return Response(item.as_dict())


class AdjustStock(APIView):
    """POST /api/inventory/items/{id}/adjust-stock/"""

    def post(self, request: Request, item_id: UUID) -> Response:
        """Add to, take from or set the stock of an item."""
        body = AdjustmentBody(data=request.data)
        body.is_valid(raise_exception=True)
        kind, quantity = body.validated_data["adjustment_type"], body.validated_data["quantity"]
        if quantity == 0 and kind != StockAdjustment.SET:
            raise invalid_request("A change by nothing is not a change.")
        with active_shop_transaction(request.user) as shop:
            item = Item.objects.select_for_update().filter(tenant_id=shop.id, id=item_id).first()
            if item is None:
                raise NotFound
            delta = {"ADD": quantity, "DEDUCT": -quantity, "SET": quantity - item.quantity}[kind]
            if item.quantity + delta < 0:
                raise invalid_request(f"Only {item.quantity} of {item.sku} are in stock, {quantity} cannot be taken.")
            item.quantity += delta
            item.save(update_fields=["quantity"])
            StockAdjustment.objects.create(
                tenant_id=shop.id,
                item=item,
                kind=kind,
                delta=delta,
                reason=body.validated_data["reason"],
                user_id=request.auth["user_id"],
            )
        return Response({"detail": "The stock was changed.", "item": item.as_dict()})


class Export(APIView):
    """GET /api/inventory/export/?pace_s=N"""

    def get(self, request: Request) -> StreamingHttpResponse:
        """Stream all items as CSV over `pace_s` seconds.

        Tests use this to have a request in flight when a pod stops.
        """
        try:
            pace_s = float(request.query_params.get("pace_s", "0"))
        except ValueError:
            raise ValidationError({"pace_s": ["A number of seconds is needed."]}) from None
        if not 0 <= pace_s <= _LONGEST_EXPORT_S:
            raise ValidationError({"pace_s": [f"From 0 to {_LONGEST_EXPORT_S} seconds."]})
        with active_shop_transaction(request.user) as shop:
            rows = [
                (item.sku, item.name, item.karat, item.weight_grams, format_money(item.selling_price), item.quantity)
                for item in Item.objects.filter(tenant_id=shop.id).order_by("sku")
            ]
        return StreamingHttpResponse(_paced_csv(rows, pace_s), content_type="text/csv; charset=utf-8")


def matching_items(shop: Shop, query: str) -> QuerySet[Item]:
    """Return the shop's active items whose name or SKU contains each word of the query, ordered by SKU."""
    rows = shop_rows(Item, shop).filter(is_active=True)
    for word in query.split():
        rows = rows.filter(Q(name__icontains=word) | Q(sku__icontains=word))
    return rows.order_by("sku", "id")


def _paced_csv(rows: list[tuple[Any, ...]], pace_s: float) -> Iterator[str]:
    """Yield the rows as CSV in chunks spread over `pace_s` seconds, followed by the line "# end <row count>"."""
    yield "sku,name,karat,weight_grams,selling_price,quantity\n"
    steps = _EXPORT_CHUNKS if pace_s else 1
    for step in range(steps):
        if pace_s:
            time.sleep(pace_s / steps)
        text = io.StringIO()
        csv.writer(text, lineterminator="\n").writerows(rows[step::steps])
        yield text.getvalue()
    yield f"# end {len(rows)}\n"
