# Overrides safe.yml, which assumes four members.
bootstrap:
  dcs:
    synchronous_node_count: 1
    synchronous_mode_strict: true   # acknowledge no write without a replica
    primary_start_timeout: 0        # fail over immediately when the primary crashes
