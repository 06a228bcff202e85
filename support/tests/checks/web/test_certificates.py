"""The observer makes handshakes with real TLS servers, and the step reports what a browser would do."""

from __future__ import annotations

import asyncio
import base64
import socket
import ssl
from collections.abc import Mapping, Sequence
from http.server import BaseHTTPRequestHandler
from itertools import cycle
from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

from holdfast.base.errors import Unknown
from holdfast.checks.web import certificates
from holdfast.observer.agent.queries import run_query
from holdfast.observer.agent.tls import server_tls_context
from holdfast.profiles import load_profile
from holdfast.profiles.website import Web
from holdfast_lab.sabotage import catalogue
from holdfast_lab.secret_values import generate_missing
from holdfast_lab.systems import SETUPS, ExampleSystem
from support.tests.checks.web.test_any_website import PROFILE, SPACE, Home, world_of
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue, running_http_server

NAME = "notes.example.test"
ROOT = issue("Root", days=900)
MIDDLE, ENDING = issue("Middle", ROOT, days=400), issue("Ending", ROOT, days=5)
GOOD = issue("notes", ROOT, [NAME])


def ask_several(questions: Sequence[Mapping[str, Any]], _: int, within: float) -> list[dict[str, Any]]:
    assert {request["host"] for request in questions} == {"127.0.0.1"}
    return [asyncio.run(run_query({**request, "within": within})) for request in questions]


def secret(home: Home, name: str, values: Mapping[str, str]) -> None:
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    home.put("secrets", {"metadata": {"name": name}, "data": data}, SPACE)


@pytest.fixture
def home() -> Home:
    made = Home()
    secret(made, "trust", {"ca.crt": ROOT.pem})
    return made


def told_at(folder: Path, home: Home, port: int, authority: str = "trust/ca.crt") -> str:
    site = f'https://{NAME}", address: "127.0.0.1:{port}", authority: "{authority}'
    system = world_of(folder, home, PROFILE.replace("http://notes:8000", site)).installation
    system.observer.ask_several = ask_several  # type: ignore[method-assign,assignment]
    return "; ".join(certificates.are_trusted(14).complaints(certificates.read_certificates(system)))


def told(folder: Path, home: Home, tls: ssl.SSLContext | None, authority: str = "trust/ca.crt") -> str:
    with running_http_server(BaseHTTPRequestHandler, tls) as port:
        return told_at(folder, home, port, authority)


TRUSTED = {
    "its own name": GOOD.context(),
    "a wildcard": issue("any", ROOT, ["*.example.test"]).context(),
    "an intermediate": issue("notes", MIDDLE, [NAME]).context(MIDDLE),
    "a day more than promised": issue("notes", ROOT, [NAME], days=15).context(),
    "an expired certificate that the chain does not need": GOOD.context(issue("Old", days=-3)),
}


@pytest.mark.parametrize("tls", TRUSTED.values(), ids=TRUSTED)
def test_certificates_that_browsers_trust_are_accepted(tmp_path: Path, home: Home, tls: ssl.SSLContext) -> None:
    assert told(tmp_path, home, tls) == ""


REFUSED = {
    "expired": (issue("notes", ROOT, [NAME], days=-1).context(), ["the certificate has expired on"]),
    "soon": (issue("notes", ROOT, [NAME], days=13.9).context(), ["the certificate expires on"]),
    "not yet": (issue("notes", ROOT, [NAME], since=1).context(), ["is not valid before"]),
    "another name": (issue("x", ROOT, ["other.test"]).context(), ["Hostname mismatch", "for other.test"]),
    "common name only": (issue(NAME, ROOT).context(), ["without subjectAltName"]),
    "no intermediate": (issue("notes", MIDDLE, [NAME]).context(), ["an intermediate is not sent"]),
    "its issuer ends": (issue("notes", ENDING, [NAME]).context(ENDING), ["its issuer CN=Ending expires on"]),
    "all at once": (issue("x", None, ["other.test"], days=-9).context(), ["has expired", "self-signed", "other.test"]),
}


@pytest.mark.parametrize(("tls", "words"), REFUSED.values(), ids=REFUSED)
def test_an_untrusted_certificate_is_reported_with_its_cause(
    tmp_path: Path, home: Home, tls: ssl.SSLContext, words: list[str]
) -> None:
    found = told(tmp_path, home, tls)
    assert [word for word in words if word not in found] == [], found


def test_a_port_that_speaks_no_tls_is_not_trusted(tmp_path: Path, home: Home) -> None:
    class Plain(BaseHTTPRequestHandler):
        def handle(self) -> None:
            self.wfile.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    with running_http_server(Plain, None) as port:
        assert "the TLS handshake fails" in told_at(tmp_path, home, port)


def test_one_instance_with_a_bad_certificate_is_enough(tmp_path: Path, home: Home) -> None:
    tls, turns = GOOD.context(), cycle([GOOD.context(), GOOD.context(), REFUSED["soon"][0]])
    tls.sni_callback = lambda line, *_: setattr(line, "context", next(turns))
    assert "expires on" in told(tmp_path, home, tls)


def test_a_private_authority_counts_only_if_the_profile_names_it(tmp_path: Path, home: Home) -> None:
    assert "the profile must name its private `authority`" in told(tmp_path, home, GOOD.context(), "")
    home.put("configmaps", {"metadata": {"name": "bundle"}, "data": {"all.pem": f"# Zürich\r\n{ROOT.pem}"}}, SPACE)
    assert told(tmp_path, home, GOOD.context(), "bundle/all.pem") == ""


@pytest.mark.parametrize("place", ["none/ca.crt", "trust/tls.crt", "spoilt/ca.crt"])
def test_an_authority_that_cannot_be_read_is_no_broken_promise(tmp_path: Path, home: Home, place: str) -> None:
    secret(home, "spoilt", {"ca.crt": ROOT.pem[:60] + ROOT.pem[120:]})
    with raises_explained(Unknown, headline=f"PEM certificate at {place}: correct the key `authority`"):
        told(tmp_path, home, GOOD.context(), place)


def test_an_unreachable_certificate_is_inconclusive(tmp_path: Path, home: Home) -> None:
    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        with raises_explained(Unknown, headline=r"no certificate.*not connected"):
            told_at(tmp_path, home, deaf.getsockname()[1])


@pytest.mark.parametrize(("url", "authority"), [("https://a.test", "/etc/ssl/ca.pem"), ("http://a.test", "tls/ca.crt")])
def test_an_invalid_authority_is_rejected(url: str, authority: str) -> None:
    with pytest.raises(ValidationError, match="authority"):
        Web(url=url, authority=authority)


@pytest.mark.parametrize("url", ["https://a.test:port", "https://[::1", "https://:443"])
def test_a_url_without_a_host_and_port_to_verify_is_a_mistake(url: str) -> None:
    with pytest.raises(ValidationError, match="url"):
        Web(url=url)


@pytest.mark.parametrize(("name", "trusted"), [("notes", True), ("notes.home.svc", True), ("front.home.svc", False)])
def test_a_service_may_have_any_of_its_names(tmp_path: Path, home: Home, name: str, trusted: bool) -> None:
    text = PROFILE.replace("http://notes:8000", 'https://notes:8000", authority: "trust/ca.crt')
    system: Any = world_of(tmp_path, home, text).installation
    with running_http_server(BaseHTTPRequestHandler, issue("notes", ROOT, [name]).context()) as port:
        here = {"host": "127.0.0.1", "port": port}
        system.observer.ask_several = lambda asked, *more: ask_several([request | here for request in asked], *more)
        assert certificates.are_trusted(14).matches(certificates.read_certificates(system)) is trusted


@pytest.mark.parametrize("own_default", [False, True], ids=["as Contour", "as Traefik"])
def test_the_notes_are_trusted_until_they_are_sabotaged(tmp_path: Path, home: Home, own_default: bool) -> None:
    """Traefik shows a certificate of its own in the place of one that has another name."""
    notes = ExampleSystem("notes", SETUPS)
    sabotage, made = catalogue(notes)["WB-S-09"], generate_missing(notes.secrets, {}, notes.namespace)
    authority = load_profile(str(notes.folder / "profile-https.yaml")).site.authority
    for name, values in made.items():
        secret(home, name, values)

    def showing(name: str) -> ssl.SSLContext:
        return server_tls_context({"certificate": made[name]["tls.crt"], "key": made[name]["tls.key"]})

    assert told(tmp_path, home, showing("notes-tls"), authority) == ""
    spec = sabotage.steps[0]["patch"]["body"]["spec"]
    home.put("ingresses", {"metadata": {"name": "notes"}, "spec": {"rules": [{"host": NAME}], **spec}}, SPACE)
    default = issue("TRAEFIK DEFAULT CERT", None, ["traefik.default"]).context()
    tls = default if own_default else showing(spec["tls"][0]["secretName"])
    assert sabotage.named_cause in told(tmp_path, home, tls, authority)
