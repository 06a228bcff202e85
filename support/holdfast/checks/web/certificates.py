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
from holdfast.checks.web.ingress import ingresses_of, unserved_ingresses
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.clients.http import HttpResponse
from holdfast.kube import ApiError
from holdfast.kube.lookups import stored_text
from holdfast.report.attach import attach_table
from holdfast.scenario.platform.authority import names_of, private_ca
from holdfast.scenario.platform.installation import Installation

_PEM = re.compile(r"-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----", re.ASCII)
_HTTPS = 443
_HANDSHAKES = 20  # per address: one of two pods with a different certificate is missed once in a million
_HANDSHAKE_S = 5.0  # seconds, as for any short answer
_NO_ISSUER = (2, 18, 19, 20, 21)  # OpenSSL verify codes for a chain that ends at no known CA
_HOSTNAME_MISMATCH = 62  # hostname mismatch
_NAMES_SHOWN = 3  # names of a certificate


@dataclass(frozen=True, slots=True)
class Shown:
    """The outcome of one handshake."""

    entrance: str
    chain: Sequence[x509.Certificate] = ()  # leaf first
    distrust: str = ""  # why a browser would refuse it; empty: it would not

    def complaints(self, now: datetime, days: int) -> list[str]:
        """Why it is not trusted now, or will not be within so many days."""
        found = [text for place, one in enumerate(self.chain) for text in _dates(one, place, now, days)]
        if self.distrust:
            found.append(f"{self.distrust} ({_described(self.chain[0])})" if self.chain else self.distrust)
        return found


@dataclass(frozen=True, slots=True)
class Certificates:
    """The results of all handshakes with a website."""

    shown: Sequence[Shown]
    now: datetime
    causes: Callable[[], Sequence[str]] = list  # asked only when something is wrong
    unreached: Sequence[str] = ()  # addresses that could not be connected to, each with its error


def are_trusted(days: int = 0) -> ComplaintMatcher[Certificates]:
    """Matches when every address is trusted now and in `days` days. Raises Unknown when one was not reached."""

    def complaints(seen: Certificates) -> list[str]:
        where: dict[str, list[str]] = {}
        for one in seen.shown:
            for text in one.complaints(seen.now, days):
                where.setdefault(text, []).append(one.entrance)
        if not where and (seen.unreached or not seen.shown):
            raise Unknown(f"no certificate was seen: {'; '.join([*seen.unreached, *seen.causes()])}")
        found = [f"through {', '.join(dict.fromkeys(names))}: {text}" for text, names in where.items()]
        return [*seen.causes(), *found] if found else []

    lasting = f" for {days} more days" if days else ""
    return without_complaints(f"a certificate that browsers trust{lasting}, at every ingress address", complaints)


def look(system: Installation) -> Certificates:
    """Makes TLS handshakes at every ingress address, verified against Mozilla's CAs and the profile's.

    Raises Unknown when the website has no https address, its CA cannot be read, or the observer is blocked.
    """
    site = system.profile.site
    if not isinstance(system, GenericSystem) or not site.https_address:
        raise Unknown(f"{site.url} is no https address of a website, so it has no certificate")
    authorities = "\n".join([*_PEM.findall(certifi.contents()), *private_ca(system)])
    told = [(name, one) for name, way in system.ways.items() for one in _handshakes(system, way.base, authorities)]
    silent = [(name, one) for name, one in told if one.get("connected") is False and "distrust" not in one]
    if len(silent) == len(told):
        pages = [HttpResponse("GET", "/", 0, error=one["error"], failure=one["failure"]) for _, one in silent]
        refuse_if_blocked(system, pages)
    shown = [_shown(system, name, one) for name, one in told if (name, one) not in silent]
    rows = [
        (one.entrance, _described(link), f"{link.not_valid_after_utc:%Y-%m-%d}") for one in shown for link in one.chain
    ]
    attach_table("Certificates", ["ingress address", "certificate", "valid until"], rows)
    unreached = [f"through {name}: not connected: {one['error']}" for name, one in silent]
    return Certificates(shown, system.cluster.now(), lambda: _causes(system, shown), unreached)


def _handshakes(system: Installation, base: str, authorities: str) -> list[Mapping[str, Any]]:
    place = urlsplit(base)
    asked = {"kind": "certificates", "host": place.hostname, "port": place.port or _HTTPS, "times": _HANDSHAKES}
    for name in names_of(system):
        question = {**asked, "name": name, "authorities": authorities}
        seen: list[Mapping[str, Any]] = system.observer.ask_several([question], 1, _HANDSHAKE_S)[0]["seen"]
        if not any(one.get("code") == _HOSTNAME_MISMATCH for one in seen):
            break
    return seen


def _shown(system: Installation, entrance: str, told: Mapping[str, Any]) -> Shown:
    chain = [x509.load_pem_x509_certificate(one.encode()) for one in told.get("chain", ())]
    distrust = told.get("distrust") or (f"the TLS handshake fails: {told['error']}" if "error" in told else "")
    if told.get("code") in _NO_ISSUER:
        named = "the profile's `authority` has not signed it" if system.profile.site.authority else ""
        distrust += f": an intermediate is not sent, or {named or 'the profile must name its private `authority`'}"
    return Shown(entrance, chain, distrust)


def _causes(system: Installation, shown: Sequence[Shown]) -> list[str]:
    """Checks the Ingress's TLS Secret: a controller that cannot use it silently serves its default certificate."""
    site, found = system.profile.site, []
    with contextlib.suppress(ApiError):
        found += unserved_ingresses(system, site)
        for ingress in ingresses_of(system, site):
            for entry in ingress["spec"].get("tls") or []:
                name, hosts = entry.get("secretName"), entry.get("hosts") or ["*"]
                if name and any(fnmatchcase(site.hostname, host) for host in hosts):
                    whose = f"the Secret {name} of the Ingress {ingress['metadata']['name']}"
                    found += [f"{whose}: {text}" for text in _of_secret(system, name, shown)]
    return found


def _of_secret(system: Installation, name: str, shown: Sequence[Shown]) -> list[str]:
    try:
        pem = stored_text(system.cluster, "secrets", f"{name}/tls.crt", system.namespace)
        own = x509.load_pem_x509_certificates(pem.encode())[0]
    except ValueError:
        return ["it is missing, or has no certificate in tls.crt"]
    if any(one.chain[:1] == [own] for one in shown):
        return []
    return [*_dates(own, 0, system.cluster.now(), 0), f"its certificate ({_described(own)}) is not the one shown"]


def _dates(certificate: x509.Certificate, place: int, now: datetime, days: int) -> Iterator[str]:
    which = f"the certificate of its issuer {certificate.subject.rfc4514_string()}" if place else "the certificate"
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if end <= now:
        yield f"{which} has expired on {end:%Y-%m-%d}"
    elif now < start:
        yield f"{which} is not valid before {start:%Y-%m-%d %H:%M} UTC"
    elif (end - now) / timedelta(days=1) < days:
        yield f"{which} expires on {end:%Y-%m-%d %H:%M} UTC"


def _described(certificate: x509.Certificate) -> str:
    listed = [one.value for one in certificate.extensions if isinstance(one.value, x509.SubjectAlternativeName)]
    names = [str(name.value) for one in listed for name in one]
    named = ", ".join(names[:_NAMES_SHOWN]) + (", ..." if names[_NAMES_SHOWN:] else "")
    subject = named or f"{certificate.subject.rfc4514_string()} without subjectAltName"
    return f"for {subject}, issued by {certificate.issuer.rfc4514_string()}"
