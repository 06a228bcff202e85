# Added to the default settings, these keep every promise.
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    synchronous_mode: true
    # Two of the four members share a node. If they were the primary and its only synchronous replica, no member could
    # take over.
    synchronous_node_count: 2
    postgresql:
      parameters: {wal_sender_timeout: 5s, wal_receiver_timeout: 5s, wal_receiver_status_interval: 1s, wal_retrieve_retry_interval: 1s}
postgresql:
  # pg_rewind sometimes fails. A member that was partitioned would then stay on its own timeline forever.
  remove_data_directory_on_rewind_failure: true
