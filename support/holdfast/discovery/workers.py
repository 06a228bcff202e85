"""Recognises the workers of job queues, and proposes a `background` key for the websites that they may work for."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache

from holdfast.discovery.hints import first_matching_name, pattern
from holdfast.discovery.uses import referenced_names
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, program_of

_BACKGROUND_COMMENT = "add `job` and `running` to test background jobs; otherwise their scenario (WB-115) is skipped"


def with_workers(
    components: Sequence[DiscoveredComponent], programs: Sequence[DeclaredWorkload]
) -> list[DiscoveredComponent]:
    """Return the components, followed by the job workers among the remaining workloads in `programs`.

    A worker belongs to the websites that run its image, or else to those that share a Secret or host with it, or else
    to the only website.
    """
    covered: set[DeclaredWorkload] = set()
    for component in components:
        for workload in component.covers:
            covered.update(workload.parts)
    covers = {component.name: component.covers for component in components}
    workers: list[DiscoveredComponent] = []
    for workload in programs:
        if workload not in covered and workload.size:
            for worker in _detect_worker(workload):
                workers.append(replace(worker, name=f"{worker.name} worker") if worker.name in covers else worker)
    if not workers:
        return list(components)
    servers: dict[str, list[DeclaredWorkload]] = {}
    for site in components:
        if site.section == "web":
            servers[site.name] = [covers[name][0] for name in site.entry["workloads"]]
    workers_by_site: dict[str, list[str]] = {}
    references_of = cache(referenced_names)
    for worker in workers:
        for name in _sites_of(worker.covers[0], servers, references_of):
            workers_by_site.setdefault(name, []).append(worker.name)

    def add_background(site: DiscoveredComponent) -> DiscoveredComponent:
        """Return the website with a `background` key that lists its workers, if it has any."""
        names = workers_by_site.get(site.name)
        if not names:
            return site
        entry = {**site.entry, "background": {"workers": names}}
        return replace(site, entry=entry, comments={**site.comments, "background": _BACKGROUND_COMMENT})

    updated = [add_background(component) if component.section == "web" else component for component in components]
    return [*updated, *workers]


def is_worker(workload: DeclaredWorkload) -> bool:
    """Return whether the workload runs background jobs, by its command or its name."""
    return any(_detect_worker(workload))


def _detect_worker(workload: DeclaredWorkload) -> Iterator[DiscoveredComponent]:
    """Yield a profile entry if the workload is a job worker.

    A worker is recognised by its command or, if no Service leads to it, by its name.
    """
    commands = [(container, workload.sources(container).command) for container in workload.containers]
    known = [
        (container, queue) for container, text in commands if (queue := first_matching_name("workers.commands", text))
    ]
    container, queue = known[0] if known else (workload.containers[0], "")
    signature = f"{workload.name} {program_of(container)} {workload.sources(container).command}"
    by_name = pattern("workers.names").search(signature) and not pattern("workers.others").search(signature)
    if queue or (by_name and workload.kind == "Deployment" and not workload.active_services):
        entry = workload.entry(container)
        for scaler in workload.around.all("horizontalpodautoscalers"):
            target = scaler["spec"]["scaleTargetRef"]
            if target["name"] == workload.name and target["kind"] == workload.kind:
                entry["replicas"] = {"at_least": max(1, scaler["spec"].get("minReplicas", 1))}
        noun = "replicas" if workload.size > 1 else "replica"
        role = f"a worker of {queue}" if queue else "a worker, judging by its name"
        summary = f"a {workload.kind} with {workload.size} {noun}, {role}"
        yield DiscoveredComponent("workloads", workload.name, summary, entry, covers=[workload])


def _sites_of(
    worker: DeclaredWorkload,
    servers: Mapping[str, Sequence[DeclaredWorkload]],
    references_of: Callable[[DeclaredWorkload], set[str]],
) -> list[str]:
    """Return the names of the websites that a worker may work for. `servers` has each website's workloads."""
    for traits in (_images, references_of):
        names = [name for name in servers if any(traits(worker) & traits(server) for server in servers[name])]
        if names:
            return names
    return list(servers) if len(servers) == 1 else []


def _images(workload: DeclaredWorkload) -> set[str]:
    """Return the image of the workload's first container."""
    return {container.get("image", "") for container in workload.containers[:1]}
