"""`Platform`: the few questions that holdfast asks of the place where a system runs."""

# ruff: noqa: ARG002 - the arguments are for the subclasses

from __future__ import annotations

import ipaddress
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence, Set
from contextlib import AbstractContextManager, nullcontext
from datetime import UTC, datetime
from typing import Any

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.limits import Limits
from holdfast.base.settings import RunSettings
from holdfast.clusters.base import NodeFaults
from holdfast.facts.attach import Attachment
from holdfast.faults.stop import StopMonitor
from holdfast.kube import Cluster
from holdfast.kube.clock import precise_timestamp
from holdfast.kube.execution import ExecResult
from holdfast.kube.lookups import certificates_in
from holdfast.observer.observer import Observer
from holdfast.platforms.faults import FaultBuilder, FaultSession
from holdfast.platforms.instances import InstanceLog, InstanceReader
from holdfast.profiles import Profile
lazy from holdfast.facts.stored_secrets import OutputMasker
lazy from holdfast.kube.locality import Resolve
lazy from holdfast.observer.leftovers import LeftoverBook
lazy from holdfast.platforms.local_leftovers import LocalBook

ConfigSnapshot = Mapping[str, Mapping[str, Any]]  # "deployments orders" -> dotted name of a setting -> value

# The tags @needs.<name> that only Kubernetes can meet.
KUBERNETES_NEEDS = {
    "kubernetes",
    "nodes.2",
    "nodes.3",
    "zones",
    "node_power",
    "node_network",
    "node_loss",
    "drain",
    "evict",
    "metrics",
    "growth",
    "scale",
    "rollout",
    "load_generator",
    "network_policies",
    "sized_volumes",
    "own.clusters",
}


class Platform(ABC):
    """Where the system under test runs. One object serves all profiles of a run, and is thread-safe.

    `namespace` is a Kubernetes namespace or a Compose project. A platform that does not respond raises ApiError, and
    NotFound for an instance that is gone. The defaults are those of a platform that is not Kubernetes.
    """

    is_kubernetes = False  # guards Kubernetes-only code that other platforms can do without
    noun = "the project"  # what messages call the place where the instances run
    setting_noun = "variable"  # what messages call one of the values that `settings` returns

    @property
    @abstractmethod
    def name(self) -> str:
        """The platform's name in the report: "compose", "remote", or the provider of a cluster, such as "kind"."""

    @property
    @abstractmethod
    def location(self) -> str:
        """Where the run takes place, to put after the system's name: `in the Compose project "orders"`."""

    @property
    def runs_on_this_host(self) -> bool:
        """Whether the system is known to share its CPUs with this process."""
        return False

    @property
    def travel_s(self) -> float:
        """The seconds to add to a timeout for the way to the platform and back."""
        return 0.0

    @property
    def observer_location(self) -> str:
        """The source of the observer's requests, as a phrase to put after "from"."""
        return self.noun

    @property
    def holdfast_runs_inside(self) -> bool:
        """Whether holdfast itself runs on the platform, so that its requests skip the load balancer in front of it."""
        return False

    def ping(self) -> None:
        """Raise ApiError if this machine has lost its network connection to the platform."""
        self.now()

    # Kubernetes itself

    @property
    def cluster(self) -> Cluster:
        """The client for the Kubernetes API. Raises Skipped on any other platform."""
        raise Skipped(self.why_not_kubernetes)

    @property
    def why_not_kubernetes(self) -> str:
        """The skip reason for a scenario about Kubernetes itself."""
        return "it is about Kubernetes, and the profile names no `cluster`"

    @property
    def node_faults(self) -> NodeFaults | None:
        """The injector of node faults, or None if nodes cannot be made to fail."""
        return None

    # Instances

    @abstractmethod
    def instances(self, profile: Profile) -> InstanceReader:
        """Return the reader of this profile's workloads."""

    @abstractmethod
    def exec(
        self,
        namespace: str,
        pod: str,
        command: Sequence[str],
        *,
        container: str | None = None,
        stdin: bytes | None = None,
        within: float = 10.0,
    ) -> ExecResult:
        """Run a command in an instance, and return its output and exit code. A non-zero exit code raises no error."""

    @abstractmethod
    def logs(
        self,
        namespace: str,
        pod: str,
        container: str | None = None,
        *,
        previous: bool = False,
        since_s: int | None = None,
        tail: int | None = None,
    ) -> str:
        """Return an instance's log, or with `previous` the log from before its last restart."""

    def logs_between(self, profile: Profile, since: datetime, until: datetime) -> Sequence[InstanceLog]:
        """Return the logs of this period, also of the instances that the profile does not name. They may go on."""
        return ()

    @abstractmethod
    def secret(self, namespace: str, place: str) -> str:
        """Return the credential that the profile refers to as `place`. Raise Unknown if it is missing.

        The caller masks it.
        """

    @abstractmethod
    def settings(self, namespace: str, source: str) -> Mapping[str, str]:
        """Return the settings of one source: the data of a ConfigMap, or the variables of a Compose service."""

    def certificates(self, namespace: str, place: str) -> list[str]:
        """Return the PEM certificates that the profile refers to as `place`. Raise Unknown if there are none."""
        if certificates := certificates_in(self.secret(namespace, place)):
            return certificates
        raise Unknown(f"{place} holds no PEM certificate: correct the key `authority` in the profile")

    def is_internal(self, host: str, namespaces: Sequence[str], resolve: Resolve) -> bool:
        """Return whether the observer reaches a host without leaving the platform, so that credentials need no TLS.

        `resolve` looks a name up as the observer does.
        """
        try:
            return ipaddress.ip_address(host).is_loopback
        except ValueError:
            return host == "localhost"

    def host_of(self, namespace: str, service: str) -> str:
        """Return the DNS name by which the observer reaches a service."""
        return service

    def full_name_of(self, namespace: str, service: str) -> str:
        """Return a name for a service that cannot be taken for a public domain, or for a service elsewhere."""
        return service

    def names_of(self, namespace: str, service: str) -> list[str]:
        """Return every DNS name that a service's certificate may have."""
        return [service]

    def now(self) -> datetime:
        """Return the time on the clock of the platform's own timestamps."""
        return datetime.now(UTC)

    def timestamp(self) -> float:
        """Return `now` as Unix time. It has fractions of a second if this machine's clock agrees with it."""
        return precise_timestamp(self.now())

    # The observer and faults

    @abstractmethod
    def start_observer(self, profiles: Collection[Profile], run: str, limits: Limits) -> Observer:
        """Start the observer, and wait until it is ready. It is called once, and `end_run` follows."""

    @property
    @abstractmethod
    def faults(self) -> FaultBuilder:
        """The builder of this platform's faults. Raises Skipped if it has none."""

    @property
    def why_no_faults(self) -> str:
        """The skip reason for a scenario that injects a fault. Empty if the platform offers any."""
        return ""

    @abstractmethod
    def open_faults(self, profile: Profile, settings: RunSettings, limits: Limits, stop: StopMonitor) -> FaultSession:
        """Prepare to inject faults. Raise Refusal, with nothing changed, if they are not allowed here and now."""

    def fault_location(self, profile: Profile) -> str:
        """Return where this profile's faults happen, for the message that announces them."""
        return self.location

    # Which scenarios can run

    def why_skipped(self, profile: Profile, tags: Set[str], needs: Sequence[str], run: str) -> str:
        """Return why a scenario cannot run here, or "" if it can. `needs` has its @needs tags, without that prefix."""
        reasons = [self.why_unmet(profile, need) for need in needs]
        if self.why_not_kubernetes in reasons:
            return self.why_not_kubernetes
        return "; ".join(dict.fromkeys(filter(None, reasons)))

    def why_unmet(self, profile: Profile, need: str) -> str:
        """Return why the tag @needs.<need> is not met, or "" if it is."""
        return self.why_not_kubernetes if need in KUBERNETES_NEEDS else profile.unmet_need(need)

    # The frame of a run, in the order of the calls

    @abstractmethod
    def prepare(self, profile: Profile, scenarios: Sequence[Set[str]]) -> Profile:
        """Check that the system is there, mask its credentials, and return the profile with what it leaves out.

        `scenarios` has the tags of each selected scenario. Raises Refusal if the run cannot start.
        """

    def leftovers(self, profile: Profile) -> LeftoverBook:
        """Return the records of the test data that runs have written to this system, and not yet removed."""
        return LocalBook(profile)

    def live_runs(self, profile: Profile, run: str) -> set[str]:
        """Return the ids of the active runs that may write to this system. From now on, they include `run`."""
        return LocalBook(profile).join(run)

    def properties(self) -> dict[str, str]:
        """Return the properties for the report's environment page. `context` names what is tested."""
        return {"platform": self.name}

    def images(self, profile: Profile, names: Collection[str]) -> list[str]:
        """Return the container images that these entries run, or [] if they cannot be read."""
        return []

    def begin_run(self, profiles: Mapping[str, Profile], scenarios: Sequence[Set[str]], run: str) -> None:  # noqa: B027
        """Do what must precede the first scenario, once all profiles are prepared."""

    def announcing_watch(self, run: str) -> AbstractContextManager[None]:
        """Show to `holdfast status` and `holdfast halt`, during the block, that this process runs a watch."""
        return nullcontext()

    def stored_secrets(self, profile: Profile) -> Iterable[str]:
        """Read the credentials that the platform holds now, to mask them in the output of a team's command."""
        return self.secrets_by_place(profile).values()

    def log_masker(self, profile: Profile, namespace: str) -> OutputMasker:
        """Return a masker for the logs of a namespace. If this raises ApiError, those logs must not be shown."""
        return OutputMasker(self.stored_secrets(profile))

    def secrets_by_place(self, profile: Profile) -> Mapping[tuple[str, str], str]:
        """Read the credentials that a team's command may rotate, by namespace and by their place in a profile."""
        return {}

    def command_environment(self, environment: Mapping[str, str]) -> Mapping[str, str]:
        """Return the environment for a team's command, with what aims its tools at this platform."""
        return environment

    def configuration(self, namespace: str, owns: Callable[[str], bool]) -> ConfigSnapshot:
        """Read the settings that must be unchanged when a fault is over, of the objects whose name `owns` accepts."""
        return {}

    def related_configuration(self, profile: Profile) -> list[object]:
        """Read further settings, by which a repeated scenario shows that someone has fixed the system meanwhile."""
        return []

    @property
    def changes(self) -> Sequence[str]:
        """A line for each change that this process has made to the platform, oldest first."""
        return ()

    def diagnostics(self, profile: Profile) -> Iterable[Attachment]:
        """Collect evidence after a failure, such as the state of the instances and their logs."""
        return []

    def end_run(self) -> None:  # noqa: B027
        """Remove what the run has started, such as its observer. The run may die without this call."""
