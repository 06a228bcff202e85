"""Starts and supervises behave in the pod of an in-cluster run. It uses only Python and the working directory.

Without arguments it is the pod's main process. With a function's name it handles one call from outside: it reads the
keyword arguments as a line of JSON from stdin, and writes the result as JSON to stdout.
"""

from __future__ import annotations

import base64
import io
import json
import os
import platform
import signal
import subprocess
import sys
import tarfile
import time
from pathlib import Path
from typing import Any

PROJECT, RUN = "project", "run"  # folders: of the checkout, and of what the run writes
_COMMAND, _OUTPUT, _EXIT_CODE, _LAST_POLL, _TERMINATING = map(Path, ("order", "output", "code", "asked", "leaving"))
_CALLER_TIMEOUT_S = 120.0  # without a poll for this long, the caller is gone; it polls every 2 s
_START_TIMEOUT_S = 600.0  # the timeout before the run starts, when the caller may still be downloading packages
_MAX_RESPONSE_BYTES = 2_000_000  # ten seconds on a slow connection
_POLL_INTERVAL_S = 0.2  # for the files above


def facts() -> dict[str, str]:
    """Return the pod's Python version and platform, which packages must match, and the API server's URL."""
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
    libc = "gnu" if platform.libc_ver()[0] == "glibc" else "musl"
    if ":" in host:  # IPv6
        host = f"[{host}]"
    return {
        "python": ".".join(platform.python_version_tuple()[:2]),
        "version": platform.python_version(),
        "machine": platform.machine(),
        "platform": f"{platform.machine()}-unknown-linux-{libc}",
        "server": f"https://{host}:{port}",
    }


def unpack(size: int) -> None:
    """Read a tar archive of `size` bytes from stdin, and extract it into the working directory."""
    with tarfile.open(fileobj=io.BytesIO(sys.stdin.buffer.read(size))) as archive:
        archive.extractall()  # noqa: S202 (whoever may send it may run anything here)


def begin(words: list[str], variables: dict[str, str]) -> None:
    """Have the pod's main process run Python with the arguments `words` and these environment variables."""
    _write_atomically(_COMMAND, json.dumps([words, variables]))


def stop() -> None:
    """Send SIGTERM to the run. As with Ctrl-C, the first signal stops it gracefully."""
    os.kill(int(Path("pid").read_text()), signal.SIGTERM)


def news(read: int, known: dict[str, int]) -> dict[str, Any]:
    """Return the run's new output, its new or changed result files, and its exit code if it has finished.

    The caller already has `read` bytes of output, and the files in `known` (name -> modification time). Returns {} once
    the pod is terminating, because a scenario that is interrupted by that says nothing about its promise.
    """
    code = int(_EXIT_CODE.read_text()) if _EXIT_CODE.exists() else None  # read first: once it exists, all results do
    files: dict[str, Any] = {}
    for modified_ns, file in sorted((path.stat().st_mtime_ns, path) for path in Path(RUN, "results").glob("[!.]*")):
        if sum(len(text) for _, text in files.values()) > _MAX_RESPONSE_BYTES:
            code = None  # there is more to ask for
            break
        if known.get(file.name) != modified_ns and _is_fully_written(file, content := file.read_bytes()):
            files[file.name] = [modified_ns, base64.b64encode(content).decode()]
    output = _OUTPUT.read_bytes()[read:] if _OUTPUT.exists() else b""
    return {} if _TERMINATING.exists() else {"code": code, "files": files, "output": base64.b64encode(output).decode()}


def _is_fully_written(file: Path, content: bytes) -> bool:
    """Return False for an Allure JSON file that is only partly written."""
    try:
        return not file.name.endswith(("-result.json", "-container.json")) or bool(json.loads(content))
    except ValueError:
        return False


def _write_atomically(file: Path, text: str) -> None:
    file.with_suffix(".new").write_text(text)
    file.with_suffix(".new").rename(file)


def _supervise() -> int:
    """Wait for a command, and run it for as long as the caller keeps polling. Return the pod's exit code.

    The code is 1 if the pod was terminated or the command was killed, so that the Job starts another pod.
    """
    signal.signal(signal.SIGTERM, lambda *_: _TERMINATING.touch())
    child = None
    while not _TERMINATING.exists():
        timeout_s = _CALLER_TIMEOUT_S if child else _START_TIMEOUT_S
        if time.time() - _LAST_POLL.stat().st_mtime >= timeout_s:
            break
        if child is None and _COMMAND.exists():
            child = _start_python(*json.loads(_COMMAND.read_text()))
        elif child and child.poll() is not None and not _EXIT_CODE.exists():
            if child.returncode < 0:  # killed by a signal, such as the OOM killer's
                return 1
            _write_atomically(_EXIT_CODE, str(child.returncode))
        time.sleep(_POLL_INTERVAL_S)
    if child:
        child.terminate()
        child.wait()  # it reverts its faults first
    return int(_TERMINATING.exists())


def _no_proxy_variables() -> dict[str, str]:
    """Return NO_PROXY variables that include the API server. A proxy that the cluster injects is meant for egress."""
    hosts = (os.environ.get(name) for name in ("no_proxy", "NO_PROXY", "KUBERNETES_SERVICE_HOST"))
    return dict.fromkeys(("no_proxy", "NO_PROXY"), ",".join(filter(None, dict.fromkeys(hosts))))


def _start_python(arguments: list[str], variables: dict[str, str]) -> subprocess.Popen[bytes]:
    """Start Python in the project's folder with its output going to a file, and record its pid."""
    environment = os.environ | variables | _no_proxy_variables()
    with _OUTPUT.open("wb") as output:
        command = [sys.executable, "-u", *arguments]
        child = subprocess.Popen(command, cwd=PROJECT, env=environment, stdout=output, stderr=output)
    _write_atomically(Path("pid"), str(child.pid))
    return child


if __name__ == "__main__":
    _LAST_POLL.touch()
    if not sys.argv[1:]:
        sys.exit(_supervise())
    json.dump(globals()[sys.argv[1]](**json.loads(sys.stdin.buffer.readline())), sys.stdout)
