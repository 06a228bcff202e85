"""What a website's certificate is verified against: the profile's private CA, and the names of the website."""

from __future__ import annotations

from holdfast.base.errors import Unknown
from holdfast.kube.lookups import stored_certificates
from holdfast.scenario.platform.installation import Installation


def private_ca(system: Installation) -> list[str]:
    """Return the certificates of the profile's private CA, if it names one. Raise Unknown if they cannot be read."""
    reference = system.profile.site.authority
    if not reference:
        return []
    certificates = stored_certificates(system.cluster, reference, system.namespace)
    if not certificates:
        raise Unknown(
            f"no Secret or ConfigMap in {system.namespace} has a PEM certificate at {reference}: "
            "correct the key `authority` of the website in the profile"
        )
    return certificates


def website_host_names(system: Installation) -> list[str]:
    """Return the website's host names. A Service has several, and its certificate needs only one of them."""
    site = system.profile.site
    names = [site.hostname]
    if site.service:
        service = f"{site.service}.{system.namespace}"
        names += [service, f"{service}.svc", f"{service}.svc.cluster.local"]
    return names
