"""Decides which action is a customer's sign-in. That is the only action that holdfast repeats automatically."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from enum import IntEnum
from urllib.parse import urlencode

from holdfast.observer.agent.journeys.sign_in_pages import JOINS
from holdfast.profiles.actions import Action, placeholders

_SIGN_IN_NAME = re.compile(r"(?:signs|logs) (?:in|on)\b(?!.*(?:[,&]| and | then ))", re.IGNORECASE)
_SIGN_IN_PATH = re.compile(r"/(?:(?:log|sign)[_-]?in|token|authenticate)/?(?:\?|$)", re.IGNORECASE)
_SESSION_PATH = re.compile(r"(?:/(?:api|v\d+|users?|auth))*/(?:sessions?|auth)/?(?:\?|$)", re.IGNORECASE)
_SIGN_OUT_NAME = re.compile(r"(?:signs|logs) (?:out|off)(?: again)?$", re.IGNORECASE)
_SIGN_OUT_URL = re.compile(r"[^{?]*(?:/|\?(?:.*&)?\w+=)(?:log[_-]?o(?:ut|ff)|sign[_-]?out)(?:\.\w+|/)?(?:[?&]|$)", re.I)
_CARD_FIELD = re.compile(r'"(?:card|cv[cv]|iban)\w*":', re.IGNORECASE)  # goes to paths such as /cards/token
_PASSWORD = re.compile(
    r"""passw|passphrase|pwd|\b(?:pass|pw)(?:\\?":|=|\})|kennwort|mot.?de.?passe|contrase|senha|client.?secret""",
    re.IGNORECASE,
)
_API_KEY = re.compile(r"api.?key", re.IGNORECASE)
_CREDENTIAL = re.compile(
    r"auth(?!or(?!iz))|token|secret|passw|session|cookie|[cx]srf|jwt|(?:api|x)[_-]?key", re.IGNORECASE
)


class Claim(IntEnum):
    """How certain it is that an action is the sign-in."""

    NONE = 0
    INFERRED = 1  # from the credentials that it sends or receives
    CALLED_SO = 2  # its name or URL path says so
    NAMED = 3  # the profile sets `sign_in: true`


def claim_of(name: str, action: Action, *, signs_in: bool) -> Claim:
    """Return how certain it is that an action is the sign-in, judging by its name, path and body.

    `signs_in` says whether it sends or receives credentials. That alone is not enough: a card payment does so too.
    """
    if action.sign_in is not None:
        return Claim.NAMED if action.sign_in else Claim.NONE
    if not signs_in or action.creates or any(status >= 400 for status in action.expect.status):
        return Claim.NONE
    body_fields = [action.json, action.form, action.text]
    body = json.dumps(body_fields, default=str) if any(placeholders(body_fields)) else ""
    target = getattr(action, action.verb) if action.verb and not _CARD_FIELD.search(body) else ""
    if _SIGN_IN_NAME.match(name) or _SIGN_IN_PATH.search(target):
        return Claim.CALLED_SO
    opens_session = any(placeholders(action.then_send)) or _SESSION_PATH.match(target)
    # An API key alone proves nothing, because it is sent with every request, including payments.
    has_key = (action.basic or _API_KEY.search(body)) and (action.get or _keeps_credentials(action))
    return Claim.INFERRED if opens_session or has_key or _PASSWORD.search(body) else Claim.NONE


def _keeps_credentials(action: Action) -> bool:
    """Return whether the action extracts a cookie, a token or a similar credential from its response."""
    return any(
        selector.cookie or _CREDENTIAL.search(f"{name} {selector.json} {selector.header}")
        for name, selector in action.keep.items()
    )


def replaces(new: tuple[Claim, str], old: tuple[Claim, str], actions: Mapping[str, Action]) -> bool:
    """Return whether the action `new` should replace `old` as the customer's sign-in.

    Each is a pair of (certainty, action name). An action replaces itself, because it may sign in as another user.
    """
    if new[0] == Claim.NAMED:
        return True
    if new[0] == Claim.NONE or any(action.sign_in for action in actions.values()):
        return False
    return new[0] > old[0] or new == old


def signs_out(name: str, action: Action) -> bool:
    """Return whether the action signs the customer out. A path with a placeholder is taken to end another user's
    session.
    """
    if action.sign_in or any(status >= 400 for status in action.expect.status):
        return False
    target = getattr(action, action.verb) if action.verb else ""
    separator = "&" if "?" in target else "?"
    url = f"{target}{separator}{urlencode(action.query, doseq=True)}"
    clears_authorization = any(
        header.lower() == "authorization" and not value for header, value in action.then_send.items()
    )
    return bool(
        clears_authorization
        or _SIGN_OUT_NAME.match(name)
        or _SIGN_OUT_URL.match(url)
        or _SESSION_PATH.match(action.delete or "")
    )


def is_signed_in(claim: tuple[Claim, str], actions: Mapping[str, Action]) -> bool:
    """Return whether the customer is certainly signed in after the action in `claim`, a pair of (certainty, name).

    A registration, or a GET that only fetches a CSRF token, can look like a sign-in but does not count.
    """
    certainty, action_name = claim
    if certainty != Claim.INFERRED:
        return certainty != Claim.NONE
    action = actions[action_name]
    return not (action.get or JOINS.search(f"{action_name} {action.post} {action.submit}"))


def credentials(actions: Mapping[str, Action]) -> list[str]:
    """Return the names of the values extracted from responses that must be treated as secrets, such as tokens."""
    kept_names: set[str] = set()
    secret_names: set[str] = set()
    for action in actions.values():
        kept_names.update(action.keep)
        secret_names.update(
            name for name, selector in action.keep.items() if selector.cookie or _CREDENTIAL.search(name)
        )
        secret_names.update(
            placeholders([value for header, value in action.headers.items() if _CREDENTIAL.search(header)])
        )
    return sorted(secret_names & kept_names)
