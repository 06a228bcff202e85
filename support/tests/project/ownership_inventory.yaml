# Every statement and call that deletes or overwrites, by file. test_ownership_inventory.py compares it with the source.
# Calls of kube/owned.py check the mark themselves, and need no entry. Each entry has one or more of these proofs:
#
#   mark         a label, comment or value is read from the object first
#   random name  the running scenario drew the name for an object of its own
#   fault        the failure that a disruptive scenario injects, or its revert
#   dry run      the server stores nothing
#   caller       a client function, whose callers have the proof
#   own place    inside something that holdfast has created
#   advice       a printed command
#   harmless     it only looks destructive

holdfast/checks/quota/quota.py:
  operations: .delete, delete
  random name: the pod that it has just tried to create
  harmless: the title of that clean-up starts with "delete"
holdfast/journeys/drafting/openapi/drafts.py:
  operations: ._link_read_and_delete
  harmless: edits a draft in memory
holdfast/journeys/drafting/recording/drafts.py:
  operations: ._link_read_and_delete
  harmless: edits a draft in memory
holdfast/checks/victims.py:
  operations: .delete_everything
  fault: deletes every pod of the profile
holdfast/journeys/signing_in.py:
  operations: .delete
  harmless: reads a field of that name
holdfast/clusters/fault_log.py:
  operations: .patch
  mark: fault_log.entries checks the ConfigMap
holdfast/faults/base.py:
  operations: .apply, .patch
  fault: reverts it as its record says
holdfast/faults/changes.py:
  operations: .apply, .patch, .patch, .patch
  fault: injects, rehearses or reverts it
holdfast/faults/crashes/ephemeral.py:
  operations: .patch
  fault: injects, rehearses or reverts it
holdfast/faults/crashes/sigkill.py:
  operations: ._kill_and_delete, .delete, .delete, .delete
  fault: injects, rehearses or reverts it
holdfast/faults/drain.py:
  operations: .evict, .evict, .patch, .patch, .patch
  fault: injects, rehearses or reverts it
holdfast/faults/halt.py:
  operations: .apply, .apply, .delete, .delete
  mark: the label of the load generator's Jobs, in holdfast's namespace
  fault: reverts it as its record says
holdfast/faults/history.py:
  operations: .patch
  mark: fault_log.entries checks the ConfigMap
holdfast/faults/intents.py:
  operations: .delete, .delete, .delete, .patch, .patch, .patch
  fault: reverts it as its record says
  mark: intents are created by the run or found by their label, and a copy's objects have the copy's label
holdfast/platforms/compose/faults/lifecycle.py:
  operations: .apply
  fault: starts the containers that it has stopped
holdfast/platforms/compose/faults/records.py:
  operations: .apply
  fault: reverts it as its record says
  mark: records are listed by their labels, and the name of each volume has the random name of its lease
holdfast/platforms/compose/faults/session.py:
  operations: .apply
  fault: starts the containers that have exited since the first one
holdfast/scenario/injection/disturbances.py:
  operations: .drop, .drop, .drop
  fault: builds the one that drops packets
holdfast/faults/janitor.py:
  operations: delete
  harmless: a verb in a Role
holdfast/faults/janitor_agent/api.py:
  operations: DELETE
  caller: the client of the API server
holdfast/faults/janitor_agent/polling.py:
  operations: .delete, .delete_job
  mark: Leases and Jobs are listed by their labels
holdfast/faults/janitor_agent/removing.py:
  operations: .delete
  mark: the label holdfast.dev/copy
holdfast/faults/janitor_agent/reverting.py:
  operations: .delete, .delete, .delete, .delete, .delete, .delete_job, .patch
  fault: reverts it as its record says
  mark: intents are listed by their label, and janitor.lend has checked the Role
holdfast/faults/janitor_tolerations.py:
  operations: .patch
  mark: the workload was listed by its label, or checked by OwnWorkload.installing
holdfast/faults/lease.py:
  operations: .delete, .patch, .patch
  mark: the Lease that the run has created, or those with its label
holdfast/faults/node_agent/job.py:
  operations: .delete
  fault: ends it by deleting its Job
holdfast/faults/node_agent/program/agent.py:
  operations: drop
  fault: injects, rehearses or reverts it
holdfast/faults/pods.py:
  operations: .delete, .delete, .evict, .evict, .evict
  fault: injects, rehearses or reverts it
holdfast/faults/policies.py:
  operations: .patch
  dry run: its own ingress rules
holdfast/faults/releases.py:
  operations: .apply, .delete
  fault: only a ReplicaSet that is new and has the fault's template
holdfast/faults/volumes.py:
  operations: rm, rm
  fault: its precheck refuses a volume that already has such files
holdfast/journeys/drafting/openapi/records.py:
  operations: delete
  harmless: reads a field of that name
holdfast/kube/client.py:
  operations: DELETE, apply, delete
  caller: the client of the API server
holdfast/kube/owned.py:
  operations: .apply, .delete, .patch
  mark: ownership.owns_object
  dry run: the empty patch
holdfast/observer/in_cluster.py:
  operations: delete
  advice: selects the observer's pods by their label
holdfast/observer/instances.py:
  operations: .patch, .patch
  mark: the workload was listed by its label, or checked by OwnWorkload.installing
holdfast/observer/leftovers.py:
  operations: .patch, .patch
  mark: Note checks the ConfigMap, and only entries in holdfast's format are removed
holdfast/observer/load.py:
  operations: .delete, .delete
  random name: the Job and the Secret of this load
holdfast/observer/presence.py:
  operations: .patch, .patch, .patch, .patch, .patch
  mark: Presence checks the ConfigMap
holdfast/observer/probe_pods.py:
  operations: .delete, .delete, .delete, .delete
  random name: the scenario's own objects
  mark: the label on the namespaces of killed runs
holdfast/observer/workload.py:
  operations: .drop, .patch
  mark: OwnWorkload.installing checks the workload
  harmless: Presence.drop
holdfast/profiles/website.py:
  operations: delete
  mark: journeys/removal.py removes a record by its id, or by the key that its write has returned
holdfast/programs/go_build.py:
  operations: .patch
  harmless: reads a field of that name
holdfast/report/old_runs.py:
  operations: .delete_outcome_files
  mark: the folder has the file that `new_run_dir` wrote, and only files with holdfast's names go
holdfast/report/listener.py:
  operations: .drop_test
  harmless: changes only the report
holdfast/facts/redaction.py:
  operations: .apply
  harmless: changes only the report
holdfast/runner/in_cluster/job.py:
  operations: .delete
  own place: the Job that this run has created, and its pods
holdfast/commands/test/in_cluster.py:
  operations: .delete
  own place: the Job that this run has created, and its pods
holdfast/runner/rbac.py:
  operations: .evict
  harmless: reads a field of that name
holdfast/commands/uninstall/stuck_namespace.py:
  operations: .delete
  mark: pods that are listed by their label
holdfast/commands/uninstall/team_objects.py:
  operations: .delete, .delete, .delete, .delete, .delete, .delete, .delete_all, .delete_all, .delete_all, delete
  mark: Removal.delete checks each object
  advice: names a checked object, or selects by the label
holdfast/commands/uninstall/removal.py:
  operations: .delete, .delete, delete, delete
  mark: Removal.delete checks each object
  advice: names a checked object, or selects by the label
holdfast/commands/uninstall/shared.py:
  operations: .delete, .delete, .delete_all
  mark: Removal.delete checks each object
  advice: names a checked object, or selects by the label
holdfast/commands/uninstall/workloads.py:
  operations: .delete, .delete
  mark: Removal.delete checks each object
  advice: names a checked object, or selects by the label
holdfast/stores/kafka/queries.py:
  operations: .DeleteGroupsRequest, .DeleteTopicsRequest
  caller: store.py
holdfast/stores/kafka/store.py:
  operations: remove_groups, remove_topics
  random name: the scenario's own
  mark: ownership.owns_container for those of other runs
holdfast/stores/mongodb/queries.py:
  operations: drop
  caller: store.py
holdfast/stores/mongodb/store.py:
  operations: drop
  random name: the scenario's own
  mark: ownership.owns_container for those of other runs
holdfast/stores/mysql/queries.py:
  operations: DROP TABLE
  mark: the table's comment
holdfast/stores/mysql/table.py:
  operations: drop, drop
  mark: the table's comment
holdfast/stores/postgres/managers/cnpg/switchover.py:
  operations: .patch
  fault: injects, rehearses or reverts it
holdfast/stores/postgres/restore/methods/pg_dump/server.sh:
  operations: rm
  own place: the volume of the restored copy
holdfast/stores/postgres/restore/methods/pgbackrest/restore.sh:
  operations: rm
  own place: the volume of the restored copy
holdfast/stores/postgres/table.py:
  operations: DELETE FROM, DELETE FROM, DELETE FROM, DROP SCHEMA, DROP TABLE
  mark: the conditions of postgres/ownership.py, or the scenario's ledger in the row
holdfast/stores/rabbitmq/queries.py:
  operations: .delete, .queue_delete
  caller: store.py
holdfast/stores/rabbitmq/store.py:
  operations: delete, delete
  random name: the scenario's own queue
  mark: the dead-letter routing key for those of other runs
holdfast/stores/redis/cluster.py:
  operations: .delete, SET
  random name: the scenario's ledger, or keys.unused_name
holdfast/stores/redis/durability.py:
  operations: SET
  random name: the scenario's ledger, or keys.unused_name
holdfast/stores/redis/keys.py:
  operations: DEL, SET
  mark: the value, for keys of other runs
  caller: for the scenario's own
holdfast/stores/redis/kind.py:
  operations: SET
  random name: the scenario's ledger, or keys.unused_name
holdfast/stores/redis/memory.py:
  operations: SET
  random name: the scenario's ledger, or keys.unused_name
holdfast/stores/redis/external.py:
  operations: .delete, SET
  random name: the scenario's ledger, or keys.unused_name
holdfast/stores/redis/probe.py:
  operations: SET
  random name: the scenario's ledger, or keys.unused_name
holdfast_examples/bud_stack/binding/accounts/authorization.py:
  operations: DELETE, DELETE, DELETE, DELETE
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/accounts/sessions.py:
  operations: DELETE, DELETE
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/customers.py:
  operations: DELETE
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/flush.py:
  operations: FLUSHALL, SET
  fault: empties the cache
holdfast_examples/bud_stack/binding/health.py:
  operations: GETDEL, SET
  random name: the key that it has just written
holdfast_examples/bud_stack/binding/leftovers.py:
  operations: DELETE, DELETE, DELETE, DELETE, DELETE
  mark: a run id and a scenario's random part in a field of the record
holdfast_examples/bud_stack/binding/questions/invalid_inferences.py:
  operations: DELETE, UPDATE
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/victims.py:
  operations: .delete_workload
  own place: the scenario's temporary namespace
holdfast_examples/bud_stack/binding/words.py:
  operations: .delete_account
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/work/operating.py:
  operations: DELETE
  random name: records that the scenario has created
holdfast_examples/bud_stack/binding/work/targets.py:
  operations: .delete
  own place: the scenario's temporary namespace
holdfast_examples/bud_stack/binding/work/disruptions.py:
  operations: .delete
  own place: the scenario's temporary namespace
holdfast_examples/bud_stack/binding/work/verification.py:
  operations: .delete
  own place: the scenario's temporary namespace
holdfast_examples/hello_dd/binding/api.py:
  operations: PUT, PUT
  caller: the client of the system
holdfast_examples/jewelry_shop/binding/api.py:
  operations: PUT
  caller: the client of the system
holdfast_examples/jewelry_shop/binding/leftovers.py:
  operations: .delete
  mark: a run id and a scenario's random part in a field of the record
holdfast_examples/jewelry_shop/binding/shops.py:
  operations: DELETE
  random name: records that the scenario has created
holdfast_examples/jewelry_shop/binding/tenants/isolation.py:
  operations: SET
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/access/decoys.py:
  operations: .delete
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/cloud.py:
  operations: .delete, .delete, .delete, .delete_volume, DELETE
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/engines.py:
  operations: DELETE, DELETE
  caller: the client of the system
holdfast_examples/persys_cloud/binding/operating/leaks.py:
  operations: .delete, .delete, DELETE
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/operating/performance.py:
  operations: DELETE, DELETE, PUT
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/records.py:
  operations: kv/deleterange, kv/put
  caller: the client of the system
holdfast_examples/persys_cloud/binding/victims.py:
  operations: .delete
  fault: the leader's entry, which the scheduler writes again
holdfast_examples/persys_cloud/binding/workloads/container_repairs.py:
  operations: .delete
  random name: records that the scenario has created
holdfast_examples/persys_cloud/binding/workloads/ordering.py:
  operations: DELETE, DELETE, PUT, PUT
  random name: records that the scenario has created, and a newly drawn id that no workload has
holdfast_examples/svetu/binding/api.py:
  operations: DELETE, PUT
  caller: the client of the system
holdfast_lab/delivery.py:
  operations: .apply, apply, delete, delete, delete, delete
  own place: an example in the lab's cluster, whose namespace holdfast_lab/ownership.py checks
holdfast_lab/deployed.py:
  operations: delete
  own place: an example in the lab's cluster, whose namespace holdfast_lab/ownership.py checks
holdfast_lab/docker/addons.py:
  operations: apply
  own place: the lab's cluster, whose container ids were recorded at its creation
holdfast_lab/docker/images.py:
  operations: rm
  own place: a layer of the image that is being built
holdfast_lab/docker/provider.py:
  operations: .delete, rm
  own place: the lab's cluster, whose container ids were recorded at its creation
  advice: names the command that deletes a cluster of the same name
holdfast_lab/prove.py:
  operations: .apply
  own place: an example in the lab's cluster, whose namespace holdfast_lab/ownership.py checks
holdfast_lab/sabotage.py:
  operations: delete, delete
  own place: an example in the lab's cluster, whose namespace holdfast_lab/ownership.py checks
plugins/etcd/holdfast_etcd/probe.py:
  operations: kv/put
  random name: below the scenario's ledger
plugins/etcd/holdfast_etcd/store.py:
  operations: lease/revoke
  mark: the lease that the scenario was granted
