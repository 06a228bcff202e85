"""Every program continues the trace of its caller; spans leave it only where an address for them is given."""

import os

from opentelemetry import trace
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from ref_common.settings import Settings


def start(settings: Settings) -> None:
    """Set up the traces; the library itself reads OTEL_TRACES_SAMPLER and the other variables of that name."""
    resource = Resource.create({"service.name": settings.service_name, "service.version": settings.service_version})
    provider = TracerProvider(resource=resource)
    if os.environ.get("OTEL_EXPORTER_OTLP_ENDPOINT"):
        # Imported here because it brings a second HTTP client along, which most programs never use.
        from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
        from opentelemetry.sdk.trace.export import BatchSpanProcessor

        provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
    trace.set_tracer_provider(provider)
