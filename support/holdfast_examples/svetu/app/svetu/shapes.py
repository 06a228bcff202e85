"""What customers may send, whichever side they reach."""

from decimal import Decimal
from typing import Annotated, Literal, Self

from pydantic import AfterValidator, BaseModel, BeforeValidator, Field, model_validator
from pydantic_core import PydanticCustomError

MOST_IN_A_LIST = 100


def _rounded(price: object) -> object:
    """To cents: a number that came over gRPC has more digits than anybody has written."""
    return Decimal(str(round(price, 2))) if isinstance(price, float) else price


def _searchable(query: str) -> str:
    if len(query) == 1:
        raise PydanticCustomError("too_short", "Two letters or more are expected.")
    return query


Id = Annotated[int, Field(ge=1, lt=2**63)]
Title = Annotated[str, Field(min_length=3, max_length=200, pattern=r"^[^\x00]*$")]
Text = Annotated[str, Field(max_length=10_000, pattern=r"^[^\x00]*$")]
Price = Annotated[Decimal, BeforeValidator(_rounded), Field(gt=0, max_digits=15, decimal_places=2)]
Bound = Annotated[Decimal, BeforeValidator(_rounded), Field(ge=0)]
Status = Literal["draft", "active", "inactive", "sold", "archived"]


class Listed(BaseModel):
    """What a seller publishes."""

    user_id: Id
    storefront_id: Id | None = None
    title: Title
    description: Text = ""
    price: Price
    currency: Annotated[str, Field(pattern=r"^[A-Z]{3}$")] = "RSD"
    category_id: Id
    quantity: Annotated[int, Field(ge=0, lt=2**31)] = 1


class Change(BaseModel):
    """What a seller changes: at least one of these."""

    title: Title | None = None
    description: Text | None = None
    price: Price | None = None
    quantity: Annotated[int, Field(ge=0, lt=2**31)] | None = None
    status: Status | None = None

    @model_validator(mode="after")
    def _something(self) -> Self:
        if not self.model_dump(exclude_none=True):
            raise PydanticCustomError("nothing", "There is nothing to change.")
        return self


class Part(BaseModel):
    """Which part of a long list is wanted, and at which prices."""

    category_id: Id | None = None
    min_price: Bound | None = None
    max_price: Bound | None = None
    limit: Annotated[int, Field(ge=1, le=MOST_IN_A_LIST)] = 20
    offset: Annotated[int, Field(ge=0, lt=2**31)] = 0

    @model_validator(mode="after")
    def _in_order(self) -> Self:
        if self.max_price is not None and (self.min_price or 0) > self.max_price:
            raise PydanticCustomError("order", "The lowest price is above the highest.")
        return self


class Search(Part):
    """What a customer looks for; without words everything."""

    query: Annotated[Text, AfterValidator(_searchable)] = ""


class Shelf(Part):
    """Listings of one seller, shop or state."""

    user_id: Id | None = None
    storefront_id: Id | None = None
    status: Status | None = None
