\getenv password NOTES_PASSWORD
CREATE ROLE notes LOGIN PASSWORD :'password';
CREATE DATABASE notes OWNER notes;
GRANT pg_monitor TO notes; -- so that holdfast can read the server's settings
