"""What a website's certificate is verified against: the profile's private CA, and the names of the website."""

from __future__ import annotations

from holdfast.base.waiting import Unknown
from holdfast.kube.lookups import stored_certificates
from holdfast.scenario.platform.installation import Installation


def private_ca(system: Installation) -> list[str]:
    """The certificates of the profile's private CA, if it names one. Raises Unknown when they cannot be read."""
    if not (place := system.profile.site.authority):
        return []
    if not (found := stored_certificates(system.cluster, place, system.namespace)):
        raise Unknown(
            f"no Secret or ConfigMap in {system.namespace} has a PEM certificate at {place}: "
            "correct the key `authority` of the website in the profile"
        )
    return found


def names_of(system: Installation) -> list[str]:
    """A Service has several names, and its certificate needs only the one by which it is called."""
    site = system.profile.site
    inside = f"{site.service}.{system.namespace}"
    return [site.hostname, *([inside, f"{inside}.svc", f"{inside}.svc.cluster.local"] if site.service else [])]
