"""A Set-Cookie header means to the observer what it means to a browser."""

from __future__ import annotations

import pytest

from holdfast.observer.agent.journeys.cookies import Cookies, cookie_header, store_cookie

URL = "http://www.example.org/cart"


def after(attributes: str) -> str:
    cookies: Cookies = {}
    for line in ("session=old", f"session=new; {attributes}"):
        store_cookie(cookies, URL, line)
    return cookie_header(cookies, URL)


@pytest.mark.parametrize(
    "attributes",
    [
        "Expires=Thu, 01 Jan 2015 00:00:00 GMT",
        "expires=Thu, 01-Jan-70 00:00:01 GMT",
        "Expires=Wed, 31 Dec 1969 23:59:59 GMT",
        "Expires=Mon, 01 Jan 0001 00:00:00 GMT",
        "Expires=Thu Jan 01 1970 00:00:00 GMT+0000",
        "Expires=Thu Jan  1 00:00:00 1970",
        "Max-Age=0; Expires=Fri, 31 Dec 9999 23:59:59 GMT",
        "Max-Age=-1",
    ],
)
def test_any_time_in_the_past_removes_a_cookie(attributes: str) -> None:
    assert after(attributes) == ""


@pytest.mark.parametrize(
    "attributes",
    [
        "Max-Age=3600.0",
        "Max-Age=",
        "Max-Age=60; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
        "Expires=Fri, 31 Dec 9999 23:59:59 GMT",
        "Expires=Fri, 31 Okt 2099 23:59:59 GMT",
        "Expires",
        "Version=2; Port=443",
        "Domain; Path",
        'Path="/"',
        "SameSite=None; Secure; Partitioned",
    ],
)
def test_an_invalid_attribute_does_not_discard_the_cookie(attributes: str) -> None:
    assert after(attributes) == "session=new"
