"""What an action sends: sign-ins, bodies, forms, cookies and redirects."""

from __future__ import annotations

import socket
from email import message_from_bytes
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.terminal import current_activity
from holdfast.journeys.customer import ACTION, EXPECTED, explain_wrong_answer
from holdfast.observer.agent.journeys.cookies import cookie_header, store_cookie
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.observer.agent.masking import MASK
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, FORMS, Lab, with_action_keys
from support.tests.journeys.shop import PASSWORDS, ShopResponse, redirect_to, running_shop

ACCOUNT = API["signs in"]["json"]
SIGN_INS = {
    "token": API,
    "cookie": {**API, "signs in": {"post": "/api/session", "json": ACCOUNT}},
    "basic": {**API, "signs in": {"get": "/api/orders", "basic": "clerk:{secret:clerk/password}"}},
    "form": FORMS,
}
PAGE = """
<form method=post action=/logout><button>Sign out</button></form>
<form method="POST" action="../save?x=1#top" enctype="{}">
  <input type=hidden name=csrf value="a&amp;b"> <input name=title value=old> <input name=off value=1 disabled>
  <input type=checkbox name=yes checked> <input type=checkbox name=no> <input type=file name=picture>
  <input type=radio name=size value=s> <input type=radio name=size value=m checked>
  <select name=first><option value=a>A<option value=b>B</select>
  <select name=chosen><option>A</option><option selected> Fish &amp; chips </option></select>
  <select name=many multiple><option value=1 selected><option value=2><option value=3 selected></select>
  <select name=none multiple><option value=1></select>
  <textarea name=text>
two
lines &lt;b&gt;</textarea> <textarea name=empty></textarea>
  <button type=button name=menu>...</button>
  <input type=submit name=save value=Save> <button name=drop value=1>x</button>
</form>
<form action=/search><input name=q><input type=hidden name=page value=1></form>
"""
UNTOUCHED = {"csrf": ["a&b"], "yes": ["on"], "size": ["m"], "first": ["a"], "chosen": ["Fish & chips"]}
UNTOUCHED |= {"many": ["1", "3"], "text": ["two\r\nlines <b>"], "empty": [""], "picture": [""]}


def once(lab: Lab, **action: Any) -> None:
    lab.scenario({"acts": action}).does("a customer", "acts")


@pytest.mark.parametrize("how", SIGN_INS)
def test_a_customer_signs_in_orders_and_sees_the_order(lab: Lab, how: str) -> None:
    scenario = lab.scenario(SIGN_INS[how])
    with raises_explained(Broken, headline="action failed.*orders 2 rings"):
        scenario.does("a customer", "orders 2 rings")
    scenario.does("the customer", "signs in, orders 2 rings and sees the order")
    assert [(order["user"], str(order["quantity"])) for order in lab.shop.orders] == [("clerk", "2")]
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


@pytest.mark.parametrize("how", SIGN_INS)
def test_a_rejected_sign_in_is_inconclusive(lab: Lab, how: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(PASSWORDS, "clerk", "another one")
    with raises_explained(Unknown, headline="holdfast could not sign in"):
        lab.scenario(SIGN_INS[how]).does("a customer", "signs in")


def test_a_server_error_at_sign_in_breaks_the_promise(lab: Lab) -> None:
    lab.shop.pages["POST /api/login"] = ShopResponse(500, "oops")
    with raises_explained(Broken, observation="status 500: oops"):
        lab.scenario(API).does("a customer", "signs in")


def test_repeated_writes_are_read_and_removed_with_their_basic_authentication(lab: Lab) -> None:
    scenario = lab.scenario(with_action_keys(API, "orders {pieces} ring(s)", basic="clerk:{secret:clerk/password}"))
    scenario.repeats("customers", "orders 2 rings")
    scenario.wait_for_successes()
    assert not scenario.ledger().lost
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


def test_the_clean_up_shows_its_progress(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    scenario = lab.scenario(API)
    scenario.does("the customer", "signs in")
    scenario.repeats("the customer", "orders 2 rings")
    scenario.wait_for_successes()
    shown, proxy = [], lab.cluster.proxy

    def recording_proxy(*call: Any) -> Any:
        shown.append(current_activity())
        return proxy(*call)

    monkeypatch.setattr(lab.cluster, "proxy", recording_proxy)
    assert scenario.run_clean_ups() == []
    assert any(text.startswith("removing test records: 0 of ") for text in shown)


def test_a_write_with_basic_authentication_is_not_a_sign_in(lab: Lab) -> None:
    actions = with_action_keys(API, "orders {pieces} ring(s)", basic="clerk:{secret:clerk/password}")
    lab.shop.pages["POST /api/orders"] = ShopResponse(409, {"error": "out of stock"})
    with pytest.raises(Broken) as broken:
        lab.scenario(actions).does("the customer", "orders 2 rings")
    explanation = broken.value.explanation
    assert "the customer orders 2 rings" in explanation.headline
    assert explanation.texts(ACTION) == ["orders 2 rings (POST /api/orders)"]
    assert explanation.texts(EXPECTED) == ["status 201"]
    assert explanation.observations == ('status 409: {"error": "out of stock"}',)


@pytest.mark.parametrize(
    ("action", "kind", "body"),
    [
        ({"json": {"n": "{n}", "t": "{n} {t}", "{t}": ["{{n}}"]}}, "json", '{"n": 2, "t": "2 a&b", "a&b": ["{n}"]}'),
        ({"json": {"parent": None}}, "json", '{"parent": null}'),
        ({"json": []}, "json", "[]"),
        ({"form": {"t": "{t}", "n": [1, 2], "on": True, "no": None}}, "urlencoded", "t=a%26b&n=1&n=2&on=true&no="),
        ({"text": "<t>{t}</t>", "headers": {"Content-Type": "text/xml"}}, "text/xml", "<t>a&b</t>"),
        ({}, "", ""),
    ],
)
def test_an_action_sends_the_configured_request(lab: Lab, action: dict[str, Any], kind: str, body: str) -> None:
    lab.shop.pages["PATCH /x"] = ShopResponse()
    once(lab, patch="/x", values={"n": 2, "t": "a&b"}, **action)
    sent = lab.shop.last("PATCH /x")
    assert (sent.body.decode(), sent.headers.get("content-type", "").endswith(kind)) == (body, True)


def test_values_are_escaped_in_requests(lab: Lab) -> None:
    lab.shop.hook = lambda _: ShopResponse()
    odd = "a/b?c #ż\r\nX-More: 1"
    once(lab, get="/x/{v}?a={v}", method="HEAD", query={"b": "{v}"}, headers={"X-V": "{v}"}, values={"v": odd})
    sent = lab.shop.received[-1]
    assert (sent.method, sent.path.count("/"), sent.query) == ("HEAD", 2, {"a": odd, "b": odd})
    assert (sent.headers["X-V"].encode("latin-1").decode(), sent.headers["X-More"]) == ("a/b?c #żX-More: 1", None)


@pytest.mark.parametrize("kind", ["application/x-www-form-urlencoded", "multipart/form-data"])
def test_a_form_is_sent_as_a_browser_sends_it(lab: Lab, kind: str) -> None:
    lab.shop.pages = {"GET /a/b/edit": ShopResponse(200, PAGE.format(kind)), "POST /a/save": redirect_to("/done")}
    once(lab, submit="/a/b/edit", form={"title": "Größe"})
    sent = lab.shop.last("POST /a/save")
    fields = sent.form if "urlencoded" in kind else {}
    if "multipart" in kind:
        whole: Any = message_from_bytes(f"Content-Type: {sent.headers['content-type']}\r\n\r\n".encode() + sent.body)
        for part in whole.get_payload():
            name = part.get_param("name", header="content-disposition")
            fields.setdefault(name, []).append(part.get_payload(decode=True).decode())
    assert fields == {**UNTOUCHED, "title": ["Größe"], "save": ["Save"]}
    home = f"http://127.0.0.1:{lab.shop.port}"
    assert (sent.target, sent.headers["origin"], sent.headers["referer"]) == ("/a/save?x=1", home, f"{home}/a/b/edit")


def test_a_button_that_is_named_is_the_one_that_is_pressed(lab: Lab) -> None:
    lab.shop.pages = {"GET /a/b/edit": ShopResponse(200, PAGE), "POST /a/save": redirect_to("/done")}
    once(lab, submit="/a/b/edit", form={"drop": 1})
    assert {"save", "drop"} & lab.shop.last("POST /a/save").form.keys() == {"drop"}


def test_a_search_form_is_sent_by_get(lab: Lab) -> None:
    lab.shop.pages = {"GET /x": ShopResponse(200, PAGE), "GET /search": ShopResponse(200, "3 rings")}
    once(lab, submit="/x", form={"q": "ring"}, expect={"status": 200, "contains": "rings"})
    assert lab.shop.received[-1].target == "/search?q=ring&page=1"


def test_a_missing_form_is_reported_with_the_forms_on_the_page(lab: Lab) -> None:
    lab.shop.pages["GET /x"] = ShopResponse(200, '<form><input name="q"></form>')
    with pytest.raises(Broken) as raised:
        once(lab, submit="/x", form={"titel": "a"})
    explanation = raised.value.explanation
    assert "titel" in explanation.texts(EXPECTED)[0]
    assert "/x, whose forms have the fields q" in explanation.observations[0]


def test_no_form_of_another_page_is_sent_by_chance(lab: Lab) -> None:
    lab.shop.pages = {"GET /7/delete": redirect_to("/list"), "GET /list": ShopResponse(200, PAGE)}
    with raises_explained(Broken, context="with a form"):
        once(lab, submit="/7/delete")
    assert lab.shop.request_lines("POST") == []


def test_redirects_to_a_form_are_followed_whatever_status_is_expected(lab: Lab) -> None:
    lab.shop.pages["GET /login"] = redirect_to("/login/")
    lab.scenario(with_action_keys(FORMS, "signs in", submit="/login", expect={"status": 302})).does("Ann", "signs in")
    assert "clerk" in lab.shop.sessions.values()


@pytest.mark.parametrize(
    ("answer", "seen"),
    [
        (ShopResponse(200, '<h1>New</h1><ul class="errorlist"><li>Too many</li></ul>'), "status 200: Too many$"),
        (redirect_to("/login/?next=/orders/new"), "a redirect to /login/$"),
    ],
)
def test_a_form_that_is_refused_is_broken(lab: Lab, answer: ShopResponse, seen: str) -> None:
    lab.shop.public, lab.shop.pages["POST /orders/new"] = True, answer
    with raises_explained(Broken, observation=seen):
        once(lab, submit="/orders/new", form={"reference": "a"})


def test_a_csrf_cookie_is_sent_as_a_header(lab: Lab) -> None:
    lab.shop.pages["POST /x"] = ShopResponse()
    actions = {"looks": {"get": "/login/", "keep": {"csrf": {"cookie": "csrf"}}}}
    actions["acts"] = {"post": "/x", "headers": {"X-CSRFToken": "{csrf}"}}
    lab.scenario(actions).does("Ann", "looks and acts")
    assert lab.shop.received[-1].headers["X-CSRFToken"] == lab.shop.received[-1].cookies["csrf"] == lab.shop.issued[0]


def test_cookies_are_set_replaced_and_removed(lab: Lab) -> None:
    first = ["a=1; Expires=Fri, 01 Jan 2100 00:00:00 GMT; Secure", "b=2; Path=/other", "c=3", "d=4", "e=x=="]
    then = ["a=5", "c=; Max-Age=0", "d=gone; expires=Thu, 01-Jan-1970 00:00:01 GMT"]
    lab.shop.pages = {"GET /1": redirect_to("/2", 302, *first), "GET /2": redirect_to("/", 302, *then)}
    once(lab, get="/1", follow=True)
    assert lab.shop.last("GET /2").headers["cookie"] == "a=1; c=3; d=4; e=x=="
    assert lab.shop.last("GET /").headers["cookie"] == "a=5; e=x=="


def test_a_cookie_belongs_to_its_path_in_later_steps_too(lab: Lab) -> None:
    cookies = ["sid=new; Path=/", "sid=; Max-Age=0; Path=/old", "cart=7; Path=/cart", "gone=1", "gone=; Max-Age=0"]
    lab.shop.pages = {"GET /in": redirect_to("/", 302, *cookies), "GET /cart/items": ShopResponse()}
    actions = {"enters": {"get": "/in", "follow": True, "keep": {"cart": {"cookie": "cart"}}}}
    scenario = lab.scenario(actions | {"looks": {"get": "/cart/items", "query": {"of": "{cart}"}}})
    scenario.does("Ann", "enters")
    assert lab.shop.received[-1].headers["cookie"] == "sid=new"
    scenario.does("Ann", "looks")
    assert lab.shop.received[-1].headers["cookie"] == "cart=7; sid=new"


@pytest.mark.parametrize(
    ("host", "domain", "others"),
    [
        ("shop.example", "", []),
        ("shop.example", "; Domain=.Shop.example", ["shop.example", "pay.shop.example"]),
        ("pay.shop.example", "; Domain=shop.example", ["shop.example", "pay.shop.example"]),
        ("shop.example", "; Domain=other.example", []),
        ("shop.example", "; Domain=example", []),
        ("web", "; Domain=shop.example; Secure", []),
        ("[::1]", "", []),
    ],
)
def test_a_cookie_goes_to_other_hosts_only_within_its_own_domain(host: str, domain: str, others: list[str]) -> None:
    store_cookie(cookies := {}, f"http://{host}:8000/", f'sid="a b"{domain}')
    hosts = {host, "shop.example", "pay.shop.example", "other.example"}
    assert {name for name in hosts if cookie_header(cookies, f"http://{name}/x") == 'sid="a b"'} == {host, *others}


def test_a_redirect_is_followed_only_on_demand(lab: Lab) -> None:
    lab.shop.pages["GET /old"] = redirect_to("/?code=12345")
    with raises_explained(Broken, observation=r"status 302, a redirect to /$"):
        once(lab, get="/old")
    once(lab, get="/old", follow=True, expect={"contains": "Shop"})


@pytest.mark.parametrize(
    ("verb", "status", "then"),
    [("post", 301, "GET"), ("post", 303, "GET"), ("post", 307, "POST"), ("put", 301, "PUT"), ("delete", 302, "DELETE")],
)
def test_a_redirect_keeps_the_body_only_where_its_status_says_so(lab: Lab, verb: str, status: int, then: str) -> None:
    lab.shop.pages |= {f"{verb.upper()} /old": redirect_to("/new", status), f"{then} /new": ShopResponse()}
    once(lab, **{verb: "/old"}, json=[1], headers={"Cookie": "own=1"}, follow=True)
    asked = lab.shop.received[-1]
    body = (b"", None) if then == "GET" else (b"[1]", "application/json")
    assert (asked.method, asked.body, asked.headers["content-type"], asked.cookies) == (then, *body, {"own": "1"})


def test_an_invalid_location_matters_only_if_it_is_followed(lab: Lab) -> None:
    lab.shop.pages["GET /old"] = redirect_to("http://shop:token/")
    once(lab, get="/old", expect={"status": 302})
    once(lab, get="/old", expect={"status": 302}, follow=True)
    with pytest.raises(Broken) as raised:
        once(lab, get="/old", follow=True)
    explanation = raised.value.explanation
    assert "valid URL" in explanation.texts(EXPECTED)[0]
    assert "token" not in explanation.observations[0]


@pytest.mark.parametrize(("path", "seen"), [("/round", "a redirect to /round"), ("/orders", "a redirect to /login/")])
def test_a_redirect_loop_or_redirect_to_the_sign_in_fails(lab: Lab, path: str, seen: str) -> None:
    lab.shop.pages["GET /round"] = redirect_to("/round")
    with raises_explained(Broken, observation=seen):
        once(lab, get=path, follow=True)


def test_another_host_is_contacted_only_if_an_action_names_it_and_gets_no_credentials(lab: Lab) -> None:
    with running_shop() as other:
        there = f"http://localhost:{other.port}"
        lab.shop.pages["GET /away"] = redirect_to(f"{there}/", 302, "visit=only-for-the-shop")
        actions = {**API, "leaves": {"get": "/away", "follow": True, "headers": {"X-Own": "1"}}}
        with raises_explained(Broken, observation=f"a URL on localhost:{other.port}"):
            lab.scenario(actions).does("Ann", "leaves")
        assert other.received == []
        lab.scenario({**actions, "asks": {"get": f"{there}/"}}).does("Ann", "signs in, leaves and asks")
        assert other.request_lines() == ["GET /", "GET /"]
        assert {
            request.headers[name] for request in other.received for name in ("authorization", "cookie", "x-own")
        } == {None}


def test_a_token_of_an_identity_provider_is_sent_to_the_website(lab: Lab) -> None:
    with running_shop() as provider:
        provider.sessions = lab.shop.sessions
        actions = with_action_keys(API, "signs in", post=f"http://localhost:{provider.port}/api/login")
        lab.scenario(actions).does("Ann", "signs in and orders 1 ring")
    assert (provider.request_lines(), lab.shop.orders[0]["user"]) == (["POST /api/login"], "clerk")


def test_a_failure_has_the_values_of_its_path_but_no_secret(lab: Lab) -> None:
    scenario = lab.scenario({**API, "asks": {"get": "/api/x/{order}/{token}?p={secret:clerk/password}&x=1"}})
    with pytest.raises(Broken) as raised:
        scenario.does("Ann", "signs in, orders 1 ring and asks")
    assert raised.value.explanation.texts(ACTION)[0].endswith("&x=1, order = 1)")


def test_a_name_that_does_not_resolve_is_inconclusive(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    real = socket.getaddrinfo

    def resolves(host: str, *more: Any, **others: Any) -> Any:
        if host != "127.0.0.1":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return real(host, *more, **others)

    monkeypatch.setattr(socket, "getaddrinfo", resolves)
    with pytest.raises(Unknown) as raised:
        once(lab, post="http://auth.invalid:8080/token")
    explanation = raised.value.explanation
    assert "DNS" in explanation.headline
    assert "auth.invalid:8080" in explanation.observations[0]
    assert "`url`" in explanation.remedies[0]


def test_a_website_that_hangs_up_is_broken(lab: Lab) -> None:
    lab.shop.pages["GET /x"] = ShopResponse(0)
    with raises_explained(Broken, observation="no answer"):
        once(lab, get="/x", expect={"lacks": "error"})


def test_a_rate_limit_is_waited_for_unless_it_is_expected_or_too_long(lab: Lab) -> None:
    lab.shop.hook = lambda request: (
        ShopResponse(429) if request.path == "/x" and len(lab.shop.request_lines("GET /x")) < 3 else ShopResponse()
    )
    once(lab, get="/x", expect={"status": 429})
    once(lab, get="/x")
    assert len(lab.shop.request_lines("GET /x")) == 3
    lab.shop.hook = lambda request: ShopResponse(429, "", [("Retry-After", "600")]) if request.path == "/x" else None
    with raises_explained(Unknown, headline="raise its rate limit"):
        once(lab, get="/x")


def test_the_explanation_of_a_wrong_answer_has_no_secret() -> None:
    result = ActionResult({}, {}, {}, step=0, expected="status 200", came="password=hunter22")
    steps = [{"sentence": "looks", "verb": "get", "method": "GET", "target": "/x"}]
    explanation = explain_wrong_answer("It failed.", result, steps)
    assert (explanation.texts(ACTION), explanation.texts(EXPECTED)) == (["looks (GET /x)"], ["status 200"])
    assert list(explanation.observations) == [f"password={MASK}"]
