"""The examples' step files lie in steps/examples/, and are found as if they lay in steps/."""

from __future__ import annotations

from holdfast.base.paths import shipped_dir
from holdfast.language import vocabulary
from holdfast.plugin.system import System

STEPS = shipped_dir().resolve() / "steps"


def test_a_plugins_glob_finds_files_in_both_folders() -> None:
    files = vocabulary._step_files(vocabulary.StepScope([], [System("bakery", steps=["s[ae]*_steps.py"])]))
    named = {file for file, systems in files.items() if systems == ["bakery"]}
    assert named == {STEPS / "examples/sale_steps.py", STEPS / "session_steps.py"}


def test_files_match_in_the_order_of_their_names_and_other_examples_stay_out() -> None:
    names = [file.name for file in vocabulary._step_files(vocabulary.scope_of(["hello-dd"]))]
    assert names.index("health_steps.py") < names.index("hello_dd_steps.py") < names.index("job_steps.py")
    assert names[-2:] == ["sale_steps.py", "journey_steps.py"]
    assert "svetu_steps.py" not in names


def test_the_steps_about_logs_and_refusals_are_loaded_without_any_example() -> None:
    files = vocabulary._step_files(vocabulary.StepScope([], []))
    assert files[STEPS / "examples/health_steps.py"] == files[STEPS / "examples/refusal_steps.py"] == []
