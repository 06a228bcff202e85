"""Finds the mount that holds a folder of a container."""

from __future__ import annotations

from holdfast.kube import ApiError
from holdfast.scenario.platform.workloads import Pod, Workload

_COMMAND_S = 10.0


def mount_point(workload: Workload, pod: Pod, folder: str) -> str:
    """Return the mount point that holds a folder, following symbolic links. Without a shell, go by the pod's spec."""
    output = _read_path_and_mounts(workload, pod, folder)
    if not output:
        return workload.spec_of(pod).mount_of(folder) or "/"

    real_path, *mountinfo = output
    enclosing = []
    for line in mountinfo:
        point = line.split()[4].replace("\\040", " ")  # mountinfo escapes spaces
        if f"{real_path}/".startswith(point.rstrip("/") + "/"):
            enclosing.append(point)
    return max(enclosing, key=len, default="/")


def _read_path_and_mounts(workload: Workload, pod: Pod, folder: str) -> list[str]:
    """Return the folder's real path followed by the lines of mountinfo, or no lines if the command fails."""
    system = workload.system
    container = workload.entry.container
    command = ["sh", "-c", 'cd -P "$1" && pwd -P && cat /proc/self/mountinfo', "sh", folder]
    try:
        result = system.platform.exec(system.namespace, pod.name, command, container=container, within=_COMMAND_S)
    except ApiError as error:
        if error.status == 500:  # the runtime could not start the command
            return []
        raise
    return [] if result.code else result.stdout.splitlines()
