"""Starts and stops dockerd. All its processes share one PID namespace, so none of them outlives the first."""

from __future__ import annotations

import contextlib
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from holdfast.programs.commands import CommandFailed, run

from .. import layout
from ..layout import NAME, RUN_DIR, SOCKET
from . import firewall
from .programs import docker, docker_files, runtime_files

LOG = RUN_DIR / "dockerd.log"
_HERE = Path(__file__).parent
_CONFIG = RUN_DIR / "daemon.json"
_PID_FILE = RUN_DIR / "unshare.pid"
_CGROUPS = Path("/sys/fs/cgroup")
_TIMEOUT_S = 120


def is_running() -> bool:
    """Return whether the daemon answers."""
    return SOCKET.exists() and docker("version", check=False).returncode == 0


def start(user_id: int, group_id: int) -> None:
    """Start the daemon for root and one other user, unless it is running. Raises CommandFailed with its log."""
    if is_running():
        return
    stop()  # a daemon that was killed leaves its table and cgroups
    RUN_DIR.mkdir()
    RUN_DIR.chmod(0o755)
    shutil.copy(_HERE / "publish-port.sh", RUN_DIR)
    _CONFIG.write_text(json.dumps(_settings(group_id), indent=2))
    firewall.install(user_id)
    command = [
        *("unshare", "--pid", "--fork", "--mount-proc", "--propagation=slave"),
        *("tini-static", "--"),
        *("unshare", "--net", "--mount", "--propagation=slave"),
        *("sh", str(_HERE / "start.sh"), f"--config-file={_CONFIG}"),
    ]
    with LOG.open("w") as log:
        process = subprocess.Popen(
            command,
            env=_environment(),
            cwd=layout.HERE.parents[2],  # the checkout, from which the apt relay is imported
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    _PID_FILE.write_text(str(process.pid))
    deadline = time.monotonic() + _TIMEOUT_S
    while not is_running():
        if process.poll() is not None or time.monotonic() > deadline:
            raise CommandFailed(["dockerd"], process.returncode or 1, LOG.read_text())
        time.sleep(0.2)


def _settings(group_id: int) -> dict[str, object]:
    _, most_open_files = resource.getrlimit(resource.RLIMIT_NOFILE)  # raising it needs CAP_SYS_RESOURCE
    return {
        "hosts": [f"unix://{SOCKET}", f"tcp://{layout.DAEMON_ADDRESS}:{layout.DAEMON_PORT}"],
        "tls": False,
        "group": str(group_id),
        "data-root": str(layout.cache() / "data"),
        "exec-opts": ["native.cgroupdriver=cgroupfs"],
        "cgroup-parent": f"/{NAME}",
        "bip": f"{layout.BRIDGE_ADDRESS}/24",
        "default-address-pools": [{"base": layout.NETWORK_POOL, "size": 24}],
        "default-ulimits": {"nofile": {"Name": "nofile", "Soft": most_open_files, "Hard": most_open_files}},
        "userland-proxy-path": str(RUN_DIR / "publish-port.sh"),
        "init-path": str(runtime_files() / "usr/bin/tini-static"),
    }


def _environment() -> dict[str, str]:
    folders = [docker_files() / "usr/sbin", runtime_files() / "usr/bin", runtime_files() / "usr/sbin"]
    names = ("NAME", "RUN_DIR", "ADDRESS_RANGE", "BRIDGE_ADDRESS", "HOST_ADDRESS", "DAEMON_ADDRESS", "DAEMON_PORT")
    return {
        **os.environ,
        **{name: str(getattr(layout, name)) for name in names},
        "PATH": ":".join([*map(str, folders), "/usr/sbin:/usr/bin:/sbin:/bin"]),
        "PROXY_GID": str(firewall.PROXY_GID),
        "PYTHON": sys.executable,
    }


def stop() -> None:
    """Remove all containers, volumes and networks, stop the daemon, and undo its changes to the host. Images stay."""
    if is_running():
        if containers := docker("ps", "--all", "--quiet").stdout.split():
            docker("rm", "--force", "--volumes", *containers)
        docker("volume", "prune", "--all", "--force")
        docker("network", "prune", "--force")
    _end_pid_namespace()
    run(["ip", "link", "delete", NAME], check=False)  # the kernel would do it, but later
    firewall.remove()
    for parent in (_CGROUPS / NAME, *_CGROUPS.glob(f"*/{NAME}")):
        for cgroup, _, _ in os.walk(parent, topdown=False):
            os.rmdir(cgroup)
    shutil.rmtree(RUN_DIR, ignore_errors=True)


def _end_pid_namespace() -> None:
    """Ask dockerd to exit, kill it if it does not, and wait until the namespace's last process has gone."""
    try:
        unshare = int(_PID_FILE.read_text())
        if str(_CONFIG) not in Path(f"/proc/{unshare}/cmdline").read_text():
            return  # it has exited, and another process may have its id
        dockerd = int(run(["pgrep", "--parent", str(unshare)]).stdout)
    except FileNotFoundError, ProcessLookupError, CommandFailed:
        return
    for signal_number in (signal.SIGTERM, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError):
            os.kill(dockerd, signal_number)
        if run(["timeout", str(_TIMEOUT_S), "tail", f"--pid={dockerd}", "-f", os.devnull], check=False).returncode == 0:
            return
