"""The RBAC permissions of a run: checked before it begins, and printed as roles for an administrator."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_that_may_run
from holdfast.faults import drain, janitor
from holdfast.kube import Cluster
from holdfast.kube.rbac import Permission, lacking, may_do_anything
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.runner import rbac_manifest
from holdfast.runner.subjects import runs_for

_TABLE = Path(__file__).with_name("rbac.yaml")
ALWAYS, RESTORES = "look", "restores"
_WELCOME = ("metrics", "causes", "forwarding", "tidying")  # always granted, demanded only where a scenario needs it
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
_WITH_FAULTS = ("crashes", "rollouts", "drains", "node_agent", "uninstall")
# These change things cluster-wide: printed only with `allow.namespaces`, and an account without them skips.
IN_NAMESPACES = ("fences", "clusters")
AGENT = Permission("create", "pods", NAMESPACE, "exec")  # only the node agent needs it
_SHOWN = 6  # permissions named in one error; an account that lacks more has no role at all
_WIDTH = 120  # columns of the printed manifest


def uses() -> list[str]:
    """What rights are for, in the table's order: `look` is part of every run."""
    return list(_table())


def uses_of(tags: Iterable[Collection[str]], absent: Collection[str] = ()) -> list[str]:
    """The uses that scenarios with these tags have, but for those whose means are absent: they are skipped."""
    each = ({_use_of(tag) for tag in one} for one in tags)
    found = {use for some in each if not (RESTORES in some and RESTORES in absent) for use in some} - set(absent)
    return [use for use in uses() if use == ALWAYS or use in found]


def _use_of(tag: str) -> str:
    return RESTORES if tag.startswith("needs.") and tag.endswith(".restore") else _USES.get(tag, "")


def uses_promised(profile: Profile, *, machines: bool = True) -> list[str]:
    """The uses that the scenarios have that this platform promises. `machines`: whether any could be made to fail."""
    promised = [feature for file, feature in features_that_may_run() if runs_for(file, profile)]
    tags = [{str(tag) for tag in one.effective_tags} for feature in promised for one in feature.walk_scenarios()]
    return uses_of(tags, without_means(profile, machines=machines))


def without_means(profile: Profile, *, machines: bool) -> list[str]:
    """The uses whose scenarios are skipped on this platform. `machines`: whether any could be made to fail."""
    outside = profile.outside.values()
    only_asked = outside and not (profile.entries or profile.web)
    means = {
        "faults": not only_asked or any(one.fail_over or getattr(one, "restore", None) for one in outside),
        "machines": machines and not only_asked,
        "fences": not profile.lacks.network_policies,
        "clusters": profile.own.get("clusters"),
        RESTORES: _copies(profile),
    }
    return [use for use, there in means.items() if not there]


def rights_of(profile: Profile, chosen: Iterable[str]) -> list[Permission]:
    """Each right of these uses, once."""
    places, copies = _places(profile), _copies(profile)
    chosen = [use for use in chosen if use != RESTORES or copies]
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
    return list(dict.fromkeys([*found, *(_in_copies(profile) if RESTORES in chosen else ())]))


def _copies(profile: Profile) -> list[tuple[str, Sequence[str]]]:
    """Each namespace for a restored copy, with the custom resources that are made there."""
    return [one for store in profile.stores.values() for one in store.restored_in().items()]


def _in_copies(profile: Profile) -> Iterator[Permission]:
    for place, custom in _copies(profile):
        for verbs, kinds in _table()[RESTORES]["copies"].items():
            yield from (_right(verb, kind, place) for verb in verbs.split() for kind in kinds)
        for kind in custom:
            yield from (Permission(verb, kind, place) for verb in ("get", "list", "create", "delete"))
            yield Permission("get", kind, profile.cluster.namespace)


def demand(cluster: Cluster, profile: Profile, chosen: Iterable[str]) -> None:
    """Raises Refusal MISSING_RIGHT, naming what the account may not, when it lacks a right of these uses."""
    if may_do_anything(cluster):
        return
    demanded = rights_of(profile, (use for use in chosen if use not in IN_NAMESPACES))
    missing = [str(right) for right in lacking(cluster, demanded)]
    if missing:
        more = f" and {len(missing) - _SHOWN} more" if len(missing) > _SHOWN else ""
        raise Refusal(
            f"This account may not {', '.join(missing[:_SHOWN])}{more}.",
            "Have them granted: `holdfast rights` prints the roles; or choose scenarios that need less.",
            ExitCode.MISSING_RIGHT,
        )


def why_not(cluster: Cluster, profile: Profile, use: str) -> str:
    """Why the scenarios of a use that needs `allow.namespaces` are skipped; empty when the account may all of it."""
    if may_do_anything(cluster):
        return ""
    allowing = profile.model_copy(update={"allow": profile.allow.model_copy(update={"namespaces": "asked"})})
    if not (missing := lacking(cluster, rights_of(allowing, [use]))):
        return ""
    consent = "" if profile.allow.namespaces else " if the profile has `allow: {namespaces: ...}`"
    return f"this account may not {missing[0]} in the whole cluster: `holdfast rights` prints the roles{consent}"


def manifest(needed: Iterable[tuple[Profile, Iterable[str]]], user: str = "", *, privileged: bool = False) -> str:
    """The suite's namespace and roles with exactly the rights of these profiles and uses, as YAML for `kubectl apply`.

    They are given to `user`, or else to an account of the cluster made for the suite. `privileged`: the namespace
    admits privileged pods although none of these profiles needs that.
    """
    by_home: dict[str, list[Permission]] = {}
    every_use: set[str] = set()
    for profile, chosen in needed:
        every_use.update(granted := _granted(chosen))
        by_home.setdefault(profile.cluster.namespace, []).extend(rights_of(profile, granted))
    rights = {right for some in by_home.values() for right in some}
    bodies = rbac_manifest.shared(user, privileged=privileged or AGENT in rights)
    bodies += [body for home, some in by_home.items() for body in rbac_manifest.roles(home, some, user)]
    bodies += drain.account() if Permission("patch", "nodes") in rights else []
    bodies += janitor._node_reader() if "machines" in every_use else []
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
    places |= {"web_anywhere": None} if profile.web else {}
    if profile.allow.namespaces:
        places |= {"namespaces": None} | ({"clusters": None} if profile.own.get("clusters") else {})
        places |= {"pull_secret": None, "own_pull_secret": NAMESPACE} if profile.observer.pull_secret else {}
    places |= {"agent": NAMESPACE} if profile.allow.node_agent else {}
    if profile.allow.cordons and not (profile.lacks.evict or profile.lacks.destructive):
        places |= {"nodes": None} | ({"all_pods": None} if profile.allow.drain else {})
    for site in profile.web.values():
        if not (site.address or site.service):
            places["entrance"] = site.entrance
    return places


def _right(verb: str, word: str, namespace: str | None) -> Permission:
    kind, _, name = word.partition("@")
    if "." in kind.partition("/")[0] and kind.count("/") > 1:  # <group>/<version>/<plural>
        return Permission(verb, kind, namespace, "", name)
    kind, _, subresource = kind.partition("/")
    return Permission(verb, kind, namespace, subresource, name)
