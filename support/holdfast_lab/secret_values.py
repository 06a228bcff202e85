"""Generates an example system's Secrets: passwords, keys, and certificates from a CA of its own.

How a value is made is one word or a word with its argument:

- random          32 random bytes as text;
- signing_key     a longer one;
- {text: app}     as it is written, for what is no secret;
- rsa             a private key of 2048 bits, {public_of: secret/key} its public half; both PEM;
- hmac            32 random bytes in base64;
- fernet          a key of Fernet;
- authority       the certificate of the authority that has signed this system's leaves, PEM;
- {leaf: {name: gateway, for: [server, client], days: 30}} in the place of a Secret's keys: `tls.crt` and `tls.key`.
"""

from __future__ import annotations

import base64
import secrets
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from ipaddress import IPv4Address
from typing import Any

from cryptography import x509
from cryptography.fernet import Fernet
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

# Django wants a signing key of at least 50 characters.
SIGNING_KEY_LENGTH = 64
_BYTES = 32  # of every random secret: 256 bits
_DAYS = 30  # that certificates last, unless a leaf says otherwise
_SOON = timedelta(days=15)  # a certificate that ends within this time is replaced: WB-110 demands 14 days
_EARLIER = timedelta(days=1)  # certificates are valid since then: no clock of a node is too slow for them
_USES = {"server": ExtendedKeyUsageOID.SERVER_AUTH, "client": ExtendedKeyUsageOID.CLIENT_AUTH}
Values = dict[str, dict[str, str]]  # name of a Secret -> key -> value


def generated(how: Any) -> str:
    """A new value that needs no other one. Raises ValueError for a way that is not known."""
    match how:
        case "random":
            return secrets.token_urlsafe(_BYTES)
        case "signing_key":
            return secrets.token_urlsafe(SIGNING_KEY_LENGTH)[:SIGNING_KEY_LENGTH]
        case "hmac":
            return base64.b64encode(secrets.token_bytes(_BYTES)).decode()
        case "fernet":
            return Fernet.generate_key().decode()
        case "rsa":
            return _pem(rsa.generate_private_key(public_exponent=65537, key_size=2048))  # the usual exponent
        case {"text": text}:
            return str(text)
    raise ValueError(f"a secret cannot be made in this way: {how}")


def missing(wanted: Mapping[str, Any], present: Values, namespace: str) -> Values:
    """The values to write so that all of `wanted` (secrets.yaml) exists; existing values stay.

    The CA's key is not kept, so if one certificate is due, all are reissued.
    """
    authority = _Authority(namespace) if certificates_due(wanted, present) else None
    made: Values = {name: {} for name in wanted}
    halves = []
    for name, keys in wanted.items():
        for key, how in keys.items():
            match how:
                case "authority":
                    made[name] |= {key: authority.certificate} if authority else {}
                case {"name": _, "for": _}:
                    made[name] |= authority.leaf(how) if authority else {}
                case {"public_of": source}:
                    halves.append((name, key, *source.split("/")))
                case _ if key not in present.get(name, {}):
                    made[name][key] = generated(how)
    for name, key, other, private in halves:
        if private in made[other] or key not in present.get(name, {}):
            made[name][key] = _public_half(made[other].get(private) or present[other][private])
    return {name: values for name, values in made.items() if values}


def certificates_due(wanted: Mapping[str, Any], present: Values) -> bool:
    """Whether a certificate is missing or ends soon; one that was made to end by then may."""
    for name, keys in wanted.items():
        there = present.get(name, {})
        for key, how in keys.items():
            match how:
                case "authority" if not _lasts(there.get(key)):
                    return True
                case {"name": _, "for": _} if "tls.crt" not in there or "tls.key" not in there:
                    return True
                case {"name": _, "for": _} if how.get("days", _DAYS) > _SOON.days and not _lasts(there["tls.crt"]):
                    return True
    return False


def _lasts(certificate: str | None) -> bool:
    if not certificate:
        return False
    return x509.load_pem_x509_certificate(certificate.encode()).not_valid_after_utc > datetime.now(UTC) + _SOON


def _pem(key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> str:
    form, unlocked = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, form, unlocked).decode()


def _public_half(private: str) -> str:
    key = serialization.load_pem_private_key(private.encode(), password=None).public_key()
    return key.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


class _Authority:
    """Signs the certificates of one delivery; its key is gone when this object is."""

    def __init__(self, namespace: str) -> None:
        self._namespace = namespace
        self._key = ec.generate_private_key(ec.SECP256R1())
        signs = x509.KeyUsage(
            key_cert_sign=True,
            crl_sign=True,
            digital_signature=False,
            content_commitment=False,
            key_encipherment=False,
            data_encipherment=False,
            key_agreement=False,
            encipher_only=False,
            decipher_only=False,
        )
        rank = x509.BasicConstraints(ca=True, path_length=0)
        self.certificate = self._signed(namespace, self._key.public_key(), _DAYS, rank, signs)

    def leaf(self, how: Mapping[str, Any]) -> dict[str, str]:
        """Certificate and key for `name`; servers also for their longer names and this host."""
        name, key = str(how["name"]), ec.generate_private_key(ec.SECP256R1())
        names: list[x509.GeneralName] = [x509.DNSName(name)]
        if "server" in how["for"]:
            place = f"{name}.{self._namespace}"
            names += map(x509.DNSName, (place, f"{place}.svc", f"{place}.svc.cluster.local", "localhost"))
            names.append(x509.IPAddress(IPv4Address("127.0.0.1")))
        rank, uses = x509.BasicConstraints(ca=False, path_length=None), [_USES[use] for use in how["for"]]
        more = (rank, x509.SubjectAlternativeName(names), x509.ExtendedKeyUsage(uses))
        return {"tls.crt": self._signed(name, key.public_key(), how.get("days", _DAYS), *more), "tls.key": _pem(key)}

    def _signed(self, name: str, key: ec.EllipticCurvePublicKey, days: int, *more: x509.ExtensionType) -> str:
        end = datetime.now(UTC) + timedelta(days=days)
        signed = x509.CertificateBuilder(
            issuer_name=_called(self._namespace),
            subject_name=_called(name),
            public_key=key,
            serial_number=x509.random_serial_number(),
            not_valid_before=end - timedelta(days=_DAYS) - _EARLIER,
            not_valid_after=end,
        )
        known_by = x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key())
        for extension in (x509.SubjectKeyIdentifier.from_public_key(key), known_by, *more):
            # What strict readers demand to be marked so.
            signed = signed.add_extension(extension, isinstance(extension, (x509.BasicConstraints, x509.KeyUsage)))
        return signed.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def _called(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
