"""The `Platform` of a profile without `cluster` and `compose`. It has no instances, and no faults."""

# ruff: noqa: ARG002 - most questions have the same answer, whatever is asked about

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence, Set
from typing import Any, NoReturn

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.limits import Limits
from holdfast.base.settings import RunSettings
from holdfast.facts.redaction import REDACTOR
from holdfast.faults.base import FaultRunner
from holdfast.faults.stop import StopMonitor
from holdfast.observer.bundle import require_client_libraries
from holdfast.observer.observer import Observer, SingleObserver
from holdfast.platforms.base import Platform
from holdfast.platforms.faults import FaultSession
from holdfast.platforms.instances import InstanceReader, Pod
from holdfast.platforms.remote.reachability import require_reachable
from holdfast.profiles import Profile
from holdfast.profiles.values import REMOTE
lazy from holdfast.observer.on_host import HostAgent

_NO_FAULTS = "it injects a fault, which needs a profile with `cluster` or `compose`"
_NO_INSTANCES = "it looks at the system's instances, which needs a profile with `cluster` or `compose`"
_NEEDS_OF_FAULTS = ("node_agent", "freezing", "fault_proxy")
_NEEDS_OF_INSTANCES = ("exec", "instance_access")


class RemotePlatform(Platform):
    """Websites and stores as any client sees them. The constructor raises Refusal if one cannot be reached."""

    noun = "this machine"

    def __init__(self, profiles: Mapping[str, Profile]) -> None:
        require_reachable(profiles.values())
        self._profiles = profiles
        self._agent: HostAgent | None = None

    @property
    def name(self) -> str:
        return REMOTE

    @property
    def location(self) -> str:
        return f"at {self._addresses}"

    @property
    def _addresses(self) -> str:
        addresses: list[str] = []
        for profile in self._profiles.values():
            addresses += [site.url for site in profile.web.values()]
            addresses += [str(store.external) for store in profile.external_stores.values()]
        return ", ".join(dict.fromkeys(addresses)) or "the addresses in its commands"

    def instances(self, profile: Profile) -> InstanceReader:
        return _NoInstances(profile)

    def exec(self, *arguments: Any, **options: Any) -> NoReturn:
        raise Skipped(_NO_INSTANCES)

    def logs(self, *arguments: Any, **options: Any) -> NoReturn:
        raise Skipped(_NO_INSTANCES)

    def settings(self, namespace: str, source: str) -> NoReturn:
        raise Skipped(_NO_INSTANCES)

    def secret(self, namespace: str, place: str) -> str:
        """Return the variable that `env:<VARIABLE>` names, from holdfast's own environment."""
        variable = place.removeprefix("env:")
        if variable == place:
            remedy = "Without `cluster` or `compose`, there are no Secrets: write env:<VARIABLE> instead."
        elif value := os.environ.get(variable):
            return value
        else:
            remedy = f"Set the environment variable {variable}."
        raise Unknown(Explanation(f"the credential {place} was not found", remedies=[remedy]))

    def stored_secrets(self, profile: Profile) -> list[str]:
        secrets = [os.environ.get(name, "") for name in profile.credential_variables]
        for site in profile.web.values():
            secrets += site.secrets
        return list(filter(None, secrets))

    def start_observer(self, profiles: Collection[Profile], run: str, limits: Limits) -> Observer:
        self._agent = HostAgent()
        return SingleObserver(self._agent, run)

    @property
    def faults(self) -> NoReturn:
        raise Skipped(_NO_FAULTS)

    @property
    def why_no_faults(self) -> str:
        return _NO_FAULTS

    def open_faults(self, profile: Profile, settings: RunSettings, limits: Limits, stop: StopMonitor) -> FaultSession:
        return _CommandSession()

    def why_skipped(self, profile: Profile, tags: Set[str], needs: Sequence[str], run: str) -> str:
        if _NO_FAULTS in (self.why_unmet(profile, need) for need in needs):  # no key of the profile would help
            return _NO_FAULTS
        return super().why_skipped(profile, tags, needs, run)

    def why_unmet(self, profile: Profile, need: str) -> str:
        if need in _NEEDS_OF_FAULTS or need.endswith(".fail_over"):
            return _NO_FAULTS
        return _NO_INSTANCES if need in _NEEDS_OF_INSTANCES else super().why_unmet(profile, need)

    def prepare(self, profile: Profile, scenarios: Sequence[Set[str]]) -> Profile:
        require_client_libraries([profile])
        REDACTOR.register(*self.stored_secrets(profile))
        return profile

    def properties(self) -> dict[str, str]:
        return {"context": self._addresses, "platform": self.name}

    def end_run(self) -> None:
        if self._agent:
            self._agent.close()


class _NoInstances(InstanceReader):
    def pods(self, word: str) -> list[Pod]:
        return []

    def state(self, word: str) -> NoReturn:
        raise Skipped(_NO_INSTANCES)


class _NoFaultRunner(FaultRunner):
    def __init__(self) -> None:
        self.open = []

    def check(self, namespace: str) -> None:
        """Allow the scenario to go on to a command: that the profile has it is the opt-in."""

    def check_reach(self, *arguments: Any) -> NoReturn:
        raise Skipped(_NO_FAULTS)

    def inject(self, *arguments: Any, **options: Any) -> NoReturn:
        raise Skipped(_NO_FAULTS)


class _CommandSession:
    """The `FaultSession` in which the profile's commands run. There is nothing to lock or to revert."""

    runner = _NoFaultRunner()

    def check_lease(self) -> None:
        """Do nothing."""

    def release(self) -> None:
        """Do nothing."""
