"""Finds the sign-in request of a recording, and restores session headers that the export has removed."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import LOGIN, NO_LOGIN, TOKEN_FIELDS
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import EDIT_VERBS, Exchange, Recording, looks_like_id

_TRACKING_COOKIE = re.compile(r"_g|_fb|_hj|_pk|__utm|ajs_|amp_|mp_|_?_?cf")


def find_sign_in(exchanges: Sequence[Exchange]) -> Exchange | None:
    """Return the first request that signs in, or None.

    Registering or creating a user with a password does not count.
    """
    for exchange in exchanges:
        sent = [leaf for leaf in exchange.leaves if leaf.place != "path"]
        passwords = [leaf for leaf in sent if credentials.is_password(leaf.key, leaf.value)]
        authenticates = passwords or "grant_type" in exchange.form or "authorization" in exchange.headers
        endpoint = " ".join([exchange.path, exchange.graphql_operation[1]]).strip()
        if not exchange.writes or exchange.removes or NO_LOGIN.search(endpoint):
            continue
        if LOGIN.search(endpoint) and (
            authenticates or any(credentials.is_credential(leaf.key, leaf.value) for leaf in sent)
        ):
            if passwords or exchange.status != 201:  # else it creates an API token
                return exchange
        elif (
            len(passwords) == 1
            and exchange.method == "POST"
            and exchange.verbs.isdisjoint(EDIT_VERBS)
            and not any(map(looks_like_id, exchange.segments))
            and "authorization" not in exchange.headers
            and not re.search("user|add|new|creat", endpoint)
        ):
            return exchange
    return None


def restore_session(exchanges: Sequence[Exchange], sign_in: Exchange | None, recording: Recording) -> str:
    """Drop unneeded Cookie headers, and restore the Authorization header if a sanitized export has removed it.

    The exchanges are changed in place. Return a note on what the user should check, or "".
    """
    has_session_headers = any(
        exchange.cookies or exchange.set_cookies or "authorization" in exchange.headers
        for exchange in recording.exchanges
    )
    _drop_unneeded_cookies(exchanges, sign_in)
    if has_session_headers or not sign_in or not sign_in.status or sign_in.is_page:
        return ""
    tokens = {"".join(wording.split_words(leaf.key)): leaf.value for leaf in reversed(sign_in.response_leaves)}
    token = next((tokens[name] for name in TOKEN_FIELDS if len(tokens.get(name, "")) > 8), "")
    later = exchanges[exchanges.index(sign_in) + 1 :]
    if not token:
        if sign_in.response_body:
            return ""
        return "the recording lacks this response: if it has a token, add keep and then_send"
    if any(token in f"{exchange.url}{exchange.headers}" for exchange in later):
        return ""
    challenges = (
        exchange.response_headers.get("www-authenticate", "").partition(" ")[0] for exchange in recording.exchanges
    )
    default_scheme = "Token" if re.fullmatch("[0-9a-f]{40}", token) else "Bearer"  # Django REST framework's format
    scheme = next(
        (challenge for challenge in challenges if challenge.isalpha() and challenge != "Basic"), default_scheme
    )
    for exchange in later:
        exchange.headers["authorization"] = f"{scheme} {token}"
    return "check `then_send`: the export has left out the Authorization header"


def _drop_unneeded_cookies(exchanges: Sequence[Exchange], sign_in: Exchange | None) -> None:
    """Remove each request's Cookie header, unless a session cookie from before the recording is its only credential."""
    set_during_recording: set[str] = set()
    for exchange in exchanges:
        has_session_cookie = any(
            credentials.is_credential(name, value) or len(value) > 12
            for name, value in exchange.cookies.items()
            if name not in set_during_recording and not _TRACKING_COOKIE.match(name)
        )
        is_shell_variable = exchange.headers.get("cookie", "").isdigit()  # dummy values are all digits
        if sign_in or "authorization" in exchange.headers or not (has_session_cookie or is_shell_variable):
            exchange.headers.pop("cookie", None)
        set_during_recording.update(exchange.set_cookies)
