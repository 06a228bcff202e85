"""What the service says of itself over gRPC."""

import asyncio
from typing import Any

from grpc_health.v1 import health, health_pb2
from ref_common.sabotage import sabotaged


class Health(health.aio.HealthServicer):
    """The usual one, unless a deliberate defect says otherwise."""

    async def Check(self, request: Any, context: Any) -> Any:
        """Whether the server or the service of a name can work."""
        if sabotaged("slow-health"):
            await asyncio.sleep(4)  # seconds; a promise says 3
        if sabotaged("health-always-serving"):
            return health_pb2.HealthCheckResponse(status=health_pb2.HealthCheckResponse.SERVING)
        return await super().Check(request, context)
