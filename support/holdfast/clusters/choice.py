"""The one place that decides which cluster and which profiles every command works with."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, state_dir
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING, ExistingProvider
from holdfast.kube import ApiError, Cluster
from holdfast.profiles import DEFAULT_PROFILE, Profile, known_profiles, load_profile, profile_names
from holdfast.profiles.examples import wants_compose
from holdfast.profiles.values import KUBERNETES
lazy from holdfast.kube.kubeconfig import read

_DEFAULT_KUBECONFIG = "~/.kube/config"
# Most pods, including CI jobs, have a service account. That is no reason to test their cluster, so it is opt-in.
_POD_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount/token")
REASON_VARIABLE = "HOLDFAST_CHOSEN_BECAUSE"  # tells child processes that the cluster has been chosen and announced


@dataclass(frozen=True, slots=True)
class ClusterChoice:
    """The selected cluster, and the profiles of the platforms to test in it."""

    profiles: Mapping[str, Profile]  # by name or file path; empty means those of the examples deployed in the cluster
    files: Sequence[Path]  # kubeconfig files, in order of priority; empty means this pod's service account
    context: str  # empty if the cluster does not exist yet, or with this pod's service account
    server: str
    platform: ClusterProvider
    reason: str  # a clause that follows "because"

    def connect(self, within: float | None = None) -> Cluster:
        """Return a client for the cluster. Raises Refusal if the API server does not respond in `within` seconds."""
        return Cluster.connect(self.files, self.context or None, within)

    @property
    def variables(self) -> Mapping[str, str]:
        """The environment variables that make a child process choose the same cluster and profiles, in any folder."""
        return {
            "HOLDFAST_PROFILE": ",".join(self.profiles),
            "HOLDFAST_KUBECONFIG": os.pathsep.join(map(str, self.files)),
            "HOLDFAST_CONTEXT": self.context,
            "HOLDFAST_PLATFORM": self.platform.name,
            "HOLDFAST_STATE": str(state_dir()),
            "HOLDFAST_CACHE": str(cache_dir()),
            REASON_VARIABLE: self.reason,
        }

    def __str__(self) -> str:
        if self.profiles or self.platform.name == EXISTING:
            return self.summary()
        return f"{self.summary()}; using the example systems deployed there"

    def summary(self) -> str:
        """Name the cluster, the reason for choosing it, and the profiles if there are any."""
        if self.server:
            cluster = f"context {self.context or 'in-cluster'} at {self.server}"
        else:
            cluster = f"{self.platform.name}, not created yet"
        parts = [f"Cluster: {cluster}, because {self.reason}"]
        for name, profile in self.profiles.items():
            parts.append(f"profile {name}, namespace {profile.cluster.namespace}")
        return "; ".join(parts)


class Choice(Protocol):
    """The place where a command works. Its text is the line that announces it."""

    @property
    def variables(self) -> Mapping[str, str]:
        """The environment variables that make a child process choose the same."""


def export_choice[Chosen: Choice](chosen: Chosen, announce: Callable[[str], object]) -> Chosen:
    """Announce a choice and export it to child processes, unless a parent process has done so. Return it."""
    if REASON_VARIABLE not in os.environ:
        announce(str(chosen))
        os.environ.update(chosen.variables)
    return chosen


def choose_and_export(announce: Callable[[str], object]) -> ClusterChoice:
    """Choose the cluster, for a command that needs Kubernetes, and pass it to `export_choice`."""
    return export_choice(choose_cluster(), announce)


def choose_profiles(choice: ClusterChoice) -> Mapping[str, Profile]:
    """Return the profiles to test by name, and make child processes use the same ones.

    Raises Refusal if there is none, or if the cluster does not respond.
    """
    profiles = find_profiles(choice)
    if not profiles:
        raise Refusal(
            f"There is no profile that says what to test in the context {choice.context or 'in-cluster'}.",
            "Draft one with `holdfast init --namespace NAME`, or name one with --profile or HOLDFAST_PROFILE. "
            "To try the examples instead, set HOLDFAST_PLATFORM=auto.",
            ExitCode.USAGE,
        )
    if not choice.profiles:
        os.environ["HOLDFAST_PROFILE"] = ",".join(profiles)
    return profiles


def find_profiles(choice: ClusterChoice) -> Mapping[str, Profile]:
    """Return the named or deployed profiles. Only holdfast's own cluster falls back to the default example."""
    profiles = named_or_deployed_profiles(choice)
    if profiles or choice.platform.name == EXISTING:
        return profiles
    return {DEFAULT_PROFILE: load_profile(DEFAULT_PROFILE)}


def named_or_deployed_profiles(choice: ClusterChoice) -> Mapping[str, Profile]:
    """Return the profiles that the user has named, or else those of the examples in the cluster, if there are any."""
    return choice.profiles or {name: load_profile(name) for name in _deployed_examples(choice)}


def _deployed_examples(choice: ClusterChoice) -> list[str]:
    """Return the profile names of the examples that `holdfast up` has deployed to the cluster."""
    try:
        return sorted(lab.installed().deployed_examples(choice.connect()).keys() & set(known_profiles()))
    except ApiError:  # an existing cluster may forbid listing namespaces
        return []


def choose_cluster(*, assume_created: bool = False) -> ClusterChoice:
    """Choose the cluster from environment variables, the profile, the user's kubeconfig or holdfast's test cluster.

    The sources are tried in that order. With `assume_created`, the test cluster can be chosen before it exists.
    Raises Refusal if a named file or context does not exist, or if the choice is ambiguous.
    """
    profiles = {name: load_profile(name) for name in profile_names()}
    for name, profile in profiles.items():
        if profile.platform != KUBERNETES:  # the user's current context has nothing to do with that system
            problem = f"This command is about Kubernetes, but the profile {name} names no `cluster`."
            raise Refusal(problem, "Name another profile with --profile.", ExitCode.USAGE)
    if wants_compose():
        problem = "This needs a cluster, but HOLDFAST_PLATFORM=compose is set."
        raise Refusal(problem, "Unset it, or set HOLDFAST_PLATFORM=auto for a local cluster.", ExitCode.USAGE)
    requested = wanted_platform()
    contexts = sorted({profile.cluster.context for profile in profiles.values() if profile.cluster.context})
    if len(contexts) > 1 and not os.environ.get("HOLDFAST_CONTEXT"):
        message = f"The profiles refer to several clusters (contexts {', '.join(contexts)})."
        raise Refusal(message, "Test one cluster after the other.", ExitCode.USAGE)
    files, context, reason = _choose_kubeconfig(
        requested, contexts[0] if contexts else "", assume_created=assume_created
    )
    if not files:
        server = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}"
    elif _find_lab_provider(files) and not files[0].exists():
        server = ""
    else:
        kube_context = read(files).resolve_context(context)
        context, server = kube_context.context, str(kube_context.cluster["server"])
    # With "existing", holdfast must never touch the nodes, even those of its own test cluster.
    provider_name = "" if requested == EXISTING else _find_lab_provider(files, server)
    platform = lab.installed().provider(provider_name) if provider_name else ExistingProvider(files, context)
    if requested not in ("", platform.name):
        message = f"HOLDFAST_PLATFORM is {requested}, but HOLDFAST_KUBECONFIG points to another cluster ({server})."
        raise Refusal(message, "Unset one of them.", ExitCode.USAGE)
    return ClusterChoice(profiles, files, context, server, platform, os.environ.get(REASON_VARIABLE) or reason)


def wanted_platform() -> str:
    """Return the cluster provider that HOLDFAST_PLATFORM names, or "" if it is not set.

    `auto` means "existing" if HOLDFAST_KUBECONFIG is set, and otherwise the test cluster that holdfast has
    created or would create on this host. It never selects the user's current context.
    """
    name = os.environ.get("HOLDFAST_PLATFORM", "")
    if name != "auto":
        return name
    return EXISTING if os.environ.get("HOLDFAST_KUBECONFIG") else lab.installed().default_platform()


def kubeconfig_of(platform: str) -> Path:
    """Return the kubeconfig path of a test cluster provider, such as "embedded". Raises Refusal if it is unknown."""
    known = lab.installed().kubeconfigs()
    if platform not in known:
        remedy = f"Choose one of: {', '.join((*known, EXISTING))}, or compose for the examples on Docker Compose."
        raise Refusal(f"There is no cluster provider called {platform!r}.", remedy, ExitCode.USAGE)
    return known[platform]


def _choose_kubeconfig(platform: str, profile_context: str, *, assume_created: bool) -> tuple[Sequence[Path], str, str]:
    """Return the kubeconfig files, the context, and the reason for choosing them.

    No files means this pod's service account, and an empty context means the current one.
    With `assume_created`, holdfast's test cluster counts as existing.
    """
    context, context_source = os.environ.get("HOLDFAST_CONTEXT", ""), "--context or HOLDFAST_CONTEXT"
    if not context and platform in ("", EXISTING):
        context, context_source = profile_context, "the profile"
    files, source = _preferred_kubeconfig(platform)
    kubeconfig = read(files)
    has_context = context in kubeconfig.contexts if context else bool(kubeconfig.current)
    is_decided = platform or source == "HOLDFAST_KUBECONFIG" or has_context
    lab_files: list[Path] = []
    if not is_decided and (default_platform := lab.installed().default_platform()):
        lab_files = [kubeconfig_of(default_platform)]
    if context:
        reason = f"{context_source} says so"
        if lab_files and context in read(lab_files).contexts:
            return lab_files, context, reason
        return [*files, *lab_files], context, reason  # if neither has the context, the error lists those of both
    wants_existing = platform == EXISTING and source == "HOLDFAST_PLATFORM"
    if wants_existing and not kubeconfig.contexts and _POD_ACCOUNT.exists():
        return [], "", f"{source} says so"
    if lab_files and (not kubeconfig.contexts or assume_created or lab_files[0].exists()):
        return lab_files, "", f"{source} has no current context"
    if wants_existing:
        return files, "", f"it is the current context of {_user_kubeconfig_source()}"
    return files, "", f"{source} says so"


def _preferred_kubeconfig(platform: str) -> tuple[Sequence[Path], str]:
    """Return the kubeconfig files to try first, and the name of the setting that selects them."""
    if configured := os.environ.get("HOLDFAST_KUBECONFIG"):
        return _split_paths(configured), "HOLDFAST_KUBECONFIG"
    user_files = _split_paths(os.environ.get("KUBECONFIG") or _DEFAULT_KUBECONFIG)
    if platform == EXISTING:
        return user_files, "HOLDFAST_PLATFORM"
    if platform:
        return [kubeconfig_of(platform)], "HOLDFAST_PLATFORM"
    return user_files, _user_kubeconfig_source()


def _user_kubeconfig_source() -> str:
    """Return "KUBECONFIG" if that variable is set, or else the default kubeconfig path, for use in messages."""
    return "KUBECONFIG" if os.environ.get("KUBECONFIG") else _DEFAULT_KUBECONFIG


def _find_lab_provider(files: Sequence[Path], server: str = "") -> str:
    """Return the provider of the holdfast test cluster with this kubeconfig or server URL, or "" for any other."""
    for platform, kubeconfig in lab.installed().kubeconfigs().items():
        if [file.resolve() for file in files] == [kubeconfig.resolve()]:
            return platform
        if server and kubeconfig.exists() and read([kubeconfig]).resolve_context("").cluster["server"] == server:
            return platform
    return ""


def _split_paths(text: str) -> Sequence[Path]:
    """Split a list of files in the format of KUBECONFIG into absolute paths, expanding `~`."""
    return [Path(name).expanduser().absolute() for name in text.split(os.pathsep) if name]
