"""The request and response models of the store's APIs.

Fields are camelCase in JSON, and snake_case in Python and in the database.
"""

import re
from datetime import UTC, date, datetime
from decimal import Decimal
from typing import Annotated, Any, Literal

from pydantic import (
    AfterValidator,
    BaseModel,
    ConfigDict,
    Field,
    PlainSerializer,
    ValidationInfo,
    field_validator,
)
from pydantic.alias_generators import to_camel
from pydantic_core import PydanticCustomError

PRODUCT_ID = re.compile(r"[A-Za-z0-9-]{1,64}")
MAX_STOCK = 1_000_000_000  # the highest stock level; it fits the database's integer column


def _must_match(pattern: re.Pattern[str], error_message: str) -> AfterValidator:
    """Return a validator that rejects text with `error_message` unless all of it matches the pattern."""

    def check(text: str) -> str:
        if not pattern.fullmatch(text):
            raise PydanticCustomError("form", error_message)
        return text

    return AfterValidator(check)


ProductId = Annotated[str, _must_match(PRODUCT_ID, "1 to 64 letters, digits and hyphens are expected.")]
Text = Annotated[str, _must_match(re.compile(r"[^\x00-\x1f\x7f]{1,64}"), "1 to 64 characters are expected.")]
Currency = Annotated[str, _must_match(re.compile(r"[A-Z]{3}"), "Three capital letters are expected.")]
Pieces = Annotated[int, Field(ge=0, le=MAX_STOCK)]
Money = Annotated[Decimal, Field(gt=0, max_digits=10, decimal_places=2)]
Timestamp = Annotated[
    datetime,
    PlainSerializer(lambda moment: moment.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")),
]


class ApiModel(BaseModel):
    """The base of all API models. Types are strict, so "2" is not a number. Unknown fields are ignored."""

    model_config = ConfigDict(
        alias_generator=to_camel, validate_by_name=True, validate_by_alias=True, serialize_by_alias=True, strict=True
    )


class Product(ApiModel):
    """A product in the stock service."""

    product_id: str
    sku: str
    name: str
    stock_level: int
    reserved_stock: int
    available_stock: int
    in_stock: bool


class Price(ApiModel):
    """A product in the price service."""

    product_id: str
    base_price: Decimal
    currency: str


class ProductIds(ApiModel):
    """A bulk request. The store promises to handle up to 100 products at once."""

    product_ids: Annotated[list[ProductId], Field(min_length=1, max_length=100)]


class Products(ApiModel):
    """A bulk response: the products that exist, and the IDs of those that do not."""

    products: list[Product]
    missing: list[str] = []


class Prices(ApiModel):
    """A bulk response: the prices that exist, and the IDs of the products without one."""

    prices: list[Price]
    missing: list[str] = []


class NewProduct(ApiModel):
    """A request to create a product."""

    product_id: ProductId
    sku: Text
    name: Text
    stock_level: Pieces


class StockLevel(ApiModel):
    """A request to set a product's stock level, which includes reserved pieces."""

    stock_level: Pieces


class NewPrice(ApiModel):
    """A request to set a product's price."""

    base_price: Money
    currency: Currency


class ReservationKey(ApiModel):
    """Identifies one order's reservation of one product."""

    order_id: Text
    product_id: ProductId


class Reservation(ReservationKey):
    """A request to reserve stock for an order."""

    quantity: Annotated[int, Field(ge=1, le=MAX_STOCK)]


class Reserved(ApiModel):
    """The response to a reservation. `repeated` is true if the reservation already existed."""

    quantity: int
    available_stock: int
    repeated: bool


class Released(ApiModel):
    """The response to a release: the number of pieces that went back into stock."""

    released: int


class Health(ApiModel):
    """The response of a service's /health endpoint."""

    status: str
    service: str
    version: str


class Item(ApiModel):
    """A product in a basket."""

    product_id: ProductId
    quantity: Annotated[int, Field(ge=1, le=100_000)]


def _reject_duplicate_products(items: list[Item]) -> list[Item]:
    """Return an order's items unchanged. Raises a validation error if a product appears twice."""
    if len({item.product_id for item in items}) < len(items):
        raise PydanticCustomError("named_twice", "Each product may be named only once.")
    return items


class Basket(ApiModel):
    """A request to place an order."""

    items: Annotated[list[Item], Field(min_length=1, max_length=50), AfterValidator(_reject_duplicate_products)]
    customer_id: Text


class ReceiptLine(ApiModel):
    """A product in a receipt; it has no price before the order is confirmed."""

    product_id: str
    quantity: int
    unit_price: Decimal | None
    line_total: Decimal | None


class OrderFailure(ApiModel):
    """The error code of a rejected or failed order."""

    code: str


class Receipt(ApiModel):
    """An order, as its customer sees it."""

    order_id: str
    status: Literal["PENDING", "CONFIRMED", "REJECTED", "FAILED"]
    items: list[ReceiptLine]
    total: Decimal | None
    currency: str | None
    created_at: Timestamp
    failure: OrderFailure | None = None


class ReportOrder(ApiModel):
    """A request for a report that covers the days from `start_date` to `end_date`."""

    report_type: Literal["inventory_summary"]
    start_date: date
    end_date: date

    @field_validator("end_date")
    @classmethod
    def _reject_end_before_start(cls, end: date, info: ValidationInfo) -> date:
        """Return a report's end date unchanged. Raises a validation error if it is before the start date."""
        if end < info.data.get("start_date", end):
            raise PydanticCustomError("too_early", "The end is before the start.")
        return end


class ReportAccepted(ApiModel):
    """The response when a report job has been queued."""

    job_id: str
    status: str
    status_url: str


class Report(ApiModel):
    """A report job's status, with its result or error."""

    job_id: str
    report_type: str
    status: Literal["pending", "running", "completed", "failed"]
    attempts: int
    created_at: Timestamp
    started_at: Timestamp | None
    finished_at: Timestamp | None
    result: dict[str, Any] | None
    error: dict[str, Any] | None


class Totals(ApiModel):
    """The stock quantities in a report, summed over all products."""

    products: int
    stock: int
    reserved: int
    available: int


class Sales(ApiModel):
    """The number and value of the confirmed orders in a report's period."""

    confirmed: int
    value: Decimal


class ReportLine(ApiModel):
    """A product in a report."""

    product_id: str
    sku: str
    stock_level: int
    reserved_stock: int
    available_stock: int


class ReportResult(ApiModel):
    """The content of a completed report."""

    start_date: date
    end_date: date
    generated_at: Timestamp
    totals: Totals
    orders: Sales
    lines: list[ReportLine]
