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
    """A client for one gRPC service. The observer makes each call from inside the cluster, on a new connection.

    `descriptor_set` is the file that `protoc --descriptor_set_out` generates from the service's .proto. A request's
    path is the method name, and the headers of requests and responses are gRPC metadata. Pass `package` if the server
    offers the same service under another protobuf package.
    """

    def __init__(
        self, observer: Observer, base_url: str, descriptor_set: Path, service_name: str, run_id: str, package: str = ""
    ) -> None:
        self._observer, self._run_id = observer, run_id
        served_name = service_name
        if package:
            _, _, short_name = service_name.rpartition(".")
            served_name = f"{package}.{short_name}"
        self._base = f"{base_url}/{served_name}/"
        pool = DescriptorPool()
        for file in FileDescriptorSet.FromString(descriptor_set.read_bytes()).file:
            pool.Add(file)
        self._methods = pool.FindServiceByName(service_name).methods_by_name

    def ask(self, call: HttpRequest, within: float = 5.0) -> HttpResponse:
        """Send one call, with a timeout of `within` seconds. A network error gives a response with status 0."""
        return self.send_all([call], 1, within)[0]

    def send_all(self, calls: Sequence[HttpRequest], at_once: int = 0, within: float = 5.0) -> list[HttpResponse]:
        """Send the calls, `at_once` at a time (0 means all together), and return their responses in order."""
        calls_with_ids = [call.with_ids(self._run_id) for call in calls]
        encoded_calls = [replace(call, body=self._encode_body(call)) for call in calls_with_ids]
        raw_responses = self._observer.ask_grpc(self._base, encoded_calls, at_once or len(encoded_calls), within)
        return [
            self._decode_response(call, raw_response)
            for call, raw_response in zip(calls_with_ids, raw_responses, strict=True)
        ]

    def _encode_body(self, call: HttpRequest) -> str:
        """Serialise the call's JSON body as a protobuf message, and return it in base64."""
        message = ParseDict(call.body, GetMessageClass(self._methods[call.path].input_type)())
        return base64.b64encode(message.SerializeToString()).decode()

    def _decode_response(self, call: HttpRequest, raw: HttpAnswer) -> HttpResponse:
        """Convert the observer's base64 protobuf response into an HttpResponse with a JSON body."""
        text = raw.text
        if raw.status == 200:  # only a successful call carries a message
            message = GetMessageClass(self._methods[call.path].output_type).FromString(base64.b64decode(text))
            fields = MessageToDict(message, preserving_proto_field_name=True, always_print_fields_with_no_presence=True)
            text = json.dumps(fields)
        request_id = call.headers.get("X-Request-ID", "")
        return HttpResponse("gRPC", call.path, raw.status, text, raw.headers, raw.duration, raw.error, request_id)


def health_problem(system: Installation, address: str, within: float, service: str = "") -> str:
    """Return what is wrong with the gRPC health check at this address; empty if it reports SERVING."""
    return grpc_health.check_health(system.observer, address, within, service)
