"""The models with which both backends validate customers' requests."""

from decimal import Decimal
from typing import Annotated, Literal, Self

from pydantic import AfterValidator, BaseModel, BeforeValidator, Field, model_validator
from pydantic_core import PydanticCustomError

MAX_PAGE_SIZE = 100


def _round_to_cents(price: object) -> object:
    """Round a float to cents, because a gRPC double has spurious digits. Return any other value unchanged."""
    return Decimal(str(round(price, 2))) if isinstance(price, float) else price


def _check_query_length(query: str) -> str:
    """Return the search query, or raise a validation error if it is a single character."""
    if len(query) == 1:
        raise PydanticCustomError("too_short", "Two letters or more are expected.")
    return query


Id = Annotated[int, Field(ge=1, lt=2**63)]
Title = Annotated[str, Field(min_length=3, max_length=200, pattern=r"^[^\x00]*$")]
Text = Annotated[str, Field(max_length=10_000, pattern=r"^[^\x00]*$")]
Price = Annotated[Decimal, BeforeValidator(_round_to_cents), Field(gt=0, max_digits=15, decimal_places=2)]
PriceBound = Annotated[Decimal, BeforeValidator(_round_to_cents), Field(ge=0)]
Status = Literal["draft", "active", "inactive", "sold", "archived"]


class NewListing(BaseModel):
    """The fields of a listing that a seller publishes."""

    user_id: Id
    storefront_id: Id | None = None
    title: Title
    description: Text = ""
    price: Price
    currency: Annotated[str, Field(pattern=r"^[A-Z]{3}$")] = "RSD"
    category_id: Id
    quantity: Annotated[int, Field(ge=0, lt=2**31)] = 1


class ListingUpdate(BaseModel):
    """The fields that a seller changes in a listing. At least one must be set."""

    title: Title | None = None
    description: Text | None = None
    price: Price | None = None
    quantity: Annotated[int, Field(ge=0, lt=2**31)] | None = None
    status: Status | None = None

    @model_validator(mode="after")
    def _require_one_field(self) -> Self:
        if not self.model_dump(exclude_none=True):
            raise PydanticCustomError("nothing", "There is nothing to change.")
        return self


class PageRequest(BaseModel):
    """The pagination, and the category and price filters, of a request for several listings."""

    category_id: Id | None = None
    min_price: PriceBound | None = None
    max_price: PriceBound | None = None
    limit: Annotated[int, Field(ge=1, le=MAX_PAGE_SIZE)] = 20
    offset: Annotated[int, Field(ge=0, lt=2**31)] = 0

    @model_validator(mode="after")
    def _check_price_range(self) -> Self:
        if self.max_price is not None and (self.min_price or 0) > self.max_price:
            raise PydanticCustomError("order", "The lowest price is above the highest.")
        return self


class Search(PageRequest):
    """A full-text search. An empty query matches every listing."""

    query: Annotated[Text, AfterValidator(_check_query_length)] = ""


class ListRequest(PageRequest):
    """A request for the listings of one seller or shop, or with one status."""

    user_id: Id | None = None
    storefront_id: Id | None = None
    status: Status | None = None
