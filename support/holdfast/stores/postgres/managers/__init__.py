"""What fails a PostgreSQL over. Each folder is one manager, named like its key in a profile."""
