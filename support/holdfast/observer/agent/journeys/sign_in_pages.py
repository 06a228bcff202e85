"""Tells when a website has answered with its sign-in page in the place of what a customer has asked for.

A step's `sign_in_pages` are the paths of the profile's sign-in form. Many websites have a password field
on other pages, too, and lead to the sign-in after a sign-out or a registration; neither turns a customer away.
A step is `signed_in` if an earlier action has signed in, and none has signed out since.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, Protocol
from urllib.parse import urljoin, urlsplit

from .. import reading
from ..web import Reply
from . import templates

MOVED = (301, 302, 303, 307, 308)

_WORDS = r"(?:log|sign)[-_ ]?[io]n|anmelden|connexion"
_OF_PROVIDERS = r"/openid-connect/auth|/oauth2?/(?:v[\d.]+/)?authorize"
_PATH = re.compile(rf"(?:[/_-](?:{_WORDS})|/sessions?/new|{_OF_PROVIDERS})(?:\.\w+|/)?$", re.IGNORECASE)
_SENTENCE = re.compile(r"\b(?:log|sign)s? [io]n\b")
_PASSWORD = re.compile(r"passw|pwd|(?<![a-z])(pass|pw)(?![a-z])", re.IGNORECASE)  # in the name of a field
_TITLE = re.compile(rf"<(?:title|h1)\b[^<>]*>[^<]*\b(?:{_WORDS})\b", re.IGNORECASE)
_PASSWORD_FIELD = re.compile(r"""<input\s[^<>]*(?<![\w-])type\s*=\s*["']?password\b[^<>]*""", re.IGNORECASE)
_SIGN_OUT = re.compile(r"""(?:href|action)\s*=\s*["']?[^"'<>\s]*(?:log|sign)[-_]?o(?:ut|ff)\b""", re.IGNORECASE)
_ENDS_THERE = re.compile(  # whoever does it
    r"(?:log|sign)(?:s|ed|ing)?[-_ ]?(?:out|off)\b|abmeld|deconnex|accept\w*\W(?:\w+ )?invit"
    r"|(?:verif|confirm|activat)\w*\W(?:\w+ )?(?:e-?mail|account)|(?:delete|close)s?\W(?:\w+ )?account",
    re.IGNORECASE,
)
_NEW_PASSWORD = re.compile(  # many websites end all sessions then
    r"\b(?:chang|updat|(?:re)?set|(?:re)?new)\w*\W?(?:\w+ )?password|password\W?(?:change|update|reset)|/password/? ",
    re.IGNORECASE,
)
JOINS = re.compile(  # what a stranger does to get an account, and a customer to a device or a colleague
    r"sign(?:s|ed|ing)?[-_ ]?up\b|regist(?:er|ration)|password|activat|invit(?!es? )"
    r"|(?:create|open)s?\W(?:\w+ )?account",
    re.IGNORECASE,
)
_NOT_LET_IN = re.compile(  # in a sentence
    rf"\b(?:not|no|cannot|\w+n't|must|has to|{_WORDS}"
    r"|(?:is|gets) (?:refused|denied|asked|sent|led|redirected|turned|locked))\b",
    re.IGNORECASE,
)
_ITS_WORDS = re.compile(rf"\b(?:{_WORDS})|passw", re.IGNORECASE)
_WAY_BACK = re.compile(r"""\b(?:value|action|href)\s*=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)""", re.IGNORECASE)
_REFUSAL = re.compile(r"(?:^|[&=/_-])(?:error|fail(?:ed|ure)?|invalid|denied)(?:$|[&/_.-]|=(?!0|false|&|$))", re.I)
_ONE_TIME = re.compile(r"(?:^|&)(?:code|ticket|token)=[^&]{8}")  # the customer's next request redeems it
_FRONT_PAGE = re.compile(r"(?:.*/index\.\w+)?")  # many pages share its path
_READ = 512 * 1024  # bytes of a page
_SHORT = 2000  # characters of text on a page that has little but its form

Step = Mapping[str, Any]


class Seen(Protocol):
    """An answer, and the way to it."""

    url: str
    reply: Reply
    led_away: bool
    led_to_sign_in: bool
    asked: str
    behind: Reply | None

    @property
    def location(self) -> str: ...


def to_look_at(answer: Seen, step: Step) -> str:
    """The URL of a redirect of which only its page tells whether it is the sign-in; else empty."""
    if answer.reply.status not in MOVED or not _judges_redirect(answer, step):
        return ""
    path = _path(url := urljoin(answer.url, answer.location))
    if _sends_password(step):
        return url if _leads_back(answer, step) else ""
    return (
        url if path in step.get("sign_in_pages", ()) and not (_PATH.search(path) or _FRONT_PAGE.fullmatch(path)) else ""
    )


def turns_away(answer: Seen, step: Step) -> bool:
    """Whether the answer is the sign-in page or a redirect to it, and the action does not say that it expects that."""
    if answer.reply.status in MOVED:
        return _judges_redirect(answer, step) and _leads_there(answer, step)
    expect = step["expect"]
    if not 200 <= answer.reply.status < 300:
        return False
    if _sends_password(step):
        is_judged = not expect["contains"] and (step["signs_in"] or not expect["status"])
        return is_judged and _has_form(answer.reply) and not _ends_there(answer, step)
    if step["signs_in"]:
        return False
    if (expect["contains"] or step["keep"]) and not step["confirms"]:
        return _stands_in(answer, step) and not (_ends_there(answer, step) or _means_it(answer, step))
    return answer.led_to_sign_in or (_stands_in(answer, step) and not _ends_there(answer, step))


def is_shown(reply: Reply) -> bool:
    """Whether a page calls itself the sign-in, and has its form."""
    return _has_form(reply) and bool(_TITLE.search(_html(reply)))


def _means_it(answer: Seen, step: Step) -> bool:
    """Whether what an action expects or keeps is meant to be on the sign-in page, which has the website's menu, too."""
    is_way_in = step["keep"] or _FRONT_PAGE.fullmatch(_path(answer.asked))
    if step.get("grants") or _NOT_LET_IN.search(step["sentence"]) or (is_way_in and not step.get("signed_in")):
        return True
    forms = (one.partition("</form")[0] for one in re.split(r"(?i)<form\b", reading.beginning(answer.reply, _READ))[1:])
    form = _WAY_BACK.sub("", "".join(f"<form{one}" for one in forms if _PASSWORD_FIELD.search(one)))
    return any(_ITS_WORDS.search(text) or reading.shows(form, text) for text in step["expect"]["contains"])


def _judges_redirect(answer: Seen, step: Step) -> bool:
    """Not where the action names the Location, or goes on with it."""
    named = [*step["expect"]["headers"], *(one["header"] for one in step["keep"].values())]
    if "location" in map(str.lower, named) or _ONE_TIME.search(urlsplit(answer.location).query):
        return False
    as_accepted = step["verb"] == "submit" and not step["expect"]["status"]
    as_customer = step.get("signed_in") and step["method"] != "GET" and not _NOT_LET_IN.search(step["sentence"])
    judged = as_accepted or step["confirms"] or (_sends_password(step) if step["signs_in"] else as_customer)
    return bool(judged) and not _ends_there(answer, step)


def _leads_there(answer: Seen, step: Step) -> bool:
    there = urlsplit(urljoin(answer.url, answer.location))
    if _sends_password(step) and _leads_back(answer, step) and _REFUSAL.search(f"{there.path}&{there.query}"):
        return True
    return _has_form(answer.behind) if answer.behind else bool(_PATH.search(there.path))


def _leads_back(answer: Seen, step: Step) -> bool:
    """Whether a sign-in redirects to its own page, or to one with a name like it."""
    path = _path(urljoin(answer.url, answer.location))
    return path in (_path(answer.url), *step.get("sign_in_pages", ())) or bool(re.search(_WORDS, path, re.IGNORECASE))


def _stands_in(answer: Seen, step: Step) -> bool:
    path, asked = _path(answer.url), _path(answer.asked)
    if not answer.led_away:
        is_elsewhere = path not in step.get("sign_in_pages", ()) and not _FRONT_PAGE.fullmatch(path)
        return is_elsewhere and is_shown(answer.reply)
    if _PATH.search(path):  # also one whose form is made by a script
        return not answer.reply.body.lstrip().startswith((b"{", b"["))
    if not _has_form(answer.reply):
        return False
    is_short = len("".join(re.sub(r"(?s)<(script|style)\b.*?</\1|<[^<>]*>", "", _html(answer.reply)).split())) < _SHORT
    known = path in step.get("sign_in_pages", ())
    return known or is_shown(answer.reply) or (is_short and not path.startswith(f"{asked}/"))


def _ends_there(answer: Seen, step: Step) -> bool:
    """Whether it may well end at the sign-in: a sign-out, a registration, or the sign-in's own first page."""
    asked = urlsplit(answer.asked)
    if _PATH.search(asked.path) or _SENTENCE.search(step["sentence"]):
        return not _sends_password(step)
    words, sends = f"{step['sentence']} {asked.path.replace('_', '-')} {asked.query}", step["method"] != "GET"
    if _ENDS_THERE.search(words):
        return True
    if _REFUSAL.search(urlsplit(answer.location or answer.url).query):
        return False
    if step.get("signed_in"):
        return sends and bool(_NEW_PASSWORD.search(words))
    has_token = asked.query or "{" in step["target"]  # as the link in an e-mail
    return bool((sends or has_token) and JOINS.search(words))


def _sends_password(step: Step) -> bool:
    """In a form, and in order to sign in."""
    secret = any(":" in name for many in step["form"].values() for one in many for name in templates.names(one))
    meant = step["signs_in"] or _PATH.search(_path(step["target"])) or _SENTENCE.search(step["sentence"])
    return bool(meant) and not step["confirms"] and (secret or any(map(_PASSWORD.search, step["form"])))


def _has_form(reply: Reply) -> bool:
    """Whether it asks for one password, and offers no sign-out."""
    if not _PASSWORD_FIELD.search(page := _html(reply)) or _SIGN_OUT.search(page):
        return False
    forms = map(_PASSWORD_FIELD.findall, re.split(r"(?i)<form\b", page))
    return any(len(fields) == 1 and "new-password" not in fields[0] for fields in forms)


def _html(reply: Reply) -> str:
    return "" if "json" in reply.headers.get("content-type", "") else reply.body[:_READ].decode("latin-1")


def _path(url: str) -> str:
    return urlsplit(url).path.rstrip("/")
