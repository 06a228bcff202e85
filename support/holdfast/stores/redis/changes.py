"""The commands that the fixes in rules.py need: they change the running servers, then the start-up configuration.

A server that starts with `appendonly yes` and has no such file comes back empty. So no command restarts one before
that file is written, and none restarts one whose data would not outlive it.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from holdfast.discovery.workload import Data, DeclaredWorkload, port_of, workloads
from holdfast.findings.change import Change
from holdfast.findings.commands import all_of, kubectl, patch
from holdfast.findings.finding import Finding, Rule
from holdfast.findings.keepers import change_at_source, find_keeper
from holdfast.findings.workload import kubectl_target, manual_rollout_warning, wait_for_rollout
from holdfast.kube import Json
from holdfast.stores.redis import start
from holdfast.stores.redis.configuration import Configuration

Changes = Mapping[Rule, Callable[[Finding], Sequence[Change]]]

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
class Servers:
    """The servers or the Sentinels of one workload."""

    workload: DeclaredWorkload
    container: Json
    port: int
    sentinel: bool = False

    @property
    def configuration(self) -> Configuration:
        return Configuration(self.workload, self.container, sentinel=self.sentinel)

    @property
    def on_volume(self) -> bool:
        """Whether its `dir` outlives the pod; where the manifests do not name it, whether anything does."""
        mounts, folder = self.workload.lasting_paths(self.container), self.configuration.folder
        return any(not folder or PurePosixPath(folder).is_relative_to(mount) for mount in mounts)

    @property
    def shared(self) -> set[str]:
        """The names of its ConfigMaps that other workloads with a volume mount too."""
        mounted_by_others: set[str] = set()
        for other in workloads(self.workload.around):
            for container in other.containers:
                if other.name not in self.workload.names and other.has_lasting_volume(container):
                    mounted_by_others.update(other.sources(container).config_maps())
        return mounted_by_others & self.workload.sources(self.container).config_maps().keys()

    def on_each(self, script: str) -> str:
        """Return the commands that run a script in each pod, with the client as `cli`; none if its login is unknown."""
        cli = self.configuration.client(port_of(self.container, self.port))
        if not cli:
            return ""
        pods = sorted(pod["metadata"]["name"] for pod in self.workload.pods)
        words = ("-c", self.container["name"], "--", "sh", "-c", f'cli() {{ {cli} "$@"; }}; {script}')
        return all_of(*(kubectl(self.workload.around.name, "exec", pod, *words) for pod in pods))

    def lasting(self, settings: Mapping[str, str], *, restart: bool) -> str | None:
        """The command that puts these where it starts from; None when that place is not known, or not to be patched.

        `restart`: whether its pods may be replaced for that.
        """
        commands = [self._lasting(name, value, restart=restart) for name, value in settings.items()]
        return None if self.workload.others or None in commands else all_of(*map(str, commands))

    def _lasting(self, name: str, value: str, *, restart: bool) -> str | None:
        if self.configuration.stated(name) == value:
            return ""
        workload, sources = self.workload, self.workload.sources(self.container)
        # In the rolling update of a Deployment, two servers would write to one volume.
        restart &= workload.kind == "StatefulSet" or workload.body["spec"].get("strategy", {}).get("type") == "Recreate"
        texts = {f"configmap/{key}": text for key, text in sources.config_maps().items()}
        texts[kubectl_target(workload)] = sources.command
        setting = re.compile(rf"(?<!SET )(?<!set )\b{name} \w+")
        occurrences = {(where, line) for where, text in texts.items() for line in setting.findall(text)}
        occurrences = {
            (where, line) for where, line in occurrences if line != f"{name} {value}"
        } or occurrences  # an argument may override a file
        flag = f"--{name}" in self.container.get("args", []) or f"--{name}" in self.container.get("command", [])
        if flag or (
            not occurrences
            and not self.sentinel
            and (start.directives(sources) is not None or self.configuration.is_stock)
        ):
            return self._appended(f"--{name}", value) if restart else None
        if name == "appendonly" and self.shared:  # their servers have no file yet
            return None
        if len(occurrences) == 1:
            return self._replaced(*occurrences.pop(), f"{name} {value}", restart=restart)
        starts = [(where, line) for where, text in texts.items() for line in _STARTS.findall(text)]
        whole = "\n".join(texts.values())
        if len(starts) == 1 == whole.count(starts[0][1]) and not self.sentinel and name not in whole:
            return self._replaced(*starts[0], f"{starts[0][1]} --{name} {value}", restart=restart)
        return None

    def _appended(self, *words: str) -> str:
        """To its arguments, of which the last counts."""
        workload = self.workload
        key = "args" if "args" in self.container or "command" not in self.container else "command"
        place = f"/spec/template/spec/containers/{workload.template['containers'].index(self.container)}/{key}"
        first = [] if key in self.container else [{"op": "add", "path": place, "value": []}]
        added = [{"op": "add", "path": f"{place}/-", "value": word} for word in words]
        return all_of(
            patch(workload.around.name, kubectl_target(workload), [*first, *added], "json"), wait_for_rollout(workload)
        )

    def _replaced(self, target: str, old: str, new: str, *, restart: bool) -> str | None:
        """By a pipe: a patch would have to repeat the whole file or script, which may hold a password."""
        workload, in_template = self.workload, target == kubectl_target(self.workload)
        body = workload.body if in_template else workload.around.index("configmaps").by_name[target.partition("/")[2]]
        if (in_template and not restart) or find_keeper(body) or body.get("immutable"):
            return None
        read = kubectl(workload.around.name, "get", target, "-o", "json")
        edit, write = shlex.join(["sed", f"s|{old}|{new}|g"]), kubectl(workload.around.name, "replace", "-f", "-")
        return all_of(f"{read} | {edit} | {write}", wait_for_rollout(workload) if in_template else "")

    def set(self, rule: Rule, text: str, script: str, settings: Mapping[str, str], *, restart: bool) -> list[Change]:
        """Return the changes that run `script` in each server, and then make the `settings` survive a restart."""
        prefix = "sentinel " if self.sentinel else ""
        lines = " and ".join(f"`{prefix}{name} {value}`" for name, value in settings.items())
        later = f"Then set {lines} in the configuration with which it starts: a restart brings that back."
        if "appendonly" in settings and (shared := ", ".join(sorted(self.shared))):
            later += f" Before that, let every other server that starts from the ConfigMap {shared} write its file."
        live = self.on_each(script)
        at_source = change_at_source(self.workload, rule, later)
        lasting = self.lasting(settings, restart=restart) if live and not at_source else None
        if lasting is None:
            return [Change(text, live, recipe=f"{rule.code}-live"), at_source or Change(later)]
        in_words = f"{text} {later}"
        if kubectl_target(self.workload) in lasting:
            text += f" This replaces its pods.{manual_rollout_warning(self.workload)}"
        return [Change(text, all_of(live, lasting), recipe=f"{rule.code}-lasting", in_words=in_words)]

    def data(self, need_volume: Sequence[Rule]) -> Data:
        """Return the scripts that save and restore the data. They are empty if the client's login is unknown."""
        save = restore = ""
        if cli := self.configuration.client(port_of(self.container, self.port)):
            preamble = f'cli() {{ {cli} "$@"; }}; get() {{ cli CONFIG GET "$1" | tail -n 1; }}; cd "$(get dir)"'
            save = " && ".join([preamble, *_SAVE])
            restore = " && ".join([preamble, *_RESTORE])
        remark = ", and restarts its container (exit code 137 is fine)"
        return Data(self.on_volume, self.container["name"], "rdb", save, restore, remark, need_volume)
