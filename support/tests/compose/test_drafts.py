"""`holdfast init --compose` on services as published projects declare them."""

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.discovery.compose.draft import draft_profile
from holdfast.discovery.compose.services import DeclaredProject, DeclaredService
from holdfast.profiles import load_profile

PASSWORD = "tulip-4711"


@pytest.fixture
def drafted(tmp_path):
    def draft(**services):
        declared = [DeclaredService(name, body) for name, body in services.items()]
        result = draft_profile(DeclaredProject("shop", declared, [], is_running=True))
        (tmp_path / "draft.yaml").write_text(result.profile())
        load_profile(str(tmp_path / "draft.yaml"))
        assert PASSWORD not in result.profile() + "".join(result.lines())
        return yaml.safe_load(result.profile())

    return draft


def service(image, command="", ports=(), **environment):
    published = [{"target": port, "published": str(port)} for port in ports]
    return {"image": image, "command": command, "ports": published, "environment": environment}


@pytest.mark.parametrize(
    ("body", "section", "keys"),
    [
        (
            service("postgis/postgis:16", POSTGRES_PASSWORD_FILE="/run/secrets/db", POSTGRES_USER="app"),
            "postgres",
            {"account": {"secret": "store/POSTGRES_PASSWORD", "user": "app", "database": "postgres"}},
        ),
        (
            service("postgres", "-p 5433", POSTGRES_HOST_AUTH_METHOD="trust"),
            "postgres",
            {"port": 5433, "account": {"secret": "", "user": "postgres", "database": "postgres"}},
        ),
        (service("redis:7", f"--requirepass {PASSWORD}"), "redis", {"password": "store/--requirepass"}),
        (service("redis:7", REDIS_PASSWORD=PASSWORD), "redis", {}),  # that image ignores the variable
        (service("team/cache", "docker-entrypoint.sh redis-server --port 6380"), "redis", {"port": 6380}),
        (service("bitnami/redis", REDIS_PASSWORD=PASSWORD), "redis", {"password": "store/REDIS_PASSWORD"}),
        (
            service("mariadb:11", MARIADB_USER="app", MARIADB_PASSWORD=PASSWORD, MARIADB_DATABASE="shop"),
            "mysql",
            {"account": {"secret": "store/MARIADB_PASSWORD", "user": "app", "database": "shop"}},
        ),
        (
            service("mongo:7", MONGO_INITDB_ROOT_USERNAME="admin", MONGO_INITDB_ROOT_PASSWORD=PASSWORD),
            "mongodb",
            {"account": {"secret": "store/MONGO_INITDB_ROOT_PASSWORD", "user": "admin"}},
        ),
        (
            service("rabbitmq:4-management", RABBITMQ_DEFAULT_USER="app", RABBITMQ_DEFAULT_PASS=PASSWORD),
            "rabbitmq",
            {"user": "app", "password": "store/RABBITMQ_DEFAULT_PASS"},
        ),
        (
            service("apache/kafka:4", KAFKA_ADVERTISED_LISTENERS="HOST://localhost:9092,IN://store:19092"),
            "kafka",
            {"port": 19092},
        ),
    ],
)
def test_a_store_is_drafted_with_a_reference_to_its_password(drafted, body, section, keys):
    assert drafted(store=body)[section] == {"store": {"service": "store", **keys}}


def test_a_proxy_and_its_application_are_one_website_and_tools_are_left_out(drafted):
    profile = drafted(
        proxy=service("nginx", ports=[80]) | {"depends_on": {"app": {}}},
        app=service("shop", DATABASE_URL=f"postgres://cache:{PASSWORD}@db/shop") | {"expose": ["8000"]},
        worker=service("shop", "celery -A shop worker") | {"expose": ["8000"]},
        db=service("postgres", POSTGRES_PASSWORD=PASSWORD),
        cache=service("redis"),
        adminer=service("adminer", ports=[8080]),
    )
    assert profile["workloads"] == {
        "proxy": {"service": "proxy", "port": 80},
        "app": {"service": "app", "port": 8000},
        "worker": {"service": "worker"},
    }
    (site,) = profile["web"].values()
    assert (site["url"], site["address"]) == ("http://localhost", "proxy:80")
    assert (site["workloads"], site["uses"]) == (["proxy", "app"], ["db"])


def test_a_project_without_anything_to_test_is_refused(drafted):
    with pytest.raises(Refusal, match="has no service that holdfast can test"):
        drafted(search=service("elasticsearch:8"))
