"""Secrets in a command's arguments, environment and output are masked, and the rest stays readable."""

from __future__ import annotations

import shlex

import pytest

from holdfast.checks.watch.masking import CommandMasker

SECRET = "tiger4lily"


@pytest.mark.parametrize(
    "line",
    [
        "helm upgrade --set password=%s",
        "helm upgrade --set=image.tag=2,db.rootPassword=%s,replicas=3",
        "helm upgrade --set 'db.pass=%s'",
        """helm upgrade --set-json 'db={"apiKey": "%s"}'""",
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
