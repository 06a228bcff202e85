"""Checks a website's TLS certificate at every ingress address: trust, expiry, and the cause of a failure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from fnmatch import fnmatchcase
from typing import Any
from urllib.parse import urlsplit

import certifi
from cryptography import x509

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.ingress import ingresses_of, ingresses_without_controller
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.facts.attach import attach_table
from holdfast.kube import ApiError
from holdfast.kube.lookups import stored_text
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.platform.authority import private_ca, website_host_names
from holdfast.scenario.platform.installation import Installation

_PEM = re.compile(r"-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----", re.ASCII)
_HTTPS = 443
_HANDSHAKES = 20  # per address: one of two pods with a different certificate is missed once in a million
_HANDSHAKE_S = 5.0
_NO_ISSUER = (2, 18, 19, 20, 21)  # OpenSSL verify codes for a chain that ends at no known CA
_HOSTNAME_MISMATCH = 62
_NAMES_SHOWN = 3  # of a certificate's subjectAltNames


@dataclass(frozen=True, slots=True)
class Handshake:
    """The certificate chain that one TLS handshake returned, and whether it is trusted."""

    address: str
    chain: Sequence[x509.Certificate] = ()  # leaf first
    verify_error: str = ""  # why a browser would reject the certificate; empty if it is trusted

    def complaints(self, now: datetime, days: int) -> list[str]:
        """Return the reasons why the certificate is not trusted now, or will not be in `days` days."""
        problems: list[str] = []
        for depth, certificate in enumerate(self.chain):
            problems.extend(_validity_problems(certificate, depth, now, days))
        if self.verify_error:
            problems.append(
                f"{self.verify_error} ({_describe_certificate(self.chain[0])})" if self.chain else self.verify_error
            )
        return problems


@dataclass(frozen=True, slots=True)
class Certificates:
    """The results of all handshakes with a website."""

    handshakes: Sequence[Handshake]
    now: datetime
    causes: Callable[[], Sequence[str]] = list  # called only if the check fails
    unreached: Sequence[str] = ()  # addresses that could not be connected to, each with its error


def are_trusted(days: int = 0) -> ComplaintMatcher[Certificates]:
    """Match if every address has a certificate that is trusted now and in `days` days.

    If nothing is wrong but an address was unreachable, raise Unknown.
    """

    def complaints(results: Certificates) -> list[str]:
        addresses_by_problem: dict[str, list[str]] = {}
        for handshake in results.handshakes:
            for text in handshake.complaints(results.now, days):
                addresses_by_problem.setdefault(text, []).append(handshake.address)
        if not addresses_by_problem and (results.unreached or not results.handshakes):
            raise Unknown(f"no certificate was seen: {'; '.join([*results.unreached, *results.causes()])}")
        problems = [
            f"through {', '.join(dict.fromkeys(names))}: {text}" for text, names in addresses_by_problem.items()
        ]
        return [*results.causes(), *problems] if problems else []

    period = f" for {days} more days" if days else ""
    return without_complaints(f"a certificate that browsers trust{period}, at every ingress address", complaints)


def read_certificates(system: Installation) -> Certificates:
    """Make TLS handshakes at every ingress address, verified against Mozilla's CAs and the profile's.

    Raise Unknown if the website has no https address, its CA cannot be read, or the observer is blocked.
    """
    site = system.profile.site
    if not isinstance(system, GenericSystem) or not site.https_address:
        raise Unknown(f"{site.url} is not an https address of a website, so it has no certificate")
    authorities = "\n".join([*_PEM.findall(certifi.contents()), *private_ca(system)])
    results: list[tuple[str, Mapping[str, Any]]] = []
    for name, client in system.clients_by_address.items():
        results.extend((name, result) for result in _run_handshakes(system, client.base, authorities))
    failed = [
        (name, result) for name, result in results if result.get("connected") is False and "distrust" not in result
    ]
    if len(failed) == len(results):
        pages = [HttpResponse("GET", "/", 0, error=result["error"], failure=result["failure"]) for _, result in failed]
        require_observer_not_blocked(system, pages)
    handshakes = [_parse_handshake(system, name, result) for name, result in results if (name, result) not in failed]
    rows = []
    for handshake in handshakes:
        for certificate in handshake.chain:
            rows.append(
                (handshake.address, _describe_certificate(certificate), f"{certificate.not_valid_after_utc:%Y-%m-%d}")
            )
    attach_table("Certificates", ["ingress address", "certificate", "valid until"], rows)
    unreached = [f"through {name}: not connected: {result['error']}" for name, result in failed]
    return Certificates(handshakes, system.platform.now(), lambda: _ingress_tls_problems(system, handshakes), unreached)


def _run_handshakes(system: Installation, base: str, authorities: str) -> list[Mapping[str, Any]]:
    """Have the observer make TLS handshakes with a base URL, trusting the CAs in the PEM text `authorities`.

    Try each of the website's host names until one matches the certificate, and return the results for that name.
    """
    url = urlsplit(base)
    common = {"kind": "certificates", "host": url.hostname, "port": url.port or _HTTPS, "times": _HANDSHAKES}
    for name in website_host_names(system):
        request = {**common, "name": name, "authorities": authorities}
        results: list[Mapping[str, Any]] = system.observer.ask_several([request], 1, _HANDSHAKE_S)[0]["seen"]
        if not any(result.get("code") == _HOSTNAME_MISMATCH for result in results):
            break
    return results


def _parse_handshake(system: Installation, address: str, result: Mapping[str, Any]) -> Handshake:
    """Parse the observer's result for one handshake, and add a hint if the certificate's issuer is unknown."""
    chain = [x509.load_pem_x509_certificate(pem.encode()) for pem in result.get("chain", ())]
    error = result.get("distrust") or ""
    if not error and "error" in result:
        error = f"the TLS handshake fails: {result['error']}"
    if result.get("code") in _NO_ISSUER:
        if system.profile.site.authority:
            error += ": an intermediate is not sent, or the profile's `authority` has not signed it"
        else:
            error += ": an intermediate is not sent, or the profile must name its private `authority`"
    return Handshake(address, chain, error)


def _ingress_tls_problems(system: Installation, handshakes: Sequence[Handshake]) -> list[str]:
    """Return the problems with the website's Ingresses and their TLS Secrets.

    A controller that cannot use a Secret silently serves its default certificate.
    """
    site, problems = system.profile.site, []
    with contextlib.suppress(ApiError):
        problems += ingresses_without_controller(system, site)
        for ingress in ingresses_of(system, site):
            for entry in ingress["spec"].get("tls") or []:
                name, hosts = entry.get("secretName"), entry.get("hosts") or ["*"]
                if name and any(fnmatchcase(site.hostname, host) for host in hosts):
                    source = f"the Secret {name} of the Ingress {ingress['metadata']['name']}"
                    problems += [f"{source}: {text}" for text in _tls_secret_problems(system, name, handshakes)]
    return problems


def _tls_secret_problems(system: Installation, name: str, handshakes: Sequence[Handshake]) -> list[str]:
    """Return messages if the named TLS Secret has no certificate, or if no handshake presented its certificate."""
    try:
        pem = stored_text(system.cluster, "secrets", f"{name}/tls.crt", system.namespace)
        stored = x509.load_pem_x509_certificates(pem.encode())[0]
    except ValueError:
        return ["it is missing, or has no certificate in tls.crt"]
    if any(handshake.chain[:1] == [stored] for handshake in handshakes):
        return []
    return [
        *_validity_problems(stored, 0, system.platform.now(), 0),
        f"its certificate ({_describe_certificate(stored)}) is not the one served",
    ]


def _validity_problems(certificate: x509.Certificate, depth: int, now: datetime, days: int) -> Iterator[str]:
    """Yield a message if the certificate has expired, is not valid yet, or expires within `days` days.

    `depth` is its position in the chain, where the leaf is 0.
    """
    label = f"the certificate of its issuer {certificate.subject.rfc4514_string()}" if depth else "the certificate"
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if end <= now:
        yield f"{label} has expired on {end:%Y-%m-%d}"
    elif now < start:
        yield f"{label} is not valid before {start:%Y-%m-%d %H:%M} UTC"
    elif (end - now) / timedelta(days=1) < days:
        yield f"{label} expires on {end:%Y-%m-%d %H:%M} UTC"


def _describe_certificate(certificate: x509.Certificate) -> str:
    """Return the certificate's first few host names and its issuer, for a message."""
    names: list[str] = []
    for extension in certificate.extensions:
        if isinstance(extension.value, x509.SubjectAlternativeName):
            names.extend(str(name.value) for name in extension.value)
    named = ", ".join(names[:_NAMES_SHOWN]) + (", ..." if names[_NAMES_SHOWN:] else "")
    subject = named or f"{certificate.subject.rfc4514_string()} without subjectAltName"
    return f"for {subject}, issued by {certificate.issuer.rfc4514_string()}"
