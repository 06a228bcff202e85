"""The mount on which a folder of a container really lies."""

from __future__ import annotations

from holdfast.kube import ApiError
from holdfast.kube.workloads import mount_under
from holdfast.scenario.platform.workloads import Pod, Workload

_COMMAND_S = 10.0


def mount_point(workload: Workload, pod: Pod, folder: str) -> str:
    """Symbolic links are followed. In an image without a shell, the pod's specification decides."""
    system, container = workload.system, workload.entry.container
    command = ["sh", "-c", 'cd -P "$1" && pwd -P && cat /proc/self/mountinfo', "sh", folder]
    try:
        told = system.cluster.exec(system.namespace, pod.name, command, container=container, within=_COMMAND_S)
        lines = [] if told.code else told.stdout.splitlines()
    except ApiError as error:
        if error.status != 500:  # the runtime could not start the command
            raise
        lines = []
    if not lines:
        mount = mount_under(system.cluster.get("pods", pod.name, system.namespace), container, folder)
        return str(mount["mountPath"]).rstrip("/") if mount else "/"
    points = [line.split()[4].replace("\\040", " ") for line in lines[1:]]
    return max((one for one in points if f"{lines[0]}/".startswith(f"{one.rstrip('/')}/")), key=len, default="/")
