"""The one place that decides which cluster and which profiles every command works with."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, state_dir
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING, ExistingProvider
from holdfast.kube import ApiError, Cluster
from holdfast.kube.kubeconfig import read
from holdfast.profiles import USUAL, Profile, known_profiles, load_profile, profile_names

_USUAL = "~/.kube/config"
# Most pods have an account, CI's among them: that is no wish to test the cluster around it, so it must be asked for.
_POD_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount/token")
WHY = "HOLDFAST_CHOSEN_BECAUSE"  # set for children: the choice has been made and said


@dataclass(frozen=True, slots=True)
class Choice:
    """A cluster, and the platforms under test in it."""

    profiles: Mapping[str, Profile]  # by name, or by the path of a file; none: those of the systems delivered there
    files: Sequence[Path]  # kubeconfig files, the first that names a thing counts; none: the account of this pod
    context: str  # empty: the cluster is still to be made, or it is that of this pod
    server: str
    platform: ClusterProvider
    why: str  # follows "because"

    def connect(self, within: float | None = None) -> Cluster:
        """A client whose server has answered once, `within` seconds at most (default: the limit). Raises Refusal."""
        return Cluster.connect(self.files, self.context or None, within)

    @property
    def variables(self) -> Mapping[str, str]:
        """What makes a child process choose the same, in whatever folder it runs."""
        return {
            "HOLDFAST_PROFILE": ",".join(self.profiles),
            "HOLDFAST_KUBECONFIG": os.pathsep.join(map(str, self.files)),
            "HOLDFAST_CONTEXT": self.context,
            "HOLDFAST_PLATFORM": self.platform.name,
            "HOLDFAST_STATE": str(state_dir()),
            "HOLDFAST_CACHE": str(cache_dir()),
            WHY: self.why,
        }

    def __str__(self) -> str:
        return self.summary() if self.profiles else f"{self.summary()}; the systems that are delivered there"

    def summary(self) -> str:
        """Name the cluster, the reason for choosing it, and the profiles if there are any."""
        if self.server:
            cluster = f"context {self.context or 'in-cluster'} at {self.server}"
        else:
            cluster = f"{self.platform.name}, still to be made"
        parts = [f"Cluster: {cluster}, because {self.why}"]
        for name, profile in self.profiles.items():
            parts.append(f"profile {name}, namespace {profile.cluster.namespace}")
        return "; ".join(parts)


def settle(say: Callable[[str], object]) -> Choice:
    """The choice of this process and, from now on, of its children. It is said, unless a parent has done so."""
    choice = chosen()
    if WHY not in os.environ:
        say(str(choice))
        os.environ.update(choice.variables)
    return choice


def settle_profiles(where: Choice) -> Mapping[str, Profile]:
    """The platforms under test of this process and, from now on, of its children, by the names of their profiles.

    If none is named: those of the reference systems in the cluster, else the usual one. Raises Refusal when
    the cluster has to be asked and does not answer.
    """
    if where.profiles:
        return where.profiles
    try:
        names = sorted(lab.installed().delivered(where.connect()).keys() & set(known_profiles()))
    except ApiError:  # an existing cluster may forbid listing namespaces
        names = []
    names = names or [USUAL]
    os.environ["HOLDFAST_PROFILE"] = ",".join(names)
    return {name: load_profile(name) for name in names}


def chosen(*, made: bool = False) -> Choice:
    """What the variables say, else the profile, else the user's kubeconfig, else the project's own cluster.

    The last may still have to be made; `made`: as if it were there already. Raises Refusal when what is named does not
    exist, or when it is unclear which of several contexts is meant.
    """
    profiles, wanted = {name: load_profile(name) for name in profile_names()}, wanted_platform()
    contexts = sorted({one.cluster.context for one in profiles.values() if one.cluster.context})
    if len(contexts) > 1 and not os.environ.get("HOLDFAST_CONTEXT"):
        sentence = f"The profiles are about several clusters (contexts {', '.join(contexts)})."
        raise Refusal(sentence, "Test one cluster after the other.", ExitCode.USAGE)
    files, context, why = _looked_up(wanted, contexts[0] if contexts else "", made=made)
    if not files:
        server = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}"
    elif _owner(files) and not files[0].exists():
        server = ""
    else:
        access = read(files).access(context)
        context, server = access.context, str(access.cluster["server"])
    owner = "" if wanted == EXISTING else _owner(files, server)  # if asked for, its nodes must be left alone
    platform = lab.installed().provider(owner) if owner else ExistingProvider(files, context)
    if wanted not in ("", platform.name):
        sentence = f"HOLDFAST_PLATFORM is {wanted}, but HOLDFAST_KUBECONFIG leads to another cluster ({server})."
        raise Refusal(sentence, "Unset one of them.", ExitCode.USAGE)
    return Choice(profiles, files, context, server, platform, os.environ.get(WHY) or why)


def wanted_platform() -> str:
    """HOLDFAST_PLATFORM. `auto` means what it did in c1a437c, so it never leads to the user's current context."""
    name = os.environ.get("HOLDFAST_PLATFORM", "")
    return name if name != "auto" else EXISTING if os.environ.get("HOLDFAST_KUBECONFIG") else "embedded"


def kubeconfig_of(platform: str) -> Path:
    """Returns the kubeconfig of a platform on which holdfast makes clusters. Raises Refusal for any other name."""
    known = lab.installed().kubeconfigs()
    if platform not in known:
        remedy = f"Choose one of: {', '.join((*known, EXISTING))}."
        raise Refusal(f"There is no platform called {platform!r}.", remedy, ExitCode.USAGE)
    return known[platform]


def _looked_up(wanted: str, of_profile: str, *, made: bool) -> tuple[Sequence[Path], str, str]:
    """Files (none: the account of this pod), context (empty: the current one) and why; `wanted` is a platform."""
    context, by = os.environ.get("HOLDFAST_CONTEXT", ""), "--context or HOLDFAST_CONTEXT"
    if not context and wanted in ("", EXISTING):
        context, by = of_profile, "the profile"
    files, where = _first_place(wanted)
    said, own = read(files), list[Path]()
    settled = wanted or where == "HOLDFAST_KUBECONFIG" or (context in said.contexts if context else said.current)
    if not settled and (platform := lab.installed().default_platform()):
        own = [kubeconfig_of(platform)]
    if context:  # if neither has it, the refusal lists the contexts of both
        return own if own and context in read(own).contexts else [*files, *own], context, f"{by} says so"
    if (wanted, where) == (EXISTING, "HOLDFAST_PLATFORM") and not said.contexts and _POD_ACCOUNT.exists():
        return [], "", f"{where} says so"
    if own and (not said.contexts or made or own[0].exists()):
        return own, "", f"{where} chooses no other"
    if (wanted, where) == (EXISTING, "HOLDFAST_PLATFORM"):  # which names no context
        return files, "", f"it is the current one of {'KUBECONFIG' if os.environ.get('KUBECONFIG') else _USUAL}"
    return files, "", f"{where} says so"


def _first_place(wanted: str) -> tuple[Sequence[Path], str]:
    """Returns the kubeconfig files in which to look first, and the name of the setting that gives them."""
    if named := os.environ.get("HOLDFAST_KUBECONFIG"):
        return _paths(named), "HOLDFAST_KUBECONFIG"
    users = _paths(os.environ.get("KUBECONFIG") or _USUAL)
    if wanted:
        return users if wanted == EXISTING else [kubeconfig_of(wanted)], "HOLDFAST_PLATFORM"
    return users, "KUBECONFIG" if os.environ.get("KUBECONFIG") else _USUAL


def _owner(files: Sequence[Path], server: str = "") -> str:
    """Names the platform on which holdfast has made this cluster, known by its file or its server; else empty."""
    for platform, kubeconfig in lab.installed().kubeconfigs().items():
        if [file.resolve() for file in files] == [kubeconfig.resolve()]:
            return platform
        if server and kubeconfig.exists() and read([kubeconfig]).access("").cluster["server"] == server:
            return platform
    return ""


def _paths(text: str) -> Sequence[Path]:
    """Files as KUBECONFIG lists them, also with a `~` that no shell has replaced."""
    return [Path(name).expanduser().absolute() for name in text.split(os.pathsep) if name]
