"""The commands that the fixes in rules.py need: setting parameters, and saving and restoring the data."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence

from holdfast.discovery.workload import Data, DeclaredWorkload
from holdfast.findings.change import Change
from holdfast.findings.commands import all_of, kubectl
from holdfast.findings.finding import Finding, Rule
from holdfast.findings.keepers import change_in_words
from holdfast.kube import Json

Changes = Mapping[Rule, Callable[[Finding], Sequence[Change]]]
# Builds the change that sets parameters of the server, from the rule, a text and the parameters.
Setter = Callable[[Rule, str, Mapping[str, str]], Change]


def data_of(one: DeclaredWorkload, server: Json) -> Data:
    """While it sets up a new data directory, the usual image listens only on its socket."""
    own = "" if "bitnami" in server.get("image", "") else one.settings(server).get("POSTGRES_USER")
    user = shlex.quote(own or "postgres")
    login = 'PGPASSWORD="${POSTGRES_POSTGRES_PASSWORD-$POSTGRES_PASSWORD}"'
    save = f"{login} pg_dumpall -w -U {user} --clean --if-exists"
    restore = f"until pg_isready -h 127.0.0.1; do sleep 1; done; {login} psql -q -w -U {user} -d postgres"
    remark = "; two errors about its own role are harmless"
    return Data(one.has_lasting_volume(server), server["name"], "sql", save, restore, remark)


def alter_system(
    workload: DeclaredWorkload, server: Json, rule: Rule, text: str, parameters: Mapping[str, str]
) -> Change:
    """Set parameters in every pod. They are kept in the data directory, and override every file but no argument."""
    arguments = workload.sources(server).command.replace("-", "_")
    if any(name in arguments for name in parameters):
        return change_in_words(workload, rule, f"{text} Its arguments set that, so change it there.")
    statements = [f"ALTER SYSTEM SET {name} = '{value}'" for name, value in parameters.items()]
    statements.append("SELECT pg_reload_conf()")
    pods = sorted(pod["metadata"]["name"] for pod in workload.pods)
    commands = [psql(workload, server, pod, *statements) for pod in pods]
    return Change(text, all_of(*commands), recipe=rule.code)


def psql(workload: DeclaredWorkload, server: Json, pod: str, *statements: str) -> str:
    """Return the command that runs statements in a pod, as the superuser on the local socket."""
    user = workload.settings(server).get("POSTGRES_USER") or "postgres"
    command = ["psql", "-U", user, "-d", "postgres", "-v", "ON_ERROR_STOP=1"]
    for statement in statements:
        command += ["-c", statement]
    return kubectl(workload.around.name, "exec", pod, "-c", server["name"], "--", *command)
