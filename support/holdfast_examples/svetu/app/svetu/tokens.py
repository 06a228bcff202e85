"""Identifies customers by the JWTs of the identity provider."""

from dataclasses import dataclass

import jwt
from pydantic import BaseModel, Field, ValidationError
from ref_common.errors import ServiceError


@dataclass(frozen=True)
class Customer:
    """The user who makes a request. A visitor who is not signed in has user id 0."""

    user_id: int = 0
    staff: bool = False
    authorization: str = ""  # the original Authorization header, to forward to the listings service

    def may_change(self, owner: int) -> bool:
        """Return whether this customer may change the listings of the user with the id `owner`."""
        return self.staff or self.user_id == owner


class _Claims(BaseModel):
    """The JWT claims that the marketplace uses."""

    user_id: int = Field(ge=1)
    roles: list[str] = []


class TokenVerifier:
    """Verifies the signature, issuer and expiry of JWTs."""

    def __init__(self, public_key: str) -> None:
        self._key = public_key

    def authenticate(self, authorization: str | None, verify_signature: bool = True) -> Customer:
        """Return the customer that an Authorization header identifies, or a visitor if there is no header.

        Raises ServiceError 401 if the token is invalid. Without `verify_signature`, forged tokens are accepted.
        """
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
                options={
                    "verify_signature": verify_signature,
                    "verify_exp": True,
                    "verify_iss": True,
                    "require": ["exp", "iss"],
                },
            )
            identity = _Claims.model_validate(claims)
        except (jwt.InvalidTokenError, ValidationError):
            raise ServiceError(401, "unauthorized", "The sign-in is not valid.") from None
        return Customer(identity.user_id, "admin" in identity.roles, authorization)


def require_signed_in(customer: Customer) -> Customer:
    """Return the customer, or raise ServiceError 401 if it is a visitor who is not signed in."""
    if not customer.user_id:
        raise ServiceError(401, "unauthorized", "Please sign in.")
    return customer


def require_owner_or_staff(customer: Customer, owner: int) -> None:
    """Raise ServiceError 403 unless the customer may change the listings of the user with the id `owner`."""
    if not customer.may_change(owner):
        raise ServiceError(403, "permission_denied", "Only the seller may change this.")
