"""Every statement and call that deletes or overwrites is in `ownership_inventory.yaml`, with its proof."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest
import yaml

from holdfast.base.paths import shipped_dir

INVENTORY = yaml.safe_load(Path(__file__).with_name("ownership_inventory.yaml").read_text(encoding="utf-8"))
SOURCES = (
    "steps/**/*.py",
    "support/holdfast/**/*.py",
    "support/holdfast/**/*.sh",
    "support/holdfast_lab/*.py",
    "support/holdfast_lab/docker/*.py",
    "support/holdfast_examples/*/binding/**/*.py",
    "support/plugins/*/holdfast_*/*.py",
)
PROOFS = ("mark", "random name", "fault", "dry run", "caller", "own place", "advice", "harmless")

_METHOD = re.compile(
    r"delete(_\w+)?|\w+_(delete|purge)|drop(_\w+)?|apply|patch|evict|flushall|flushdb|Delete\w+Request"
)
_STATEMENT = re.compile(
    r"\b(DROP [A-Z]+|TRUNCATE|DELETE FROM|DELETE(?= [/{])|UPDATE(?= \S+ SET)|REPLACE INTO|OR REPLACE|rm(?= -))\b"
    r"|(?:kubectl .* |^|\} )(delete)(?= [{a-z])"
)
_COMMAND = re.compile(
    r"DEL|UNLINK|GETDEL|M?SET|FLUSHALL|FLUSHDB|DELETE|PUT|delete|apply|drop|dropDatabase|remove_topics|remove_groups"
    r"|kv/put|kv/deleterange|lease/revoke"
)
# Parsing takes most of the time, so a file without any of these is skipped.
_HINTS = (
    r"""\.(?:[Dd]elete|drop|apply|patch|evict|flush[ad])|_delete|_purge| delete |rm -|DROP|TRUNCATE|DELETE|UPDATE"""
    rf"""|REPLACE|"delete|"(?:{_COMMAND.pattern})\""""
)
_PERMISSION_CHECKS = ("Permission", "allowed", "_may")


def statements_in(text: str) -> list[str]:
    return [match[1] or match[2] for match in _STATEMENT.finditer(text)]


def operations_in(source: str) -> list[str]:
    """Return the destructive calls, commands and statements in Python source, sorted."""
    found: list[str] = []
    pending: list[ast.AST] = [ast.parse(source)] if re.search(_HINTS, source) else []
    while pending:
        node = pending.pop()
        words: list[ast.expr | None] = []
        match node:
            case ast.Expr(value=ast.Constant()):  # a docstring
                continue
            case ast.JoinedStr(values=parts):
                found += statements_in("".join(_text_of(part) or "{}" for part in parts))
                pending += [part for part in parts if isinstance(part, ast.FormattedValue)]
                continue
            case ast.Constant(value=str(text)):
                found += statements_in(text)
            case ast.Attribute(attr=name) if _METHOD.fullmatch(name):
                found.append(f".{name}")
            case ast.Call() if getattr(node.func, "attr", getattr(node.func, "id", "")) not in _PERMISSION_CHECKS:
                words += node.args
            case ast.List():
                words += node.elts[:1]
            case ast.Dict(values=[first, *_]) if not isinstance(first, ast.List):  # not the capabilities of a pod
                words += node.keys[:1]
        found += filter(_COMMAND.fullmatch, map(_text_of, words))
        pending += ast.iter_child_nodes(node)
    return sorted(found)


def _text_of(node: ast.expr | None) -> str:
    return str(node.value) if isinstance(node, ast.Constant) else ""


def operations_by_file() -> dict[str, str]:
    found = {}
    for pattern in SOURCES:
        for file in sorted(shipped_dir().glob(pattern)):
            text = file.read_text(encoding="utf-8")
            if operations := operations_in(text) if file.suffix == ".py" else sorted(statements_in(text)):
                found[file.relative_to(shipped_dir()).as_posix().removeprefix("support/")] = ", ".join(operations)
    return found


def test_the_inventory_lists_every_destructive_operation() -> None:
    listed = {path: entry["operations"] for path, entry in INVENTORY.items()}
    assert operations_by_file() == listed, "See `holdfast docs contributing`, and update ownership_inventory.yaml."


def test_every_entry_names_a_kind_of_proof() -> None:
    for path, entry in INVENTORY.items():
        proofs = entry.keys() - {"operations"}
        assert proofs, path
        assert proofs <= set(PROOFS), path


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('sql.ask(f"DROP TABLE {name}")', ["DROP TABLE"]),
        ('sql.ask(f"UPDATE {name} SET a = 1")', ["UPDATE"]),
        ('ask(["SET", key, ""], ["DEL", key])', ["DEL", "SET"]),
        ('partial(cluster.delete, "pods"); cluster.apply(body)', [".apply", ".delete"]),
        ('command({"drop": name})', ["drop"]),
        ('print(f"Run: kubectl -n {namespace} delete pvc data")', ["delete"]),
        ('"""Needs DROP TABLE."""\ncluster.allowed("delete", "pods")', []),
    ],
)
def test_the_search_finds_each_form(source: str, expected: list[str]) -> None:
    assert operations_in(source) == expected
