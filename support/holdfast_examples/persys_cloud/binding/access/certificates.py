"""Who shows which certificate to gateway and schedulers, and which ones these show themselves."""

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
from holdfast_examples.persys_cloud.binding.access.turned_down import Refuser, attempt
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

UNENCRYPTED, OF_A_CUSTOMER = "no encryption", "the certificate of a customer"
_DAY = timedelta(days=1)  # before and after now in which a certificate of the suite's own is valid
_STRANGER, _SOMEBODY_ELSE = "nobody.invalid", "somebody-else"
_REAL_NAME = Check("the name in the customer's certificate", "A customer can order under the name of somebody else")


def made_up(cloud: Cloud, name: str, authority: str = "") -> dict[str, str]:
    """A certificate and its key that the platform's authority has never seen: signed by another one, or by itself."""
    key, now = ec.generate_private_key(ec.SECP256R1()), cloud.cluster.now()
    subject, issuer = (x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, one)]) for one in (name, authority or name))
    unsigned = x509.CertificateBuilder(
        issuer, subject, key.public_key(), x509.random_serial_number(), now - _DAY, now + _DAY
    )
    named = unsigned.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
    signed = named.sign(ec.generate_private_key(ec.SECP256R1()) if authority else key, hashes.SHA256())
    pem, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    private = key.private_bytes(pem, form, serialization.NoEncryption())
    return {"certificate": signed.public_bytes(pem).decode(), "key": private.decode()}


# What somebody shows, and the reason for which it is refused. Made-up ones claim the name of the gateway.
CREDENTIALS: Mapping[str, tuple[Callable[[Cloud], dict[str, str]], str]] = {
    "no certificate": (lambda _: {}, "no_certificate"),
    "a self-signed certificate": (lambda cloud: made_up(cloud, cloud.own.gateway_name), "self_signed"),
    "a certificate of another authority": (
        lambda cloud: made_up(cloud, cloud.own.gateway_name, _STRANGER),
        "unknown_authority",
    ),
    "an expired certificate": (lambda cloud: cloud.certificate(cloud.own.expired_certificate), "expired"),
    "a certificate for servers only": (lambda cloud: cloud.certificate(cloud.own.server_certificate), "wrong_use"),
    UNENCRYPTED: (lambda _: {}, "not_encrypted"),
    OF_A_CUSTOMER: (lambda cloud: cloud.certificate(cloud.own.customer_certificate), "caller_not_allowed"),
}


def _order(world: World, what: str, way: TlsEndpoint, refuser: Refuser | None) -> InvalidRequests:
    """An order on this way, and the same through the gateway with a customer's certificate."""
    cloud = cloud_of(world)
    body = kinds.plain(cloud)

    def passed_on(answers: Sequence[HttpResponse]) -> list[str]:
        reached = refuser and refuser.part == GATEWAY and answers[0].sent_id in cloud.log_of(SCHEDULER)
        return ["the refused request has reached a scheduler"] if reached else []

    beside = [cloud.gateway.to("POST", ORDER, kinds.plain(cloud))]
    requests = [way.to("POST", ORDER, body)]
    return attempt(world, what, requests, [body["id"]], beside=beside, refuser=refuser, also_changed=passed_on)


def _showing(cloud: Cloud, way: TlsEndpoint, credentials: str) -> TlsEndpoint:
    if credentials == UNENCRYPTED:
        return TlsEndpoint(way.base.replace("https:", "http:"))
    return TlsEndpoint(way.base, cloud.demanding(way.tls["name"]) | CREDENTIALS[credentials][0](cloud))


def _at_the_gateway(world: World, credentials: str) -> InvalidRequests:
    cloud, refuser = cloud_of(world), Refuser(GATEWAY, [CREDENTIALS[credentials][1]])
    return _order(
        world, f"An order at the gateway with {credentials}", _showing(cloud, cloud.gateway, credentials), refuser
    )


def _at_a_scheduler(world: World, credentials: str) -> InvalidRequests:
    cloud, refuser = cloud_of(world), Refuser(SCHEDULER, [CREDENTIALS[credentials][1]])
    return _order(
        world, f"An order past the gateway with {credentials}", _showing(cloud, cloud.schedulers, credentials), refuser
    )


def _at_the_open_ports(world: World, _credentials: str) -> InvalidRequests:
    return _order(world, "An order at the open port of a scheduler", cloud_of(world).plain(SCHEDULER), None)


PRETENCES = {
    "orders at the gateway": _at_the_gateway,
    "orders directly at a scheduler": _at_a_scheduler,
    "orders at the open port of a scheduler": _at_the_open_ports,
}


def order_as_somebody_else(world: World) -> None:
    """With the header by which the gateway tells a scheduler who the customer is."""
    cloud = cloud_of(world)
    order = Order(kinds.plain(cloud))
    request = cloud.gateway.to("POST", ORDER, order.body, {"X-Persys-Client": _SOMEBODY_ELSE})
    cloud.meant = ordering.send(cloud, [order], [request])


def look_at_names(world: World) -> tuple[list[str], str]:
    """Whom the schedulers' lines about that order name, and who the customer is."""
    cloud = cloud_of(world)
    subject = x509.load_pem_x509_certificate(cloud.gateway.tls["certificate"].encode()).subject
    lines = cloud.lines(SCHEDULER, request_id=cloud.it.answers[0].sent_id)
    return [one["client"] for one in lines if "client" in one], str(
        subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value
    )


def demand_real_name(world: World) -> None:
    """Raises Broken unless the log comes to name the customer, and nobody else."""

    def complaints() -> list[str]:
        logged, real = look_at_names(world)
        return (
            [] if set(logged) == {real} else [f"the log names {', '.join(sorted(set(logged))) or 'nobody'}, not {real}"]
        )

    _REAL_NAME.soon(world, complaints)


@dataclass(frozen=True, slots=True)
class Shown(Inspection):
    """What came of calling each instance, of a caller who demands its own name or another one."""

    mismatch_headline: ClassVar[str] = "The certificate of a gateway or scheduler is not for its own name alone"
    calls: Sequence[
        tuple[str, str, bool, HttpResponse]
    ]  # instance, the name demanded, whether that is its own, the answer

    def differences(self) -> Sequence[str]:
        """See Inspection."""
        found = [
            f"{pod} cannot prove to be {name}: {answer.error}"
            for pod, name, own, answer in self.calls
            if own and answer.error
        ]
        found += [
            f"{pod} is not refused for its certificate as {name}"
            for pod, name, own, answer in self.calls
            if not own and answer.failure != "untrusted"
        ]
        return found if self.calls else ["nobody was called"]

    def __str__(self) -> str:
        return "\n".join(f"{pod} as {name}: {answer.error or answer.status}" for pod, name, _, answer in self.calls)


def look_up(world: World) -> Shown:
    """Every gateway and scheduler is called under each of their names, and under that of a stranger."""
    cloud = cloud_of(world)
    names = {GATEWAY: cloud.own.gateway_name, SCHEDULER: cloud.own.scheduler_name}
    calls = [
        (part, pod, name)
        for part in names
        for pod in cloud.parts.ready_pods(part)
        for name in (*names.values(), _STRANGER)
    ]
    ways = [(cloud.secure(part, pod.ip), name) for part, pod, name in calls]
    answers = cloud.ask_all(
        [TlsEndpoint(way.base, {**way.tls, "name": name}).to("GET", "/nodes") for way, name in ways]
    )
    return Shown(
        [(pod.name, name, names[part] == name, one) for (part, pod, name), one in zip(calls, answers, strict=True)]
    )
