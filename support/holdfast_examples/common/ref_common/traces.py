"""OpenTelemetry tracing. A service continues its caller's trace, and exports spans only if an endpoint is set."""

import os

from opentelemetry import trace
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from ref_common.settings import Settings


def start(settings: Settings) -> None:
    """Configure tracing. The SDK itself reads OTEL_TRACES_SAMPLER and the other OTEL_ variables."""
    resource = Resource.create({"service.name": settings.service_name, "service.version": settings.service_version})
    provider = TracerProvider(resource=resource)
    if os.environ.get("OTEL_EXPORTER_OTLP_ENDPOINT"):
        # Imported here because it loads a second HTTP client, which most services never use.
        from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
        from opentelemetry.sdk.trace.export import BatchSpanProcessor

        provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
    trace.set_tracer_provider(provider)
