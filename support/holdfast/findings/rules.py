"""The findings that any workload can have. Those of one technology are in stores/<name>/rules.py.

Each section has a `Rule`, then the functions that detect it, then the one that builds its fix. To add a finding, add
such a section: "Rollouts" is a short one to copy, and `holdfast docs contributing` has a complete example.

A detection with a decorator runs by itself, in the order of this file. One without needs more than the workload, such
as a measurement, and is called by the code that has that. A check may also blame a rule for a failure that it has
observed. Without a fix function, the rule's `fix` is printed.

A fix has a command only if that is harmless as it stands. It never restarts a store, and never repeats a header or a
script, which may hold a secret.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from textwrap import indent

from holdfast.findings import keepers
from holdfast.findings.change import Change
from holdfast.findings.commands import kubectl, patch
from holdfast.findings.finding import Finding, PromiseIds, Rule, Stops
from holdfast.findings.fixer import Fixer, in_profile
from holdfast.findings.scope import DetectionTarget, PromisesAtRisk, RuleScope
from holdfast.findings.values import as_yaml
from holdfast.findings.workload import LiveWorkload, WorkloadView, new_claim_warning
from holdfast.kube import Json
from holdfast.kube.ingresses import why_no_controller
from holdfast.kube.rollouts import rollout_downtime_cause
from holdfast.kube.workloads import is_finished

ANY_WORKLOAD = RuleScope()  # applications and stores
APPLICATION = RuleScope()  # the workloads that serve a website, whose pods a fix may replace

_WEBSITE_PROMISES = PromisesAtRisk(
    spare=("WB-102", "WB-103"), readiness=("WB-104", "WB-105"), budget=("WB-108",), machines=("WB-106",)
)


def check_application(workload: WorkloadView, container: Json) -> Iterator[Finding]:
    """Yield the findings in the manifests of a workload that serves a website."""
    target = DetectionTarget(workload, container, _WEBSITE_PROMISES)
    yield from ANY_WORKLOAD.findings(target)
    yield from APPLICATION.findings(target)


# --- Replicas ---

SINGLE_REPLICA = Rule(
    "single-replica",
    summary="a workload has one pod",
    fix="Set `replicas` to 2 or more, also in the profile.",
    explains=(
        *("WB-102", "WB-103", "WB-105", "WB-106", "WB-113", "WB-114", "WB-117", "WB-119", "WB-120"),
        *("PG-103", "PG-108", "RD-103"),
    ),
    fix_adds_pods=True,
)
SINGLE_PROXY = Rule(
    "single-proxy",
    summary="only one pooler or proxy in front of a store",
    fix="Run two replicas of the pooler or proxy.",
    explains=(),
    fix_keeps_pods=True,
)


@ANY_WORKLOAD.detects
def _detect_single_replica(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the workload has only one replica, so that nothing can take over when it fails."""
    if target.workload.size == 1 and target.at_risk.spare:
        yield SINGLE_REPLICA.found("there is only one replica, so nothing can take over", target.at_risk.spare)


def detect_single_proxy(proxy: WorkloadView, program: str, promises: PromiseIds) -> Iterator[Finding]:
    """Yield a finding if the pooler or proxy in front of a store has only one replica."""
    if proxy.size == 1:
        text = f"there is only one {program} ({proxy.name}), and all writes stop if it fails"
        yield SINGLE_PROXY.found(text, promises).of(proxy.name)


@APPLICATION.fixes(SINGLE_REPLICA)
@ANY_WORKLOAD.fixes(SINGLE_PROXY)
def _add_second_replica(fixer: Fixer) -> Change:
    """Return the fix that runs two replicas, followed by the profile edit and any disruption budget that they need.

    A DaemonSet, or a workload that already has several replicas, gets only advice.
    """
    workload = fixer.workload
    if workload.size > 1:  # the check that blamed the rule has counted only the ready pods
        return Change(f"Find out why only one of the {workload.size} pods of {fixer.title} was ready.")
    text = f"Run 2 replicas of {fixer.title}."
    profile_edit = in_profile(fixer.title, "replicas: 2")
    if workload.is_stateful or fixer.has_volume:
        change = fixer.in_words(f"{text} It has a volume: first check that two replicas can run side by side.")
    elif autoscaler := _autoscaler_of(workload):
        change = _raise_autoscaler_minimum(fixer, autoscaler, text)
        note = f"If the profile names the `autoscaler` of {fixer.title}, put this there:"
        profile_edit = Change(note, "min: 2", recipe="profile-entry")
    elif workload.kind == "DaemonSet":
        return fixer.in_words(text)
    else:
        change = fixer.scale(text, 2, recipe="scale-proxy" if fixer.finding.rule is SINGLE_PROXY else "scale-up")
    if fixer.is_application and _lacks_budget(workload, [workload.labels]):
        # The missing budget becomes a finding only with the second replica, so it is fixed in the same round.
        budget = _add_budget(replace(fixer, finding=NO_BUDGET.found("")))
        return replace(change, after=(budget, profile_edit))
    return replace(change, after=(profile_edit,))


def _autoscaler_of(workload: WorkloadView) -> Json | None:
    """Return the HorizontalPodAutoscaler that scales the workload, or None."""
    for autoscaler in workload.around.all("horizontalpodautoscalers"):
        target = autoscaler["spec"]["scaleTargetRef"]
        if target.get("kind") == workload.kind and target.get("name") == workload.name:
            return autoscaler
    return None


def _raise_autoscaler_minimum(fixer: Fixer, autoscaler: Json, text: str) -> Change:
    """Return a fix that sets the HorizontalPodAutoscaler's `minReplicas` to 2. Its description starts with `text`."""
    name = autoscaler["metadata"]["name"]
    limits = {"minReplicas": 2}
    helm_values = None
    if autoscaler["spec"]["maxReplicas"] < 2:
        limits["maxReplicas"] = 2
    else:
        helm_values = {"autoscaling": limits}
    manifest = {"spec": limits}
    text += f" Its HorizontalPodAutoscaler {name} controls that with `minReplicas`."
    command = patch(fixer.workload.around.name, f"hpa/{name}", manifest)
    return fixer.command(text, command, manifest, recipe="autoscaler-minimum", body=autoscaler, helm_values=helm_values)


# --- Readiness probes ---

NO_READINESS_PROBE = Rule(
    "no-readiness-probe",
    summary="pods get requests before they can respond",
    fix="Give the container a `readinessProbe` that checks the server itself.",
    explains=("WB-105", "WB-120"),
    hidden_by_single_replica=True,
    chart_values={
        "valkey": {"readinessProbe": {"enabled": True}},
    },
)
TCP_READINESS_PROBE = Rule(
    "tcp-readiness-probe",
    summary="a hung pod passes its probe",
    fix="Replace `tcpSocket` in the `readinessProbe` by `httpGet`.",
    promises=("WB-105",),
)
SLOW_READINESS_PROBE = Rule(
    "slow-readiness-probe",
    summary="a hung pod gets requests for more than 10 s",
    fix="Lower `periodSeconds` and `failureThreshold` of the `readinessProbe`.",
    promises=("WB-105",),
    assumes_default_limits=True,
)
_UNREADY_WITHIN_S = 10  # what WB-105 promises of a pod that hangs
_READINESS_TIMES = {"periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 2}  # notices a hang within 6 s


@ANY_WORKLOAD.detects
def _detect_missing_readiness_probe(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the container has no readiness probe."""
    if "readinessProbe" not in target.container:
        text = "no readiness probe: pods get requests before they can respond"
        yield NO_READINESS_PROBE.found(text, target.at_risk.readiness)


@APPLICATION.detects
def _detect_weak_readiness_probe(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the readiness probe only checks a TCP port, or takes over 10 s to notice a hung pod."""
    probe = target.container.get("readinessProbe")
    if not probe:
        return
    seconds = seconds_to_fail(probe)
    if "tcpSocket" in probe:
        yield TCP_READINESS_PROBE.found("the readiness probe is a tcpSocket: a hung pod passes it")
    elif seconds > _UNREADY_WITHIN_S:
        yield SLOW_READINESS_PROBE.found(f"the readiness probe takes up to {seconds} s to notice a hung pod")


def seconds_to_fail(probe: Json) -> int:
    """Return how many seconds a readiness or liveness probe needs, at worst, to report a hung container as failed."""
    timeout = probe.get("timeoutSeconds", 1)
    period = max(probe.get("periodSeconds", 10), timeout)
    return int(period * probe.get("failureThreshold", 3) + timeout)


@APPLICATION.fixes(NO_READINESS_PROBE, TCP_READINESS_PROBE, SLOW_READINESS_PROBE)
def _set_readiness_probe(fixer: Fixer) -> Change:
    """Return a fix that speeds up the readiness probe. A missing or TCP-only probe is replaced by an HTTP probe."""
    name = fixer.container["name"]
    text = f"Make the readiness probe of the container {name} request a page every 2 s, and fail after 2 tries."
    probe = fixer.container.get("readinessProbe", {})
    if probe and "tcpSocket" not in probe:
        times = {"readinessProbe": _READINESS_TIMES}
        return fixer.patch_container(text, times, recipe="readiness-times", helm_values=times)
    page = _reusable_http_get(fixer.container) or fixer.health_page
    if not page:
        return fixer.in_words(f"{text} Give it `httpGet` with a page that the container serves.")
    removed: Json = {"tcpSocket": None} if probe else {}
    fields = {"readinessProbe": {**removed, "httpGet": page, **_READINESS_TIMES}}
    return fixer.patch_container(text, fields, recipe="readiness-page", helm_values=fields)


def _reusable_http_get(container: Json) -> Json | None:
    """Return the `httpGet` of the container's liveness or startup probe, for reuse in a readiness probe, or None.

    One with headers or a query is not returned, because it may hold a secret.
    """
    for kind in ("livenessProbe", "startupProbe"):
        request = container.get(kind, {}).get("httpGet")
        if request and "httpHeaders" not in request and "?" not in request.get("path", ""):
            return dict(request)
    return None


# --- Liveness probes ---

NO_RESTART = Rule(
    "no-restart-after-hang",
    summary="no liveness probe restarts a hung pod within 60 s",
    fix="Give the container a `livenessProbe` on a page that needs no other service.",
    promises=("WB-105",),
)
_RESTARTED_WITHIN_S = 60  # what WB-105 promises of a pod that hangs
_LIVENESS_TIMES = {"periodSeconds": 5, "timeoutSeconds": 5, "failureThreshold": 4, "terminationGracePeriodSeconds": 10}


@APPLICATION.detects
def _detect_weak_liveness_probe(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the liveness probe is missing, only checks a TCP port, or takes over 60 s to
    restart a pod.
    """
    probe = target.container.get("livenessProbe")
    if not probe:
        yield NO_RESTART.found("no liveness probe: a hung pod is never restarted")
    elif "tcpSocket" in probe:
        yield NO_RESTART.found("the liveness probe is a tcpSocket: a hung pod is never restarted")
    else:
        grace_s = probe.get("terminationGracePeriodSeconds", _grace_period(target.workload.template))
        seconds = seconds_to_fail(probe) + grace_s
        if seconds > _RESTARTED_WITHIN_S:
            yield NO_RESTART.found(f"liveness probe and grace period take up to {seconds} s to restart a hung pod")


@APPLICATION.fixes(NO_RESTART)
def _set_liveness_probe(fixer: Fixer) -> Change:
    """Return a fix that speeds up the liveness probe. If it is missing or TCP-only, advise adding an HTTP probe."""
    name = fixer.container["name"]
    probe = fixer.container.get("livenessProbe", {})
    if not probe or "tcpSocket" in probe:
        # No page is guessed: if it needed the database, all pods would restart whenever that is down.
        times = ", ".join(f"`{key}: {value}`" for key, value in _LIVENESS_TIMES.items())
        return fixer.in_words(
            f"Give the container {name} a `livenessProbe` on a page that needs no other service: {times}."
        )
    new_probe = dict(_LIVENESS_TIMES)
    # Without a startup probe, the container must keep as much time to start as it had.
    old_start_s = probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3)
    new_start_s = new_probe["periodSeconds"] * (new_probe["failureThreshold"] - 1)
    if "startupProbe" not in fixer.container and old_start_s > new_start_s:
        new_probe["initialDelaySeconds"] = probe.get("initialDelaySeconds", 0) + old_start_s - new_start_s
    text = (
        f"Make the liveness probe of the container {name} fail after 20 s, with a grace period of 10 s. "
        "First check that the probe needs no other service, or every pod will restart when that service is down."
    )
    fields = {"livenessProbe": new_probe}
    return fixer.patch_container(text, fields, recipe="liveness-times", helm_values=fields)


# --- Probes and dependencies ---

PROBE_NAMES_DEPENDENCY = Rule(
    "probe-names-dependency",
    summary="a probe's command or host names a dependency, whose outage could then take out every pod",
    fix="Let the probe check only the container itself.",
    promises=("WB-118",),
)


def detect_probes_of_dependencies(container: Json, hosts: Sequence[str]) -> Iterator[Finding]:
    """Yield a finding for each probe that names one of these hosts. What a probed page calls cannot be seen."""
    for kind, consequence in (("readinessProbe", "becomes unready"), ("livenessProbe", "restarts")):
        named = [host for host in hosts if _probe_names_host(container.get(kind, {}), host)]
        if named:
            text = f"the {kind} names the dependency {named[0]}: if it fails without that, every pod {consequence}"
            yield PROBE_NAMES_DEPENDENCY.found(text).of(probe=kind)


def _probe_names_host(probe: Json, host: str) -> bool:
    """Return whether a probe is aimed at the host, or has it in its command."""
    if any(probe.get(handler, {}).get("host") == host for handler in ("httpGet", "tcpSocket")):
        return True
    name = re.escape(host)
    in_url = rf"(://|@){name}(?![\w-])"
    # A name without a dot could be any word, unless a port follows it.
    ending = r"(?![\w-])" if "." in host else r"[: ]\d"
    command = " ".join(probe.get("exec", {}).get("command", []))
    return bool(re.search(rf"{in_url}|(?<![\w./-]){name}{ending}", command))


@APPLICATION.fixes(PROBE_NAMES_DEPENDENCY)
def _probe_only_the_container(fixer: Fixer) -> Change:
    """Return a fix that replaces a readiness probe's command by a request for the container's own health page."""
    kind = fixer.finding.facts["probe"]
    text = f"Let the `{kind}` of the container {fixer.container['name']} request a page that needs no other service."
    page = _reusable_http_get(fixer.container) or fixer.health_page
    if kind != "readinessProbe" or "exec" not in fixer.container[kind] or not page or "host" in page:
        return fixer.in_words(text)
    fields = {kind: {"exec": None, "httpGet": page}}
    text += f" First check that {page.get('path', '/')} is one."
    return fixer.patch_container(text, fields, recipe="readiness-without-dependency", helm_values=fields)


# --- Shutdown ---

NO_PRE_STOP = Rule(
    "no-prestop-pause",
    summary="a pod may exit while requests are still sent to it",
    fix="Give the container a `preStop` hook that sleeps for 5 s.",
    promises=("WB-102", "WB-104", "WB-113"),
    explains=(),
    hidden_by_single_replica=True,
)
DEFAULT_GRACE_S = 30
_PRE_STOP_PAUSE_S = 5  # until proxies have dropped a pod's endpoint


@APPLICATION.detects
def _detect_early_exit(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if a terminating pod may exit while requests are still routed to it.

    That is the case if its container has no preStop hook, or if its grace period is 1 s or less.
    """
    # A sidecar's hook delays only the sidecar.
    without_sidecars = {**target.workload.template, "containers": [target.container]}
    if setting := early_exit(without_sidecars):
        yield NO_PRE_STOP.found(f"{setting}: a pod may exit while requests are still sent to it")


def early_exit(pod: Json) -> str:
    """Return why a terminating pod with this spec may exit while requests are still routed to it.

    The reason is "no preStop hook" or a grace period of 1 s or less. Return "" if neither applies.
    """
    if _grace_period(pod) <= 1:
        return f"terminationGracePeriodSeconds: {_grace_period(pod)}"
    if not any(_has_pre_stop_hook(container) for container in pod["containers"]):
        return "no preStop hook"
    return ""


def _grace_period(pod: Json) -> int:
    """Return the pod spec's `terminationGracePeriodSeconds`, or the Kubernetes default of 30."""
    return int(pod.get("terminationGracePeriodSeconds", DEFAULT_GRACE_S))


def _has_pre_stop_hook(container: Json) -> bool:
    return "preStop" in (container.get("lifecycle") or {})


@APPLICATION.fixes(NO_PRE_STOP)
def _pause_before_exit(fixer: Fixer) -> Change:
    """Return the fix that adds a preStop sleep, or only lengthens the grace period if there is a hook already."""
    grace_s = max(DEFAULT_GRACE_S, _grace_period(fixer.workload.template) + _PRE_STOP_PAUSE_S)
    grace = {"terminationGracePeriodSeconds": grace_s}
    if _has_pre_stop_hook(fixer.container):
        text = f"Give the pods of {fixer.title} {grace_s} s to shut down."
        return fixer.patch_pod(text, grace, recipe="grace-period")
    name = fixer.container["name"]
    text = (
        f"Keep the container {name} serving for {_PRE_STOP_PAUSE_S} s after its pod starts terminating, "
        "until no more requests are routed to it (a `preStop` hook with `sleep` needs Kubernetes 1.30)."
    )
    hook = {"lifecycle": {"preStop": {"sleep": {"seconds": _PRE_STOP_PAUSE_S}}}}
    if keepers.is_from_helm_create(fixer.workload):
        return _add_hook_to_template(fixer.workload, text + fixer.rollout_warning, grace, hook)
    return fixer.patch_pod(text, {**grace, "containers": [{"name": name, **hook}]}, recipe="prestop-pause")


def _add_hook_to_template(workload: WorkloadView, text: str, grace: Json, hook: Json) -> Change:
    """Return a fix that tells the user to add a preStop hook to templates/deployment.yaml of their Helm chart.

    A chart from `helm create` cannot set the hook through values.yaml. `text` describes the fix. `grace` and `hook` are
    the manifest fields to insert for the grace period and the hook.
    """
    file = f"templates/deployment.yaml of the chart {keepers.chart_name(workload.body)}"
    name_line = "- name: {{ .Chart.Name }}"
    lines = [as_yaml(grace), "containers:", f"  {name_line}", indent(as_yaml(hook), " " * 4)]
    return Change(
        f"{text} For the same upgrade, in {file}, {keepers.IF_AS_CREATED}, "
        f"replace the lines `containers:` and `{name_line}` by:",
        indent("\n".join(lines), " " * 6),  # as deep as in that file
        recipe="prestop-pause",
        installation=keepers.HELM_CREATE,
        in_words=f"{text} The `preStop` hook belongs in {file}.",
    )


# --- Rollouts ---

ROLLOUT_GAP = Rule(
    "rollout-gap",
    summary="a rollout stops every pod first",
    fix="Use the strategy `RollingUpdate`, with a `maxUnavailable` below the replicas.",
    promises=("WB-104",),
    fix_adds_pods=True,
)


@APPLICATION.detects
def _detect_rollout_gap(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the update strategy causes downtime by stopping all old pods before it starts new ones."""
    workload = target.workload
    if workload.kind == "Deployment" or workload.size > 1:
        gaps = [rollout_downtime_cause(part.body) for part in workload.separately()]
        if all(gaps):
            yield ROLLOUT_GAP.found(f"a rollout stops every pod before it starts new ones: {gaps[0]}")


@APPLICATION.fixes(ROLLOUT_GAP)
def _use_rolling_update(fixer: Fixer) -> Change:
    """Return a fix that switches the workload to `RollingUpdate`. Only a Deployment without volumes gets a patch."""
    if fixer.has_volume:
        return fixer.in_words(f"{ROLLOUT_GAP.fix} Old and new pods must be able to share its volume.")
    if fixer.workload.kind != "Deployment":
        return fixer.in_words(ROLLOUT_GAP.fix)
    text = f"Let {fixer.title} start a new pod before it stops an old one. Two versions then run side by side."
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    return fixer.patch_workload(text, {"strategy": strategy}, recipe="rolling-update")


# --- A missing disruption budget ---

NO_BUDGET = Rule(
    "no-disruption-budget",
    summary="a drain may evict all pods at once",
    fix="Add a PodDisruptionBudget with `maxUnavailable: 1` for these pods.",
    explains=("WB-108",),
    fix_keeps_pods=True,
    chart_values={
        "bitnami-redis-master": {"master": {"pdb": {"create": True, "maxUnavailable": 1}}},
        "bitnami-redis": {"replica": {"pdb": {"create": True, "maxUnavailable": 1}}},
        "valkey": {"podDisruptionBudget": {"enabled": True, "maxUnavailable": 1}},
        "redis-ha": {"podDisruptionBudget": {"maxUnavailable": 1}},
        "bitnami-rabbitmq": {"pdb": {"create": True, "maxUnavailable": 1}},
        # Its schema rejects a number. The default is 1.
        "cloudpirates-rabbitmq": {"pdb": {"create": True}},
        "bitnami-kafka-broker": {"broker": {"pdb": {"create": True, "maxUnavailable": 1}}},
        "bitnami-kafka": {"controller": {"pdb": {"create": True, "maxUnavailable": 1}}},
        "bitnami-mariadb-galera": {"pdb": {"create": True, "maxUnavailable": 1}},
        "bitnami-mongodb": {"pdb": {"create": True, "maxUnavailable": 1}},
    },
)
_BUDGETS = "poddisruptionbudgets"


@ANY_WORKLOAD.detects
def _detect_missing_budget(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if a workload with several replicas has no PodDisruptionBudget."""
    workload = target.workload
    if workload.size > 1 and target.at_risk.budget and _lacks_budget(workload, _pod_labels(workload)):
        yield NO_BUDGET.found("no PodDisruptionBudget: a drain may evict all pods at once", target.at_risk.budget)


def _lacks_budget(workload: WorkloadView, pod_labels: Sequence[Mapping[str, str]]) -> bool:
    """Return whether the PodDisruptionBudgets could be read, and none selects pods with these labels."""
    return workload.around.is_read(_BUDGETS) and not workload.around.selecting(_BUDGETS, pod_labels)


def _pod_labels(workload: WorkloadView) -> list[Mapping[str, str]]:
    """Return the labels of each of the workload's pods, or those of its pod template if it has no pods."""
    if not workload.pods:
        return [workload.labels]
    return [pod["metadata"].get("labels") or {} for pod in workload.pods]


@ANY_WORKLOAD.fixes(NO_BUDGET)
def _add_budget(fixer: Fixer) -> Change:
    """Return a fix that adds a PodDisruptionBudget with `maxUnavailable: 1` for the workload."""
    workload = fixer.workload
    selector = workload.body["spec"]["selector"]
    text = f"Add a PodDisruptionBudget that lets one pod of {fixer.title} be evicted at a time."
    if keepers.is_known(workload, NO_BUDGET) or workload.others or selector.keys() != {"matchLabels"}:
        return fixer.in_words(text)
    name = workload.name
    if name in workload.around.index(_BUDGETS).by_name:
        name += "-pods"
    labels = ",".join(f"{key}={value}" for key, value in selector["matchLabels"].items())
    command = kubectl(
        workload.around.name, "create", "poddisruptionbudget", name, f"--selector={labels}", "--max-unavailable=1"
    )
    return Change(f"{text} Also add it to your manifests.", command, recipe="new-budget")


# --- A disruption budget that is too strict or too loose ---

BUDGET_BLOCKS_DRAIN = Rule(
    "budget-blocks-drain",
    summary="a PodDisruptionBudget allows no eviction",
    fix="Give the PodDisruptionBudget `maxUnavailable: 1`.",
    explains=("WB-108", "WB-113", "WB-117", "PG-114", "RD-111"),
    fix_keeps_pods=True,
)
BUDGET_ALLOWS_ALL = Rule(
    "budget-allows-all",
    summary="a PodDisruptionBudget allows the eviction of all pods at once",
    fix="Give the PodDisruptionBudget `maxUnavailable: 1`.",
    explains=("WB-108",),
    fix_keeps_pods=True,
)


@ANY_WORKLOAD.detects
def _detect_unfit_budgets(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding for each PodDisruptionBudget that blocks every eviction, or lets all pods be evicted at once."""
    workload = target.workload
    if workload.size <= 1 or not target.at_risk.budget:
        return
    for budget in workload.around.selecting(_BUDGETS, _pod_labels(workload)):
        name = budget["metadata"]["name"]
        evictable = _evictable_pods(workload, budget["spec"])
        if evictable is None:
            continue
        if evictable <= 0:
            text = f"the PodDisruptionBudget {name} allows no eviction: no node with one of its pods can be drained"
            yield BUDGET_BLOCKS_DRAIN.found(text, target.at_risk.budget).of(budget=name)
        elif evictable >= workload.size:
            text = f"the PodDisruptionBudget {name} allows the eviction of all {workload.size} pods at once"
            yield BUDGET_ALLOWS_ALL.found(text, target.at_risk.budget).of(budget=name)


def _evictable_pods(workload: WorkloadView, budget_spec: Json) -> int | None:
    """Return how many evictions a budget allows at once, or None if it sets no limit.

    A budget counts every pod that it selects. Strimzi, for example, has one budget for brokers and controllers.
    """
    selected = workload.size + _count_other_pods(workload, budget_spec.get("selector") or {})
    if "maxUnavailable" in budget_spec:
        return _as_pod_count(budget_spec["maxUnavailable"], selected)
    if "minAvailable" in budget_spec:
        return selected - _as_pod_count(budget_spec["minAvailable"], selected)
    return None


def _count_other_pods(workload: WorkloadView, selector: Json) -> int:
    """Count the pods outside the workload that the selector matches, except Job, finished and terminating pods."""
    workload_pods = {pod["metadata"]["name"] for pod in workload.pods}
    count = 0
    for pod in workload.around.index("pods").selected(selector):
        metadata = pod["metadata"]
        from_job = any(owner["kind"] == "Job" for owner in metadata.get("ownerReferences", []))
        temporary = from_job or is_finished(pod) or "deletionTimestamp" in metadata
        if metadata["name"] not in workload_pods and not temporary:
            count += 1
    return count


def _as_pod_count(value: int | str, total: int) -> int:
    """Convert a PodDisruptionBudget value, such as 2 or "50%" of `total`, to a pod count. Percentages round up."""
    if isinstance(value, int):
        return value
    return math.ceil(int(value.removesuffix("%")) * total / 100)


@ANY_WORKLOAD.fixes(BUDGET_BLOCKS_DRAIN, BUDGET_ALLOWS_ALL)
def _allow_one_eviction(fixer: Fixer) -> Change:
    """Return a fix that sets `maxUnavailable: 1` on the PodDisruptionBudget that the finding is about."""
    namespace = fixer.workload.around
    name = fixer.finding.facts.get("budget", "")
    budget = namespace.index(_BUDGETS).by_name.get(name)
    if not budget:
        return Change(fixer.finding.rule.fix)
    manifest: Json = {"spec": {"maxUnavailable": 1}}
    if "minAvailable" in budget["spec"]:
        manifest["spec"]["minAvailable"] = None
    text = f"Let the PodDisruptionBudget {name} allow one eviction at a time."
    command = patch(namespace.name, f"poddisruptionbudget/{name}", manifest, "merge")
    return fixer.command(text, command, manifest, recipe="budget-of-one", body=budget)


# --- Pods on one node ---

ONE_NODE = Rule(
    "pods-on-one-node",
    summary="one node runs more pods than the workload can afford to lose",
    fix="Spread the pods by `topologySpreadConstraints` on `kubernetes.io/hostname`.",
    explains=("WB-106", "WB-114", "PG-108"),
    chart_values={
        "bitnami-redis": {"replica": {"podAntiAffinityPreset": "hard"}},
        "bitnami-rabbitmq": {"podAntiAffinityPreset": "hard"},
        "bitnami-kafka-broker": {"broker": {"podAntiAffinityPreset": "hard"}},
        "bitnami-kafka": {"controller": {"podAntiAffinityPreset": "hard"}},
        "bitnami-mariadb-galera": {"podAntiAffinityPreset": "hard"},
        "bitnami-mongodb": {"podAntiAffinityPreset": "hard"},
    },
)


@ANY_WORKLOAD.detects
def _detect_all_pods_on_one_node(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if the workload has several replicas and they all run on the same node."""
    workload = target.workload
    if workload.size > 1 and target.at_risk.machines:
        yield from detect_crowded_node(workload, workload.size - 1, target.at_risk.machines)


def detect_crowded_node(workload: WorkloadView, spare_pods: int, promises: PromiseIds) -> Iterator[Finding]:
    """Yield a finding if one node runs more of the workload's pods than it can afford to lose (`spare_pods`)."""
    pods_by_node = Counter(pod["spec"].get("nodeName", "") for pod in workload.pods)
    for node, count in pods_by_node.most_common(1):
        if node and count > spare_pods:
            share = "all" if count == workload.size else f"{count} of"
            text = f"{share} {workload.size} pods are on the node {node}, and are lost if it fails"
            yield ONE_NODE.found(text, promises).of(workload.name)


@APPLICATION.fixes(ONE_NODE)
def _spread_pods(fixer: Fixer) -> Change:
    """Return the fix that spreads the pods over nodes or zones. It has a patch only if that is safe and effective."""
    workload = fixer.workload
    domain = fixer.finding.facts.get("over", "node")
    text = f"Spread the pods of {fixer.title} over the {domain}s; if there is only one {domain}, add another first."
    for placement in ("nodeName", "nodeSelector", "affinity"):
        if workload.template.get(placement):
            return fixer.in_words(f"{text} Check that its `{placement}` allows more than one.")
    if workload.kind != "Deployment" or fixer.has_volume:
        return fixer.in_words(f"{text} A pod cannot leave a volume that is bound to its node.")
    key = "topology.kubernetes.io/zone" if domain == "zone" else "kubernetes.io/hostname"
    if not _would_patch_spread(workload, key):
        return fixer.in_words(
            f"{text} Check that a constraint on `{key}` selects them and has `maxSkew: 1`, `DoNotSchedule` and "
            "`matchLabelKeys: [pod-template-hash]`; then restart its pods."
        )
    constraint = {
        "maxSkew": 1,
        "topologyKey": key,
        "whenUnsatisfiable": "DoNotSchedule",
        "nodeTaintsPolicy": "Honor",
        "matchLabelKeys": ["pod-template-hash"],
        "labelSelector": workload.body["spec"]["selector"],
    }
    text += f" Use `topologySpreadConstraints` on `{key}`."
    return fixer.patch_pod(text, {"topologySpreadConstraints": [constraint]}, recipe=f"spread-over-{domain}s")


def _would_patch_spread(workload: WorkloadView, topology_key: str) -> bool:
    """Return whether patching in a strict topology spread constraint on this key would really move pods."""
    constraints = workload.template.get("topologySpreadConstraints", [])
    existing = [constraint for constraint in constraints if constraint["topologyKey"] == topology_key]
    if not existing:
        return True
    # A patch changes only the first constraint with this key, and a patch that changes nothing moves no pod.
    is_strict_already = existing[0]["maxSkew"] == 1 and existing[0]["whenUnsatisfiable"] == "DoNotSchedule"
    return len(existing) == 1 and not is_strict_already


# --- Volumes ---

COPY_FIRST = "This EMPTIES the store, so save its data first: a new volume begins empty."
NO_VOLUME = Rule(
    "data-not-on-volume",
    summary="the data directory is not on a PersistentVolumeClaim",
    fix=f"{COPY_FIRST} Put the data directory on a persistent volume.",
    stops=Stops.OUTAGE,
    chart_values={
        "bitnami-redis-master": {"master": {"persistence": {"enabled": True}}},
        "bitnami-redis": {"replica": {"persistence": {"enabled": True}}},
        "bitnami-postgresql": {"primary": {"persistence": {"enabled": True}}},
        # A rolling update would run two servers on one volume.
        "valkey": {"dataStorage": {"enabled": True, "requestedSize": "5Gi"}, "deploymentStrategy": "Recreate"},
        "bitnami-rabbitmq": {"persistence": {"enabled": True}},
        "cloudpirates-rabbitmq": {"persistence": {"enabled": True}},
        "bitnami-kafka-broker": {"broker": {"persistence": {"enabled": True}}},
        "bitnami-kafka": {"controller": {"persistence": {"enabled": True}}},
        "cloudpirates-kafka": {"persistence": {"enabled": True}},
        "bitnami-mariadb-galera": {"persistence": {"enabled": True}},
        "bitnami-mariadb": {
            "primary": {"persistence": {"enabled": True}},
            "secondary": {"persistence": {"enabled": True}},
        },
        "bitnami-mysql": {
            "primary": {"persistence": {"enabled": True}},
            "secondary": {"persistence": {"enabled": True}},
        },
        "cloudpirates-mariadb": {"persistence": {"enabled": True}},
        "bitnami-mongodb": {"persistence": {"enabled": True}},
        "cloudpirates-mongodb": {"persistence": {"enabled": True}},
    },
)
DISK_LOW = Rule(
    "disk-nearly-full",
    summary="too little free space on a member's volume",
    fix="Enlarge the volume, or free space on it.",
    stops=Stops.WRITES,
)
_MIB = 2**20


@ANY_WORKLOAD.detects
def _detect_missing_volume(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if a store's container mounts no persistent volume, so that its data is lost with the pod."""
    if target.at_risk.volume and not target.workload.has_lasting_volume(target.container):
        yield NO_VOLUME.found("the data is not on a volume: it is lost when the pod is deleted", target.at_risk.volume)


def detect_full_disks(pod: str, free_bytes_by_mount: Mapping[str, int], needed_bytes: int) -> Iterator[Finding]:
    """Yield a finding for each of a pod's mounts that has less than `needed_bytes` free."""
    for mount, free_bytes in free_bytes_by_mount.items():
        if free_bytes < needed_bytes:
            free = f"{pod} has {free_bytes / _MIB:.1f} MiB free in {mount}"
            yield DISK_LOW.found(f"{free}, and {needed_bytes // _MIB} MiB are needed")


def wants_volume(rule: Rule) -> bool:
    """Return whether the rule is about data that is not on a persistent volume."""
    return rule.code.endswith("not-on-volume")


def volume_advice(workload: WorkloadView) -> str:
    """Return how to give the workload's data a persistent volume."""
    return "Put its data directory on a PersistentVolumeClaim." + new_claim_warning(workload)


def add_volume(fixer: Fixer) -> Change:
    """Return a fix that advises moving the store's data directory to a PersistentVolumeClaim."""
    return fixer.in_words(volume_advice(fixer.workload))


# --- A workload that is not ready for a fault ---

INCOMPLETE = Rule(
    "incomplete",
    summary="a workload has fewer or more replicas than the profile says, or a pod that does not keep running",
    fix="Repair the workload. If its replica count is intended, set `replicas` in the profile (the default is 1).",
    stops=Stops.FAULTS,
    fix_keeps_pods=True,
    fix_adds_pods=True,
)
OUTDATED_PODS = Rule(
    "outdated-pods",
    summary="pods of an older revision, as under `OnDelete`",
    fix="Finish the rollout: under `OnDelete` or a `partition`, replace the old pods one by one, a primary last.",
    stops=Stops.FAULTS,
)


def check_live_pods(state: LiveWorkload) -> Iterator[Finding]:
    """Yield findings for missing, surplus, outdated or failing pods.

    They are marked as transient, so that the safety checks before a fault wait for them to clear.
    """
    if not state.exists:
        yield INCOMPLETE.found(f"{state.title} is missing", passing=True)
        return
    yield from _detect_wrong_replica_count(state)
    outdated = [pod.name for pod in state.active_pods if state.revision and pod.revision != state.revision]
    if outdated:
        yield OUTDATED_PODS.found(f"{state.title} has pods of an older revision: {', '.join(outdated)}", passing=True)
    for pod in state.active_pods:
        if pod.problem:
            yield INCOMPLETE.found(f"{pod.name} {pod.problem}", passing=True)


def _detect_wrong_replica_count(state: LiveWorkload) -> Iterator[Finding]:
    """Yield a finding if fewer pods are ready than the profile or the workload's own spec asks for.

    Too many pods are a finding as well, if the profile gives an exact count.
    """
    ready = sum(pod.ready for pod in state.active_pods)  # outdated pods count, because they have their own finding
    if ready < state.wanted:
        yield INCOMPLETE.found(f"{state.title} has {ready} of {state.wanted} replicas", passing=True)
    elif state.exact and len(state.active_pods) > state.wanted:
        text = f"{state.title} has {len(state.active_pods)} replicas instead of {state.wanted}"
        yield INCOMPLETE.found(text, passing=True).changed_by(_raise_replicas_in_profile(state))
    elif ready < state.desired:
        yield INCOMPLETE.found(f"{state.title} has {ready} of the {state.desired} replicas it is set to", passing=True)


def detect_scaled_down(state: LiveWorkload) -> Iterator[Finding]:
    """Yield a finding if a workload is scaled to fewer replicas than the profile expects."""
    if state.exists and state.desired < state.wanted:
        finding = INCOMPLETE.found(f"{state.title} is set to {state.desired} replicas")
        yield finding.of(state.entry_name, replicas=str(state.wanted))


@ANY_WORKLOAD.detects
def _detect_outdated_pods(target: DetectionTarget) -> Iterator[Finding]:
    """Yield a finding if some of the workload's pods still run an older revision of its pod template."""
    for part in target.workload.separately():
        newest = part.body.get("status", {}).get("updateRevision")
        if not newest:
            continue
        outdated = []
        for pod in part.pods:
            if pod["metadata"].get("labels", {}).get("controller-revision-hash", newest) != newest:
                outdated.append(pod["metadata"]["name"])
        if outdated:
            yield OUTDATED_PODS.found(f"pods of an older revision: {', '.join(outdated)}")


@ANY_WORKLOAD.fixes(INCOMPLETE)
def _scale_to_profile(fixer: Fixer) -> Change:
    """Return a fix that scales the workload up to the replica count in the profile.

    If scaling would not help, as with a crashing pod or a DaemonSet, the fix is only general advice.
    """
    replicas = fixer.finding.facts.get("replicas")
    if not replicas or fixer.workload.others or fixer.workload.kind == "DaemonSet":
        return Change(INCOMPLETE.fix)
    text = f"Scale {fixer.title} to the {replicas} replicas that the profile names, or correct the profile."
    return fixer.scale(text, int(replicas), recipe="scale-up")


def _raise_replicas_in_profile(state: LiveWorkload) -> list[Change]:
    """Return a fix that raises the profile's replica count to match the workload's spec, or [] if it is not lower."""
    if state.desired <= state.wanted:
        return []
    text = (
        f"Put this into the profile's entry `{state.entry_name}`, which expects 1 replica by default. "
        f"If {state.desired} replicas are not intended, scale {state.name} back to {state.wanted}."
    )
    return [Change(text, f"replicas: {state.desired}", recipe="profile-entry")]


# --- A website's Ingress, Service and autoscaler ---

INGRESS_UNSERVED = Rule(
    "ingress-unserved",
    summary="the Ingress has no address, and no controller of its class was found",
    fix="Set `ingressClassName` to a class that a running controller serves.",
    promises=("WB-101",),
)
SERVICE_SELECTS_FOREIGN_POD = Rule(
    "service-selects-stranger",
    summary="a Service also selects a pod that belongs to no workload",
    fix="Give that pod other labels, or narrow the selector of the Service.",
    promises=("WB-101",),
)
AUTOSCALER_WITHOUT_METRICS = Rule(
    "autoscaler-without-metrics",
    summary="an HPA cannot read its metrics",
    fix="Install metrics-server, and give every container `requests`.",
    promises=("WB-109",),
)


def detect_unserved_ingress(
    ingress: Json, classes: Sequence[Json] | None, controllers: Sequence[Json]
) -> Iterator[Finding]:
    """Yield a finding if none of the cluster's ingress controllers serves the Ingress."""
    if problem := why_no_controller(ingress, classes, controllers):
        yield INGRESS_UNSERVED.found(problem)


def detect_strangers(workload: WorkloadView, service: Json) -> Iterator[Finding]:
    """Yield a finding for each stray pod, such as a Job's, that the Service selects besides the real replicas."""
    for pod in workload.foreign_pod_names(service):
        name = service["metadata"]["name"]
        yield SERVICE_SELECTS_FOREIGN_POD.found(
            f"the Service {name} also selects the pod {pod}, which is not one of the replicas"
        )


def detect_blind_autoscaler(autoscaler: Json) -> Iterator[Finding]:
    """Yield a finding if a HorizontalPodAutoscaler reports that it cannot get its metrics."""
    for condition in autoscaler.get("status", {}).get("conditions", []):
        if condition["status"] == "False" and str(condition.get("reason")).startswith("FailedGet"):
            yield AUTOSCALER_WITHOUT_METRICS.found(f"the HPA {autoscaler['metadata']['name']} has no metrics")


# --- A proxy in front of a store ---

SLOW_PROXY = Rule(
    "slow-proxy-check",
    summary="HAProxy's checks take more than 10 s to follow a failover",
    fix="Give the proxy's servers `check inter 1s fall 2 rise 1`.",
    fix_keeps_pods=True,
    assumes_default_limits=True,
    chart_values={
        "redis-ha": {"haproxy": {"checkInterval": "1s", "checkFall": 2}},
    },
)
_PROXY_FOLLOWS_WITHIN_S = 10.0  # a third of the time that is promised for a failover


def detect_slow_proxy(proxy: WorkloadView, follows_after_s: float, promises: PromiseIds) -> Iterator[Finding]:
    """Yield a finding if a proxy's health checks take too long to switch to the new primary after a failover."""
    if follows_after_s > _PROXY_FOLLOWS_WITHIN_S:
        text = f"the health checks of {proxy.name} take {follows_after_s:g} s to follow a failover"
        yield SLOW_PROXY.found(text, promises).of(proxy.name)


# --- Failover. Each technology detects and fixes these in its own rules.py. ---

NO_FAILOVER = Rule(
    "no-failover",
    summary="nothing replaces the primary",
    fix="Run replicas under a failover manager, if writes must continue when the primary fails.",
)
SLOW_FAILOVER = Rule(
    "slow-failover",
    summary="a store's timeouts let a failover take longer than promised",
    fix="Lower the timeout that the finding names, or allow more time under `limits` in the profile.",
    explains=(),
    chart_values={
        "bitnami-redis": {"sentinel": {"downAfterMilliseconds": 5000}},
        "valkey": {"replica": {"sentinel": {"downAfterMilliseconds": 5000}}},
        "redis-ha": {"sentinel": {"config": {"down-after-milliseconds": 5000}}},
        "spotahome-operator": {"spec": {"sentinel": {"customConfig": ["down-after-milliseconds 5000"]}}},
    },
)
PAUSED = Rule(
    "failover-paused",
    summary="Patroni is paused, or CloudNativePG fenced or not reconciling",
    fix="End the maintenance mode of the failover manager.",
    stops=Stops.FAULTS,
)


# --- The rules for risks that a plugin reports as plain strings ---

UNSAFE_SETTING = Rule(
    "unsafe-setting",
    summary="a [plugin's](../extending.md#add-a-store) store could lose confirmed writes",
    fix="Change the setting that the finding names.",
    stops=Stops.PRIMARY,
)
SPLIT_BRAIN = Rule(
    "unsafe-when-cut-off",
    summary="a plugin's store could lose confirmed writes when its primary is cut off",
    fix="Change the setting that the finding names.",
    stops=Stops.PARTITION,
)
OTHER = Rule(
    "other",
    summary="anything else that a plugin's `discover` reports",
    fix="See the manual of the plugin that reports it.",
)
