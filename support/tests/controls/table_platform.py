"""Controls of the parts of a system: their restarts, addresses and disks, and the ways that must be closed."""

from __future__ import annotations

from dataclasses import replace

from holdfast.checks.network_policies import ConnectionAttempts
from holdfast.checks.volumes import ClaimInventory, DataFolder
from holdfast.checks.web.request_logs import CustomerRequests
from holdfast.checks.workloads.readiness import InternalAddresses, WorkloadsReadiness
from holdfast.checks.workloads.restarts import Termination
from holdfast.scenario.platform.installation import Versions
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import CASES, OK
from support.tests.checks.test_network_policies import OK as CONNECTED
from support.tests.checks.test_network_policies import OUTSIDER, SILENT, attempt
from support.tests.checks.test_quota_and_volumes import CLAIM, USER
from support.tests.checks.test_restarts import KILLED, LIFE, lives
from support.tests.checks.test_views import ADDRESS, STATE
from support.tests.controls.control import Control, Later, looked_at, thing

_ELSEWHERE = replace(USER, folders=[DataFolder("/tmp/pg", "/")])
_HALTED = replace(STATE, pods=[], desired=0)
_ASKED = CustomerRequests([OK])
_KNOWN, _UNKNOWN = CASES["known"]().good, CASES["known"]().bad[1][0]
_CLOSED = [attempt(SILENT, caller=OUTSIDER), attempt(SILENT, part="supervisor")]
_OPEN = attempt(CONNECTED, caller=OUTSIDER, part="database")

CONTROLS: dict[str, Control] = {
    "blocked attempts": thing(ConnectionAttempts(_CLOSED), ConnectionAttempts([*_CLOSED, _OPEN])),
    "parts": looked_at(
        "readiness.state_poller", lambda _: [STATE], lambda _: [_HALTED], WorkloadsReadiness([STATE], 0)
    ),
    "crashes": thing(lives(LIFE), lives(replace(LIFE, last_termination=Termination("OOMKilled", 137, KILLED.at)))),
    "restarts": looked_at(
        "restarts.read_container_snapshot",
        lives(LIFE),
        Later(lives(LIFE), lives(replace(LIFE, restarts=2))),
        lives(LIFE),
    ),
    "addresses": thing(
        InternalAddresses([ADDRESS], lambda _: []),
        InternalAddresses([replace(ADDRESS, endpoint_ips=frozenset())], lambda _: []),
    ),
    "disks": thing(ClaimInventory([CLAIM], []), ClaimInventory([replace(CLAIM, users=[_ELSEWHERE])], [])),
    "version of the answers": thing(
        _ASKED,
        CustomerRequests([replace(OK, text=OK.text.replace("1.0.0", "0.9.0"))]),
        **{"installation.versions": Versions("1.0.0", {})},
    ),
    "log of the application": looked_at("request_logs.read_request_logs", _KNOWN, _UNKNOWN, _ASKED),
}
