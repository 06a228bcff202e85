# After safe.yml, which is for four members.
bootstrap:
  dcs:
    synchronous_node_count: 1
    synchronous_mode_strict: true   # without a replica nothing is confirmed
    primary_start_timeout: 0        # a leader that has crashed is replaced, not waited for
