"""The platform as real processes: PostgreSQL, Redis, the six services and one model. There is no cluster."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import httpx
import psycopg
import yaml
from cryptography.fernet import Fernet
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from psycopg.rows import DictRow, dict_row
from ref_processes import HTTP_CLIENT, Postgres, Program
from ref_testing import COMMON, LOOPBACK_IP, PYTHON, free_port, image_environment, until

from holdfast_examples.bud_stack.tests.small_sidecar import Sidecar

HOME = Path(__file__).parents[1]
OWNERS = ("budapp", "budcluster", "budmetrics")
PASSWORD, OPERATOR = "Aa1-for-tests", "operator@example.com"
PROGRAMS = ("model", "sim", "metrics", "cluster", "app", "gateway")
# The kubeconfig of an unreachable cluster.
NOWHERE = yaml.safe_dump(
    {
        "current-context": "one",
        "contexts": [{"name": "one", "context": {"cluster": "one", "user": "one"}}],
        "clusters": [{"name": "one", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "one", "user": {"token": "what-opens-the-cluster"}}],
    }
)


def _private_key() -> str:
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)  # as in a real deployment
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    ).decode()


class Platform:
    """Starts the platform's processes. They are stopped when `exit_stack` is closed."""

    def __init__(self, folder: Path, logs: Path, exit_stack: ExitStack, *, sidecars: bool = True) -> None:
        assert shutil.which("redis-server"), "Redis is missing: apt-get install redis-server"
        self._logs, self._exit_stack, self.redis_port = logs, exit_stack, free_port()
        passwords = {f"{role.upper()}_PASSWORD": PASSWORD for role in (*OWNERS, "reader", "fault")}
        self.database = Postgres(folder, HOME / "manifests" / "databases.sql", passwords)
        exit_stack.callback(self.database.stop)
        self.start_cache()
        _, settings = yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
        image, ports = image_environment(HOME / "requirements.txt"), {name: str(free_port()) for name in PROGRAMS}
        self._environment = settings["data"] | {
            **image,
            **{f"BUD{name.upper()}_URL": f"http://{LOOPBACK_IP}:{ports[name]}" for name in PROGRAMS[:4]},
            **{f"{name}_PASSWORD": PASSWORD for name in ("POSTGRES", "REDIS", "OPERATOR")},
            **dict.fromkeys(("APP_API_TOKEN", "ENTRANCE_TOKEN"), PASSWORD),
            **dict.fromkeys(("LISTEN", "POSTGRES_HOST", "REDIS_HOST"), LOOPBACK_IP),
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "POSTGRES_PORT": str(self.database.port),
            "REDIS_PORT": str(self.redis_port),
            "JWT_PRIVATE_KEY": _private_key(),
            "FERNET_KEY": Fernet.generate_key().decode(),
            "RECONCILE_S": "0.5",  # shorter than in the manifests, to speed up the tests
            "DRAIN_S": "0",
            "DAPR_URL": "",
        }
        if sidecars:
            sidecar = Sidecar(f"http://{LOOPBACK_IP}:{ports['app']}/notifications", PASSWORD)
            self._environment["DAPR_URL"] = exit_stack.enter_context(sidecar.serving())
        for owner in OWNERS:
            subprocess.run(
                [PYTHON, "-m", "bud_stack.migrate", owner], env=self._environment, check=True, capture_output=True
            )
        self.programs = {name: self._start(name, PORT=port) for name, port in ports.items()}
        self.programs["engine"] = self._start("engine", PORT=str(free_port()), CARD='{"name": "echo", "start_s": 0}')
        for program in self.programs.values():
            until(program.ready)

    def _start(self, name: str, **settings: str) -> Program:
        """Start one of the platform's programs, with these additional environment variables."""
        program = Program(f"bud_stack.{name}", self._logs, self._environment | settings)
        self._exit_stack.callback(program.kill)
        return program

    def start_cache(self) -> None:
        """Start an empty Redis with the start script of its container image."""
        environment = {"PATH": os.environ["PATH"], "REDIS_FOLDER": str(self._logs), "REDIS_PASSWORD": PASSWORD}
        script = ["bash", str(COMMON / "images" / "redis" / "redis-alone.sh"), "--bind", LOOPBACK_IP, "--save", ""]
        self.cache = subprocess.Popen(
            [*script, "--port", str(self.redis_port)], env=environment, stdout=subprocess.DEVNULL
        )
        self._exit_stack.callback(self.cache.kill)

    def run_redis(self, *command: str) -> Any:
        """Run a Redis command, and return its reply. A hash is returned as a dict."""
        client = ["redis-cli", "-h", LOOPBACK_IP, "-p", str(self.redis_port), "-e", "--json", *command]
        environment = {"PATH": os.environ["PATH"], "REDISCLI_AUTH": PASSWORD}
        return json.loads(subprocess.run(client, env=environment, check=True, capture_output=True).stdout)

    def ask(
        self, route: str, token: str = "", body: Any = None, program: str = "app", **options: Any
    ) -> httpx.Response:
        """Send a request such as "GET /users/me" to a program, from a unique client address."""
        method, path = route.split()
        headers = {"x-forwarded-for": secrets.token_hex(4), **options.pop("headers", {})}
        if token:
            headers["authorization"] = f"Bearer {token}"
        return HTTP_CLIENT.request(method, self.programs[program].url + path, json=body, headers=headers, **options)

    def log_in(self, email: str = "") -> Any:
        """Log in, and return the tokens. Without an email address, sign up a new customer first."""
        credentials = {"email": email or f"{secrets.token_hex(4)}@example.com", "password": PASSWORD}
        if not email:
            self.ask("POST /auth/register", body=credentials | {"name": "Anna"}).raise_for_status()
        return self.ask("POST /auth/login", body=credentials).raise_for_status().json()["token"]

    def connection(self) -> psycopg.Connection[DictRow]:
        """Connect to budapp's database as its owner."""
        parameters: Any = {"host": LOOPBACK_IP, "port": self.database.port, "dbname": "budapp", "user": "budapp"}
        return psycopg.connect(**parameters, password=PASSWORD, row_factory=dict_row)

    def rows(self, statement: str, *values: Any) -> list[DictRow]:
        """Run an SQL statement in budapp's database, and return its rows."""
        with self.connection() as connection:
            return connection.execute(statement, values).fetchall()
