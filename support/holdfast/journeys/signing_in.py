"""Decides which action is a customer's sign-in. That is the only action that holdfast repeats automatically."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from enum import IntEnum
from urllib.parse import urlencode

from holdfast.profiles.actions import Action, placeholders
lazy from holdfast.observer.agent.journeys.sign_in_pages import REGISTRATION_PATTERN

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


class SignInCertainty(IntEnum):
    """How certain it is that an action is the sign-in."""

    NONE = 0
    INFERRED = 1  # from the credentials that it sends or receives
    BY_NAME_OR_PATH = 2  # its name or URL path says so
    EXPLICIT = 3  # the profile sets `sign_in: true`


def sign_in_certainty(name: str, action: Action, *, signs_in: bool) -> SignInCertainty:
    """Return how certain it is that an action is the sign-in, judging by its name, path and body.

    `signs_in` says whether it sends or receives credentials. That alone is not enough: a card payment does so too.
    """
    if action.sign_in is not None:
        return SignInCertainty.EXPLICIT if action.sign_in else SignInCertainty.NONE
    if not signs_in or action.creates or any(status >= 400 for status in action.expect.status):
        return SignInCertainty.NONE
    body_fields = [action.json, action.form, action.text]
    body = json.dumps(body_fields, default=str) if any(placeholders(body_fields)) else ""
    target = getattr(action, action.verb) if action.verb and not _CARD_FIELD.search(body) else ""
    if _SIGN_IN_NAME.match(name) or _SIGN_IN_PATH.search(target):
        return SignInCertainty.BY_NAME_OR_PATH
    opens_session = any(placeholders(action.then_send)) or _SESSION_PATH.match(target)
    # An API key alone proves nothing, because it is sent with every request, including payments.
    has_key = (action.basic or _API_KEY.search(body)) and (action.get or _keeps_credentials(action))
    return SignInCertainty.INFERRED if opens_session or has_key or _PASSWORD.search(body) else SignInCertainty.NONE


def _keeps_credentials(action: Action) -> bool:
    """Return whether the action extracts a cookie, a token or a similar credential from its response."""
    return any(
        selector.cookie or _CREDENTIAL.search(f"{name} {selector.json} {selector.header}")
        for name, selector in action.keep.items()
    )


def replaces_sign_in(
    new: tuple[SignInCertainty, str], old: tuple[SignInCertainty, str], actions: Mapping[str, Action]
) -> bool:
    """Return whether holdfast should replay the action `new`, instead of `old`, when it has to sign in again.

    Each is a pair of (certainty, action name). If the profile marks any action with `sign_in: true`, only marked ones
    count. Otherwise `new` wins if it is more certain, or if it is the same action again, perhaps for another user.
    """
    new_certainty, old_certainty = new[0], old[0]
    if new_certainty == SignInCertainty.EXPLICIT:
        return True
    if new_certainty == SignInCertainty.NONE or any(action.sign_in for action in actions.values()):
        return False
    return new_certainty > old_certainty or new == old


def signs_out(name: str, action: Action) -> bool:
    """Return whether the action signs the customer out.

    A path with a placeholder is taken to end another user's session.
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


def is_signed_in(choice: tuple[SignInCertainty, str], actions: Mapping[str, Action]) -> bool:
    """Return whether the customer is certainly signed in after the action in `choice`, a pair of (certainty, name).

    A registration, or a GET that only fetches a CSRF token, can look like a sign-in but does not count.
    """
    certainty, action_name = choice
    if certainty != SignInCertainty.INFERRED:
        return certainty != SignInCertainty.NONE
    action = actions[action_name]
    return not (action.get or REGISTRATION_PATTERN.search(f"{action_name} {action.post} {action.submit}"))


def credential_names(actions: Mapping[str, Action]) -> list[str]:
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
