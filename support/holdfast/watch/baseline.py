"""Updates the expected state after a team's change, so that later checks and the clean-up accept the new one."""

from __future__ import annotations

import contextlib

from holdfast.facts.redaction import mask_secrets
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.kube import ApiError
from holdfast.profiles import Profile
from holdfast.scenario.cleanup.drift import snapshot_config
from holdfast.scenario.cleanup.recovery import count_restarts, read_autoscaled_replicas
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.world import World


class Baseline:
    """The replica counts and Secrets before a change."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._system = world.installation
        self._replicas = self._read_replicas()
        self._secrets = self._system.platform.secrets_by_place(self._system.profile)

    def adopt_changes(self) -> list[str]:
        """Expect the platform as it is now. Return the rotated credentials with which the traffic had signed in."""
        rotated = []
        with contextlib.suppress(ApiError):  # the verdict on the traffic needs none of this
            rotated = self._adopt_secrets()
            self._adopt_replicas()
            if injector := find_injector(self._world):
                injector.config_before = snapshot_config(self._system)
                injector.restarts = count_restarts(self._system)
                injector.replicas_before = read_autoscaled_replicas(self._system)
        return rotated

    def _read_replicas(self) -> dict[str, int]:
        entries = self._system.profile.entries
        return {name: self._system.parts.state(name).desired for name, entry in entries.items() if not entry.autoscaler}

    def _adopt_replicas(self) -> None:
        """Put each changed replica count into the loaded profile, for the rest of the run."""
        counts = self._read_replicas()
        for workload in self._system.workloads:
            count = counts.get(workload.name)
            if not count or count == self._replicas[workload.name]:
                continue
            resized = workload.entry.model_copy(update={"replicas": count})
            for profile in (self._system.profile, self._world.suite.profile):
                _replace_entry(profile, workload.entry, resized)
            workload.entry = resized

    def _adopt_secrets(self) -> list[str]:
        """Mask the new values of the Secrets, and have the read-back and the clean-up sign in with them."""
        current = self._system.platform.secrets_by_place(self._system.profile)
        changed = {key: value for key, value in current.items() if self._secrets.get(key, value) != value}
        if not changed:
            return []
        mask_secrets(*changed.values())
        references = sorted({reference for _, reference in changed})
        in_use = []
        for workload in self._system.workloads:
            if isinstance(workload, StoreWorkload):
                workload.forget_credentials()
        for traffic in self._world.all_traffic:
            if isinstance(traffic, JourneyTraffic) and traffic.customer:
                cached = traffic.customer.shared.secrets
                in_use += [reference for reference in references if cached.pop(f"secret:{reference}", "")]
        if store := self._world.suite.profile.stores.get(self._world.subject):
            in_use += [reference for reference in references if f'"{reference}"' in store.model_dump_json()]
        return in_use


def _replace_entry(profile: Profile, old: object, new: object) -> None:
    for name, entry in {**profile.workloads, **profile.stores}.items():
        if entry is old:
            getattr(profile, profile.kind_of(name) or "workloads")[name] = new
