"""What mends the findings of a PostgreSQL whose settings no manager keeps."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from holdfast.discovery.keepers import at_source
from holdfast.discovery.workload import Data, DeclaredWorkload
from holdfast.findings.commands import all_of, kubectl
from holdfast.findings.finding import Change, Finding, Rule
from holdfast.kube import Json
from holdfast.kube.quantities import amount
from holdfast.stores.postgres import rules

Changes = Mapping[Rule, Callable[[Finding], Sequence[Change]]]
Setter = Callable[[Rule, str, Mapping[str, str]], Change]  # sets the server's parameters; with a text that says why


def of_parameters(one: DeclaredWorkload, server: Json, setter: Setter | None = None, volume: str = "") -> Changes:
    """`setter`: if not by ALTER SYSTEM. `volume`: its size, if its template does not tell it."""
    setter = setter or partial(_alter_system, one, server)
    volume = volume or one.volume(server).get("volume", {}).get("size", "")

    def durable(finding: Finding) -> list[Change]:
        if statement := finding.facts.get("sql"):
            text = "Let these sessions wait for the disk, with `synchronous_commit` on. It holds for new connections."
            return [Change(text, _psql(one, server, finding.facts["pod"], statement), recipe="session-commit")]
        text = "Set `fsync = on` and `synchronous_commit = on`: commits then wait for the disk."
        return [setter(finding.rule, text, {"fsync": "on", "synchronous_commit": "on"})]

    def bounded(finding: Finding) -> list[Change]:
        if not volume:
            return []
        size = f"{int(amount(volume)) // 2**21}MB"
        text = f"Let a slot keep {size} of WAL at most (`max_slot_wal_keep_size`), half of the volume."
        text += " A reader that lags further must begin anew."
        return [setter(finding.rule, text, {"max_slot_wal_keep_size": size})]

    def impatient(finding: Finding) -> list[Change]:
        text = "Let the primary drop a silent replica after 5 s (`wal_sender_timeout`):"
        text += " commits wait for a synchronous one until then."
        return [setter(finding.rule, text, {"wal_sender_timeout": "5s"})]

    return {rules.EARLY_COMMIT: durable, rules.UNBOUNDED_SLOT: bounded, rules.SLOW_REPLICA_DROP: impatient}


def data_of(one: DeclaredWorkload, server: Json) -> Data:
    """While it sets up a new data directory, the usual image listens only on its socket."""
    own = "" if "bitnami" in server.get("image", "") else one.settings(server).get("POSTGRES_USER")
    user = shlex.quote(own or "postgres")
    login = 'PGPASSWORD="${POSTGRES_POSTGRES_PASSWORD-$POSTGRES_PASSWORD}"'
    save = f"{login} pg_dumpall -w -U {user} --clean --if-exists"
    restore = f"until pg_isready -h 127.0.0.1; do sleep 1; done; {login} psql -q -w -U {user} -d postgres"
    remark = "; two errors about its own role are harmless"
    return Data(one.has_lasting_volume(server), server["name"], "sql", save, restore, remark)


def _alter_system(one: DeclaredWorkload, server: Json, rule: Rule, text: str, values: Mapping[str, str]) -> Change:
    """It lasts in the data directory, and overrides every file, but no argument."""
    if any(name in one.sources(server).command.replace("-", "_") for name in values):
        text += " Its arguments set that, so change it there."
        return at_source(one, rule, text) or Change(text)
    statements = [
        *(f"ALTER SYSTEM SET {name} = '{value}'" for name, value in values.items()),
        "SELECT pg_reload_conf()",
    ]
    pods = sorted(pod["metadata"]["name"] for pod in one.pods)
    return Change(text, all_of(*(_psql(one, server, pod, *statements) for pod in pods)), recipe=rule.code)


def _psql(one: DeclaredWorkload, server: Json, pod: str, *statements: str) -> str:
    """As the superuser, on the local socket."""
    user = one.settings(server).get("POSTGRES_USER") or "postgres"
    client = ("psql", "-U", user, "-d", "postgres", "-v", "ON_ERROR_STOP=1")
    asked = (word for statement in statements for word in ("-c", statement))
    return kubectl(one.around.name, "exec", pod, "-c", server["name"], "--", *client, *asked)
