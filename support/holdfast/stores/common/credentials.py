"""Reads a store's credentials from the Secrets and environment variables that its profile names."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.facts.redaction import REDACTOR
from holdfast.kube import Json
from holdfast.profiles.external import External
from holdfast.profiles.tls import ClientTls
from holdfast.scenario.platform.workloads import InstallationView, Workload

_VARIABLE_PREFIX = "env:"


def password_of(workload: Workload, place: str) -> str:
    """Read a password from `<secret>/<key>` or the container's `env:<VARIABLE>`. Raise Unknown if it is missing."""
    if not (place.startswith(_VARIABLE_PREFIX) and workload.entry.has_pods):
        return workload.system.secret(place)
    password = _environment_of(workload).get(place.removeprefix(_VARIABLE_PREFIX))
    if password is None:
        headline = f"the credential {place} was not found in the pods of {workload.name}"
        remedy = "In the profile, use <secret>/<key>, or a variable that is set in the pod spec or in a ConfigMap."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    REDACTOR.register(password)
    return password


def read_unmasked_secret(workload: Workload, place: str) -> str:
    """Read the name of a user or a database from `<secret>/<key>`. It is not masked, because messages need it."""
    return workload.system.platform.secret(workload.system.namespace, place)


def tls_of(workload: Workload, tls: ClientTls | None) -> Mapping[str, str] | None:
    """Load the client certificate, key and CA that `tls` names from their Secrets. Return None if TLS is not required.

    Credentials go to a store outside the cluster only over verified TLS, unless its entry says `tls: false` or
    `tls: {verify: false}`.
    """
    must_verify = not _opts_out(workload, tls) and not (tls and tls.authority) and _sends_credentials_outside(workload)
    if tls is None and not must_verify:
        return None
    tls = tls or ClientTls()
    trust = {}
    if must_verify or tls.authority == "public":
        trust["public"] = ""
    elif tls.authority:
        trust["authority"] = read_unmasked_secret(workload, tls.authority)
    return {"certificate": workload.system.secret(tls.certificate), "key": workload.system.secret(tls.key), **trust}


def require_hosts_in_cluster(workload: Workload, tls: ClientTls | None, hosts: Iterable[str]) -> None:
    """Raise Unknown if a host that the store's pods advertise is outside the cluster, unless its entry opts out.

    Call it before sending a password there. The certificates of pods are not verified.
    """
    if _opts_out(workload, tls):
        return
    system = workload.system
    pod_ips = {pod.ip for pod in workload.pods()}

    def is_inside(host: str) -> bool:
        if not system.platform.is_kubernetes:
            return host in pod_ips or any(host in pod.other_hosts for pod in workload.pods())
        return host in pod_ips or system.platform.is_internal(host, [system.namespace], system.observer.ask_dns)

    for host in hosts:
        if not (is_inside(host) or all(map(is_inside, system.observer.ask_dns(host)))):
            headline = f"{workload.name} advertises {host}, which is outside the system, so no password was sent there"
            remedy = (
                "Use a port that advertises the names of its pods. To send the password to that host, "
                "set `tls: {verify: false}`, or `tls: false` if it has no TLS."
            )
            raise Unknown(Explanation(headline, remedies=[remedy]))


def _opts_out(workload: Workload, tls: ClientTls | None) -> bool:
    return not tls.verify if tls else "tls" in workload.entry.model_fields_set


def _sends_credentials_outside(workload: Workload) -> bool:
    entry, system = workload.entry, workload.system
    external = getattr(entry, "external", None)
    if not isinstance(external, External):
        return False
    account = getattr(entry, "account", None)
    has_no_password = getattr(entry, "password", None) == "" or getattr(account, "secret", None) == ""
    if has_no_password:
        return False
    return not system.platform.is_internal(external.host, [system.namespace], system.observer.ask_dns)


def _environment_of(workload: Workload) -> dict[str, str]:
    """Return the variables of the server's container in the workload's first pod."""
    system = workload.system
    if not system.platform.is_kubernetes:
        return dict(system.platform.settings(system.namespace, workload.entry.name))
    pods = system.parts.pod_objects(workload.name)
    if pods:
        for container in pods[0]["spec"]["containers"]:
            if container["name"] == workload.entry.container:
                return _variables_of(workload.system, container)
    return {}


def _variables_of(system: InstallationView, container: Json) -> dict[str, str]:
    """Return the variables whose values are in the pod's spec or in a ConfigMap."""
    variables: dict[str, str] = {}
    for source in container.get("envFrom", []):
        if "configMapRef" in source:
            config_map = system.cluster.get("configmaps", source["configMapRef"]["name"], system.namespace)
            for name, value in (config_map.get("data") or {}).items():
                variables[source.get("prefix", "") + name] = value
    for variable in container.get("env", []):
        reference = variable.get("valueFrom", {}).get("configMapKeyRef")
        if reference:
            variables[variable["name"]] = system.configured(f"{reference['name']}/{reference['key']}")
        elif "value" in variable:
            variables[variable["name"]] = variable["value"]
    return variables
