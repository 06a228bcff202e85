"""The flags, the planned traffic and the exit codes of `holdfast watch`."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest
import yaml
from pydantic import ValidationError

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.commands.watch.plan import WRITES, describe_omissions, plan_traffic, require_writable_stores
from holdfast.commands.watch.run import Watch, exit_code
from holdfast.facts.commands import CommandRecord, Outcome
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.watch import WatchLimits, parse_duration

PROFILE = """
promises: [web]
cluster: {namespace: shop}
redis: {sessions: {statefulset: redis, service: redis}}
web:
  blog: {url: "http://blog"}
  shop: {url: "http://shop", write: {path: /orders, body: {name: "{id}"}, read: "/orders/{id}"}}
commands: {deploy: [touch, deployed]}
watch: {max_downtime: 30s, max_latency: 1s}
"""


def profile(**keys: object) -> Profile:
    return Profile.model_validate(yaml.safe_load(PROFILE) | keys)


@pytest.fixture
def workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    (tmp_path / "holdfast.yaml").write_text(PROFILE)
    monkeypatch.chdir(tmp_path)
    with patch.dict(os.environ, HOLDFAST_PLATFORM="existing", KUBECONFIG=os.devnull):
        os.environ.pop("HOLDFAST_PROFILE", None)
        yield tmp_path


def test_every_website_is_measured_and_a_store_only_without_one() -> None:
    planned = plan_traffic({"a": profile(promises=["web", "redis"]), "b": profile(promises=["redis"], web={})})

    assert list(map(str, planned.values())) == [
        "blog of a (pages)",
        "shop of a (pages)",
        "shop of a (journey)",
        "sessions of b (writes)",
    ]


def test_only_the_stores_that_are_opted_in_are_written_to_and_the_others_are_named() -> None:
    caches = {name: {"statefulset": name, "service": name} for name in ("sessions", "carts", "prices")}
    shop = profile(redis=caches, watch={"write_to": ["carts"]})

    assert [traffic.target.entry for traffic in plan_traffic({"a": shop}).values() if traffic.kind is WRITES] == [
        "carts"
    ]
    (omission,) = describe_omissions(shop)
    assert 'the stores "sessions", "prices".' in omission
    assert 'the store "sessions".' in next(describe_omissions(profile()))


def test_an_opt_in_for_a_store_that_cannot_be_written_to_is_refused() -> None:
    with pytest.raises(Refusal, match="has no `service`"):
        require_writable_stores(profile(redis={"sessions": {"statefulset": "redis"}}, watch={"write_to": ["sessions"]}))


@pytest.mark.parametrize(
    ("keys", "is_measured"),
    [({}, False), ({"service": "redis"}, True), ({"replicas": 3, "cluster": {"shards": 3}}, True)],
)
def test_a_store_is_left_out_if_its_next_pod_would_be_unreachable(keys: dict[str, object], is_measured: bool) -> None:
    cache = profile(promises=["redis"], web={}, redis={"sessions": {"statefulset": "redis", **keys}})

    assert bool(plan_traffic({"a": cache})) is is_measured
    assert ("has no `service`" in " ".join(describe_omissions(cache))) is not is_measured


def test_a_store_that_is_reached_by_host_names_needs_no_service() -> None:
    account = {"secret": "db/password", "user": "app", "database": "app"}
    entry = {"statefulset": "db", "replicas": 2, "account": account, "writes_to": "db-0.db,db-1.db"}

    assert plan_traffic({"a": profile(promises=["postgres"], web={}, postgres={"orders": entry})})


def test_a_flag_overrides_the_profile_and_a_dry_run_runs_nothing(
    workspace: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["watch", "--dry-run", "--max-downtime", "0s", "--command", "deploy"]) == ExitCode.OK

    printed = capsys.readouterr().err
    assert "outages are limited to 0s" in printed
    assert "latency is limited to 1s" in printed
    assert not (workspace / "deployed").exists()


@pytest.mark.parametrize(
    "line", ["--command nope", "--command deploy -- touch x", "--in-cluster -- touch x", "-- ./missing", "-- touch x"]
)
def test_the_last_line_of_a_refusal_says_that_the_command_was_not_run(
    workspace: Path, capsys: pytest.CaptureFixture[str], line: str
) -> None:
    assert cli.main(["watch", *line.split()]) in (ExitCode.USAGE, ExitCode.NO_PLATFORM)

    assert capsys.readouterr().err.endswith("was NOT run.\n")
    assert not (workspace / "x").exists()


def test_the_options_of_the_command_are_not_holdfasts() -> None:
    command = ["kubectl", "--context", "x", "exec", "--dry-run", "--", "ls"]
    options = cli._parse(["watch", "--", *command])

    assert options.arguments[1:] == command
    assert not options.dry_run
    assert "context" not in options


@pytest.mark.parametrize(
    "keys",
    [
        {"commands": {"deploy": "helm upgrade"}},
        {"commands": {"deploy": []}},
        {"watch": {"max_downtime": 5}},
        {"watch": {"max_failed": 0.5}},
        {"watch": {"max_failed": "100%"}},
        {"watch": {"max_latency": "0s"}},
        {"watch": {"write_to": ["blog"]}},
    ],
)
def test_an_unclear_value_is_rejected(keys: dict[str, object]) -> None:
    with pytest.raises(ValidationError):
        profile(**keys)


def test_durations_and_defaults() -> None:
    assert list(map(parse_duration, ["0", "500ms", "1h30m"])) == [0, 0.5, 5400]
    assert WatchLimits().with_defaults().max_failed == "0"
    assert not WatchLimits(max_downtime="30s").with_defaults().max_failed


@pytest.mark.parametrize(
    ("outcome", "of_behave", "expected"),
    [
        ("succeeded", 0, 0),
        ("succeeded", 1, 1),
        ("succeeded", 12, 1),
        ("succeeded", -9, 1),
        ("failed", 0, 23),
        ("failed", 1, 23),
        ("not run", 0, 24),
        ("not run", 1, 24),
        ("not run", 12, 12),
    ],
)
def test_exit_codes(outcome: Outcome, of_behave: int, expected: int) -> None:
    assert exit_code(of_behave, CommandRecord("deploy", outcome), interrupted=False) == expected


@pytest.mark.parametrize(("outcome", "expected"), [("succeeded", 1), ("failed", 23), ("not run", 16)])
def test_a_full_disk_after_the_command_does_not_claim_that_it_was_not_run(outcome: Outcome, expected: int) -> None:
    with (
        patch.object(Watch, "run", side_effect=OSError(errno.ENOSPC, "full")),
        patch.object(Watch, "record", CommandRecord("deploy", outcome)),
    ):
        assert cli.main(["watch", "--", "true"]) == expected


def test_a_commands_arguments_keep_their_spelling(workspace: Path) -> None:
    (workspace / "holdfast.yaml").write_text(PROFILE.replace("deployed", "1.10, 0x10, 0004, -0, true, null"))

    assert " ".join(load_profile("./holdfast.yaml").commands["deploy"]) == "touch 1.10 0x10 0004 -0 true null"


def test_a_variable_that_nothing_would_expand_is_rejected() -> None:
    assert profile(commands={"deploy": ["bash", "-ec", "helm upgrade --set tag=${TAG}"]})
    with pytest.raises(ValueError, match="would be passed on as it is"):
        profile(commands={"deploy": ["helm", "upgrade", "--set", "password=${PASSWORD}"]})


def test_a_command_may_have_a_period(workspace: Path) -> None:
    assert cli.main(["watch", "--dry-run", "--for", "1m", "--command", "deploy"]) == ExitCode.OK
    assert not (workspace / "deployed").exists()
