"""A gRPC client with JSON messages and HTTP status codes, so that the HTTP matchers work for gRPC too.

Uses holdfast's internal modules to make gRPC calls through the observer.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool
from google.protobuf.json_format import MessageToDict, ParseDict
from google.protobuf.message_factory import GetMessageClass

from holdfast import HttpRequest, HttpResponse, Installation
from holdfast.scenario.platform import grpc_health

if TYPE_CHECKING:  # the observer is a higher layer
    from holdfast.observer.observer import HttpAnswer, Observer


class GrpcService:
    """One service at one address, asked by the observer inside the cluster; a new connection for each call.

    `descriptions` is a file that `protoc --descriptor_set_out` has made of the service's .proto. The path of a call is
    the name of a method, its headers are metadata, and those that came back are the headers of the answer.
    `package`: where the server has the same service under another one.
    """

    def __init__(
        self, observer: Observer, base: str, descriptions: Path, name: str, run: str, package: str = ""
    ) -> None:
        self._observer, self._run = observer, run
        self._base = f"{base}/{package}.{name.rpartition('.')[2]}/" if package else f"{base}/{name}/"
        pool = DescriptorPool()
        for file in FileDescriptorSet.FromString(descriptions.read_bytes()).file:
            pool.Add(file)
        self._methods = pool.FindServiceByName(name).methods_by_name

    def ask(self, call: HttpRequest, within: float = 5.0) -> HttpResponse:
        """One request; a network error is an answer with status 0."""
        return self.send_all([call], 1, within)[0]

    def send_all(self, calls: Sequence[HttpRequest], at_once: int = 0, within: float = 5.0) -> list[HttpResponse]:
        """Several calls, so many at the same time, or all of them."""
        complete = [call.with_ids(self._run) for call in calls]
        packed = [replace(call, body=self._packed(call)) for call in complete]
        came = self._observer.ask_grpc(self._base, packed, at_once or len(packed), within)
        return [self._answer(call, one) for call, one in zip(complete, came, strict=True)]

    def _packed(self, call: HttpRequest) -> str:
        message = ParseDict(call.body, GetMessageClass(self._methods[call.path].input_type)())
        return base64.b64encode(message.SerializeToString()).decode()

    def _answer(self, call: HttpRequest, came: HttpAnswer) -> HttpResponse:
        text = came.text
        if came.status == 200:  # the only status of a message
            message = GetMessageClass(self._methods[call.path].output_type).FromString(base64.b64decode(text))
            told = MessageToDict(message, preserving_proto_field_name=True, always_print_fields_with_no_presence=True)
            text = json.dumps(told)
        sent = call.headers.get("X-Request-ID", "")
        return HttpResponse("gRPC", call.path, came.status, text, came.headers, came.duration, came.error, sent)


def health_problem(system: Installation, address: str, within: float, service: str = "") -> str:
    """Return what is wrong with the gRPC health check at this address; empty if it reports SERVING."""
    return grpc_health.trouble(system.observer, address, within, service)
