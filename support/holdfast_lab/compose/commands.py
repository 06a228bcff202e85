"""What `holdfast up`, `down` and `test` do with HOLDFAST_PLATFORM=compose."""

from __future__ import annotations

from argparse import Namespace
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.platforms.compose.docker import Docker
from holdfast.profiles import Profile
from holdfast.profiles.examples import COMPOSE_FILE, examples_with_compose, project_name, require_compose_file
from holdfast.programs.optional import build_error, needed_by
from holdfast.runner.run_hooks import RunRequest
from holdfast_lab import OPTIONAL_PROGRAM_TAGS, optional, provision, reservation, systems
from holdfast_lab.compose.files import ProjectFolder
from holdfast_lab.compose.project import ExampleProject
from holdfast_lab.docker import images as docker_images
from holdfast_lab.systems import ExampleSystem

DEFAULT_EXAMPLE = "hello-dd"


def up(options: Namespace) -> int:
    """Run `holdfast up`: start the requested examples. Return the exit code."""
    if options.setups or options.nodes:
        raise _only_for_clusters("--with" if options.setups else "--nodes")
    requested = [] if options.system == "none" else named(options.system or DEFAULT_EXAMPLE)
    steps = ProgressReporter()
    require_docker()
    with reservation.reserved_for(reservation.UP, steps.say):
        optional.add(options.add, steps)
        for system in requested:
            ExampleProject(system, steps).up()
    for name in filter(build_error, options.add):
        raise optional.refusal_for(name)
    return ExitCode.OK


def down(options: Namespace) -> int:
    """Run `holdfast down`: remove every example that holdfast has started. Return the exit code."""
    if options.setups:
        raise _only_for_clusters("--with")
    steps = ProgressReporter()
    require_docker()
    with reservation.reserved_for(reservation.DOWN, steps.say):
        for system in started():
            ExampleProject(system, steps).remove()
        if options.purge:
            docker_images.purge(steps)
    return ExitCode.OK


@contextmanager
def prepared(profiles: Collection[Profile], request: RunRequest, steps: ProgressReporter) -> Iterator[None]:
    """Start the examples that these profiles describe, and reserve them for the duration of the block."""
    projects = {profile.cluster.namespace for profile in profiles}
    needed = [system for system in named(systems.ALL) if project_name(system.name) in projects]
    if not needed:
        yield
        return
    require_docker()
    with reservation.reserved_for(f"the run {request.run}", steps.say):
        for system in needed:
            if request.failed_folders is None:  # a rerun of failed scenarios already has its programs
                add_programs(system, provision.chosen_scenarios(request.arguments, profiles), steps)
            ExampleProject(system, steps).up()
        yield


def add_programs(
    system: ExampleSystem, scenarios: Sequence[set[str]], steps: ProgressReporter, *, also_for_smoke: bool = False
) -> None:
    """Build the optional programs that these scenarios (sets of tags) need, and that the system uses on Compose."""
    names = needed_by(scenarios, OPTIONAL_PROGRAM_TAGS, also_for_smoke=also_for_smoke)
    optional.add([name for name in names if (system.folder / "without" / name / COMPOSE_FILE).exists()], steps)


def named(name: str) -> list[ExampleSystem]:
    """Return the named example, or for "all" each that has a compose.yaml. Raises Refusal for any other name."""
    if name == systems.ALL:
        return systems.find_by_names(examples_with_compose())
    (system,) = systems.named(name)
    require_compose_file(system.folder)
    return [system]


def started() -> list[ExampleSystem]:
    """Return the examples that holdfast has started on Compose, and not removed since."""
    return [system for system in named(systems.ALL) if ProjectFolder(system).record]


def runs_without(project: str, program: str) -> bool:
    """Return whether this project is an example's, and was started without this optional program."""
    folders = [ProjectFolder(system) for system in started() if project_name(system.name) == project]
    return any(folder.has_overlay(program) for folder in folders)


def require_docker() -> None:
    """Raise Refusal, with the remedy, unless Docker responds and has Compose."""
    docker = Docker()
    docker.require_daemon()
    if docker.run("compose", "version", check=False).returncode:
        remedy = "Install the plugin, which is the package docker-compose-plugin on most Linux distributions."
        raise Refusal("Docker has no `docker compose`.", remedy, ExitCode.NO_PLATFORM)


def _only_for_clusters(option: str) -> Refusal:
    problem = f"{option} is for a local cluster, but HOLDFAST_PLATFORM=compose is set."
    return Refusal(problem, "Leave it out, or set HOLDFAST_PLATFORM=auto.", ExitCode.USAGE)
