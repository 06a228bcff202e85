-- A role and a database for each stateful service, and two roles for holdfast. `postgres-alone` runs this once, on an
-- empty server. Each service creates its own tables.
\getenv budapp_password BUDAPP_PASSWORD
\getenv budcluster_password BUDCLUSTER_PASSWORD
\getenv budmetrics_password BUDMETRICS_PASSWORD
\getenv reader_password READER_PASSWORD
\getenv fault_password FAULT_PASSWORD
CREATE ROLE budapp LOGIN PASSWORD :'budapp_password';
CREATE ROLE budcluster LOGIN PASSWORD :'budcluster_password';
CREATE ROLE budmetrics LOGIN PASSWORD :'budmetrics_password';
CREATE ROLE acceptance_reader LOGIN PASSWORD :'reader_password' IN ROLE pg_read_all_data, pg_monitor;
CREATE ROLE acceptance_fault LOGIN PASSWORD :'fault_password';
CREATE DATABASE budapp OWNER budapp;
CREATE DATABASE budcluster OWNER budcluster;
CREATE DATABASE budmetrics OWNER budmetrics;
