# How to recognise published charts and operators. A rule gives values for them by these ids, in `chart_values`.
# The first entry counts that fits the workload and for which the rule has values. Values are printed only if
# tried.yaml lists the rule's code for "<name>, <kind of the workload>". Otherwise the advice names only their keys.
#
# chart:     the chart's name in the label helm.sh/chart
# owner:     the kind of the object that owns the workload
# component: the label app.kubernetes.io/component
# sign:      a pattern in a container's image, variables, command or files
bitnami-redis-master:
  name: Bitnami redis chart
  chart: redis
  sign: (?i)bitnami
  component: master
bitnami-redis:
  name: Bitnami redis chart
  chart: redis
  sign: (?i)bitnami
bitnami-postgresql:
  name: Bitnami postgresql chart
  chart: postgresql
  sign: (?i)bitnami
valkey:  # valkey-io/valkey-helm
  name: valkey chart
  chart: valkey
  sign: /data/conf/valkey\.conf
redis-ha:
  name: redis-ha chart
  chart: redis-ha
spotahome-operator:  # It applies `customConfig` by CONFIG SET, after a server has started.
  name: operator of RedisFailover
  owner: RedisFailover
bitnami-rabbitmq:
  name: Bitnami rabbitmq chart
  chart: rabbitmq
  sign: (?i)bitnami
cloudpirates-rabbitmq:
  name: CloudPirates rabbitmq chart
  chart: rabbitmq
  sign: RABBITMQ_DEFAULT_PASS=
rabbitmq-operator:
  name: operator of RabbitmqCluster
  owner: RabbitmqCluster
bitnami-kafka-broker:
  name: Bitnami kafka chart
  chart: kafka
  sign: (?i)bitnami
  component: broker
bitnami-kafka:
  name: Bitnami kafka chart
  chart: kafka
  sign: (?i)bitnami
cloudpirates-kafka:
  name: CloudPirates kafka chart
  chart: kafka
  sign: NODE_ID_OFFSET=
strimzi:
  name: operator of Kafka
  owner: Kafka
bitnami-mariadb-galera:
  name: Bitnami mariadb-galera chart
  chart: mariadb-galera
  sign: (?i)bitnami
bitnami-mariadb:
  name: Bitnami mariadb chart
  chart: mariadb
  sign: (?i)bitnami
bitnami-mysql:
  name: Bitnami mysql chart
  chart: mysql
  sign: (?i)bitnami
cloudpirates-mariadb:  # with Galera
  name: CloudPirates mariadb chart
  chart: mariadb
  sign: galera-entrypoint\.sh
mariadb-operator:
  name: operator of MariaDB
  owner: MariaDB
mariadb-operator-replication:
  name: operator of MariaDB
  owner: MariaDB
  sign: MARIADB_REPL_ENABLED
percona-xtradb-operator:
  name: operator of PerconaXtraDBCluster
  owner: PerconaXtraDBCluster
bitnami-mongodb:
  name: Bitnami mongodb chart
  chart: mongodb
  sign: (?i)bitnami
cloudpirates-mongodb:
  name: CloudPirates mongodb chart
  chart: mongodb
  sign: extra-init\.sh
mongodb-community-operator:
  name: operator of MongoDBCommunity
  owner: MongoDBCommunity
