"""contributing.md names only code that exists, and its example fault works."""

import ast
import re
from unittest.mock import create_autospec

from holdfast.base.paths import package_dir, shipped_dir
from holdfast.kube import Cluster

PAGE = shipped_dir() / "support/docs/contributing.md"
TEXT = PAGE.read_text(encoding="utf-8")


def test_each_linked_function_or_class_is_defined_in_that_file():
    links = re.findall(r"\[`([\w.]+)`\]\(([^)]+\.py)\)", TEXT)
    assert links
    for name, path in links:
        scope = ast.parse((PAGE.parent / path).read_text(encoding="utf-8"))
        for part in name.split("."):
            definitions = {node.name: node for node in scope.body if hasattr(node, "name")}
            assert part in definitions, f"{path} does not define {name}"
            scope = definitions[part]


def test_each_path_exists():
    paths = re.findall(r"`(\w+/[\w./]*)`", TEXT)
    assert paths
    for path in paths:
        root = shipped_dir() if path.startswith(("features/", "steps/", "support/")) else package_dir()
        assert (root / path).exists(), path


def test_each_package_of_the_library_is_in_the_table_of_folders():
    table = TEXT.partition("### Folders")[2]
    packages = [file.parent.name for file in package_dir().glob("*/__init__.py")]
    assert [name for name in packages if f"`{name}/`" not in table] == []


def test_the_example_fault_deletes_its_pod_with_a_short_grace_period():
    example = {}
    exec(re.search(r"```python\n(.*?)```", TEXT, re.DOTALL)[1], example)
    cluster = create_autospec(Cluster, instance=True)

    example["PodRetired"]("shop", "db-0").inject(cluster)

    cluster.delete.assert_called_once_with("pods", "db-0", "shop", grace=5)
