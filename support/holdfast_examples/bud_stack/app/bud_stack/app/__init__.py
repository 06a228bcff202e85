"""budapp: accounts, projects, keys and workflows; what people talk to."""
