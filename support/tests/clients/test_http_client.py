"""The ingress client: what it sends, and how it reports a request that got no response."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import httpx

from holdfast.clients.http import IngressClient
from holdfast.observer.agent.web import exchange
from support.tests.fakes.small_api import make_certificate, small_api


def way(handler: httpx.MockTransport) -> IngressClient:
    made = IngressClient("http", "198.18.0.11", "shop.local", "run1")
    made._client = httpx.Client(transport=handler)
    return made


def test_a_form_is_sent_as_a_browser_does_it() -> None:
    def answer(request: httpx.Request) -> httpx.Response:
        assert (request.method, request.url.path) == ("POST", "/accounts/login/")
        assert request.content == b"login=anna&password=a+b"
        assert request.headers["content-type"] == "application/x-www-form-urlencoded"
        assert (request.headers["host"], request.headers["cookie"]) == ("shop.local", "a=b")
        return httpx.Response(302, headers={"location": "/dashboard/"})

    fields = {"login": "anna", "password": "a b"}
    response = way(httpx.MockTransport(answer)).send_form("/accounts/login/", fields, {"Cookie": "a=b"})
    assert (response.status, response.headers["location"]) == (302, "/dashboard/")
    assert response.request_id.startswith("hf-run1-")


def test_a_body_is_sent_as_json_and_no_response_gives_status_0() -> None:
    def answer(request: httpx.Request) -> httpx.Response:
        assert json.loads(request.content) == {"a": 1}
        raise httpx.ReadTimeout("time is over")

    response = way(httpx.MockTransport(answer)).send("PUT", "/x", {"a": 1})
    assert (response.status, response.error) == (0, "ReadTimeout: time is over")


def test_an_ingress_called_by_ip_address_gets_the_host_name_by_sni(tmp_path: Path) -> None:
    with small_api(make_certificate(tmp_path)) as api:
        IngressClient("https", f"127.0.0.1:{api.port}", "shop.local:443", "run1").send("GET", "/")
        asyncio.run(exchange(f"{api.url}/", "GET", {"Host": "shop.local"}, None, 5.0))
        assert api.called == ["shop.local", "shop.local"]


def test_no_connection_is_kept_that_could_hide_an_outage(tmp_path: Path) -> None:
    with small_api(make_certificate(tmp_path)) as api:
        entrance = IngressClient("https", f"127.0.0.1:{api.port}", "shop.local", "run1")
        assert all(entrance.send("GET", "/").status for _ in range(2))
        assert len(api.called) == 2, "a handshake for each"
    assert entrance.send("GET", "/").status == 0
