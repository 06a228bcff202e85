"""Finds out what admission control would deny, with server-side dry runs of a run's objects and changes."""

from __future__ import annotations

import contextlib
import copy
import secrets
from collections.abc import Callable, Collection, Iterator
from functools import partial

from holdfast.base.errors import Skipped
from holdfast.faults import drain, janitor
from holdfast.faults.changes import SpecChange
from holdfast.faults.crashes import ephemeral
from holdfast.faults.node_agent import fault as agent
from holdfast.faults.node_agent.job import ArmedJob, agent_pod_settings
from holdfast.faults.processes import ContainerRef
from holdfast.faults.sizes import replica_count_change
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import denial_message, not_admitted, pod_of, skip_if_denied
from holdfast.kube.rbac import Permission, is_cluster_admin
from holdfast.observer import agents, load, probe_pods, token
from holdfast.observer.install import MANAGED, NAMESPACE, OTHER_IMAGE, has_namespace
from holdfast.observer.instances import SharedWorkload
from holdfast.observer.placement import Placement
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
from holdfast.runner.in_cluster import job as in_cluster
from holdfast.scenario.guards.replacements import require_admitted_replacements

_RUN_ID = "check"
_DEFINITE_STATUSES = range(401, 500)  # HTTP statuses that show that the request was evaluated
_POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce"


class DryRuns:
    """Server-side dry runs of everything that a run creates or changes in the cluster.

    If admission control denies a request, the method raises Skipped with the message that a real run would give.
    Requests that the account has no RBAC permission for are not sent.
    """

    def __init__(
        self, live: Cluster, source: ObserverSection, namespace: str, profiles: Collection[Profile] = ()
    ) -> None:
        self._profiles = profiles
        self._live, self._dry, self.source, self._namespace = live, live.dry(), source, namespace
        self._denials: dict[tuple[str, ...], Skipped | None] = {}
        self._permissions: dict[tuple[str | None, ...], bool] = {}
        self._is_admin, self._has_namespace = is_cluster_admin(live), has_namespace(live)
        self.unchecked: dict[str, None] = {}  # an ordered set of what could not be dry-run

    def observer(self) -> None:
        """Dry-run the installation of the observer. Raise Skipped if it is denied."""

        def dry_run() -> None:
            agents.require_eligible_node(Placement.from_cluster(self._live, ()))
            workload = agents.workload_for(self._profiles)
            name = token.usable_name(self._live, workload.name_for(self.source))
            self._dry_run_workload(workload, name, partial(token.ensure_token, self._dry))

        self._run_once(dry_run, "observer")

    def janitor(self) -> None:
        """Dry-run the installation of the janitor. Raise Skipped if it is denied."""

        def dry_run() -> None:
            name = janitor.WORKLOAD.name_for(self.source)
            self._dry_run_workload(janitor.WORKLOAD, name, partial(janitor.prefer_control_plane, self._live))

        self._run_once(dry_run, "janitor")

    def seen_from(self, namespace: str) -> DryRuns:
        """Return a client for the pods and workloads of another namespace, which shares this one's results."""
        other = copy.copy(self)
        other._namespace = namespace
        return other

    def node_agent(self, node: str) -> None:
        """Dry-run the node agent's privileged Job on a node. Raise Skipped if it is denied."""

        def dry_run() -> None:
            job = ArmedJob("agent", _RUN_ID, self.source).body({"seconds": 1}, *agent_pod_settings(node))
            if self._dry_run_job("the node agent", job) or not self._has_namespace:
                return
            labels = self._live.get("namespaces", NAMESPACE)["metadata"].get("labels") or {}
            level = labels.get(_POD_SECURITY_LABEL, "privileged")
            if level != "privileged":
                reason = f"the namespace {NAMESPACE} enforces Pod Security {level}"
                raise not_admitted("the node agent", reason, NAMESPACE, "apply `holdfast rights`")

        self._run_once(dry_run, "agent")

    def load_generator(self) -> None:
        """Dry-run the load generator's Job. Raise Skipped if it is denied."""
        plan, generator = load.LoadPlan("", 1, 1, {}), load.Generator(self.source, {}, [_RUN_ID])
        self._run_once(
            lambda: self._dry_run_job(
                load.LOAD_GENERATOR_TITLE, load.LoadRun(self._dry, plan, generator, _RUN_ID).job()
            ),
            "load",
        )

    def in_cluster(self) -> None:
        """Dry-run the Job of `holdfast test --in-cluster`. Raise Skipped if it is denied."""
        job = in_cluster.RunnerJob(self._dry, f"suite-{_RUN_ID}").body(self.source)
        self._run_once(lambda: self._dry_run_job(in_cluster.JOB_DESCRIPTION, job), "suite")

    def probe_pods(self) -> None:
        """Dry-run a pod that tests NetworkPolicies. Raise Skipped if it is denied.

        It goes into the namespace under test, because a dry run does not create the usual temporary namespace.
        """

        def dry_run() -> None:
            if self._may("create", "pods", self._namespace):  # the pull Secret is of no interest to a policy
                source = self.source.model_copy(update={"pull_secret": ""})
                probe_pods.ProbePods(self._dry, _RUN_ID, lambda *_: None, source).add_with_open_egress(
                    "", self._namespace, _RUN_ID
                )

        self._run_once(dry_run, "probe pods")

    def drain(self, node: str, pod: str) -> None:
        """Dry-run a node drain that evicts this pod, and the Job that uncordons the node. Raise Skipped if denied."""

        def dry_run() -> None:
            fault = drain.NodeDrained(agent.JobSettings(_RUN_ID, self.source), node, self._namespace, [pod], 1.0)
            with skip_if_denied("a drain"):
                fault.rehearse(self._dry)
            self._dry_run_job("the Job that uncordons the node", fault.job(self._live))

        self._run_once(dry_run, "drain", self._namespace, pod)

    def ephemeral_container(self, place: ContainerRef) -> None:
        """Dry-run adding an ephemeral container that targets this container. Raise Skipped if it is denied."""

        def dry_run() -> None:
            if self._may("patch", "pods", place.namespace, "ephemeralcontainers"):
                ephemeral.add(self._dry, self._live.get("pods", place.pod, place.namespace), place, self.source.image)

        self._run_once(dry_run, "ephemeral", str(place))

    def request(self, description: str, permission: Permission, send: Callable[[Cluster], object]) -> None:
        """Call `send` with a dry-run client, if the account has the permission. Raise Skipped if it is denied."""
        if self._may(permission.verb, permission.kind, self._namespace, permission.subresource):
            self._dry_run_change(description, lambda: send(self._dry))

    def replacement(self, pod: str) -> None:
        """Dry-run the creation of a pod like this one. Raise Skipped if it is denied."""

        def dry_run() -> None:
            require_admitted_replacements(self._live, self._namespace, [self._live.get("pods", pod, self._namespace)])

        self._run_once(dry_run, "replacement", self._namespace, pod)

    def rollout(self, kind: str, name: str, template: Json) -> None:
        """Dry-run a patch of a workload's pod template. Raise Skipped if it is denied."""

        def dry_run() -> None:
            body = self._live.get(kind, name, self._namespace)
            SpecChange(self._namespace, kind, body, "template", template).rehearse(self._dry, "strategic")

        if self._may("patch", kind, self._namespace):
            self._dry_run_change(f"this rollout of {name}", dry_run, str(template))

    def scaling(self, kind: str, name: str, size: Callable[[int], int], subresource: str = "") -> None:
        """Dry-run scaling a workload, and raise Skipped if denied.

        `size` maps the current replica count to the new one.
        """

        def dry_run() -> None:
            body = self._live.get(kind, name, self._namespace)
            change = replica_count_change(self._namespace, kind, body, size(body["spec"].get("replicas", 1)))
            change.rehearse(self._dry, subresource=subresource)

        if self._may("patch", kind, self._namespace):
            self._dry_run_change(f"scaling {name}", dry_run, subresource, str(size(2)))

    def record_unchecked(self, error: ApiError) -> None:
        """Add an error to `unchecked` if the API server or a webhook did not respond, or does not support dry runs."""
        if error.status not in _DEFINITE_STATUSES:
            self.unchecked[f"some changes ({error})"] = None

    def _dry_run_workload(self, workload: OwnWorkload, name: str, prepare: Callable[[Json], None]) -> None:
        """Dry-run the observer or janitor and its pod, unless it already runs or the account may not create it."""
        description = f"holdfast's {workload.role}"
        permitted = self._check_holdfast_namespace() and self._may("create", workload.kind, NAMESPACE)
        if permitted and not SharedWorkload(self._live, workload.kind, name).has_ready_pod():
            with skip_if_denied(description, NAMESPACE, OTHER_IMAGE):
                self._dry_run_pod(workload.rehearse(self._dry, name, self.source, prepare))

    def _dry_run_job(self, description: str, job: Json) -> bool:
        """Dry-run a Job in holdfast's namespace, and return whether its pod could be dry-run too."""
        if not (self._check_holdfast_namespace() and self._may("create", "jobs", NAMESPACE)):
            return False
        with skip_if_denied(description, NAMESPACE):
            self._dry.create("jobs", job, NAMESPACE)
            return self._dry_run_pod(job)

    def _dry_run_pod(self, owner: Json) -> bool:
        """Dry-run a pod from a controller's template. Return False if the account may not create pods directly."""
        if not self._may("create", "pods", NAMESPACE):
            self.unchecked[f"pods in the namespace {NAMESPACE}, which this account may not create directly"] = None
            return False
        pod = pod_of(owner)
        pod["metadata"]["name"] += f"-{secrets.token_hex(2)}"
        try:
            self._dry.create("pods", pod, NAMESPACE)
        except ApiError as error:
            if denial_message(error) or not pod["spec"].pop("serviceAccountName", None):
                raise
            self._dry.create("pods", pod, NAMESPACE)  # its ServiceAccount may come only with the run
        return True

    def _check_holdfast_namespace(self) -> bool:
        """Return whether holdfast's namespace exists.

        If not, dry-run its creation and record its pods as unchecked.
        """
        if not self._has_namespace:
            self.unchecked[f"holdfast's own pods, since there is no namespace {NAMESPACE} yet"] = None
            if self._may("create", "namespaces", None):
                body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE, "labels": MANAGED}}
                with skip_if_denied(f"the namespace {NAMESPACE}", instead="create it first, as that policy requires"):
                    self._dry.create("namespaces", body)
        return self._has_namespace

    def _may(self, *permission: str | None) -> bool:
        """Return whether the account has an RBAC permission: verb, kind, namespace and an optional subresource."""
        verb, kind, namespace, *subresource = permission
        if not self._is_admin and permission not in self._permissions:
            self._permissions[permission] = self._live.allowed(str(verb), str(kind), namespace, *map(str, subresource))
        return self._is_admin or self._permissions[permission]

    def _dry_run_change(self, description: str, dry_run: Callable[[], object], *key_parts: str) -> None:
        """Dry-run a change once, and raise Skipped if it is denied. `key_parts` distinguish it in the cache."""
        self._run_once(skip_if_denied(description)(dry_run), description, self._namespace, *key_parts)

    def _run_once(self, dry_run: Callable[[], object], *key: str) -> None:
        """Call `dry_run` only once for each key. If it raised Skipped, raise that again on every call."""
        if key not in self._denials:
            with self._caching_denial(key):
                dry_run()
        if skipped := self._denials[key]:
            raise skipped

    @contextlib.contextmanager
    def _caching_denial(self, key: tuple[str, ...]) -> Iterator[None]:
        """Cache the Skipped error that the block raises, or None if nothing was denied."""
        try:
            yield
        except Skipped as skipped:
            self._denials[key] = skipped
        except ApiError as error:  # no denial, such as a disruption budget's 429
            self._denials[key] = None
            self.record_unchecked(error)
        else:
            self._denials[key] = None
