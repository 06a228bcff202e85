"""A draft follows the virtual host and the rule that take a request, or says that it is unsure."""

from __future__ import annotations

import pytest

from support.tests.discovery.test_request_paths import applications, doubts, front
from support.tests.discovery.test_shapes import WEB, ingress, served, variables
from support.tests.discovery.trial import DiscoveryRun

WWW, API = "www.example.org", "api.example.org"
TO_PAGES, TO_ORDERS = "proxy_pass http://pages:8080;", "proxy_pass http://orders:8080;"


def server(name, backend, listen="8080"):
    return f"server {{ listen {listen}; server_name {name}; location / {{ proxy_pass http://{backend}:8080; }} }}\n"


def location(directives, others=""):
    return f"server {{ listen 8080; location / {{ {directives} }} location /orders {{ {TO_ORDERS} }} {others} }}"


def site(address, backend):
    return f"{address} {{\n reverse_proxy {backend}:8080\n}}\n"


def virtual_host(name, backend, port=8080):
    return f"<VirtualHost *:{port}>\nServerAlias {name}\nProxyPass / http://{backend}:8080/\n</VirtualHost>\n"


def draft(config, folder):
    return DiscoveryRun([*front("own-image", config), *applications(), ingress({"/": "front"})], folder)


def at_root(found):
    return [website.workloads for website in found.profile.web.values() if website.page == "/"]


LEADS_TO_PAGES = {
    "nginx: exact name": server("*.example.org", "orders") + server(WWW, "pages"),
    "nginx: exact name before a regex": server("~^w", "orders") + server(WWW.upper(), "pages"),
    "nginx: longest wildcard": server("*.org", "orders") + server(".example.org", "pages"),
    "nginx: leading wildcard": server("www.example.*", "orders") + server("*.org", "pages"),
    "nginx: wildcard before default": server("_", "orders", "8080 default_server") + server("www.*", "pages"),
    "nginx: default": server(API, "orders") + server("_", "pages", "[::]:8080 default_server"),
    "nginx: port": server(WWW, "orders", "9000") + server("_", "pages"),
    "nginx: loopback": server(WWW, "orders", "127.0.0.1:8080") + server("_", "pages"),
    "nginx: only server": server(API, "pages", "$PORT"),
    "nginx: same backend": server(API, "pages") + server("_", "pages"),
    "nginx: server in the image": f"location / {{ {TO_PAGES} }}",
    "nginx: included location": f"server {{ listen 8080; include a.conf; }} location / {{ {TO_PAGES} }}",
    "nginx: missing file": location(f"if (!-f $request_filename) {{ {TO_PAGES} }}"),
    "nginx: error page": location("error_page 404 = @app;", f"location @app {{ {TO_PAGES} }}"),
    "nginx: the server's try_files": f"server {{ listen 8080; try_files $uri @a; location @a {{ {TO_PAGES} }} }}",
    "nginx: backup": "upstream a { server pages:8080; server orders:8080 backup; }" + location("proxy_pass http://a;"),
    "Caddy: host": site(f"http://{API}:8080", "orders") + site(f"http://{WWW}:8080", "pages"),
    "Caddy: port": site(":9000", "orders") + site(":8080", "pages"),
    "Caddy: default port": site(WWW, "orders") + site(":8080", "pages"),
    "Caddy: http_port": "{\n http_port 8080\n}\n" + site(":8080", "orders") + site(f"http://{WWW}", "pages"),
    "Caddy: wildcard": site("*.org:8080", "orders") + site("a.test:8080,\n*.example.org:8080", "pages"),
    "Caddy: no braces": ":8080\nreverse_proxy pages:8080\n",
    "Caddy: harmless snippet": "(zip) {\n encode gzip\n}\n:8080 {\n import zip\n reverse_proxy pages:8080\n}\n",
    "Apache: name": virtual_host(API, "orders") + virtual_host(WWW, "pages"),
    "Apache: port": virtual_host(WWW, "orders", 9000) + virtual_host(API, "pages"),
    "Apache: main server": virtual_host(WWW, "orders", 9000) + "ProxyPass / http://pages:8080/\n",
}


@pytest.mark.parametrize("config", LEADS_TO_PAGES.values(), ids=list(LEADS_TO_PAGES))
def test_the_draft_follows_the_request(tmp_path, config):
    found = draft(config, tmp_path)
    assert (at_root(found), doubts(found)) == ([["front", "pages"]], [])


UNSURE = {
    "nginx: regex": (server("_", "pages", "8080 default_server") + server("~^w", "orders"), "which virtual host"),
    "nginx: variable": (server("*.org", "pages") + server("$NAME", "orders"), "which virtual host"),
    "nginx: order of files": (server("_", "pages") + server(API, "orders"), "which virtual host"),
    "nginx: other port": (server(WWW, "pages", "9000"), "no virtual host on port 8080"),
    "nginx: include": (location("include app.conf;"), "includes a file"),
    "nginx: the server's include": (
        f"server {{ listen 8080; include app.conf; location /orders {{ {TO_ORDERS} }} }}",
        "includes a file",
    ),
    "nginx: condition": (location(f"if ($http_user_agent ~ bot) {{ {TO_PAGES} }}"), "by a condition"),
    "nginx: rewrite": (location("rewrite ^ /orders last;"), "`rewrite`"),
    "Caddy: other host": (site(f"{API}:8080", "orders"), "which virtual host"),
    "Caddy: variable": (site("{$SITE}", "pages"), "which virtual host"),
    "Caddy: import": (":8080 {\n import app\n reverse_proxy /orders* orders:8080\n}\n", "`import`"),
    "Caddy: host matcher": (
        f":8080 {{\n @www host {WWW}\n reverse_proxy @www pages:8080\n reverse_proxy orders:8080\n}}\n",
        "by a condition",
    ),
    "Caddy: two rules": (":8080 {\n reverse_proxy pages:8080\n reverse_proxy orders:8080\n}\n", "several rules"),
    "Apache: two match": (virtual_host("*.org", "pages") + virtual_host(WWW, "orders"), "which virtual host"),
    "Apache: Location": ("<Location />\nProxyPass http://pages:8080/\n</Location>\n", "`ProxyPass`"),
    "Apache: RewriteRule": ("RewriteRule (.*) http://pages:8080$1 [P,L]\nProxyPass /o http://orders:8080", "`Rewrite"),
}


@pytest.mark.parametrize(("config", "doubt"), UNSURE.values(), ids=list(UNSURE))
def test_the_draft_says_that_it_is_unsure(tmp_path, config, doubt):
    found = draft(config, tmp_path)
    assert len(at_root(found)) == 1
    assert doubt in doubts(found)[0]


def test_a_static_default_server_does_not_lead_to_another_hosts_backend(tmp_path):
    found = draft("server { listen 8080 default_server; root /srv; }" + server(API, "orders"), tmp_path)
    assert at_root(found) == [["front"]]


def test_apache_never_reaches_a_rule_below_an_earlier_one(tmp_path):
    found = draft("ProxyPass / http://pages:8080/\nProxyPass /orders http://orders:8080/\n", tmp_path)
    assert found.profile.site.workloads == ["front", "pages"]


@pytest.mark.parametrize(("included", "is_unsure"), [("app.conf", True), ("/etc/nginx/mime.types", False)])
def test_a_server_without_forwarding_rules_may_include_some(tmp_path, included, is_unsure):
    proxy = front("nginx", f"server {{ listen 8080; include {included}; }}")
    found = DiscoveryRun([*proxy, *applications(), ingress({"/": "front"})], tmp_path)
    assert bool(doubts(found)) == is_unsure


def test_behind_another_proxy_the_host_is_not_known(tmp_path):
    cache = served("Deployment", "cache", WEB | {"image": "varnish", "env": variables(BACKEND_HOST="front")})
    proxy = front("nginx", server(WWW, "pages") + server("_", "orders", "8080 default_server"))
    found = DiscoveryRun([*cache, *proxy, *applications(), ingress({"/": "cache"})], tmp_path)
    assert "which virtual host" in doubts(found)[0]
