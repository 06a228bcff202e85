"""What only the cloud's promises need of a profile (key `own`)."""

from __future__ import annotations

from pydantic import Field, model_validator

from holdfast.plugin.system import Section

# The entries that a profile of the cloud must have.
GATEWAY, SCHEDULER, AGENT = "gateway", "scheduler", "agent"
DATABASE, DNS, GITHUB = "database", "DNS server", "GitHub stand-in"
PROGRAMS = (GATEWAY, SCHEDULER, AGENT)
_PLACE = r"^[^/]+/[^/]+$"
_KEYS = {"signed_messages": "agent_secret", "github_standin": "token_key", "repositories": "github"}


class Own(Section):
    """How a deployment of the cloud differs from another."""

    scheduler: str = Field(pattern=r"^https://[^/]+:\d+$")
    """where the gateway reaches any scheduler, such as https://prow-scheduler:8085"""
    gateway_name: str = "api-gateway"
    """the name in the certificate of the gateway"""
    scheduler_name: str = "prow-scheduler"
    """the name in the certificate of the schedulers, for which agents sign their messages, too"""
    authority: str = Field(pattern=_PLACE)
    """<secret>/<key> of the certificate of the platform's authority"""
    customer_certificate: str
    """the Secret with tls.crt and tls.key of a customer"""
    operator_certificate: str
    """the same of somebody who may call the schedulers directly"""
    expired_certificate: str
    """the same of a customer whose certificate has ended"""
    server_certificate: str
    """the same of a certificate that is good for servers only, under a name that no part has"""
    agent_secret: str = Field("", pattern=_PLACE)
    """<secret>/<key> of the key with which schedulers and agents sign, in base64"""
    token_key: str = Field("", pattern=_PLACE)
    """<secret>/<key> of the key with which the gateway signs its tokens"""
    domain: str = "persys.local"
    """the domain of service discovery"""
    dns_port: int = 53
    """the port at which the Service of the DNS server answers questions"""
    dns_figures_port: int = 9153
    """the port at which an instance of the DNS server tells its figures"""
    empty_dns: list[str] = []  # noqa: RUF012 (pydantic copies defaults)
    """the arguments with which the DNS server knows no name"""
    engine: str = "engine"
    """the container beside each agent in which the container engine runs; it needs curl and iptables"""
    engine_socket: str = "/run/podman/podman.sock"
    """where the engine speaks Docker's API in that container"""
    engine_storage: str = "/var/lib/persys-engine"
    """where it keeps images, containers and volumes"""
    first_port: int = 20000
    """the lowest port of a server that can be ordered"""
    last_port: int = 29999
    """the highest one"""
    web_image: str = "localhost/persys-web:1"
    """the image of a web server that shows its variables and its volume"""
    job_image: str = "localhost/persys-batch:1"
    """the image of a job that prints, waits and ends as its variables say"""
    missing_image: str = "localhost/persys-missing:1"
    """an image that exists nowhere"""
    compose_folder: str = "./test-apps/complex-app"
    """the folder on each server with a compose file of two web servers"""
    github: str = Field("", pattern=r"^https?://[^/]+$")
    """where agents reach the stand-in for GitHub, such as http://github-stub:8090"""
    stop_and_start: bool = False
    """whether customers can stop and start a workload"""
    output: bool = False
    """whether customers can read what a workload has printed"""
    caller_check: bool = False
    """whether a scheduler looks who is calling"""
    signed_messages: bool = False
    """whether schedulers and agents sign their messages with the shared key"""
    several_schedulers: bool = False
    """whether there are several schedulers, of which one leads"""
    several_servers: bool = False
    """whether there are several servers"""
    repair_statistics: bool = False
    """whether repairs are counted"""
    reserved_capacity: bool = False
    """whether what is ordered is set aside on a server"""
    server_files: bool = False
    """whether the suite may look for files in the containers of the platform"""
    github_standin: bool = False
    """whether people sign in at the stand-in, not at GitHub itself"""
    example_servers: bool = True
    """whether each agent is a pod as in the example: named as its server, with NODE_* settings, engine and images"""
    answer_fields: bool = True
    """whether answers have the example's fields: `workloadId` and `nodeId`, `workloads`, and `error.code`"""
    workload_routes: bool = True
    """whether one workload can be read and removed by GET and DELETE /workloads/{id}"""
    status_pages: bool = True
    """whether status pages tell what the example's do: how schedulers are found, and what an unready part lacks"""
    leader: bool = True
    """whether one scheduler leads, and says so on /health and in the key /prow/leader"""
    repositories: bool = True
    """whether the workload `GitHub stand-in` serves the example's repositories, and tells who has called"""
    cloud_telemetry: bool = True
    """whether requests get numbers, log lines have the example's JSON fields, and metrics its names"""

    @model_validator(mode="after")
    def _open_doors_have_their_keys(self) -> Own:
        for door, key in _KEYS.items():
            if getattr(self, door) and not getattr(self, key):
                raise ValueError(f"`{door}` is true, which needs `{key}`: add it, or set `{door}: false`")
        return self
