"""Who a customer is, by the token of the identity provider."""

from dataclasses import dataclass

import jwt
from pydantic import BaseModel, Field, ValidationError
from ref_common.errors import Refusal


@dataclass(frozen=True)
class Customer:
    """Whoever asks; a visitor is number 0."""

    number: int = 0
    staff: bool = False
    authorization: str = ""  # the header as it came, to be passed on

    def may_change(self, owner: int) -> bool:
        """Whether a listing of this seller is his to change."""
        return self.staff or self.number == owner


class _Claims(BaseModel):
    user_id: int = Field(ge=1)
    roles: list[str] = []


class Tokens:
    """Checks signature, issuer and end."""

    def __init__(self, public_key: str) -> None:
        self._key = public_key

    def customer(self, authorization: str | None, signed: bool = True) -> Customer:
        """Raises Refusal 401 for a token that is not valid; none makes a visitor. Not `signed`, anybody may make it."""
        if not authorization:
            return Customer()
        scheme, _, token = authorization.partition(" ")
        try:
            if scheme != "Bearer":
                raise jwt.InvalidTokenError
            claims = jwt.decode(
                token,
                self._key,
                algorithms=["RS256"],
                issuer="svetu",
                options={"verify_signature": signed, "verify_exp": True, "verify_iss": True, "require": ["exp", "iss"]},
            )
            found = _Claims.model_validate(claims)
        except (jwt.InvalidTokenError, ValidationError):
            raise Refusal(401, "unauthorized", "The sign-in is not valid.") from None
        return Customer(found.user_id, "admin" in found.roles, authorization)


def signed_in(customer: Customer) -> Customer:
    """Raises Refusal 401 for a visitor."""
    if not customer.number:
        raise Refusal(401, "unauthorized", "Please sign in.")
    return customer


def admit(customer: Customer, owner: int) -> None:
    """Raises Refusal 403 unless the customer may change what belongs to this seller."""
    if not customer.may_change(owner):
        raise Refusal(403, "permission_denied", "Only the seller may change this.")
