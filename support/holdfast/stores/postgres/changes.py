"""The commands that the fixes in rules.py need: setting parameters, and saving and restoring the data."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence

from holdfast.plugin.discovery import (
    Change,
    DeclaredWorkload,
    Finding,
    Json,
    Rule,
    StoreData,
    all_of,
    change_in_words,
    kubectl,
)

FixesByRule = Mapping[Rule, Callable[[Finding], Sequence[Change]]]
# Builds the change that sets parameters of the server, from the rule, a text and the parameters.
ParameterSetter = Callable[[Rule, str, Mapping[str, str]], Change]


def data_migration_commands(workload: DeclaredWorkload, server: Json) -> StoreData:
    """Return the commands that dump and restore the server's data, and whether it is on a persistent volume."""
    configured_user = "" if "bitnami" in server.get("image", "") else workload.settings(server).get("POSTGRES_USER")
    user = shlex.quote(configured_user or "postgres")
    login = 'PGPASSWORD="${POSTGRES_POSTGRES_PASSWORD-$POSTGRES_PASSWORD}"'
    save = f"{login} pg_dumpall -w -U {user} --clean --if-exists"
    # Wait for TCP: while the official image initialises a data directory, it listens only on its Unix socket.
    restore = f"until pg_isready -h 127.0.0.1; do sleep 1; done; {login} psql -q -w -U {user} -d postgres"
    remark = "; you can ignore two errors about the role that runs the restore"
    return StoreData(workload.has_lasting_volume(server), server["name"], "sql", save, restore, remark)


def alter_system(
    workload: DeclaredWorkload, server: Json, rule: Rule, text: str, parameters: Mapping[str, str]
) -> Change:
    """Return a fix that sets server parameters with ALTER SYSTEM in every pod.

    The values are stored in the data directory. They override configuration files, but not command-line arguments.
    """
    arguments = workload.sources(server).command.replace("-", "_")
    if any(name in arguments for name in parameters):
        return change_in_words(workload, rule, f"{text} The container's arguments set this, so change it there.")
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
