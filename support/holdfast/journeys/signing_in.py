"""Decides which action is a customer's sign-in, the only one that is ever sent again unasked."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from enum import IntEnum
from urllib.parse import urlencode

from holdfast.observer.agent.journeys.sign_in_pages import JOINS
from holdfast.profiles.actions import Action, placeholders

_NAME = re.compile(r"(?:signs|logs) (?:in|on)\b(?!.*(?:[,&]| and | then ))", re.IGNORECASE)
_PATH = re.compile(r"/(?:(?:log|sign)[_-]?in|token|authenticate)/?(?:\?|$)", re.IGNORECASE)
_SESSION = re.compile(r"(?:/(?:api|v\d+|users?|auth))*/(?:sessions?|auth)/?(?:\?|$)", re.IGNORECASE)
_OUT_NAME = re.compile(r"(?:signs|logs) (?:out|off)(?: again)?$", re.IGNORECASE)
_OUT_URL = re.compile(r"[^{?]*(?:/|\?(?:.*&)?\w+=)(?:log[_-]?o(?:ut|ff)|sign[_-]?out)(?:\.\w+|/)?(?:[?&]|$)", re.I)
_CARD = re.compile(r'"(?:card|cv[cv]|iban)\w*":', re.IGNORECASE)  # goes to paths such as /cards/token
_PASSWORD = re.compile(
    r"""passw|passphrase|pwd|\b(?:pass|pw)(?:\\?":|=|\})|kennwort|mot.?de.?passe|contrase|senha|client.?secret""",
    re.IGNORECASE,
)
_API_KEY = re.compile(r"api.?key", re.IGNORECASE)
_CREDENTIAL = re.compile(
    r"auth(?!or(?!iz))|token|secret|passw|session|cookie|[cx]srf|jwt|(?:api|x)[_-]?key", re.IGNORECASE
)


class Claim(IntEnum):
    """How sure it is that an action signs in."""

    NONE = 0
    INFERRED = 1
    CALLED_SO = 2  # by its name or path
    NAMED = 3  # by `sign_in`


def claim_of(name: str, action: Action, *, signs_in: bool) -> Claim:
    """`signs_in`: whether it sends or gets credentials. So does a payment with a card, which has no claim."""
    if action.sign_in is not None:
        return Claim.NAMED if action.sign_in else Claim.NONE
    if not signs_in or action.creates or any(status >= 400 for status in action.expect.status):
        return Claim.NONE
    sent = [action.json, action.form, action.text]
    body = json.dumps(sent, default=str) if any(placeholders(sent)) else ""
    target = getattr(action, action.verb) if action.verb and not _CARD.search(body) else ""
    if _NAME.match(name) or _PATH.search(target):
        return Claim.CALLED_SO
    opens = any(placeholders(action.then_send)) or _SESSION.match(target)
    # An API wants its key with every request, also with a payment.
    has_key = (action.basic or _API_KEY.search(body)) and (action.get or _keeps_credentials(action))
    return Claim.INFERRED if opens or has_key or _PASSWORD.search(body) else Claim.NONE


def _keeps_credentials(action: Action) -> bool:
    return any(one.cookie or _CREDENTIAL.search(f"{name} {one.json} {one.header}") for name, one in action.keep.items())


def replaces(new: tuple[Claim, str], old: tuple[Claim, str], actions: Mapping[str, Action]) -> bool:
    """Each is a claim and the name of its action. The same action may sign in as somebody else."""
    if new[0] == Claim.NAMED:
        return True
    if new[0] == Claim.NONE or any(one.sign_in for one in actions.values()):
        return False
    return new[0] > old[0] or new == old


def signs_out(name: str, action: Action) -> bool:
    """Whether it ends the customer's own session; a path with a value in it names somebody else's."""
    if action.sign_in or any(status >= 400 for status in action.expect.status):
        return False
    target = getattr(action, action.verb) if action.verb else ""
    url = f"{target}{'&' if '?' in target else '?'}{urlencode(action.query, doseq=True)}"
    forgets = any(header.lower() == "authorization" and not value for header, value in action.then_send.items())
    return bool(forgets or _OUT_NAME.match(name) or _OUT_URL.match(url) or _SESSION.match(action.delete or ""))


def is_signed_in(claim: tuple[Claim, str], actions: Mapping[str, Action]) -> bool:
    """Not for certain after a registration, or after a GET that has got a CSRF token."""
    if claim[0] != Claim.INFERRED:
        return claim[0] != Claim.NONE
    action = actions[claim[1]]
    return not (action.get or JOINS.search(f"{claim[1]} {action.post} {action.submit}"))


def credentials(actions: Mapping[str, Action]) -> list[str]:
    """The names of the values that are as secret as a token, whichever action keeps them."""
    found = set[str]()
    for action in actions.values():
        found |= {name for name, where in action.keep.items() if where.cookie or _CREDENTIAL.search(name)}
        found.update(placeholders([one for name, one in action.headers.items() if _CREDENTIAL.search(name)]))
    return sorted(found & {name for action in actions.values() for name in action.keep})
