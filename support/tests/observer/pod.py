"""Runs the observer's pod as a local process, with its ConfigMap and variables but no installed packages."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import time
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from ref_testing import PYTHON

from holdfast.observer import agents
from holdfast.observer.bundle import bundle_for
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection

TOKEN = "key"


def write_files(files: Mapping[str, bytes], folder: Path) -> Path:
    """Write the files into the folder, and return the folder."""
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content)
    return folder


def python_output(path: Path | str, *arguments: str) -> str:
    """Run Python with only the standard library and this path, and return its output."""
    completed = subprocess.run(
        [PYTHON, "-S", *arguments], env={"PYTHONPATH": str(path)}, capture_output=True, text=True
    )
    assert completed.returncode == 0, completed.stderr
    return completed.stdout.strip()


def output_in_pod(folder: Path, *arguments: str, profiles: Collection[Profile] = ()) -> str:
    """Run Python with only the standard library and the observer's bundle, and return its output."""
    return python_output(write_files(bundle_for(profiles).files, folder), *arguments)


@contextlib.contextmanager
def container(folder: Path, profiles: Collection[Profile] = ()) -> Iterator[int]:
    """Run the bootstrap server, and yield its port. Using the same folder again simulates a container restart."""
    *_, config_map, daemon_set = agents.workload_for(profiles)._objects(ObserverSection())
    spec = daemon_set["spec"]["template"]["spec"]["containers"][0]
    write_files({name: text.encode() for name, text in config_map["data"].items()}, folder / "mount/observer_agent")
    (folder / "volume").mkdir(exist_ok=True)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    variables = {variable["name"]: variable.get("value", "") for variable in spec["env"]}
    variables |= {"PYTHONPATH": str(folder / "mount"), "OBSERVER_DATA": str(folder / "volume")}
    variables |= {"OBSERVER_HOST": "127.0.0.1", "OBSERVER_PORT": str(port), "OBSERVER_TOKEN": TOKEN}
    with subprocess.Popen([PYTHON, "-S", *spec["command"][1:]], env=variables, cwd=folder) as process:
        try:
            while not _is_listening(port):
                assert process.poll() is None, "the bootstrap has ended"
                time.sleep(0.02)
            yield port
        finally:
            process.terminate()


def _is_listening(port: int) -> bool:
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) == 0
