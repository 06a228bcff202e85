-- Creates the roles and the database, in the same way for both backends. `postgres-alone` runs it once, on an empty
-- server. Each backend's migrations create its tables.
\getenv database DATABASE
\getenv owner OWNER
\getenv app_password app-password
\getenv sync_password sync-password
\getenv auditor_password auditor-password
CREATE ROLE :"owner" LOGIN PASSWORD :'app_password';
CREATE ROLE sync LOGIN PASSWORD :'sync_password' IN ROLE pg_read_all_data, pg_write_all_data;
CREATE ROLE auditor LOGIN PASSWORD :'auditor_password' IN ROLE pg_read_all_data, pg_monitor;
CREATE DATABASE :"database" OWNER :"owner";
