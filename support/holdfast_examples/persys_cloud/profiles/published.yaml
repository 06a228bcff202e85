# A profile for the published Persys Cloud, without the example's additions. Copy it and fill in your names.
# The example's README.md says which scenarios are skipped. Turn on each key of `own` that your cloud supports.
promises: [persys-cloud]
cluster: {namespace: persys-cloud}
workloads:
  gateway: {deployment: api-gateway, replicas: {at_least: 1}, service: api-gateway, port: 8585, health: /metrics}
  scheduler: {deployment: prow-scheduler, replicas: {at_least: 2}, service: prow-scheduler, port: 8084, health: /metrics}
  agent:
    statefulset: persys-agent
    replicas: {at_least: 2}
    container: service
    service: persys-agent
    port: 8080
    health: /metrics
  database: {statefulset: etcd, service: etcd, port: 2379, health: /health}
  DNS server: {deployment: coredns, service: coredns, port: 8181, health: /ready}
web:
  cloud: {url: "https://api-gateway:8551", page: /workloads, workloads: [gateway]}
own:   # the keys that this file does not name are off by default
  scheduler: https://prow-scheduler:8085
  authority: persys-ca/ca.crt
  customer_certificate: customer-tls
  operator_certificate: operator-tls
  expired_certificate: expired-tls
  server_certificate: server-only-tls
  engine: engine                        # the container beside each agent that reaches its Docker; it needs curl
  engine_socket: /var/run/docker.sock
  repository: http://github-stub:8090/git/test/holdfast-test-app.git   # replace it by your own; see the README
  several_schedulers: true              # the team's document tests several of each
  several_servers: true
  example_servers: false
  answer_fields: false
  workload_routes: false
  status_pages: false
  leader: false
  repositories: false
  cloud_telemetry: false
