"""The command that adds a store's client fits the way in which holdfast was installed."""

from __future__ import annotations

import re
import sys

import pytest
from packaging.requirements import Requirement

from holdfast.programs import installer

WANTED = [Requirement("pika>=1"), Requirement("PyMySQL>=1")]


@pytest.mark.parametrize(
    ("folder", "mark", "pip", "command"),
    [
        ("env", "", True, "{env}/bin/python -m pip install 'pika>=1' 'PyMySQL>=1'"),
        ("tools/holdfast", "uv-receipt.toml", False, "uv pip install 'pika>=1' 'PyMySQL>=1' --python {env}/bin/python"),
        ("venvs/holdfast", "pipx_metadata.json", True, "pipx inject --force holdfast 'pika>=1' 'PyMySQL>=1'"),
        ("uv/archive-v0/abc", "", False, "--with 'pika>=1' --with 'PyMySQL>=1'"),
        (".venv", "", False, "uv sync --project {clone} --frozen --inexact --no-dev --extra=rabbitmq --extra=mysql"),
    ],
    ids=["pip", "uv tool", "pipx", "uvx", "clone"],
)
def test_each_installation_method_gets_its_own_command(tmp_path, monkeypatch, folder, mark, pip, command):
    (env := tmp_path / folder).mkdir(parents=True)
    (env / (mark or "pyvenv.cfg")).touch()
    monkeypatch.setattr(sys, "prefix", str(env))
    monkeypatch.setattr(sys, "executable", f"{env}/bin/python")
    monkeypatch.setattr(installer.importlib.util, "find_spec", lambda _: pip)
    monkeypatch.setattr(installer, "shipped_dir", lambda: tmp_path)
    monkeypatch.setenv("UV", "uv")
    instructions = installer.install_instructions(WANTED)
    assert instructions.endswith(f": {command.format(env=env, clone=tmp_path)}")
    assert re.findall(r"`(\w+)`", instructions) == ["rabbitmq", "mysql"]


def test_a_plugins_client_is_in_no_extra():
    assert re.fullmatch(
        r"Install it there: .*pip install 'client'.*", installer.install_instructions([Requirement("client")])
    )
