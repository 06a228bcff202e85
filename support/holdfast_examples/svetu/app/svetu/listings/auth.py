"""Authenticates and authorises the callers of the listings service."""

from typing import Any

from ref_common import request
from ref_common.pages import invalid
from ref_common.sabotage import sabotaged

from svetu.tokens import Customer, Tokens, admit, signed_in


class Callers:
    """Identifies gRPC callers by the customer's token, which the monolith forwards unchanged."""

    def __init__(self, public_key: str) -> None:
        self._tokens = Tokens(public_key)

    def customer(self, context: Any) -> Customer:
        """Return the customer who makes this gRPC call. Raises Refusal if the token is invalid."""
        metadata = dict(context.invocation_metadata())
        customer = self._tokens.customer(
            metadata.get("authorization"), verify_signature=not sabotaged("no-signature-check")
        )
        request.note(user_id=customer.number)
        return customer

    def seller(self, context: Any, user_id: int) -> Customer:
        """Return the caller of a write made on behalf of `user_id`. Raises Refusal unless it is that user or staff."""
        if sabotaged("owner-from-body"):
            return Customer(user_id)
        customer = signed_in(self.customer(context))
        if user_id < 1:
            raise invalid({"field": "user_id", "reason": "A customer's number is expected."}, status=400)
        admit(customer, user_id)
        return customer
