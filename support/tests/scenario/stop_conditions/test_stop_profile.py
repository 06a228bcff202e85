"""Mistakes under `stop_when` are reported when the profile is read, and it needs no additional permission."""

from __future__ import annotations

from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.profiles import Profile, load_profile
from holdfast.runner import rbac

HEAD = "promises: []\ncluster: {namespace: shop}\n"
AT = "url: http://prometheus.monitoring:9090"


def loaded(folder: Path, *lines: str) -> Profile:
    (file := folder / "p.yaml").write_text(
        HEAD + "stop_when:\n  errors:\n" + "".join(f"    {line}\n" for line in lines)
    )
    return load_profile(str(file))


@pytest.mark.parametrize(
    ("lines", "told"),
    [
        (["query: up", "above: 1"], "lacks 'url'"),
        ([AT, "query: up", "abvoe: 1"], "Did you mean 'above'?"),
        ([AT, "query: up", "at_most: 1"], "write `above` instead of `at_most`"),
        ([AT, "query: up"], "needs a number under `above` or `below`"),
        ([AT, "above: 1"], "bounds of a `query`"),
        ([AT, 'query: ""'], "`query` is empty"),
        ([AT, "query: up", "above: 5 %"], "0.05 for a share of 5 %"),
        ([AT, "query: up", "above: 0,05"], "plain number"),
        ([AT, "query: up", "above: .nan"], "plain number"),
        ([AT, "query: up", "above: true"], "write a number, not true or false"),
        ([AT, "query: up", "above: 1", "below: 2"], "swap the two"),
        ([AT, "query: up", "above: 1", "contains: ok"], "are for a page"),
        ([AT, "query: rate(errors[1m]) > 0.05", "above: 1"], "a comparison leaves no result"),
        ([AT, "query: sum(rate(errors[1m])", "above: 1"], "do not match"),
        ([AT, "query: rate(errors[$__rate_interval])", "above: 1"], "Grafana"),
        ([AT, 'query: up{job=~"$job"}', "below: 1"], "Grafana"),
        ([AT, "query: up{job=\u201cshop\u201d}", "below: 1"], "U+201C"),
        ([f"{AT}/api/v1/query", "query: up", "below: 1"], "base URL"),
        ([f"{AT}/graph?g0.expr=up", "query: up", "below: 1"], "base URL"),
        (["url: prometheus:9090"], "full URL"),
        (["url: http://localhost:9090"], "not your machine"),
        (["url: http://shop/a b"], "%20"),
        (["url: https://me:hunter22@shop"], "must not contain credentials"),
        ([AT, "token: hunter22"], "<secret>/<key>"),
        ([AT, "headers: {Authorization: hunter22}"], "belongs in a Secret"),
        ([AT, 'headers: {Host: "a\\nb"}'], "one line"),
        ([AT, "user: me"], "both `user` and `password`"),
        ([AT, "authority: tls/ca.crt"], "begins with https://"),
        ([AT, "status: 503"], "while it is healthy"),
    ],
)
def test_a_mistake_is_reported_with_its_location_and_without_secrets(
    tmp_path: Path, lines: list[str], told: str
) -> None:
    with pytest.raises(Refusal) as refused:
        loaded(tmp_path, *lines)
    assert refused.value.exit_code == ExitCode.USAGE
    assert "a mistake: stop_when.errors" in str(refused.value)
    assert told in str(refused.value)
    assert "hunter22" not in str(refused.value)


@pytest.mark.parametrize(
    "query",
    [
        'sum(rate(x{code=~"5..",path!~"^/a\\\\)$"}[1m])) / (sum(rate(x[1m])) > 0) or vector(0)',
        "up == bool 0",
        'label_replace(up, "a", "$1", "job", "(.*)")  # größer (als',
        'max_over_time(up{team="Käse"}[5m:10s] offset 1m)',
    ],
)
def test_unusual_queries_are_accepted(tmp_path: Path, query: str) -> None:
    assert loaded(tmp_path, AT, "query: |", f"  {query}", "above: 0").stop_when["errors"].query == query


@pytest.mark.parametrize(("written", "meant"), [("-5", -5), ("1e-3", 0.001), ('"0.5"', 0.5), (".5", 0.5), ("0", 0)])
def test_numbers_are_read_as_they_are_meant(tmp_path: Path, written: str, meant: float) -> None:
    assert loaded(tmp_path, AT, "query: up", f"below: {written}").stop_when["errors"].below == meant


@pytest.mark.parametrize("written", ["http://shop/", '[{url: "http://shop/"}]', '{url: "http://shop/", status: 200}'])
def test_each_condition_has_a_name(tmp_path: Path, written: str) -> None:
    (file := tmp_path / "p.yaml").write_text(f"{HEAD}stop_when: {written}\n")
    with pytest.raises(Refusal, match="a mistake: stop_when: put each condition under a name"):
        load_profile(str(file))


def test_stop_conditions_need_no_additional_permission(tmp_path: Path) -> None:
    profile = loaded(tmp_path, AT, "token: monitoring/token")
    plain = profile.model_copy(update={"stop_when": {}})
    assert rbac.permissions_in_groups(profile, rbac.permission_groups()) == rbac.permissions_in_groups(
        plain, rbac.permission_groups()
    )
