"""The API for adding a kind of store. This part of a plugin runs on the machine that runs holdfast.

The entry point names a `Kind`, which combines a `StoreSection` (its entry in a profile) and a `Store` (its members).
Derive from `PartitionedStore` if each partition has a leader, and from `BaseStore` if there is no leader.
Each optional ability is a protocol, such as `SwitchesOver`. See `holdfast/scenario/platform/store_abilities.py`.

A section's `failover`, `switchover` and `has_leader` decide the tags `@needs.<noun>.failover`, `.switchover`, `.leader`
and `.no_leader`. Set `by_pod` if clients connect to individual pods, so that the NetworkPolicy checks do the same.

If clients have several endpoints, derive the section from `EndpointsSection`, return
`EndpointWriters.start(self, self.entry.write_endpoints, ...)` from `write`, and read the writes of all
`traffic.writers` in `stored`. `services_for_writes` and `with_endpoints` from `holdfast.plugin.discovery` discover the
endpoints.

For a queue, `write` starts only producers, and `read_beside` starts a consumer. Faults target the first entry of
`leaderships`, so list the queue that `write` created first. Put writers that should not count for downtime in
`more_writers` of `Writers`. A message that a consumer has acknowledged counts as stored. Only one `ReadPlace` may then
drain the queue: combine several with `ReadPlace.of_partitions(..., drains=True)`.

Report an unsafe setting in `risks`, and also in `why_down` if it blocks writes. Do not report it as a gap of a
`Leadership`, because holdfast would then refuse every fault, even with `allow.data_loss`.

To support entries with `external`, set the section's `outside_keys`, and pass an `OutsideStore` to `Kind` as `outside`.
"""

from holdfast.base.english import format_value, the
from holdfast.base.errors import (
    AccessDenied,
    Broken,
    ExitCode,
    Refusal,
    Skipped,
    Unknown,
    explanation_of,
    unsafe_target,
)
from holdfast.base.expect import expect
from holdfast.base.explanation import Advice, Complaint, Detail, Explanation
from holdfast.base.hosts import with_port
from holdfast.base.inferred import mark_inferred
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.plugins import Plugins
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually, is_cluster_connection_error, throughout
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.folders import is_watch_run
from holdfast.facts.inferences import attach_inference
from holdfast.facts.redaction import mask_secrets
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, Rule, Stops
from holdfast.kube.workloads import mounts_only_ephemeral
from holdfast.observer.clients.http import HttpResponse
from holdfast.observer.clients.sql import SqlAccount, SqlClient, SqlError
from holdfast.observer.leftovers import Leftover, LeftoverCounter
from holdfast.observer.observer import RespError, ServerUnreachable
from holdfast.observer.plan import MAX_PROBE_RUN_S, ProbePlan, StoreProbe
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.endpoints import EndpointsSection, WriteEndpoint
from holdfast.profiles.model import Account
from holdfast.profiles.section import Section, with_plugin_keys
from holdfast.profiles.stores import Server, StoreSection
from holdfast.profiles.tls import ClientTls, section_from_boolean
from holdfast.profiles.values import Credential, Name, NameOrEmpty, NamespaceName, Quantity, SecretKey, SecretKeyOrEmpty
from holdfast.profiles.workload import OperatorResource, WorkloadSection
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.judging.blame import record_causes, suggested_fixes
from holdfast.scenario.judging.judgement import MeasuredEndpoint
from holdfast.scenario.platform.installation import ClientTimeouts, Installation
from holdfast.scenario.platform.store_abilities import (
    AwaitsWorstMoment,
    ConnectionLimit,
    ConsumesMessages,
    DiagnosesFailover,
    EstimatesTakeover,
    ExplainsDowntime,
    ExplainsLostWrites,
    GuardsEviction,
    GuardsOutage,
    GuardsSwitchover,
    NeedsBootstrap,
    ReadPlace,
    ReadsMembers,
    ReadsPlaces,
    RemovesTestData,
    ReportsBlockedFailover,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    ReportsSynchronousReplicas,
    SwitchesOver,
    VerifiesGuesses,
    WritesToMember,
)
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.traffic import DIRECT, MINORITY, Traffic, Writers, new_ledger
from holdfast.scenario.traffic.spec import WritersSpec
from holdfast.scenario.world import World
from holdfast.stores.common.access import Access, access_denied, collect_all_problems
from holdfast.stores.common.base_store import BaseStore, begin_writing, start_consumer, start_member_writer
from holdfast.stores.common.credentials import password_of, read_unmasked_secret, require_hosts_in_cluster, tls_of
from holdfast.stores.common.external.store import Identity, NoAnswer, OutsideStore
from holdfast.stores.common.failover import Failover
from holdfast.stores.common.ledger import check_confirmed_data
from holdfast.stores.common.primary_service import PrimaryService, ServiceBackends
from holdfast.stores.common.setup_wait import await_no_problems
from holdfast.stores.common.store import Leadership, PartitionedStore, Store
from holdfast.stores.common.store_kind import Kind
from holdfast.stores.common.switchover import Switchover
from holdfast.stores.common.writers import EndpointWriters
from holdfast.verdicts.checkers import AtLeastOnce, Converged, NothingLost, Unique
from holdfast.verdicts.downtime import Downtime
from holdfast.verdicts.history import Checker, History, Operation, ReadBack, Reading
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow, compare_writes, row_of_note, row_of_table
from holdfast.verdicts.order import InOrder
from holdfast.verdicts.overlap import OneWriter
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget, budget, startup_budget
from holdfast.verdicts.verdict import Measurement, Verdict

__all__ = [
    "DIRECT",
    "MAX_PROBE_RUN_S",
    "MEMBER_QUERY_TIMEOUT_S",
    "MINORITY",
    "NOT_DERIVED",
    "SYSTEM_CLOCK",
    "Access",
    "AccessDenied",
    "Account",
    "Advice",
    "AtLeastOnce",
    "AwaitsWorstMoment",
    "BaseStore",
    "Broken",
    "Change",
    "Checker",
    "ClientTimeouts",
    "ClientTls",
    "Complaint",
    "ComplaintMatcher",
    "ConnectionLimit",
    "ConsumesMessages",
    "Converged",
    "Credential",
    "Deadline",
    "Detail",
    "DiagnosesFailover",
    "Downtime",
    "EndpointWriters",
    "EndpointsSection",
    "EstimatesTakeover",
    "ExitCode",
    "ExplainsDowntime",
    "ExplainsLostWrites",
    "Explanation",
    "Failover",
    "Final",
    "Finding",
    "GuardsEviction",
    "GuardsOutage",
    "GuardsSwitchover",
    "History",
    "HttpResponse",
    "Identity",
    "InOrder",
    "Installation",
    "Kind",
    "Leadership",
    "LedgerVerdict",
    "Leftover",
    "LeftoverCounter",
    "MeasuredEndpoint",
    "Measurement",
    "Name",
    "NameOrEmpty",
    "NamespaceName",
    "NeedsBootstrap",
    "NoAnswer",
    "NothingLost",
    "ObserverError",
    "OneWriter",
    "Operation",
    "OperatorResource",
    "OutsideStore",
    "PartitionedStore",
    "Plugins",
    "Pod",
    "PrimaryService",
    "ProbePlan",
    "Profile",
    "Quantity",
    "ReadBack",
    "ReadPlace",
    "Reading",
    "ReadsMembers",
    "ReadsPlaces",
    "RecoveryBudget",
    "Refusal",
    "RemovesTestData",
    "ReportsBlockedFailover",
    "ReportsConnectionLimits",
    "ReportsOtherRisks",
    "ReportsPartitionRisks",
    "ReportsSynchronousReplicas",
    "RespError",
    "Rule",
    "SecretKey",
    "SecretKeyOrEmpty",
    "Section",
    "Server",
    "ServerUnreachable",
    "ServiceBackends",
    "Skipped",
    "SqlAccount",
    "SqlClient",
    "SqlError",
    "Stops",
    "Store",
    "StoreProbe",
    "StoreSection",
    "StoredRow",
    "SwitchesOver",
    "Switchover",
    "Traffic",
    "Unique",
    "Unknown",
    "Verdict",
    "VerifiesGuesses",
    "Workload",
    "WorkloadSection",
    "World",
    "WriteEndpoint",
    "Writers",
    "WritersSpec",
    "WritesToMember",
    "access_denied",
    "attach_caveat",
    "attach_inference",
    "attach_table",
    "await_no_problems",
    "begin_writing",
    "budget",
    "check_confirmed_data",
    "collect_all_problems",
    "compare_writes",
    "eventually",
    "expect",
    "explanation_of",
    "format_value",
    "is_cluster_connection_error",
    "is_watch_run",
    "mark_inferred",
    "mask_secrets",
    "mounts_only_ephemeral",
    "new_ledger",
    "password_of",
    "read_unmasked_secret",
    "record_causes",
    "require_hosts_in_cluster",
    "row_of_note",
    "row_of_table",
    "rules",
    "section_from_boolean",
    "start_consumer",
    "start_member_writer",
    "startup_budget",
    "suggested_fixes",
    "the",
    "throughout",
    "tls_of",
    "unsafe_target",
    "with_plugin_keys",
    "with_port",
    "without_complaints",
]
