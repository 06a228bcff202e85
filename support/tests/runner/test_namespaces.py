"""An account that may read none of the namespaces under test is refused before the steps are loaded."""

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube import Forbidden, NotFound
from holdfast.runner.namespaces import require_any_readable
from support.tests.controls.control import fake

FORBIDDEN, MISSING = Forbidden(403, "Forbidden", ""), NotFound(404, "NotFound", "")


def check(**errors):
    """Check one profile for each namespace, and return the namespaces that were read."""
    read = []

    def get(_, namespace):
        read.append(namespace)
        if errors[namespace]:
            raise errors[namespace]

    require_any_readable(fake(context="staging", get=get), [fake(cluster=fake(namespace=name)) for name in errors])
    return read


def test_an_account_that_may_read_no_namespace_is_refused():
    with pytest.raises(Refusal, match='"staging" may not read the namespace "shop"') as refused:
        check(shop=FORBIDDEN, billing=FORBIDDEN)
    assert refused.value.exit_code == ExitCode.MISSING_RIGHT


@pytest.mark.parametrize("error", [None, MISSING])
def test_a_forbidden_profile_may_have_no_selected_scenario(error):
    assert check(shop=FORBIDDEN, billing=error, search=None) == ["shop", "billing"]
