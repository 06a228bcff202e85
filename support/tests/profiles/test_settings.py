"""Loading settings, limits and profiles, and the errors for invalid ones."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.base.paths import shipped_dir
from holdfast.base.settings import settings_from
from holdfast.profiles import known_profiles, load_profile, model
from holdfast.profiles.website import Web
from holdfast.profiles.workload import WorkloadSection
from holdfast.stores.postgres.section import PostgresSection


def test_unset_settings_have_their_defaults() -> None:
    settings = settings_from({})
    assert (settings.patience, settings.keep) == (1, "none")
    assert len(settings.run) == 6


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("HOLDFAST_PATIENCE", "much"),
        ("HOLDFAST_PATIENCE", "0"),
        ("HOLDFAST_PATIENCE", "1000"),
        ("KEEP", "some"),
        ("HOLDFAST_RUN", "My Run"),
    ],
)
def test_an_unreadable_value_is_refused_by_name(name: str, value: str) -> None:
    with pytest.raises(Refusal) as refusal:
        settings_from({name: value})
    assert name in str(refusal.value)
    assert refusal.value.exit_code == ExitCode.USAGE


@pytest.mark.parametrize(
    ("patience", "usual", "pace"), [("1", 50, 50), ("2", 50, 25), ("20", 50, 10), ("2", 5, 5), ("0.5", 20, 20)]
)
def test_request_rates_are_lower_on_a_slow_machine(patience: str, usual: float, pace: float) -> None:
    assert settings_from({"HOLDFAST_PATIENCE": patience}).scale_rate(usual) == pace


def test_patience_scales_every_limit() -> None:
    usual, patient = Limits(), Limits().scaled(3)
    assert patient.warm_up == 3 * usual.warm_up
    assert patient.connect == 3 * usual.connect


def test_the_shipped_profiles_can_be_read() -> None:
    for name in known_profiles():
        assert name in load_profile(name).promises


def test_an_unknown_system_is_refused_with_the_closest_known_one() -> None:
    with pytest.raises(Refusal) as refusal:
        load_profile("jewelery-shop")
    assert 'Did you mean "jewelry-shop"?' in str(refusal.value)
    assert refusal.value.exit_code == ExitCode.UNKNOWN_SYSTEM


def written(tmp_path: Path, text: str) -> str:
    file = tmp_path / "own.yaml"
    file.write_text(text)
    return str(file)


ORDERS = """
promises: [postgres]
cluster: {namespace: databases}
postgres:
  orders:
    statefulset: orders-db
    replicas: 3
    service: orders-db
    account: {secret: orders-db-credentials/password, user: postgres, database: postgres}
    patroni: {}
"""


def test_ten_lines_describe_a_database(tmp_path: Path) -> None:
    profile = load_profile(written(tmp_path, ORDERS))
    assert list(profile.entries) == ["orders"]
    assert profile.entry("orders").services == {"orders-db": frozenset({5432})}
    assert profile.unmet_need("postgres.patroni") == ""
    assert profile.unmet_need("redis") == "the profile names no redis"
    with pytest.raises(ValueError, match='no "oven"; it has orders'):
        profile.entry("oven")


@pytest.mark.parametrize(
    ("old", "new", "told"),
    [
        ("namespace:", "namespce:", ["Did you mean 'namespace'? Expected: the namespace of the system."]),
        ("    account: {", "    acount: {", ["postgres.orders has no key 'acount'. Did you mean 'account'?"]),
        (
            "replicas: 3",
            "replicas: many",
            ["postgres.orders.replicas: the value is not valid; expected: the total number"],
        ),
        ("patroni: {}", "patroni: {}\n    most_per_second: 10", ["That key belongs at the top level."]),
        ("patroni: {}", "patroni: {}\n    reaches: [oven]", ["postgres.orders.reaches: there is no 'oven'."]),
        ("replicas: 3", "replicas: x\n    reaches: [order, oven]", ["3 mistakes", "Did you mean 'orders'?"]),
        ("cluster:", "web: {orders: {url: x, workloads: [a]}}\ncluster:", ["two entries", "wrong format", "no 'a'"]),
        ("cluster:", "redis: {a: {statefulset: a, password: open}}\ncluster:", ["redis.a.password", "<secret>/<key>"]),
        (
            "cluster:",
            "limits: {PG-102: {30 seconds: 60 secnods, reason: a}}\ncluster:",
            ["'60 secnods' is not a duration"],
        ),
        ("cluster:", "expected: {PG-102: {until: 31.03.2027, reason: a}}\ncluster:", ["as 2027-03-31"]),
        ("statefulset: orders-db", "cnpg: orders", ["such as {cluster: ...}"]),
        ("service: orders-db", "service: orders-db:sql", ["ports must be numbers"]),
        ("promises: [postgres]", "promises: [{postgres: 1}]", ["promises"]),
        ("secret: orders-db-credentials/password, ", "", ["postgres.orders.account lacks 'secret': <secret>/<key>"]),
        ("promises: [postgres]", "own: {oven: 1}\npromises: [postgres]", ["uses the key 'oven'"]),
        ("promises: [postgres]", "promises: x\nquotas: {}", ["2 mistakes", "promises", "Did you mean 'quota'?"]),
        ("promises: [postgres]", "promises: {}", ["promises: ", "such as [web]"]),
        ("promises: [postgres]", "promises: [postgres, redis]", ["promises names redis, but the profile has no"]),
        ("namespace: databases", "namespace: My Databases", ["cluster.namespace: "]),
        ("replicas: 3", "port: 65536", ["postgres.orders.port: ", "65535"]),
        (
            "replicas: 3",
            "replicas: 3\n    replicas: 1",
            ["postgres.orders has the key 'replicas' twice, in lines 7 and 8"],
        ),
        (ORDERS, "", ["has no keys: at least `promises` is needed"]),
        (ORDERS, "a: [", ["while parsing", "line 2, column 1"]),
    ],
)
def test_every_mistake_is_reported_with_what_is_expected(tmp_path: Path, old: str, new: str, told: list[str]) -> None:
    with pytest.raises(Refusal) as refusal:
        load_profile(written(tmp_path, ORDERS.replace(old, new)))
    assert refusal.value.exit_code == ExitCode.USAGE
    assert [words for words in told if words not in str(refusal.value)] == []


def test_a_profile_may_promise_nothing_but_its_own_features(tmp_path: Path) -> None:
    profile = load_profile(written(tmp_path, ORDERS.replace("promises: [postgres]", "promises: []")))
    assert (profile.promises, profile.title) == ([], "databases")


def test_unambiguous_variants_are_accepted() -> None:
    assert Web(url="https://example.org/").host == "example.org"
    assert WorkloadSection.model_validate({"deployment": "a", "health": "healthz"}).health == "/healthz"
    operated = PostgresSection.model_validate({"cnpg": {"cluster": "orders"}, "account": {"secret": "a/b"}})
    assert list(operated.services) == ["orders-rw"]


def test_every_key_of_a_profile_is_read_by_something() -> None:
    """By its name: as an attribute somewhere in the code, or as a need of some scenario."""
    root = shipped_dir()
    code = [*(root / "steps").rglob("*.py"), *(root / "support").rglob("*.py")]
    texts = [file.read_text() for file in code if not {"tests", "reference"} & set(file.relative_to(root).parts)]
    texts += [file.read_text() for file in (root / "features").rglob("*.feature")]
    read = set(re.findall(r"\.(\w+)", "\n".join(texts)))
    sections = [value for value in vars(model).values() if isinstance(value, type) and issubclass(value, model.Section)]
    keys = {f"{section.__name__}.{key}" for section in sections for key in section.model_fields}
    assert keys
    assert [key for key in sorted(keys) if key.split(".")[1] not in read] == []


def test_the_own_key_is_validated_by_the_systems_model(tmp_path: Path) -> None:
    shop = (Path(__file__).parents[2] / "holdfast_examples/jewelry_shop/profile.yaml").read_text(encoding="utf-8")
    with pytest.raises(Refusal, match="own has no key 'recipts'"):
        load_profile(written(tmp_path, shop.replace("  receipts: true", "  recipts: true")))
