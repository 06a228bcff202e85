"""The profile's `own` section for Persys Cloud. The README's table is generated from the fields' docstrings."""

from __future__ import annotations

from pydantic import Field, model_validator

from holdfast.plugin.system import Section

# The names of the workloads that a profile of the cloud must list.
GATEWAY, SCHEDULER, AGENT = "gateway", "scheduler", "agent"
DATABASE, DNS, GITHUB = "database", "DNS server", "GitHub stand-in"
PROGRAMS = (GATEWAY, SCHEDULER, AGENT)
_KEY_REFERENCE_PATTERN = r"^[^/]+/[^/]+$"
_REQUIRED_SETTINGS = {"signed_messages": "agent_secret", "github_standin": "token_key", "repositories": "github"}


class CloudSettings(Section):
    """The settings that differ between installations of Persys Cloud."""

    scheduler: str = Field(pattern=r"^https://[^/]+:\d+$")
    """the URL of the schedulers' Service, such as https://prow-scheduler:8085"""
    gateway_name: str = "api-gateway"
    """the host name in the gateway's certificate"""
    scheduler_name: str = "prow-scheduler"
    """the host name in the schedulers' certificate; agents also use it as the recipient in signatures"""
    authority: str = Field(pattern=_KEY_REFERENCE_PATTERN)
    """<secret>/<key> of the platform's CA certificate"""
    customer_certificate: str
    """the TLS Secret (tls.crt and tls.key) of a customer"""
    operator_certificate: str
    """the TLS Secret of an operator who may call the schedulers directly"""
    expired_certificate: str
    """the TLS Secret of a customer whose certificate has expired"""
    server_certificate: str
    """a TLS Secret that is valid for server authentication only, with a name that no component uses"""
    agent_secret: str = Field("", pattern=_KEY_REFERENCE_PATTERN)
    """<secret>/<key> of the key with which schedulers and agents sign, in base64"""
    token_key: str = Field("", pattern=_KEY_REFERENCE_PATTERN)
    """<secret>/<key> of the key with which the gateway signs its tokens"""
    domain: str = "persys.local"
    """the domain of service discovery"""
    dns_port: int = 53
    """the port on which the DNS server's Service accepts queries"""
    dns_figures_port: int = 9153
    """the port on which the DNS server's pods export metrics"""
    empty_dns: list[str] = []  # noqa: RUF012 (pydantic copies defaults)
    """container arguments that start the DNS server without any records"""
    engine: str = "engine"
    """the container in each agent's pod that runs the container engine; it needs curl and iptables"""
    engine_socket: str = "/run/podman/podman.sock"
    """the path of the Docker API socket in the engine's container"""
    engine_storage: str = "/var/lib/persys-engine"
    """the directory in which the engine stores images, containers and volumes"""
    first_port: int = 20000
    """the lowest host port that a workload can publish"""
    last_port: int = 29999
    """the highest host port that a workload can publish"""
    web_image: str = "localhost/persys-web:1"
    """the image of a web server that shows its variables and its volume"""
    job_image: str = "localhost/persys-batch:1"
    """the image of a job whose output, duration and exit code are set by environment variables"""
    missing_image: str = "localhost/persys-missing:1"
    """the name of an image that does not exist"""
    compose_folder: str = "./test-apps/complex-app"
    """the folder on each server with a compose file of two web servers"""
    github: str = Field("", pattern=r"^https?://[^/]+$")
    """the URL at which agents reach the GitHub stub, such as http://github-stub:8090"""
    repository: str = Field("", pattern=r"^https?://\S+/holdfast-test-app(\.git)?$")
    """the URL of a Git repository named holdfast-test-app, with the test application on its branch `main`"""
    stop_and_start: bool = False
    """whether customers can stop and start a workload"""
    output: bool = False
    """whether customers can read what a workload has printed"""
    caller_check: bool = False
    """whether schedulers check the caller's identity"""
    signed_messages: bool = False
    """whether schedulers and agents sign their messages with the shared key"""
    several_schedulers: bool = False
    """whether there are several schedulers"""
    several_servers: bool = False
    """whether there are several servers"""
    repair_statistics: bool = False
    """whether repairs are counted"""
    reserved_capacity: bool = False
    """whether a workload's CPU and memory are reserved on its server"""
    server_files: bool = False
    """whether holdfast may search for files in the platform's containers"""
    github_standin: bool = False
    """whether users sign in at the GitHub stub instead of the real GitHub"""
    example_servers: bool = True
    """whether each agent is as in the example: named as its server, with the label `node` and a declared size"""
    answer_fields: bool = True
    """whether errors have `error.code`, and a workload's record gets each new status at once, with reason and time"""
    workload_routes: bool = True
    """whether one workload can be read and removed by GET and DELETE /workloads/{id}"""
    status_pages: bool = True
    """whether status pages report, as in the example, how schedulers are found and why a component is not ready"""
    leader: bool = True
    """whether one scheduler is the leader, and reports that on /health and in the key /prow/leader"""
    repositories: bool = True
    """whether the workload `GitHub stand-in` serves the example's repositories and a log of its requests"""
    cloud_telemetry: bool = True
    """whether requests get IDs, and log fields and metrics have the same names as in the example"""

    @model_validator(mode="after")
    def _check_required_settings(self) -> CloudSettings:
        """Reject a profile that enables a feature without the setting that the feature needs."""
        for feature, key in _REQUIRED_SETTINGS.items():
            if getattr(self, feature) and not getattr(self, key):
                raise ValueError(f"`{feature}` is true, which needs `{key}`: add it, or set `{feature}: false`")
        return self
