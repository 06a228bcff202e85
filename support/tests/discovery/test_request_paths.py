"""A draft names the workloads that customers' requests reach, and says where it is unsure."""

from __future__ import annotations

import pytest

from holdfast.discovery.discover import discover
from holdfast.discovery.namespace import read_namespace
from holdfast.discovery.profile_findings import findings_by_entry
from holdfast.discovery.web_proxies import locations_in
from support.tests.discovery.arrangements import NS
from support.tests.discovery.controllers import installed, named
from support.tests.discovery.test_shapes import WEB, ingress, make_object, served, variables
from support.tests.discovery.trial import DiscoveryRun

NAMED_PORT = {"ports": [{"name": "http", "containerPort": 8080}]}
MAILER = {"name": "mailer", "image": "site", "args": ["rq", "worker"]}


def probed(path):
    return WEB | {"readinessProbe": {"httpGet": {"path": path, "port": 8080}}}


def applications():
    return [*served("Deployment", "pages", probed("/up")), *served("Deployment", "orders", probed("/orders/up"))]


def front(image, config="", **settings):
    container = WEB | {"name": "front", "image": image, "env": variables(**settings)}
    if not config:
        return served("Deployment", "front", container)
    container["volumeMounts"] = [{"name": "conf", "mountPath": "/conf"}]
    volumes = [{"name": "conf", "configMap": {"name": "conf"}}]
    return [
        *served("Deployment", "front", container, volumes=volumes),
        make_object("ConfigMap", "conf", data={"conf": config}),
    ]


def nginx(locations):
    return front("nginx", f"server {{ listen 8080; {locations} }}")


def sites(found):
    return {site.page: site.workloads for site in found.profile.web.values()}


def doubts(found):
    return [comment for entry in found.discovery.components if (comment := entry.comments.get("workloads"))]


BOTH = {"/": ["front", "pages"], "/orders/up": ["front", "orders"]}
NGINX = """
upstream shop { server pages:8080 max_fails=0; }
server { listen 9113; location / { stub_status; } }
server { listen 8080; server_name other.example.org; location / { proxy_pass http://orders:8080; } }
server {
  listen 8080;
  server_name *.example.org;
  location / { try_files $uri @shop; }  # not { here
  location @shop { proxy_pass http://shop; }
  location /orders { set $target ${ORDERS}; proxy_pass http://$target$request_uri; }
}
"""
CADDY = """
:8080 {
  @sales path /orders/*
  reverse_proxy @sales {$ORDERS} {
    header_up Host {host}
  }
  handle {
    reverse_proxy pages:8080
  }
}
"""
APACHE = 'ProxyPass "/orders" "http://${ORDERS}/orders"\nProxyPass / http://pages:8080/\n'


@pytest.mark.parametrize("config", [NGINX, CADDY, APACHE], ids=["nginx", "Caddy", "Apache"])
def test_each_application_behind_a_proxy_is_a_website(tmp_path, config):
    proxy = front("own-image", config, ORDERS=f"orders.{NS}.svc.cluster.local:8080")
    found = DiscoveryRun([*proxy, *applications(), ingress({"/": "front"})], tmp_path)
    assert (sites(found), doubts(found), found.checked.differences) == (BOTH, [], [])


@pytest.mark.parametrize(
    ("locations", "expected"),
    [
        ("location /orders/ { proxy_pass http://orders:8080; }", {"/": ["front"], "/orders/up": ["front", "orders"]}),
        (
            "location ~ ^/(old|orders)/ { proxy_pass http://orders:8080; }",
            {"/": ["front"], "/orders/up": ["front", "orders"]},
        ),
        ("location /shop/ { proxy_pass http://pages:8080/; }", {"/": ["front"], "/shop/up": ["front", "pages"]}),
        ("location = /orders { proxy_pass http://orders:8080; }", {"/": ["front"], "/orders": ["front", "orders"]}),
        ("location /auth { internal; proxy_pass http://orders:8080; }", {"/": ["front"]}),
        (
            r"location / { try_files $uri /index.php?$args; } location ~ \.php$ { fastcgi_pass pages:8080; }",
            {"/": ["front", "pages"]},
        ),
        ("location / { proxy_pass http://front:8080; }", {"/": ["front"]}),
    ],
)
def test_nginx_locations_decide_the_page_and_its_workloads(tmp_path, locations, expected):
    assert sites(DiscoveryRun([*nginx(locations), *applications(), ingress({"/": "front"})], tmp_path)) == expected


def test_a_route_takes_a_path_before_the_proxy_does(tmp_path):
    proxy = nginx(
        "location / { proxy_pass http://pages:8080; } location /orders/new { proxy_pass http://orders:8080; }"
    )
    documents = [
        *proxy,
        *applications(),
        *served("Deployment", "till", WEB),
        ingress({"/": "front", "/orders": "till"}),
    ]
    assert sites(DiscoveryRun(documents, tmp_path)) == {"/": ["front", "pages"], "/orders": ["till"]}


def test_without_a_route_an_application_is_tested_only_through_its_proxy(tmp_path):
    found = DiscoveryRun([*front("caddy", CADDY, ORDERS="orders:8080"), *applications()], tmp_path)
    assert ({site.url for site in found.profile.web.values()}, sites(found)) == ({"http://front:8080"}, BOTH)


def test_proxies_in_a_row(tmp_path):
    cache = served("Deployment", "cache", WEB | {"image": "varnish", "env": variables(BACKEND_HOST="front")})
    documents = [*cache, *nginx("location / { proxy_pass http://pages:8080; }"), *applications()]
    found = DiscoveryRun([*documents, ingress({"/": "cache"})], tmp_path)
    assert sites(found) == {"/": ["cache", "front", "pages"]}
    assert "cache seems to be a proxy" in doubts(found)[0]


@pytest.mark.parametrize(
    ("proxy", "doubt", "entries"),
    [
        (front("shop-ui", API="http://orders:8080"), "the settings also name orders", ["front", "orders"]),
        (
            front("haproxy", "server a pages:8080\nserver b orders:8080"),
            "name orders, pages",
            ["front", "orders", "pages"],
        ),
        (nginx(r"location ~ ^/o/\d+/ { proxy_pass http://orders:8080; }"), "also name orders", ["front", "orders"]),
        (front("envoy"), "its backend was not found", ["front"]),
        (front("nginx"), "the configuration of front was not found", ["front"]),
        (
            nginx("location / { proxy_pass http://app.elsewhere:80/; }"),
            "forwards this page to app.elsewhere:80",
            ["front"],
        ),
    ],
)
def test_the_draft_says_where_requests_may_go_further(tmp_path, proxy, doubt, entries):
    found = DiscoveryRun([*proxy, *applications(), ingress({"/": "front"})], tmp_path)
    assert (sites(found), list(found.profile.workloads)) == ({"/": ["front"]}, entries)
    assert doubt in doubts(found)[0]
    assert doubt in found.output
    assert doubt in found.discovery.profile()


def test_a_called_workload_gets_its_findings_once_a_website_lists_it(tmp_path):
    found = DiscoveryRun(
        [*front("shop-ui", API="http://orders:8080"), *applications(), ingress({"/": "front"})], tmp_path
    )
    snapshot = read_namespace(found.api.cluster(), NS)
    assert findings_by_entry(snapshot, found.profile)["orders"] == []
    found.profile.site.workloads.append("orders")
    assert "single-replica" in [finding.rule.code for finding in findings_by_entry(snapshot, found.profile)["orders"]]


def test_a_collector_of_traces_is_not_part_of_the_website(tmp_path):
    collector = served("Deployment", "traces", WEB | {"image": "opentelemetry-collector"})
    found = DiscoveryRun([*front("shop", TRACES="http://traces:8080"), *collector, ingress({"/": "front"})], tmp_path)
    assert (list(found.profile.workloads), doubts(found)) == (["front"], [])


def test_a_websocket_server_has_no_page(tmp_path):
    documents = [*applications(), *served("Deployment", "chat-websocket", WEB)]
    found = DiscoveryRun([*documents, ingress({"/": "pages", "/chat": "chat-websocket"})], tmp_path)
    assert (sites(found), list(found.profile.workloads)) == ({"/": ["pages"]}, ["pages", "chat-websocket"])


@pytest.mark.parametrize(("arguments", "main"), [(["--upstream=http://127.0.0.1:9000"], "app"), ([], "")])
def test_faults_hit_the_application_beside_a_proxy_in_its_pod(tmp_path, arguments, main):
    proxy = WEB | {"name": "gate", "image": "oauth2-proxy", "args": arguments}
    found = DiscoveryRun(served("Deployment", "shop", proxy, {"name": "app", "image": "shop"}), tmp_path)
    assert (found.profile.workloads["shop"].container, found.profile.workloads["shop"].port) == (main, 8080)
    (finding,) = [risk for risk in found.risks if risk.rule.code == "no-readiness-probe"]
    assert "gate" in str(finding.changes)


@pytest.mark.parametrize(
    "text", ["proxy_pass", "{" * 5000 + "proxy_pass x;", "}} reverse_proxy {", "location { proxy_pass; }"]
)
def test_a_file_that_is_no_configuration_forwards_nothing(text):
    assert not any(location.upstreams for location in locations_in([text], {}, "", 80))


def site_and_mailer(target):
    documents = served("Deployment", "web", probed("/up") | NAMED_PORT, size=2)
    documents[1]["spec"]["ports"] = [{"port": 80, "targetPort": target}]
    mailer = served("Deployment", "mailer", MAILER | NAMED_PORT, labels={"app": "web", "tier": "mail"})[0]
    del mailer["spec"]["template"]["spec"]["containers"][0]["ports"]
    return [mailer, *documents]


@pytest.mark.parametrize("routes", [[], [ingress({"/": "web"})]])
def test_a_worker_without_the_named_port_gets_no_requests(tmp_path, routes):
    found = DiscoveryRun([*site_and_mailer("http"), *routes], tmp_path)
    web = found.profile.workloads["web"]
    assert (web.names, web.replicas, web.port, web.health) == (["web"], 2, 8080, "/up")
    assert (found.profile.site.background.workers, found.checked.differences) == (["mailer"], [])


def test_a_worker_behind_a_port_number_does_get_requests(tmp_path):
    found = DiscoveryRun(site_and_mailer(8080), tmp_path)
    assert (found.profile.workloads["web"].names, found.profile.workloads["web"].health) == (["web", "mailer"], "/up")
    assert "whether mailer listens on port 8080" in found.output


@pytest.mark.parametrize("role", ["intake", "primary"])
def test_a_service_for_a_role_that_no_pod_has_leads_nowhere(tmp_path, role):
    idle = make_object("Service", "idle", spec={"selector": {"app": "web", "role": role}, "ports": [{"port": 80}]})
    found = DiscoveryRun([idle, *served("Deployment", "web", WEB), ingress({"/": "web", "/idle": "idle"})], tmp_path)
    assert sites(found) == {"/": ["web"]}
    assert "which workload is behind the Service idle" in found.output
    assert DiscoveryRun([idle, *served("Deployment", "web", WEB)], tmp_path).profile.site.url == "http://web:8080"


def test_a_worker_with_a_health_service_is_not_a_website(tmp_path):
    found = DiscoveryRun([*served("Deployment", "web", WEB), *served("Deployment", "mailer", WEB | MAILER)], tmp_path)
    assert (sites(found), found.profile.site.background.workers) == ({"/": ["web"]}, ["mailer"])


def annotated(paths, **annotations):
    route = ingress(paths)
    route["metadata"]["annotations"] = annotations
    return route


@pytest.mark.parametrize(
    ("path", "kind", "rewrite", "page"),
    [
        ("/orders", "Prefix", "", "/orders/up"),
        ("/orders", "Exact", "", "/orders"),
        ("/order", "Prefix", "", "/order"),
        ("/v2(/|$)(.*)", "ImplementationSpecific", "/$2", "/v2/orders/up"),
    ],
)
def test_the_page_of_the_probe_is_used_if_it_is_routed(tmp_path, path, kind, rewrite, page):
    route = annotated({path: "orders"}, **{"nginx.ingress.kubernetes.io/rewrite-target": rewrite})
    route["spec"]["rules"][0]["http"]["paths"][0]["pathType"] = kind
    found = DiscoveryRun([*applications(), route], tmp_path)
    assert found.profile.site.page == page
    assert ("responds with status 200" in found.output) == (not page.endswith("/up"))


ALB = "alb.ingress.kubernetes.io"


@pytest.mark.parametrize(
    ("annotations", "url"),
    [
        ({f"{ALB}/listen-ports": '[{"HTTP": 80}, {"HTTPS": 443}]'}, "https://www.example.org"),
        ({f"{ALB}/listen-ports": '[{"HTTPS":8443}]'}, "https://www.example.org:8443"),
        ({f"{ALB}/listen-ports": '[{"HTTP": 80}]', f"{ALB}/certificate-arn": "made-up"}, "http://www.example.org"),
        ({f"{ALB}/certificate-arn": "made-up"}, "https://www.example.org"),
        ({"nginx.ingress.kubernetes.io/force-ssl-redirect": "true"}, "https://www.example.org"),
        ({"appgw.ingress.kubernetes.io/appgw-ssl-certificate": "shop"}, "https://www.example.org"),
        ({"traefik.ingress.kubernetes.io/router.entrypoints": "websecure"}, "https://www.example.org"),
        ({"traefik.ingress.kubernetes.io/router.tls": "false"}, "http://www.example.org"),
    ],
)
def test_annotations_decide_the_scheme_and_port(tmp_path, annotations, url):
    assert DiscoveryRun([*applications(), annotated({"/": "pages"}, **annotations)], tmp_path).profile.site.url == url


def published(body, *addresses):
    return body | {"status": {"loadBalancer": {"ingress": list(addresses)}}}


@pytest.mark.parametrize("address", [{"hostname": "localhost"}, {"ip": "127.0.0.1"}, {"ip": "::1"}])
def test_an_address_on_the_hosts_loopback_is_not_drafted(tmp_path, address):
    found = DiscoveryRun([*applications(), published(ingress({"/": "pages"}), address)], tmp_path)
    assert (found.profile.site.url, found.profile.site.address) == ("http://pages:8080", "")
    assert "load balancer" not in found.output

    documents = applications()
    named(documents, "Service", "pages").update(published({}, address))
    assert DiscoveryRun(documents, tmp_path).profile.site.url == "http://pages:8080"

    both = published(ingress({"/": "pages"}), address, {"ip": "192.0.2.7"})
    assert DiscoveryRun([*applications(), both], tmp_path).profile.site.address == "192.0.2.7"


def test_behind_a_loopback_address_the_controller_on_the_nodes_is_used():
    api = installed([*applications(), published(ingress({"/": "pages"}), {"hostname": "localhost"})])
    api.put(
        "pods",
        "controller",
        metadata={"namespace": "edge"},
        spec={"containers": [{"ports": [{"containerPort": 80, "hostPort": 80}]}]},
    )
    site = discover(api.cluster(), NS, "test").components[0]
    assert site.entry == {"url": "http://www.example.org", "entrance": "edge", "workloads": ["pages"]}


def test_a_host_without_a_dot_is_not_taken_for_a_service(tmp_path):
    route = ingress({"/": "pages"})
    route["spec"]["rules"][0]["host"] = "localhost"
    assert DiscoveryRun([*applications(), route], tmp_path).profile.site.url == "http://pages:8080"
