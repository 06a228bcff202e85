"""What goes over the wire as from a browser: buttons, uploads, links, redirects and TLS; and what cannot be read."""

from __future__ import annotations

from base64 import b64encode
from email import message_from_bytes
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import pytest
from hamcrest import greater_than

from holdfast.base.errors import Broken, Unknown
from holdfast.base.waiting import eventually
from holdfast.observer.agent import reading
from holdfast.observer.agent.journeys import links
from holdfast.observer.agent.journeys.pages import HtmlPage
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.journeys.lab import WITHIN_S, Lab
from support.tests.journeys.shop import ShopRequest, ShopResponse, redirect_to
from support.tests.journeys.test_requests import once

HTML = [("Content-Type", "text/html")]
PICTURE = b"\x89PNG\r\n\x00\xff{id}"
OURS, THEIRS = issue("ours"), issue("theirs")
CART = """<form method=post action=/cart><input name=n value=1><button name=go value=update>Update</button>
<button name=go value=pay formaction=/pay formenctype=TEXT/PLAIN>Pay</button><button name=look formmethod=get></form>"""


def parts(request: ShopRequest) -> list[tuple[str, str | None, str | None, bytes]]:
    whole: Any = message_from_bytes(f"Content-Type: {request.headers['content-type']}\r\n\r\n".encode() + request.body)
    return [
        (
            part.get_param("name", header="content-disposition"),
            part.get_filename(),
            part["content-type"],
            part.get_payload(decode=True),
        )
        for part in whole.get_payload()
    ]


@pytest.mark.parametrize(
    ("page", "given", "sent"),
    [
        (CART, {}, "POST /cart n=1 go=update"),
        (CART, {"go": ["pay"]}, "POST /pay text/plain n=1 go=pay"),
        (CART, {"look": [""]}, "GET /cart n=1 look="),
        (
            "<input form=f name=a value=1><form id=f><input name=b form=g></form><button form=f name=c>",
            {},
            "GET a=1 c=",
        ),
        ("<form><input name=a value=1><input name=b value=2><input name=a value=3></form>", {}, "GET a=1 b=2 a=3"),
        ("<form><fieldset disabled><fieldset></fieldset><input name=a></fieldset><input name=b></form>", {}, "GET b="),
        ("<form><template><input name=a></template><input type=image name=go></form>", {}, "GET go.x=0 go.y=0"),
        ("<form><select name=a><option disabled>x<option>y</select></form>", {}, "GET a=y"),
        ("<form><select name=a><option disabled selected>x<option>y</select></form>", {}, "GET"),
        (
            "<form action=/1><button name=a value=1></form><form action=/2><button name=a></form>",
            {"a": ["1"]},
            "GET /1 a=1",
        ),
    ],
)
def test_a_form_submits_the_same_fields_as_a_browser(page: str, given: dict[str, list[str]], sent: str) -> None:
    form = HtmlPage(page).form_with(given)
    assert form
    submission = form.submission_with(given)
    assert (
        " ".join(
            filter(None, (submission.method, submission.action, submission.enctype, *map("=".join, submission.fields)))
        )
        == sent
    )


def test_a_form_uses_the_base_url_and_charset_of_its_page(lab: Lab) -> None:
    page = '<meta charset=latin1><base href="/b/"><form method=post action=save><input name=t></form>'
    lab.shop.pages = {"GET /a/edit": ShopResponse(200, page), "POST /b/save": redirect_to("/done")}
    once(lab, submit="/a/edit", form={"t": "ö ż"})
    assert lab.shop.last("POST /b/save").body == b"t=%F6+%26%23380%3B"


@pytest.fixture
def picture(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "holdfast.yaml").touch()
    (tmp_path / "ring.png").write_bytes(PICTURE)
    return tmp_path / "ring.png"


@pytest.mark.usefixtures("picture")
@pytest.mark.parametrize("verb", ["post", "submit"])
def test_files_are_uploaded_with_the_fields(lab: Lab, verb: str) -> None:
    page = "<form method=post enctype=multipart/form-data><input name=t><input type=file name=f multiple></form>"
    lab.shop.pages = {"GET /x": ShopResponse(200, page), "POST /x": ShopResponse()}
    files = {"f": ["ring.png", {"name": '{n}".csv', "text": "a,{n}"}]}
    once(lab, **{verb: "/x"}, form={"t": "{n}"}, files=files, values={"n": 7}, expect={"status": 200})
    expected = [("t", None, None, b"7"), ("f", "ring.png", "image/png", PICTURE), ("f", "7%22.csv", "text/csv", b"a,7")]
    assert parts(lab.shop.last("POST /x")) == expected


def test_a_file_that_cannot_be_uploaded_is_reported(lab: Lab, picture: Path) -> None:
    lab.shop.pages["GET /x"] = ShopResponse(200, "<form method=post><input type=file name=f></form>")
    with raises_explained(Broken, observation="only the name"):
        once(lab, submit="/x", files={"f": "ring.png"})
    with raises_explained(Unknown, headline=r"gone\.png.*No such file"):
        once(lab, post="/x", files={"f": "gone.png"})
    picture.write_bytes(bytes(600_000))
    with raises_explained(Unknown, headline="limit of 512 KiB"):
        once(lab, post="/x", files={"f": "ring.png"})
    assert lab.shop.request_lines("POST") == []


def test_a_form_is_multipart_where_its_header_says_so(lab: Lab) -> None:
    lab.shop.pages["POST /x"] = ShopResponse()
    once(lab, post="/x", form={"a": 1}, headers={"Content-Type": "multipart/form-data; boundary=copied"})
    assert parts(lab.shop.last("POST /x")) == [("a", None, None, b"1")]


@pytest.mark.parametrize(
    ("answer", "where", "target"),
    [
        (ShopResponse(202, "", [("Location", "7/status#top")]), {"header": "Location"}, "/api/jobs/7/status?q=a%26b"),
        (ShopResponse(200, {"next": "?page=2"}), "$.next", "/api/jobs/?page=2&q=a%26b"),
        (
            ShopResponse(200, '<base href=/b/><a href="c?d=1&amp;e">', HTML),
            {"regex": 'a href="(.*)"'},
            "/b/c?d=1&e&q=a%26b",
        ),
    ],
)
def test_a_kept_link_is_relative_to_its_response(lab: Lab, answer: ShopResponse, where: Any, target: str) -> None:
    lab.shop.hook = lambda request: answer if request.method == "POST" else ShopResponse()
    actions = {"starts": {"post": "/api/jobs/", "keep": {"link": where}}}
    lab.scenario(actions | {"looks": {"get": "{link}?q={q}", "values": {"q": "a&b"}}}).does("Ann", "starts and looks")
    assert lab.shop.received[-1].target == target


@pytest.mark.parametrize(
    ("method", "status", "location", "then"),
    [
        ("DELETE", 302, "/orders/7/", "DELETE"),
        ("PATCH", 302, "https://shop/orders/7", "PATCH"),
        ("DELETE", 302, "/orders", "GET"),
        ("DELETE", 301, "/", "GET"),
        ("DELETE", 302, "/customers/3", "GET"),
        ("DELETE", 302, "/customers/7", "GET"),
        ("DELETE", 302, "/cart", "GET"),
        ("DELETE", 302, "/v2/orders/7", "DELETE"),
        ("DELETE", 302, "/v2/order?id=7", "DELETE"),
        ("DELETE", 301, "/purchases/7", "DELETE"),
        ("PUT", 302, "7?saved=1", "GET"),
        ("PUT", 302, "7?tab=2&status=updated", "GET"),
        ("PUT", 302, "7", "GET"),
        ("PUT", 302, "7?lang=en", "PUT"),
        ("PATCH", 301, "7?lang=en", "PATCH"),
        ("DELETE", 302, "7?lang=en", "DELETE"),
        ("PUT", 303, "/other", "GET"),
        ("HEAD", 303, "/other", "HEAD"),
    ],
)
def test_a_write_follows_a_redirect_unless_it_is_done(method: str, status: int, location: str, then: str) -> None:
    assert links.redirect_request(method, "http://shop/orders/7", status, location)[0] == then


@pytest.mark.parametrize(
    ("method", "status", "query", "then"),
    [
        ("PUT", 302, "?id=7&lang=en&v=2", "PUT"),
        ("PUT", 301, "?lang=en&id=7", "PUT"),
        ("PUT", 301, "?id=7&lang=de", "PUT"),
        ("PUT", 302, "?page=1", "GET"),
        ("DELETE", 301, "?lang=en", "GET"),
    ],
)
def test_how_a_write_follows_a_redirect_that_changes_its_query_string(
    method: str, status: int, query: str, then: str
) -> None:
    assert links.redirect_request(method, "http://shop/orders?id=7&lang=en", status, query)[0] == then


def test_a_field_that_no_form_sends_can_be_kept() -> None:
    page = HtmlPage("<form><fieldset disabled><input name=a value=1></fieldset></form><template><input name=b value=2>")
    assert (page.values_by_name, page.forms[0].names) == ({"a": "1", "b": "2"}, set())


def test_a_lasting_cookie_header_is_merged_with_the_jar(lab: Lab) -> None:
    lab.shop.pages["GET /x"] = ShopResponse(200, "", [("Set-Cookie", "b=new")])
    actions = {"enters": {"get": "/x", "then_send": {"Cookie": "a=1; b=old"}}, "looks": {"get": "/"}}
    lab.scenario(actions).does("Ann", "enters and looks")
    assert lab.shop.received[-1].headers["cookie"] == "a=1; b=new"


class Secure(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Quiet."""


@pytest.mark.parametrize(
    ("keys", "name", "trusted"),
    [
        ({}, "other.example", True),
        ({"authority": "ca/ours"}, "127.0.0.1", True),
        ({"authority": "ca/ours"}, "other.example", False),
        ({"authority": "ca/theirs"}, "127.0.0.1", False),
        ({"authority": "ca/theirs", "verify": False}, "127.0.0.1", True),
        ({"verify": True}, "127.0.0.1", False),
    ],
)
def test_a_certificate_is_verified_where_the_profile_asks_for_it(
    lab: Lab, monkeypatch: pytest.MonkeyPatch, keys: dict[str, Any], name: str, trusted: bool
) -> None:
    data = {"ours": b64encode(OURS.pem.encode()).decode(), "theirs": b64encode(THEIRS.pem.encode()).decode()}
    monkeypatch.setattr(lab.cluster, "get", lambda *_: {"data": data})
    with running_http_server(Secure, issue("site", OURS, [name]).context()) as port:
        scenario = lab.scenario({"looks": {"get": "/"}}, url=f"https://127.0.0.1:{port}", **keys)
        if trusted:
            scenario.does("Ann", "looks")
        else:
            with raises_explained(Unknown, observation="certificate verify failed"):
                scenario.does("Ann", "looks")


@pytest.mark.parametrize(
    ("answer", "expect", "remedy"),
    [
        (ShopResponse(200, "\x0b\x02", [("Content-Encoding", "br")]), {"lacks": "error"}, "Accept-Encoding: gzip"),
        (ShopResponse(200, [{}] * 100), {"json": {"$.error": {"exists": False}}}, "request less data"),
    ],
)
def test_an_unreadable_response_is_inconclusive_unless_its_status_is_enough(
    lab: Lab, monkeypatch: pytest.MonkeyPatch, answer: ShopResponse, expect: dict[str, Any], remedy: str
) -> None:
    monkeypatch.setattr(reading, "_PARSED_JSON", 10_000)
    lab.shop.pages["GET /x"] = answer
    once(lab, get="/x")
    with raises_explained(Unknown, observation=remedy):
        once(lab, get="/x", expect=expect)


def test_traffic_ends_at_an_unreadable_response(lab: Lab) -> None:
    scenario = lab.scenario({"looks": {"get": "/x", "expect": {"lacks": "error"}}})
    lab.shop.pages["GET /x"] = ShopResponse()
    scenario.repeats("Ann", "looks")
    lab.shop.pages["GET /x"] = ShopResponse(200, "\x0b\x02", [("Content-Encoding", "br")])
    request_count = len(lab.shop.received)
    eventually(lambda _: len(lab.shop.received), greater_than(request_count), WITHIN_S, "It must ask again")
    journal = scenario.world.traffic.stop()
    assert (journal.interrupted, "compressed with br" in journal.end_reason) == (True, True)
