"""The key `tls` of a store."""

from __future__ import annotations

from typing import Any, ClassVar, Literal

from pydantic import model_validator

from holdfast.profiles.section import Section
from holdfast.profiles.values import SecretKeyOrEmpty


class ClientTls(Section):
    """TLS for a store.

    Write `true` if it needs no client certificate. A store outside the cluster gets verified TLS by default, and
    `false` opts out of that.
    """

    UNTRUSTED_REMEDY: ClassVar[str] = (
        "Set `tls.authority` to the server's CA, and `external.host` to a name in its certificate. "
        "To send the password without verifying the server, set `tls.verify` to false."
    )

    certificate: SecretKeyOrEmpty = ""
    """<secret>/<key> of the client certificate, such as cache-tls/tls.crt"""
    key: SecretKeyOrEmpty = ""
    """<secret>/<key> of the client certificate's private key"""
    authority: Literal["public"] | SecretKeyOrEmpty = ""
    """<secret>/<key> of the CA certificates that verify the server and its name, or `public` for the public CAs,
    which is the default outside the cluster. It needs `external`"""
    verify: bool = True
    """whether a server outside the cluster must be verified. With `false`, the connection is only encrypted"""

    @model_validator(mode="after")
    def _require_certificate_with_key(self) -> ClientTls:
        if bool(self.certificate) != bool(self.key):
            raise ValueError("name both certificate and key, or neither")
        if self.authority and not self.verify:
            raise ValueError("with `verify: false`, `authority` would not be used; keep one of the two")
        return self


def section_from_boolean(given: Any) -> Any:
    """Let a section be written as a boolean: `true` becomes {}, so that defaults apply, and `false` becomes None."""
    if isinstance(given, bool | str) and (word := str(given).lower()) in ("true", "yes", "false", "no"):
        return {} if word in ("true", "yes") else None
    return given
