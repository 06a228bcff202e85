"""Helpers for pagination and formatting that all API views share."""

from collections.abc import Callable
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from django.db.models import Model, QuerySet
from rest_framework import status
from rest_framework.pagination import PageNumberPagination
from rest_framework.request import Request
from rest_framework.response import Response


class _Pagination(PageNumberPagination):
    page_size = 50


def paginated_response(request: Request, rows: QuerySet[Any], as_dict: Callable[[Any], dict[str, Any]]) -> Response:
    """Return the requested page of the rows. Call this inside the transaction, because it runs the query."""
    paginator = _Pagination()
    page: list[Model] = paginator.paginate_queryset(rows, request) or []
    return paginator.get_paginated_response([as_dict(row) for row in page])


def created(body: dict[str, Any]) -> Response:
    """Return a 201 response with this body."""
    return Response(body, status=status.HTTP_201_CREATED)


def format_money(value: Decimal) -> str:
    """Format an amount with two decimal places."""
    return f"{value:.2f}"


def format_timestamp(value: datetime | None) -> str | None:
    """Format a time as RFC 3339 in UTC, or return None for None."""
    return value.astimezone(UTC).isoformat().replace("+00:00", "Z") if value else None
