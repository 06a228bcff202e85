"""The gRPC health check (grpc.health.v1): the status that a pod reports, and whether it can be trusted."""

from __future__ import annotations

import base64

from holdfast.observer.clients.http import HttpRequest
from holdfast.observer.observer import Observer

SERVING = "SERVING"
_CHECK = "/grpc.health.v1.Health/Check"
_STATUSES = ("UNKNOWN", SERVING, "NOT_SERVING", "SERVICE_UNKNOWN")  # in the order of their protobuf numbers
_NONEXISTENT_SERVICE = "nobody.has.made.this.Service"


def query_status(observer: Observer, address: str, within: float, service: str = "") -> str:
    """Call the gRPC health check at `address`, and return the status, such as "SERVING".

    An empty `service` asks about the whole server. If the call fails, return its gRPC code or error message.
    """
    name = service.encode()
    message = b"\n" + bytes([len(name)]) + name if name else b""  # field 1 of the request, a string
    request = HttpRequest("POST", _CHECK, base64.b64encode(message).decode())
    (response,) = observer.ask_grpc(f"http://{address}", [request], within=within)
    if not response.status and response.duration >= within:
        return f"the gRPC health check did not respond within {within:g} s"
    if response.status != 200:  # every successful call has this status
        return response.error or str(response.json()["error"]["code"])
    body = base64.b64decode(response.text)
    number = body[-1] if body else 0  # field 1 of the response; protobuf leaves out a zero
    return _STATUSES[number]


def check_health(observer: Observer, address: str, within: float, service: str = "") -> str:
    """Return what is wrong with a server's health check, or an empty string.

    The server must report SERVING for itself or this service, and NOT_FOUND for a service that does not exist.
    """
    status = query_status(observer, address, within, service)
    if not status.isupper():  # statuses and codes are in capitals, so this is a connection error
        return status
    if status != SERVING:
        return f"reports the gRPC health status {status} for {service or 'itself'}"

    nonexistent_status = query_status(observer, address, within, _NONEXISTENT_SERVICE)
    if nonexistent_status == "NOT_FOUND":
        return ""
    if nonexistent_status == SERVING:
        return "has an unreliable gRPC health check: it reports SERVING even for a service that does not exist"
    return f"reports {nonexistent_status} instead of NOT_FOUND for a gRPC service that does not exist"
