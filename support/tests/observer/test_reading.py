"""Words are found as a reader sees them, and only then."""

from __future__ import annotations

import pytest

from holdfast.observer.agent import reading
from holdfast.observer.agent.web import Reply


@pytest.mark.parametrize(
    ("text", "there", "absent"),
    [
        ("<p>Tom &amp; Jerry&#39;s</p>", "Tom & Jerry's", "Tom and Jerry"),
        ("<p>Database\n   error</p>", "Database error", "Databaseerror"),
        ("19,90&nbsp;&euro;", "19,90 €", "19,90€"),
        ("19,90 €", "19,90\u00a0€", "19,9 €"),
        ("Order <b class=x>17</b><!-- -->, paid", "Order 17, paid", "Order 1 7"),
        ("<td>1</td><td>2</td>", "1 2", "12"),
        ("Ver&shy;sand Ko\u0308ln", "Versand Köln", "Koln"),
        (r'{"a": "K\u00F6ln \/ \"x\" \ud83d\ude00"}', 'Köln / "x" \U0001f600', "Köln x"),
        ("<a>7</a>", ">7<", " 7 <"),
        pytest.param("x" * (256 * 1024 - 3) + "Tom &amp; Jerry", "Tom & Jerry", "Tom Jerry", id="large"),
    ],
)
def test_words_are_found_as_a_reader_sees_them(text: str, there: str, absent: str) -> None:
    reply = Reply(200, {}, text.encode())
    assert (reading.text_contains(text, there), reading.body_contains(reply, there)) == (True, True)
    assert (reading.text_contains(text, absent), reading.body_contains(reply, absent)) == (False, False)


@pytest.mark.parametrize(
    ("before", "charset", "content_type"),
    [
        ("", "cp1252", "text/html; Charset=ISO-8859-1"),
        ('<meta charset="iso-8859-15">', "iso-8859-15", "text/html"),
        ('<meta charset="iso-8859-15">', "utf-8", 'text/html; charset="utf-8"'),
        ("", "utf-16", "text/plain; charset=utf-8"),
        ("", "utf-8-sig", ""),
        ('<?xml version="1.0" encoding="utf-16"?>', "utf-8", "application/xml"),
        ('<meta charset="utf-16">', "utf-8", "text/html"),
        ("", "utf-8", "application/json;charset=ISO-8859-1"),
        ("", "cp1252", "application/json;charset=ISO-8859-1"),
        ("", "utf-8", "text/html; charset=none-such"),
        ("", "utf-8", "text/html; charset=hex"),
    ],
)
def test_the_charset_is_found_as_by_a_browser(before: str, charset: str, content_type: str) -> None:
    reply = Reply(200, {"content-type": content_type}, f"{before}Größe €".encode(charset))
    assert (reading.decode_body(reply), reading.body_contains(reply, "Größe €")) == (f"{before}Größe €", True)
