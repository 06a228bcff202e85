"""A website's workloads and addresses in `uses`: the profile, the scenarios, the destinations and the verdict."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.dependencies import used_store
from holdfast.checks.web.dependency.rest_of_website import RestOfWebsite, assert_kept_working
from holdfast.discovery.namespace import read_namespace
from holdfast.discovery.profile_findings import findings_by_entry
from holdfast.kube.errors import error_for
from holdfast.platforms.kubernetes.destinations import destination_of
from holdfast.profiles import Profile
from holdfast.profiles.addresses import parse_address
from holdfast.profiles.live import complete_from_cluster
from holdfast.profiles.names import mistakes_in_names
from holdfast.runner.feature_targets import substitute_store, targets_of_file
from support.tests.controls.table_disturbances import page_requests
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.scenario import test_pod_data as pod_data

PAYMENTS = "https://api.pay.example"


def body(*uses):
    return {
        "promises": ["web"],
        "cluster": {"namespace": NS},
        "workloads": {"server": {"deployment": "site"}, "prices": {"deployment": "prices"}},
        "web": {"shop": {"url": "http://site", "workloads": ["server"], "uses": list(uses)}},
    }


def profile(*uses, **keys):
    return Profile.model_validate(body(*uses) | keys)


@pytest.mark.parametrize(
    ("text", "address"),
    [
        (PAYMENTS, "api.pay.example:443"),
        ("http://Stock.inventory/", "stock.inventory:80"),
        ("stock:8080", "stock:8080"),
        ("[2001:db8::1]:8443", "[2001:db8::1]:8443"),
    ],
)
def test_an_address_has_a_host_and_a_port(text, address):
    assert not list(mistakes_in_names(body("prices", text)))
    assert str(parse_address(text)) == address


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("price", "Did you mean 'prices'?"),
        ("server", "the website itself"),
        ("localhost:3500", "inside a pod"),
        ("api.pay.example", "host:port"),
        ("stock:99999", "host:port"),
        ("https://user:hunter2@api.pay.example", "host:port"),
        ("https://api.pay.example/hunter2", "host:port"),
    ],
)
def test_a_mistake_gets_advice_and_shows_no_secret(text, advice):
    (message,) = mistakes_in_names(body(text))
    assert advice in message
    assert "hunter2" not in message


def test_stores_and_other_dependencies_get_only_their_own_scenarios():
    mixed = profile("prices", "sessions", PAYMENTS, redis={"sessions": {"statefulset": "redis", "service": "redis"}})

    def targets(tag):
        return targets_of_file("features/web/any.feature", {"own": mixed}, [tag])

    assert [target.store for target in targets("needs.web.uses")] == ["sessions"]
    steps = [substitute_store(t, mixed, "a dependency of the website") for t in targets("needs.web.dependency")]
    assert steps == ['the dependency "prices"', f'the dependency "{PAYMENTS}"']
    assert profile("prices", PAYMENTS).unmet_need("web.uses")
    assert profile().unmet_need("web.dependency")
    with pytest.raises(Unknown):
        used_store(SimpleNamespace(profile=mixed), "prices", "")


@pytest.mark.parametrize("source", [{"value": PAYMENTS}, made.secret("payments", "url")])
def test_a_payment_api_is_no_place_for_the_websites_data(source):
    api = pod_data.install(env=[{"name": "PAYMENT_API_URL", **source}])
    for kind in ("pod-deleted", "dependency-disturbed"):
        refusal = pod_data.refusal(api, pod_data.fault(kind), site=pod_data.WRITE | {"uses": [PAYMENTS]})
        assert "uses no known store" in refusal


def destination(name, namespace, *, forbidden=False):
    """Return the destination in a cluster whose Service `prices` in this namespace has two ports and one pod."""
    api = made.website()
    made.add_workload(api, "Deployment", "prices", {}, 1)
    api.get("pods", "prices-0", NS)["status"] = {**made.RUNNING, "podIP": "192.0.2.7"}
    ports = [{"name": "http", "port": 80}, {"name": "admin", "port": 81}]
    api.put("services", "prices", namespace, spec={"clusterIPs": ["192.0.2.1"], "ports": ports})
    api.put(
        "endpointslices",
        "prices-a",
        namespace,
        metadata={"labels": {"kubernetes.io/service-name": "prices"}},
        ports=[{"name": "http", "port": 8080}, {"name": "admin", "port": 8081}],
        endpoints=[{"addresses": ["192.0.2.7"], "targetRef": {"name": "prices-0"}}],
    )
    if forbidden:
        api.failing[f"/namespaces/{namespace}/"] = error_for(403, "Forbidden", "not yours")
    cluster = api.cluster()
    complete = complete_from_cluster(profile(name), cluster)
    return destination_of(cluster, complete, name)


def test_a_workload_is_reached_at_its_pods_and_its_services():
    endpoints = destination("prices", NS).endpoints
    assert {("192.0.2.1", 80), ("192.0.2.7", 8080)} <= set(endpoints)
    assert {address for address, _ in endpoints} == {"192.0.2.1", "192.0.2.7"}


def test_another_teams_service_is_hit_at_one_port_and_needs_no_permission():
    assert destination("prices.others.svc.cluster.local:80", "others").endpoints == [("192.0.2.7", 8080)]
    unread = destination("prices.others:80", "others", forbidden=True)
    assert (unread.endpoints, unread.host, unread.port) == ([], "prices.others", 80)


@pytest.mark.parametrize(
    ("command", "count"),
    [
        ("curl https://user:hunter2@api.pay.example/ping", 1),
        ("nc -z prices 80", 1),
        ("curl http://prices.shop/healthz", 1),
        ("curl http://localhost/prices", 0),
        ("curl http://prices-cache:80", 0),
        ("check --skip prices", 0),
    ],
)
def test_a_probe_that_names_a_dependency_is_a_finding(command, count):
    api = made.website(readinessProbe={"exec": {"command": command.split()}})
    findings = findings_by_entry(read_namespace(api.cluster(), NS), profile("prices", PAYMENTS))["server"]
    findings = [finding for finding in findings if finding.code == "probe-names-dependency"]
    assert len(findings) == count
    for finding in findings:
        assert "/healthz" in finding.changes[0].copy
        assert "hunter2" not in f"{finding} {finding.changes}"


def test_unready_pods_break_the_promise_although_a_proxy_serves_the_page():
    with pytest.raises(Broken) as broken:
        assert_kept_working(RestOfWebsite("prices", "/", page_requests(150), ["server"]))
    assert broken.value.explanation.observations == ("every pod of the server became unready",)


def test_too_few_requests_are_no_pass():
    with pytest.raises(Unknown):
        assert_kept_working(RestOfWebsite("prices", "/", page_requests(29)))
