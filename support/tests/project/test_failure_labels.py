"""Only the renderer writes the labels of a failure's message, and only the migration of old results looks for them."""

import ast
import re

import pytest

from holdfast.base.paths import package_dir

SUPPORT = package_dir().parent
FOLDERS = [
    package_dir(),
    SUPPORT / "holdfast_lab",
    SUPPORT / "plugins",
    SUPPORT.parent / "steps",
    *SUPPORT.glob("holdfast_examples/*/binding"),
]
ALLOWED = {package_dir() / "base" / "explanation.py", package_dir() / "migrations" / "plain_text.py"}
LABELS = "Seen|Cause|Fix|Meanwhile|Expected|Timeline|Last error|Also|Afterwards|Run again|Look at"
# A known label, or any word that is padded to the column of the texts.
LABEL = re.compile(rf"^\^?(?:{LABELS}):|^(?=.{{9}}  (?! ))[A-Z][a-z]+:  ", re.MULTILINE)


def lines_with_labels(source: str) -> list[int]:
    """Return the line of each string that has a label, other than docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    strings = [node for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)]
    return [node.lineno for node in strings if node not in docstrings and LABEL.search(node.value)]


@pytest.mark.parametrize("source", [r'x = f"{a}\nFix: {b}"', 'x.partition("Seen:")', 'x = f"Waited:    {a}"'])
def test_a_label_is_found(source):
    assert lines_with_labels(source) == [1]


def test_no_other_source_writes_or_parses_a_label():
    places = []
    for folder in FOLDERS:
        for file in sorted(set(folder.rglob("*.py")) - ALLOWED):
            for line in lines_with_labels(file.read_text(encoding="utf-8")):
                places.append(f"{file.relative_to(SUPPORT.parent)}:{line}")
    assert not places, "Use the fields of an Explanation in:\n" + "\n".join(places)
