"""Reads a store's credentials from where its profile says that they are."""

from __future__ import annotations

import base64
from collections.abc import Mapping

from holdfast.base.waiting import Unknown
from holdfast.kube import NotFound
from holdfast.profiles.tls import ClientTls
from holdfast.report.redaction import REDACTOR
from holdfast.scenario.platform.workloads import Workload

_VARIABLE = "env:"


def password_of(workload: Workload, place: str) -> str:
    """From <secret>/<key>, or from env:<VARIABLE> of its container. Raises Unknown when it is not there."""
    if not place.startswith(_VARIABLE):
        return workload.system.secret(place)
    value = _variables(workload).get(place.removeprefix(_VARIABLE))
    if value is None:
        remedy = "Name a variable that has its value in the pod or in a ConfigMap, or <secret>/<key>."
        raise Unknown(f"the credential {place} is not there in the pods of {workload.name}\nRemedy:    {remedy}")
    REDACTOR.register(value)
    return value


def name_at(workload: Workload, place: str) -> str:
    """A user's or a database's name from <secret>/<key>. It is not masked: messages need it."""
    secret, _, key = place.partition("/")
    try:
        return base64.b64decode(
            workload.system.cluster.get("secrets", secret, workload.system.namespace)["data"][key]
        ).decode()
    except (NotFound, KeyError):
        return workload.system.secret(place)  # which says what is missing


def tls_of(workload: Workload, tls: ClientTls | None) -> Mapping[str, str] | None:
    """As the observer takes it."""
    if tls is None:
        return None
    secret, told = workload.system.secret, {"public": ""} if tls.authority == "public" else {}
    if tls.authority and not told:
        told = {"authority": name_at(workload, tls.authority)}
    return {"certificate": secret(tls.certificate), "key": secret(tls.key), **told}


def _variables(workload: Workload) -> dict[str, str]:
    system, found = workload.system, dict[str, str]()
    containers = [one for body in system.parts.bodies(workload.name)[:1] for one in body["spec"]["containers"]]
    for container in (one for one in containers if one["name"] == workload.entry.container):
        for source in (one for one in container.get("envFrom", []) if "configMapRef" in one):
            data = system.cluster.get("configmaps", source["configMapRef"]["name"], system.namespace).get("data") or {}
            found |= {source.get("prefix", "") + name: value for name, value in data.items()}
        for one in container.get("env", []):
            if kept := one.get("valueFrom", {}).get("configMapKeyRef"):
                found[one["name"]] = system.configured(f"{kept['name']}/{kept['key']}")
            elif "value" in one:
                found[one["name"]] = one["value"]
    return found
