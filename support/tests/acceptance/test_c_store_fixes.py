"""A PostgreSQL or a Redis gets every printed fix in turn. Its scenarios then pass, and the team's data is intact."""

from __future__ import annotations

from contextlib import contextmanager

import pytest
import yaml

from holdfast.findings import rules
from holdfast.profiles.files import file_of
from holdfast.stores.postgres import rules as postgres
from holdfast.stores.redis import rules as redis
from support.tests.acceptance.advice.manifests import EPHEMERAL_DATA, VALKEY, deploy, move_to_claim
from support.tests.acceptance.advice.trial import SETTLE_S, Trial
from support.tests.acceptance.conftest import HOLDFAST, within
from support.tests.acceptance.harm.team_data import Store

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes, pytest.mark.usefixtures("_examples_asleep")]

FILL_TABLE = "CREATE TABLE invoices AS SELECT id, md5(random()::text) AS text FROM generate_series(1, 1000) id"
CHECKSUM = "SELECT count(*), md5(string_agg(text, '' ORDER BY id)) FROM invoices"
KEYS = [f"invoice:{number}" for number in range(200)]
FILL_KEYS = "MSET " + " ".join(f"{key} {key}" for key in KEYS)
READ_KEYS = "MGET " + " ".join(KEYS)
POSTGRES = {
    "name": "postgres",
    "image": "localhost/holdfast/postgres:1",
    "args": ["postgres-alone"],
    "ports": [{"name": "postgresql", "containerPort": 5432}],
    "volumeMounts": [
        {"name": "data", "mountPath": "/var/lib/postgresql/data"},
        {"name": "run", "mountPath": "/run/postgresql"},
        {"name": "sql", "mountPath": "/etc/postgres"},
    ],
    "readinessProbe": {"exec": {"command": ["pg_isready", "-h", "127.0.0.1"]}, "periodSeconds": 2, "timeoutSeconds": 5},
    "resources": {"requests": {"cpu": "100m"}},
}


@pytest.fixture(autouse=True)
def _embedded(monkeypatch):
    monkeypatch.setenv("HOLDFAST_PLATFORM", "embedded")


@contextmanager
def set_up(run, folder, name):
    delivered = run(HOLDFAST, "up", "--with", name)
    assert delivered.code == 0, delivered.problem
    try:
        yield Trial(run, folder, yaml.safe_load(file_of(name).read_text()))
    finally:
        run(HOLDFAST, "down", "--with", name)


def fix_budget(trial, name):
    trial.fix("no-disruption-budget")
    trial.patch(f"pdb/{name}", {"maxUnavailable": 0})
    trial.fix("budget-blocks-drain")


def scale_down_and_fix(trial, entry, name):
    trial.patch(f"statefulset/{name}", {"replicas": 2})
    trial.wait_for(f"statefulset/{name}")
    trial.paste(trial.advice_for(entry, rules.INCOMPLETE.found("too few").of(name, replicas="3")))


def fix_session_commit(trial, database, pod):
    statement = "ALTER DATABASE postgres SET synchronous_commit = "
    database.ask(trial.cluster, statement + "off")
    assert database.ask(trial.cluster, "SHOW synchronous_commit") == "off"
    trial.paste(trial.advice_for("orders", postgres.EARLY_COMMIT.found("off").of(pod=pod, sql=statement + "on")))


def test_fixes_under_patroni(run, tmp_path):
    with set_up(run, tmp_path, "patroni") as trial:
        database = Store(trial.namespace, "orders-db", "postgres")
        database.ask(trial.cluster, FILL_TABLE)
        checksum = database.ask(trial.cluster, CHECKSUM)
        assert checksum.startswith("1000|")
        scale_down_and_fix(trial, "orders", "orders-db")

        (resume,) = trial.advice_for("orders", rules.PAUSED.found("paused"))
        patronictl = resume.copy.removesuffix("resume --wait")
        trial.shell(f"{patronictl} edit-config --force -p synchronous_commit=off && {patronictl} pause --wait")
        trial.paste([resume])
        assert within(SETTLE_S, lambda: database.ask(trial.cluster, "SHOW synchronous_commit") == "off")
        for rule in (postgres.EARLY_COMMIT, postgres.UNBOUNDED_SLOT, postgres.ASYNCHRONOUS, rules.SLOW_FAILOVER):
            trial.paste(trial.advice_for("orders", rule.found("seen")))
        assert within(SETTLE_S, lambda: database.ask(trial.cluster, "SHOW synchronous_standby_names"))
        assert database.ask(trial.cluster, "SHOW synchronous_commit") == "on"
        (primary,) = trial.cluster.list("pods", trial.namespace, "role=primary")
        fix_session_commit(trial, database, primary["metadata"]["name"])
        trial.patch("service/orders-db", {"selector": {"role": None}})
        trial.paste(trial.advice_for("orders", postgres.WRITES_REACH_REPLICAS.found("seen").of(service="orders-db")))

        trial.assert_passes("--tags", "@smoke or @PG-112 or @PG-103")
        assert database.ask(trial.cluster, CHECKSUM) == checksum


def test_fixes_under_sentinel(run, tmp_path):
    with set_up(run, tmp_path, "sentinel") as trial:
        cache = Store(trial.namespace, "redis")
        assert cache.ask(trial.cluster, FILL_KEYS) == "OK"
        scale_down_and_fix(trial, "sessions", "redis")
        fix_budget(trial, "redis")
        trial.paste(trial.advice_for("sessions", redis.WRITES_WITHOUT_REPLICA.found("seen")))
        live, _ = trial.advice_for("sessions", rules.SLOW_FAILOVER.found("30 s"))
        trial.paste([live])
        trial.assert_passes("--tags", "@RD-103 or @RD-110")
        trial.assert_passes("--tags", "@RD-111")
        assert cache.ask(trial.cluster, READ_KEYS).split() == KEYS


@pytest.mark.usefixtures("_images_of_single")
def test_fixes_of_single_servers(run, tmp_path):
    account = {"secret": "db/password", "user": "postgres", "database": "postgres"}
    profile = {
        "promises": ["postgres", "redis"],
        "cluster": {"namespace": "fixes-single"},
        "postgres": {"orders": {"statefulset": "db", "service": "db", "account": account}},
        "redis": {"sessions": {"statefulset": "store", "service": "store"}},
    }
    with Trial(run, tmp_path, profile).in_new_namespace() as trial:
        database = Store(trial.namespace, "db", "postgres")
        checksum = fix_single_postgres(trial, database)
        fix_single_valkey(trial)
        trial.assert_passes("--tags", "@PG-111 or @PG-112 or @RD-108")
        assert database.ask(trial.cluster, CHECKSUM) == checksum
        assert ask_valkey(trial, READ_KEYS) == KEYS


def fix_single_postgres(trial, database):
    """Start it on an emptyDir and apply its fixes. Return the checksum that its table had at first."""
    trial.kubectl("create", "secret", "generic", "db", "--from-literal=password=only-for-tests")
    trial.kubectl("create", "configmap", "sql", "--from-literal=a.sql=ALTER ROLE postgres PASSWORD 'only-for-tests'")
    volumes = [{"name": "run", "emptyDir": {}}, {"name": "sql", "configMap": {"name": "sql"}}]
    user = {"runAsUser": 10002, "fsGroup": 10002}
    deploy(trial, "StatefulSet", "db", POSTGRES, volumes=[*volumes, EPHEMERAL_DATA], securityContext=user)
    database.ask(trial.cluster, FILL_TABLE)
    checksum = database.ask(trial.cluster, CHECKSUM)
    assert checksum.startswith("1000|")

    save, move, restore = trial.advice("data-not-on-volume")
    assert "--cascade=orphan" in move.text
    trial.paste([save])
    move_to_claim(trial, "db")
    trial.paste([restore])

    database.ask(trial.cluster, "ALTER SYSTEM SET fsync = off")
    database.ask(trial.cluster, "SELECT pg_reload_conf(), pg_create_physical_replication_slot('forgotten', true)")
    for rule in (postgres.EARLY_COMMIT, postgres.UNBOUNDED_SLOT):
        trial.paste(trial.advice_for("orders", rule.found("seen")))
    fix_session_commit(trial, database, "db-0")
    return checksum


def ask_valkey(trial, command):
    return trial.cluster.exec(trial.namespace, "store-0", ["valkey-cli", *command.split()]).stdout.split()


def fix_single_valkey(trial):
    user = {"fsGroup": 10001}
    deploy(trial, "StatefulSet", "store", VALKEY, volumes=[EPHEMERAL_DATA], securityContext=user)
    assert ask_valkey(trial, FILL_KEYS) == ["OK"]
    save, _, restore = trial.advice("data-not-on-volume")
    trial.paste([save])
    move_to_claim(trial, "store")
    trial.shell(restore.copy, exit_codes=(0, 137))
    assert within(SETTLE_S, lambda: trial.pods("store")[0]["status"]["containerStatuses"][0]["restartCount"])
    trial.wait_for("statefulset/store")
    trial.fix("redis-no-aof")
