"""Authenticates and authorises the callers of the listings service."""

from typing import Any

from ref_common import request
from ref_common.pages import invalid_request_error
from ref_common.sabotage import sabotaged

from svetu.tokens import Customer, TokenVerifier, require_owner_or_staff, require_signed_in


class CallerAuthenticator:
    """Identifies gRPC callers by the customer's token, which the monolith forwards unchanged."""

    def __init__(self, public_key: str) -> None:
        self._tokens = TokenVerifier(public_key)

    def authenticate(self, context: Any) -> Customer:
        """Return the customer who makes this gRPC call. Raises ServiceError if the token is invalid."""
        metadata = dict(context.invocation_metadata())
        customer = self._tokens.authenticate(
            metadata.get("authorization"), verify_signature=not sabotaged("no-signature-check")
        )
        request.add_log_fields(user_id=customer.user_id)
        return customer

    def authorise_write(self, context: Any, user_id: int) -> Customer:
        """Return the caller of a write made on behalf of `user_id`.

        Raises ServiceError unless it is that user or staff.
        """
        if sabotaged("owner-from-body"):
            return Customer(user_id)
        customer = require_signed_in(self.authenticate(context))
        if user_id < 1:
            raise invalid_request_error({"field": "user_id", "reason": "A customer's number is expected."}, status=400)
        require_owner_or_staff(customer, user_id)
        return customer
