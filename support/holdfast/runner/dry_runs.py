"""Asks admission control what it would deny, by server-side dry runs of the objects and changes of a run."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Callable, Collection, Iterator
from functools import partial

from holdfast.base.errors import Skipped
from holdfast.faults import drain, janitor
from holdfast.faults.changes import Change
from holdfast.faults.crashes import ephemeral
from holdfast.faults.node_agent import fault as agent
from holdfast.faults.node_agent.job import ArmedJob, placed_on
from holdfast.faults.processes import Place
from holdfast.faults.sizes import resized
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.admission import admitting, denial, not_admitted, pod_of
from holdfast.kube.rbac import may_do_anything
from holdfast.observer import agents, load, probe_pods, token
from holdfast.observer.install import MANAGED, NAMESPACE, OTHER_IMAGE, has_namespace
from holdfast.observer.instances import Instance
from holdfast.observer.placement import Placement
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles import Profile
from holdfast.profiles.observer import Source
from holdfast.runner.in_cluster import job as in_cluster

_RUN = "check"
_ANSWERS = range(401, 500)  # status codes
_LEVEL = "pod-security.kubernetes.io/enforce"


class DryRuns:
    """Each method raises Skipped with what a run would say. What the account may not do is not tried."""

    def __init__(self, live: Cluster, source: Source, home: str, profiles: Collection[Profile] = ()) -> None:
        self._profiles = profiles
        self._live, self._dry, self.source, self._home = live, live.dry(), source, home
        self._answers: dict[tuple[str, ...], Skipped | None] = {}
        self._rights: dict[tuple[str | None, ...], bool] = {}
        self._administrator, self._has_namespace = may_do_anything(live), has_namespace(live)
        self.untried: dict[str, None] = {}  # what only a run can find out, in order

    def observer(self) -> None:
        def ask() -> None:
            agents.demand_node(Placement.of(self._live, ()))
            workload = agents.workload_for(self._profiles)
            name = token.usable_name(self._live, workload.name_for(self.source))
            self._workload(workload, name, partial(token.provide, self._dry))

        self._once(ask, "observer")

    def janitor(self) -> None:
        def ask() -> None:
            name = janitor.WORKLOAD.name_for(self.source)
            self._workload(janitor.WORKLOAD, name, partial(janitor.prefer_control_plane, self._live))

        self._once(ask, "janitor")

    def node_agent(self, node: str) -> None:
        def ask() -> None:
            job = ArmedJob("agent", _RUN, self.source).body({"seconds": 1}, *placed_on(node))
            if self._job("the node agent", job) or not self._has_namespace:
                return
            level = (self._live.get("namespaces", NAMESPACE)["metadata"].get("labels") or {}).get(_LEVEL, "privileged")
            if level != "privileged":
                words = f"the namespace {NAMESPACE} enforces Pod Security {level}"
                raise not_admitted("the node agent", words, NAMESPACE, "apply `holdfast rights`")

        self._once(ask, "agent")

    def load(self) -> None:
        plan, generator = load.LoadPlan("", 1, 1, {}), load.Generator(self.source, {}, [_RUN])
        self._once(lambda: self._job(load.WHAT, load.LoadRun(self._dry, plan, generator, _RUN).job()), "load")

    def in_cluster(self) -> None:
        job = in_cluster.Job(self._dry, f"suite-{_RUN}").body(self.source)
        self._once(lambda: self._job(in_cluster.WHAT, job), "suite")

    def probe_pods(self) -> None:
        """The system's namespace stands in for the temporary one, which a dry run does not make."""

        def ask() -> None:
            if self._may("create", "pods", self._home):  # the pull Secret is of no interest to a policy
                source = self.source.model_copy(update={"pull_secret": ""})
                probe_pods.ProbePods(self._dry, _RUN, lambda *_: None, source).add_free("", self._home, _RUN)

        self._once(ask, "probe pods")

    def drain(self, node: str, pod: str) -> None:
        def ask() -> None:
            fault = drain.NodeDrained(agent.JobSettings(_RUN, self.source), node, self._home, [pod], 1.0)
            with admitting("a drain"):
                fault.rehearse(self._dry)
            self._job("the Job that lifts a cordon", fault.job())

        self._once(ask, "drain", pod)

    def ephemeral(self, place: Place) -> None:
        def ask() -> None:
            if self._may("patch", "pods", self._home, "ephemeralcontainers"):
                ephemeral.add(self._dry, self._live.get("pods", place.pod, self._home), place, self.source.image)

        self._once(ask, "ephemeral", str(place))

    def deletion(self, pod: str) -> None:
        if self._may("delete", "pods", self._home):
            self._change(f"the deletion of {pod}", lambda: self._dry.delete("pods", pod, self._home))

    def eviction(self, pod: str) -> None:
        if self._may("create", "pods", self._home, "eviction"):
            self._change(f"the eviction of {pod}", lambda: self._dry.evict(pod, self._home))

    def release(self, kind: str, name: str, template: Json) -> None:
        def ask() -> None:
            body = self._live.get(kind, name, self._home)
            Change(self._home, kind, body, "template", template).rehearse(self._dry, "strategic")

        if self._may("patch", kind, self._home):
            self._change(f"this release of {name}", ask, str(template))

    def size(self, kind: str, name: str, size: Callable[[int], int], subresource: str = "") -> None:
        """`size` gets the present number of replicas."""

        def ask() -> None:
            body = self._live.get(kind, name, self._home)
            change = resized(self._home, kind, body, size(body["spec"].get("replicas", 1)))
            change.rehearse(self._dry, subresource=subresource)

        if self._may("patch", kind, self._home):
            self._change(f"another size of {name}", ask, subresource, str(size(2)))

    def policies(self) -> None:
        """Each is written as it is: which rule would go is known only with the fault."""

        def ask() -> None:
            for body in self._live.list("networkpolicies", self._home):
                if rules := body["spec"].get("ingress"):
                    self._dry.patch(
                        "networkpolicies", body["metadata"]["name"], {"spec": {"ingress": rules}}, self._home
                    )

        if self._may("patch", "networkpolicies", self._home):
            self._change("a change of the NetworkPolicies", ask)

    def note(self, error: ApiError) -> None:
        """Among the untried, if the API server or a webhook has not answered, or takes no dry run."""
        if error.status not in _ANSWERS:
            self.untried[f"some changes ({error})"] = None

    def _workload(self, workload: OwnWorkload, name: str, prepare: Callable[[Json], None]) -> None:
        what = f"the suite's {workload.role}"
        may = self._is_at_home() and self._may("create", workload.kind, NAMESPACE)
        if may and not Instance(self._live, workload.kind, name).works():
            with admitting(what, NAMESPACE, OTHER_IMAGE):
                self._pod(workload.rehearse(self._dry, name, self.source, prepare))

    def _job(self, what: str, job: Json) -> bool:
        """Whether its pod was tried, too."""
        if not (self._is_at_home() and self._may("create", "jobs", NAMESPACE)):
            return False
        with admitting(what, NAMESPACE):
            self._dry.create("jobs", job, NAMESPACE)
            return self._pod(job)

    def _pod(self, owner: Json) -> bool:
        if not self._may("create", "pods", NAMESPACE):
            self.untried[f"pods in the namespace {NAMESPACE}, which this account may create only by controllers"] = None
            return False
        pod = pod_of(owner)
        pod["metadata"]["name"] += f"-{secrets.token_hex(2)}"
        try:
            self._dry.create("pods", pod, NAMESPACE)
        except ApiError as error:
            if denial(error) or not pod["spec"].pop("serviceAccountName", None):
                raise
            self._dry.create("pods", pod, NAMESPACE)  # its ServiceAccount may come only with the run
        return True

    def _is_at_home(self) -> bool:
        if not self._has_namespace:
            self.untried[f"holdfast's own pods, since there is no namespace {NAMESPACE} yet"] = None
            if self._may("create", "namespaces", None):
                body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE, "labels": MANAGED}}
                with admitting(f"the namespace {NAMESPACE}", instead="make it beforehand as that policy wants it"):
                    self._dry.create("namespaces", body)
        return self._has_namespace

    def _may(self, *right: str | None) -> bool:
        verb, kind, namespace, *part = right
        if not self._administrator and right not in self._rights:
            self._rights[right] = self._live.allowed(str(verb), str(kind), namespace, *map(str, part))
        return self._administrator or self._rights[right]

    def _change(self, what: str, ask: Callable[[], object], *more: str) -> None:
        self._once(admitting(what)(ask), what, *more)

    def _once(self, ask: Callable[[], object], *key: str) -> None:
        if key not in self._answers:
            with self._noted(key):
                ask()
        if why := self._answers[key]:
            raise why

    @contextlib.contextmanager
    def _noted(self, key: tuple[str, ...]) -> Iterator[None]:
        try:
            yield
        except Skipped as why:
            self._answers[key] = why
        except ApiError as error:  # no denial, such as a disruption budget's 429
            self._answers[key] = None
            self.note(error)
        else:
            self._answers[key] = None
