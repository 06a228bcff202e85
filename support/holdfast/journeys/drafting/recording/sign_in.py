"""Finds the sign-in of a recording, and what the session consists of where the export has left that out."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import LOGIN, NO_LOGIN, TOKENS
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import Exchange, Recording

_TRACKING = re.compile(r"_g|_fb|_hj|_pk|__utm|ajs_|amp_|mp_|_?_?cf")


def sign_in_of(exchanges: Sequence[Exchange]) -> Exchange | None:
    """The first request that sends a password in order to get in. A registration or a new user's password is none."""
    for one in exchanges:
        sent = [leaf for leaf in one.leaves if leaf.place != "path"]
        passwords = [leaf for leaf in sent if credentials.is_password(leaf.key, leaf.value)]
        proves = passwords or "grant_type" in one.form or "authorization" in one.headers
        about = " ".join([one.path, one.operation[1]]).strip()
        if not one.writes or one.removes or NO_LOGIN.search(about):
            continue
        if LOGIN.search(about) and (proves or any(credentials.is_credential(leaf.key, leaf.value) for leaf in sent)):
            if passwords or one.status != 201:  # else it creates an API token
                return one
        elif len(passwords) == 1 and "authorization" not in one.headers and not re.search("user|add|new|creat", about):
            return one
    return None


def restore_session(exchanges: Sequence[Exchange], sign_in: Exchange | None, recording: Recording) -> str:
    """Leaves a Cookie header only where nothing else gets in, and puts back a token. Returns a note on that."""
    shown = any(one.cookies or one.set_cookies or "authorization" in one.headers for one in recording.exchanges)
    given = set[str]()
    for one in exchanges:
        own = (pair for pair in one.cookies.items() if pair[0] not in given and not _TRACKING.match(pair[0]))
        is_session = any(credentials.is_credential(*pair) or len(pair[1]) > 12 for pair in own)
        if sign_in or "authorization" in one.headers or not (is_session or one.headers.get("cookie", "").isdigit()):
            one.headers.pop("cookie", None)
        given |= one.set_cookies.keys()
    if shown or not sign_in or not sign_in.status or sign_in.is_page:
        return ""
    tokens = {"".join(wording.words(leaf.key)): leaf.value for leaf in reversed(sign_in.answered)}
    token = next((tokens[name] for name in TOKENS if len(tokens.get(name, "")) > 8), "")
    later = exchanges[exchanges.index(sign_in) + 1 :]
    if not token:
        return "" if sign_in.answer else "the recording lacks this answer: if it has a token, add keep and then_send"
    if any(token in f"{one.url}{one.headers}" for one in later):
        return ""
    asked = (one.answer_headers.get("www-authenticate", "").partition(" ")[0] for one in recording.exchanges)
    usual = "Token" if re.fullmatch("[0-9a-f]{40}", token) else "Bearer"  # as Django REST framework's
    scheme = next((one for one in asked if one.isalpha() and one != "Basic"), usual)
    for one in later:
        one.headers["authorization"] = f"{scheme} {token}"
    return "check `then_send`: the export has left out the Authorization header"
