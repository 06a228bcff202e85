# What `holdfast discover` knows about particular images, charts and operators. These hints only shape a first profile,
# and never decide a verdict. Strings are regular expressions. In a list, the first match wins.

any:
  # Programs that may be named after a store or listen on its port, but are not one.
  helpers: exporter|bouncer|pgpool|pgcat|odyssey|proxy|predixy|admin|backup|backrest|insight|commander|postgrest
  # Words in the kind or API group of a store's custom resource, beside the keys of the installed stores.
  store_operators: [mariadb, maxscale, innodb, percona, strimzi, valkey, dragonfly, stackgres, kubedb]
  # Images that manage a store, with or without an operator.
  store_tools: percona-orchestrator|.*cruise-control|drain-cleaner
  # Commands of a pod that has the image of a store only for its client programs.
  clients: \b(sleep\s+(inf|\d{4})|tail\s+-f\s+/dev/null)
  # Labels that a controller sets at run time, and their values.
  role_labels: (?i).*role|ismaster|rollouts-pod-template-hash|redis_setup_type
  primary: master|primary|true
  replica: replica|slave|standby|secondary
  # Names of Services, ports and HAProxy's sections that lead to replicas, and to the primary.
  for_reads: (.*-)?(r|ro|repl|read|reads|readers?|read-?only|replicas?|slaves?|standbys?)(-pooler|-(pg)?bouncer|-(ha)?proxy)?
  for_writes: primary|master|leader|writ|\brw\b
  # HAProxy's checks that a replica passes: Patroni's pages, and Redis's INFO.
  checks_for_replicas: '(httpchk|http-check send).*/(replica|read-only|standby|a?sync|quorum|health|liveness|readiness)|expect\s+r?string\s+role:slave'
  # HAProxy's checks that can tell the primary from a replica.
  checks_for_role: 'httpchk|role:|send-binary|external-check|agent-check|use-server'
  # The text that precedes a pooler's upstream host.
  upstream: '^(?:PG|POSTGRES(?:QL)?_|DB_|DATABASES?_|REDIS_)HOST=|\bhost='
  # Generic TCP proxies.
  proxies: {HAProxy: haproxy, Envoy: envoy, socat: socat}
  # Variables that mark a workload as a replica of another: Bitnami, sclorg.
  replication_mode: .*REPLICATION_MODE
  # Labels that the workloads of one release share.
  release_labels: app\.kubernetes\.io/instance|release|app|cluster-name|.*/cluster

# Stores outside the cluster. Each technology has the keys from `title` to `client_passwords`.
outside:
  other_ports: [26379]  # in addition to those in `other_stores`: a Sentinel is not a store
  # Names of variables and keys whose values are never read.
  secrets: (?i)pass(word|wd|\b|_)|pwd|secret|token|auth(\b|_)|_key\b
  # Names of variables and Services that mention a store, but are not one.
  others: (?i)memcache|sentinel|exporter|admin|metrics|insight|commander|postgrest
  # Keys beside a host whose values name the technology.
  engines: [engine, adapter, driver, connection, type, client, dialect, vendor]
  # Found in a host: the reader endpoints of Aurora and ElastiCache, and ElastiCache in Cluster mode.
  readers: \.cluster-ro-|^replica\.|-ro\.
  sharded: (^|\.)clustercfg\.
  for_reads: (?i)(^|[_-])(ro|read|reader|read_?only|replicas?|slave|standby)([_-]|$)
  # DNS labels that are too generic to name a store after.
  roles: master|primary|replica|clustercfg
  # The end of the name of a variable that holds an address.
  addresses: (?i)(url|uri|dsn|host(name)?|addr(ess)?|server|endpoint|broker|conn(ection)?(_?string)?)(e?s)?$
  # Words in such a name -> the sections of a profile that may have the store. The first match wins.
  address_words:
    '(?i)postg(res|is)|pgsql|(?<![a-z])pg': [postgres]
    '(?i)mysql|mariadb': [mysql]
    '(?i)mongo': [mongodb]
    '(?i)redis|valkey': [redis]
    '(?i)rabbit|amqp': [rabbitmq]
    '(?i)kafka': [kafka]
    '(?i)cache': [redis]
    '(?i)database|datasource|(?<![a-z])(db|sql|jdbc)': [postgres, mysql, mongodb]

web:
  # Names of ports that do not serve pages to customers.
  no_pages: metric|prom|stats|monitor|telemetry|admin|mgmt|management|health|debug|pprof|probe|webhook|grpc|h2c
  pages: http|web|www|^ui$
  usual_ports: [80, 3000, 8000, 8080]
  # Names of workloads and ports.
  websockets: 'web-?sockets?|(^|[- /])wss?( |$)'
  # These are matched against "<image name> <container name>". First, programs that only forward requests.
  proxies: '^(haproxy|envoy|traefik|varnish|kong|apisix|krakend|anubis|pomerium|\S+-proxy)\s'
  # Programs that may forward requests, or serve files.
  servers: '(^|\s|-)(nginx(-unprivileged)?|openresty|caddy|httpd)(\s|$)'
  # Containers beside a web server that are not the application.
  sidecars: exporter|metrics|reload|sync|sidecar|agent|fluent|promtail|filebeat|vector|logs?\b|logrotate|cron|certbot|busybox|worker|redis|valkey|memcached
  # Programs that applications report to, outside of customers' requests.
  telemetry: otel|opentelemetry|jaeger|zipkin|tempo\b|loki|alloy|statsd|pushgateway|apm-server

compose:
  # Images that a Compose file has for its developers.
  tools: 'exporter|adminer|(pg|phpmy)admin|insight|commander|mongo-express|kafka-ui|kafdrop|mail(hog|pit|dev|catcher)|grafana|cadvisor|portainer|watchtower|autoheal|dozzle|backup'
  # Names of services that run the website's image, but serve no pages.
  schedulers: '(?<![a-z])(cron|beat|scheduler|queue)(?![a-z])'

workers:
  # Job queue -> the pattern of its worker's command.
  commands:
    Celery: 'celery\b(.|\\\n)*(?<!-A)(?<!--app)\sworker(?![\w.:-])'  # `-A worker` names the application
    RQ: '\brq\s*worker'
    Dramatiq: '\b(run)?dramatiq\b'
    Huey: 'huey_consumer|run_huey'
    Django Q: '\bqcluster\b'
    Sidekiq: '\bsidekiq(swarm)?(?![\w.-])'
    Resque: 'resque:work|resque-pool'
    GoodJob: 'good_job\s+start'
    Solid Queue: 'solid_queue:start|bin/jobs\b'
    Delayed Job: 'jobs:work\b'
    Laravel: 'artisan\s+(queue:(work|listen)|horizon)'
    Symfony Messenger: 'messenger:consume'
    background jobs: '\b(background|job|task|queue)s?[-_](worker|processor|runner)\b'
  # A workload is a worker if its name, image, container or command matches `names`, but not `others`.
  names: '(?<![a-z])(?<!--)(workers?|consumers?|sidekiq|celery(worker)?)(?![a-z])'
  others: 'beat|flower|scheduler|exporter|cron|gunicorn|uvicorn|nginx'

# Unsupported stores and brokers, by image name and port, so that they are not mistaken for websites.
other_stores:
  etcd: {image: etcd, ports: [2379]}
  an AMQP broker: {image: lavinmq|qpid.*, ports: [5672]}
  Redpanda or the like: {image: redpanda, ports: [9092]}
  NATS: {image: 'nats(-streaming)?', ports: [4222]}
  Pulsar: {image: 'pulsar(-all)?', ports: [6650]}
  ActiveMQ: {image: activemq.*, ports: [61616]}
  an MQTT broker: {image: '(eclipse-)?mosquitto|emqx|vernemq', ports: [1883]}
  MySQL or MariaDB: {image: 'mysql(-server)?|mariadb(-galera)?|percona-(server|xtradb-cluster)', ports: [3306]}
  MongoDB: {image: 'mongo(db)?(-sharded|-community-server)?', ports: [27017]}
  Elasticsearch or OpenSearch: {image: elasticsearch|opensearch, ports: [9300]}
  Solr: {image: solr, ports: [8983]}
  Cassandra: {image: 'cassandra|scylla(db)?', ports: [9042]}
  ClickHouse: {image: 'clickhouse(-server|-keeper)?'}
  CockroachDB: {image: cockroach, ports: [26257]}
  SQL Server: {image: mssql.*, ports: [1433]}
  Neo4j: {image: neo4j, ports: [7687]}
  CouchDB: {image: couchdb, ports: [5984]}
  InfluxDB: {image: influxdb, ports: [8086]}
  ZooKeeper: {image: '(cp-)?zookeeper', ports: [2181]}
  Memcached: {image: memcached, ports: [11211]}
  MinIO: {image: minio}
  SeaweedFS: {image: seaweedfs}
  Vault: {image: vault|openbao}
  Consul: {image: consul}
  Prometheus: {image: prometheus|victoria-metrics|vmstorage}
  a vector database: {image: qdrant|weaviate|milvus|chroma}

# The patterns for servers in the cluster are in stores/postgres/hints.py.
postgres:
  title: PostgreSQL
  port: 5432
  words: (?i)postg(res|is)|pgsql|(?<![a-z])pg(host|(?![a-z]))
  domains: \.postgres\.database\.azure\.com$|\.neon\.tech$|\.db\.postgresbridge\.com$|^db\..*\.supabase\.co$
  schemes: postgres(ql)?|postgis|pgsql|psql
  tls_schemes: ""
  password_alone: false  # whether a single word before the @ of a URL is the password
  dsn_keys: [dbname, sslmode]
  foreign_dsn: 'mysql:'  # the prefix of another technology's DSN that has the same keys
  client_passwords: ['PGPASSWORD', '(.*_)?(POSTGRES(QL)?|PG)_PASS(WORD)?', '(.*_)?(DB|DATABASE|DATASOURCE)_PASS(WORD)?']
  poolers: {PgBouncer: bouncer, Pgpool: pgpool, PgCat: pgcat|pgdog, Odyssey: odyssey, Stolon's proxy: stolon-proxy}
  # HAProxy's checks of a member, and names of a proxy's port.
  checks: 'pgsql-check|(httpchk|http-check send).*/(primary|master|leader|read-write)\b'
  port_names: (tcp-)?(postgres(ql)?|pgsql|psql|pg)(-.*)?

# The patterns for servers in the cluster are in stores/redis/hints.py.
redis:
  title: Redis
  port: 6379
  words: (?i)redis|valkey
  domains: \.redis\.cache\.windows\.net$|\.redis\.azure\.net$|\.(redislabs|redis-cloud)\.com$
  schemes: (redis|valkey)s?
  tls_schemes: (redis|valkey)s
  password_alone: true
  dsn_keys: []
  client_passwords: ['(.*_)?(REDIS|VALKEY)_(PASS(WORD)?|AUTH(_TOKEN)?)']
  poolers: {Predixy: predixy, a proxy: redis-proxy|sentinel-proxy}
  checks: redis-check|role:master
  port_names: (tcp-)?(redis|valkey)(-.*)?

# Only for external MySQL. The patterns for MySQL in the cluster are in stores/mysql/discovery.py.
mysql:
  title: MySQL
  port: 3306
  words: (?i)mysql|mariadb
  domains: \.(mysql|mariadb)\.database\.azure\.com$
  schemes: mysql2?|mariadb
  tls_schemes: ""
  password_alone: false
  dsn_keys: [dbname]
  foreign_dsn: (?!mysql:)
  client_passwords: ['MYSQL_PWD', '(.*_)?(MYSQL|MARIADB)_PASS(WORD)?', '(.*_)?(DB|DATABASE|DATASOURCE)_PASS(WORD)?']
  port_names: (tcp-)?(mysql|mariadb)(-.*)?
