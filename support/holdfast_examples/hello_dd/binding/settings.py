"""The `own` section of a profile: the settings that only hello-dd's scenarios use."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from holdfast.plugin.system import Section

_Id = Annotated[str, Field(pattern=r"^[A-Za-z0-9-]{1,64}$", coerce_numbers_to_str=True)]


class HelloDDSettings(Section):
    """Settings that differ between deployments of the store."""

    failure_token: str | None = Field(None, pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the token with which staff may simulate failures, sent as X-Failure-Mode-Token"""
    product_prefix: str = Field("acc-", pattern=r"^[A-Za-z0-9-]{1,20}$")
    """the ID prefix of the products that holdfast creates; they remain, because the store cannot delete products"""
    products: list[_Id] = Field(["123", "456", "789", "101", "202", "303", "404", "505"], min_length=1)
    """IDs of existing products, used if `new_products` is false; nobody else may order them during a run"""
    new_products: bool = True
    """whether products can be created and changed by POST /api/v1/products, PUT .../stock and PUT /api/v1/prices/"""
    store_tables: bool = True
    """whether the database has the example's tables in the schemas inventory, pricing and orders"""
    order_look_up: bool = True
    """whether an order can be read by GET /api/v1/orders/{id}"""
    order_keys: bool = True
    """whether the store recognizes a repeated order by its Idempotency-Key header"""
    stock_release: bool = True
    """whether reserved stock is released by POST /api/v1/stock/release"""
    report_worker: bool = True
    """whether a separate workload, `report worker`, generates the reports"""
    store_telemetry: bool = True
    """whether the store uses the example's JSON log fields and counter names"""
