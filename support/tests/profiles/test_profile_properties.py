"""What holds for every file that is given as a profile."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.profiles import load_profile
from holdfast.profiles.salvage import contexts_in

seeded = settings(derandomize=True, database=None, deadline=None, max_examples=100)

SHOP = (shipped_dir() / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text()
TEXT = st.text(st.characters(exclude_categories=["Cs"]), max_size=8)
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | TEXT | st.sampled_from(["no", "010", "12:30", "2027-02-30", "<<", 1.5]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXT, inner, max_size=3),
    max_leaves=6,
)
PIECES = st.sampled_from([*"\t\n:-[]{}&*!|>'\"%#?,\0\u00a0", "<<: ", "---\n", "!!int ", "&a ", "*a ", "${A}", ""])


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("profile") / "own.yaml"


def places(body: Any, above: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    for key, value in body.items() if isinstance(body, dict) else ():
        yield (*above, key)
        yield from places(value, (*above, key))


def is_read_or_refused(file: Path) -> bool:
    try:
        return bool(load_profile(str(file)).promises)
    except Refusal as refusal:
        return refusal.exit_code == ExitCode.USAGE and file.name in refusal.problem


@seeded
@given(VALUES, st.sampled_from(["utf-8", "utf-8-sig", "utf-16"]), st.sampled_from(["\n", "\r\n"]), st.booleans())
def test_what_was_written_is_read_back(file: Path, value: Any, encoding: str, end: str, flow: bool) -> None:
    file.write_bytes(yaml.safe_dump({"key": value}, default_flow_style=flow, line_break=end).encode(encoding))
    assert json.dumps(yaml_files.read(file).body, sort_keys=True) == json.dumps({"key": value}, sort_keys=True)


@seeded
@given(st.sampled_from([*places(yaml.safe_load(SHOP)), ("variables",), ("limits",), ("expected",)]), VALUES)
def test_any_value_in_any_place_is_read_or_refused(file: Path, place: tuple[str, ...], value: Any) -> None:
    body = part = yaml.load(SHOP, yaml.CSafeLoader)
    for key in place[:-1]:
        part = part[key]
    part[place[-1]] = value
    file.write_text(json.dumps(body, ensure_ascii=False))
    assert is_read_or_refused(file)


@seeded
@given(st.integers(0, len(SHOP)), st.integers(0, 3), PIECES)
def test_any_typo_is_read_or_rejected_and_the_context_is_still_found(file: Path, at: int, cut: int, piece: str) -> None:
    rest = (SHOP[:at] + piece + SHOP[at + cut :]).replace("\ncluster:", "\nplace:")
    file.write_text(f"cluster:\n  context: staging\n{rest}")
    assert is_read_or_refused(file)
    assert contexts_in(file) == ["staging"]


@seeded
@given(st.binary(max_size=40))
def test_any_bytes_are_refused(file: Path, data: bytes) -> None:
    file.write_bytes(data)
    with pytest.raises(Refusal):
        load_profile(str(file))
    assert contexts_in(file) == []
