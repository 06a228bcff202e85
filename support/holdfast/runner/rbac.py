"""The RBAC permissions of a run: checked before it begins, and printed as roles for an administrator."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.faults import drain
from holdfast.kube import Cluster
from holdfast.kube.kinds import Json, kind_of
from holdfast.kube.rbac import Permission, lacking, may_do_anything
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.runner.subjects import runs_for

_TABLE = Path(__file__).with_name("rbac.yaml")
ALWAYS = "look"
_WELCOME = ("metrics", "causes", "forwarding")  # always granted, and demanded only where a scenario needs it
# Tags of scenarios -> the use of the table that they need beyond it.
_USES = {
    "disruptive": "faults",
    "destructive": "faults",
    "needs.metrics": "metrics",
    "needs.network_policies": "fences",
    "needs.own.clusters": "clusters",
    "needs.node_power": "machines",
    "needs.node_network": "machines",
}
# Printed with `faults` and never demanded: an account without them skips only what needs them.
_WITH_FAULTS = ("crashes", "rollouts", "drains", "node_agent")
_PRIVILEGED = {"pod-security.kubernetes.io/enforce": "privileged"}
_SHOWN = 6  # permissions named in one error; an account that lacks more has no role at all
_API = "rbac.authorization.k8s.io"
_NAME = "holdfast-suite"  # of the roles
_ACCOUNT = "suite"
_WIDTH = 120  # columns of the printed manifest


def uses() -> list[str]:
    """What rights are for, in the table's order: `look` is part of every run."""
    return list(_table())


def uses_of(tags: Iterable[Collection[str]], absent: Collection[str] = ()) -> list[str]:
    """The uses that scenarios with these tags have, but for those whose means are absent: they are skipped."""
    found = {_USES[tag] for one in tags for tag in one if tag in _USES} - set(absent)
    return [use for use in uses() if use == ALWAYS or use in found]


def uses_promised(profile: Profile, *, machines: bool = True) -> list[str]:
    """The uses that the scenarios have that this platform promises. `machines`: whether any could be made to fail."""
    promised = [feature for file, feature in features_of() if runs_for(file, profile)]
    tags = [{str(tag) for tag in one.effective_tags} for feature in promised for one in feature.walk_scenarios()]
    return uses_of(tags, without_means(profile, machines=machines))


def without_means(profile: Profile, *, machines: bool) -> list[str]:
    """The uses whose scenarios are skipped on this platform. `machines`: whether any could be made to fail."""
    means = {
        "machines": machines,
        "fences": not profile.lacks.network_policies,
        "clusters": profile.own.get("clusters"),
    }
    return [use for use, there in means.items() if not there]


def rights_of(profile: Profile, chosen: Iterable[str]) -> list[Permission]:
    """Each right of these uses, once."""
    places = _places(profile)
    of_stores = [rules for store in profile.stores.values() for rules in store.rbac()]
    found = (
        _right(verb, kind, places[place])
        for use in chosen
        for place, rules in (*_table()[use].items(), *(("system", one.get(use, {})) for one in of_stores))
        if place in places
        for verbs, kinds in rules.items()
        for verb in verbs.split()
        for kind in kinds
    )
    return list(dict.fromkeys(found))


def demand(cluster: Cluster, profile: Profile, chosen: Iterable[str]) -> None:
    """Raises Refusal MISSING_RIGHT, naming what the account may not, when it lacks a right of these uses."""
    if may_do_anything(cluster):
        return
    missing = [str(right) for right in lacking(cluster, rights_of(profile, chosen))]
    if missing:
        more = f" and {len(missing) - _SHOWN} more" if len(missing) > _SHOWN else ""
        raise Refusal(
            f"This account may not {', '.join(missing[:_SHOWN])}{more}.",
            "Have them granted: `holdfast rights` prints the roles; or choose scenarios that need less.",
            ExitCode.MISSING_RIGHT,
        )


def manifest(needed: Iterable[tuple[Profile, Iterable[str]]], user: str = "") -> str:
    """The suite's namespace and roles with exactly the rights of these profiles and uses, as YAML for `kubectl apply`.

    They are given to `user`, or else to an account of the cluster made for the suite.
    """
    account = {"kind": "ServiceAccount", "name": _ACCOUNT, "namespace": NAMESPACE}
    subject = {"kind": "User", "name": user, "apiGroup": _API} if user else account
    rights = list(dict.fromkeys(one for profile, chosen in needed for one in rights_of(profile, _granted(chosen))))
    own = _metadata(NAMESPACE, None)
    own["labels"] |= _PRIVILEGED if Permission("create", "pods", NAMESPACE, "exec") in rights else {}  # the node agent
    bodies: list[Json] = [{"apiVersion": "v1", "kind": "Namespace", "metadata": own}]
    if not user:
        bodies.append({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": _metadata(_ACCOUNT, NAMESPACE)})
    by_place: dict[str | None, list[Permission]] = {}
    for right in rights:
        by_place.setdefault(right.namespace, []).append(right)
    for place, some in by_place.items():
        bodies += _role(place, some, subject)
    bodies += drain.account() if Permission("patch", "nodes") in rights else []
    return yaml.safe_dump_all(bodies, sort_keys=False, width=_WIDTH)


def _granted(chosen: Iterable[str]) -> list[str]:
    """With the uses that no run demands before it begins."""
    found = [*chosen, *_WELCOME]
    return [*found, *_WITH_FAULTS] if "faults" in found else found


@cache
def _table() -> Mapping[str, Mapping[str, Mapping[str, list[str]]]]:
    found: Mapping[str, Any] = yaml.safe_load(_TABLE.read_text(encoding="utf-8"))
    return found


def _places(profile: Profile) -> dict[str, str | None]:
    """Word of the table -> namespace, None for the whole cluster; an unnamed ingress controller is looked up."""
    home = profile.cluster.namespace
    places: dict[str, str | None] = {"cluster": None, "system": home, "own": NAMESPACE}
    places |= {section: home for section in ("web", "quota") if getattr(profile, section)}
    places |= {"daemonsets": home} if any(one.daemonset for one in profile.entries.values()) else {}
    places |= {"pull_secret": None, "own_pull_secret": NAMESPACE} if profile.observer.pull_secret else {}
    places |= {"web_anywhere": None} if profile.web else {}
    places |= {"clusters": None} if profile.own.get("clusters") else {}
    places |= {"agent": NAMESPACE} if profile.allow.node_agent else {}
    if not (profile.lacks.evict or profile.lacks.destructive):
        places |= {"nodes": None} | ({"all_pods": None} if profile.allow.drain else {})
    for site in profile.web.values():
        if not (site.address or site.service):
            places["entrance"] = site.entrance
    return places


def _right(verb: str, word: str, namespace: str | None) -> Permission:
    kind, _, name = word.partition("@")
    kind, _, subresource = kind.partition("/")
    return Permission(verb, kind, namespace, subresource, name)


def _role(place: str | None, rights: Collection[Permission], subject: Json) -> Iterator[Json]:
    kind = "Role" if place else "ClusterRole"
    head = {"apiVersion": f"{_API}/v1", "kind": kind, "metadata": _metadata(_NAME, place)}
    yield {**head, "rules": _rules(rights)}
    reference = {"apiGroup": _API, "kind": kind, "name": _NAME}
    yield {**head, "kind": f"{kind}Binding", "roleRef": reference, "subjects": [subject]}


def _rules(rights: Iterable[Permission]) -> list[Json]:
    """Rules of RBAC: kinds of one group with the same verbs share one."""
    verbs: dict[tuple[str, str, str], list[str]] = {}
    for right in rights:
        known = kind_of(right.kind)
        resource = f"{known.plural}/{right.subresource}" if right.subresource else known.plural
        verbs.setdefault((known.group, resource, right.name), []).append(right.verb)
    shared: dict[tuple[str, tuple[str, ...], str], list[str]] = {}
    for (group, resource, name), allowed in verbs.items():
        shared.setdefault((group, tuple(sorted(allowed)), name), []).append(resource)
    return [
        {"apiGroups": [group], "resources": sorted(resources), "verbs": list(allowed)}
        | ({"resourceNames": [name]} if name else {})
        for (group, allowed, name), resources in sorted(shared.items())
    ]


def _metadata(name: str, namespace: str | None) -> Json:
    own = {"name": name, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    return own | ({"namespace": namespace} if namespace else {})
