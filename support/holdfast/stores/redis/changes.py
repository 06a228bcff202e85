"""Builds the commands for the fixes in rules.py. They change the running servers, then the startup configuration.

A server that starts with `appendonly yes` but has no append-only file comes back empty. So no command restarts a server
before that file is written, or if the restart would lose its data.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from holdfast.plugin.discovery import (
    Change,
    DeclaredWorkload,
    Finding,
    Json,
    Rule,
    StoreData,
    all_of,
    at_source,
    find_managing_source,
    kubectl,
    manual_rollout_warning,
    patch,
    port_of,
    rolled_out,
    target_of,
    workloads,
)
from holdfast.stores.redis import startup_directives
from holdfast.stores.redis.configuration import RedisStartupConfig

FixBuilders = Mapping[Rule, Callable[[Finding], Sequence[Change]]]

_SAVE_SCRIPT = ("cli SAVE | grep -q OK", 'cat "$(get dbfilename)"')
# With `appendonly yes` a server ignores its snapshot file, but it loads the same bytes from its append-only file.
_RESTORE_SCRIPT = (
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
_SERVER_COMMAND = re.compile(r"(?:redis|valkey)-server (?:-|[\w/.-]+\.conf)(?= |$)", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class RedisReconfigurer:
    """Builds the commands that reconfigure the Redis servers or Sentinels of one workload."""

    workload: DeclaredWorkload
    container: Json
    port: int
    sentinel: bool = False

    @property
    def configuration(self) -> RedisStartupConfig:
        """The startup settings of the container, as read from the manifests."""
        return RedisStartupConfig(self.workload, self.container, sentinel=self.sentinel)

    @property
    def on_volume(self) -> bool:
        """Whether Redis's `dir` is on a persistent volume. If `dir` is unknown, any such volume counts."""
        mounts = self.workload.lasting_paths(self.container)
        folder = self.configuration.data_directory
        return any(not folder or PurePosixPath(folder).is_relative_to(mount) for mount in mounts)

    @property
    def shared_config_maps(self) -> set[str]:
        """The names of this workload's ConfigMaps that another workload with a persistent volume also mounts."""
        mounted_by_others: set[str] = set()
        for other in workloads(self.workload.around):
            for container in other.containers:
                if other.name not in self.workload.names and other.has_lasting_volume(container):
                    mounted_by_others.update(other.sources(container).config_maps())
        return mounted_by_others & self.workload.sources(self.container).config_maps().keys()

    def exec_in_pods_command(self, script: str) -> str:
        """Return a shell command that runs a script in every pod, or an empty string if the Redis login is unknown.

        The script can call the logged-in Redis client as `cli`.
        """
        cli = self.configuration.cli_command(port_of(self.container, self.port))
        if not cli:
            return ""
        pods = sorted(pod["metadata"]["name"] for pod in self.workload.pods)
        exec_args = ("-c", self.container["name"], "--", "sh", "-c", f'cli() {{ {cli} "$@"; }}; {script}')
        return all_of(*(kubectl(self.workload.around.name, "exec", pod, *exec_args) for pod in pods))

    def persist_settings_command(self, settings: Mapping[str, str], *, restart: bool) -> str | None:
        """Return a command that writes the settings into the startup configuration, so that they survive a restart.

        Return None if that configuration cannot be located or safely patched. `restart` says whether the command may
        replace the pods.
        """
        commands = [self._persist_setting_command(name, value, restart=restart) for name, value in settings.items()]
        return None if self.workload.others or None in commands else all_of(*map(str, commands))

    def _persist_setting_command(self, name: str, value: str, *, restart: bool) -> str | None:
        """Return a command that writes one setting into the container's arguments, script or ConfigMap.

        Return an empty string if the setting is already there, and None if there is no safe command.
        """
        if self.configuration.certain_value(name) == value:
            return ""
        workload = self.workload
        sources = workload.sources(self.container)
        # In the rolling update of a Deployment, two servers would write to one volume.
        restart &= workload.kind == "StatefulSet" or workload.body["spec"].get("strategy", {}).get("type") == "Recreate"
        texts = {f"configmap/{key}": text for key, text in sources.config_maps().items()}
        texts[target_of(workload)] = sources.command

        directive = f"{name} {value}"
        occurrences = set(_find_matches(re.compile(rf"(?<!SET )(?<!set )\b{name} \w+"), texts))
        # An argument may override a file that already has the right value, so prefer the lines that differ.
        differing = {(target, line) for target, line in occurrences if line != directive}
        occurrences = differing or occurrences

        flag = f"--{name}"
        has_flag = flag in self.container.get("args", []) or flag in self.container.get("command", [])
        if has_flag or (not occurrences and self._accepts_arguments()):
            return self._append_arguments_command(flag, value) if restart else None
        if name == "appendonly" and self.shared_config_maps:
            return None  # the other workloads' servers have no append-only file yet
        if len(occurrences) == 1:
            target, line = occurrences.pop()
            return self._replace_text_command(target, line, directive, restart=restart)

        server_commands = _find_matches(_SERVER_COMMAND, texts)
        all_text = "\n".join(texts.values())
        if len(server_commands) != 1 or self.sentinel or name in all_text:
            return None
        target, line = server_commands[0]
        if all_text.count(line) != 1:
            return None
        return self._replace_text_command(target, line, f"{line} {flag} {value}", restart=restart)

    def _accepts_arguments(self) -> bool:
        """Return whether arguments that are added to the container are known to reach a Redis server."""
        if self.sentinel:
            return False
        return (
            startup_directives.directives(self.workload.sources(self.container)) is not None
            or self.configuration.is_stock
        )

    def _append_arguments_command(self, *arguments: str) -> str:
        """Return a command that appends to the container's arguments, and waits for the rollout.

        Redis uses the last value of a repeated option, so earlier ones need not be removed.
        """
        workload = self.workload
        key = "args" if "args" in self.container or "command" not in self.container else "command"
        index = workload.template["containers"].index(self.container)
        path = f"/spec/template/spec/containers/{index}/{key}"
        operations: list[Json] = []
        if key not in self.container:
            operations.append({"op": "add", "path": path, "value": []})
        for argument in arguments:
            operations.append({"op": "add", "path": f"{path}/-", "value": argument})
        patch_command = patch(workload.around.name, target_of(workload), operations, "json")
        return all_of(patch_command, rolled_out(workload))

    def _replace_text_command(self, target: str, old: str, new: str, *, restart: bool) -> str | None:
        """Return a command that replaces text in a ConfigMap or the workload, or None if `target` may not be edited.

        It pipes the object through sed: a patch would have to repeat the whole file or script, which may hold a
        password.
        """
        workload = self.workload
        in_template = target == target_of(workload)
        body = workload.body if in_template else workload.around.index("configmaps").by_name[target.partition("/")[2]]
        if (in_template and not restart) or find_managing_source(body) or body.get("immutable"):
            return None
        read = kubectl(workload.around.name, "get", target, "-o", "json")
        edit = shlex.join(["sed", f"s|{old}|{new}|g"])
        write = kubectl(workload.around.name, "replace", "-f", "-")
        return all_of(f"{read} | {edit} | {write}", rolled_out(workload) if in_template else "")

    def build_setting_changes(
        self, rule: Rule, text: str, script: str, settings: Mapping[str, str], *, restart: bool
    ) -> list[Change]:
        """Return the changes that run `script` in each server, and then make the `settings` survive a restart."""
        prefix = "sentinel " if self.sentinel else ""
        lines = " and ".join(f"`{prefix}{name} {value}`" for name, value in settings.items())
        persist_advice = f"Then set {lines} in the startup configuration, or the next restart will undo the change."
        if "appendonly" in settings and (shared := ", ".join(sorted(self.shared_config_maps))):
            persist_advice += (
                f" Before that, make sure that every other server that uses the ConfigMap {shared} "
                "has written its append-only file."
            )
        live_command = self.exec_in_pods_command(script)
        source_change = at_source(self.workload, rule, persist_advice)
        persist_command = (
            self.persist_settings_command(settings, restart=restart) if live_command and not source_change else None
        )
        if persist_command is None:
            return [Change(text, live_command, recipe=f"{rule.code}-live"), source_change or Change(persist_advice)]
        full_advice = f"{text} {persist_advice}"
        if target_of(self.workload) in persist_command:
            text += f" This replaces its pods.{manual_rollout_warning(self.workload)}"
        return [
            Change(text, all_of(live_command, persist_command), recipe=f"{rule.code}-lasting", in_words=full_advice)
        ]

    def backup_scripts(self, need_volume: Sequence[Rule]) -> StoreData:
        """Return the scripts that save and restore the data. They are empty if the client's login is unknown."""
        save = restore = ""
        if cli := self.configuration.cli_command(port_of(self.container, self.port)):
            preamble = f'cli() {{ {cli} "$@"; }}; get() {{ cli CONFIG GET "$1" | tail -n 1; }}; cd "$(get dir)"'
            save = " && ".join([preamble, *_SAVE_SCRIPT])
            restore = " && ".join([preamble, *_RESTORE_SCRIPT])
        remark = ", and restarts its container (exit code 137 is fine)"
        return StoreData(self.on_volume, self.container["name"], "rdb", save, restore, remark, need_volume)


def _find_matches(pattern: re.Pattern[str], texts: Mapping[str, str]) -> list[tuple[str, str]]:
    """Search texts that are keyed by kubectl target, and return a (target, matched text) pair for every match."""
    matches: list[tuple[str, str]] = []
    for target, text in texts.items():
        matches.extend((target, match) for match in pattern.findall(text))
    return matches
