"""The findings of a namespace's manifests, by the names that a profile gives its entries."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from holdfast.discovery.applications import assess_applications
from holdfast.discovery.changes import mended, with_health_page
from holdfast.discovery.discover import described, with_pod_data
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.ways import missed
from holdfast.discovery.workload import Found, workloads
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection


def declared_in(around: Namespace, profile: Profile) -> dict[str, list[Finding]]:
    """What `holdfast discover` finds, of each workload, store and website that the profile names."""
    found = described(around, workloads(around))
    own = entries_in(around, profile, found)
    by_url = {(one.entry["url"], one.entry.get("page", "/")): one.findings for one in found if one.section == "web"}
    of_entries = {name: _agreeing(own.get(name), entry) for name, entry in profile.entries.items()}
    companions = {its for name, store in profile.stores.items() for its in store.companions(name)}
    of_sites = {name: by_url.get((site.url, site.page), []) for name, site in profile.web.items()}
    return {
        name: [*of_entries.get(name, ()), *of_sites.get(name, ())]
        for name in (*of_entries, *of_sites)
        if name not in companions  # what is wrong with them is told of their store
    }


def entries_in(around: Namespace, profile: Profile, found: Sequence[Found]) -> dict[str, Found]:
    """What was found, by the profile's names; also a website's workload to which no route leads, as behind a proxy."""
    by_workload = {name: one for one in found for its in one.covers[:1] for name in its.names}
    serving = (profile.entry(name) for site in profile.web.values() for name in site.workloads)
    behind = {(one.kind, one.name): one.container for one in serving if one.name not in by_workload}
    for one in (one for one in workloads(around) if (one.kind, one.name) in behind) if behind else ():
        container = next(
            (its for its in one.containers if its["name"] == behind[one.kind, one.name]), one.containers[0]
        )
        own = Found("workloads", one.name, "", {"container": container["name"]}, covers=[one])
        by_workload[one.name] = replace(own, risks=mended(own, rules.check_application(one, container)))
    unrecognised = {(entry.kind, entry.name) for entry in profile.workloads.values() if entry.name not in by_workload}
    for workload in workloads(around) if unrecognised else ():
        if (workload.kind, workload.name) in unrecognised:
            by_workload[workload.name] = Found("", workload.name, "", {}, covers=[workload])
    entries = {name: by_workload[entry.name] for name, entry in profile.entries.items() if entry.name in by_workload}
    applications = {
        name: with_health_page(entry, profile.workloads[name])
        for name, entry in entries.items()
        if name in profile.workloads
    }
    assess_applications(around, applications, profile)
    return entries | {name: with_pod_data(entry) for name, entry in applications.items()}


def declared_of(around: Namespace, kind: str, store: StoreSection) -> list[Finding]:
    """Those of one store."""
    found = discovered(around, kind, store)
    return mended(found, _agreeing(found, store))


def discovered(around: Namespace, kind: str, store: StoreSection) -> Found | None:
    """What `holdfast discover` finds of one store. All of its kind are discovered at once, and once."""
    if kind not in around.discovered:
        found = KINDS[kind].discover(around, workloads(around))
        around.discovered[kind] = {name: one for one in found for its in one.covers[:1] for name in its.names}
    return around.discovered[kind].get(store.name)


def _agreeing(found: Found | None, entry: object) -> list[Finding]:
    """The profile may name a failover manager that `discover` does not recognise, and may miss a way in."""
    if found is None:
        return []
    agreed = (one for one in found.findings if not (one.rule is rules.NO_FAILOVER and getattr(entry, "failover", None)))
    return [*agreed, *missed(found, entry)]
