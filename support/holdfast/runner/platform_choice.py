"""Chooses the platform of a run from its profiles. For Kubernetes, `clusters/choice.py` then chooses the cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from pkgutil import resolve_name
from typing import cast

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import choice, lab
from holdfast.clusters.choice import REASON_VARIABLE, ClusterChoice
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile, load_profile, profile_names
from holdfast.profiles.examples import wants_compose
from holdfast.profiles.values import COMPOSE, KUBERNETES, REMOTE
from holdfast.runner.run_hooks import RunHooks, RunRequest, hooks_for
lazy from holdfast.runner import namespaces

# They are imported on use, because their clients are slow to import.
_CLASSES = {
    KUBERNETES: "holdfast.runner.kubernetes_platform:KubernetesPlatform",
    COMPOSE: "holdfast.platforms.compose.platform:ComposePlatform",
    REMOTE: "holdfast.platforms.remote.platform:RemotePlatform",
}


class PlatformChoice:
    """The platform of a run, before anything is contacted. This class is for those that the profiles alone describe."""

    def __init__(self, kind: str, profiles: Mapping[str, Profile]) -> None:
        self.kind = kind
        self.profiles = profiles  # those that the user has named

    def tested_profiles(self) -> Mapping[str, Profile]:
        """Return the profiles to test by name. Raises Refusal if there is none."""
        return self.profiles

    @property
    def cluster(self) -> ClusterChoice | None:
        """The chosen cluster, or None on any other platform."""
        return None

    @property
    def hooks(self) -> RunHooks:
        return RunHooks()

    @property
    def variables(self) -> Mapping[str, str]:
        """The environment variables that make a child process choose the same, in any folder."""
        return {
            "HOLDFAST_PROFILE": ",".join(self.profiles),
            "HOLDFAST_STATE": str(state_dir()),
            "HOLDFAST_CACHE": str(cache_dir()),
            REASON_VARIABLE: "the profile says so",
        }

    def connect(self, within: float | None = None) -> Platform:
        """Return the platform. Raises Refusal if it does not respond."""
        del within
        return cast(Platform, resolve_name(_CLASSES[self.kind])(self.profiles))

    def require_response(self) -> None:
        """Raise Refusal if the platform does not respond."""
        self.connect()

    def require_access(self) -> None:
        """Raise Refusal if the platform does not respond, or the account may not read any system under test."""
        self.require_response()

    def prepared(self, request: RunRequest, steps: ProgressReporter) -> AbstractContextManager[None]:
        """Keep the platform ready for `holdfast test` during the block. Raises Refusal if that is not possible."""
        del request, steps
        return self._responding()

    @contextmanager
    def _responding(self) -> Iterator[None]:
        self.require_response()
        yield

    def __str__(self) -> str:
        place = "Docker Compose" if self.kind == COMPOSE else "none, so requests are sent from this machine"
        return f"Platform: {place}; profile {', '.join(self.profiles)}"


class KubernetesChoice(PlatformChoice):
    """A run on Kubernetes, in the cluster that was chosen."""

    def __init__(self, cluster: ClusterChoice) -> None:
        super().__init__(KUBERNETES, cluster.profiles)
        self._cluster = cluster

    def tested_profiles(self) -> Mapping[str, Profile]:
        return choice.choose_profiles(self._cluster)

    @property
    def cluster(self) -> ClusterChoice:
        return self._cluster

    @property
    def hooks(self) -> RunHooks:
        return hooks_for(self._cluster.platform)

    @property
    def variables(self) -> Mapping[str, str]:
        return self._cluster.variables

    def connect(self, within: float | None = None) -> Platform:
        chosen = self._cluster
        return cast(Platform, resolve_name(_CLASSES[KUBERNETES])(chosen.connect(within), chosen.platform, chosen))

    def require_response(self) -> None:
        self._cluster.connect()

    def require_access(self) -> None:
        cluster = self._cluster.connect()
        namespaces.require_any_readable(cluster, choice.find_profiles(self._cluster).values())

    def prepared(self, request: RunRequest, steps: ProgressReporter) -> AbstractContextManager[None]:
        return self.hooks.prepared(self._cluster, request, steps)

    def __str__(self) -> str:
        return str(self._cluster)


class ExamplesOnCompose(PlatformChoice):
    """A run with HOLDFAST_PLATFORM=compose. `holdfast test` starts the examples that it needs."""

    def prepared(self, request: RunRequest, steps: ProgressReporter) -> AbstractContextManager[None]:
        self.require_response()
        prepare = resolve_name(lab.installed().prepare_on_compose)
        return cast(AbstractContextManager[None], prepare(self.profiles.values(), request, steps))


def choose_platform() -> PlatformChoice:
    """Choose the platform that the profiles name, or Kubernetes if there is no profile. Raises Refusal."""
    names = profile_names() or (lab.installed().examples_on_compose() if wants_compose() else [])
    profiles = {name: load_profile(name) for name in names}
    kinds = sorted({profile.platform for profile in profiles.values()})
    if len(kinds) > 1:
        problem = f"The profiles are for different platforms ({', '.join(kinds)})."
        raise Refusal(problem, "Test one platform after the other.", ExitCode.USAGE)
    if kinds in ([], [KUBERNETES]):
        return KubernetesChoice(choice.choose_cluster())
    if kinds == [COMPOSE] and wants_compose() and lab.installed().prepare_on_compose:
        return ExamplesOnCompose(COMPOSE, profiles)
    return PlatformChoice(kinds[0], profiles)


def choose_and_export(announce: Callable[[str], object]) -> PlatformChoice:
    """Choose the platform. Unless a parent process has done so, also announce the choice and export it to children."""
    return choice.export_choice(choose_platform(), announce)
