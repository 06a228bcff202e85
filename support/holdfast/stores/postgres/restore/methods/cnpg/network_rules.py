"""The NetworkPolicy rules that a restored Cluster needs for the operator, the API server and the archive."""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import ip_network
from urllib.parse import urlsplit

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import ApiError, Cluster
from holdfast.plugin.kube import find
from holdfast.plugin.restore import namespace_peer, reject_restore
from holdfast.stores.postgres.restore.methods.cnpg.section import AllowedNetwork

_OPERATORS = {"namespaceSelector": {}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "cloudnative-pg"}}}
FROM_OPERATOR = {"from": [_OPERATORS], "ports": [{"port": 8000, "protocol": "TCP"}]}  # the instance's status, no SQL


def api_server_egress(cluster: Cluster, configured: Sequence[AllowedNetwork]) -> list[Json]:
    """Return egress rules for the API server: the `configured` networks, or else its EndpointSlice's addresses.

    A NetworkPolicy cannot match a Service's cluster IP. Raises Refusal and ApiError.
    """
    if configured:
        return _egress_rules(configured)
    endpoint_slice = _find_if_allowed(cluster, "endpointslices", "kubernetes", "default")
    addresses: list[str] = []
    for endpoint in endpoint_slice.get("endpoints") or []:
        addresses.extend(str(ip_network(address)) for address in endpoint["addresses"])
    if not addresses:
        remedy = "Put them under `restore.cnpg.api_server`; `kubectl -n default get endpointslice kubernetes` has them."
        reject_restore("this account cannot read the API server's addresses, which the copy must reach", remedy)
    networks: list[AllowedNetwork] = []
    for cidr in addresses:
        networks.extend(AllowedNetwork(cidr=cidr, port=port["port"]) for port in endpoint_slice["ports"])
    return _egress_rules(networks)


def archive_egress(
    cluster: Cluster, live_namespace: str, url: str, configured: Sequence[AllowedNetwork]
) -> tuple[str, list[Json]]:
    """Return the archive's URL as it resolves from another namespace, and egress rules for the archive.

    Raise Refusal if it is not a Service and no networks are `configured`. May also raise ApiError.
    """
    parts = urlsplit(url)
    service, rules = _find_service(cluster, live_namespace, parts.hostname or ""), _egress_rules(configured)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    for service_port in service.get("spec", {}).get("ports") or []:
        if service_port["port"] == port and (selector := service["spec"].get("selector")):
            pods = namespace_peer(service["metadata"]["namespace"]) | {"podSelector": {"matchLabels": selector}}
            rules.append({"to": [pods], "ports": [{"port": service_port.get("targetPort", port), "protocol": "TCP"}]})
    if not rules:
        location = f"at {parts.hostname}" if url else "at its cloud provider"
        remedy = "Put its networks under `restore.cnpg.archive`, such as [{cidr: 52.216.0.0/15, port: 443}]."
        reject_restore(
            f"the copy's NetworkPolicy would block the archive {location}, for which no Service was found", remedy
        )
    if service and parts.hostname == service["metadata"]["name"]:
        url = parts._replace(netloc=f"{parts.hostname}.{live_namespace}.svc:{port}").geturl()
    return url, rules


def _find_if_allowed(cluster: Cluster, kind: str, name: str, namespace: str) -> Json:
    try:
        return find(cluster, kind, name, namespace)
    except ApiError as error:
        if error.status != 403:
            raise
        return {}


def _find_service(cluster: Cluster, live_namespace: str, host: str) -> Json:
    """Return the Service that a host name refers to, or an empty dict if there is none or it may not be read."""
    name, *rest = host.split(".")
    if name and rest[1:2] in ([], ["svc"]):
        return _find_if_allowed(cluster, "services", name, rest[0] if rest else live_namespace)
    return {}


def _egress_rules(networks: Sequence[AllowedNetwork]) -> list[Json]:
    """Return a NetworkPolicy egress rule for each network."""
    return [
        {"to": [{"ipBlock": {"cidr": network.cidr}}], "ports": [{"port": network.port, "protocol": "TCP"}]}
        for network in networks
    ]
