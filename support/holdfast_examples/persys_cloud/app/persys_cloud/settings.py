"""The settings of the cloud's programs. manifests/settings.yaml explains the values. Durations are in seconds."""

from pathlib import Path
from typing import ClassVar, Literal

from pydantic import Field, SecretStr
from ref_common.settings import Settings

from persys_cloud.sabotages import WORDS

ClientCertificate = Literal["required", "optional"]


class Cloud(Settings):
    """The settings from the ConfigMap persys-cloud-settings, which every program receives in full."""

    words: ClassVar[frozenset[str]] = WORDS

    listen_address: str = "0.0.0.0"  # noqa: S104, requests come from outside the pod
    certificates: Path = Path("/etc/persys")  # with ca.crt, tls.crt and tls.key

    domain: str
    coredns_addr: str
    etcd_endpoints: str
    prow_scheduler_addr: str
    prow_tls_server_name: str
    central_url: str
    allowed_callers: str
    github_url: str
    github_client_id: str
    public_url: str

    node_cpu: float = Field(gt=0)
    node_memory_mb: int = Field(gt=0)
    node_labels: dict[str, dict[str, str]]
    compose_root: Path

    monitor_interval_s: float
    reconcile_interval_s: float
    heartbeat_interval_s: float
    node_check_interval_s: float
    node_lost_after_s: float
    failover_after_s: float
    node_forget_after_s: float
    agent_timeout_s: float
    store_timeout_s: float
    launch_grace_s: float
    retry_base_s: float
    retry_cap_s: float
    retry_max: int
    retry_reset_s: float
    pull_max: int
    leader_lease_s: int
    announce_lease_s: int
    announce_ttl_s: int
    discovery_interval_s: float
    discovery_grace_s: float
    prow_deadline_s: float
    cooldown_s: float
    agent_hmac_window_s: float
    agent_workers: int
    agent_queue: int
    oauth_state_ttl_s: int
    token_ttl_s: int

    gateway_client_cert: ClientCertificate
    prow_client_cert: ClientCertificate
    prow_tls_verify: bool
    registration_checks: bool
    replay_check: bool
    coordination: bool
    placement: Literal["spread", "first"]
    dispatch: Literal["background", "inline"]
    repair: Literal["on", "log-only"]
    retry_policy: Literal["backoff", "endless"]
    documented_only: bool

    @property
    def dns_key_prefix(self) -> str:
        """The etcd key prefix under which the DNS server looks up the domain's names."""
        return "/".join(["/skydns", *reversed(self.domain.split("."))])


class Gateway(Cloud):
    """The gateway's settings."""

    service_name: str = "api-gateway"
    port: int = 8585
    secure_port: int = 8551
    jwt_key: SecretStr
    github_client_secret: SecretStr


class Signing(Cloud):
    """The settings shared by schedulers and agents, which sign their messages and are called at their pod's IP."""

    pod_ip: str
    agent_secret: SecretStr


class Scheduler(Signing):
    """The scheduler's settings."""

    service_name: str = "prow-scheduler"
    port: int = 8084
    secure_port: int = 8085


class Agent(Signing):
    """The agent's settings."""

    service_name: str = "persys-agent"
    port: int = 8080
    engine_socket: str = "/run/podman/podman.sock"


class GitHub(Cloud):
    """The GitHub stub's settings."""

    service_name: str = "github-stub"
    port: int = 8090
    github_client_secret: SecretStr
