"""The profile's `own` section, which holds the settings that are specific to the jewelry shop."""

from __future__ import annotations

from typing import Self

from pydantic import model_validator

from holdfast.plugin.system import Account, Section


class ExistingShop(Section):
    """A tenant that is kept for tests: nobody else may work in it during a run."""

    owner: Account
    """the owner's account"""
    salesperson: Account | None = None
    """an employee; without one the owner sells"""


class JewelryShopSettings(Section):
    """The settings and optional features that differ between deployments of the shop."""

    platform_admin: Account | None = None
    """the account of a platform administrator"""
    platform_api: bool = True
    """whether `/api/platform/shops/` opens, suspends and removes shops"""
    open_shop: list[str] = []  # noqa: RUF012 (pydantic copies defaults)
    """a command that creates a tenant and its two users in an application pod, from one line of JSON on stdin"""
    shops: list[ExistingShop] = []  # noqa: RUF012 (pydantic copies defaults)
    """existing tenants, used in place of new ones; tenant isolation needs two"""
    reader: Account | None = None
    """the account that reads the shop's tables, bypassing row-level security; by default the database's `account`"""
    audit_tables: list[str] = []  # noqa: RUF012 (pydantic copies defaults)
    """tables in which a rejected request may leave a row"""
    signing_key: str
    """<secret>/<key> of the key that signs tokens"""
    settings: str
    """the ConfigMap with the settings of the application"""
    role_setting: str = "POSTGRES_USER"
    """the key in that ConfigMap that holds the application's database role"""
    version: str | None = None
    """a configured version that `/health/` reports, as <config map>/<key>"""
    manage: str
    """Django's management command in a pod, such as python manage.py; it is used to list the migrations"""
    served_by_header: bool = True
    """whether responses name the pod that served them (`X-Served-By`)"""
    confirmed_by_header: bool = True
    """whether a sale names the database member that confirmed it (`X-Confirmed-By`)"""
    request_logs: bool = True
    """whether the proxy and the application log each request as JSON, with its `request_id`"""
    health_details: bool = True
    """whether health pages name their pod, and the readiness page reports on the database and the cache"""
    outage_reasons: bool = True
    """whether a request during an outage gets 503 with `error` and `reason`"""
    unlimited_requests: bool = True
    """whether one address may send any number of requests and sign-ins"""
    stock_history: bool = True
    """whether every change of stock is a row of `stock_adjustments`"""
    amcheck: bool = True
    """whether the reader may check tables and indexes with amcheck"""
    sales_metric: bool = True
    """whether `/metrics` has `shop_sales_confirmed_total`"""
    drafts: bool = False
    """whether baskets can be parked (`/api/pos/drafts/`)"""
    jobs: bool = False
    """whether valuations run as background jobs (`/api/jobs/`, tables `jobs` and `job_lines`)"""
    receipts: bool = False
    """whether receipts are created in the background (`/api/reports/day/`, tables `receipts` and `day_totals`)"""
    gold_price: bool = False
    """whether the price of gold is recorded (`/api/pricing/gold/`, table `gold_prices`)"""
    export: bool = False
    """whether the stock can be exported (`/api/inventory/export/`)"""
    web_sign_in: bool = False
    """whether a sign-in on the website is kept in the cache, and `/dashboard/` can respond in JSON"""

    @model_validator(mode="after")
    def _require_one_source_of_shops(self) -> Self:
        """Check that test shops come from exactly one of `platform_api`, `open_shop` and `shops`."""
        if self.platform_api and (self.open_shop or self.shops):
            raise ValueError("`open_shop` and `shops` take the place of the platform's API: add `platform_api: false`")
        if self.platform_api and not self.platform_admin:
            raise ValueError("set `platform_admin`, or set `platform_api: false` and give `open_shop` or `shops`")
        if not self.platform_api and bool(self.open_shop) == bool(self.shops):
            raise ValueError("with `platform_api: false`, give either the command `open_shop` or existing `shops`")
        return self

    @property
    def absent_tables(self) -> set[str]:
        """The tables that this deployment lacks, because the profile turns their features off."""
        tables = {
            "stock_history": ("stock_adjustments",),
            "jobs": ("jobs", "job_lines"),
            "receipts": ("receipts", "day_totals"),
        }
        absent: set[str] = set()
        for feature, names in tables.items():
            if not getattr(self, feature):
                absent.update(names)
        return absent
