"""Secrets in a command's arguments, environment and output are masked, and the rest stays readable."""

from __future__ import annotations

import base64
import shlex
from unittest.mock import MagicMock

import pytest

from holdfast.facts.stored_secrets import read_secrets
from holdfast.watch.masking import CommandMasker

SECRET = "tiger4lily"


@pytest.mark.parametrize(
    "line",
    [
        "helm upgrade --set password=%s",
        "helm upgrade --set=image.tag=2,db.rootPassword=%s,replicas=3",
        "helm upgrade --set 'db.pass=%s'",
        """helm upgrade --set-json 'db={"apiKey": "%s"}'""",
        "helm upgrade --set passwords.db=%s",
        "helm upgrade --kube-token %s",
        "kubectl create secret generic db --from-literal=value=%s",
        "migrate postgres://shop:%s@db/shop",
        "mysql -u root -p%s",
        "redis-cli -a %s",
        "curl -u admin:%s",
        "sh -c 'PGPASSWORD=%s; psql'",
        """psql -c "ALTER ROLE shop PASSWORD '%s'" """,
    ],
)
def test_a_secret_in_the_arguments_is_masked_there_and_in_the_output(line: str) -> None:
    masker = CommandMasker(shlex.split(line % SECRET), {}, list)

    assert SECRET not in " ".join(masker.masked_arguments())
    assert SECRET not in masker.mask(f"using {SECRET} now")


def test_ordinary_arguments_and_variables_stay_readable() -> None:
    arguments = ["helm", "upgrade", "storefront", "./chart", "--set", "image.tag=1.2.3", "--wait"]
    masker = CommandMasker(arguments, {"PWD": "/src/storefront", "RELEASE": "storefront", "API_TOKEN": SECRET}, list)

    assert masker.masked_arguments() == arguments
    assert masker.mask("/src/storefront is at 1.2.3") == "/src/storefront is at 1.2.3"
    assert SECRET not in masker.mask(SECRET)


def test_both_values_of_a_rotated_secret_are_masked() -> None:
    values = iter([["old-value"], ["new-value"]])
    masker = CommandMasker(["rotate"], {}, lambda: next(values))
    masker.refresh()
    masker.refresh()

    assert "value" not in masker.mask("from old-value to new-value")


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("DATABASE_URL", "postgres://shop:%s@db/shop"),
        (".env", "DEBUG=false\nAPI_KEY=%s\n"),
        ("config.json", '{"password": "%s"}'),
        ("PASSWORD_DB", "%s"),
        ("keyfile", "%s"),
    ],
)
def test_a_secret_within_a_stored_value_is_masked(key: str, value: str) -> None:
    cluster = MagicMock()
    cluster.list.return_value = [
        {"metadata": {"name": "x"}, "data": {key: base64.b64encode((value % SECRET).encode())}}
    ]
    masker = CommandMasker(["deploy"], {}, lambda: read_secrets(cluster, ["shop"]).values())
    masker.refresh()

    assert SECRET not in masker.mask(f"using {SECRET} now")


@pytest.mark.parametrize("text", ["\x1b[36mpassword\x1b[0m: daylily", "\x1b[01;31m\x1b[Ktiger\x1b[m\x1b[K4lily"])
def test_colours_do_not_hide_a_secret(text: str) -> None:
    masker = CommandMasker(["deploy"], {"API_TOKEN": SECRET}, list)

    assert "lily" not in masker.mask(text)
    assert masker.mask("\x1b[32mdone\x1b[0m") == "\x1b[32mdone\x1b[0m"
