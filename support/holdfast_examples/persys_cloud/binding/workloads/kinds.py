"""What customers order, in the words of the features."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, Cloud, Order

Kind = Callable[[Cloud], Order]
CONTAINER, COMPOSE, REPOSITORY = "docker-container", "docker-compose", "git-compose"
VARIABLES, VOLUME = "/cgi-bin/env", "/cgi-bin/volume"  # pages of the web server
_PAGES = {"main": "persys-web 1", "blue": "persys-web 2"}  # what the service of each branch says
_KILLED = 137  # 128 + SIGKILL: how a container ends that takes more memory than it may
_BAD_END = 3  # any exit code but 0
_MUCH = 5_000_000  # bytes of output
_MOST = 0.6  # of the memory of a server: two such workloads do not fit


def plain(cloud: Cloud, **more: Any) -> dict[str, Any]:
    """An order of a web server that publishes no port; a field that is None is left out."""
    body = {"id": cloud.new_id(), "name": "acceptance test", "type": CONTAINER, "image": cloud.own.web_image, **more}
    return {name: value for name, value in body.items() if value is not None}


def only_on(server: str) -> dict[str, str]:
    """The labels that only this server has."""
    return {"node": server}


def web_server(cloud: Cloud, port: int = 0, **more: Any) -> Order:
    """It serves its first page on a port of its server."""
    port = port or cloud.new_port()
    return Order(plain(cloud, ports=[f"{port}:80"], **more), pages=[(port, "/", _PAGES["main"])])


def with_every_setting(cloud: Cloud) -> Order:
    """One of its variables is a secret of the customer."""
    server, planted = cloud.engines.servers()[0], f"planted-{secrets.token_hex(12)}"
    order = web_server(
        cloud,
        command=["/bin/web", "--as-ordered"],
        envVars={"GREETING": "good morning, a=b", "API_KEY": planted},
        volumes=["data:/data"],
        labels=only_on(server),
        resources={"cpu_usage": 0.25, "memory_usage": 48},  # others than those of an order that names none
    )
    order.pages = [*order.pages, (order.pages[0][0], VARIABLES, f"API_KEY={planted}")]
    return order


def job(cloud: Cloud, code: int = 0, **variables: int) -> Order:
    """It prints and waits as the variables say, and ends with this code."""
    told = {name: str(value) for name, value in (variables | {"EXIT_CODE": code}).items()}
    body = plain(cloud, image=cloud.own.job_image, envVars=told, restartPolicy="no")
    return Order(body, FAILED if code else COMPLETED, exit_code=code, cause=f"exit code {code}" if code else "")


def compose_folder(cloud: Cloud) -> Order:
    """Two services, each of which shows two variables."""
    ports = {"WEB_PORT": cloud.new_port(), "WORKER_PORT": cloud.new_port()}
    shown = {"DB_HOST": "db.example.org", "API_KEY": secrets.token_hex(8)}
    variables = shown | {name: str(port) for name, port in ports.items()}
    body = plain(cloud, type=COMPOSE, image=None, composeDir=cloud.own.compose_folder, envVars=variables)
    pages = [(port, VARIABLES, f"{name}={value}") for port in ports.values() for name, value in shown.items()]
    return Order(body, services=len(ports), pages=pages)


def repository(cloud: Cloud, branch: str = "main", seconds: int = 0) -> Order:
    """The service of a branch; cloning takes so many seconds. A branch that is not there fails."""
    demand_open(cloud.profile, "repositories")
    port, body = cloud.new_port(), plain(cloud, type=REPOSITORY, image=None, branch=branch)
    way = f"slow-{seconds * 1000}-{body['id']}"  # milliseconds
    body |= {"gitRepo": f"{cloud.own.github}/git/{way}/test/repo.git", "envVars": {"WEB_PORT": str(port)}}
    if branch not in _PAGES:
        return Order(body, FAILED, cause=branch)
    return Order(body, pages=[(port, "/", _PAGES[branch])], fetched_by=way, slow=seconds > 0)


def _greedy(cloud: Cloud) -> Order:
    order = job(cloud, _KILLED)
    order.body["command"] = ["tail", "/dev/zero"]  # it keeps a line that never ends
    return order


def _large(cloud: Cloud) -> Order:
    name, server = min(cloud.servers().items())
    return web_server(
        cloud,
        labels=only_on(name),
        volumes=["data:/data"],
        resources={"memory_usage": int(_MOST * server["totalMemory"])},
    )


def _half_broken(cloud: Cloud) -> Order:
    services = {"first": {"image": cloud.own.web_image}, "second": {"image": cloud.own.missing_image}}
    body = plain(cloud, type=COMPOSE, image=None, compose=json.dumps({"services": services}))
    return Order(body, FAILED, services=len(services), cause=cloud.own.missing_image)


def _ending_at_once(cloud: Cloud) -> Order:
    order = job(cloud, _BAD_END)
    order.body["restartPolicy"] = "always"
    return order


def _unknown_image(cloud: Cloud) -> Order:
    return Order(plain(cloud, image=cloud.own.missing_image), FAILED, cause=cloud.own.missing_image)


KINDS: Mapping[str, Kind] = {
    "a web server": web_server,
    "a web server with settings of every kind": with_every_setting,
    "a web server that takes most of a server": _large,
    "a job that ends well": partial(job, PRINT_LINES=20, RUN_SECONDS=2),
    "a job that ends with an error": partial(job, code=_BAD_END, PRINT_LINES=7, RUN_SECONDS=2),
    "a job that prints 5 MB": partial(job, PRINT_BYTES=_MUCH, PRINT_LINES=5),
    "a job that takes more memory than was ordered": _greedy,
    "the services of a compose file": compose_folder,
    "two services of which one cannot start": _half_broken,
    "the main branch of a repository": repository,
    "another branch of a repository": partial(repository, branch="blue"),
    "a branch that does not exist": partial(repository, branch="no-such-branch"),
    "an image that does not exist": _unknown_image,
    "a program that ends at once": _ending_at_once,
}
EVERY_KIND: tuple[Kind, ...] = (web_server, compose_folder, repository)
# Several of them; the first kind is taken first, then the next, and so on in turn.
SEVERAL: Mapping[str, tuple[Kind, ...]] = {
    "web servers": (web_server,),
    "workloads of all kinds": EVERY_KIND,
    "slow repositories": (partial(repository, seconds=20),),
    "web servers, jobs of a minute and repositories that take half a minute": (
        web_server,
        partial(job, RUN_SECONDS=60),
        web_server,
        partial(repository, seconds=30),
    ),
}
