"""What mends the findings of a Redis: first in the running servers, then where they are configured, so that it lasts.

A server that starts with `appendonly yes` and has no such file comes back empty. So no command restarts one before
that file is written, and none restarts one whose data would not outlive it.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import PurePosixPath

from holdfast.discovery.changes import rolled_out, stays_behind, target_of
from holdfast.discovery.keepers import at_source, is_known, keeper_of, new_claim_warning
from holdfast.discovery.workload import Data, DeclaredWorkload, port_of, workloads
from holdfast.findings import rules as general
from holdfast.findings.commands import all_of, kubectl, patch
from holdfast.findings.finding import Change, Finding, Rule
from holdfast.kube import Json
from holdfast.stores.redis import rules, start
from holdfast.stores.redis.configuration import Configuration

Changes = Mapping[Rule, Callable[[Finding], Sequence[Change]]]

_DOWN_AFTER_MS = 5000
_WRITTEN = "aof_enabled:1|aof_rewrite_in_progress:0|aof_rewrite_scheduled:0|aof_last_bgrewrite_status:ok"
_SAVE = ("cli SAVE | grep -q OK", 'cat "$(get dbfilename)"')
# A server that appends disregards its snapshot, but takes the same bytes for its append-only file.
_RESTORE = (
    "cat > restored.rdb",
    'on="$(get appendonly)" aof="$(get appendfilename)" parts="$(get appenddirname)"',
    'cli CONFIG SET save "" | grep -q OK',
    "cli CONFIG SET appendonly no | grep -q OK",
    'if [ -d "$parts" ]; then mv "$parts" "$(mktemp -d replaced.XXXXXX)"; fi',
    'if [ "$on" = yes ]; then cp restored.rdb "${aof:-appendonly.aof}"; fi',
    'mv restored.rdb "$(get dbfilename)"',
    "echo restored",
    "cli SHUTDOWN NOSAVE",
)
_STARTS = re.compile(r"(?:redis|valkey)-server (?:-|[\w/.-]+\.conf)(?= |$)", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class _Servers:
    """The servers or the Sentinels of one workload."""

    one: DeclaredWorkload
    container: Json
    port: int
    sentinel: bool = False

    @property
    def told(self) -> Configuration:
        return Configuration(self.one, self.container, sentinel=self.sentinel)

    @property
    def on_volume(self) -> bool:
        """Whether its `dir` outlives the pod; where the manifests do not name it, whether anything does."""
        mounts, folder = self.one.lasting_paths(self.container), self.told.folder
        return any(not folder or PurePosixPath(folder).is_relative_to(mount) for mount in mounts)

    @property
    def shared(self) -> set[str]:
        """The ConfigMaps of its own that other workloads with a volume mount, too."""
        others = (one for one in workloads(self.one.around) if one.name not in self.one.names)
        mounting = (one.sources(its) for one in others for its in one.containers if one.has_lasting_volume(its))
        theirs = {name for one in mounting for name in one.config_maps()}
        return theirs & self.one.sources(self.container).config_maps().keys()

    def on_each(self, script: str) -> str:
        """Runs this in each pod, with the client as `cli`. Empty when it is not known how that signs in."""
        cli, pods = (
            self.told.client(port_of(self.container, self.port)),
            [one["metadata"]["name"] for one in self.one.pods],
        )
        words = ("-c", self.container["name"], "--", "sh", "-c", f'cli() {{ {cli} "$@"; }}; {script}')
        return all_of(*(kubectl(self.one.around.name, "exec", pod, *words) for pod in sorted(pods))) if cli else ""

    def lasting(self, settings: Mapping[str, str], *, restart: bool) -> str | None:
        """The command that puts these where it starts from; None when that place is not known, or not to be patched.

        `restart`: whether its pods may be replaced for that.
        """
        commands = [self._lasting(name, value, restart=restart) for name, value in settings.items()]
        return None if self.one.others or None in commands else all_of(*map(str, commands))

    def _lasting(self, name: str, value: str, *, restart: bool) -> str | None:
        if self.told.stated(name) == value:
            return ""
        one, sources = self.one, self.one.sources(self.container)
        # In the rolling update of a Deployment, two servers would write to one volume.
        restart &= one.kind == "StatefulSet" or one.body["spec"].get("strategy", {}).get("type") == "Recreate"
        texts = {f"configmap/{key}": text for key, text in sources.config_maps().items()}
        texts[target_of(one)] = sources.command
        setting = re.compile(rf"(?<!SET )(?<!set )\b{name} \w+")
        said = {(where, line) for where, text in texts.items() for line in setting.findall(text)}
        said = {one for one in said if one[1] != f"{name} {value}"} or said  # an argument may override a file
        flag = f"--{name}" in self.container.get("args", []) or f"--{name}" in self.container.get("command", [])
        if flag or (not said and not self.sentinel and (start.directives(sources) is not None or self.told.is_stock)):
            return self._appended(f"--{name}", value) if restart else None
        if name == "appendonly" and self.shared:  # their servers have no file yet
            return None
        if len(said) == 1:
            return self._replaced(*said.pop(), f"{name} {value}", restart=restart)
        starts = [(where, line) for where, text in texts.items() for line in _STARTS.findall(text)]
        whole = "\n".join(texts.values())
        if len(starts) == 1 == whole.count(starts[0][1]) and not self.sentinel and name not in whole:
            return self._replaced(*starts[0], f"{starts[0][1]} --{name} {value}", restart=restart)
        return None

    def _appended(self, *words: str) -> str:
        """To its arguments, of which the last counts."""
        one = self.one
        key = "args" if "args" in self.container or "command" not in self.container else "command"
        place = f"/spec/template/spec/containers/{one.template['containers'].index(self.container)}/{key}"
        first = [] if key in self.container else [{"op": "add", "path": place, "value": []}]
        added = [{"op": "add", "path": f"{place}/-", "value": word} for word in words]
        return all_of(patch(one.around.name, target_of(one), [*first, *added], "json"), rolled_out(one))

    def _replaced(self, target: str, old: str, new: str, *, restart: bool) -> str | None:
        """By a pipe: a patch would have to repeat the whole file or script, which may hold a password."""
        one, in_template = self.one, target == target_of(self.one)
        body = one.body if in_template else one.around.index("configmaps").by_name[target.partition("/")[2]]
        if (in_template and not restart) or keeper_of(body) or body.get("immutable"):
            return None
        read = kubectl(one.around.name, "get", target, "-o", "json")
        edit, write = shlex.join(["sed", f"s|{old}|{new}|g"]), kubectl(one.around.name, "replace", "-f", "-")
        return all_of(f"{read} | {edit} | {write}", rolled_out(one) if in_template else "")

    def set(self, rule: Rule, text: str, script: str, settings: Mapping[str, str], *, restart: bool) -> list[Change]:
        """`script` sets them in the running servers."""
        lines = " and ".join(f"`{'sentinel ' * self.sentinel}{name} {value}`" for name, value in settings.items())
        later = f"Then set {lines} in the configuration with which it starts: a restart brings that back."
        if "appendonly" in settings and (shared := ", ".join(sorted(self.shared))):
            later += f" Before that, let every other server that starts from the ConfigMap {shared} write its file."
        live, source = self.on_each(script), at_source(self.one, rule, later)
        if live and not source and (lasting := self.lasting(settings, restart=restart)) is not None:
            replaces = f" This replaces its pods.{stays_behind(self.one)}" if target_of(self.one) in lasting else ""
            return [
                Change(
                    text + replaces, all_of(live, lasting), recipe=f"{rule.code}-lasting", in_words=f"{text} {later}"
                )
            ]
        return [Change(text, live, recipe=f"{rule.code}-live"), source or Change(later)]


def of_servers(one: DeclaredWorkload, server: Json, port: int) -> Changes:
    servers = _Servers(one, server, port)
    appending = partial(_append, servers)
    return {rules.NO_AOF: appending, rules.AOF_OFF_AT_START: appending, rules.WRITES_ALONE: partial(_guard, servers)}


def data_of(one: DeclaredWorkload, server: Json, port: int) -> Data:
    servers = _Servers(one, server, port)
    cli = servers.told.client(port_of(server, port))
    begin = f'cli() {{ {cli} "$@"; }}; get() {{ cli CONFIG GET "$1" | tail -n 1; }}; cd "$(get dir)"'
    save, restore = (" && ".join([begin, *steps]) if cli else "" for steps in (_SAVE, _RESTORE))
    remark, appending = ", and restarts its container (exit code 137 is fine)", (rules.NO_AOF, rules.AOF_OFF_AT_START)
    return Data(servers.on_volume, server["name"], "rdb", save, restore, remark, appending)


def of_sentinels(one: DeclaredWorkload, watcher: Json, port: int) -> Changes:
    return {general.SLOW_FAILOVER: partial(_hurry, _Servers(one, watcher, port, sentinel=True))}


def _append(servers: _Servers, _: Finding) -> list[Change]:
    if not servers.on_volume:
        steps = {
            rules.NO_AOF: "Set `appendonly yes`.",
            rules.AOF_NOT_ON_VOLUME: general.ON_VOLUME + new_claim_warning(servers.one),
        }
        if not all(is_known(servers.one, rule) for rule in steps):  # half of it would empty the store for nothing
            steps = {general.OTHER: " ".join(steps.values())}
        return [at_source(servers.one, rule, text) or Change(text) for rule, text in steps.items()]
    text = (
        "Turn `appendonly` on in every running server, and wait until the file is written: "
        "a server that is restarted with that setting and without the file comes back empty."
    )
    wait = f'until [ "$(cli INFO persistence | grep -cE "{_WRITTEN}")" = 4 ]; do sleep 1; done'
    script = f"cli CONFIG SET appendonly yes | grep OK && {wait}"
    return servers.set(rules.NO_AOF, text, script, {"appendonly": "yes"}, restart=True)


def _guard(servers: _Servers, finding: Finding) -> list[Change]:
    if servers.one.size < 3:  # after a failover the only other server is away
        return [Change(f"Run three servers or more first. {finding.rule.fix}")]
    settings = {"min-replicas-to-write": "1"}
    settings |= {"min-replicas-max-lag": "10"} if servers.told.stated("min-replicas-max-lag") not in ("", "10") else {}
    script = "cli CONFIG SET min-replicas-to-write 1 | grep OK && cli CONFIG SET min-replicas-max-lag 10 | grep OK"
    keeps = servers.told.appends == "yes" and servers.on_volume
    return servers.set(finding.rule, finding.rule.fix, script, settings, restart=keeps)


def _hurry(sentinels: _Servers, finding: Finding) -> list[Change]:
    text = f"Let every Sentinel give up on a silent master after 5 s (`down-after-milliseconds {_DOWN_AFTER_MS}`)."
    if 0 < sentinels.told.silent_ms <= _DOWN_AFTER_MS:
        return []
    if not (master := sentinels.told.master):
        return [at_source(sentinels.one, finding.rule, text) or Change(text)]
    script = f"cli SENTINEL SET {master} down-after-milliseconds {_DOWN_AFTER_MS} | grep OK"
    settings = {f"down-after-milliseconds {master}": str(_DOWN_AFTER_MS)}
    return sentinels.set(finding.rule, text, script, settings, restart=False)
