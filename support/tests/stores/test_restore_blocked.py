"""A restore Job that fails behind the copy's NetworkPolicy."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.stores.postgres.restore import pods
from holdfast.stores.postgres.restore.restore_monitor import RestoreMonitor

TIMED_OUT = 'psql: error: connection to server at "secret-host" (10.0.0.1), port 5432 failed: Connection timed out'
POLICY = "NetworkPolicy holdfast-copy-fence restricts connections out of copies"


@pytest.mark.parametrize(
    ("log", "outcome", "message"),
    [
        (TIMED_OUT, Unknown, POLICY),
        ("", Broken, POLICY),
        (f"{TIMED_OUT}\ngzip: stdin: unexpected end of file", Unknown, POLICY),
        ("gzip: stdin: unexpected end of file", Broken, "the backup is cut off"),
    ],
    ids=["blocked", "silent", "blocked download in a pipe", "damaged"],
)
def test_a_blocked_job_is_distinguished_from_a_bad_backup(
    monkeypatch: pytest.MonkeyPatch, log: str, outcome: type[Exception], message: str
) -> None:
    monkeypatch.setattr(pods, "logs_of", lambda *_: log)
    unused = MagicMock()
    monitor = RestoreMonitor(unused, unused, unused, MagicMock(place="copies"), unused, unused, into_table=False)
    monitor._progress = pods.RestoreProgress(failed="the Job load has failed")
    with pytest.raises(outcome, match=message) as raised:
        monitor.wait(60)
    assert "secret-host" not in str(raised.value)
