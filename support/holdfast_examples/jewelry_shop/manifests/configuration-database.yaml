# Patroni's two configuration files. Passwords and per-member values come from postgres-start and the environment.
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-config
data:
  patroni.yml: |
    # The local configuration of every member.
    scope: jewelry-shop-db
    restapi:
      listen: 0.0.0.0:8008
    kubernetes:
      # One atomic update then changes both the leader lock and the primary's address.
      use_endpoints: true
      scope_label: cluster-name
      labels: {application: spilo}
      role_label: spilo-role
      leader_label_value: master
      follower_label_value: replica
      ports: [{name: postgresql, port: 5432}]
    postgresql:
      listen: 0.0.0.0:5432
      data_dir: /var/lib/postgresql/data/pgroot
      bin_dir: /usr/lib/postgresql/15/bin
      pgpass: /run/postgresql/pgpass
      use_unix_socket: true
      # Clone again only if pg_rewind fails. Cloning after every divergence would hide the problem.
      remove_data_directory_on_rewind_failure: true
      remove_data_directory_on_diverged_timelines: false
      basebackup: [{checkpoint: fast}]
      parameters:
        unix_socket_directories: /run/postgresql
        external_pid_file: /run/postgresql/postmaster.pid
        password_encryption: scram-sha-256
        timezone: UTC
        log_timezone: UTC
        jit: "off"
      pg_hba:
        - local all postgres peer
        - host replication standby 0.0.0.0/0 scram-sha-256
        - host all all 0.0.0.0/0 scram-sha-256
    watchdog:
      mode: "off"                # pods have no watchdog device
  bootstrap.yml: |
    # The cluster's initial configuration. Later changes are made live (PATCH /config).
    bootstrap:
      dcs:
        ttl: 20                  # the smallest that Patroni 4.1 obeys
        loop_wait: 2
        retry_timeout: 8         # rule: loop_wait + 2 x retry_timeout <= ttl
        synchronous_mode: true
        synchronous_mode_strict: false
        synchronous_node_count: 1
        maximum_lag_on_failover: 1048576
        failsafe_mode: true      # a slow Kubernetes API does not demote a primary that all members can reach
        primary_start_timeout: 15
        postgresql:
          use_pg_rewind: true
          use_slots: true
          parameters:
            max_connections: 120
            shared_buffers: 32MB
            wal_level: replica
            hot_standby: "on"
            wal_log_hints: "on"
            wal_keep_size: 128MB
            max_wal_size: 256MB
            # A dead replica is dropped after this time, so commits stop waiting for it.
            wal_sender_timeout: 5s
            wal_receiver_timeout: 5s
            wal_receiver_status_interval: 1s
            wal_retrieve_retry_interval: 1s
            archive_mode: "on"
            archive_command: pgbackrest --stanza=shop archive-push %p
            archive_timeout: 30s # roughly how much data is lost if the whole database is
      # Small WAL segments: each archive_timeout, shutdown and promotion fills up or copies a whole one.
      initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums, {wal-segsize: "4"}]
