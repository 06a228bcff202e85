"""Imports run one way, and files stay small enough to be looked through."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from holdfast.base.paths import project_dir

# From below to above. Who is in none of them, such as `lifecycle`, may know everybody.
_LAYERS = (
    r"clients cluster profiles",
    r"faults observers evidence",
    r"world",
    r"components",
    r"systems",
    r"steps",
)
_LAYER = {name: level for level, names in enumerate(_LAYERS) for name in names.split()}
_FILE = 400  # lines

_ROOT = project_dir()
_FILES = {
    tuple(file.relative_to(_ROOT).with_suffix("").parts): file.read_text(encoding="utf-8")
    for folder in ("steps", "support")
    for file in (_ROOT / folder).rglob("*.py")
    if "reference" not in file.parts
}


def _imports(node: ast.AST) -> Iterator[str]:
    """Every module that is imported when the code runs; what is imported for types alone does not count."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.ImportFrom):
            yield from (f"{child.module}.{alias.name}" for alias in child.names)
        elif not (isinstance(child, ast.If) and ast.unparse(child.test) == "TYPE_CHECKING"):
            yield from _imports(child)


def _is_wrong(parts: tuple[str, ...], imported: str) -> bool:
    """Whether it lies above, or belongs to another system. A step file begins with the name of its system."""
    module, other = ".".join(parts).removeprefix("support."), imported.removeprefix("support.")
    here, there = (_LAYER.get(name.split(".")[0]) for name in (module, other))
    system = other.split(".")[1] if there == _LAYER["systems"] else ""
    strange = here in (_LAYER["systems"], _LAYER["steps"]) and not module.partition(".")[2].startswith(system)
    return here is not None and there is not None and (here < there or bool(system and strange))


def test_imports_run_one_way() -> None:
    wrong = [
        f"{'.'.join(parts)} imports {one}"
        for parts, text in _FILES.items()
        for one in _imports(ast.parse(text))
        if parts != ("support", "systems", "installations") and _is_wrong(parts, one)  # which knows every system
    ]
    assert wrong == []


def test_no_file_is_too_large() -> None:
    assert [parts for parts, text in _FILES.items() if len(text.splitlines()) > _FILE] == []
