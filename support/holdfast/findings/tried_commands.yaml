# Commands that stand inside a sentence, such as a remedy, and change something. A test fails for any that is not here.
#
# within:   the source files, by the start of their path below holdfast/.
# commands: how they begin.
# test:     the test that runs them, below support/tests.
# replayed: present if the test makes the same change by another client, and not by the printed text.
- within: stores/postgres/
  commands: [ALTER ROLE, GRANT pg_monitor, GRANT CONNECT, GRANT CREATE]
  test: stores/test_pasted_remedies.py::test_the_remedies_let_a_postgresql_account_in
- within: stores/postgres/
  commands: [CREATE DATABASE]
  test: stores/test_pasted_remedies.py::test_the_remedy_creates_a_missing_database
- within: stores/postgres/
  commands: [CREATE ROLE]
  test: acceptance/test_c_first_report.py::test_a_stranger_has_a_report_in_ten_minutes
- within: stores/postgres/rules.py
  commands: [ALTER TABLE ... SET LOGGED]
  test: stores/test_pasted_remedies.py::test_an_unlogged_table_survives_a_crash_after_its_fix
- within: stores/redis/
  commands: [ACL SETUSER]
  test: stores/test_pasted_remedies.py::test_the_remedies_let_a_redis_user_in
- within: stores/redis/rules.py
  commands: [CONFIG SET appendonly yes]
  test: stores/test_redis_findings.py::test_the_fix_for_a_missing_append_only_file_keeps_the_keys
- within: faults/guards.py
  commands: [kubectl label namespace]
  test: acceptance/test_c_first_report.py::test_a_stranger_has_a_report_in_ten_minutes
- within: ""
  commands: [kubectl uncordon, kubectl rollout resume]
  test: acceptance/test_c_website_fixes.py::test_remedies_of_refusals
- within: kube/policies.py
  commands: [kubectl apply]
  test: acceptance/test_c_website_fixes.py::test_remedies_of_refusals
- within: faults/copies/refusals.py
  commands: [kubectl create namespace, kubectl label namespace]
  test: acceptance/test_c_restore.py::test_a_drill_changes_no_live_row
  replayed: The namespace and its label come from a manifest.
- within: stores/mysql/client.py
  commands: [CREATE USER, GRANT]
  test: stores/test_mysql_replication.py::test_confirmed_rows_are_read_back_from_every_member
  replayed: The fixture creates the account with its own CREATE USER and GRANT.
- within: stores/mongodb/client.py
  commands: [db.getSiblingDB]
  test: stores/test_mongodb_servers.py::test_a_safe_set_has_one_primary_and_no_finding
  replayed: The fixture gives the roles through PyMongo.
- within: stores/rabbitmq/servers.py
  commands: [rabbitmqctl]
  test: stores/test_rabbitmq_servers.py::test_a_safe_cluster_has_no_finding_and_is_only_looked_at
  replayed: The fixture creates the user and its permissions through the management API.
