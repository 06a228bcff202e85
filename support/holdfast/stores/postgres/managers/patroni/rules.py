"""The findings in Patroni's dynamic configuration, and their fixes.

None of these fixes needs a restart.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.discovery import Change, DeclaredWorkload, Finding, Json, Rule, at_source, kubectl, patch
from holdfast.plugin.discovery import rules as general
from holdfast.plugin.store import ClientTimeouts
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.changes import FixesByRule
from holdfast.stores.postgres.settings import failover_settings

_SYNCHRONOUS = "Set Patroni's `synchronous_mode`: a commit then waits for one replica, as long as there is one."
_SHORTER_FAILOVER = (
    "Set Patroni's `ttl` to 20 and `loop_wait` to 2. A primary then steps down when it cannot reach the DCS for 8 s."
)
_FAILSAFE = (
    "Set Patroni's `failsafe_mode` (Patroni 3.0 or later). Without the Kubernetes API, the primary then keeps its role "
    "as long as it reaches the REST API of every other member."
)
# 20 is the smallest ttl that Patroni accepts, and loop_wait + 2 x retry_timeout must not exceed it.
_FAST_TIMEOUTS = {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}


NO_FAILSAFE = Rule(
    "patroni-no-failsafe",
    summary="Patroni demotes the primary when it cannot reach the Kubernetes API",
    fix="Set `failsafe_mode: true` in Patroni's dynamic configuration. It needs Patroni 3.0 or later.",
    promises=("PG-118",),
    fix_keeps_pods=True,
)


def detect_missing_failsafe(config: Mapping[str, Any]) -> Iterator[Finding]:
    """Yield a finding unless Patroni's configuration has `failsafe_mode`. Call it only if the DCS is Kubernetes."""
    if str(config.get("failsafe_mode")).lower() not in ("on", "true", "yes", "1"):
        yield NO_FAILSAFE.found("failsafe_mode is off: Patroni demotes the primary when the Kubernetes API is down")


def check_configuration(size: int, config: Mapping[str, Any]) -> Iterator[Finding]:
    """Yield the findings in Patroni's dynamic configuration, which is kept in Kubernetes."""
    if config.get("pause"):
        yield rules.PAUSED_FINDING
    yield from detect_missing_failsafe(config)
    if size <= 1:
        return
    settings = failover_settings(config, ClientTimeouts())
    postgresql = config.get("postgresql") or {}
    standby_names = (postgresql.get("parameters") or {}).get("synchronous_standby_names")
    yield from rules.detect_weak_replication(postgresql, synchronous=bool(settings.synchronous_mode or standby_names))
    if not settings.paused:
        for cause in settings.blame(rules.TAKEOVER_S):
            yield general.SLOW_FAILOVER.found(cause, ("PG-103", "PG-108"))


def fixes_for(workload: DeclaredWorkload, server: Json, scope: str, role: Mapping[str, str]) -> FixesByRule:
    """Map each rule to the function that builds its fix for a Patroni cluster.

    `server` is the spec of its PostgreSQL container. `role` has the profile keys for the primary's pod label.
    """
    fixes = _Fixes(workload, server, scope, role)
    parameter_fixes = rules.fixes_for(workload, server, fixes.set_parameters)

    def drop_replica_sooner(finding: Finding) -> list[Change]:
        """Return the fixes that shorten how long commits wait for an unresponsive synchronous replica."""
        # Patroni names another synchronous replica only in its next loop, so the loop must be short, too.
        return [*parameter_fixes[finding.rule](finding), *fixes.shorten_failover(finding)]

    return {
        **parameter_fixes,
        rules.SLOW_REPLICA_DROP: drop_replica_sooner,
        rules.ASYNCHRONOUS: fixes.make_synchronous,
        rules.WRITES_REACH_REPLICAS: fixes.select_only_primary,
        general.SLOW_FAILOVER: fixes.shorten_failover,
        NO_FAILSAFE: fixes.enable_failsafe,
        general.PAUSED: fixes.resume,
    }


@dataclass(frozen=True)
class _Fixes:
    """Builds the changes for one database."""

    workload: DeclaredWorkload
    server: Json
    scope: str
    role: Mapping[str, str]

    def make_synchronous(self, _: Finding) -> list[Change]:
        return [self._set_options(rules.ASYNCHRONOUS, _SYNCHRONOUS, {"synchronous_mode": True})]

    def enable_failsafe(self, _: Finding) -> list[Change]:
        return [self._set_options(NO_FAILSAFE, _FAILSAFE, {"failsafe_mode": True})]

    def shorten_failover(self, _: Finding) -> list[Change]:
        return [self._set_options(general.SLOW_FAILOVER, _SHORTER_FAILOVER, _FAST_TIMEOUTS)]

    def resume(self, _: Finding) -> list[Change]:
        """Return the fix that ends Patroni's maintenance mode."""
        command = self._patronictl("resume", "--wait")
        return [Change("Resume Patroni, once its maintenance is over.", command, recipe="resume")]

    def select_only_primary(self, finding: Finding) -> list[Change]:
        """Return the fix that adds the primary's role label to the write Service's selector, if that is possible."""
        namespace = self.workload.around
        service = namespace.index("services").by_name.get(finding.facts["service"])
        if not service or not self.role:
            return []
        if service["spec"].get("clusterIP") == "None":  # the members find each other through a headless Service
            return []
        name = service["metadata"]["name"]
        manifest = {"spec": {"selector": {self.role["role_label"]: self.role["leader"]}}}
        text = f"Let the Service {name} select only the primary. Reads through it then go there, too."
        command = patch(namespace.name, f"service/{name}", manifest)
        source_change = at_source(self.workload, finding.rule, text, manifest, service, recipe=finding.rule.code)
        return [source_change or Change(text, command, recipe=finding.rule.code)]

    def set_parameters(self, rule: Rule, text: str, values: Mapping[str, str]) -> Change:
        """Return a fix that sets PostgreSQL parameters through Patroni."""
        quoted = {name: f'"{value}"' if value == "on" else value for name, value in values.items()}
        return self._edit_config(rule, text, "-p", quoted, {"postgresql": {"parameters": values}})

    def _set_options(self, rule: Rule, text: str, values: Mapping[str, object]) -> Change:
        """Return a fix that sets Patroni's own options, such as `ttl`."""
        return self._edit_config(rule, text, "-s", values, {"patroni": values})

    def _edit_config(self, rule: Rule, text: str, flag: str, values: Mapping[str, object], spec: Json) -> Change:
        """Return a fix that sets `values` with patronictl, or that patches `spec` if Zalando's operator is used."""
        labels = self.workload.labels
        has_operator_labels = labels.get("application") == "spilo" and "team" in labels
        # Zalando's operator writes the settings of its own object back to Patroni.
        if self.workload.owner.startswith("postgresql/") or has_operator_labels:
            text += f" Also change the source of the postgresql object {self.scope}, which the operator enforces."
            command = patch(self.workload.around.name, f"postgresql/{self.scope}", {"spec": spec}, "merge")
            return Change(text, command, recipe=rule.code, installation="Zalando postgres-operator")
        arguments = []
        for name, value in values.items():
            arguments += [flag, f"{name}={'true' if value is True else value}"]
        return Change(text, self._patronictl("edit-config", "--force", *arguments), recipe=rule.code)

    def _patronictl(self, *arguments: str) -> str:
        """Return the command that runs patronictl in the first pod, or an empty string if there is no pod."""
        pod = min((member["metadata"]["name"] for member in self.workload.pods), default="")
        if not pod:
            return ""
        client = ["patronictl"]
        if config_file := re.search(r"\bpatroni (/[\w/.-]+\.ya?ml)", self.workload.sources(self.server).command):
            client += ["-c", config_file[1]]
        return kubectl(self.workload.around.name, "exec", pod, "-c", self.server["name"], "--", *client, *arguments)
