\getenv password PGPASSWORD
CREATE ROLE holdfast LOGIN PASSWORD :'password' IN ROLE pg_monitor;
GRANT CREATE ON DATABASE postgres TO holdfast;
