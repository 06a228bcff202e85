"""Which hosts count as inside the cluster, and so get credentials without verified TLS."""

from __future__ import annotations

from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.locality import is_in_cluster

DNS = {
    "traefik.gateway.svc": ["10.96.0.9"],  # not readable, so it may be an ExternalName
    "site.shop.svc": ["10.96.0.5"],
    "site.shop.svc.corp.internal": ["10.96.0.5"],
    "site.shop.svc.example.org": ["192.0.2.7"],
}
PODS = {"selector": {"app": "x"}}


def service(name: str, spec: dict[str, Any], *balancers: dict[str, str]) -> dict[str, Any]:
    status = {"loadBalancer": {"ingress": balancers}}
    return {"metadata": {"name": name, "namespace": "shop"}, "spec": spec, "status": status}


def endpoint_slice(name: str, endpoint: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {"labels": {"kubernetes.io/service-name": name}}, "endpoints": [endpoint]}


OBJECTS = {
    "nodes": [{"status": {"addresses": [{"address": "172.18.0.2"}]}}],
    "services": [
        service("site", PODS | {"clusterIP": "10.96.0.5"}, {"ip": "192.0.2.1"}, {"ip": "192.0.2.2", "ipMode": "Proxy"}),
        service("alias", {"type": "ExternalName", "externalName": "db.example.org"}),
        service("rented", {"clusterIP": "10.96.0.6"}),
        service("patroni", {}),
    ],
    "endpointslices": [
        endpoint_slice("rented", {"addresses": ["192.0.2.9"]}),
        endpoint_slice("patroni", {"targetRef": {"kind": "Pod"}}),
    ],
}


class NamespaceAccount:
    """A cluster whose account may read only the nodes and the namespace `shop`."""

    def list(self, kind: str, namespace: str | None = None) -> Any:
        if kind != "nodes" and namespace != "shop":
            raise Forbidden(403, "Forbidden", kind)
        return OBJECTS[kind]

    def get(self, kind: str, name: str, namespace: str) -> Any:
        for body in self.list(kind, namespace):
            if body["metadata"]["name"] == name:
                return body
        raise NotFound(404, "NotFound", name)


def is_inside(host: str) -> bool:
    cluster: Any = NamespaceAccount()
    return is_in_cluster(cluster, host, ["shop"], lambda name: DNS.get(name, []))


@pytest.mark.parametrize(
    "host",
    [
        *("site.shop", "site.shop.svc", "site-0.site.shop.svc.cluster.local", "patroni.shop.svc"),
        *("172.18.0.2", "10.96.0.5", "192.0.2.1", "::1", "localhost", "site.shop.svc.corp.internal"),
    ],
)
def test_services_of_pods_and_nodes_are_inside(host: str) -> None:
    assert is_inside(host)


@pytest.mark.parametrize(
    "host",
    [
        *("example.org", "jewels.shop", "db.example.org", "site.shop.svc.example.org", "db"),
        *("alias.shop.svc", "rented.shop.svc", "10.96.0.6", "192.0.2.2", "10.0.0.7", "traefik.gateway.svc"),
    ],
)
def test_other_hosts_and_services_that_lead_to_them_are_outside(host: str) -> None:
    assert not is_inside(host)


def test_an_account_that_may_only_list_services_can_tell() -> None:
    cluster = MagicMock(
        **{"get.side_effect": Forbidden(403, "Forbidden", ""), "list.return_value": OBJECTS["services"]}
    )
    assert is_in_cluster(cluster, "site.gateway.svc", [], lambda _: [])
    assert not is_in_cluster(cluster, "alias.gateway.svc", [], lambda _: [])
