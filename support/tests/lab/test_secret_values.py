"""Generated Secrets: keys load, certificates verify, and existing values are kept."""

from __future__ import annotations

import base64
from datetime import UTC, datetime
from typing import Any

import pytest
from cryptography import x509
from cryptography.fernet import Fernet
from cryptography.hazmat.primitives import serialization
from cryptography.x509.verification import PolicyBuilder, Store, VerificationError

from holdfast_lab import secret_values
from holdfast_lab.secret_values import generate_missing, generate_value

KEYS: dict[str, Any] = {"inside": {"key": "rsa"}, "outside": {"key": {"public_of": "inside/key"}}}
CERTIFICATES: dict[str, Any] = {
    "ca": {"ca.crt": "authority"},
    "door": {"leaf": {"name": "door", "for": ["server", "client"]}},
    "anna": {"leaf": {"name": "anna", "for": ["client"], "days": -1}},
}


def test_random_values_are_long_and_never_the_same() -> None:
    values = {generate_value("random") for _ in range(20)}
    assert len(values) == 20
    assert all(len(value) >= 43 for value in values)  # characters: 32 bytes in base64
    assert len(generate_value("signing_key")) == secret_values.SIGNING_KEY_LENGTH
    assert len(base64.b64decode(generate_value("hmac"))) == 32
    assert Fernet(generate_value("fernet"))
    assert generate_value({"text": "app"}) == "app"


def test_an_unknown_kind_of_secret_is_rejected() -> None:
    with pytest.raises(ValueError, match="randm"):
        generate_value("randm")


def _load_public(text: str) -> Any:
    return serialization.load_pem_public_key(text.encode())


def test_a_public_key_matches_its_private_key() -> None:
    made = generate_missing(KEYS, {}, "rooms")
    private: Any = serialization.load_pem_private_key(made["inside"]["key"].encode(), password=None)
    assert private.key_size == 2048
    assert _load_public(made["outside"]["key"]) == private.public_key()
    assert generate_missing(KEYS, {"inside": made["inside"]}, "rooms") == {"outside": made["outside"]}
    assert generate_missing(KEYS, made, "rooms") == {}
    anew = generate_missing(KEYS, {"outside": made["outside"]}, "rooms")
    assert anew["outside"] != made["outside"], "the half of a key that is gone is of no use"


def _store(made: secret_values.Values) -> Store:
    return Store([x509.load_pem_x509_certificate(made["ca"]["ca.crt"].encode())])


@pytest.mark.parametrize("name", ["door", "door.rooms", "door.rooms.svc.cluster.local", "localhost"])
def test_a_certificate_verifies_for_all_its_names(name: str) -> None:
    made = generate_missing(CERTIFICATES, {}, "rooms")
    leaf = x509.load_pem_x509_certificate(made["door"]["tls.crt"].encode())
    PolicyBuilder().store(_store(made)).build_server_verifier(x509.DNSName(name)).verify(leaf, [])
    PolicyBuilder().store(_store(made)).build_client_verifier().verify(leaf, [])
    key: Any = serialization.load_pem_private_key(made["door"]["tls.key"].encode(), password=None)
    assert key.public_key() == leaf.public_key()
    with pytest.raises(VerificationError):
        PolicyBuilder().store(_store(generate_missing(CERTIFICATES, {}, "rooms"))).build_client_verifier().verify(
            leaf, []
        )


def test_a_certificate_can_be_issued_already_expired() -> None:
    made = generate_missing(CERTIFICATES, {}, "rooms")
    ended = x509.load_pem_x509_certificate(made["anna"]["tls.crt"].encode())
    assert ended.not_valid_before_utc < ended.not_valid_after_utc < datetime.now(UTC)
    assert generate_missing(CERTIFICATES, made, "rooms") == {}, "and stays"


def test_certificates_are_reissued_together(monkeypatch: pytest.MonkeyPatch) -> None:
    made = generate_missing(CERTIFICATES, {}, "rooms")
    for gone in made:
        anew = generate_missing(CERTIFICATES, {name: made[name] for name in made if name != gone}, "rooms")
        assert all(anew[name] != made[name] for name in made), f"without {gone}"
    monkeypatch.setattr(secret_values, "_VALIDITY_DAYS", 1)
    short = generate_missing(CERTIFICATES, {}, "rooms")
    monkeypatch.undo()
    assert generate_missing(CERTIFICATES, short, "rooms").keys() == made.keys(), "they end within a day"
