# The cloud's sabotages: deliberate defects that the promises must detect, one change each.
#   kind     live: changes the running system | switch: a name in the setting SABOTAGE of persys-cloud-settings
#   steps    the changes to apply, in order
#   restart  workloads that read the changed setting only at start
#   origin   the source of the idea; "own" means written for a promise that no other sabotage covers
- id: PC-S-01
  kind: live
  change: "prow-scheduler: ready as soon as port 8084 accepts connections"
  must_fail: [PC-101]
  named_cause: "is reported as ready although it cannot reach the database"
  origin: general
  steps:
    - patch:
        kind: deployment
        name: prow-scheduler
        type: strategic
        body: {spec: {template: {spec: {containers: [{name: service, readinessProbe: {httpGet: null, tcpSocket: {port: http}}}]}}}}
  restart: [Deployment/prow-scheduler]
- id: PC-S-03
  kind: live
  change: "REGISTRATION_CHECKS=off: neither signature nor fields of registrations and heartbeats are checked"
  must_fail: [PC-105, PC-205]
  named_cause: "A registration with no signature was accepted"
  origin: defect known in the real system
  steps: [{settings: {REGISTRATION_CHECKS: "off"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-04
  kind: switch
  change: "running-at-acceptance: the record says Running as soon as the order is accepted"
  must_fail: [PC-114, PC-401]
  named_cause: "Running was shown before any container ran"
  origin: defect known in the real system
  steps: [{switch: running-at-acceptance}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-05
  kind: switch
  change: "drop-every-fifth: every fifth accepted order is never sent to an agent or reconciled"
  must_fail: [PC-702]
  named_cause: "an accepted order was never carried out"
  origin: general
  steps: [{switch: drop-every-fifth}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-06
  kind: switch
  change: "ignore-details: variables, ports, volumes and limits are not given to the engine"
  must_fail: [PC-111, PC-112]
  named_cause: "the container lacks the ordered settings"
  origin: defect known in the real system
  steps: [{switch: ignore-details}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-07
  kind: switch
  change: "status-words: a healthy container is recorded as Unknown and counted as a failed repair"
  must_fail: [PC-114, PC-503, PC-506]
  named_cause: "a healthy container is reported as Unknown"
  origin: defect known in the real system
  steps: [{switch: status-words}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-08
  kind: live
  change: "COORDINATION=off: no leader election, and records are written after a delay, without a check for conflicts"
  must_fail: [PC-117, PC-305, PC-652]
  named_cause: "several schedulers claim to be the leader"
  origin: defect known in the real system
  steps: [{settings: {COORDINATION: "off"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-09
  kind: switch
  change: "delete-record-only: removal deletes the record and leaves the container"
  must_fail: [PC-118]
  named_cause: "the container of a removed workload is still on"
  origin: defect known in the real system
  steps: [{switch: delete-record-only}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-10
  kind: switch
  change: "git-not-cloned: orders from a repository are accepted and then dropped"
  must_fail: [PC-119, PC-702]
  named_cause: "the repository was never fetched"
  origin: defect known in the real system
  steps: [{switch: git-not-cloned}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-11
  kind: live
  change: "GATEWAY_CLIENT_CERT=optional"
  must_fail: [PC-201]
  named_cause: "An order at the gateway with no certificate was accepted"
  origin: general
  steps: [{settings: {GATEWAY_CLIENT_CERT: "optional"}}]
  restart: [Deployment/api-gateway]
- id: PC-S-12
  kind: live
  change: "PROW_TLS_VERIFY=off"
  must_fail: [PC-202]
  named_cause: "a request was sent to a scheduler with an invalid certificate"
  origin: general
  steps: [{settings: {PROW_TLS_VERIFY: "off"}}]
  restart: [Deployment/api-gateway]
- id: PC-S-13
  kind: live
  change: "PROW_CLIENT_CERT=optional: schedulers check neither that there is a certificate nor the caller's name"
  must_fail: [PC-203]
  named_cause: "An order sent directly to a scheduler with the certificate of a customer was accepted"
  origin: general
  steps: [{settings: {PROW_CLIENT_CERT: "optional"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-14
  kind: switch
  change: "sign-body-only: an agent ignores the method and the path when it checks a signature"
  must_fail: [PC-205]
  named_cause: "A command with a signature made for another address was accepted"
  origin: defect known in the real system
  steps: [{switch: sign-body-only}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-15
  kind: live
  change: "REPLAY_CHECK=off: expired and replayed commands are accepted"
  must_fail: [PC-206]
  named_cause: "A command that was sent before was accepted"
  origin: defect known in the real system
  steps: [{settings: {REPLAY_CHECK: "off"}}]
  restart: [Deployment/prow-scheduler, StatefulSet/persys-agent]
- id: PC-S-17
  kind: switch
  change: "careless-log: for an unsigned message, the agent logs its key instead of the rejection"
  must_fail: [PC-213]
  named_cause: "password found in the log"
  origin: defect known in the real system
  steps: [{switch: careless-log}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-18
  kind: switch
  change: "state-not-stored: the OAuth state of a sign-in is not saved"
  must_fail: [PC-221]
  named_cause: "the gateway rejected the OAuth callback"
  origin: defect known in the real system
  steps: [{switch: state-not-stored}]
  restart: [Deployment/api-gateway]
- id: PC-S-19
  kind: switch
  change: "trust-anyone: neither the OAuth state of a sign-in nor the signature of a token is checked"
  must_fail: [PC-222]
  named_cause: "A forged sign-in with an unknown ticket was accepted"
  origin: defect known in the real system
  steps: [{switch: trust-anyone}]
  restart: [Deployment/api-gateway]
- id: PC-S-22
  kind: switch
  change: "announce-forever: a scheduler's DNS entry does not expire and is not withdrawn"
  must_fail: [PC-302]
  named_cause: "a scheduler that is down is still listed in DNS"
  origin: defect known in the real system
  steps: [{switch: announce-forever}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-23
  kind: switch
  change: "first-address-only: the gateway only uses the first scheduler address that it ever found"
  must_fail: [PC-304, PC-306]
  named_cause: "the gateway keeps calling a scheduler that no longer exists"
  origin: defect known in the real system
  steps: [{switch: first-address-only}]
  restart: [Deployment/api-gateway]
- id: PC-S-24
  kind: live
  change: "DISPATCH=inline: the response waits until the workload has started, and a timeout marks it as failed"
  must_fail: [PC-401]
  named_cause: "the customer had to wait"
  origin: defect known in the real system
  steps: [{settings: {DISPATCH: "inline"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-25
  kind: switch
  change: "keep-output: at each poll, the output is appended to the record and to a list in memory"
  must_fail: [PC-404, PC-707]
  named_cause: "the database record grows with the workload's output"
  origin: defect known in the real system
  steps: [{switch: keep-output}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-27
  kind: live
  change: "RETRY_POLICY=endless: retries have no backoff and no limit"
  must_fail: [PC-505]
  named_cause: "a workload that cannot start is retried beyond the limit"
  origin: defect known in the real system
  steps: [{settings: {RETRY_POLICY: "endless"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-28
  kind: live
  change: "REPAIR=log-only: repairs are decided and logged, not carried out"
  must_fail: [PC-501, PC-508]
  named_cause: "the platform noticed that the container is down, but did not repair it"
  origin: defect known in the real system
  steps: [{settings: {REPAIR: "log-only"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-29
  kind: switch
  change: "ignore-desired-state: every workload is treated as one that should run"
  must_fail: [PC-503]
  named_cause: "a stopped or finished workload was started again"
  origin: defect known in the real system
  steps: [{switch: ignore-desired-state}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-30
  kind: switch
  change: "clean-start: an agent that starts removes every container it finds"
  must_fail: [PC-503]
  named_cause: "a container that the platform does not manage was stopped or removed"
  origin: defect known in the real system
  steps: [{switch: clean-start}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-32
  kind: switch
  change: "validate-late: an order is stored before it is validated, and the error response shows the raw exception"
  must_fail: [PC-601]
  named_cause: "a rejected request left a record"
  origin: defect known in the real system
  steps: [{switch: validate-late}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-33
  kind: switch
  change: "git-by-shell: the command that clones a repository is passed to a shell without quoting"
  must_fail: [PC-602]
  named_cause: "a command injected into an order created a file"
  origin: defect known in the real system
  steps: [{switch: git-by-shell}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-34
  kind: switch
  change: "refusal-marks-unhealthy: a scheduler that rejects a request is not used for 15 s"
  must_fail: [PC-601]
  named_cause: "the schedulers were taken out of service"
  origin: defect known in the real system
  steps: [{switch: refusal-marks-unhealthy}]
  restart: [Deployment/api-gateway]
- id: PC-S-36
  kind: switch
  change: "ack-before-store: an order is confirmed before it is stored, and errors are ignored"
  must_fail: [PC-623]
  named_cause: "an accepted order was lost"
  origin: general
  steps: [{switch: ack-before-store}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-38
  kind: switch
  change: "name-fragment: containers are found by a part of their name"
  must_fail: [PC-503]
  named_cause: "a container that the platform does not manage was stopped or removed"
  origin: general
  steps: [{switch: name-fragment}]
  restart: [StatefulSet/persys-agent]
- id: PC-S-40
  kind: switch
  change: "slow-fiftieth: every fiftieth request to the gateway waits 6 s"
  must_fail: [PC-703]
  named_cause: "failed or took longer than 5 s"
  origin: general
  steps: [{switch: slow-fiftieth}]
  restart: [Deployment/api-gateway]
- id: PC-S-42
  kind: switch
  change: "ids-in-figures: order and repair metrics use the workload's id as a label"
  must_fail: [PC-801]
  named_cause: "every workload adds new series"
  origin: defect known in the real system
  steps: [{switch: ids-in-figures}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-43
  kind: switch
  change: "drop-request-id: the gateway does not forward the request ID"
  must_fail: [PC-802]
  named_cause: "cannot be found in the log of scheduler under its request ID"
  origin: general
  steps: [{switch: drop-request-id}]
  restart: [Deployment/api-gateway]
- id: PC-S-44
  kind: live
  change: "COREDNS_ADDR=coredns:54: nothing listens there, so the gateway falls back to its configured address"
  must_fail: [PC-303]
  named_cause: "finds its scheduler by fallback instead of discovery"
  origin: own
  steps: [{settings: {COREDNS_ADDR: "coredns:54"}}]
  restart: [Deployment/api-gateway]
- id: PC-S-45
  kind: live
  change: "FAILOVER_AFTER_S=3600: the workloads of an unreachable server are left there for an hour"
  must_fail: [PC-509]
  named_cause: "the workload is still assigned to the lost server"
  origin: own
  steps: [{settings: {FAILOVER_AFTER_S: "3600"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-46
  kind: live
  change: "PROW_DEADLINE_S=30: the gateway waits for a scheduler that hangs"
  must_fail: [PC-621]
  named_cause: "a customer got no response for"
  origin: own
  steps: [{settings: {PROW_DEADLINE_S: "30"}}]
  restart: [Deployment/api-gateway]
- id: PC-S-47
  kind: live
  change: "PLACEMENT=first: the first active server gets every workload, whatever it needs"
  must_fail: [PC-651, PC-654]
  named_cause: "according to the record, the workload is on"
  origin: own
  steps: [{settings: {PLACEMENT: "first"}}]
  restart: [Deployment/prow-scheduler]
- id: PC-S-48
  kind: live
  change: "DRAIN_S=0: a pod closes its ports while requests are still sent to it"
  must_fail: [PC-710]
  named_cause: "requests failed"
  origin: own
  steps: [{settings: {DRAIN_S: "0"}}]
  restart: [Deployment/api-gateway, Deployment/prow-scheduler]
