# The Python API that the manual has promised. Add to this file, and never remove from it.

# Module -> its names.
names:
  holdfast: >-
    ApiError Broken Cluster ComplaintMatcher Context Deadline Duration Explanation HttpClient HttpRequest HttpResponse
    Installation NotFound ObserverError Pod PodDeleted ScenarioFaults Skipped SqlClient SqlError Unknown Workload World
    attach_table attach_text eventually expect format_value given inject mask_secrets then throughout when
    without_complaints
  holdfast.plugin.faults: >-
    ApiError Cluster Fault FaultFailed Hit Means NotFound NothingToRevert Permission PodLoss Victim Whom incident_action
    means run store stored_action
  holdfast.plugin.system: >-
    Account Section System
  holdfast.plugin.traffic: >-
    DIRECT MAX_PROBE_RUN_S Attempt HttpProbe Incident Leftover ProbePlan ResponsePattern StoredRow Traffic TrafficSpec
    WriteProbe new_ledger read_note row_of_table row_of_write start_traffic
  holdfast.plugin.checks: >-
    Comparison Forbidden HttpResponses Inspection RejectionReason TimedResponses
  holdfast.plugin.store: >-
    DIRECT MAX_PROBE_RUN_S MEMBER_QUERY_TIMEOUT_S MINORITY NOT_DERIVED Access AccessDenied Account AtLeastOnce
    AwaitsWorstMoment BaseStore Broken Change Checker ClientTls ConnectionLimit ConsumesMessages Converged Credential
    Deadline DiagnosesFailover EndpointWriters EndpointsSection EstimatesTakeover ExplainsDowntime ExplainsLostWrites
    Explanation Failover Final Finding GuardsEviction GuardsOutage GuardsSwitchover History Identity InOrder
    Installation Kind Leadership LedgerVerdict Leftover Name NameOrEmpty NeedsBootstrap NoAnswer NothingLost
    ObserverError OneWriter Operation OutsideStore PartitionedStore Pod ProbePlan ReadBack ReadPlace Reading
    ReadsMembers ReadsPlaces RecoveryBudget Refusal RemovesTestData ReportsBlockedFailover ReportsConnectionLimits
    ReportsOtherRisks ReportsPartitionRisks ReportsSynchronousReplicas Rule SecretKey SecretKeyOrEmpty Section Server
    Skipped Stops Store StoreProbe StoreSection StoredRow SwitchesOver Switchover Traffic Unique Unknown Verdict
    VerifiesGuesses Workload World WriteEndpoint Writers WritersSpec WritesToMember access_denied attach_caveat
    await_no_problems budget collect_all_problems eventually explanation_of mounts_only_ephemeral new_ledger password_of
    read_unmasked_secret record_causes row_of_note row_of_table rules section_from_boolean start_consumer
    start_member_writer the tls_of unsafe_target with_port without_complaints
  holdfast.plugin.probe: >-
    BlockingProbe Consumed LedgerProbe Reply Result Tls authority_file certificate_file describe_network_error exchange
    read_note short_name tls_context
  holdfast.plugin.discovery: >-
    NO_LOGIN Address Change DeclaredWorkload DiscoveredComponent Finding Json Mentions Namespace PromisesAtRisk Rule
    Sources Stops StoreData all_of amount as_confirmed as_guess at_source follows_a_label in_profile is_for_reads
    is_known kubectl merge_workloads most_related patch port_of program_of rolled_out rules services_for_writes
    stores_outside target_of with_endpoints
  holdfast.plugin.ownership: >-
    COMMENT NO_PROOF NotOwned owns_container owns_value
  holdfast.plugin.postgres: >-
    BySql ClientTimeouts FailoverSettings Manager ManagerKind ManagerSection Processes UnknownTiming entry_of

# Class or module -> the members that the manual shows.
members:
  holdfast:Context: world
  holdfast:World: installation eventually register
  holdfast:Installation: >-
    profile namespace parts website database cache the customers pace observer clean_up left_data
  holdfast:HttpClient: send send_all base host
  holdfast:HttpResponse: status text
  holdfast:Pod: name namespace ip
  holdfast:ScenarioFaults: wait_for_end end_all
  holdfast:Workload: name entry system ready_pods lost
  holdfast.plugin.faults:PodLoss: CRASH KILL SHUTDOWN means
  holdfast.plugin.faults:Whom: ONE
  holdfast.plugin.faults:means: DELETE
  holdfast.plugin.system:System: words
  holdfast.plugin.traffic:Traffic: ledger
  holdfast.plugin.traffic:HttpProbe: name
  holdfast.plugin.store:StoreSection: >-
    noun all_promises switchover has_leader recovers_from_outage speaks rbac by_pod outside_keys
  holdfast.plugin.store:BaseStore: unsettled risks write checkers try_out holders data_folders ephemeral_data_risks
  holdfast.plugin.store:Store: leadership leading_pod followers
  holdfast.plugin.store:PartitionedStore: leaderships
  holdfast.plugin.store:OutsideStore: address identify risks start_writers read_back
  holdfast.plugin.store:Identity: server
  holdfast.plugin.store:Rule: found
  holdfast.plugin.store:Stops: PRIMARY
  holdfast.plugin.store:ReadsMembers: stored
  holdfast.plugin.store:ReadsPlaces: read_places
  holdfast.plugin.store:WritesToMember: write_beside
  holdfast.plugin.store:ConsumesMessages: read_beside
  holdfast.plugin.store:ReportsConnectionLimits: connection_limits
  holdfast.plugin.store:RemovesTestData: remove_own_data
  holdfast.plugin.store:SwitchesOver: switchover
  holdfast.plugin.store:ReportsSynchronousReplicas: synchronous
  holdfast.plugin.store:EstimatesTakeover: takeover
  holdfast.plugin.store:AwaitsWorstMoment: await_worst_moment
  holdfast.plugin.store:ReportsPartitionRisks: split_risks
  holdfast.plugin.store:ReportsOtherRisks: other_risks
  holdfast.plugin.store:ReportsBlockedFailover: failover_blocked
  holdfast.plugin.store:VerifiesGuesses: verify_guess
  holdfast.plugin.store:ExplainsDowntime: why_down
  holdfast.plugin.store:ExplainsLostWrites: why_lost
  holdfast.plugin.store:DiagnosesFailover: failover_report
  holdfast.plugin.store:GuardsSwitchover: demand_switchable
  holdfast.plugin.store:GuardsEviction: demand_evictable
  holdfast.plugin.store:GuardsOutage: demand_restartable
  holdfast.plugin.store:NeedsBootstrap: why_bootstrap_is_needed
  holdfast.plugin.probe:LedgerProbe: attempt note
  holdfast.plugin.probe:BlockingProbe: errors connect send disconnect socket_of note
  holdfast.plugin.probe:Reply: status sent error body
  holdfast.plugin.postgres:ManagerSection: recovers_from_outage
  # Reached through an installation: `parts`, `left_data` and `observer`.
  holdfast.scenario.platform.workloads:WorkloadReader: ready_pods
  holdfast.scenario.cleanup.left_data:ScenarioLeftovers: register_removal forget_removed
  holdfast.observer.observer:Observer: start ask_store

# Function, class or method -> a call that the manual shows: the number of positional arguments, and the keywords.
calls:
  holdfast:given: [1, formerly]
  holdfast:when: [1, formerly, disruptive, hits]
  holdfast:then: [1, formerly]
  holdfast:expect: [3]
  holdfast:throughout: [4]
  holdfast:inject: [3]
  holdfast:mask_secrets: [1]
  holdfast:Explanation: [1, observations, remedies]
  holdfast:HttpRequest: [2]
  holdfast:PodDeleted: [2]
  holdfast:ScenarioFaults: [1]
  holdfast:World.eventually: [5]
  holdfast:World.register: [3, keepable]
  holdfast:Workload.lost: [3]
  holdfast:Installation.the: [3]
  holdfast:Installation.clean_up: [3]
  holdfast.plugin.faults:Hit: [3]
  holdfast.plugin.system:System: [1, own, words, steps, features, installation]
  holdfast.plugin.traffic:HttpProbe: [4]
  holdfast.plugin.traffic:ProbePlan: [2]
  holdfast.plugin.traffic:Traffic: [1, ledger, leading]
  holdfast.plugin.store:Kind: [3, runs, discover, leaderless, outside, requires]
  holdfast.plugin.store:Rule: [3]
  holdfast.plugin.store:Rule.found: [3]
  holdfast.plugin.store:StoreProbe: [5]
  holdfast.plugin.store:Switchover: [5]
  holdfast.plugin.store:SwitchesOver.switchover: [3, awaited]
  holdfast.plugin.store:Writers: [3, members]
  holdfast.plugin.store:new_ledger: [1]
  holdfast.plugin.store:row_of_note: [4]
  holdfast.plugin.probe:BlockingProbe: [1, within]
  holdfast.plugin.probe:Result: [2, answered_by]
  holdfast.observer.observer:Observer.ask_store: [4, within]
