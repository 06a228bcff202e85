"""The fixes for a PostgreSQL under Patroni: its dynamic configuration, which needs no restart."""

from __future__ import annotations

import re
from collections.abc import Mapping

from holdfast.discovery.workload import DeclaredWorkload
from holdfast.findings import rules as general
from holdfast.findings.change import Change
from holdfast.findings.commands import kubectl, patch
from holdfast.findings.finding import Finding, Rule
from holdfast.findings.keepers import change_at_source
from holdfast.kube import Json
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.changes import Changes

_SYNCHRONOUS = "Set Patroni's `synchronous_mode`: a commit then waits for one replica, as long as there is one."
_SHORTER_FAILOVER = (
    "Set Patroni's `ttl` to 20 and `loop_wait` to 2. A primary then steps down when its DCS is silent for 8 s."
)
_TIMES = {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}  # the smallest ttl; loop_wait + 2 x retry_timeout fits into it


def of_patroni(one: DeclaredWorkload, server: Json, scope: str, role: Mapping[str, str]) -> Changes:
    """Return the fixes of one database. `role` is the label of its primary, as a profile names it."""

    def patronictl(*words: str) -> str:
        file = re.findall(r"\bpatroni (/[\w/.-]+\.ya?ml)", one.sources(server).command)
        pod = min((member["metadata"]["name"] for member in one.pods), default="")
        client = ("patronictl", *(["-c", file[0]] if file else []), *words)
        return pod and kubectl(one.around.name, "exec", pod, "-c", server["name"], "--", *client)

    def edit_config(rule: Rule, text: str, option: str, values: Mapping[str, object], spec: Json) -> Change:
        # Zalando's operator writes the settings of its own object back to Patroni.
        if one.owner.startswith("postgresql/") or (one.labels.get("application") == "spilo" and "team" in one.labels):
            text += f" Put it into the source of the postgresql object {scope}, too: the operator goes by that."
            command = patch(one.around.name, f"postgresql/{scope}", {"spec": spec}, "merge")
            return Change(text, command, recipe=rule.code, installation="Zalando postgres-operator")
        settings = (f"{name}={'true' if value is True else value}" for name, value in values.items())
        words = (word for setting in settings for word in (option, setting))
        return Change(text, patronictl("edit-config", "--force", *words), recipe=rule.code)

    def set_patroni_options(rule: Rule, text: str, values: Mapping[str, object]) -> list[Change]:
        return [edit_config(rule, text, "-s", values, {"patroni": values})]

    def parameters(rule: Rule, text: str, values: Mapping[str, str]) -> Change:
        quoted = {name: f'"{value}"' if value == "on" else value for name, value in values.items()}
        return edit_config(rule, text, "-p", quoted, {"postgresql": {"parameters": values}})

    def select_only_primary(finding: Finding) -> list[Change]:
        body = one.around.index("services").by_name.get(finding.facts["service"])
        if not (body and role) or body["spec"].get("clusterIP") == "None":  # members find each other by a headless one
            return []
        name, spec = body["metadata"]["name"], {"spec": {"selector": {role["role_label"]: role["leader"]}}}
        text = f"Let the Service {name} select only the primary. Reads through it then go there, too."
        command = patch(one.around.name, f"service/{name}", spec)
        kept = change_at_source(one, finding.rule, text, spec, body, recipe=finding.rule.code)
        return [kept or Change(text, command, recipe=finding.rule.code)]

    parameter_fixes = rules.fixes_for(one, server, parameters)
    return {
        **parameter_fixes,
        # It names another synchronous replica only in its next loop.
        rules.SLOW_REPLICA_DROP: lambda finding: [
            *parameter_fixes[finding.rule](finding),
            *set_patroni_options(general.SLOW_FAILOVER, _SHORTER_FAILOVER, _TIMES),
        ],
        rules.ASYNCHRONOUS: lambda _: set_patroni_options(rules.ASYNCHRONOUS, _SYNCHRONOUS, {"synchronous_mode": True}),
        rules.WRITES_REACH_REPLICAS: select_only_primary,
        general.SLOW_FAILOVER: lambda _: set_patroni_options(general.SLOW_FAILOVER, _SHORTER_FAILOVER, _TIMES),
        general.PAUSED: lambda _: [
            Change("Resume Patroni, once its maintenance is over.", patronictl("resume", "--wait"), recipe="resume")
        ],
    }
