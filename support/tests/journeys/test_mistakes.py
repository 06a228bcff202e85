"""Errors in actions and steps are reported before anything runs. The manual's examples have none."""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.profiles import load_profile
from support.tests import forked
from support.tests.manual.pages import blocks_of
from support.tests.marks import marks_tests

MANUAL = shipped_dir() / "support/docs/journeys.md"
AROUND = """
promises: [web]
cluster: {namespace: x}
workloads: {app: {deployment: app, replicas: 2}}
postgres: {orders: {statefulset: db, replicas: 3, patroni: {}, account: {secret: a/b}}}
"""
MORE = """
is shown order {number}: {get: "/api/orders/{number}"}
tries {user}: {post: /api/login, json: {password: "{secret:passwords/{token}}"}}
paints: {post: /paint, json: ["{colour}", "{size}"], values: {colour: red, size: 1}}
drafts: {post: /drafts, json: "{id}", undone_by: cancels the order}
"""
SOUND = """Feature: Sound
  Scenario Outline: Several customers
    Given Alice signs in, orders <pieces> rings and sees the order
    And another customer signs in
    When the other customer paints
      | colour | size |
      | gold   | 52   |
    And the robot jumps
    Then Bob sees the order within 30 seconds
    And the editor is shown order "<pieces>"
    Examples:
      | pieces |
      | 2      |
"""
OWN_STEP = """import behave, parse
behave.register_type(Action=parse.with_pattern("jumps")(lambda text: text))
behave.when("the robot {how:Action}")(lambda context, how: None)
"""
# Steps, and what is told of the last one.
WRONG = {
    "When a customer cancels the order": 'needs {order}, which no earlier step has set: "orders {pieces} r',
    "Given again and again Ann orders 1 ring\nThen Ann cancels the order": '"cancels the order" needs {order}',
    "When a customer drafts": '"cancels the order" needs {order}',
    "When Ann paints\n| color |\n| red |": "column \"color\", which the action does not use (did you mean 'colour'?)",
    "When Ann paints\n| colour |": "the table has no row",
    "When Ann orders 1 ring\n| pieces |\n| 2 |": "the text of the step already sets that value",
    "Then Ann orders 1 ring within 5 seconds": "writes data, so it cannot be retried",
    "When Ann signs in and tries bob": "must be set in the step's text",
}


def holdfast(folder: Path, *words: str) -> tuple[int, str]:
    variables = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    variables["KUBECONFIG"] = str(folder / "no-cluster")
    command = [sys.executable, "-m", "holdfast.cli", *words]
    ran = forked.run(command, cwd=folder, env=variables)
    return ran.returncode, ran.stdout + ran.stderr


@pytest.fixture(scope="module")
@marks_tests("process")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("team")
    assert holdfast(folder, "init")[0] == 0
    (folder / "features/example.feature").unlink()
    return folder


def first_example(language: str) -> str:
    return next(block.text for block in blocks_of(MANUAL) if block.language == language)


def profile(folder: Path, more: str = "{}") -> str:
    whole = yaml.safe_load(first_example("yaml"))
    whole["web"]["shop"]["actions"] |= yaml.safe_load(more)
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(whole, sort_keys=False))
    return str(folder / "holdfast.yaml")


def test_the_examples_of_the_manual_pass_beside_a_team_s_own_steps(made: Path) -> None:
    profile(made, more=MORE)
    for name, text in {"manual": first_example("gherkin"), "sound": SOUND}.items():
        (made / f"features/{name}.feature").write_text(text)
    (made / "steps/robot_steps.py").write_text(OWN_STEP)
    code, output = holdfast(made, "test", "--dry-run")
    assert (code, "All steps are defined." in output) == (0, True), output
    assert "The website works again after its database or cache has crashed" in output


def test_a_fault_of_the_first_website_does_not_test_the_journey_of_another(made: Path) -> None:
    whole = yaml.safe_load(Path(profile(made)).read_text())
    whole["workloads"]["forum"] = {"deployment": "forum", "replicas": 2}
    whole["web"]["board"] = {"url": "http://forum", "workloads": ["forum"], "actions": {"posts": {"get": "/x"}}}
    (made / "holdfast.yaml").write_text(yaml.safe_dump(whole, sort_keys=False))
    wrong = ["a new version is released", "an instance of the website is shut down"]
    faults = [*wrong, "a new version of the forum is released", "the leading database crashes"]
    scenarios = (f"@disruptive\nScenario: {fault}\nGiven again and again Ann posts\nWhen {fault}\n" for fault in faults)
    (made / "features/two.feature").write_text("".join(["Feature: Two\n", *scenarios]))
    code, output = holdfast(made, "test", "--dry-run", "features/two.feature")
    (made / "features/two.feature").unlink()
    assert (code, re.findall(r'two.feature:\d+: "(.*?)"', output)) == (ExitCode.USAGE, wrong), output
    assert "is ambiguous, because the profile has several websites: shop, board." in output


def test_a_dry_run_reports_each_invalid_step(made: Path) -> None:
    profile(made, more=MORE)
    text, wanted = "Feature: Wrong\n", {}
    for number, (steps, why) in enumerate(WRONG.items()):
        text += f"@disruptive\nScenario: Number {number}\n{steps}\n"
        wanted[len(text.partition(f"Number {number}\n")[0].splitlines()) + len(re.findall("(?m)^[A-Z]", steps))] = why
    (made / "features/wrong.feature").write_text(text)
    code, output = holdfast(made, "test", "--dry-run", "features/wrong.feature")
    (made / "features/wrong.feature").unlink()
    errors_by_line = {int(line): why for line, why in re.findall(r"(?m)^ *features/wrong.feature:(\d+): (.*)", output)}
    assert (code, sorted(errors_by_line)) == (ExitCode.USAGE, sorted(wanted)), output
    assert [why for line, why in wanted.items() if why not in errors_by_line[line]] == []


def test_a_misspelt_step_suggests_the_closest_action(made: Path) -> None:
    profile(made)
    steps = "When the customer sings in\nGiven a customer orders 1 ring again and again"
    (made / "features/near.feature").write_text(f"Feature: Near\nScenario: One\n{steps}\n")
    _, output = holdfast(made, "test", "--dry-run", "features/near.feature")
    (made / "features/near.feature").unlink()
    first = re.findall(r"Similar steps:\n +(.*)", output)
    assert first == ["When the customer signs in", "Given again and again a customer orders 1 rings"], output


def test_the_actions_are_listed(made: Path) -> None:
    profile(made, more=MORE)
    code, output = holdfast(made, "steps", "action")
    assert (code, "When the customer orders 2 rings\n" in output) == (0, True), output


def test_profile_check_reports_an_error_without_a_cluster(made: Path) -> None:
    profile(made, more="pays: {post: '/pay/{ordr}'}")
    code, output = holdfast(made, "profile", "check")
    assert (code, "'pays' uses {ordr}" in output, "did you mean 'order'" in output) == (ExitCode.USAGE, True, True), (
        output
    )


@pytest.mark.parametrize(
    ("action", "told"),
    [
        ("x: {}", "it needs one of get, post"),
        ("x:", "x"),
        ("x: {get: /a, post: /b}", "has get and post"),
        ("x: {gett: /a}", "gett"),
        ("x: {get: a/b}", "begin a path with /"),
        ("x: {get: /a, expect: 201}", "such as {status: ...}"),
        ("x: {post: /a, json: '{secrets:clerk/password}'}", "unknown placeholder {secrets:...}"),
        ("x: {post: /a, json: '${TOKEN}'}", "variable, write {env:TOKEN}"),
        ("x: {get: 'http://host:port/a'}", "port"),
        ("x: {get: 'http://[oops/a'}", "get"),
        ("x: {post: /a, json: {}, form: {a: b}}", "one of json, form and text"),
        ("x: {submit: /a, json: {}}", "submit accepts only form"),
        ("x: {steps: [signs in], expect: {status: 200}}", "expect cannot be combined with steps"),
        ("x: {steps: [sign in]}", "did you mean 'signs in'"),
        ("x: {steps: [x]}", "form a cycle: x -> x"),
        ("x: {post: /a, undone_by: cancel}", "'cancel', which is not an action"),
        ("x: {post: /a, confirmed_by: sees the order}", "writes nothing unique to read back"),
        ("x: {post: '/{id}', confirmed_by: orders 1 ring}", "that action writes data too"),
        ("x: {post: '/{id}', undone_by: cancels the order, wait_s: 3}", "would repeat the write"),
        ("x: {get: /a, wait_s: -1}", "wait_s"),
        ("x: {get: /a, keep: {a: id}}", "begin it with $"),
        ("x: {get: /a, keep: {a: '$.['}}", "is not a valid JSONPath"),
        ("x: {get: /a, keep: {a: {regex: (}}}", "is not a valid regular expression"),
        ("x: {get: /a, keep: {a: {header: a, cookie: b}}}", "name one of json"),
        ("x: {get: /a, keep: {id: $.id}}", "reserved by holdfast"),
        ("x: {get: /a, expect: {status: 2xx}}", "status"),
        ("x: {get: /a, expect: {json: {$.a: {least: 1}}}}", "a mapping of equals"),
        ("x: {get: /a, expect: {json: {$.a: {count: many}}}}", "count takes a number"),
        ("x: {get: /a, headers: {a b: c}}", "not a valid header name"),
        ("x: {get: /a, basic: clerk}", "basic"),
        ("x: {post: /a, json: '{secret:hunter2}'}", "a secret in the wrong form"),
        ("x {a} {a}: {get: /a}", "unique parameter names"),
        ("x {a: {get: /a}", "is not a valid name"),
    ],
)
def test_an_invalid_action_is_rejected(tmp_path: Path, action: str, told: str) -> None:
    with pytest.raises(Refusal) as refusal:
        load_profile(profile(tmp_path, more=action))
    assert told in str(refusal.value).replace(str(tmp_path), "")
    assert "hunter2" not in str(refusal.value)


@pytest.mark.parametrize(
    ("change", "told"),
    [
        ({"uses": ["order"]}, "orders"),
        ({"uses": ["database"]}, "The profile has orders."),
        ({"journey": {"again": "buys"}}, "journey names 'buys'"),
        ({"write": {"path": "/{id}", "read": "/{id}"}}, "keep one of the two"),
    ],
)
def test_an_invalid_website_is_rejected(tmp_path: Path, change: dict[str, Any], told: str) -> None:
    whole = yaml.safe_load(Path(file := profile(tmp_path)).read_text())
    whole["web"]["shop"] |= change
    Path(file).write_text(yaml.safe_dump(whole))
    with pytest.raises(Refusal, match=told):
        load_profile(file)


def typed(folder: Path, action: str) -> str:
    """As it stands here: written out by a YAML library, a key without a value would get a null."""
    (file := folder / "typed.yaml").write_text(
        f"{AROUND}web:\n  shop:\n    url: http://a.b\n    actions:\n      x: {action}"
    )
    return str(file)


@pytest.mark.parametrize(
    "action",
    [
        "{get: {order}}",
        "{post: /a, json: {id}}",
        "{post: /a, json: {a: [{id}]}}",
        "{post: /a, json: {a: {secret:a/b}}}",
        "{post: /a, form: {a: {id}}}",
        "{get: /a, headers: {a: {id}}}",
        "{get: /a, expect: {contains: {id}}}",
        "{get: /a, expect: {json: {$.a: {id}}}}",
    ],
)
def test_a_value_with_missing_quotes_is_rejected(tmp_path: Path, action: str) -> None:
    with pytest.raises(Refusal, match="in quotes, as in"):
        load_profile(typed(tmp_path, action))


def test_null_and_an_empty_field_are_sent(tmp_path: Path) -> None:
    assert load_profile(typed(tmp_path, "{post: /a, json: {a: {id: null}}}")).site.actions["x"].json == {
        "a": {"id": None}
    }
    assert load_profile(typed(tmp_path, "{post: /a, form: {a: }}")).site.actions["x"].form == {"a": [""]}
