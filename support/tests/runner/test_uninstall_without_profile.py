"""Without a profile, `holdfast uninstall` acts for no team."""

from holdfast.base.errors import ExitCode
from support.tests.fakes.nodes_fake import Nodes
from support.tests.runner.test_uninstall import equipped, lease, run


def test_nothing_that_a_team_uses_is_removed() -> None:
    api = Nodes(6)
    equipped(api, "jewelry-shop", "n004")
    lease(api, "r1", "jewelry-shop")
    before = set(api.objects)
    code, said = run(api)
    assert (code, before - set(api.objects)) == (ExitCode.OK, set()), said
