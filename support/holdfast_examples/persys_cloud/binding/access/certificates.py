"""Checks of mutual TLS: which certificates gateways and schedulers accept, and which they present."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import ClassVar

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from holdfast import HttpResponse, World
from holdfast.plugin.checks import Inspection
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.persys_cloud.binding.access.rejected_requests import ExpectedRejections, send_invalid_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

UNENCRYPTED, CUSTOMER_CERTIFICATE = "no encryption", "the certificate of a customer"
_VALIDITY_MARGIN = timedelta(days=1)  # a generated certificate is valid this long before and after now
_UNKNOWN_NAME = "nobody.invalid"
_SPOOFED_CUSTOMER = "somebody-else"
_REAL_NAME_LOGGED = CloudCheck(
    "the name from the customer's certificate in the log", "A customer can order under a false name"
)


def generate_untrusted_certificate(cloud: Cloud, name: str, authority: str = "") -> dict[str, str]:
    """Generate a certificate that the platform does not trust, and return its `certificate` and `key` as PEM.

    It is signed by a made-up CA named `authority`, or is self-signed if that is empty.
    """
    key = ec.generate_private_key(ec.SECP256R1())
    now = cloud.platform.now()
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    issuer = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, authority or name)])
    builder = x509.CertificateBuilder(
        issuer, subject, key.public_key(), x509.random_serial_number(), now - _VALIDITY_MARGIN, now + _VALIDITY_MARGIN
    )
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
    signing_key = ec.generate_private_key(ec.SECP256R1()) if authority else key
    certificate = builder.sign(signing_key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    key_pem = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return {"certificate": certificate.public_bytes(pem).decode(), "key": key_pem.decode()}


# Step text -> (function that returns the client certificate, expected rejection reason).
# Generated certificates claim the gateway's name.
CREDENTIALS: Mapping[str, tuple[Callable[[Cloud], dict[str, str]], str]] = {
    "no certificate": (lambda _: {}, "no_certificate"),
    "a self-signed certificate": (
        lambda cloud: generate_untrusted_certificate(cloud, cloud.own.gateway_name),
        "self_signed",
    ),
    "a certificate of another authority": (
        lambda cloud: generate_untrusted_certificate(cloud, cloud.own.gateway_name, _UNKNOWN_NAME),
        "unknown_authority",
    ),
    "an expired certificate": (lambda cloud: cloud.certificate(cloud.own.expired_certificate), "expired"),
    "a certificate for servers only": (lambda cloud: cloud.certificate(cloud.own.server_certificate), "wrong_use"),
    UNENCRYPTED: (lambda _: {}, "not_encrypted"),
    CUSTOMER_CERTIFICATE: (lambda cloud: cloud.certificate(cloud.own.customer_certificate), "caller_not_allowed"),
}


def _send_unauthorized_order(
    world: World, description: str, endpoint: TlsEndpoint, refuser: ExpectedRejections | None
) -> InvalidRequests:
    """Send an order that `endpoint` must reject, then a valid order through the gateway for comparison."""
    cloud = cloud_of(world)
    body = kinds.order_body(cloud)

    def check_not_forwarded(responses: Sequence[HttpResponse]) -> list[str]:
        """Return a problem if the gateway forwarded the request that it should have rejected."""
        if refuser and refuser.part == GATEWAY and responses[0].sent_id in cloud.read_component_log(SCHEDULER):
            return ["the gateway forwarded the rejected request to a scheduler"]
        return []

    valid_requests = [cloud.gateway.build_request("POST", ORDER_PATH, kinds.order_body(cloud))]
    requests = [endpoint.build_request("POST", ORDER_PATH, body)]
    return send_invalid_requests(
        world,
        description,
        requests,
        [body["id"]],
        valid_requests=valid_requests,
        expected_rejections=refuser,
        find_side_effects=check_not_forwarded,
    )


def _with_credentials(cloud: Cloud, endpoint: TlsEndpoint, credentials: str) -> TlsEndpoint:
    """Return a copy of the endpoint that connects with other credentials, given as a key of `CREDENTIALS`."""
    if credentials == UNENCRYPTED:
        return TlsEndpoint(endpoint.base.replace("https:", "http:"))
    get_certificate, _ = CREDENTIALS[credentials]
    return TlsEndpoint(endpoint.base, cloud.verification_options(endpoint.tls["name"]) | get_certificate(cloud))


def _order_at_gateway(world: World, credentials: str) -> InvalidRequests:
    """Send the gateway an order with credentials that it must reject."""
    cloud = cloud_of(world)
    _, reason = CREDENTIALS[credentials]
    endpoint = _with_credentials(cloud, cloud.gateway, credentials)
    description = f"An order at the gateway with {credentials}"
    return _send_unauthorized_order(world, description, endpoint, ExpectedRejections(GATEWAY, [reason]))


def _order_at_scheduler(world: World, credentials: str) -> InvalidRequests:
    """Bypass the gateway, and send a scheduler an order with credentials that it must reject."""
    cloud = cloud_of(world)
    _, reason = CREDENTIALS[credentials]
    endpoint = _with_credentials(cloud, cloud.schedulers, credentials)
    description = f"An order sent directly to a scheduler with {credentials}"
    return _send_unauthorized_order(world, description, endpoint, ExpectedRejections(SCHEDULER, [reason]))


def _order_at_plain_port(world: World, _credentials: str) -> InvalidRequests:
    """Send an order to a scheduler's plain HTTP port, which must not accept orders."""
    endpoint = cloud_of(world).http_endpoint(SCHEDULER)
    return _send_unauthorized_order(world, "An order sent to a scheduler's unencrypted port", endpoint, None)


UNAUTHORIZED_ACTIONS = {
    "orders at the gateway": _order_at_gateway,
    "orders directly at a scheduler": _order_at_scheduler,
    "orders at the open port of a scheduler": _order_at_plain_port,
}


def order_with_spoofed_name(world: World) -> None:
    """Send an order with a spoofed X-Persys-Client header, which identifies the customer to the scheduler."""
    cloud = cloud_of(world)
    order = Order(kinds.order_body(cloud))
    request = cloud.gateway.build_request("POST", ORDER_PATH, order.body, {"X-Persys-Client": _SPOOFED_CUSTOMER})
    cloud.current_orders = ordering.send_orders(cloud, [order], [request])


def read_logged_customer_names(world: World) -> tuple[list[str], str]:
    """Return the customer names that the schedulers logged for the order, and the name in the client certificate."""
    cloud = cloud_of(world)
    subject = x509.load_pem_x509_certificate(cloud.gateway.tls["certificate"].encode()).subject
    lines = cloud.read_log_events(SCHEDULER, request_id=cloud.current_order.responses[0].sent_id)
    logged_names = [line["client"] for line in lines if "client" in line]
    real_name = str(subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value)
    return logged_names, real_name


def assert_real_name_logged(world: World) -> None:
    """Wait until the order is logged under the customer's real name and no other, or raise Broken."""

    def complaints() -> list[str]:
        logged_names, real_name = read_logged_customer_names(world)
        if set(logged_names) == {real_name}:
            return []
        names = ", ".join(sorted(set(logged_names))) or "nobody"
        return [f"the log attributes the order to {names} instead of {real_name}"]

    _REAL_NAME_LOGGED.assert_eventually(world, complaints)


@dataclass(frozen=True, slots=True)
class CertificateChecks(Inspection):
    """The results of connecting to each pod over TLS while expecting its own host name or a different one."""

    mismatch_headline: ClassVar[str] = "A gateway or scheduler does not have a certificate for exactly its own name"
    # (pod, expected host name, whether that is the pod's real name, response)
    calls: Sequence[tuple[str, str, bool, HttpResponse]]

    def differences(self) -> Sequence[str]:
        """Return a problem for each certificate that is invalid for its own name, or not rejected for another."""
        if not self.calls:
            return ["no gateway or scheduler was ready to be checked"]
        unverified = []
        not_rejected = []
        for pod, name, is_real_name, response in self.calls:
            if is_real_name and response.error:
                unverified.append(f"{pod} could not be verified as {name}: {response.error}")
            elif not is_real_name and response.failure != "untrusted":
                not_rejected.append(f"the certificate of {pod} was not rejected for the wrong host name {name}")
        return unverified + not_rejected

    def __str__(self) -> str:
        return "\n".join(
            f"{pod} as {name}: {response.error or response.status}" for pod, name, _, response in self.calls
        )


def check_server_certificates(world: World) -> CertificateChecks:
    """Verify each gateway's and scheduler's certificate against both components' host names and an unknown one."""
    cloud = cloud_of(world)
    names = {GATEWAY: cloud.own.gateway_name, SCHEDULER: cloud.own.scheduler_name}
    targets = []
    for part in names:
        for pod in cloud.parts.ready_pods(part):
            for name in (*names.values(), _UNKNOWN_NAME):
                targets.append((part, pod, name))
    requests = []
    for part, pod, name in targets:
        endpoint = cloud.secure(part, pod.ip)
        requests.append(TlsEndpoint(endpoint.base, {**endpoint.tls, "name": name}).build_request("GET", "/nodes"))
    calls = []
    for (part, pod, name), response in zip(targets, cloud.send_all(requests), strict=True):
        calls.append((pod.name, name, names[part] == name, response))
    return CertificateChecks(calls)
