-- Roles and the database itself, the same for both sides. Run once, on an empty server, by `postgres-alone`; the tables are
-- made by the program that owns them.
\getenv database DATABASE
\getenv owner OWNER
\getenv app_password app-password
\getenv sync_password sync-password
\getenv auditor_password auditor-password
CREATE ROLE :"owner" LOGIN PASSWORD :'app_password';
CREATE ROLE sync LOGIN PASSWORD :'sync_password' IN ROLE pg_read_all_data, pg_write_all_data;
CREATE ROLE auditor LOGIN PASSWORD :'auditor_password' IN ROLE pg_read_all_data, pg_monitor;
CREATE DATABASE :"database" OWNER :"owner";
