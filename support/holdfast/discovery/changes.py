"""What mends the findings that any workload can have, with this installation's own names.

There is a command only where it is harmless as it stands. None restarts a store, and none repeats a header or a script,
which may hold a secret.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.discovery.emptying import guarded, wants_volume
from holdfast.discovery.installation_kind import kind_of, meant_for
from holdfast.discovery.keepers import at_source, is_known, new_claim_warning
from holdfast.discovery.lifecycle import GRACE_S
from holdfast.discovery.workload import DeclaredWorkload, Found
from holdfast.findings import rules
from holdfast.findings.commands import all_of, kubectl, patch
from holdfast.findings.finding import Change, Finding, Rule, Stops
from holdfast.findings.values import as_yaml
from holdfast.kube import Json
from holdfast.kube.rollouts import gap_in_rollout
from holdfast.profiles.workload import WorkloadSection

_PAUSE_S = 5  # until proxies have dropped a pod's endpoint
_HEALTH_PAGE = "health_page_of_profile"  # a key of `Found.entry`
_QUICK = {"periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 2}  # notices a hang within 6 of the 10 s
_PATIENT = {"periodSeconds": 5, "timeoutSeconds": 5, "failureThreshold": 4, "terminationGracePeriodSeconds": 10}


@dataclass(frozen=True, slots=True)
class _Case:
    one: DeclaredWorkload
    container: Json
    finding: Finding
    stateless: bool
    health_page: Json | None = None

    @property
    def title(self) -> str:
        return f"the {self.one.kind} {self.one.name}"

    @property
    def has_volume(self) -> bool:
        return any(map(self.one.has_lasting_volume, self.one.containers))

    def told(self, text: str) -> Change:
        """Without a command."""
        return at_source(self.one, self.finding.rule, text) or Change(text)

    def by_command(self, recipe: str, text: str, command: str, manifest: Json, body: Json | None = None) -> Change:
        """Offer the command, or the same change at its source if Helm or an operator keeps the object."""
        kept = at_source(self.one, self.finding.rule, text, manifest, body, recipe=recipe)
        return kept or Change(text, command, recipe=recipe)

    def patched(self, recipe: str, text: str, spec: Json) -> Change:
        body, one = {"spec": spec}, self.one
        command = patch(one.around.name, target_of(one), body)
        if "template" in spec and (gap := gap_in_rollout(one.body)):
            command, text = as_yaml(body), f"{text} Choose the time for it: its rollout stops every pod first ({gap})."
        elif "template" in spec:
            command, text = all_of(command, rolled_out(one)), text + stays_behind(one)
        return self.by_command(recipe, text, command, body)

    def in_container(self, recipe: str, text: str, fields: Json, **pod: object) -> Change:
        containers = [{"name": self.container["name"], **fields}]
        return self.patched(recipe, text, {"template": {"spec": {**pod, "containers": containers}}})


def mended(found: Found | None, findings: Iterable[Finding]) -> list[Finding]:
    """Findings of what was found, each with its changes as far as they are known."""
    return [one.changed_by(_changes(found, one)) if found else one for one in findings]


def with_health_page(found: Found, entry: WorkloadSection) -> Found:
    """Let the fixes of an application's readiness probe use the health page that its profile names."""
    port = entry.health_port or entry.port
    if found.section != "workloads" or not entry.health or not port or "?" in entry.health:  # a query may hold a key
        return found
    found = replace(found, entry={**found.entry, _HEALTH_PAGE: {"path": entry.health, "port": port}})
    return replace(found, risks=mended(found, found.findings))


def target_of(one: DeclaredWorkload) -> str:
    """<kind>/<name>, as kubectl takes it."""
    return f"{one.kind.lower()}/{one.name}"


def rolled_out(one: DeclaredWorkload) -> str:
    """The command that waits for its new pods, if it makes them by itself."""
    return "" if stays_behind(one) else kubectl(one.around.name, "rollout", "status", target_of(one))


def stays_behind(one: DeclaredWorkload) -> str:
    """What is left to do after a change of its template, as a further sentence."""
    strategy = one.body["spec"].get("updateStrategy") or {}
    if strategy.get("type") == "OnDelete" or (strategy.get("rollingUpdate") or {}).get("partition"):
        return " Its `updateStrategy` keeps the old pods: then delete them one by one, a primary last."
    return ""


def in_profile(title: str, line: str) -> Change:
    """What follows a change of replicas."""
    text = f"Then put this into the profile's entry for {title}, unless that has `at_least`."
    return Change(f"{text} Else the next run is refused: an entry without it means 1.", line, recipe="profile-entry")


def _changes(found: Found, finding: Finding) -> Sequence[Change]:
    changes = _unguarded(found, finding)
    if found.covers:
        changes = guarded(found.covers[0], found.data, finding.rule, changes)
    return [meant_for(kind_of(found), change) for change in changes or finding.changes]


def _unguarded(found: Found, finding: Finding) -> Sequence[Change]:
    if finding.rule in found.changes:
        return found.changes[finding.rule](finding)
    named = (part for one in found.covers for part in one.parts if part.name == finding.about)
    if not (one := next(named, next(iter(found.covers), None))):
        return ()
    own = (its for its in one.containers if its["name"] == found.entry.get("container"))
    case = _Case(
        one, next(own, one.containers[0]), finding, found.section == "workloads", found.entry.get(_HEALTH_PAGE)
    )
    if finding.rule in _OF_ANY or (case.stateless and finding.rule in _OF_STATELESS):
        return [{**_OF_ANY, **_OF_STATELESS}[finding.rule](case)]
    if wants_volume(finding.rule):
        return [case.told(rules.ON_VOLUME + new_claim_warning(one))]
    in_manifests = is_known(one, finding.rule) or finding.rule.stops is Stops.OUTAGE or finding.rule in _OF_STATELESS
    return [case.told(finding.rule.fix)] if in_manifests else ()


def _second_replica(case: _Case) -> Change:
    one, text = case.one, f"Run 2 replicas of {case.title}."
    if one.size > 1:  # a check counts the ready ones
        return Change(f"Find out why only one of the {one.size} pods of {case.title} was ready.")
    budget = (_new_budget(replace(case, finding=rules.NO_BUDGET.found(""))),) if _lacks_budget(case) else ()
    after = (*budget, in_profile(case.title, "replicas: 2"))
    if one.is_stateful or case.has_volume:
        return replace(case.told(f"{text} It has a volume: first see that two can share the work."), after=after)
    for body in one.around.all("horizontalpodautoscalers"):
        if {"kind": one.kind, "name": one.name}.items() <= body["spec"]["scaleTargetRef"].items():
            least = {"spec": {"minReplicas": 2} | ({"maxReplicas": 2} if body["spec"]["maxReplicas"] < 2 else {})}
            command = patch(one.around.name, f"hpa/{body['metadata']['name']}", least)
            note = f"If the profile names the `autoscaler` of {case.title}, put this there:"
            agreed = Change(note, "min: 2", recipe="profile-entry")
            text += f" Its HorizontalPodAutoscaler {body['metadata']['name']} decides that, by `minReplicas`."
            change = case.by_command("autoscaler-minimum", text, command, least, body)
            return replace(change, after=(*budget, agreed))
    return case.told(text) if one.kind == "DaemonSet" else replace(_scaled(case, text, 2), after=after)


def _lacks_budget(case: _Case) -> bool:
    """Which is no finding until it has a second replica."""
    around, kind = case.one.around, "poddisruptionbudgets"
    return case.stateless and around.is_read(kind) and not around.selecting(kind, [case.one.labels])


def _scaled(case: _Case, text: str, replicas: int) -> Change:
    one = case.one
    recipe = "scale-proxy" if case.finding.rule is rules.SINGLE_PROXY else "scale-up"
    command = all_of(kubectl(one.around.name, "scale", target_of(one), f"--replicas={replicas}"), rolled_out(one))
    return case.by_command(recipe, text, command, {"spec": {"replicas": replicas}})


def _complete(case: _Case) -> Change:
    if not (wanted := case.finding.facts.get("replicas")) or case.one.others or case.one.kind == "DaemonSet":
        return Change(case.finding.rule.fix)
    text = f"Scale {case.title} to the {wanted} replicas that the profile names, or correct the profile."
    return _scaled(case, text, int(wanted))


def _page(container: Json) -> Json | None:
    """One that the container is known to serve."""
    asked = (container.get(kind, {}).get("httpGet") for kind in ("livenessProbe", "startupProbe"))
    return next(
        (dict(one) for one in asked if one and "httpHeaders" not in one and "?" not in one.get("path", "")), None
    )


def _readiness(case: _Case) -> Change:
    probe, name = case.container.get("readinessProbe", {}), case.container["name"]
    text = f"Let the readiness probe of the container {name} ask for a page every 2 s, and fail after 2 tries."
    if probe and "tcpSocket" not in probe:
        return case.in_container("readiness-times", text, {"readinessProbe": _QUICK})
    if not (page := _page(case.container) or case.health_page):
        return case.told(f"{text} Give it `httpGet` with a page that the container serves.")
    return case.in_container(
        "readiness-page",
        text,
        {"readinessProbe": {**({"tcpSocket": None} if probe else {}), "httpGet": page, **_QUICK}},
    )


def _liveness(case: _Case) -> Change:
    probe, name = case.container.get("livenessProbe", {}), case.container["name"]
    times = ", ".join(f"`{key}: {value}`" for key, value in _PATIENT.items())
    if not probe or "tcpSocket" in probe:  # on a page that needs the database, it would restart all pods with that
        return case.told(f"Give the container {name} a `livenessProbe` on a page that needs no other service: {times}.")
    text = (
        f"Let the liveness probe of the container {name} give up after 20 s, and kill it 10 s later. "
        "First see that it needs no other service: else every pod restarts when that one is away."
    )
    # Without a startup probe, the time that it has to start must stay as long as it was.
    lost = (
        0
        if "startupProbe" in case.container
        else probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3) - 15
    )
    delay = {"initialDelaySeconds": probe.get("initialDelaySeconds", 0) + lost} if lost > 0 else {}
    return case.in_container("liveness-times", text, {"livenessProbe": {**_PATIENT, **delay}})


def _pause(case: _Case) -> Change:
    grace = max(GRACE_S, case.one.template.get("terminationGracePeriodSeconds", GRACE_S) + _PAUSE_S)
    if "preStop" in (case.container.get("lifecycle") or {}):
        spec = {"template": {"spec": {"terminationGracePeriodSeconds": grace}}}
        return case.patched("grace-period", f"Give the pods of {case.title} {grace} s to shut down.", spec)
    text = (
        f"Let the container {case.container['name']} serve on for {_PAUSE_S} s when its pod is told to stop, "
        "until no request is sent to it any more (a `preStop` hook with `sleep` needs Kubernetes 1.30)."
    )
    hook = {"lifecycle": {"preStop": {"sleep": {"seconds": _PAUSE_S}}}}
    return case.in_container("prestop-pause", text, hook, terminationGracePeriodSeconds=grace)


def _rolling(case: _Case) -> Change:
    if case.one.kind != "Deployment" or case.has_volume:
        shared = " Old and new pods must be able to share its volume." if case.has_volume else ""
        return case.told(case.finding.rule.fix + shared)
    text = f"Let {case.title} start a new pod before it stops an old one. Two versions then run side by side."
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    return case.patched("rolling-update", text, {"strategy": strategy})


def _spread(case: _Case) -> Change:
    one, over = case.one, case.finding.facts.get("over", "node")
    text = f"Spread the pods of {case.title} over the {over}s; a cluster of one {over} needs another first."
    if pins := [key for key in ("nodeName", "nodeSelector", "affinity") if one.template.get(key)]:
        return case.told(f"{text} See that its `{pins[0]}` allows more than one.")
    if one.kind != "Deployment" or case.has_volume:
        return case.told(f"{text} A pod cannot leave a volume that is bound to its node.")
    key = "topology.kubernetes.io/zone" if over == "zone" else "kubernetes.io/hostname"
    there = [its for its in one.template.get("topologySpreadConstraints", []) if its["topologyKey"] == key]
    # A patch changes only the first constraint with this key, and one that changes nothing moves no pod.
    if there[1:] or any((its["maxSkew"], its["whenUnsatisfiable"]) == (1, "DoNotSchedule") for its in there):
        wanted = "`maxSkew: 1`, `DoNotSchedule` and `matchLabelKeys: [pod-template-hash]`"
        return case.told(
            f"{text} See that a constraint on `{key}` selects them and has {wanted}; then restart its pods."
        )
    constraint = {
        "maxSkew": 1,
        "topologyKey": key,
        "whenUnsatisfiable": "DoNotSchedule",
        "nodeTaintsPolicy": "Honor",
        "matchLabelKeys": ["pod-template-hash"],
        "labelSelector": one.body["spec"]["selector"],
    }
    text += f" Use `topologySpreadConstraints` on `{key}`."
    return case.patched(
        f"spread-over-{over}s", text, {"template": {"spec": {"topologySpreadConstraints": [constraint]}}}
    )


def _new_budget(case: _Case) -> Change:
    one, selector = case.one, case.one.body["spec"]["selector"]
    text = f"Add a PodDisruptionBudget that lets one pod of {case.title} be evicted at a time."
    if is_known(one, case.finding.rule) or one.others or selector.keys() != {"matchLabels"}:
        return case.told(text)
    taken = one.name in one.around.index("poddisruptionbudgets").by_name
    labels = ",".join(f"{key}={value}" for key, value in selector["matchLabels"].items())
    words = ("create", "poddisruptionbudget", one.name + "-pods" * taken, f"--selector={labels}", "--max-unavailable=1")
    return Change(f"{text} Keep it with its manifests.", kubectl(one.around.name, *words), recipe="new-budget")


def _budget(case: _Case) -> Change:
    one, name = case.one, case.finding.facts.get("budget", "")
    if not (body := one.around.index("poddisruptionbudgets").by_name.get(name)):
        return Change(case.finding.rule.fix)
    text = f"Let the PodDisruptionBudget {name} allow one eviction at a time."
    spec = {"spec": {"maxUnavailable": 1} | ({"minAvailable": None} if "minAvailable" in body["spec"] else {})}
    command = patch(one.around.name, f"poddisruptionbudget/{name}", spec, "merge")
    return case.by_command("budget-of-one", text, command, spec, body)


_OF_ANY: Mapping[Rule, Callable[[_Case], Change]] = {
    rules.NO_BUDGET: _new_budget,
    rules.BUDGET_BLOCKS_DRAIN: _budget,
    rules.BUDGET_ALLOWS_ALL: _budget,
    rules.SINGLE_PROXY: _second_replica,
    rules.INCOMPLETE: _complete,
}
_OF_STATELESS: Mapping[Rule, Callable[[_Case], Change]] = {
    rules.SINGLE_REPLICA: _second_replica,
    rules.NO_READINESS_PROBE: _readiness,
    rules.TCP_READINESS_PROBE: _readiness,
    rules.SLOW_READINESS_PROBE: _readiness,
    rules.NO_RESTART: _liveness,
    rules.NO_PRE_STOP: _pause,
    rules.ROLLOUT_GAP: _rolling,
    rules.ONE_NODE: _spread,
}
