"""Recognises the workers of job queues, and proposes a `background` key for the websites that they may work for."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from holdfast.discovery.hints import first_matching_name, pattern
from holdfast.discovery.uses import referenced_names
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, program_of

_BACKGROUND_COMMENT = "add `job` and `running` to test background jobs; otherwise their scenario (WB-115) is skipped"


def with_workers(
    components: Sequence[DiscoveredComponent], programs: Sequence[DeclaredWorkload]
) -> list[DiscoveredComponent]:
    """Return the components, followed by the job workers among the remaining workloads in `programs`.

    A website gets a `background` key if it shares a dependency with a worker, or if it is the only website.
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
    worker_dependencies = {worker.name: _dependencies(worker.covers[0]) for worker in workers}
    site_count = sum(component.section == "web" for component in components)

    def add_background(site: DiscoveredComponent) -> DiscoveredComponent:
        """Return the website with a `background` key that lists its workers, if it has any."""
        site_dependencies: set[str] = set()
        for name in site.entry["workloads"]:
            for workload in covers[name]:
                site_dependencies |= _dependencies(workload)
        names = [name for name, used in worker_dependencies.items() if site_count == 1 or used & site_dependencies]
        if not names:
            return site
        entry = {**site.entry, "background": {"workers": names}}
        return replace(site, entry=entry, comments={**site.comments, "background": _BACKGROUND_COMMENT})

    updated = [add_background(component) if component.section == "web" else component for component in components]
    return [*updated, *workers]


def _detect_worker(workload: DeclaredWorkload) -> Iterator[DiscoveredComponent]:
    """Yield a profile entry if the workload is a job worker.

    A worker is recognised by its command or, if it has no Service, by its name.
    """
    commands = [(container, workload.sources(container).command) for container in workload.containers]
    known = [
        (container, queue) for container, text in commands if (queue := first_matching_name("workers.commands", text))
    ]
    container, queue = known[0] if known else (workload.containers[0], "")
    signature = f"{workload.name} {program_of(container)} {workload.sources(container).command}"
    by_name = pattern("workers.names").search(signature) and not pattern("workers.others").search(signature)
    if queue or (by_name and workload.kind == "Deployment" and not workload.services):
        entry = workload.entry(container)
        for scaler in workload.around.all("horizontalpodautoscalers"):
            target = scaler["spec"]["scaleTargetRef"]
            if target["name"] == workload.name and target["kind"] == workload.kind:
                entry["replicas"] = {"at_least": max(1, scaler["spec"].get("minReplicas", 1))}
        noun = "replicas" if workload.size > 1 else "replica"
        role = f"a worker of {queue}" if queue else "a worker, judging by its name"
        summary = f"a {workload.kind} with {workload.size} {noun}, {role}"
        yield DiscoveredComponent("workloads", workload.name, summary, entry, covers=[workload])


def _dependencies(workload: DeclaredWorkload) -> set[str]:
    """Return the image, Secrets and hosts that a workload uses. A website usually shares some with its workers."""
    return {*referenced_names(workload), *(f"image {container.get('image')}" for container in workload.containers[:1])}
