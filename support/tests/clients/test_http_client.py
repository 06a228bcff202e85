"""The ingress client sends from the observer, because this host may have no route to the nodes."""

from __future__ import annotations

import asyncio
from pathlib import Path
from unittest.mock import MagicMock

from holdfast.observer.agent.web import exchange
from holdfast.scenario.platform.installation import IngressClient
from support.tests.fakes.small_api import make_certificate, small_api


def test_a_form_is_sent_by_the_observer_as_a_browser_does_it() -> None:
    system = MagicMock(ingress_addresses=["192.0.2.1"], run="run1", **{"trust.tls_for_request.return_value": {}})
    system.profile.site.configure_mock(scheme="http", host="shop.local")
    IngressClient(system).send_form("/accounts/login/", {"login": "anna", "password": "a b"}, {"Cookie": "a=b"})
    (url,), sent = system.observer.ask_http.call_args
    assert (sent["method"], url) == ("POST", "http://192.0.2.1/accounts/login/")
    assert sent["json"] == "login=anna&password=a+b"
    expected = {"Content-Type": "application/x-www-form-urlencoded", "Host": "shop.local", "Cookie": "a=b"}
    assert expected.items() <= sent["headers"].items()


def test_an_ingress_called_by_ip_address_gets_the_host_name_by_sni(tmp_path: Path) -> None:
    with small_api(make_certificate(tmp_path)) as api:
        asyncio.run(exchange(f"{api.url}/", "GET", {"Host": "shop.local"}, None, 5.0))
        assert api.called == ["shop.local"]
