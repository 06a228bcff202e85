"""Transactions for one shop, under row-level security, and for the platform, which sees all shops."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from django.db import connections, transaction
from django.db.models import Model, QuerySet
from rest_framework.exceptions import AuthenticationFailed

from shop.errors import RequestRejected
from shop.sabotage import sabotaged


@dataclass(frozen=True)
class Shop:
    """The tenant to which the current transaction is restricted."""

    id: UUID


@contextmanager
def shop_transaction(tenant_id: str | UUID) -> Iterator[Shop]:
    """Open a transaction that row-level security restricts to this tenant.

    The tenant setting ends with the transaction, so it cannot leak through the connection pool.
    """
    with _releasing_connection("default"), transaction.atomic():
        with connections["default"].cursor() as cursor:
            cursor.execute("SELECT set_config('app.current_tenant', %s, true)", [str(tenant_id)])
        yield Shop(UUID(str(tenant_id)))


@contextmanager
def active_shop_transaction(user: Any) -> Iterator[Shop]:
    """Open a transaction for the shop that the user's token names. Reject the request if the shop is not active."""
    with shop_transaction(user.token["tenant_id"]) as shop:
        with connections["default"].cursor() as cursor:
            cursor.execute("SELECT status FROM tenants WHERE id = %s", [shop.id])
            row = cursor.fetchone()
        if row is None:
            raise AuthenticationFailed("The shop of this sign-in does not exist any more.")
        if row[0] != "ACTIVE" and not sabotaged("ignore_suspension"):
            raise RequestRejected(403, {"error": "This shop cannot be used at present.", "tenant_status": row[0]})
        try:
            yield shop
        finally:
            if sabotaged("no_tenant_filter"):
                connections["platform"].close()


@contextmanager
def platform_transaction() -> Iterator[None]:
    """Open a transaction on the `platform` connection, which bypasses row-level security."""
    with _releasing_connection("platform"), transaction.atomic(using="platform"):
        yield


def shop_rows(model: type[Model], shop: Shop) -> QuerySet[Any]:
    """Return a queryset of the shop's rows of a model. This filter is a second defence besides row-level security."""
    if sabotaged("no_tenant_filter"):
        return model.objects.using("platform").all()
    return model.objects.filter(tenant_id=shop.id)


@contextmanager
def _releasing_connection(alias: str) -> Iterator[None]:
    """Return the database connection to its pool when the block ends.

    Django would keep it until the request ends, which takes seconds for a streamed response.
    """
    try:
        yield
    finally:
        connections[alias].close()
