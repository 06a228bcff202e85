"""The gRPC health check (grpc.health.v1): the status that a pod reports, and whether it can be trusted."""

from __future__ import annotations

import base64

from holdfast.clients.http import Call
from holdfast.observer.observer import Observer

SERVING = "SERVING"
_CHECK = "/grpc.health.v1.Health/Check"
_STATES = ("UNKNOWN", SERVING, "NOT_SERVING", "SERVICE_UNKNOWN")  # by their numbers
_NOBODY = "nobody.has.made.this.Service"


def say(observer: Observer, address: str, within: float, service: str = "") -> str:
    """The status that host:port reports for a service, or for the server; else the status code or the error."""
    name = service.encode()
    message = b"\n" + bytes([len(name)]) + name if name else b""  # field 1 of the request, a string
    question = Call("POST", _CHECK, base64.b64encode(message).decode())
    (came,) = observer.ask_grpc(f"http://{address}", [question], within=within)
    if not came.status and came.duration >= within:
        return f"the health answer came too late: none within {within:g} s"
    if came.status != 200:  # the only status of an answer
        return came.error or str(came.json()["error"]["code"])
    return _STATES[(base64.b64decode(came.text) or b"\0")[-1]]  # field 1 of the answer, a number; 0 is left out


def trouble(observer: Observer, address: str, within: float, service: str = "") -> str:
    """Empty when it reports SERVING for itself or this service, and NOT_FOUND for an unknown one; else the problem."""
    said = say(observer, address, within, service)
    if said != SERVING:  # states and codes are written in capitals, the trouble of a connection is not
        return f"says {said} of {service or 'itself'}" if said.isupper() else said
    if (other := say(observer, address, within, _NOBODY)) == SERVING:
        return "calls itself ready although it is not: it says the same of a service that does not exist"
    return "" if other == "NOT_FOUND" else f"says {other} of a service that does not exist"
