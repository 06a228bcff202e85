"""What runs in the suite's pod before and beside behave. It needs nothing but Python, and works in the present folder.

Without a word it is the pod's first process. With the name of a function it is a question from outside: a line of JSON
with the arguments comes in, and JSON goes out.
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
_ORDER, _OUTPUT, _CODE, _ASKED, _LEAVING = map(Path, ("order", "output", "code", "asked", "leaving"))
_FORGOTTEN_S = 120.0  # seconds without a poll after which the caller is gone; it polls every two
_UNUSED_S = 600.0  # the same before a run has begun: its packages may have to be fetched first
_AT_ONCE = 2_000_000  # bytes of one answer: ten seconds on a slow line
_LOOK_S = 0.2  # seconds between two looks at the files above


def facts() -> dict[str, str]:
    """For which Python packages must be built, and where the API server is."""
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
    libc = "gnu" if platform.libc_ver()[0] == "glibc" else "musl"
    return {
        "python": ".".join(platform.python_version_tuple()[:2]),
        "version": platform.python_version(),
        "machine": platform.machine(),
        "platform": f"{platform.machine()}-unknown-linux-{libc}",
        "server": f"https://{f'[{host}]' if ':' in host else host}:{port}",
    }


def unpack(size: int) -> None:
    """Takes an archive of so many bytes, which follows the line."""
    with tarfile.open(fileobj=io.BytesIO(sys.stdin.buffer.read(size))) as archive:
        archive.extractall()  # noqa: S202 (whoever may send it may run anything here)


def begin(words: list[str], variables: dict[str, str]) -> None:
    """Lets the first process run Python with these words."""
    _write(_ORDER, json.dumps([words, variables]))


def stop() -> None:
    """As Ctrl-C: the first time in good order."""
    os.kill(int(Path("pid").read_text()), signal.SIGTERM)


def news(read: int, known: dict[str, int]) -> dict[str, Any]:
    """Output beyond `read` bytes, results that are not `known` by name and time of change, and the exit code if any.

    Nothing once the pod has to go: a scenario that is ended for this says nothing of its promise.
    """
    code = int(_CODE.read_text()) if _CODE.exists() else None  # first: by then everything is written
    files: dict[str, Any] = {}
    for changed, file in sorted((one.stat().st_mtime_ns, one) for one in Path(RUN, "results").glob("[!.]*")):
        if sum(len(text) for _, text in files.values()) > _AT_ONCE:
            code = None  # there is more to ask for
            break
        if known.get(file.name) != changed and _is_whole(file, content := file.read_bytes()):
            files[file.name] = [changed, base64.b64encode(content).decode()]
    output = _OUTPUT.read_bytes()[read:] if _OUTPUT.exists() else b""
    return {} if _LEAVING.exists() else {"code": code, "files": files, "output": base64.b64encode(output).decode()}


def _is_whole(file: Path, content: bytes) -> bool:
    try:
        return not file.name.endswith(("-result.json", "-container.json")) or bool(json.loads(content))
    except ValueError:
        return False


def _write(file: Path, text: str) -> None:
    file.with_suffix(".new").write_text(text)
    file.with_suffix(".new").rename(file)


def _live() -> int:
    """Runs what is ordered, as long as the caller polls. Not 0 when the pod has to go: then its Job makes another."""
    signal.signal(signal.SIGTERM, lambda *_: _LEAVING.touch())
    child = None
    while not _LEAVING.exists() and time.time() - _ASKED.stat().st_mtime < (_FORGOTTEN_S if child else _UNUSED_S):
        if child is None and _ORDER.exists():
            child = _start(*json.loads(_ORDER.read_text()))
        elif child and child.poll() is not None and not _CODE.exists():
            if child.returncode < 0:  # killed, as for want of memory
                return 1
            _write(_CODE, str(child.returncode))
        time.sleep(_LOOK_S)
    if child:
        child.terminate()
        child.wait()  # it repairs what it has broken
    return int(_LEAVING.exists())


def _past_proxy() -> dict[str, str]:
    """A proxy that the cluster has put into the pod's variables is for the way out, not for the API server."""
    hosts = (os.environ.get(name) for name in ("no_proxy", "NO_PROXY", "KUBERNETES_SERVICE_HOST"))
    return dict.fromkeys(("no_proxy", "NO_PROXY"), ",".join(filter(None, dict.fromkeys(hosts))))


def _start(words: list[str], variables: dict[str, str]) -> subprocess.Popen[bytes]:
    environment = os.environ | variables | _past_proxy()
    with _OUTPUT.open("wb") as output:
        command = [sys.executable, "-u", *words]
        child = subprocess.Popen(command, cwd=PROJECT, env=environment, stdout=output, stderr=output)
    _write(Path("pid"), str(child.pid))
    return child


if __name__ == "__main__":
    _ASKED.touch()
    if not sys.argv[1:]:
        sys.exit(_live())
    json.dump(globals()[sys.argv[1]](**json.loads(sys.stdin.buffer.readline())), sys.stdout)
