"""Generates an example system's Secrets: passwords, keys, and certificates from a CA of its own.

In secrets.yaml, each key has one of these specs:

- random          32 random bytes as text;
- signing_key     64 random characters;
- {text: app}     the literal text, for values that are not secret;
- rsa             a 2048-bit private key in PEM; {public_of: secret/key} gives its public key;
- hmac            32 random bytes in base64;
- fernet          a Fernet key;
- authority       the PEM certificate of the CA that signed this system's certificates;
- {leaf: {name: gateway, for: [server, client], days: 30}}, instead of a Secret's keys: `tls.crt` and `tls.key`.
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
_RANDOM_BYTES = 32
_VALIDITY_DAYS = 30
# A certificate that expires within this time is replaced, because WB-110 requires 14 days.
_RENEW_BEFORE = timedelta(days=15)
_BACKDATE = timedelta(days=1)  # certificates are backdated, in case a node's clock is behind
_KEY_USAGES = {"server": ExtendedKeyUsageOID.SERVER_AUTH, "client": ExtendedKeyUsageOID.CLIENT_AUTH}
Values = dict[str, dict[str, str]]  # name of a Secret -> key -> value


def generate_value(spec: Any) -> str:
    """Generate a secret value for a spec such as "random" or "rsa". Raises ValueError for an unknown spec."""
    match spec:
        case "random":
            return secrets.token_urlsafe(_RANDOM_BYTES)
        case "signing_key":
            return secrets.token_urlsafe(SIGNING_KEY_LENGTH)[:SIGNING_KEY_LENGTH]
        case "hmac":
            return base64.b64encode(secrets.token_bytes(_RANDOM_BYTES)).decode()
        case "fernet":
            return Fernet.generate_key().decode()
        case "rsa":
            return _private_key_pem(rsa.generate_private_key(public_exponent=65537, key_size=2048))
        case {"text": text}:
            return str(text)
    raise ValueError(f"unknown kind of secret in secrets.yaml: {spec}")


def generate_missing(specs: Mapping[str, Any], existing: Values, namespace: str) -> Values:
    """Generate the Secret values that `specs` (from secrets.yaml) requires and that do not exist yet.

    The CA's key is not stored, so if one certificate needs renewal, all are reissued.
    """
    authority = _CertificateAuthority(namespace) if certificates_need_renewal(specs, existing) else None
    new_values: Values = {name: {} for name in specs}
    public_keys = []
    for name, keys in specs.items():
        for key, spec in keys.items():
            match spec:
                case "authority":
                    if authority:
                        new_values[name][key] = authority.certificate
                case {"name": _, "for": _}:
                    if authority:
                        new_values[name] |= authority.leaf(spec)
                case {"public_of": source}:
                    public_keys.append((name, key, *source.split("/")))
                case _ if key not in existing.get(name, {}):
                    new_values[name][key] = generate_value(spec)
    for name, key, source_secret, source_key in public_keys:
        if source_key in new_values[source_secret] or key not in existing.get(name, {}):
            new_values[name][key] = _public_key_pem(
                new_values[source_secret].get(source_key) or existing[source_secret][source_key]
            )
    return {name: values for name, values in new_values.items() if values}


def certificates_need_renewal(specs: Mapping[str, Any], existing: Values) -> bool:
    """Return whether any certificate is missing or expires soon. Deliberately short-lived ones may expire."""
    for name, keys in specs.items():
        values = existing.get(name, {})
        for key, spec in keys.items():
            match spec:
                case "authority" if not _is_valid_long_enough(values.get(key)):
                    return True
                case {"name": _, "for": _}:
                    if "tls.crt" not in values or "tls.key" not in values:
                        return True
                    is_long_lived = spec.get("days", _VALIDITY_DAYS) > _RENEW_BEFORE.days
                    if is_long_lived and not _is_valid_long_enough(values["tls.crt"]):
                        return True
    return False


def _is_valid_long_enough(certificate: str | None) -> bool:
    """Return whether a PEM certificate exists and is not yet due for renewal."""
    if not certificate:
        return False
    return x509.load_pem_x509_certificate(certificate.encode()).not_valid_after_utc > datetime.now(UTC) + _RENEW_BEFORE


def _private_key_pem(key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> str:
    key_format, unencrypted = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, key_format, unencrypted).decode()


def _public_key_pem(private_key_pem: str) -> str:
    key = serialization.load_pem_private_key(private_key_pem.encode(), password=None).public_key()
    return key.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


class _CertificateAuthority:
    """A temporary CA that signs the certificates of one deployment. Its private key exists only in memory."""

    def __init__(self, namespace: str) -> None:
        self._namespace = namespace
        self._key = ec.generate_private_key(ec.SECP256R1())
        key_usage = x509.KeyUsage(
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
        constraints = x509.BasicConstraints(ca=True, path_length=0)
        self.certificate = self._sign_certificate(
            namespace, self._key.public_key(), _VALIDITY_DAYS, constraints, key_usage
        )

    def leaf(self, spec: Mapping[str, Any]) -> dict[str, str]:
        """Issue a certificate for `spec["name"]`, and return the Secret values `tls.crt` and `tls.key`.

        A server certificate also covers the Service's qualified DNS names and localhost.
        """
        name, key = str(spec["name"]), ec.generate_private_key(ec.SECP256R1())
        names: list[x509.GeneralName] = [x509.DNSName(name)]
        if "server" in spec["for"]:
            qualified = f"{name}.{self._namespace}"
            names += map(x509.DNSName, (qualified, f"{qualified}.svc", f"{qualified}.svc.cluster.local", "localhost"))
            names.append(x509.IPAddress(IPv4Address("127.0.0.1")))
        constraints, uses = x509.BasicConstraints(ca=False, path_length=None), [_KEY_USAGES[use] for use in spec["for"]]
        extensions = (constraints, x509.SubjectAlternativeName(names), x509.ExtendedKeyUsage(uses))
        return {
            "tls.crt": self._sign_certificate(name, key.public_key(), spec.get("days", _VALIDITY_DAYS), *extensions),
            "tls.key": _private_key_pem(key),
        }

    def _sign_certificate(
        self, name: str, key: ec.EllipticCurvePublicKey, days: int, *extensions: x509.ExtensionType
    ) -> str:
        """Return a PEM certificate for this name and public key, signed by the CA, that expires in `days` days."""
        expiry = datetime.now(UTC) + timedelta(days=days)
        builder = x509.CertificateBuilder(
            issuer_name=_common_name(self._namespace),
            subject_name=_common_name(name),
            public_key=key,
            serial_number=x509.random_serial_number(),
            not_valid_before=expiry - timedelta(days=_VALIDITY_DAYS) - _BACKDATE,
            not_valid_after=expiry,
        )
        authority_key_id = x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key())
        for extension in (x509.SubjectKeyIdentifier.from_public_key(key), authority_key_id, *extensions):
            critical = isinstance(extension, (x509.BasicConstraints, x509.KeyUsage))  # strict verifiers require this
            builder = builder.add_extension(extension, critical)
        return builder.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def _common_name(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
