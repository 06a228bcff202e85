"""budapp, the public API for accounts, projects, API keys and workflows."""
