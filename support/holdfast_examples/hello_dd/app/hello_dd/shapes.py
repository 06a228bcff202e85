"""What the store's programs say to each other and to customers.

Fields are in camelCase outside, and in snake_case here and in the database.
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
MOST_PIECES = 1_000_000_000  # in stock: what the database's column holds


def _like(pattern: re.Pattern[str], expected: str) -> AfterValidator:
    def check(text: str) -> str:
        if not pattern.fullmatch(text):
            raise PydanticCustomError("form", expected)
        return text

    return AfterValidator(check)


ProductId = Annotated[str, _like(PRODUCT_ID, "1 to 64 letters, digits and hyphens are expected.")]
Text = Annotated[str, _like(re.compile(r"[^\x00-\x1f\x7f]{1,64}"), "1 to 64 characters are expected.")]
Currency = Annotated[str, _like(re.compile(r"[A-Z]{3}"), "Three capital letters are expected.")]
Pieces = Annotated[int, Field(ge=0, le=MOST_PIECES)]
Money = Annotated[Decimal, Field(gt=0, max_digits=10, decimal_places=2)]
Moment = Annotated[
    datetime,
    PlainSerializer(lambda moment: moment.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")),
]


class Shape(BaseModel):
    """Nothing is converted: the text "2" is no number. Fields that nobody knows are ignored."""

    model_config = ConfigDict(
        alias_generator=to_camel, validate_by_name=True, validate_by_alias=True, serialize_by_alias=True, strict=True
    )


class Product(Shape):
    """A product in the stock service."""

    product_id: str
    sku: str
    name: str
    stock_level: int
    reserved_stock: int
    available_stock: int
    in_stock: bool


class Price(Shape):
    """A product in the price service."""

    product_id: str
    base_price: Decimal
    currency: str


class ProductIds(Shape):
    """Several products are asked for; 100 at once is a promise."""

    product_ids: Annotated[list[ProductId], Field(min_length=1, max_length=100)]


class Products(Shape):
    """Those of the products asked for that the stock service knows, and the others."""

    products: list[Product]
    missing: list[str] = []


class Prices(Shape):
    """Those of the products asked for that have a price, and the others."""

    prices: list[Price]
    missing: list[str] = []


class NewProduct(Shape):
    """A product for the stock service."""

    product_id: ProductId
    sku: Text
    name: Text
    stock_level: Pieces


class StockLevel(Shape):
    """How many pieces there are, reserved ones included."""

    stock_level: Pieces


class NewPrice(Shape):
    """A price for the price service."""

    base_price: Money
    currency: Currency


class Held(Shape):
    """What an order holds of a product."""

    order_id: Text
    product_id: ProductId


class Reservation(Held):
    """Pieces to be set aside for an order."""

    quantity: Annotated[int, Field(ge=1, le=MOST_PIECES)]


class Reserved(Shape):
    """Pieces that are set aside; `repeated` when they were before."""

    quantity: int
    available_stock: int
    repeated: bool


class Released(Shape):
    """How many pieces went back into stock."""

    released: int


class Health(Shape):
    """A service's word about itself."""

    status: str
    service: str
    version: str


class Item(Shape):
    """A product in a basket."""

    product_id: ProductId
    quantity: Annotated[int, Field(ge=1, le=100_000)]


def _named_once(items: list[Item]) -> list[Item]:
    if len({item.product_id for item in items}) < len(items):
        raise PydanticCustomError("named_twice", "Each product may be named only once.")
    return items


class Basket(Shape):
    """What a customer orders."""

    items: Annotated[list[Item], Field(min_length=1, max_length=50), AfterValidator(_named_once)]
    customer_id: Text


class Line(Shape):
    """A product in a receipt; it has no price before the order is confirmed."""

    product_id: str
    quantity: int
    unit_price: Decimal | None
    line_total: Decimal | None


class Why(Shape):
    """Why an order was not carried out."""

    code: str


class Receipt(Shape):
    """An order, as its customer sees it."""

    order_id: str
    status: Literal["PENDING", "CONFIRMED", "REJECTED", "FAILED"]
    items: list[Line]
    total: Decimal | None
    currency: str | None
    created_at: Moment
    failure: Why | None = None


class ReportOrder(Shape):
    """A report that a manager orders, on the days from start to end."""

    report_type: Literal["inventory_summary"]
    start_date: date
    end_date: date

    @field_validator("end_date")
    @classmethod
    def _not_before_the_start(cls, end: date, info: ValidationInfo) -> date:
        if end < info.data.get("start_date", end):
            raise PydanticCustomError("too_early", "The end is before the start.")
        return end


class ReportAccepted(Shape):
    """A report that will be made."""

    job_id: str
    status: str
    status_url: str


class Report(Shape):
    """How far a report is, and what came out."""

    job_id: str
    report_type: str
    status: Literal["pending", "running", "completed", "failed"]
    attempts: int
    created_at: Moment
    started_at: Moment | None
    finished_at: Moment | None
    result: dict[str, Any] | None
    error: dict[str, Any] | None


class Totals(Shape):
    """Pieces of all products together."""

    products: int
    stock: int
    reserved: int
    available: int


class Sales(Shape):
    """Confirmed orders of a report's days."""

    confirmed: int
    value: Decimal


class ReportLine(Shape):
    """A product in a report."""

    product_id: str
    sku: str
    stock_level: int
    reserved_stock: int
    available_stock: int


class Result(Shape):
    """What a report says."""

    start_date: date
    end_date: date
    generated_at: Moment
    totals: Totals
    orders: Sales
    lines: list[ReportLine]
