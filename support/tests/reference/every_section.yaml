# Valid parts of profiles that together have every section. test_profile_keys.py tries each listed key in them.
# A key that works only together with another one is written out here.
promises: []
cluster: {namespace: shop, times: {}}
workloads:
  plain: {deployment: a, replicas: {at_least: 2}, volume: {claim: a, size: 1Gi, path: /a}}
  scaled: {deployment: a, autoscaler: {name: a, min: 1, max: 2, cpu_percent: 50}}
web:
  short: {url: "https://a", write: {path: /a, body: {text: "{id}"}, read: "/a/{id}"}}
  scripted: {url: "https://a", client: own}
  long:
    url: https://a
    workloads: [plain]
    uses: [scaled]
    actions:
      a: {post: /a, json: {text: "{id}"}, confirmed_by: b, undone_by: c}
      b: {get: /a, expect: {contains: "{id}"}}
      c: {delete: "/a/{id}"}
      d: {post: /a, files: {image: [{name: a, text: a}, {path: a.png}]}, keep: {order: {cookie: a}}}
      e: {post: /a, graphql: "query($id: ID) { a(id: $id) }", variables: {id: 1}}
      f: {get: /a, expect: {json: {$.a: 1}}, keep: {order: {json: $.id}}}
      g: {post: /a}
      h: {steps: [f]}
    journey: {again: a}
    background: {workers: [scaled], job: a, running: b}
postgres:
  patroni:
    statefulset: a
    account: &account {secret: a/b, user: a, database: a}
    patroni: {}
    tls: &tls {certificate: a/b, key: a/c}
    backup: {cronjob: a}
    restore: {namespace: b, rto_s: 1, rpo_s: 1, pg_dump: {cronjob: a}}
  cnpg:
    cnpg: {cluster: a}
    account: *account
    restore:
      namespace: b
      rto_s: 1
      rpo_s: 1
      cnpg: {archive: [{cidr: 192.0.2.0/24}], api_server: [{cidr: 192.0.2.1/32}]}
  other:
    statefulset: a
    account: *account
    failover_by: {name: a}
    restore:
      namespace: b
      rto_s: 1
      rpo_s: 1
      pgbackrest:
        stanza: a
        options: {repo1-type: s3, repo1-s3-endpoint: s3.example, repo1-s3-bucket: a}
        secrets: {repo1-cipher-pass: a/b}
        networks: [192.0.2.0/24]
  outside:
    external: &external {host: db.example}
    fail_over: [a]
    account: *account
    tls: {}
    restore:
      namespace: b
      rto_s: 1
      rpo_s: 1
      manifest: {file: a.yaml, server: {app: a}, custom_kinds: [a.example/v1/copies]}
redis:
  sentinel: {statefulset: a, service: a, tls: *tls, sentinel: {statefulset: b, tls: *tls}}
  cluster: {statefulset: a, cluster: {}}
  outside: {external: *external, fail_over: [a], tls: {}}
mysql:
  inside: {statefulset: a, replicas: 3, service: a, account: {secret: a/b}, tls: *tls}
  outside: {external: *external, fail_over: [a], account: {secret: a/b}, tls: {}}
mongodb:
  inside: {statefulset: a, account: {user: a, secret: a/b}, write_concern: {}, tls: *tls, arbiter: {statefulset: b}}
rabbitmq:
  inside: {statefulset: a, service: a, user: a, password: a/b, tls: *tls, management_tls: *tls}
kafka:
  inside: {statefulset: a, user: a, password: a/b, mechanism: SCRAM-SHA-256, tls: *tls, controllers: {statefulset: b}}
etcd:
  inside: {statefulset: a, service: a}
fault_proxy: {routes: {plain: 9000}}
traces: {url: "http://a"}
container_sizes: {max: {}, default: {}, default_request: {}}
configuration: {settings: {a: [b]}, secrets: {a: {b: [plain]}}}
commands: {deploy: [a]}
clients: {own: {run: [a]}}
limits: {PG-102: {words: {30 seconds: 60 seconds}, reason: slow disks}}
expected: {PG-102: {reason: slow disks, until: 2099-01-01}}
observer: {}
lacks: {}
allow:
  data_loss: {plain: only for tests}
  fail_over: {db.example: only for tests}
  test_data: {db.example: only for tests}
  faults_on: {shop/a: ours}
stop_when:
  page: {url: "https://a", user: a, password: a/b}
  query: {url: "https://a", query: up, above: 1000}
watch: {write_to: [patroni]}
existing_data:
  query: {query: SELECT id FROM orders, store: patroni, compare: count}
  action: {action: f, rows: $.a}
