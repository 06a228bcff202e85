# Beside the usual settings: with these every promise is kept.
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    synchronous_mode: true
    # Two of four members share a machine. Were they the leader and its only synchronous copy, nobody could take over.
    synchronous_node_count: 2
    postgresql:
      parameters: {wal_sender_timeout: 5s, wal_receiver_timeout: 5s, wal_receiver_status_interval: 1s, wal_retrieve_retry_interval: 1s}
postgresql:
  # pg_rewind fails at times. A member that was cut off would then stay on its own timeline for ever.
  remove_data_directory_on_rewind_failure: true
