"""Brings the test host up and down. Both need root."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter

from . import user
from .daemon import engine
from .images import debian_root, public
from .kind import compiled, node_image
from .user import User

_DEBIAN_PACKAGES = {
    "mmdebstrap": "mmdebstrap",
    "ip": "iproute2",
    "iptables": "iptables",
    "nft": "nftables",
    "pgrep": "procps",
}


def up(*, with_kind: bool = True) -> User:
    """Start the daemon, build the missing stand-ins, and return the test user. Raises Refusal or CommandFailed.

    Without `with_kind`, the only images are Debian and Python.
    """
    _require_root_and_programs()
    progress = ProgressReporter()
    with ThreadPoolExecutor() as pool:
        if with_kind:
            from_go = pool.submit(compiled.build, progress)
            prebuilt = pool.submit(node_image.prebuilt_programs, progress)
        root_archive = pool.submit(debian_root.root_archive, progress)
        with progress.step("starting the Docker Engine", usually_s=20):
            test_user = user.create()
            engine.start(test_user.uid, test_user.gid)
        public.build_debian(root_archive.result(), progress)
        public.build_python(progress)
        if with_kind:
            public.build_traefik(prebuilt.result() / "traefik", progress)
            node_image.build(prebuilt.result(), from_go.result(), progress)
            node_image.create_network()
    return test_user


def down() -> None:
    """Remove all containers and stop the daemon. The cache, with the daemon's images, and the test user stay."""
    _require_root_and_programs()
    engine.stop()


@contextmanager
def running(*, with_kind: bool = True) -> Iterator[User]:
    """Yield the test user while the host is up. A daemon that was running before is left running."""
    was_running = engine.is_running()
    try:
        yield up(with_kind=with_kind)
    finally:
        if not was_running:
            down()


def _require_root_and_programs() -> None:
    if os.geteuid() != 0:
        raise Refusal("The Docker test host needs root.", "Run the same command as root.", ExitCode.NOT_ROOT)
    if missing := [package for program, package in _DEBIAN_PACKAGES.items() if not shutil.which(program)]:
        remedy = f"Run: apt-get install {' '.join(missing)}"
        raise Refusal("The Docker test host needs more Debian packages.", remedy, ExitCode.BUILD_FAILED)
