"""The bundle that a run sends to a new agent: the agent's code, the stores' modules and the packages they need."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path
from typing import Any

from holdfast.base.errors import Refusal
from holdfast.base.paths import package_dir
from holdfast.observer import distributions
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.stores import KINDS
lazy from holdfast.observer.agent import bootstrap, store_modules

# What the agent imports, and what `Observer.ask_sql` and `ask_redis` need, which any step may call.
# So all profiles whose stores need no extra have the same bundle, and share an observer.
_ALWAYS = ("httpx", "h11", "h2", "python-jsonpath", "psycopg", "redis", "webencodings")
_OWN_CODE = ("__init__.py", "observer/agent/**/*.py", "plugin/__init__.py", "plugin/probe.py")
_CHUNK_BYTES = 512 * 1024  # even in base64, below the 1 MB that a proxy in front of an API server often allows


class BundleRejected(ObserverError):
    """The agent cannot use the code bundle, and sending it again will not help. The message says what to do."""


@dataclass(frozen=True)
class Bundle:
    """The code and packages that are uploaded to the observer's pods.

    Its digest is part of the observer's name, so teams with different bundles have different observers. That name is
    needed before any pod exists, so the bundle has the dependencies for every Python version that an image may have.
    """

    requires: tuple[str, ...]

    @cached_property
    def digest(self) -> str:
        """A hash of the bundle's files. Raises `Refusal` if a package is missing."""
        return bootstrap.digest_of(sorted(self.files.items()))

    @cached_property
    def files(self) -> Mapping[str, bytes]:
        """The code and Python packages to upload to the observer, as file contents by path.

        Raises `Refusal` if a package is not installed locally.
        """
        home = package_dir()
        code: dict[str, Path] = {}
        for pattern in _OWN_CODE:
            for file in home.glob(pattern):
                code[file.relative_to(home.parent).as_posix()] = file
        modules: dict[str, Path] = {}
        for name in store_modules.FILES:
            modules.update(KINDS.find_files(name))
        code |= {f"{module.replace('.', '/')}.py": file for module, file in modules.items()}
        return {
            **distributions.pure_files(distributions.require_distributions(self.requires)),
            **{path: file.read_bytes() for path, file in code.items()},
            bootstrap.STORE_MODULES: "\n".join(sorted(modules)).encode(),
        }

    @cached_property
    def _archive(self) -> bytes:
        """The bundle's files as a zip archive, ready to upload to an observer pod."""
        return distributions.zip_files(self.files)

    def send(self, pod_info: Mapping[str, str], post: Callable[[dict[str, Any]], Mapping[str, Any]]) -> None:
        """Upload the bundle in chunks with `post`. Raises `ObserverError`.

        `pod_info` has the digest that the pod expects, its Python version and its CPU architecture.
        """
        try:
            if pod_info["digest"] != self.digest:
                raise BundleRejected(
                    "The observer's pod has restarted, and expects the code of another version of holdfast."
                )
            distributions.require_distributions(
                self.requires, [distributions.PodPython(pod_info["python"], pod_info["machine"])]
            )
        except Refusal as refusal:
            raise BundleRejected(refusal.explanation) from refusal
        starts = range(0, len(self._archive), _CHUNK_BYTES)
        upload = {"archive": hashlib.sha256(self._archive).hexdigest(), "of": len(starts)}
        for number, start in enumerate(starts):
            data = base64.b64encode(self._archive[start : start + _CHUNK_BYTES]).decode()
            if post({**upload, "number": number, "data": data})["complete"]:  # also if another run was quicker
                return


def requirements_of(profiles: Collection[Profile]) -> dict[str, Collection[str]]:
    """Return the pip requirements of each kind of store in the profiles, keyed by that kind's Python package."""
    used = [key for key in KINDS if any(profile.section(key) for profile in profiles)]
    return {KINDS.package_of(key): KINDS[key].requires for key in used if KINDS[key].requires}


def require_client_libraries(profiles: Collection[Profile]) -> None:
    """Raise `Refusal`, with the install command, if the client library for one of the profiles' stores is missing."""
    distributions.require_distributions(sorted(set[str]().union(*requirements_of(profiles).values())))


def bundle_for(profiles: Collection[Profile]) -> Bundle:
    """Return the code bundle that the observer needs for these profiles' stores. It is cached for the process."""
    return _bundle(tuple(sorted({*_ALWAYS}.union(*requirements_of(profiles).values()))))


_bundle = cache(Bundle)
