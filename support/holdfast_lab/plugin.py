"""Registers the lab with the library. Every command loads this module, so it imports the rest of the lab lazily."""

from __future__ import annotations

from argparse import REMAINDER, Namespace
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any

from holdfast.base.paths import default_example, examples_dir
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.lab import AddCommand, Lab
from holdfast_lab import OMITTED_PROGRAMS_ANNOTATION, OPTIONAL_PROGRAM_TAGS, kubeconfigs, missing_program_reason

if TYPE_CHECKING:
    from holdfast.kube import Cluster

# The argparse settings of the `--with` option.
_SETUPS_OPTION: dict[str, Any] = {"dest": "setups", "action": "extend", "nargs": "+", "default": [], "metavar": "NAME"}


class ShippedLab(Lab):
    """Provides the local clusters, example systems and related commands that ship with holdfast."""

    run_hooks = "holdfast_lab.hooks:LabHooks"
    prepare_on_compose = "holdfast_lab.compose.commands:prepared"

    def add_commands(self, after: str, add: AddCommand) -> None:
        """Register the lab's subcommands that `--help` lists directly after the command `after`."""
        registrations = {"init": _add_cluster_commands, "doctor": _add_kubectl_command, "catalogue": _add_prove_command}
        if register := registrations.get(after):
            register(add)

    def kubeconfigs(self) -> Mapping[str, Path]:
        return kubeconfigs()

    def provider(self, platform: str) -> ClusterProvider:
        from holdfast_lab import platforms

        return platforms.by_name(platform)

    def default_platform(self) -> str:
        from holdfast_lab import platforms

        return platforms.default()

    def deployed_examples(self, cluster: Cluster) -> Mapping[str, str]:
        """Return the namespace of each example system that is deployed in the cluster, by system name."""
        from holdfast_lab import systems

        return systems.deployed_namespaces(cluster)

    def examples_on_compose(self) -> list[str]:
        from holdfast_lab.compose import commands

        return [system.name for system in commands.started()] or [commands.DEFAULT_EXAMPLE]

    def why_tag_unmet_on_compose(self, project: str, tag: str) -> str:
        """Return a skip reason if the example was started without the optional program that `tag` needs, or ""."""
        if not (program := _program_for(tag)):
            return ""
        from holdfast_lab.compose import commands

        return missing_program_reason(program) if commands.runs_without(project, program) else ""

    def up_command(self, namespace: str) -> str:
        """Return the command that deploys the example system for this namespace, or "" if there is none."""
        from holdfast_lab import systems

        system = systems.find_by_namespace(namespace)
        return f"holdfast up {system.up_option}" if system else ""

    def why_tag_unmet(self, cluster: Cluster, namespace: str, tag: str) -> str:
        """Return a skip reason if the example was deployed without the optional program that `tag` needs, or "".

        The profile cannot show this, because it lists optional programs even if they were not added.
        """
        if not (program := _program_for(tag)):
            return ""
        annotations = cluster.get("namespaces", namespace)["metadata"].get("annotations") or {}
        omitted_programs = annotations.get(OMITTED_PROGRAMS_ANNOTATION, "").split(",")
        return missing_program_reason(program) if program in omitted_programs else ""

    def sabotages(self) -> Mapping[str, Sequence[tuple[str, str]]]:
        """Return, for each promise id, the (name, description) of the sabotages that must break it.

        Every report lists them, so this reads the catalogues without importing the code that applies sabotages.
        """
        from holdfast.base.yaml_files import read_shipped

        by_promise: dict[str, list[tuple[str, str]]] = {}
        for pattern in ("*", "setups/*"):
            for file in sorted(examples_dir().glob(f"{pattern}/sabotages/catalogue.yaml")):
                for entry in read_shipped(file):
                    name = ".".join(filter(None, (entry["id"], entry.get("suffix"))))
                    for promise in entry["must_fail"]:
                        by_promise.setdefault(promise, []).append((name, entry["change"]))
        return by_promise


LAB = ShippedLab()


def _program_for(tag: str) -> str:
    """Return the optional program that a `needs.*` tag asks for, or "" if it asks for none."""
    return next((name for name, needed_by in OPTIONAL_PROGRAM_TAGS.items() if needed_by == tag), "")


def _lazy_command(name: str) -> Callable[[Namespace], int]:
    """Return a wrapper that imports `commands` only when called, and then runs its function `name`."""

    def run(options: Namespace) -> int:
        from holdfast.profiles.examples import wants_compose

        package = "holdfast_lab.compose" if wants_compose() and name in ("up", "down") else "holdfast_lab"
        return int(resolve_name(f"{package}.commands:{name}")(options))

    return run


def _prove(options: Namespace) -> int:
    """Run `holdfast prove` and return its exit code. Arguments that look like paths are passed to behave."""
    from holdfast_lab import prove

    first, *others = options.sabotage
    paths = [argument for argument in others if "/" in argument]  # no sabotage has a slash in its name
    names = [argument for argument in others if argument not in paths]
    return prove.prove([first, *names], [*paths, *options.behave])


def _add_cluster_commands(add: AddCommand) -> None:
    """Register the subcommands `up`, `down` and `load`."""
    up = add("up", "create or restart a local cluster, and deploy an example system to it", _lazy_command("up"))
    up.add_argument(
        "--system",
        help=f"example system to deploy, `all` or `none` (default: {default_example()}, unless --with is given)",
    )
    up.add_argument(
        "--with",
        **_SETUPS_OPTION,
        help="small examples to deploy, such as patroni or kafka. All other small examples are scaled to zero",
    )
    up.add_argument(
        "--add",
        action="extend",
        nargs="+",
        default=[],
        choices=list(OPTIONAL_PROGRAM_TAGS),
        metavar="PROGRAM",
        help="compile and install optional programs now, not in the first run that needs them: "
        f"{', '.join(OPTIONAL_PROGRAM_TAGS)}",
    )
    up.add_argument("--nodes", type=int, choices=(1, 3), help="number of nodes of a new cluster (default: 3)")
    down_parser = add("down", "remove the local cluster, keeping cached programs and images", _lazy_command("down"))
    down = down_parser.add_mutually_exclusive_group()
    down.add_argument("--purge", action="store_true", help="also delete the cached programs and images")
    down.add_argument("--with", **_SETUPS_OPTION, help="remove only these small examples, and keep the cluster")
    load = add("load", "import container images into the nodes of the local cluster", _lazy_command("load"))
    load.add_argument("file", type=Path, metavar="FILE", help="an archive from `docker save` or `podman save`")


def _add_kubectl_command(add: AddCommand) -> None:
    kubectl = add("kubectl", "run kubectl against the selected cluster", _lazy_command("run_kubectl"), verbatim=True)
    kubectl.add_argument("arguments", nargs=REMAINDER)


def _add_prove_command(add: AddCommand) -> None:
    prove = add("prove", "sabotage an example system, and check that the tests fail and name the cause", _prove)
    prove.add_argument(
        "sabotage",
        nargs="+",
        help="a sabotage's id, a system's name for all its sabotages, or `all`. With `harmless`, apply the changes "
        "that must not fail any test, several at once if they are compatible. To select scenarios, add arguments for "
        "behave, such as a folder of features",
    )
    prove.set_defaults(behave=[])
