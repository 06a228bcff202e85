"""`holdfast up --with all` downloads no server whose licence the user must choose to accept."""

from __future__ import annotations

from argparse import Namespace
from contextlib import nullcontext
from unittest import mock

import pytest

from holdfast_lab import commands


@pytest.mark.parametrize(("setups", "fetched"), [(["all"], False), (["mongodb"], True), (["all", "mongodb"], True)])
def test_an_opt_in_setup_is_deployed_only_when_named(setups, fetched):
    with (
        mock.patch.multiple(commands, local_platform=mock.DEFAULT, other_cluster_warning=lambda _: ""),
        mock.patch.object(commands.reservation, "reserved_for", return_value=nullcontext()),
        mock.patch.object(commands, "bring_up", **{"up.side_effect": InterruptedError}) as bring_up,
        pytest.raises(InterruptedError),
    ):
        commands.up(Namespace(system="", setups=setups, add=[], nodes=3))
    names = {system.name for system in bring_up.up.call_args.args[0]()}
    assert ("mongodb" in names, "kafka" in names) == (fetched, "all" in setups)
