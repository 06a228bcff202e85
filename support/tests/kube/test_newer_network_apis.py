"""Routes that attach to a ListenerSet, and Services that have EndpointSlices but no Endpoints."""

import pytest

from holdfast.kube.endpoints import read_endpoints
from holdfast.kube.routes import routes_in
from support.tests.stores.lab import STORES_NAMESPACE, FakeStoreCluster


@pytest.mark.parametrize("kind", ["ListenerSet", "XListenerSet"])
def test_a_route_takes_its_listener_from_the_set_and_its_address_from_the_gateway(kind):
    listener = {"name": "shop", "hostname": "shop.test", "protocol": "HTTPS", "port": 8443}
    objects = {
        ("edge", "teams", f"{kind.lower()}s"): {"spec": {"parentRef": {"name": "public"}, "listeners": [listener]}},
        ("edge", "public", "gateways"): {"spec": {}, "status": {"addresses": [{"value": "192.0.2.7"}]}},
    }
    spec = {
        "parentRefs": [{"kind": kind, "namespace": "edge", "name": "teams"}],
        "rules": [{"backendRefs": [{"name": "shop", "port": 80}]}],
    }
    (route,) = routes_in({"httproutes": [{"metadata": {"name": "shop"}, "spec": spec}]}, lambda *key: objects.get(key))
    assert (route.host, route.secure, route.address, route.public_port) == ("shop.test", True, "192.0.2.7", 8443)


def test_ready_addresses_come_from_the_slices_of_the_first_address_family():
    cluster = FakeStoreCluster()
    assert read_endpoints(cluster, STORES_NAMESPACE, "db") is None

    cluster.put("services", {"metadata": {"name": "db"}, "spec": {"ipFamilies": ["IPv4", "IPv6"]}}, STORES_NAMESPACE)
    for family, prefix in (("IPv6", "2001:db8::"), ("IPv4", "192.0.2.")):
        endpoints = [
            {"addresses": [f"{prefix}1"], "targetRef": {"name": "db-0"}},
            {"addresses": [f"{prefix}2"], "conditions": {"ready": False}},
        ]
        metadata = {"name": f"db-{family}", "labels": {"kubernetes.io/service-name": "db"}}
        body = {"metadata": metadata, "addressType": family, "endpoints": endpoints, "ports": [{"port": 5432}]}
        cluster.put("endpointslices", body, STORES_NAMESPACE)

    assert read_endpoints(cluster, STORES_NAMESPACE, "db")["subsets"] == [
        {
            "addresses": [{"ip": "192.0.2.1", "targetRef": {"name": "db-0"}}],
            "notReadyAddresses": [{"ip": "192.0.2.2"}],
            "ports": [{"port": 5432}],
        }
    ]
