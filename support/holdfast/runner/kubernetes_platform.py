"""Kubernetes as a `Platform`. It is in this layer because it checks RBAC permissions and calls the lab's hooks."""

from __future__ import annotations

import base64
import contextlib
import os
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence, Set
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import datetime
from functools import partial
from itertools import chain
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.limits import Limits
from holdfast.base.progress import ProgressReporter
from holdfast.base.settings import RunSettings
from holdfast.clusters import load_generator
from holdfast.clusters.base import ClusterProvider, NodeFaults
from holdfast.clusters.choice import ClusterChoice
from holdfast.facts.attach import Attachment
from holdfast.facts.folders import is_watch_run
from holdfast.facts.stored_secrets import OutputMasker, log_masker, mask_stored_credentials, read_secrets
from holdfast.faults.stop import StopMonitor
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.execution import ExecResult
from holdfast.kube.locality import Resolve, is_in_cluster
from holdfast.kube.lookups import stored_certificates
from holdfast.kube.workloads import list_owned_pods
from holdfast.observer import presence
from holdfast.observer.install import NAMESPACE
from holdfast.observer.leftovers import ConfigMapBook
from holdfast.observer.observer import Observer
from holdfast.platforms.base import ConfigSnapshot, Platform
from holdfast.platforms.instances import InstanceLog
from holdfast.platforms.kubernetes.commands import aimed_at
from holdfast.platforms.kubernetes.configuration import snapshot_namespace, snapshot_related_objects
from holdfast.platforms.kubernetes.faults import KubernetesFaults
from holdfast.platforms.kubernetes.logs import read_logs_since
from holdfast.platforms.kubernetes.workloads import WorkloadReader
from holdfast.profiles import Profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.report.diagnostics import collect_diagnostics
from holdfast.runner import rbac
from holdfast.runner.cluster_setup import install_observer, open_fault_session, resolve_pod_source
from holdfast.runner.namespaces import require_testable_namespace
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.run_hooks import hooks_for
from holdfast.runner.tags import needs as needs_among
from holdfast.runner.tags import promise_ids
from holdfast.scenario.suite import FaultSession

_CONCURRENT_REQUESTS = 8  # to the API server


class KubernetesPlatform(Platform):
    """One cluster. `chosen` is given for a run: it has the profiles, and says how the cluster was chosen."""

    is_kubernetes = True
    noun = "the cluster"
    setting_noun = "ConfigMap key"

    def __init__(self, cluster: Cluster, provider: ClusterProvider, chosen: ClusterChoice | None = None) -> None:
        self._cluster = cluster
        self.provider = provider
        self._chosen = chosen

    @property
    def name(self) -> str:
        return self.provider.name

    @property
    def location(self) -> str:
        return f"in {self._cluster.context}"

    @property
    def runs_on_this_host(self) -> bool:
        return hooks_for(self.provider).nodes_run_on_this_host()

    @property
    def travel_s(self) -> float:
        return self._cluster.travel_s

    @property
    def observer_location(self) -> str:
        return f"the namespace {NAMESPACE}"

    @property
    def holdfast_runs_inside(self) -> bool:
        local_api_host = os.environ.get("KUBERNETES_SERVICE_HOST")
        server = urlsplit(self._cluster.server).hostname
        return bool(local_api_host) and server in (local_api_host, "kubernetes.default.svc")

    def ping(self) -> None:
        self._cluster.version()

    @property
    def cluster(self) -> Cluster:
        return self._cluster

    @property
    def node_faults(self) -> NodeFaults | None:
        return self.provider.node_faults

    # Instances

    def instances(self, profile: Profile) -> WorkloadReader:
        return WorkloadReader(self._cluster, profile)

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
        return self._cluster.exec(namespace, pod, command, container=container, stdin=stdin, within=within)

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
        return self._cluster.logs(namespace, pod, container, previous=previous, since_s=since_s, tail=tail)

    def logs_between(self, profile: Profile, since: datetime, until: datetime) -> list[InstanceLog]:
        del until  # the API has no such parameter
        return read_logs_since(self._cluster, profile, since)

    def secret(self, namespace: str, place: str) -> str:
        name, _, key = place.partition("/")
        try:
            data = self._cluster.get("secrets", name, namespace).get("data", {})
        except NotFound:
            data = {}
        if key not in data:
            contents = f"has the keys {', '.join(sorted(data))}" if data else "is missing or empty"
            remedy = f"The Secret {name} in {namespace} {contents}. Correct <secret>/<key> in the profile."
            raise Unknown(Explanation(f"the credential {place} was not found", remedies=[remedy]))
        return base64.b64decode(data[key]).decode()

    def settings(self, namespace: str, source: str) -> Mapping[str, str]:
        data: Mapping[str, str] = self._cluster.get("configmaps", source, namespace).get("data", {})
        return data

    def certificates(self, namespace: str, place: str) -> list[str]:
        if certificates := stored_certificates(self._cluster, place, namespace):
            return certificates
        raise Unknown(
            f"no Secret or ConfigMap in {namespace} has a PEM certificate at {place}: "
            "correct the key `authority` in the profile"
        )

    def is_internal(self, host: str, namespaces: Sequence[str], resolve: Resolve) -> bool:
        return is_in_cluster(self._cluster, host, namespaces, resolve)

    def host_of(self, namespace: str, service: str) -> str:
        return f"{service}.{namespace}"

    def full_name_of(self, namespace: str, service: str) -> str:
        return f"{service}.{namespace}.svc"

    def names_of(self, namespace: str, service: str) -> list[str]:
        full_name = self.full_name_of(namespace, service)
        return [service, self.host_of(namespace, service), full_name, f"{full_name}.cluster.local"]

    def now(self) -> datetime:
        return self._cluster.now()

    # The observer and faults

    def start_observer(self, profiles: Collection[Profile], run: str, limits: Limits) -> Observer:
        source = resolve_pod_source(profiles, self.provider, self._cluster)
        installed = install_observer(self._cluster, source, limits, run, profiles)
        hooks_for(self.provider).observer_installed(self._cluster)
        return installed

    @property
    def faults(self) -> KubernetesFaults:
        return KubernetesFaults(self._cluster)

    def open_faults(self, profile: Profile, settings: RunSettings, limits: Limits, stop: StopMonitor) -> FaultSession:
        return open_fault_session(
            self._cluster,
            profile,
            limits,
            settings.run,
            stop=stop,
            has_node_faults=self.node_faults is not None,
            in_worker=bool(settings.worker),
        )

    def fault_location(self, profile: Profile) -> str:
        places = " and ".join(f'the namespace "{namespace}"' for namespace in profile.fault_namespaces)
        return f'in {places} of "{self._cluster.context}"'

    def why_skipped(self, profile: Profile, tags: Set[str], needs: Sequence[str], run: str) -> str:
        del needs  # the checker works with the tags' definitions
        reason = NeedsChecker(self._cluster, self.provider, profile, run).why_unmet(needs_among(tags))
        hooks = hooks_for(self.provider)
        return reason or hooks.why_host_is_too_slow(self._cluster, profile.cluster.namespace, promise_ids(tags))

    # The frame of a run

    def prepare(self, profile: Profile, scenarios: Sequence[Set[str]]) -> Profile:
        """Also raise Refusal if the account lacks permissions for these scenarios."""
        cluster = self._cluster
        named = self._chosen.profiles.values() if self._chosen else ()
        source = resolve_pod_source(named or [profile], self.provider, cluster)
        require_testable_namespace(cluster, profile, self.provider)
        inapplicable = rbac.inapplicable_groups(profile, has_node_faults=self.node_faults is not None)
        rbac.require_permissions(cluster, profile, rbac.groups_for_tags(scenarios, inapplicable))
        complete = complete_from_cluster(profile, cluster).model_copy(update={"observer": source})
        for namespace in complete.namespaces:
            with contextlib.suppress(ApiError):  # the logs of that namespace are then left out of the report
                mask_stored_credentials(cluster, namespace)
        return complete

    def leftovers(self, profile: Profile) -> ConfigMapBook:
        return ConfigMapBook(self._cluster.unrecorded(), profile.cluster.namespace)

    def live_runs(self, profile: Profile, run: str) -> set[str]:
        del profile, run  # a store may be shared between namespaces
        return {entry.run for entry in presence.entries(self._cluster) if entry.alive}

    def properties(self) -> dict[str, str]:
        cluster = self._cluster
        context = f"{cluster.context}, because {self._chosen.reason}" if self._chosen else cluster.context
        return {"context": context, "platform": self.name, "Kubernetes": cluster.version(), "server": cluster.server}

    def images(self, profile: Profile, names: Collection[str]) -> list[str]:
        pods_of = partial(list_owned_pods, self._cluster)
        namespaces = map(profile.namespace_of, names)
        try:
            with ThreadPoolExecutor(_CONCURRENT_REQUESTS) as pool:
                pods = list(
                    chain.from_iterable(pool.map(pods_of, namespaces, [profile.entries[name] for name in names]))
                )
        except ApiError:
            return []
        images: set[str] = set()
        for pod in pods:
            images.update(container["image"] for container in pod["spec"]["containers"])
        return sorted(images)

    def begin_run(self, profiles: Mapping[str, Profile], scenarios: Sequence[Set[str]], run: str) -> None:
        load_generator.build_if_needed(scenarios, self._cluster, ProgressReporter())
        hooks_for(self.provider).install_missing(scenarios, list(profiles))
        namespaces = chain.from_iterable(profile.written_namespaces for profile in profiles.values())
        presence.begin(self._cluster, run, set(namespaces), is_watch=is_watch_run())

    @contextlib.contextmanager
    def announcing_watch(self, run: str) -> Iterator[None]:
        presence.begin(self._cluster, run, (), is_watch=True)
        try:
            yield
        finally:
            presence.end()

    def log_masker(self, profile: Profile, namespace: str) -> OutputMasker:
        del profile
        return log_masker(self._cluster, namespace, self._cluster.list("pods", namespace))

    def secrets_by_place(self, profile: Profile) -> Mapping[tuple[str, str], str]:
        return read_secrets(self._cluster, profile.namespaces)

    def command_environment(self, environment: Mapping[str, str]) -> Mapping[str, str]:
        return aimed_at(self._chosen, environment) if self._chosen else environment

    def configuration(self, namespace: str, owns: Callable[[str], bool]) -> ConfigSnapshot:
        return snapshot_namespace(self._cluster, namespace, owns)

    def related_configuration(self, profile: Profile) -> list[object]:
        return snapshot_related_objects(self._cluster, profile)

    @property
    def changes(self) -> Sequence[str]:
        return self._cluster.mutations

    def diagnostics(self, profile: Profile) -> Iterator[Attachment]:
        for namespace in profile.namespaces:
            selectors = [part.selector for part in profile.entries_in(namespace).values()]
            for item in collect_diagnostics(self._cluster, namespace, selectors):
                is_own = namespace == profile.cluster.namespace
                yield item if is_own else replace(item, name=f"{namespace}: {item.name}")

    def end_run(self) -> None:
        presence.end()
