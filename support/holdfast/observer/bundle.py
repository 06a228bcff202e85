"""The bundle that a run sends to a new agent: the agent's code, the stores' modules and the packages they need."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import cache, cached_property
from typing import Any

from holdfast.base.errors import Refusal
from holdfast.base.paths import package_dir
from holdfast.observer import distributions
from holdfast.observer.agent import bootstrap, store_modules
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.stores import KINDS

# What the agent imports, and what `Observer.ask_sql` and `ask_redis` need, which any step may call.
# So all profiles whose stores need no extra have the same bundle, and share an observer.
_ALWAYS = ("httpx", "h11", "h2", "python-jsonpath", "psycopg", "redis")
_OWN_CODE = ("__init__.py", "old_names.*", "observer/agent/**/*.py", "plugin/__init__.py", "plugin/probe.py")
_PIECE = 512 * 1024  # bytes; in base64 still below the megabyte that a proxy before an API server often allows


class BundleRejected(ObserverError):
    """An agent cannot work with the bundle, however often it is sent. The message has the remedy."""


@dataclass(frozen=True)
class Bundle:
    """Its digest is part of the observer's name, so teams with different bundles have different observers.

    It has the dependencies for every Python that an image may have, since that name comes before any pod.
    """

    requires: tuple[str, ...]

    @cached_property
    def digest(self) -> str:
        """Raises Refusal if a package is missing."""
        return bootstrap.digest_of(sorted(self.files.items()))

    @cached_property
    def files(self) -> Mapping[str, bytes]:
        """The contents by path. Raises Refusal if a package is missing."""
        home = package_dir()
        code = {file.relative_to(home.parent).as_posix(): file for part in _OWN_CODE for file in home.glob(part)}
        modules = {module: file for name in store_modules.FILES for module, file in KINDS.beside(name).items()}
        code |= {f"{module.replace('.', '/')}.py": file for module, file in modules.items()}
        return {
            **distributions.pure_files(distributions.needed(self.requires)),
            **{path: file.read_bytes() for path, file in code.items()},
            bootstrap.STORE_MODULES: "\n".join(sorted(modules)).encode(),
        }

    @cached_property
    def _archive(self) -> bytes:
        return distributions.zipped(self.files)

    def send(self, needs: Mapping[str, str], post: Callable[[dict[str, Any]], Mapping[str, Any]]) -> None:
        """Posts it in pieces to a bootstrap that has answered with these `needs`. Raises ObserverError."""
        try:
            if needs["digest"] != self.digest:
                raise BundleRejected("It has restarted, and takes only the code of another version of holdfast.")
            distributions.needed(self.requires, [distributions.PodPython(needs["python"], needs["machine"])])
        except Refusal as refusal:
            raise BundleRejected(refusal.explanation) from refusal
        starts = range(0, len(self._archive), _PIECE)
        upload = {"archive": hashlib.sha256(self._archive).hexdigest(), "of": len(starts)}
        for number, start in enumerate(starts):
            data = base64.b64encode(self._archive[start : start + _PIECE]).decode()
            if post({**upload, "number": number, "data": data})["complete"]:  # also if another run was quicker
                return


def requirements_of(profiles: Collection[Profile]) -> dict[str, Collection[str]]:
    """`Kind.requires` of the profiles' stores, by the package that holds the kind."""
    used = [key for key in KINDS if any(profile.section(key) for profile in profiles)]
    return {KINDS.package_of(key): KINDS[key].requires for key in used if KINDS[key].requires}


def demand_clients(profiles: Collection[Profile]) -> None:
    """Raises Refusal, with the command that installs it, if the client of one of their stores is missing."""
    distributions.needed(sorted(set[str]().union(*requirements_of(profiles).values())))


def bundle_for(profiles: Collection[Profile]) -> Bundle:
    """The bundle for the stores of these profiles. A process reads its files once."""
    return _bundle(tuple(sorted({*_ALWAYS}.union(*requirements_of(profiles).values()))))


_bundle = cache(Bundle)
