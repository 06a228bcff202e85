# Where charts and operators keep the settings that findings name: by the finding's code, what to add to the values of
# a chart or to the spec of an operator's object. The first entry that fits counts.
# Values are printed only if findings/tried.yaml lists the code for "<name>, <kind of the workload>". Otherwise the
# advice names only their keys.
# `chart`: its name in the label helm.sh/chart. `owner`: the kind that owns the workload. `component`: the label
# app.kubernetes.io/component. `sign`: a pattern in the container's image, variables, command or files.
- name: Bitnami redis chart
  chart: redis
  sign: (?i)bitnami
  component: master
  values:
    data-not-on-volume: &bitnami_master {master: {persistence: {enabled: true}}}
    redis-aof-not-on-volume: *bitnami_master
    no-disruption-budget: {master: {pdb: {create: true, maxUnavailable: 1}}}
- name: Bitnami redis chart
  chart: redis
  sign: (?i)bitnami
  values:
    redis-no-aof: {commonConfiguration: "appendonly yes\n"}
    redis-writes-without-replica:
      master: {configuration: "min-replicas-to-write 1\nmin-replicas-max-lag 10\n"}
      replica: {configuration: "min-replicas-to-write 1\nmin-replicas-max-lag 10\n"}
    slow-failover: {sentinel: {downAfterMilliseconds: 5000}}
    data-not-on-volume: &bitnami_replica {replica: {persistence: {enabled: true}}}
    redis-aof-not-on-volume: *bitnami_replica
    no-disruption-budget: {replica: {pdb: {create: true, maxUnavailable: 1}}}
    pods-on-one-node: {replica: {podAntiAffinityPreset: hard}}
- name: Bitnami postgresql chart
  chart: postgresql
  sign: (?i)bitnami
  values:
    data-not-on-volume: &bitnami_primary {primary: {persistence: {enabled: true}}}
    postgres-not-on-volume: *bitnami_primary
    postgres-async-replicas: {replication: {synchronousCommit: "on", numSynchronousReplicas: 1}}
- name: valkey chart
  chart: valkey   # valkey-io/valkey-helm
  sign: /data/conf/valkey\.conf
  values:
    redis-no-aof: {valkeyConfig: "appendonly yes\n"}
    redis-writes-without-replica: {replica: {minReplicasToWrite: 1, minReplicasMaxLag: 10}}
    slow-failover: {replica: {sentinel: {downAfterMilliseconds: 5000}}}
    # A rolling update would run two servers on one volume.
    data-not-on-volume: &valkey {dataStorage: {enabled: true, requestedSize: 5Gi}, deploymentStrategy: Recreate}
    redis-aof-not-on-volume: *valkey
    no-readiness-probe: {readinessProbe: {enabled: true}}
    no-disruption-budget: {podDisruptionBudget: {enabled: true, maxUnavailable: 1}}
- name: redis-ha chart
  chart: redis-ha
  values:
    redis-no-aof: {redis: {config: {appendonly: "yes"}}}
    redis-writes-without-replica: {redis: {config: {min-replicas-to-write: 1, min-replicas-max-lag: 10}}}
    slow-failover: {sentinel: {config: {down-after-milliseconds: 5000}}}
    slow-proxy-check: {haproxy: {checkInterval: 1s, checkFall: 2}}
    no-disruption-budget: {podDisruptionBudget: {maxUnavailable: 1}}
- name: operator of RedisFailover
  owner: RedisFailover   # spotahome. It applies `customConfig` by CONFIG SET, after a server has started.
  values:
    redis-writes-without-replica: {spec: {redis: {customConfig: [min-replicas-to-write 1, min-replicas-max-lag 10]}}}
    slow-failover: {spec: {sentinel: {customConfig: [down-after-milliseconds 5000]}}}
- name: Bitnami rabbitmq chart
  chart: rabbitmq
  sign: (?i)bitnami
  values:
    rabbitmq-ordered-start: {podManagementPolicy: Parallel}
    rabbitmq-partition-handling: {clustering: {partitionHandling: pause_minority}}
    data-not-on-volume: {persistence: {enabled: true}}
    no-disruption-budget: {pdb: {create: true, maxUnavailable: 1}}
    pods-on-one-node: {podAntiAffinityPreset: hard}
- name: CloudPirates rabbitmq chart
  chart: rabbitmq   # CloudPirates
  sign: RABBITMQ_DEFAULT_PASS=
  values:
    rabbitmq-ordered-start: {podManagementPolicy: Parallel}
    rabbitmq-partition-handling: {config: {extraConfiguration: "cluster_partition_handling = pause_minority\n"}}
    rabbitmq-no-peer-discovery: {peerDiscoveryK8sPlugin: {enabled: true}}
    data-not-on-volume: {persistence: {enabled: true}}
    no-disruption-budget: {pdb: {create: true}}   # its schema refuses a number; the default is 1
- name: operator of RabbitmqCluster
  owner: RabbitmqCluster
  values:
    rabbitmq-partition-handling: {spec: {rabbitmq: {additionalConfig: "cluster_partition_handling = pause_minority\n"}}}
- name: Bitnami kafka chart
  chart: kafka
  sign: (?i)bitnami
  component: broker
  values:
    data-not-on-volume: {broker: {persistence: {enabled: true}}}
    no-disruption-budget: {broker: {pdb: {create: true, maxUnavailable: 1}}}
    pods-on-one-node: {broker: {podAntiAffinityPreset: hard}}
- name: Bitnami kafka chart
  chart: kafka
  sign: (?i)bitnami
  values:
    kafka-topic-defaults:
      overrideConfiguration: {default.replication.factor: 3, unclean.leader.election.enable: false}
    data-not-on-volume: {controller: {persistence: {enabled: true}}}
    no-disruption-budget: {controller: {pdb: {create: true, maxUnavailable: 1}}}
    pods-on-one-node: {controller: {podAntiAffinityPreset: hard}}
- name: CloudPirates kafka chart
  chart: kafka   # CloudPirates
  sign: NODE_ID_OFFSET=
  values:
    kafka-topic-defaults:
      kafkaConfig: {defaultReplicationFactor: 3, extraConfig: [unclean.leader.election.enable=false]}
    data-not-on-volume: {persistence: {enabled: true}}
- name: operator of Kafka
  owner: Kafka   # Strimzi
  values:
    kafka-topic-defaults:
      spec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2, unclean.leader.election.enable: false}}}
- name: Bitnami mariadb-galera chart
  chart: mariadb-galera
  sign: (?i)bitnami
  values:
    mysql-commits-not-flushed: &flushed {extraFlags: --innodb-flush-log-at-trx-commit=1 --sync-binlog=1}
    mysql-binlog-not-flushed: *flushed
    data-not-on-volume: &persistent {persistence: {enabled: true}}
    no-disruption-budget: &bitnami_budget {pdb: {create: true, maxUnavailable: 1}}
    pods-on-one-node: &bitnami_spread {podAntiAffinityPreset: hard}
- name: Bitnami mariadb chart
  chart: mariadb
  sign: (?i)bitnami
  values: &bitnami_mysql
    mysql-commits-not-flushed: &both_flushed
      primary: {extraFlags: --innodb-flush-log-at-trx-commit=1 --sync-binlog=1}
      secondary: {extraFlags: --innodb-flush-log-at-trx-commit=1 --sync-binlog=1}
    mysql-binlog-not-flushed: *both_flushed
    data-not-on-volume: {primary: {persistence: {enabled: true}}, secondary: {persistence: {enabled: true}}}
- name: Bitnami mysql chart
  chart: mysql
  sign: (?i)bitnami
  values: *bitnami_mysql
- name: CloudPirates mariadb chart
  chart: mariadb   # CloudPirates-io/helm-charts, with Galera
  sign: galera-entrypoint\.sh
  values:
    mysql-commits-not-flushed: {galera: {innodb: {flushLogAtTrxCommit: 1}}}
    data-not-on-volume: *persistent
- name: operator of MariaDB
  owner: MariaDB   # mariadb-operator
  values:
    mysql-commits-not-flushed: {spec: {myCnf: "[mariadb]\ninnodb_flush_log_at_trx_commit=1\n"}}
    mysql-async-replicas: {spec: {replication: {semiSyncEnabled: true}}}
    mysql-semi-sync-after-commit: {spec: {replication: {semiSyncWaitPoint: AfterSync}}}
- name: operator of MariaDB
  owner: MariaDB
  sign: MARIADB_REPL_ENABLED
  values:
    mysql-binlog-not-flushed: {spec: {replication: {syncBinlog: 1}}}
- name: operator of PerconaXtraDBCluster
  owner: PerconaXtraDBCluster
  values:
    mysql-commits-not-flushed: &percona_flushed
      spec: {pxc: {configuration: "[mysqld]\ninnodb_flush_log_at_trx_commit=1\nsync_binlog=1\n"}}
    mysql-binlog-not-flushed: *percona_flushed
- name: Bitnami mongodb chart
  chart: mongodb
  sign: (?i)bitnami
  values:
    data-not-on-volume: *persistent
    no-disruption-budget: *bitnami_budget
    pods-on-one-node: *bitnami_spread
- name: CloudPirates mongodb chart
  chart: mongodb   # CloudPirates-io/helm-charts
  sign: extra-init\.sh
  values:
    data-not-on-volume: *persistent
- name: operator of MongoDBCommunity
  owner: MongoDBCommunity
  values:
    mongodb-writes-need-every-member: &no_arbiter {spec: {members: 3, arbiters: 0}}
    mongodb-no-election: *no_arbiter
