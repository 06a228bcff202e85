"""A command inside a remedy or a rule's fix does not pass the gate for changes, so it needs its own evidence."""

from __future__ import annotations

import ast
import re

import pytest
import yaml

from holdfast.base.paths import package_dir
from support.tests.discovery.test_tried_advice import assert_test_exists

RECORD = yaml.safe_load((package_dir() / "findings/tried_commands.yaml").read_text())
CHANGING_COMMAND = re.compile(
    r"kubectl (apply|create(?! token)|delete|label|annotate|patch|scale|replace|(un)?cordon|drain|rollout (?!status))"
    r"|helm (upgrade|install|rollback) \S|(GRANT|REVOKE) \S|ALTER (ROLE|USER|DATABASE|TABLE \.\.\.)"
    r"|(?<!SHOW )CREATE (ROLE|USER|DATABASE(?! IF))|SET (GLOBAL|PERSIST) \w+ ?=|ACL SETUSER"
    r"|(?<=`)(CONFIG SET|SENTINEL (SET|RESET)|ALTER SYSTEM|patronictl|kafka-\S+) \S"
    r"|rabbitmqctl \S|rabbitmq-queues (?!check)|rs\.(add|remove|reconfig)\([\"'{<]|db\.(adminCommand|getSiblingDB)\("
)
# These print commands that install or remove holdfast's own objects.
OWN_OBJECTS = (
    "cli.py",
    "observer/in_cluster.py",
    "runner/in_cluster/",
    "commands/test/in_cluster.py",
    "commands/uninstall/",
)


def without_namespace(text):
    return re.sub(r"kubectl -n \S+", "kubectl", text)


def texts_in(node):
    """Yield the string literals, except docstrings. The fields of an f-string become `{}`."""
    if isinstance(node, ast.JoinedStr):
        yield "".join(part.value if isinstance(part, ast.Constant) else "{}" for part in node.values)
    elif isinstance(node, ast.Constant):
        yield str(node.value)
    elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
        for child in ast.iter_child_nodes(node):
            yield from texts_in(child)


def unrecorded_commands(path, source):
    if path.startswith(OWN_OBJECTS) or not CHANGING_COMMAND.search(without_namespace(source)):
        return []
    recorded = []
    for entry in RECORD:
        if path.startswith(entry["within"]):
            recorded += entry["commands"]
    commands = []
    for text in map(without_namespace, texts_in(ast.parse(source))):
        commands += [text[match.start() :] for match in CHANGING_COMMAND.finditer(text)]
    return [f"{path}: {command}" for command in commands if not command.startswith(tuple(recorded))]


def test_every_command_in_a_sentence_has_evidence():
    found = []
    for file in package_dir().rglob("*.py"):
        found += unrecorded_commands(file.relative_to(package_dir()).as_posix(), file.read_text())
    assert not found, "Try these and add them to tried_commands.yaml, or use words:\n" + "\n".join(found)
    for entry in RECORD:
        assert_test_exists(entry["test"])


@pytest.mark.parametrize("text", ['f"Run kubectl -n {space} delete pvc data"', '"Run `CONFIG SET maxmemory 0`."'])
def test_a_new_command_is_noticed(text):
    assert unrecorded_commands("stores/redis/rules.py", f"remedy = {text}")
