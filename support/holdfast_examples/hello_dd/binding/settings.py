"""What only the online store's promises need of a profile (key `own`)."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from holdfast.plugin.system import Section

_Id = Annotated[str, Field(pattern=r"^[A-Za-z0-9-]{1,64}$", coerce_numbers_to_str=True)]


class Own(Section):
    """How a deployment of the store differs from another."""

    failure_token: str | None = Field(None, pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the token with which staff may simulate failures, sent as X-Failure-Mode-Token"""
    product_prefix: str = Field("acc-", pattern=r"^[A-Za-z0-9-]{1,20}$")
    """what the ids of products begin with that the suite makes; they stay, since the store removes none"""
    products: list[_Id] = Field(["123", "456", "789", "101", "202", "303", "404", "505"], min_length=1)
    """ids of existing products, used without `new_products`; nobody else may order them during a run"""
    new_products: bool = True
    """whether products can be made and changed by POST /api/v1/products, PUT .../stock and PUT /api/v1/prices/"""
    store_tables: bool = True
    """whether the database has the example's tables in the schemas inventory, pricing and orders"""
    order_look_up: bool = True
    """whether an order can be read by GET /api/v1/orders/{id}"""
    order_keys: bool = True
    """whether an order that is sent again is known by its Idempotency-Key header"""
    stock_release: bool = True
    """whether pieces are given back by POST /api/v1/stock/release"""
    report_worker: bool = True
    """whether reports are made by a program of its own, the workload `report worker`"""
    store_telemetry: bool = True
    """whether log lines have the example's JSON fields, and counters its names"""
