"""Starts the scheduler.

It serves the workload API with mutual TLS, and the agents' signed messages on a plain port.
"""

from ref_common.background import run_periodically
from ref_common.pages import application
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import tls
from persys_cloud.documented import as_documented
from persys_cloud.scheduler import metrics
from persys_cloud.scheduler.agents import AgentClient
from persys_cloud.scheduler.api import SchedulerApi
from persys_cloud.scheduler.records import Records
from persys_cloud.scheduler.repairs import Reconciler
from persys_cloud.scheduler.roles import DnsRegistration, Leadership
from persys_cloud.scheduler.servers import ServerRegistry
from persys_cloud.settings import Scheduler
from persys_cloud.signatures import SCHEDULERS, MessageSigner
from persys_cloud.store import Store

_NO_DATABASE = "the database cannot be reached"
_CAMPAIGN_S = 0.5  # how quickly an expired leader lease is noticed
_RENEWAL_SHARE = 0.3  # of the DNS entry's lease, so that two renewals in a row may fail
_SHUTDOWN_POLL_S = 0.1  # how quickly the DNS entry and the leadership are given up after SIGTERM


def main() -> None:
    """Serve until SIGTERM."""
    settings = Scheduler.load()
    store, signer = Store(settings), MessageSigner(settings, SCHEDULERS)

    async def ready() -> str:
        """Return why the scheduler is not ready, or "" if it is.

        It stays ready if it loses the database later, so that customers get an error instead of a refused connection.
        """
        return _NO_DATABASE if store.mode == "starting" else ""

    service = Service(settings, ready)
    metrics.initialise_series()
    records, agents = Records(store, settings.coordination), AgentClient(settings, signer)
    leader, announcement = Leadership(settings, store), DnsRegistration(settings, store)
    servers = ServerRegistry(settings, records, signer, leader)

    async def health(_request: Request) -> Response:
        """Report the database connection's state, whether this scheduler is the leader, and its settings."""
        healthy = store.mode == "normal"
        state = {
            "status": "healthy" if healthy else "degraded",
            "mode": store.mode,
            "reason": "" if healthy else _NO_DATABASE,
        }
        return JSONResponse(
            state | {"instance": settings.pod_name, "leader": leader.is_leader, "settings": settings.masked_values()}
        )

    async def take_leave() -> None:
        """Withdraw from service discovery and give up the leadership once the shutdown has begun."""
        if service.draining:
            await announcement.withdraw()
            await leader.resign()

    plain = application(
        [
            Route("/health", health),
            Route("/nodes/register", servers.register, methods=["POST"]),
            Route("/nodes/heartbeat", servers.heartbeat, methods=["POST"]),
        ],
        run_periodically(announcement.renew, _RENEWAL_SHARE * settings.announce_lease_s),
        run_periodically(leader.campaign, _CAMPAIGN_S),
        run_periodically(servers.check, settings.node_check_interval_s),
        run_periodically(Reconciler(settings, records, agents, leader).round, settings.monitor_interval_s),
        run_periodically(take_leave, _SHUTDOWN_POLL_S),
    )
    secure = application(SchedulerApi(settings, records, agents).routes())
    service.run(
        (
            as_documented(service.wrap(secure), settings),
            settings.secure_port,
            tls.server_options(settings.certificates, settings.prow_client_cert),
        ),
        (as_documented(service.wrap(plain), settings), settings.port),
        host=settings.listen_address,
    )


if __name__ == "__main__":
    main()
