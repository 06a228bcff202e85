"""The listings service's gRPC health endpoint."""

import asyncio
from typing import Any

import grpc
from grpc_health.v1 import health, health_pb2
from ref_common.sabotage import sabotaged


class Health(health.aio.HealthServicer):
    """The standard gRPC health service, which sabotages can slow down or make always report SERVING."""

    async def Check(self, request: Any, context: Any) -> Any:
        """Return the serving status of the whole server, or of the service that the request names."""
        if sabotaged("slow-health"):
            await asyncio.sleep(4)  # the promised limit is 3 seconds
        if sabotaged("health-always-serving"):
            return health_pb2.HealthCheckResponse(status=health_pb2.HealthCheckResponse.SERVING)
        return await super().Check(request, context)


class NoHealth(health.aio.HealthServicer):
    """Responds like the real service, which does not implement the gRPC health check."""

    async def Check(self, _request: Any, context: Any) -> Any:
        """Reject the call."""
        await context.abort(grpc.StatusCode.UNIMPLEMENTED, "unknown service grpc.health.v1.Health")
