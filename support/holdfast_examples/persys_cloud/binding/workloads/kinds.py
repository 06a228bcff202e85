"""Builds an order for each kind of workload that the features name."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, ORDER_NAME, Cloud, Order

OrderFactory = Callable[[Cloud], Order]
CONTAINER, COMPOSE, REPOSITORY = "docker-container", "docker-compose", "git-compose"
ENV_PAGE, VOLUME_PAGE = "/cgi-bin/env", "/cgi-bin/volume"  # pages of the web server
_PAGE_TEXT_BY_BRANCH = {"main": "persys-web 1", "blue": "persys-web 2"}
_OOM_EXIT_CODE = 137  # 128 + SIGKILL
_ERROR_EXIT_CODE = 3  # any code but 0
_LARGE_OUTPUT_BYTES = 5_000_000
_LARGE_MEMORY_SHARE = 0.6  # two such workloads do not fit on one server


def order_body(cloud: Cloud, **overrides: Any) -> dict[str, Any]:
    """Return the JSON body of an order for a web server without published ports. Fields set to None are left out."""
    body = {
        "id": cloud.new_id(),
        "name": ORDER_NAME,
        "type": CONTAINER,
        "image": cloud.own.web_image,
        **overrides,
    }
    return {name: value for name, value in body.items() if value is not None}


def web_server(cloud: Cloud, port: int = 0, **overrides: Any) -> Order:
    """Build an order for a web server that is published on `port`, or on a random port if that is 0."""
    port = port or cloud.new_port()
    return Order(
        order_body(cloud, ports=[f"{port}:80"], **overrides), pages=[(port, "/", _PAGE_TEXT_BY_BRANCH["main"])]
    )


def with_every_setting(cloud: Cloud) -> Order:
    """Build an order for a web server that uses every setting, including a variable with a secret."""
    secret = f"planted-{secrets.token_hex(12)}"
    order = web_server(
        cloud,
        command="/bin/web --as-ordered",
        envVars={"GREETING": "good morning, a=b", "API_KEY": secret},
        resources={"cpu_usage": 0.25, "memory_usage": 48},  # different from the defaults
    )
    order.body["labels"] = cloud.pinning_labels(cloud.engines.servers()[0])
    order.body["volumes"] = [f"{order.id}-data:/data"]  # the published product shares a volume between orders by name
    order.pages = [*order.pages, (order.pages[0][0], ENV_PAGE, f"API_KEY={secret}")]
    return order


def job(cloud: Cloud, code: int = 0, **variables: int) -> Order:
    """Build an order for a job that exits with `code`. The environment `variables` set its output and duration."""
    environment = {name: str(value) for name, value in (variables | {"EXIT_CODE": code}).items()}
    body = order_body(cloud, image=cloud.own.job_image, envVars=environment, restartPolicy="no")
    return Order(
        body, FAILED if code else COMPLETED, exit_code=code, expected_reason=f"exit code {code}" if code else ""
    )


def compose_folder(cloud: Cloud) -> Order:
    """Build an order for the Compose folder on the servers, whose two services must each show two variables."""
    ports = {"WEB_PORT": cloud.new_port(), "WORKER_PORT": cloud.new_port()}
    checked_variables = {"DB_HOST": "db.example.org", "API_KEY": secrets.token_hex(8)}
    variables = checked_variables | {name: str(port) for name, port in ports.items()}
    body = order_body(cloud, type=COMPOSE, localPath=cloud.own.compose_folder)
    body["envVars"] = variables | {"WORKLOAD_ID": body["id"]}
    pages = []
    for port in ports.values():
        pages += [(port, ENV_PAGE, f"{name}={value}") for name, value in checked_variables.items()]
    return Order(body, service_count=len(ports), pages=pages)


def repository(cloud: Cloud, branch: str = "main", seconds: int = 0) -> Order:
    """Build an order for a Git branch that takes `seconds` to clone. An unknown branch is expected to fail."""
    needs_stub = cloud.own.repositories or seconds or branch != "main"
    require_capabilities(cloud.profile, "repositories" if needs_stub else "repository")
    port, body = cloud.new_port(), order_body(cloud, type=REPOSITORY, gitBranch=branch)
    clone_marker = f"slow-{seconds * 1000}-{body['id']}" if needs_stub else ""  # milliseconds
    body["gitRepo"] = f"{cloud.own.github}/git/{clone_marker}/test/repo.git" if needs_stub else cloud.own.repository
    body["envVars"] = {"WEB_PORT": str(port), "WORKLOAD_ID": body["id"]}
    if branch not in _PAGE_TEXT_BY_BRANCH:
        return Order(body, FAILED, expected_reason=branch)
    return Order(
        body, pages=[(port, "/", _PAGE_TEXT_BY_BRANCH[branch])], clone_marker=clone_marker, starts_slowly=seconds > 0
    )


def _out_of_memory_job(cloud: Cloud) -> Order:
    """Build an order for a job that exceeds its memory limit and is killed."""
    require_capabilities(cloud.profile, "example_servers")  # without a memory limit, it would exhaust its server
    order = job(cloud, _OOM_EXIT_CODE)
    order.body["command"] = "tail /dev/zero"  # buffers an endless line
    return order


def _large_web_server(cloud: Cloud) -> Order:
    """Build an order for a web server that reserves most of the first server's memory."""
    name, server = min(cloud.servers().items())
    return web_server(
        cloud,
        labels=cloud.pinning_labels(name),
        volumes=["data:/data"],
        resources={"memory_usage": int(_LARGE_MEMORY_SHARE * server["totalMemory"])},
    )


def _partly_broken_compose(cloud: Cloud) -> Order:
    """Build an order for two Compose services, one of which has an image that does not exist."""
    services = {"first": {"image": cloud.own.web_image}, "second": {"image": cloud.own.missing_image}}
    body = order_body(cloud, type=COMPOSE, image=None, compose=json.dumps({"services": services}))
    return Order(body, FAILED, service_count=len(services), expected_reason=cloud.own.missing_image)


def _crash_looping_job(cloud: Cloud) -> Order:
    """Build an order for a program that fails immediately and is always restarted."""
    order = job(cloud, _ERROR_EXIT_CODE)
    order.body["restartPolicy"] = "always"
    return order


def _unknown_image(cloud: Cloud) -> Order:
    """Build an order that must fail because its image does not exist."""
    return Order(order_body(cloud, image=cloud.own.missing_image), FAILED, expected_reason=cloud.own.missing_image)


KINDS: Mapping[str, OrderFactory] = {
    "a web server": web_server,
    "a web server with its own command, variables, volume and size": with_every_setting,
    "a web server that takes most of a server": _large_web_server,
    "a job that succeeds": partial(job, PRINT_LINES=20, RUN_SECONDS=2),
    "a job that ends with an error": partial(job, code=_ERROR_EXIT_CODE, PRINT_LINES=7, RUN_SECONDS=2),
    "a job that runs for 20 seconds": partial(job, PRINT_LINES=20, RUN_SECONDS=20),
    "a job that prints 5 MB": partial(job, PRINT_BYTES=_LARGE_OUTPUT_BYTES, PRINT_LINES=5),
    "a job that takes more memory than was ordered": _out_of_memory_job,
    "the services of a compose file": compose_folder,
    "two services of which one cannot start": _partly_broken_compose,
    "the main branch of a repository": repository,
    "another branch of a repository": partial(repository, branch="blue"),
    "a branch that does not exist": partial(repository, branch="no-such-branch"),
    "an image that does not exist": _unknown_image,
    "a program that crashes at once": _crash_looping_job,
}
EVERY_KIND: tuple[OrderFactory, ...] = (web_server, compose_folder, repository)
# Step text -> the kinds of workload that a batch of orders cycles through.
BATCH_KINDS: Mapping[str, tuple[OrderFactory, ...]] = {
    "web servers": (web_server,),
    "workloads of all kinds": EVERY_KIND,
    "workloads from slow repositories": (partial(repository, seconds=20),),
    "quick and slow workloads": (
        web_server,
        partial(job, RUN_SECONDS=60),
        web_server,
        partial(repository, seconds=30),
    ),
}
