"""Runs podman with separate storage and settings, so that the user's containers and images are never affected."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.programs.commands import CommandFailed, run
from holdfast_lab.embedded import host

# The hierarchies by which systemd tracks a unit's processes on a host with cgroup v1.
SYSTEMD_HIERARCHIES = (Path("/sys/fs/cgroup/systemd"), Path("/sys/fs/cgroup/unified"))


def _leave_unit() -> list[str]:
    """Return a command prefix that takes podman, and thus a container's conmon, out of the caller's systemd unit.

    With cgroup v1, podman moves conmon only in the controllers' hierarchies. It would stop the container when the unit
    ends. For cgroup v2, see `nodes.move_conmon_to_nodes_cgroup`.
    """
    prefix: list[str] = []
    for hierarchy in SYSTEMD_HIERARCHIES:
        if (hierarchy / "cgroup.procs").exists():
            cgroup = hierarchy / "holdfast/conmon"
            cgroup.mkdir(parents=True, exist_ok=True)
            prefix += ["sh", "-c", 'echo 0 > "$0" && exec "$@"', str(cgroup / "cgroup.procs")]
    return prefix


@dataclass(frozen=True)
class Container:
    """A container as listed by `podman ps`."""

    name: str
    state: str
    pid: int
    started: float = 0.0  # Unix time

    @property
    def alive(self) -> bool:
        """Whether the container's main process is running, according to /proc.

        podman keeps reporting "running" if conmon and the container were killed together. A zombie (state Z in proc(5)
        `stat`) does not count, because some hosts never reap it.
        """
        if self.pid <= 0:
            return False
        try:
            stat = Path(f"/proc/{self.pid}/stat").read_text()
        except OSError:  # no such process, or it went away while it was read
            return False
        return stat.rpartition(")")[2].split()[0] not in ("Z", "X")


@dataclass(frozen=True)
class Podman:
    """A podman with private storage: `root` holds persistent data, and `run_root` the state that a reboot clears."""

    root: Path
    run_root: Path

    def _ensure_config_file(self) -> Path:
        """Write containers.conf if it is missing or outdated, and return its path. Its ulimits depend on the host."""
        limits = ", ".join(f'"{limit}"' for limit in host.ulimits())
        text = (
            f"[containers]\ndefault_ulimits = [{limits}]\n"
            # crun refuses hybrid cgroups, and there may be no systemd to manage them.
            '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\n'
        )
        path = self.root / "containers.conf"
        path.parent.mkdir(parents=True, exist_ok=True)
        if not path.exists() or path.read_text() != text:
            path.write_text(text)
        return path

    def storage_flags(self) -> list[str]:
        """Return the flags that point podman or buildah at this storage."""
        return [
            "--root",
            str(self.root / "storage"),
            "--runroot",
            str(self.run_root / "storage"),
            "--storage-driver",
            "overlay",
        ]

    def env(self) -> dict[str, str]:
        """Return the environment variables for podman or buildah, which point them at holdfast's containers.conf."""
        # systemd sets INVOCATION_ID in a service, such as a CI runner. podman would then leave conmon in the service's
        # cgroup even with cgroup v1, and the container would be stopped when the service ends.
        return {"CONTAINERS_CONF": str(self._ensure_config_file()), "INVOCATION_ID": ""}

    def __call__(self, *args: str | Path, within: float | None = 120, check: bool = True) -> str:
        """Run podman and return its output. The default timeout (`within`) is ten times the slowest measured call."""
        flags = [*self.storage_flags(), "--tmpdir", str(self.run_root / "libpod")]
        prefix = _leave_unit() if args[:2] == ("run", "--detach") else []
        return run([*prefix, "podman", *flags, *args], env=self.env(), within=within, check=check).stdout

    def containers(self) -> list[Container]:
        """Return all containers in this storage, or an empty list if the storage cannot be read."""
        try:
            rows = json.loads(self("ps", "--all", "--format", "json") or "[]")
        except CommandFailed, ValueError:
            return []
        return [
            Container(row["Names"][0], row["State"], int(row.get("Pid") or 0), float(row.get("StartedAt") or 0))
            for row in rows
        ]

    def container(self, name: str) -> Container | None:
        """Return the container with this name, or None."""
        return next((container for container in self.containers() if container.name == name), None)

    def exec(self, name: str, command: Sequence[str], *, within: float | None = 120, check: bool = True) -> str:
        """Run a program in a container and return its standard output."""
        return self("exec", name, *command, within=within, check=check)
