"""A team's own client as traffic: a command from the profile's `clients`, in place of a journey's requests."""
