"""Any other manager of a PostgreSQL, known by SQL alone."""
