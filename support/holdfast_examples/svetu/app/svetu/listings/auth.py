"""Who calls, and in whose name."""

from typing import Any

from ref_common import request
from ref_common.pages import invalid
from ref_common.sabotage import sabotaged

from svetu.tokens import Customer, Tokens, admit, signed_in


class Callers:
    """Known by the token that the monolith passes on unchanged."""

    def __init__(self, public_key: str) -> None:
        self._tokens = Tokens(public_key)

    def customer(self, context: Any) -> Customer:
        """Who asks. Raises Refusal for a token that is not valid."""
        metadata = dict(context.invocation_metadata())
        found = self._tokens.customer(metadata.get("authorization"), signed=not sabotaged("no-signature-check"))
        request.note(user_id=found.number)
        return found

    def seller(self, context: Any, user_id: int) -> Customer:
        """Who changes something in the name of `user_id`. Raises Refusal unless it is his own or he is staff."""
        if sabotaged("owner-from-body"):
            return Customer(user_id)
        customer = signed_in(self.customer(context))
        if user_id < 1:
            raise invalid({"field": "user_id", "reason": "A customer's number is expected."}, status=400)
        admit(customer, user_id)
        return customer
