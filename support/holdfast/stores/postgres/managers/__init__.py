"""What fails a PostgreSQL over. Each module is one manager, named like its key in a profile."""
