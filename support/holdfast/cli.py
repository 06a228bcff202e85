"""The `holdfast` command line. The package holdfast_lab adds the commands that manage test clusters."""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import signal
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NoReturn

# Only what loads quickly: until `main` runs, Ctrl-C gives a traceback, and the previous run's result still stands.
from holdfast.base import interrupts, os_errors
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.loading import gc_paused
from holdfast.base.paths import workspace_dir
from holdfast.base.progress import ProgressReporter
from holdfast.facts import folders
from holdfast.programs.commands import CommandFailed
from holdfast.report import run_record

DESCRIPTION = (
    "Breaks your Kubernetes platform on purpose and tells you in plain English what your customers would have noticed."
)

_NOTIFY_VARIABLE = "HOLDFAST_NOTIFY"
_LOCAL_HTTP_URL = re.compile(r"http://(localhost|127\.0\.0\.1|\[::1\]|[\w.-]+\.svc(\.cluster\.local)?)(:\d+)?(/|$)")


def _test(options: argparse.Namespace) -> int:
    """Run `holdfast test` and return its exit code. A dry run checks only the profile and the features."""
    with gc_paused():
        from holdfast.commands.test import run

    os.environ.pop(_NOTIFY_VARIABLE, None)  # a secret that child processes must not inherit
    if not _is_run(options):
        from holdfast.commands import profile_commands
        from holdfast.commands.test.behave_process import prefork

        with gc_paused():
            profile_commands.check_files(ProgressReporter().say)
        ProgressReporter().say("This is a dry run, so no cluster is contacted.")
        with prefork():
            return run.behave(options.behave, {})
    return run.test(
        options.behave,
        options.nodes,
        options.jobs,
        options.seed,
        notify=options.notify,
        failed=options.failed,
        in_cluster=options.in_cluster,
        render=not options.no_report,
    )


def _watch(options: argparse.Namespace) -> int:
    """Run `holdfast watch`. However that ends, its last line says what has become of the team's command."""
    with gc_paused():
        from holdfast.commands.watch.run import Watch, WatchRequest, exit_code

    os.environ.pop(_NOTIFY_VARIABLE, None)
    options.environment.pop(_NOTIFY_VARIABLE, None)
    limits = ("max_downtime", "max_failed", "max_latency", "settle_timeout")
    request = WatchRequest(
        arguments=options.arguments[1:],
        url=options.url,
        command_name=options.command_name,
        period=options.period or "",
        limits={name: getattr(options, name) for name in limits if getattr(options, name)},
        environment=options.environment,
        notify=options.notify,
        junit=options.junit,
        render=not options.no_report,
        dry_run=options.dry_run,
        in_cluster=options.in_cluster,
    )
    watch = Watch(request)
    try:
        code = _run_command(watch.run)
        if watch.record and watch.record.outcome != "not run":  # the report may have failed, as on a full disk
            return exit_code(code, watch.record, interrupted=code == ExitCode.INTERRUPTED)
        return code
    finally:
        if watch.record:
            ProgressReporter().say(str(watch.record))


def _report(_: argparse.Namespace) -> int:
    """Run `holdfast report`, which rebuilds the last run's report."""
    from holdfast.commands.test import run

    return run.rebuild_report()


def _catalogue(_: argparse.Namespace) -> int:
    """Run `holdfast catalogue`, which lists every promise with its latest result."""
    from holdfast.commands.test import run

    return run.show_catalogue()


def _halt(_: argparse.Namespace) -> int:
    """Run `holdfast halt`, which stops all runs and reverts all faults."""
    from holdfast.commands import profile_commands

    return profile_commands.halt(print, ProgressReporter().say)


def _uninstall(options: argparse.Namespace) -> int:
    """Run `holdfast uninstall`, which removes holdfast from the cluster."""
    from holdfast.commands.uninstall.command import command

    return command(print, dry_run=options.dry_run)


def _rights(options: argparse.Namespace) -> int:
    """Run `holdfast rights`, which prints RBAC manifests."""
    from holdfast.commands.rights import print_rights

    return print_rights(options.use, options.user)


def _discover_profile(namespace: str, echo: Callable[[str], object], draft_file: str = "") -> str:
    """Inspect a namespace, print what runs there, and return a generated profile as YAML.

    `draft_file` is an existing profile. Its journeys help to decide which findings and fixes apply.
    """
    from holdfast.clusters import choice
    from holdfast.discovery import discover
    from holdfast.profiles import load_profile
    from holdfast.profiles.files import NO_PROFILE

    os.environ["HOLDFAST_PROFILE"] = NO_PROFILE  # it may name the file that is about to be written
    target = choice.choose_cluster()
    for name in ("HOLDFAST_PLATFORM", "HOLDFAST_KUBECONFIG", "HOLDFAST_CONTEXT"):  # printed commands name them
        os.environ[name] = target.variables[name]
    try:
        profile = load_profile(draft_file) if draft_file else None
    except Refusal:  # `holdfast profile check` explains what the draft still lacks
        profile = None
    discovery = discover.discover(target.connect(), namespace, target.context, profile)
    echo(
        f"In the namespace {discovery.namespace} of context {target.context or 'in-cluster'} (because {target.reason}):"
    )
    for line in discovery.lines():
        echo(line)
    return discovery.profile()


def _draft_compose_profile(files: list[str]) -> str:
    """Read a Compose project, print what it contains, and return a generated profile as YAML."""
    from holdfast.discovery.compose.draft import draft_profile
    from holdfast.discovery.compose.services import read_project
    from holdfast.platforms.compose.docker import Docker

    draft = draft_profile(read_project(Docker(), files))
    for line in draft.lines():
        print(line)
    return draft.profile()


def _discover(options: argparse.Namespace) -> int:
    """Run `holdfast discover`, which generates a profile from a namespace."""
    from holdfast.discovery import discover

    if not options.output:  # standard output is for the profile alone: it is redirected into a file
        sys.stdout.write(_discover_profile(options.namespace, ProgressReporter().say))
        return ExitCode.OK
    discover.save(_discover_profile(options.namespace, print), options.output)
    print(f"Wrote the profile to {options.output}. To preview a run, use `holdfast profile check {options.output}`.")
    return ExitCode.OK


@gc_paused()
def _init(options: argparse.Namespace) -> int:
    """Run `holdfast init`, which creates a workspace in the current folder."""
    from holdfast.base.paths import PROFILE_FILE
    from holdfast.commands.init import editors, init

    if options.editors:
        with contextlib.chdir(workspace_dir()):
            for line in editors.set_up_editors():
                print(line)
        return ExitCode.OK

    # A recorded journey changes which advice is safe, so the findings wait until it is in the profile.
    first_summary: list[str] = []
    echo = first_summary.append if options.har or options.curl else print
    discover_profile = partial(_discover_profile, options.namespace, echo) if options.namespace else None
    if options.compose:
        discover_profile = partial(_draft_compose_profile, options.compose)
    lines = list(init(discover_profile, options.openapi, har=options.har, curl=options.curl, with_editors=True))
    if first_summary:
        updated_summary: list[str] = []
        _discover_profile(options.namespace, updated_summary.append, PROFILE_FILE)
        # Only the first heading knows why this cluster was chosen.
        print(first_summary[0], *updated_summary[1:], sep="\n")
    for line in lines:
        print(line)
    return ExitCode.OK


def _profile(options: argparse.Namespace) -> int:
    """Run `holdfast profile check`, which validates a profile and previews a run."""
    from holdfast.commands import profile_commands

    if options.file is not None:
        os.environ["HOLDFAST_PROFILE"] = options.file or ","  # an empty name must not mean holdfast.yaml
    return profile_commands.check(print, offline=options.offline, read_only=options.read_only, full=options.full)


@gc_paused()
def _steps(options: argparse.Namespace) -> NoReturn:
    """Run `holdfast steps`, which lists the available steps."""
    from holdfast.commands.step_listing import print_catalogue, print_overview

    search_text = " ".join(options.about)
    if options.full:
        print_catalogue(search_text)
    print_overview(search_text)


def _docs(options: argparse.Namespace) -> int:
    """Run `holdfast docs`, which lists the manual's pages or prints one."""
    from holdfast.commands import docs

    return docs.show_page(options.page) if options.page else docs.list_pages()


def _upgrade(options: argparse.Namespace) -> int:
    """Run `holdfast upgrade`, which rewrites files that were written for an earlier release."""
    from holdfast.commands.upgrade import upgrade

    return upgrade(options.paths, print, dry_run=options.dry_run)


def _positive_int(text: str) -> int:
    number = int(text)
    if number < 1:
        raise ValueError(text)
    return number


def _webhook_url(text: str) -> str:
    """Validate the value of --notify. The URL is a credential, so it may leave the cluster only over TLS."""
    if text and not (text.startswith("https://") or _LOCAL_HTTP_URL.match(text)):
        # The URL is a secret, so the message must not repeat it.
        raise argparse.ArgumentTypeError("the URL must start with https://, unless its host is localhost or *.svc")
    return text


def _watch_value(validator: str, text: str) -> str:
    """Validate a flag of `holdfast watch` with the named function of `profiles/watch.py`."""
    from holdfast.profiles import watch  # slow to import

    try:
        return str(getattr(watch, validator)(text))
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _add_watch_options(watch: argparse.ArgumentParser) -> None:
    duration = partial(_watch_value, "validate_positive_duration")
    watch.usage = "%(prog)s [options] [--url URL] [--for DURATION] [-- COMMAND ... | --command NAME]"
    watch.epilog = (
        "These flags override the limits under `watch` in the profile. If you limit neither downtime nor failures, "
        "the default is --max-downtime 2s --max-failed 0. Losing a confirmed write always fails the watch. "
        "Example: holdfast watch --max-downtime 0s -- helm upgrade web ./chart --wait"
    )
    watch.add_argument(
        "arguments", nargs=argparse.REMAINDER, metavar="COMMAND", help="your command, which runs once, without a shell"
    )
    watch.add_argument(
        "--url", default="", help="measure this page from this machine, without a profile, a cluster or Docker"
    )
    watch.add_argument(
        "--command", dest="command_name", default="", metavar="NAME", help="run one of the profile's `commands`"
    )
    watch.add_argument(
        "--for",
        dest="period",
        type=duration,
        metavar="DURATION",
        help="measure for at least this long, such as 20m, even if no change is seen; works with or without a command",
    )
    watch.add_argument(
        "--max-downtime",
        type=partial(_watch_value, "validate_duration"),
        metavar="DURATION",
        help="the longest outage allowed, such as 0s or 30s",
    )
    watch.add_argument(
        "--max-failed",
        type=partial(_watch_value, "validate_failure_limit"),
        metavar="N",
        help="how many requests may fail, such as 0 or 0.5%%",
    )
    watch.add_argument(
        "--max-latency", type=duration, metavar="DURATION", help="the highest p95 latency allowed, such as 500ms"
    )
    watch.add_argument(
        "--settle-timeout",
        type=duration,
        metavar="DURATION",
        help="how long to wait for rollouts and Jobs after the command (default: 10m)",
    )
    watch.add_argument("--dry-run", action="store_true", help="only show what would be measured, and run nothing")
    watch.add_argument("--junit", action="store_true", help="also write the results as JUnit XML")
    watch.add_argument("--no-report", action="store_true", help="do not build the HTML report")
    watch.add_argument("--in-cluster", action="store_true", help=argparse.SUPPRESS)
    _add_notify_option(watch, "post the result to this Slack-compatible webhook")


def _add_notify_option(parser: argparse.ArgumentParser, description: str) -> None:
    parser.add_argument(
        "--notify",
        type=_webhook_url,
        default=os.environ.get(_NOTIFY_VARIABLE, ""),
        metavar="URL",
        help=f"{description} (or set {_NOTIFY_VARIABLE})",
    )


class _PrintVersion(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: object, **__: object) -> None:
        from importlib.metadata import version  # slow to import

        print(f"holdfast {version('holdfast')}")
        parser.exit()


def _common_options() -> argparse.ArgumentParser:
    """Return a parser for the options that every command accepts, before or after its name."""
    parser = argparse.ArgumentParser(add_help=False, argument_default=argparse.SUPPRESS)
    parser.add_argument("--kubeconfig", metavar="FILE", help="the kubeconfig file (or set HOLDFAST_KUBECONFIG)")
    parser.add_argument("--context", metavar="NAME", help="the kubeconfig context (or set HOLDFAST_CONTEXT)")
    parser.add_argument(
        "--profile",
        metavar="NAMES",
        help="profile names or files, comma-separated (or set HOLDFAST_PROFILE). The default is holdfast.yaml",
    )
    return parser


def _parser() -> argparse.ArgumentParser:
    """Build the argument parser with all subcommands."""
    from holdfast.clusters import lab
    from holdfast.commands import cluster_commands

    common_options = _common_options()
    parser = argparse.ArgumentParser(prog="holdfast", description=DESCRIPTION, parents=[common_options])
    parser.add_argument("--version", action=_PrintVersion, nargs=0, help="print the version and exit")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")

    def command(
        name: str, text: str, run: Callable[[argparse.Namespace], int], *, verbatim: bool = False
    ) -> argparse.ArgumentParser:
        """Add a subcommand with the help text `text`. A `verbatim` command receives its arguments unparsed."""
        if verbatim:  # no argument can start with NUL, so none is parsed as an option
            subparser = commands.add_parser(name, help=text, prefix_chars="\0", add_help=False)
        else:
            subparser = commands.add_parser(name, help=text, description=text, parents=[common_options])
        subparser.set_defaults(run=run)
        lab.installed().add_commands(name, command)
        return subparser

    init = command(
        "init", "create holdfast.yaml, features/, steps/ and behave's settings here, keeping existing files", _init
    )
    place = init.add_mutually_exclusive_group()
    place.add_argument("-n", "--namespace", help="discover the profile from this namespace (default: write a template)")
    place.add_argument(
        "--compose", metavar="FILE", action="append", help="draft the profile from this Compose file; may be repeated"
    )
    source = init.add_mutually_exclusive_group()
    source.add_argument("--openapi", metavar="FILE", help="draft a website's actions from this OpenAPI or Swagger file")
    source.add_argument("--har", metavar="FILE", help="draft actions and a journey from this browser recording")
    source.add_argument(
        "--curl", metavar="FILE", help="draft actions and a journey from the curl commands in this file"
    )
    source.add_argument(
        "--editors", action="store_true", help="only update the files with which VS Code completes steps and keys"
    )
    command(
        "status",
        "show the cluster, its nodes, deployed examples, runs, traffic, active faults and leftover test data",
        cluster_commands.status,
    ).add_argument(
        "--forget",
        metavar="PREFIX",
        default="",
        help="dismiss the notice about leftover test data with this prefix, or `all`. The data is not deleted",
    )
    command(
        "doctor", "check the prerequisites for the cluster, and show how to fix missing ones", cluster_commands.doctor
    )
    test = command("test", "run the scenarios and build the report, starting the test cluster if needed", _test)
    test.set_defaults(behave=[])
    test.epilog = "Other arguments go to behave: paths, --tags @smoke, --name TEXT, --dry-run, --stop, --junit."
    test.add_argument(
        "--nodes",
        type=int,
        choices=(1, 3),
        help="number of nodes, if holdfast has to create its cluster (default: 3)",
    )
    test.add_argument(
        "--jobs",
        type=_positive_int,
        help="number of parallel workers (default: the profile's `jobs`, or 2)",
    )
    test.add_argument("--seed", type=int, help="repeat the scenario order of the run that printed this seed")
    test.add_argument(
        "--failed", action="store_true", help="rerun what failed in the last run. The report shows both attempts"
    )
    test.add_argument(
        "--in-cluster", action="store_true", help="run as a Job in the cluster, with the ServiceAccount `suite`"
    )
    test.add_argument(
        "--no-report", action="store_true", help="do not build the HTML report. `holdfast report` can build it later"
    )
    _add_notify_option(test, "post to this Slack-compatible webhook when faults begin and when the run ends")
    _add_watch_options(
        command("watch", "measure downtime, failed requests, latency and lost writes during your own change", _watch)
    )
    command("report", "build the report of the last run", _report)
    command("catalogue", "list every promise with its latest result, and write catalogue.html", _catalogue)
    command("halt", "stop all runs in the cluster, including other teams', and revert their faults", _halt)
    command(
        "uninstall",
        "stop this profile's runs, revert their faults, and remove holdfast's objects unless other teams use them",
        _uninstall,
    ).add_argument("--dry-run", action="store_true", help="only show what would be removed")
    rights = command("rights", "print the RBAC manifests that holdfast needs, for `kubectl apply -f -`", _rights)
    rights.add_argument(
        "use",
        nargs="*",
        metavar="SET",
        help="permission sets, such as `look` (runs without faults, always included), `faults`, `fences` "
        "(NetworkPolicy tests) or `machines` (node faults). The default is what the profile's features need",
    )
    rights.add_argument("--user", default="", help="the user who gets the roles (default: the ServiceAccount `suite`)")
    discover = command("discover", "list the workloads and risks in a namespace, and generate a profile", _discover)
    discover.add_argument("-n", "--namespace", required=True, help="the namespace to read, without changing it")
    discover.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help="write the profile to this new file (default: print it)"
    )
    profile = command(
        "profile", "validate a profile, install the observer, and show what a run would test and disrupt", _profile
    )
    profile.epilog = (
        "The check injects no faults. Unless you pass --read-only or --offline, it installs the observer, a DaemonSet "
        "in the namespace `holdfast`, and signs in to your stores and websites. `holdfast uninstall` removes it."
    )
    profile.add_argument("action", choices=["check"], help="validate the profile and compare it with its cluster")
    profile.add_argument(
        "file", nargs="?", metavar="FILE", help="a profile file, or a shipped profile's name (default: holdfast.yaml)"
    )
    profile.add_argument(
        "--offline", action="store_true", help="validate only the file, without contacting the cluster"
    )
    profile.add_argument(
        "--read-only",
        action="store_true",
        help="do not install the observer or test logins. It still makes server-side dry runs, and execs into pods",
    )
    profile.add_argument("--full", action="store_true", help="list every fault and pod, without shortening long lists")
    steps = command("steps", "show an example of each step that fits the profile", _steps)
    steps.add_argument("about", nargs="*", metavar="WORD", help="words to search for, or an example system's name")
    steps.add_argument("--full", action="store_true", help="show each pattern, its function and its parameters")
    command("docs", "list the pages of the manual, or print one", _docs).add_argument(
        "page", nargs="?", metavar="NAME", help="the page to print as Markdown, such as `tutorial` or `troubleshoot`"
    )
    upgrade = command("upgrade", "update profiles and features written for an earlier release, with backups", _upgrade)
    upgrade.add_argument("paths", nargs="*", type=Path, metavar="PATH", help="files or folders (default: workspace)")
    upgrade.add_argument("--dry-run", action="store_true", help="only show what would change")
    return parser


def _parse(arguments: Sequence[str], namespace: argparse.Namespace | None = None) -> argparse.Namespace:
    """Parse the command line. Commands that run behave, such as `test`, get unknown arguments in `options.behave`."""
    parser = _parser()
    options, rest = parser.parse_known_args(arguments, namespace or argparse.Namespace())
    if options.command == "profile" and not options.file and len(rest) == 1 and not rest[0].startswith("-"):
        options.file = rest.pop()  # after an option, argparse takes no optional positional any more
    if rest and "behave" not in options:
        parser.error(f"unrecognized arguments: {' '.join(rest)}")
    if options.command == "watch" and options.arguments and options.arguments[0] != "--":
        parser.error("put -- between the options of `holdfast watch` and your command. The command was NOT run.")
    if options.command == "watch" and options.url and (getattr(options, "profile", None) or options.command_name):
        parser.error(
            "--url takes the place of a profile, so leave out --profile and --command. The command was NOT run."
        )
    options.behave = rest
    return options


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the `holdfast` program and return its exit code."""
    try:
        with interrupts.handle_signals(interrupts.raise_keyboard_interrupt, override_ignored=False):
            code = _run_command(lambda: _parse_and_run(sys.argv[1:] if arguments is None else arguments))
        sys.stdout.flush()
    except BrokenPipeError:  # the reader has closed the pipe, as `head` does
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # for what Python still writes when it ends
        return ExitCode.UNREAD
    return code


def _parse_and_run(arguments: Sequence[str]) -> int:
    """Run a command line. A run is recorded before anything slow, and before a signal can end it."""
    with contextlib.ExitStack() as stack:
        with _signals_blocked():
            options = _parse_or_record(arguments)
            if _is_run(options):
                record = stack.enter_context(run_record.recording(folders.run_dir_from_environment()))
                record.writes_html = not options.no_report
        from holdfast.report.console import escape_unencodable_output

        escape_unencodable_output()
        options.environment = dict(os.environ)  # the caller's, before holdfast adds to it
        chosen = {name: getattr(options, name, None) for name in ("kubeconfig", "context", "profile")}
        os.environ.update({f"HOLDFAST_{name.upper()}": value for name, value in chosen.items() if value is not None})
        return int(options.run(options))


@contextlib.contextmanager
def _signals_blocked() -> Iterator[None]:
    previous = signal.pthread_sigmask(signal.SIG_BLOCK, interrupts.SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous)


def _parse_or_record(arguments: Sequence[str]) -> argparse.Namespace:
    """Parse the command line. If that of a run is invalid, record the run as refused before exiting."""
    options = argparse.Namespace()
    try:
        return _parse(arguments, options)
    except SystemExit as ending:
        if ending.code and options.command in ("test", "watch") and "--dry-run" not in arguments:
            with run_record.recording(folders.run_dir_from_environment()) as record:
                record.end_without_results("The tests could not begin: the command line is invalid.")
        raise


def _is_run(options: argparse.Namespace) -> bool:
    """Return whether the command runs scenarios, and so replaces the previous run's results."""
    if options.command == "test":
        return bool(options.failed) or {"--dry-run", "-d"}.isdisjoint(options.behave)
    return options.command == "watch" and not options.dry_run


def _run_command(run: Callable[[], int]) -> int:
    """Run a command and return its exit code. Expected errors become a message on standard error."""
    try:
        return int(run())
    except Refusal as refusal:
        print(f"holdfast: {refusal}", file=sys.stderr)
        return refusal.exit_code
    except CommandFailed as failed:
        print(f"holdfast: a command failed: {failed}. Run `holdfast doctor` to check prerequisites.", file=sys.stderr)
        return ExitCode.PLATFORM_FAILED
    except BrokenPipeError:
        raise
    except OSError as error:
        explained = os_errors.refusal_for(error)
        print(f"holdfast: {explained}", file=sys.stderr)
        return explained.exit_code
    except KeyboardInterrupt:
        print("holdfast: interrupted. You can run the same command again.", file=sys.stderr)
        return ExitCode.INTERRUPTED
    except Exception as error:
        from holdfast.kube.errors import ApiError, refusal_for  # too slow to import for every command

        if not isinstance(error, ApiError):
            raise
        api_refusal = refusal_for(error)
        print(f"holdfast: {api_refusal}", file=sys.stderr)
        return api_refusal.exit_code


if __name__ == "__main__":
    sys.exit(main())
