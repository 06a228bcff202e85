"""Generates commands.md from the argument parsers, and from the tables of exit codes and variables below."""

from __future__ import annotations

import argparse
import re
from collections.abc import Iterable, Iterator

from holdfast import cli
from holdfast.base.errors import ExitCode
from support.tests.reference import markdown

# Each command -> lines that show its use. A test checks that every command has some, and that they can be parsed.
EXAMPLES = {
    "init": ["holdfast init --namespace shop", "holdfast init --namespace shop --har shop.har"],
    "discover": ["holdfast discover --namespace shop --output shop.yaml"],
    "profile": ["holdfast profile check", "holdfast profile check --offline staging.yaml"],
    "test": [
        "holdfast test --tags @smoke",
        'holdfast test --tags "@failover and not @PG-103"',
        "holdfast test --dry-run features/failover.feature",
    ],
    "watch": ["holdfast watch --max-downtime 0s -- helm upgrade shop ./chart --wait", "holdfast watch --for 20m"],
    "steps": ["holdfast steps", "holdfast steps --full database"],
    "report": ["holdfast report"],
    "catalogue": ["holdfast catalogue"],
    "docs": ["holdfast docs"],
    "status": ["holdfast status", "holdfast status --forget all"],
    "halt": ["holdfast halt"],
    "rights": ["holdfast rights | kubectl apply -f -", "holdfast rights look --user alice"],
    "uninstall": ["holdfast uninstall --dry-run"],
    "upgrade": ["holdfast upgrade --dry-run"],
    "kubectl": ["holdfast --context staging kubectl get pods -A"],
    "doctor": ["holdfast doctor"],
    "up": ["holdfast up --system svetu", "holdfast up --with patroni", "holdfast up --add metrics-server"],
    "load": ["holdfast load site.tar"],
    "prove": ["holdfast prove JS-S-28"],
    "down": ["holdfast down", "holdfast down --purge"],
}
_LAB_COMMANDS = ("doctor", "up", "load", "prove", "down")
_LAB = "../../holdfast_lab/README.md"
_NOTES = {
    "init": "See [Generate the profile](../set-up.md#generate-the-profile) and "
    "[Record a journey](../journeys.md#record-a-journey).",
    "profile": "See [Check the profile](../set-up.md#check-the-profile).",
    "test": "See [Run the tests](../set-up.md#run-the-tests).",
    "watch": "See [Watch a deployment](../watch.md).",
    "report": "See [Read the report](../ci.md#read-the-report).",
    "status": "See [Clean-up](../journeys.md#clean-up).",
    "rights": "See [Permissions](../safety.md#permissions).",
    "uninstall": "See [Uninstall](../set-up.md#uninstall).",
    "upgrade": "See the [changelog](../changelog.md).",
    "kubectl": "Put holdfast's own options before `kubectl`.",
    "prove": "See [the examples](../../holdfast_examples/README.md).",
}
# The arguments of behave that are most useful with `holdfast test`.
BEHAVE_OPTIONS = {
    "PATH": "Run only this feature file or folder, such as `features/postgres`.",
    "--tags EXPRESSION": "Select scenarios by [tag](tags.md) or by promise id.",
    "--name TEXT": "Select scenarios by a text or a regular expression in their name. If no name has it, select by the "
    "wording of the fault.",
    "--dry-run": "Check the profile and the features, without a cluster.",
    "--stop": "Stop at the first failed scenario. With `KEEP=failed`, its test data stays for inspection.",
    "--junit": "Also write `reports/latest/TESTS-holdfast.xml`.",
}

EXIT_CODES = {
    ExitCode.OK: "Success. After a run, every promise that was checked is kept.",
    ExitCode.PROMISE_BROKEN: "A promise is broken, or a scenario was inconclusive or had an error.",
    ExitCode.USAGE: "The command line, a feature or the profile has a mistake. An expired quarantine, or running on "
    "Windows, also gives this code.",
    ExitCode.NO_PLATFORM: "There is no kubeconfig, or the cluster's API server does not respond.",
    ExitCode.WRONG_CONTEXT: "The kubeconfig context is missing, unusable, or not the one that the profile names.",
    ExitCode.MISSING_RIGHT: "An RBAC permission is missing, or the cluster rejects your credentials.",
    ExitCode.UNKNOWN_TAG: "A [tag](tags.md) is unknown or misspelt.",
    ExitCode.UNKNOWN_SYSTEM: "The example system or the profile does not exist.",
    ExitCode.NOT_ROOT: "The embedded cluster needs root.",
    ExitCode.NO_DISK_SPACE: "The disk of this machine is full.",
    ExitCode.CONFLICT: "Another run or another cluster is using what holdfast needs. Or holdfast's own cluster "
    f"would have to be [recreated]({_LAB}#recreate-the-cluster).",
    ExitCode.UNSAFE_TARGET: "A [guard](../safety.md#guards) refused a fault, because it would be unsafe. "
    "Or something of yours has [a name that holdfast needs](../safety.md#ownership).",
    ExitCode.NOTHING_RUN: "No scenario was run.",
    ExitCode.BUILD_FAILED: "A download or a build failed.",
    ExitCode.PLATFORM_FAILED: "The cluster or the system under test did not become ready.",
    ExitCode.STOPPED: "A [stop condition](../safety.md#stop-conditions) has tripped, or could not be read. This code "
    "takes precedence over the run's other results.",
    ExitCode.COMMAND_FAILED: "[Your own command](../watch.md) failed. This code takes precedence over the verdict.",
    ExitCode.COMMAND_NOT_RUN: "Your own command was not run, because holdfast could not start measuring.",
    ExitCode.INTERRUPTED: "The command was stopped by Ctrl-C or SIGTERM.",
    ExitCode.UNREAD: "The program that read the output closed the pipe, as `head` does.",
}

VARIABLES = {
    "HOLDFAST_PROFILE": "The profiles under test, separated by commas. It is the same as `--profile`.",
    "HOLDFAST_KUBECONFIG": "The kubeconfig file. It is the same as `--kubeconfig`.",
    "HOLDFAST_CONTEXT": "The kubeconfig context. It is the same as `--context`.",
    "HOLDFAST_ID": "holdfast sets it for each run of one of the profile's `clients`, to the id of that run.",
    "KUBECONFIG": "Your usual kubeconfig. See [Choose the cluster](../set-up.md#choose-the-cluster).",
    "HOLDFAST_PLATFORM": "The kind of cluster. `kind`, `k3d` and `embedded` choose one that holdfast creates. "
    "`existing` never chooses one of those. `auto` means the one that holdfast has created, else `kind` if a Docker "
    "Engine is installed, else `embedded`; with `HOLDFAST_KUBECONFIG`, it means `existing`. Without this variable, "
    "`holdfast up` chooses as for `auto`. `compose` runs the examples on Docker Compose, without a cluster.",
    "HOLDFAST_NODE_IMAGE": "The node image of a new [kind or k3d cluster](../set-up.md#use-kind-or-k3d), and with it "
    "the Kubernetes version, such as `kindest/node:v1.34.3`.",
    "HOLDFAST_POD_SUBNET": "The IPv4 subnet for the pods of a new kind or k3d cluster.",
    "HOLDFAST_SERVICE_SUBNET": "The IPv4 subnet for the Services of a new kind or k3d cluster.",
    "HOLDFAST_PATIENCE": "A factor for technical timeouts, such as the 15 seconds of an API call. Raise it on a slow "
    "machine. It also lowers request rates, but never changes a promised limit. The range is 0.1 to 20, and the "
    "default is 1.",
    "HOLDFAST_NOTIFY": "The webhook URL for `--notify`. Unlike the option, it does not show in the process list.",
    "HOLDFAST_RUN_DIR": "The folder for one run's results, for `holdfast test`, `--failed` and `holdfast report`.",
    "HOLDFAST_RUN": "The run's id, which is part of the name of everything that the run creates. It has up to 12 "
    "lower-case letters and digits, and is random by default. If you set it, give each cluster its own value.",
    "HOLDFAST_SEED": "The seed of the scenario order. It is the same as `--seed`.",
    "KEEP": "Which scenarios keep their test data: `none` (the default), `failed` or `all`.",
    "ALLURE_TESTPLAN_PATH": "An [Allure test plan](../ci.md#your-own-allure), which limits the run to its scenarios.",
    "CI": "If set, holdfast prints plain lines, as it does without a terminal.",
    "NO_COLOR": "If set, holdfast prints no colours.",
    "HOLDFAST_ROUTE": f"Where [the embedded cluster]({_LAB}) gets its programs: `prebuilt` or `compiled`.",
    "HOLDFAST_CACHE": "The folder of the build cache. The default is `holdfast` in `XDG_CACHE_HOME` or `~/.cache`.",
    "HOLDFAST_STATE": "The folder of holdfast's own cluster. The default is `holdfast` in `XDG_DATA_HOME` or "
    "`~/.local/share`.",
}

_INTRODUCTION = """\
This page lists every command of `holdfast` with its options, the [exit codes](#exit-codes) and the
[environment variables](#environment-variables).
"""


def parsers() -> dict[str, argparse.ArgumentParser]:
    """Return the parser of each command by its name, in the order of the page."""
    choices = _subcommands().choices
    order = [*(name for name in EXAMPLES if name in choices), *choices]
    return {name: choices[name] for name in order}


def render() -> str:
    """Return the page."""
    return markdown.page("Commands", "support/holdfast/cli.py and support/tests/reference", _blocks())


def _subcommands() -> argparse._SubParsersAction[argparse.ArgumentParser]:
    return next(action for action in cli._parser()._actions if isinstance(action, argparse._SubParsersAction))


def _blocks() -> Iterator[str]:
    summaries = {action.dest: _help_of(action) for action in _subcommands()._choices_actions}
    yield _INTRODUCTION
    yield _overview(summaries, [name for name in parsers() if name not in _LAB_COMMANDS])
    yield f"These commands are for [holdfast's own cluster]({_LAB}) and its examples:"
    yield _overview(summaries, _LAB_COMMANDS)
    yield "## Common options"
    yield "Every command takes these options, before or after its name."
    yield _options_table(cli._common_options()._actions)
    for name, parser in parsers().items():
        yield from _command(name, summaries[name], parser)
    yield "## Exit codes"
    yield markdown.table(["code", "meaning"], [[str(int(code)), EXIT_CODES[code]] for code in ExitCode])
    yield markdown.paragraph(
        "holdfast may refuse one scenario and still run the others. If that kind of refusal is the run's only "
        "problem, the run ends with its code. With several kinds of problem, it ends with 1. "
        "[Troubleshooting](../troubleshooting.md#by-exit-code) says what to do about each code."
    )
    yield "## Environment variables"
    yield markdown.table(["variable", "meaning"], [[f"`{name}`", meaning] for name, meaning in VARIABLES.items()])


def _overview(summaries: dict[str, str], names: Iterable[str]) -> str:
    rows = [[f"[`holdfast {name}`](#holdfast-{name})", summaries[name]] for name in names]
    return markdown.table(["command", "what it does"], rows)


def _command(name: str, summary: str, parser: argparse.ArgumentParser) -> Iterator[str]:
    common = {"help", *(action.dest for action in cli._common_options()._actions)}
    actions = [action for action in parser._actions if action.dest not in common and action.help != argparse.SUPPRESS]
    epilog = "" if name == "test" else (parser.epilog or "").partition(" Example: ")[0]
    yield f"## `holdfast {name}`"
    yield markdown.paragraph(f"{summary} {_with_code_spans(epilog)} {_NOTES.get(name, '')}")
    yield markdown.code_block("bash", EXAMPLES[name])
    yield _options_table(action for action in actions if action.help)
    if name == "test":
        yield "All other arguments go to behave. These are the most useful ones:"
        yield markdown.table(["argument", "description"], [[f"`{key}`", text] for key, text in BEHAVE_OPTIONS.items()])


def _spelling(action: argparse.Action) -> str:
    """Return how an argument is written, such as "--jobs N" or "[PATH ...]"."""
    value = str(action.metavar or action.dest.upper())
    if action.choices and not action.metavar:
        value = "|".join(map(str, action.choices))
    forms = {None: value, 0: "", "?": f"[{value}]", "+": f"{value} ..."}
    return " ".join(filter(None, [*action.option_strings[-1:], forms.get(action.nargs, f"[{value} ...]")]))


def _options_table(actions: Iterable[argparse.Action]) -> str:
    rows = []
    for action in actions:
        names = [*action.option_strings[:-1], _spelling(action)]
        rows.append([", ".join(f"`{name}`" for name in names), _help_of(action)])
    return markdown.table(["argument", "description"], rows)


def _help_of(action: argparse.Action) -> str:
    """Return an argument's help text as sentences."""
    text = (action.help or "") % {"default": action.default}
    return markdown.escape(markdown.sentence(_with_code_spans(text)))


def _with_code_spans(text: str) -> str:
    """Put backticks around the options and variables in a help text."""
    parts = re.split(r"(`[^`]+`)", text)
    for index in range(0, len(parts), 2):
        parts[index] = re.sub(r"--[a-z][\w-]*(?: \d\w*)?(?: --[\w-]+ \d\w*)*|HOLDFAST_\w+", r"`\g<0>`", parts[index])
    return "".join(parts)
