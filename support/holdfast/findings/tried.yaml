# The fixes that have been tried: applied as printed, with the scenario passing afterwards and the data intact.
# Only these are printed ready to paste. See docs/fixes.md.
#
# recipes:       values of `Change.recipe`. For an entry of discovery/charts.yaml, the finding's code.
# installations: kinds from discovery/installation_kind.py, or "<name in charts.yaml>, <kind of the workload>".
# test:          the test that applies them, below support/tests. Without a test:
# trial:         what was done and seen, and
# software:      the chart or operator and its version.
- recipes: [new-budget, prestop-pause, readiness-times, liveness-times, rolling-update, scale-up]
  installations: [application Deployment]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [postgres-unbounded-slot, session-commit]
  installations: [single postgres]
  test: acceptance/test_c_fixes.py::test_the_printed_fix_turns_it_green
- recipes: [postgres-writes-reach-replicas, postgres-async-replicas]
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
