# The fixes that have been tried: applied as printed, with the scenario passing afterwards and the data intact.
# Only these are printed ready to paste. Any other advice is labelled as untested.
#
# recipes:       values of `Change.recipe`. For a rule's `chart_values`, its code.
# installations: kinds from discovery/installation_kind.py, or "<name in charts.yaml>, <kind of the workload>".
# test:          the test that applies them, below support/tests. Without a test:
# trial:         what was done and seen, and
# software:      the chart or operator and its version.
- recipes: [new-budget, prestop-pause, readiness-times, liveness-times, rolling-update, scale-up]
  installations: [application Deployment]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [readiness-without-dependency]
  installations: [application Deployment]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [postgres-unbounded-slot, session-commit]
  installations: [single postgres]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [postgres-writes-reach-replicas, postgres-async-replicas, patroni-no-failsafe]
  installations: [postgres with patroni]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [redis-no-aof-lasting]
  installations: [single redis]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [redis-writes-without-replica-lasting]
  installations: [redis with sentinel]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [session-commit]
  installations: [external postgres]
  test: stores/test_pasted_remedies.py::test_the_fix_for_a_role_of_an_external_postgresql
- recipes: [postgres-unlogged-tables-in-words]
  installations: [replicated postgres]
  test: stores/test_pasted_remedies.py::test_an_unlogged_table_survives_a_crash_after_its_fix
- recipes: [save-and-restore]
  installations: [single redis]
  test: discovery/test_one_round.py::test_the_printed_commands_carry_the_data_to_a_new_server
- recipes: [save-and-restore]
  installations: [single postgres]
  software: the chart postgres of groundhog2k/helm-charts 1a77f8fb
  trial: 5,000 rows were moved from an emptyDir to a claim, and had the same checksum afterwards.
- recipes: [redis-no-aof-live, redis-writes-without-replica-live]
  installations: [redis with sentinel]
  test: stores/test_pasted_settings.py::test_running_redis_servers_under_sentinel
- recipes: [postgres-early-commit, session-commit, postgres-unbounded-slot]
  installations: [replicated postgres]
  test: stores/test_pasted_settings.py::test_postgresql_with_a_replica_and_no_manager
# The command of redis-no-aof-lasting begins with that of redis-no-aof-live.
- recipes: [save-and-restore, redis-no-aof-live, redis-no-aof-lasting]
  installations: [single redis]
  test: acceptance/test_c_store_fixes.py::test_fixes_of_single_servers
- recipes: [save-and-restore, postgres-early-commit, session-commit, postgres-unbounded-slot]
  installations: [single postgres]
  test: acceptance/test_c_store_fixes.py::test_fixes_of_single_servers
- recipes: [profile-entry]   # changes only the profile
  installations: [any]
  test: acceptance/test_c_website_fixes.py::test_fixes_of_a_chart_from_helm_create
- recipes: [scale-up, readiness-page, readiness-times, liveness-times, prestop-pause]
  installations: [chart from helm create]
  test: acceptance/test_c_website_fixes.py::test_fixes_of_a_chart_from_helm_create
- recipes: [scale-up, autoscaler-minimum, new-budget, budget-of-one, readiness-page, readiness-times, liveness-times,
            grace-period, rolling-update, spread-over-nodes, spread-over-zones]
  installations: [application Deployment]
  test: acceptance/test_c_website_fixes.py::test_fixes_of_a_deployment
- recipes: [scale-up, new-budget, budget-of-one, slow-failover-live, redis-writes-without-replica-lasting]
  installations: [redis with sentinel]
  test: acceptance/test_c_store_fixes.py::test_fixes_under_sentinel
- recipes: [scale-up, resume, slow-failover, session-commit, postgres-early-commit, postgres-unbounded-slot,
            postgres-async-replicas, postgres-writes-reach-replicas]
  installations: [postgres with patroni]
  test: acceptance/test_c_store_fixes.py::test_fixes_under_patroni
- recipes: [redis-no-aof, redis-aof-not-on-volume, data-not-on-volume, no-readiness-probe, recreate-strategy]
  installations: ["valkey chart, Deployment"]
  software: valkey-io/valkey-helm 0.11.0 (dbcf6a6), with Valkey 9.1.0 in a locally built image, and Helm 4.2
  trial: >-
    From the default values, the save, the patch, the values and the restore were pasted in order. RD-108 then passed
    its check of the settings and its kill, and all 200 keys had their values.
