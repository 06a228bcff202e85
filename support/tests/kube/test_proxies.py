"""holdfast chooses the proxy that kubectl would, and names it when a connection fails."""

import socket

import pytest

from holdfast.base.errors import Refusal
from holdfast.kube import Cluster
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.proxies import proxy_for
from support.tests.fakes.proxy import proxy
from support.tests.fakes.small_api import make_certificate, small_api

EXEMPTIONS = [  # the server, NO_PROXY, and whether the proxy is used
    ("api.corp.test:6443", "", True),
    ("api.corp.test:6443", "*", False),
    ("api.corp.test:6443", "other.test, CORP.test", False),
    ("api.corp.test:6443", "other.test corp.test", True),
    ("api.corp.test:6443", ".corp.test", False),
    ("api.corp.test:6443", "*.corp.test", False),
    ("api.corp.test:6443", "*corp.test", True),
    ("api.corp.test:6443", ".api.corp.test", True),
    ("api.corp.test:6443", "api.corp.test", False),
    ("api.corp.test:6443", "orp.test", True),
    ("api.corp.test:6443", "corp.test.", True),
    ("api.corp.test:6443", "corp.test:6443", False),
    ("api.corp.test:6443", "*.corp.test:6443", False),
    ("api.corp.test:6443", "corp.test:443", True),
    ("api.corp.test:6443", ":6443", True),
    ("api.corp.test:6443", "192.0.2.0/24", True),
    ("api.corp.test:6443", "https://api.corp.test", True),
    ("api.corp.test", "corp.test:443", False),
    ("192.0.2.7:6443", "192.0.2.7", False),
    ("192.0.2.7:6443", "192.0.2.1/24", False),
    ("192.0.2.7:6443", "192.0.2.7:6443", False),
    ("192.0.2.7:6443", "192.0.2.7:443", True),
    ("192.0.2.7:6443", "192.0.2.128/25", True),
    ("192.0.2.7:6443", "192.0.2.*", True),
    ("192.0.2.7:6443", "2.7", True),
    ("[2001:db8::7]:6443", "2001:db8::/32", False),
    ("[2001:db8::7]:6443", "2001:db8:0::7", False),
    ("[2001:db8::7]:6443", "[2001:db8::7]:6443", False),
    ("[2001:db8::7]:6443", "192.0.2.0/24", True),
    ("[::1]:6443", "", False),
    ("127.0.0.2:6443", "", False),
    ("localhost:6443", "", False),
    ("api.localhost:6443", "", True),
]
VARIABLES = [  # the environment, and the proxy for https://api.corp.test:6443
    ({"HTTPS_PROXY": "one.test:3128"}, "http://one.test:3128"),
    ({"https_proxy": "ann:x@one.test:3128/"}, "http://one.test:3128"),
    ({"HTTPS_PROXY": "HTTP://one.test:3128", "https_proxy": "two.test:3129"}, "http://one.test:3128"),
    ({"HTTPS_PROXY": "", "https_proxy": "two.test:3129"}, "http://two.test:3129"),
    ({"HTTPS_PROXY": "one.test:3128", "https_proxy": ""}, "http://one.test:3128"),
    ({"HTTPS_PROXY": "one.test:3128", "NO_PROXY": "other.test", "no_proxy": "corp.test"}, "http://one.test:3128"),
    ({"HTTPS_PROXY": "one.test:3128", "NO_PROXY": "corp.test", "no_proxy": "other.test"}, None),
    ({"HTTPS_PROXY": "one.test:3128", "no_proxy": "corp.test"}, None),
    ({"HTTP_PROXY": "one.test:3128"}, None),
    ({"ALL_PROXY": "socks5://one.test:3128"}, None),
]


@pytest.fixture(autouse=True)
def no_proxy_variables(monkeypatch):
    for name in ("HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.lower(), raising=False)


@pytest.mark.parametrize(("server", "no_proxy", "uses_proxy"), EXEMPTIONS)
def test_no_proxy_exempts_a_server(monkeypatch, server, no_proxy, uses_proxy):
    monkeypatch.setenv("HTTPS_PROXY", "http://one.test")
    monkeypatch.setenv("NO_PROXY", no_proxy)
    assert bool(proxy_for(KubeContext("shop", {"server": f"https://{server}"}, {}))) is uses_proxy


@pytest.mark.parametrize(("variables", "url"), VARIABLES)
def test_which_variable_applies(monkeypatch, variables, url):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    chosen = proxy_for(KubeContext("shop", {"server": "https://api.corp.test:6443"}, {}))
    assert (chosen and chosen.url) == url


@pytest.mark.parametrize("trouble", ["wrong password", "silent", "another CA", "invalid port", "HTML"])
def test_an_error_names_the_proxy_and_no_proxy_but_not_the_password(tmp_path, monkeypatch, trouble):
    certificate = make_certificate(tmp_path, "api.corp.test")
    login = "ann:other" if trouble == "wrong password" else "ann:hunter22"
    with small_api(certificate) as api, proxy(login) as address, socket.create_server(("127.0.0.1", 0)) as silent:
        others = {"silent": f"127.0.0.1:{silent.getsockname()[1]}", "invalid port": "localhost:port"}
        used = others.get(trouble, address)
        monkeypatch.setenv("HTTPS_PROXY", f"ann:hunter22@{used}")
        api.url = f"https://api.corp.test:{api.port}"
        api.handler_overrides = [lambda handler: handler.send_error(403)]
        trusted = make_certificate(tmp_path, "other") if trouble == "another CA" else certificate
        kubeconfig = api.write_kubeconfig(tmp_path, {"token": "good"}, **{"certificate-authority": str(trusted)})
        with pytest.raises(Refusal) as raised:
            Cluster.connect(kubeconfig, None, 0.3 if trouble == "silent" else 60)
    text = f"{raised.value.problem} {raised.value.remedy}"
    assert all(word in text for word in (f"http://{used}", "HTTPS_PROXY", "NO_PROXY")), text
    assert "hunter22" not in text
