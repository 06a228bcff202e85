"""The one place that decides which cluster and which profiles every command works with."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from pathlib import Path

from holdfast import clusters
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.base.paths import cache_dir, state_dir
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING, ExistingProvider
from holdfast.kube import ApiError, Cluster
from holdfast.kube.kubeconfig import read
from holdfast.profiles import USUAL, Profile, known_profiles, load_profile, profile_names
from holdfast_lab.systems import delivered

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

    def connect(self, within: float = 4.0) -> Cluster:
        """A client whose server has answered once, `within` seconds at most. Raises Refusal."""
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
        there = (
            f"context {self.context or 'in-cluster'} at {self.server}"
            if self.server
            else f"{self.platform.name}, still to be made"
        )
        named = [f"profile {name}, namespace {one.cluster.namespace}" for name, one in self.profiles.items()]
        return f"Cluster: {there}, because {self.why}; {'; '.join(named) or 'the systems that are delivered there'}"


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
        names = sorted(delivered(where.connect(Limits().connect)).keys() & set(known_profiles()))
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
    platform = _owner(files, server) or ExistingProvider(files, context)
    if wanted == EXISTING:  # asked for: its nodes must be left alone
        platform = ExistingProvider(files, context)
    elif wanted not in ("", platform.name):
        sentence = f"HOLDFAST_PLATFORM is {wanted}, but HOLDFAST_KUBECONFIG leads to another cluster ({server})."
        raise Refusal(sentence, "Unset one of them.", ExitCode.USAGE)
    return Choice(profiles, files, context, server, platform, os.environ.get(WHY) or why)


def wanted_platform() -> str:
    """HOLDFAST_PLATFORM. `auto` means what it did in c1a437c, so it never leads to the user's current context."""
    name = os.environ.get("HOLDFAST_PLATFORM", "")
    return name if name != "auto" else EXISTING if os.environ.get("HOLDFAST_KUBECONFIG") else clusters.EMBEDDED


def own_platform() -> ClusterProvider:
    """The platform that `up` and `down` work on, whatever the other commands are pointed at."""
    wanted = wanted_platform()
    if wanted == EXISTING:
        raise Refusal(
            "holdfast neither makes nor removes a cluster of somebody else's (HOLDFAST_PLATFORM=existing).",
            f"Choose one of its own: HOLDFAST_PLATFORM={clusters.EMBEDDED}.",
            ExitCode.UNSAFE_TARGET,
        )
    own = [clusters.by_name(name) for name in ([wanted] if wanted else clusters.OWN)]
    made = (one for one in own if _file(one).exists())
    equipped = (one for one in own[:-1] if all(need.present for need in one.doctor()))
    return next(chain(made, equipped), own[-1])


def elsewhere(platform: ClusterProvider) -> str:
    """Where other commands go if not to the cluster of this platform, and how to choose that; empty if they do.

    Also before that cluster is made; what would be refused now may then still come to be.
    """
    try:
        where = chosen(made=True)
    except Refusal as refusal:
        return f"Other commands will be refused: {refusal}" if _file(platform).exists() else ""
    if where.platform.name == platform.name:
        return ""
    there = f"context {where.context} at {where.server}, because {where.why}"
    return f"Other commands go to another cluster ({there}). HOLDFAST_PLATFORM={platform.name} chooses this one."


def _looked_up(wanted: str, of_profile: str, *, made: bool) -> tuple[Sequence[Path], str, str]:
    """Files (none: the account of this pod), context (empty: the current one) and why; `wanted` is a platform."""
    context, by = os.environ.get("HOLDFAST_CONTEXT", ""), "HOLDFAST_CONTEXT"
    if not context and wanted in ("", EXISTING):
        context, by = of_profile, "the profile"
    places, where = _places(wanted)
    if context:
        found = next((files for files in places if context in read(files).contexts), None)
        everywhere = [file for files in places for file in files]  # the refusal lists what is there
        return found or everywhere, context, f"{by} says so"
    said = read(places[0])
    if (wanted, where) == (EXISTING, "HOLDFAST_PLATFORM") and not said.contexts and _POD_ACCOUNT.exists():
        return [], "", f"{where} says so"
    if len(places) == 1 or said.current or (said.contexts and not (made or places[1][0].exists())):
        return places[0], "", f"{where} says so"
    return places[1], "", f"{where} chooses no other"


def _places(wanted: str) -> tuple[Sequence[Sequence[Path]], str]:
    """Where to look for a context, in this order, and who says so of the first place."""
    if named := os.environ.get("HOLDFAST_KUBECONFIG"):
        return [_paths(named)], "HOLDFAST_KUBECONFIG"
    theirs = _paths(os.environ.get("KUBECONFIG") or _USUAL)
    if wanted == EXISTING:
        return [theirs], "HOLDFAST_PLATFORM"
    own = [_file(own_platform())]
    if wanted:
        return [own], "HOLDFAST_PLATFORM"
    return [theirs, own], "KUBECONFIG" if os.environ.get("KUBECONFIG") else _USUAL


def _owner(files: Sequence[Path], server: str = "") -> ClusterProvider | None:
    """The platform of the project whose cluster this is, by its file or by its server."""
    for own in map(clusters.by_name, clusters.OWN):
        file = _file(own)
        if [one.resolve() for one in files] == [file.resolve()]:
            return own
        if server and file.exists() and read([file]).access("").cluster["server"] == server:
            return own
    return None


def _file(own: ClusterProvider) -> Path:
    assert own.kubeconfig, "only an existing cluster has none"
    return own.kubeconfig


def _paths(text: str) -> Sequence[Path]:
    """Files as KUBECONFIG lists them, also with a `~` that no shell has replaced."""
    return [Path(name).expanduser().absolute() for name in text.split(os.pathsep) if name]
