"""Detects that a website has responded with its sign-in page instead of the requested one.

Many websites have a password field on other pages too, or redirect to the sign-in page after a sign-out or a
registration. Neither counts as a rejection.

A step's `sign_in_pages` are the paths of the profile's sign-in form. A step is `signed_in` if an earlier action has
signed in, and none has signed out since.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from itertools import chain
from typing import Any, Protocol
from urllib.parse import urljoin, urlsplit

from .. import reading
from ..web import Reply
from . import templates

MOVED = (301, 302, 303, 307, 308)

_SIGN_IN_TERMS = r"(?:log|sign)[-_ ]?[io]n|anmelden|connexion"
_OAUTH_PATHS = r"/openid-connect/auth|/oauth2?/(?:v[\d.]+/)?authorize"
_SIGN_IN_PATH = re.compile(rf"(?:[/_-](?:{_SIGN_IN_TERMS})|/sessions?/new|{_OAUTH_PATHS})(?:\.\w+|/)?$", re.IGNORECASE)
_SIGN_IN_STEP = re.compile(r"\b(?:log|sign)s? [io]n\b")
_PASSWORD = re.compile(r"passw|pwd|(?<![a-z])(pass|pw)(?![a-z])", re.IGNORECASE)  # in the name of a field
_TITLE = re.compile(rf"<(?:title|h1)\b[^<>]*>[^<]*\b(?:{_SIGN_IN_TERMS})\b", re.IGNORECASE)
_PASSWORD_FIELD = re.compile(r"""<input\s[^<>]*(?<![\w-])type\s*=\s*["']?password\b[^<>]*""", re.IGNORECASE)
_SIGN_OUT = re.compile(r"""(?:href|action)\s*=\s*["']?[^"'<>\s]*(?:log|sign)[-_]?o(?:ut|ff)\b""", re.IGNORECASE)
_ENDS_AT_SIGN_IN = re.compile(  # whether or not the customer is signed in
    r"(?:log|sign)(?:s|ed|ing)?[-_ ]?(?:out|off)\b|abmeld|deconnex|accept\w*\W(?:\w+ )?invit"
    r"|(?:verif|confirm|activat)\w*\W(?:\w+ )?(?:e-?mail|account)|(?:delete|close)s?\W(?:\w+ )?account",
    re.IGNORECASE,
)
_NEW_PASSWORD = re.compile(  # many websites end all sessions then
    r"\b(?:chang|updat|(?:re)?set|(?:re)?new)\w*\W?(?:\w+ )?password|password\W?(?:change|update|reset)|/password/? ",
    re.IGNORECASE,
)
# Matches the creation of an account. A signed-in customer would be registering a device or inviting a colleague.
REGISTRATION_PATTERN = re.compile(
    r"sign(?:s|ed|ing)?[-_ ]?up\b|regist(?:er|ration)|password|activat|invit(?!es? )"
    r"|(?:create|open)s?\W(?:\w+ )?account",
    re.IGNORECASE,
)
_EXPECTS_DENIAL = re.compile(  # in a step's text
    rf"\b(?:not|no|cannot|\w+n't|must|has to|{_SIGN_IN_TERMS}"
    r"|(?:is|gets) (?:refused|denied|asked|sent|led|redirected|turned|locked))\b",
    re.IGNORECASE,
)
_SIGN_IN_TEXT = re.compile(rf"\b(?:{_SIGN_IN_TERMS})|passw", re.IGNORECASE)
_RETURN_URL_ATTRIBUTE = re.compile(r"""\b(?:value|action|href)\s*=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)""", re.IGNORECASE)
_REFUSAL = re.compile(r"(?:^|[&=/_-])(?:error|fail(?:ed|ure)?|invalid|denied)(?:$|[&/_.-]|=(?!0|false|&|$))", re.I)
_ONE_TIME_CODE = re.compile(r"(?:^|&)(?:code|ticket|token)=[^&]{8}")  # the customer's next request redeems it
_FRONT_PAGE = re.compile(r"(?:.*/index\.\w+)?")  # many pages share its path
_INSPECTED_BYTES = 512 * 1024  # bytes of a page
_SHORT_PAGE_CHARS = 2000  # characters of text on a page that has little but its form

Step = Mapping[str, Any]


class RedirectedResponse(Protocol):
    """A response, with what is known about the redirects that led to it."""

    url: str
    reply: Reply
    was_redirected: bool
    led_to_sign_in: bool
    requested_url: str
    redirect_target: Reply | None

    @property
    def location(self) -> str:
        """The Location header, or an empty string."""


def redirect_to_inspect(response: RedirectedResponse, step: Step) -> str:
    """Return the target URL of a redirect that might lead to the sign-in page, so that the caller can fetch it.

    Return an empty string if there is no redirect, or no need to look at the target's content.
    """
    if response.reply.status not in MOVED or not _should_check_redirect(response, step):
        return ""
    url = urljoin(response.url, response.location)
    path = _url_path(url)
    if _sends_password(step):
        return url if _redirects_back_to_form(response, step) else ""
    if path in step.get("sign_in_pages", ()) and not (_SIGN_IN_PATH.search(path) or _FRONT_PAGE.fullmatch(path)):
        return url
    return ""


def is_unexpected_sign_in(response: RedirectedResponse, step: Step) -> bool:
    """Return whether the response is the sign-in page or a redirect to it, although the step does not expect that."""
    if response.reply.status in MOVED:
        return _should_check_redirect(response, step) and _redirects_to_sign_in(response, step)
    expect = step["expect"]
    if not 200 <= response.reply.status < 300:
        return False
    if _sends_password(step):
        should_check = not expect["contains"] and (step["signs_in"] or not expect["status"])
        return should_check and _has_sign_in_form(response.reply) and not _may_end_at_sign_in(response, step)
    if step["signs_in"]:
        return False
    if (expect["contains"] or step["keep"]) and not step["confirms"]:
        return _shows_sign_in_instead(response, step) and not (
            _may_end_at_sign_in(response, step) or _expects_sign_in_page(response, step)
        )
    return response.led_to_sign_in or (
        _shows_sign_in_instead(response, step) and not _may_end_at_sign_in(response, step)
    )


def is_sign_in_page(reply: Reply) -> bool:
    """Return whether the page has a sign-in form, and a title or heading such as "Log in"."""
    return _has_sign_in_form(reply) and bool(_TITLE.search(_raw_html(reply)))


def _expects_sign_in_page(response: RedirectedResponse, step: Step) -> bool:
    """Return whether the step deliberately checks or reads the sign-in page.

    Finding the expected text there is not enough, because that page also has the website's menu.
    """
    is_entry_page = step["keep"] or _FRONT_PAGE.fullmatch(_url_path(response.requested_url))
    if step.get("grants") or _EXPECTS_DENIAL.search(step["sentence"]) or (is_entry_page and not step.get("signed_in")):
        return True
    forms = (
        markup.partition("</form")[0]
        for markup in re.split(r"(?i)<form\b", reading.decode_prefix(response.reply, _INSPECTED_BYTES))[1:]
    )
    form = _RETURN_URL_ATTRIBUTE.sub(
        "", "".join(f"<form{markup}" for markup in forms if _PASSWORD_FIELD.search(markup))
    )
    return any(_SIGN_IN_TEXT.search(text) or reading.text_contains(form, text) for text in step["expect"]["contains"])


def _should_check_redirect(response: RedirectedResponse, step: Step) -> bool:
    """Return whether a redirect to the sign-in page should count as a failure of this journey step.

    It should for form submissions, writes and sign-ins. It should not for a step such as a sign-out, or one that checks
    or extracts the Location header itself.
    """
    header_names = [*step["expect"]["headers"], *(source["header"] for source in step["keep"].values())]
    if "location" in map(str.lower, header_names) or _ONE_TIME_CODE.search(urlsplit(response.location).query):
        return False
    expects_acceptance = step["verb"] == "submit" and not step["expect"]["status"]
    writes_signed_in = (
        step.get("signed_in") and step["method"] != "GET" and not _EXPECTS_DENIAL.search(step["sentence"])
    )
    should_check = (
        expects_acceptance or step["confirms"] or (_sends_password(step) if step["signs_in"] else writes_signed_in)
    )
    return bool(should_check) and not _may_end_at_sign_in(response, step)


def _redirects_to_sign_in(response: RedirectedResponse, step: Step) -> bool:
    """Return whether the redirect's target is the sign-in page, judging by its content if fetched, or by its URL."""
    target = urlsplit(urljoin(response.url, response.location))
    if (
        _sends_password(step)
        and _redirects_back_to_form(response, step)
        and _REFUSAL.search(f"{target.path}&{target.query}")
    ):
        return True
    return (
        _has_sign_in_form(response.redirect_target)
        if response.redirect_target
        else bool(_SIGN_IN_PATH.search(target.path))
    )


def _redirects_back_to_form(response: RedirectedResponse, step: Step) -> bool:
    """Return whether a submitted sign-in redirects to its own page, or to a path that looks like a sign-in page."""
    path = _url_path(urljoin(response.url, response.location))
    form_paths = (_url_path(response.url), *step.get("sign_in_pages", ()))
    return path in form_paths or bool(re.search(_SIGN_IN_TERMS, path, re.IGNORECASE))


def _shows_sign_in_instead(response: RedirectedResponse, step: Step) -> bool:
    """Return whether a 2xx response is the sign-in page, although another page was requested."""
    path, requested = _url_path(response.url), _url_path(response.requested_url)
    if not response.was_redirected:
        is_elsewhere = path not in step.get("sign_in_pages", ()) and not _FRONT_PAGE.fullmatch(path)
        return is_elsewhere and is_sign_in_page(response.reply)
    if _SIGN_IN_PATH.search(path):  # also one whose form is made by a script
        return not response.reply.body.lstrip().startswith((b"{", b"["))
    if not _has_sign_in_form(response.reply):
        return False
    visible_text = re.sub(r"(?s)<(script|style)\b.*?</\1|<[^<>]*>", "", _raw_html(response.reply))
    is_short = len("".join(visible_text.split())) < _SHORT_PAGE_CHARS
    known = path in step.get("sign_in_pages", ())
    return known or is_sign_in_page(response.reply) or (is_short and not path.startswith(f"{requested}/"))


def _may_end_at_sign_in(response: RedirectedResponse, step: Step) -> bool:
    """Return whether it is normal for the step to end on the sign-in page, as a sign-out or registration does."""
    requested = urlsplit(response.requested_url)
    if _SIGN_IN_PATH.search(requested.path) or _SIGN_IN_STEP.search(step["sentence"]):
        return not _sends_password(step)
    description = f"{step['sentence']} {requested.path.replace('_', '-')} {requested.query}"
    is_write = step["method"] != "GET"
    if _ENDS_AT_SIGN_IN.search(description):
        return True
    if _REFUSAL.search(urlsplit(response.location or response.url).query):
        return False
    if step.get("signed_in"):
        return is_write and bool(_NEW_PASSWORD.search(description))
    has_token = requested.query or "{" in step["target"]  # as the link in an e-mail
    return bool((is_write or has_token) and REGISTRATION_PATTERN.search(description))


def _sends_password(step: Step) -> bool:
    """Return whether the step submits a password in a form in order to sign in."""
    has_secret = False
    for template in chain.from_iterable(step["form"].values()):
        has_secret = has_secret or any(":" in name for name in templates.placeholder_names(template))
    is_sign_in = (
        step["signs_in"] or _SIGN_IN_PATH.search(_url_path(step["target"])) or _SIGN_IN_STEP.search(step["sentence"])
    )
    return bool(is_sign_in) and not step["confirms"] and (has_secret or any(map(_PASSWORD.search, step["form"])))


def _has_sign_in_form(reply: Reply) -> bool:
    """Return whether the page has a form with exactly one field for an existing password, and no sign-out link."""
    if not _PASSWORD_FIELD.search(page := _raw_html(reply)) or _SIGN_OUT.search(page):
        return False
    forms = map(_PASSWORD_FIELD.findall, re.split(r"(?i)<form\b", page))
    return any(len(fields) == 1 and "new-password" not in fields[0] for fields in forms)


def _raw_html(reply: Reply) -> str:
    """Return the start of the body as Latin-1 for pattern matching, or an empty string if it is JSON."""
    return "" if "json" in reply.headers.get("content-type", "") else reply.body[:_INSPECTED_BYTES].decode("latin-1")


def _url_path(url: str) -> str:
    """Return the URL's path without a trailing slash."""
    return urlsplit(url).path.rstrip("/")
