"""`discover` proposes the stores outside the cluster that Services lead to and that pods name, without a password."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.discovery.discover import Discovery, discover
from support.tests.discovery.arrangements import NS, Json, secret
from support.tests.discovery.controllers import installed, manifests, named
from support.tests.discovery.trial import DiscoveryRun

DB, CACHE = "orders.db.example.org", "sessions.cache.example.org"


def documents(*settings: str | Json, more: list[Json] | None = None, file: str = "") -> list[Json]:
    found = [*manifests("ingress-path-prefix"), *(more or [])]
    pod = named(found, "Deployment", "shop")["spec"]["template"]["spec"]
    pairs = (setting.partition("=") for setting in settings if isinstance(setting, str))
    env = [
        *(setting for setting in settings if not isinstance(setting, str)),
        *({"name": k, "value": v} for k, _, v in pairs),
    ]
    pod["containers"][0] |= {"env": env, "volumeMounts": [{"name": "settings", "mountPath": "/etc/shop"}]}
    pod["volumes"] = [{"name": "settings", "configMap": {"name": "settings"}}]
    return [*found, made("ConfigMap", "settings", data={"settings.yaml": file})]


def made(kind: str, name: str, **body: Any) -> Json:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **body}


def alias(name: str, target: str, *ports: int) -> Json:
    spec = {"type": "ExternalName", "externalName": target, "ports": [{"port": port} for port in ports]}
    return made("Service", name, spec=spec)


def seen(found: list[Json]) -> Discovery:
    api = installed(found)
    api.put("namespaces", "data")
    return discover(api.cluster(), NS, "test")


def proposed(found: list[Json]) -> list[str]:
    """Each as <section> <host>:<port>, with a mark where the website does not use it."""
    profile = yaml.safe_load(seen(found).profile())
    (site,) = profile["web"].values()
    return [
        f"{key} {entry['external']['host']}:{entry['external']['port']}{' unused' * (name not in site.get('uses', ()))}"
        for key in ("postgres", "redis", "mysql")
        for name, entry in profile.get(key, {}).items()
        if "external" in entry
    ]


@pytest.mark.parametrize(
    ("settings", "store"),
    [
        ([f"DATABASE_URL=postgres://app:$(PW)@{DB}/app"], f"postgres {DB}:5432"),
        ([f"URL=jdbc:postgresql://{DB}:6432/app?user=app@orders"], f"postgres {DB}:6432"),
        ([f"H={DB}", "URL=postgresql+psycopg://app@$(H):5433/app"], f"postgres {DB}:5433"),
        ([f"DSN=user=app host={DB} dbname=app"], f"postgres {DB}:5432"),
        ([f"Orders=Host={DB};Port=5432;Database=app"], f"postgres {DB}:5432"),
        ([f"PGHOST={DB}.", "PGPORT=25060"], f"postgres {DB}:25060"),
        ([f"DB_HOST={DB}", "DB_PORT=5432"], f"postgres {DB}:5432"),
        ([f"DB_HOST={DB}", "DB_ENGINE=django.db.backends.postgresql"], f"postgres {DB}:5432"),
        (["DB_HOST=a.postgres.database.azure.com"], "postgres a.postgres.database.azure.com:5432"),
        (["POSTGRES_HOST=203.0.113.7"], "postgres 203.0.113.7:5432"),
        (["URL=postgres://[2001:db8::7]:5432/app"], "postgres 2001:db8::7:5432"),
        (["PGHOST=db.internal"], "postgres db.internal:5432"),
        ([f"REDIS_URL=redis://{CACHE}/0", f"BROKER=redis://{CACHE}:6379/1"], f"redis {CACHE}:6379"),
        ([f"REDIS_HOST={CACHE}", f"BROKER=rediss://{CACHE}:6380/1"], f"redis {CACHE}:6380"),
        ([f"SESSIONS={CACHE}:6379"], f"redis {CACHE}:6379"),
    ],
)
def test_an_address_in_the_variables(settings: list[str], store: str) -> None:
    assert proposed(documents(*settings)) == [store]


@pytest.mark.parametrize(
    "file",
    [
        f"production:\n  adapter: postgresql\n  host: {DB}\n  password: hunter2\n",
        f"mail:\n  host: smtp.example.org\n  port: 25\ndb:\n  host: {DB}\n  port: 5432\n",
        f"[postgres]\nhost = {DB}\n",
        f"# url=postgres://old.db.example.org/app\nspring.datasource.url=jdbc:postgresql://${{H:{DB}}}/app\n",
    ],
)
def test_an_address_in_a_mounted_file(file: str) -> None:
    assert proposed(documents(file=file)) == [f"postgres {DB}:5432"]


@pytest.mark.parametrize(
    "settings",
    [
        ["PGHOST=orders"],
        ["PGHOST=orders.data"],
        ["PGHOST=orders-0.orders.data"],
        ["PGHOST=orders.other.svc.cluster.local"],
        ["PGHOST=127.0.0.1"],
        ["PGHOST=198.19.0.1"],  # of a Service
        ["URL=postgres://app@$(FROM_A_SECRET)/app"],
        [f"DB_HOST={DB}"],
        [f"REDIS_SENTINEL_HOST={CACHE}"],
        [f"REDIS_URL=redis://{CACHE}:26379"],
        ["DOCS=https://redis.example.org/postgres"],
        [f"DB_PASSWORD={DB}:5432"],
        ["PGHOST=a.cluster-ro-b.example.org"],
        [f"DATABASE_REPLICA_URL=postgres://{DB}/app"],
        ["REDIS_HOST=clustercfg.a.example.org"],
    ],
)
def test_other_addresses_are_not_taken_for_external_stores(settings: list[str]) -> None:
    assert proposed(documents(*settings)) == []


@pytest.mark.parametrize(
    "settings",
    [[f"DB_HOST={DB}", "DB_PORT=3306"], [f"URL=mysql://app@{DB}/postgres"], [f"DSN=mysql:host={DB};dbname=app"]],
)
def test_a_mysql_is_not_taken_for_a_postgresql(settings: list[str]) -> None:
    assert proposed(documents(*settings)) == [f"mysql {DB}:3306"]


@pytest.mark.parametrize(
    ("service", "settings", "stores"),
    [
        (alias("db", DB, 5432), ["DB_HOST=db"], [f"postgres {DB}:5432"]),
        (alias("db", DB, 5432), ["ORDERS=db"], [f"postgres {DB}:5432"]),
        (alias("db", DB, 5432), [], [f"postgres {DB}:5432 unused"]),
        (alias("db", DB), [f"URL=postgres://db.{NS}.svc:6432/app", f"PGHOST={DB}"], [f"postgres {DB}:6432"]),
        (alias("redis", f"{CACHE}."), ["CACHE_HOST=redis"], [f"redis {CACHE}:6379"]),
        (alias("db", DB, 3306), ["DB_HOST=db"], [f"mysql {DB}:3306"]),
        (alias("db", DB, 1433), ["DB_HOST=db"], []),
        (alias("payments", "api.example.org", 443), ["PAYMENTS_HOST=payments"], []),
        (alias("postgres", "orders.data.svc.cluster.local", 5432), ["PGHOST=postgres"], []),
    ],
)
def test_an_external_name(service: Json, settings: list[str], stores: list[str]) -> None:
    assert proposed(documents(*settings, more=[service])) == stores


@pytest.mark.parametrize("kind", ["Endpoints", "EndpointSlice"])
@pytest.mark.parametrize(("address", "outside"), [("203.0.113.7", True), ("198.18.0.10", False)])
def test_a_service_without_selector(kind: str, address: str, outside: bool) -> None:
    ends = made(kind, "db", subsets=[{"addresses": [{"ip": address}]}])
    if kind == "EndpointSlice":
        metadata = {"name": "db-1", "labels": {"kubernetes.io/service-name": "db"}}
        ends = made(kind, "", apiVersion="discovery.k8s.io/v1", metadata=metadata, endpoints=[{"addresses": [address]}])
    more = [made("Service", "db", spec={"ports": [{"port": 5432}]}), ends]
    assert proposed(documents("DB_HOST=db", more=more)) == [f"postgres db.{NS}.svc:5432"] * outside


@pytest.mark.parametrize(
    "setting",
    [
        f"URL=postgres://app:hunter2@{DB}/app",
        f"URL=postgres://app:hunter2@hunter2.a.b/hunter2#?hunter2@{DB}/app",
        f"URL=postgres://{DB}/app?password=hunter2",
        f"DSN=host={DB} dbname=app password='x user=hunter2'",
        f"URL=redis://hunter2@{CACHE}",
        f"URL=redis://hunter2:@{CACHE}",
        f"URL=rediss://:hunter2@{CACHE}",
    ],
)
def test_no_password_is_copied(setting: str) -> None:
    found = seen(documents(setting, "PGPASSWORD=hunter2", "REDIS_PASSWORD=hunter2"))
    told = "\n".join([*found.lines(), found.profile()])
    assert "external" in told
    assert "hunter2" not in told
    assert "the Secret with its password, because no setting refers to one" in told


def test_the_profile_has_the_accounts_and_can_be_read(tmp_path: Path) -> None:
    secrets = [{"name": "PW", **secret("shop", "db")}, {"name": "REDIS_PASSWORD", **secret("shop", "cache")}]
    urls = f"DATABASE_URL=postgres://app:$(PW)@{DB}/shop?sslmode=require", f"REDIS_URL=rediss://{CACHE}:6380"
    profile = DiscoveryRun(documents(*secrets, *urls), tmp_path).profile
    database, cache = profile.postgres["orders"], profile.redis["sessions"]
    assert (database.account.secret, database.account.user, database.account.database) == ("shop/db", "app", "shop")
    assert (cache.password, bool(cache.tls), bool(database.tls)) == ("shop/cache", True, True)
    assert (profile.site.uses, profile.promises) == (["orders", "sessions"], ["postgres", "redis", "web"])


def test_a_guess_is_marked() -> None:
    assert (
        "fill in what could not be detected: secret, database"
        in seen(documents(f"PGHOST={DB}", "PGUSER=app")).profile()
    )


def test_an_address_in_a_secret_is_reported_but_not_read() -> None:
    kept = made("Secret", "shop", stringData={"url": f"postgres://app:hunter2@{DB}/app"})
    found = seen(documents({"name": "DATABASE_URL", **secret("shop", "url")}, more=[kept]))
    assert DB not in found.profile()
    assert any("the address in DATABASE_URL, which is in a Secret" in line for line in found.lines())


@pytest.mark.parametrize(
    ("setting", "is_elsewhere"),
    [
        ("DATABASE_URL=postgres://app@orders.data/shop", True),
        ("DB_HOST=orders-0.orders.data.svc.cluster.local", True),
        ("DB_HOST=nearby", True),
        ("DB_HOST=orders.com", False),
        ("MODULE=orders.data", False),
    ],
)
def test_a_service_in_another_namespace_is_pointed_out(setting: str, is_elsewhere: bool) -> None:
    found = seen(documents(setting, more=[alias("nearby", "orders.data.svc.cluster.local")]))
    assert ("the Service orders in the namespace" in " ".join(" ".join(found.lines()).split())) == is_elsewhere
