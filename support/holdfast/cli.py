"""The `holdfast` command: profiles, the tests, the report. The lab adds the commands for its clusters."""

from __future__ import annotations

import argparse
import errno
import os
import subprocess
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.loading import loading
from holdfast.base.paths import feature_dirs, shipped_dir, workspace_dir
from holdfast.base.progress import Steps
from holdfast.clusters import lab
from holdfast.commands import cluster_commands
from holdfast.programs.commands import CommandFailed
from holdfast.report.console import print_anything

DESCRIPTION = (
    "Breaks your Kubernetes platform on purpose and tells you in plain English what your customers would have noticed."
)

_NOTIFY = "HOLDFAST_NOTIFY"


def _test(options: argparse.Namespace) -> int:
    with loading():
        from holdfast.commands.test import run

    os.environ.pop(_NOTIFY, None)  # a secret that child processes must not inherit
    if {"--dry-run", "-d"} & set(options.behave) and not options.failed:
        from holdfast.commands import profile_commands

        profile_commands.check_files(Steps().say)
        Steps().say("A dry run asks no cluster.")
        return run.behave(options.behave, {})
    how = (options.behave, options.nodes, options.jobs, options.seed)
    return run.test(*how, notify=options.notify, failed=options.failed, in_cluster=options.in_cluster)


def _report(_: argparse.Namespace) -> int:
    from holdfast.commands.test import run

    return run.report_again()


def _catalogue(_: argparse.Namespace) -> int:
    from holdfast.commands.test import run

    return run.show_catalogue()


def _halt(_: argparse.Namespace) -> int:
    from holdfast.commands import profile_commands

    return profile_commands.halt(print, Steps().say)


def _uninstall(options: argparse.Namespace) -> int:
    from holdfast.commands.uninstall.command import command

    return command(print, dry_run=options.dry_run)


def _rights(options: argparse.Namespace) -> int:
    from holdfast.commands.rights import print_rights

    return print_rights(options.use, options.user)


def _discovered(namespace: str, say: Callable[[str], object], drafted: str = "") -> str:
    """The text of a profile for a namespace; says what was found there.

    `drafted` is the file of a profile whose journeys count as evidence.
    """
    from holdfast.clusters import choice
    from holdfast.discovery import discover
    from holdfast.profiles import load_profile
    from holdfast.profiles.files import NO_PROFILE

    os.environ["HOLDFAST_PROFILE"] = NO_PROFILE  # it may name the file that is about to be written
    where = choice.chosen()
    for name in ("HOLDFAST_PLATFORM", "HOLDFAST_KUBECONFIG", "HOLDFAST_CONTEXT"):  # printed commands name them
        os.environ[name] = where.variables[name]
    try:
        profile = load_profile(drafted) if drafted else None
    except Refusal:  # `holdfast profile check` explains what the draft still lacks
        profile = None
    seen = discover.discover(where.connect(), namespace, where.context, profile)
    say(f"In the namespace {seen.namespace} of context {where.context or 'in-cluster'} (because {where.why}):")
    for line in seen.lines():
        say(line)
    return seen.profile()


def _discover(options: argparse.Namespace) -> int:
    from holdfast.discovery import discover

    if not options.output:  # standard output is for the profile alone: it is redirected into a file
        sys.stdout.write(_discovered(options.namespace, Steps().say))
        return ExitCode.OK
    discover.save(_discovered(options.namespace, print), options.output)
    print(f"Profile: {options.output}. `holdfast profile check {options.output}` says what a run with it would do.")
    return ExitCode.OK


def _init(options: argparse.Namespace) -> int:
    from holdfast.base.paths import PROFILE_FILE
    from holdfast.commands.init import init

    # A recorded journey changes which advice is safe, so the findings wait until it is in the profile.
    withheld: list[str] = []
    say = withheld.append if options.har or options.curl else print
    discovered = partial(_discovered, options.namespace, say) if options.namespace else None
    lines = list(init(discovered, options.openapi, har=options.har, curl=options.curl))
    if withheld:
        renewed: list[str] = []
        _discovered(options.namespace, renewed.append, PROFILE_FILE)
        print(withheld[0], *renewed[1:], sep="\n")  # only the first heading knows why this cluster was chosen
    for line in lines:
        print(line)
    return ExitCode.OK


def _profile(options: argparse.Namespace) -> int:
    from holdfast.commands import profile_commands

    if options.file is not None:
        os.environ["HOLDFAST_PROFILE"] = options.file or ","  # an empty name must not mean holdfast.yaml
    return profile_commands.check(print, offline=options.offline, read_only=options.read_only, full=options.full)


def _steps(options: argparse.Namespace) -> int:
    from holdfast.profiles import profile_names
    from holdfast.profiles.systems import SYSTEMS
    from holdfast.runner import workspace

    formatter = "holdfast.commands.step_catalogue:StepCatalogue"
    words = ["--dry-run", "--format", formatter, "--no-summary", "--no-snippets", "--no-source", workspace.RUNNER]
    # A team gets what fits its profile, unless it asks for a system by name.
    about = " ".join(options.about) or (options.profile if getattr(options, "profile", None) in SYSTEMS else "")
    if workspace_dir() == shipped_dir() or about in SYSTEMS:
        words += [*map(str, feature_dirs()), "-D", "everything"]
    words += ["-D", f"about={about}"]
    command, variables = [sys.executable, "-m", "behave", *words], {"HOLDFAST_PROFILE": ",".join(profile_names())}
    told = subprocess.run(
        command, cwd=workspace_dir(), env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=False
    )
    sys.stdout.write(told.stdout)
    return told.returncode


def _upgrade(options: argparse.Namespace) -> int:
    from holdfast.commands.upgrade import upgrade

    return upgrade(options.paths, print, dry_run=options.dry_run)


def _positive(text: str) -> int:
    number = int(text)
    if number < 1:
        raise ValueError(text)
    return number


def _web_address(text: str) -> str:
    if text and not text.startswith(("https://", "http://")):
        raise argparse.ArgumentTypeError("a web address begins with https://")  # never what was given: it is a secret
    return text


class _Version(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: object, **__: object) -> None:
        from importlib.metadata import version  # slow to import

        print(f"holdfast {version('holdfast')}")
        parser.exit()


def _choosing() -> argparse.ArgumentParser:
    """The options that every command has, before or after its name."""
    parser = argparse.ArgumentParser(add_help=False, argument_default=argparse.SUPPRESS)
    parser.add_argument("--kubeconfig", metavar="FILE", help="kubeconfig of the cluster (HOLDFAST_KUBECONFIG)")
    parser.add_argument("--context", metavar="NAME", help="its context (HOLDFAST_CONTEXT)")
    parser.add_argument(
        "--profile",
        metavar="NAMES",
        help="profile names or files, comma-separated (HOLDFAST_PROFILE; default: holdfast.yaml)",
    )
    return parser


def _parser() -> argparse.ArgumentParser:
    choosing = _choosing()
    parser = argparse.ArgumentParser(prog="holdfast", description=DESCRIPTION, parents=[choosing])
    parser.add_argument("--version", action=_Version, nargs=0, help="print the version and exit")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")

    def command(
        name: str, text: str, run: Callable[[argparse.Namespace], int], *, verbatim: bool = False
    ) -> argparse.ArgumentParser:
        if verbatim:  # no word begins with this character, so none is taken for an option of ours
            sub = commands.add_parser(name, help=text, prefix_chars="\0", add_help=False)
        else:
            sub = commands.add_parser(name, help=text, description=text, parents=[choosing])
        sub.set_defaults(run=run)
        lab.installed().add_commands(name, command)
        return sub

    init = command(
        "init", "create holdfast.yaml, features/, steps/ and behave's settings here; overwrites nothing", _init
    )
    init.add_argument("-n", "--namespace", help="discover the profile from this namespace (default: write a template)")
    source = init.add_mutually_exclusive_group()
    source.add_argument("--openapi", metavar="FILE", help="draft a website's actions from this OpenAPI or Swagger file")
    source.add_argument("--har", metavar="FILE", help="draft actions and a journey from this recording of a browser")
    source.add_argument(
        "--curl", metavar="FILE", help="draft actions and a journey from the curl commands in this file"
    )
    command(
        "status", "show the cluster, its nodes, the deployed examples and active faults", cluster_commands.status
    ).add_argument(
        "--forget",
        metavar="PREFIX",
        default="",
        help="stop naming the test data with this prefix, or `all`, once you have removed it",
    )
    command("doctor", "check this host's prerequisites, with a remedy for each missing one", cluster_commands.doctor)
    test = command("test", "bring the platform up if needed, run behave, build the report", _test)
    test.set_defaults(behave=[])
    test.epilog = "Other arguments go to behave: paths, --tags @smoke, --name TEXT, --dry-run, --stop, --junit."
    test.add_argument("--nodes", type=int, choices=(1, 3), default=3, help="number of nodes (default: %(default)s)")
    test.add_argument(
        "--jobs",
        type=_positive,
        help="workers for read-only scenarios; disruptive ones run serially after them (default: the profile's, 2)",
    )
    test.add_argument("--seed", type=int, help="seed of the scenario order (default: random, printed)")
    test.add_argument(
        "--failed", action="store_true", help="rerun what failed in the last run; the report shows both attempts"
    )
    test.add_argument(
        "--in-cluster", action="store_true", help="run as a Job in the cluster, with the ServiceAccount `suite`"
    )
    test.add_argument(
        "--notify",
        type=_web_address,
        default=os.environ.get(_NOTIFY, ""),
        metavar="URL",
        help=f"post the outcome to this Slack-compatible webhook (default: the variable {_NOTIFY})",
    )
    command("report", "build the report of the last run again", _report)
    command("catalogue", "list every promise with its latest result, and write catalogue.html", _catalogue)
    command("halt", "revert every fault now", _halt)
    command(
        "uninstall",
        "revert the profile's faults and remove its objects; shared ones if nobody else uses them",
        _uninstall,
    ).add_argument("--dry-run", action="store_true", help="only say what would be removed")
    granted = command("rights", "print the RBAC manifests that the suite needs, for `kubectl apply -f -`", _rights)
    granted.add_argument(
        "use",
        nargs="*",
        help="look (read-only), faults, fences (NetworkPolicies), machines (nodes); default: what the features need",
    )
    granted.add_argument("--user", default="", help="user to bind (default: the ServiceAccount `suite` in `holdfast`)")
    found = command("discover", "list the workloads and risks in a namespace, and generate a profile", _discover)
    found.add_argument("-n", "--namespace", required=True, help="the namespace to read; nothing in it is changed")
    found.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help="a new file for the profile, else it is printed"
    )
    profile = command("profile", "validate a profile, and show what a run would test and disrupt; read-only", _profile)
    profile.add_argument("action", choices=["check"], help="compare it with its cluster")
    profile.add_argument(
        "file", nargs="?", metavar="FILE", help="a profile's file, or a shipped one's name (default: holdfast.yaml)"
    )
    profile.add_argument("--offline", action="store_true", help="check only the file, and ask no cluster")
    profile.add_argument("--read-only", action="store_true", help="install no observer, and so sign in nowhere")
    profile.add_argument("--full", action="store_true", help="list every fault and pod, also of a large profile")
    steps = command("steps", "list the steps, each with an example and the values of its parameters", _steps)
    steps.add_argument("about", nargs="*", help="filter by these words, such as `database` or the name of a system")
    upgrade = command("upgrade", "rewrite profiles, features and imports of an earlier release", _upgrade)
    upgrade.add_argument("paths", nargs="*", type=Path, metavar="PATH", help="files or folders (default: workspace)")
    upgrade.add_argument("--dry-run", action="store_true", help="only say what would change")
    return parser


def _parse(arguments: Sequence[str]) -> argparse.Namespace:
    """A command that has a default for `behave`, such as `test`, gets there the arguments that it does not know."""
    parser = _parser()
    options, rest = parser.parse_known_args(arguments)
    if options.command == "profile" and not options.file and len(rest) == 1 and not rest[0].startswith("-"):
        options.file = rest.pop()  # after an option, argparse takes no optional positional any more
    if rest and "behave" not in options:
        parser.error(f"unrecognized arguments: {' '.join(rest)}")
    options.behave = rest
    return options


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command; a refusal is one sentence on standard error and an exit code of its own."""
    print_anything()
    options = _parse(sys.argv[1:] if arguments is None else arguments)
    chosen = {name: getattr(options, name, None) for name in ("kubeconfig", "context", "profile")}
    os.environ.update({f"HOLDFAST_{name.upper()}": value for name, value in chosen.items() if value is not None})
    try:
        code = _run(options)
        sys.stdout.flush()
    except BrokenPipeError:  # the reader has closed the pipe, as `head` does
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # for what Python still writes when it ends
        return ExitCode.UNREAD
    return code


def _run(options: argparse.Namespace) -> int:
    try:
        return int(options.run(options))
    except Refusal as refusal:
        print(f"holdfast: {refusal}", file=sys.stderr)
        return refusal.exit_code
    except CommandFailed as failed:
        print(f"holdfast: a step failed: {failed}. `holdfast doctor` says what is missing here.", file=sys.stderr)
        return ExitCode.PLATFORM_FAILED
    except OSError as error:
        if error.errno in (errno.EACCES, errno.EROFS, errno.EEXIST, errno.ENOTDIR) and error.filename:
            remedy = "Check the path and its permissions; HOLDFAST_RUN_DIR names another folder for results."
            print(f"holdfast: {error.filename}: {error.strerror}. {remedy}", file=sys.stderr)
            return ExitCode.USAGE
        if error.errno != errno.ENOSPC:
            raise
        print(f"holdfast: the disk is full ({error.filename}). Free some space, then run it again.", file=sys.stderr)
        return ExitCode.NO_DISK_SPACE
    except KeyboardInterrupt:
        print("holdfast: interrupted; the same command goes on where this one stopped.", file=sys.stderr)
        return ExitCode.INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
