# The cloud on Docker Compose.
# Start it with `HOLDFAST_PLATFORM=compose holdfast up --system persys-cloud`, which builds the images, generates the
# credentials, and writes the files that are named here. holdfast_lab/compose/files.py says where they come from.

x-program: &program
  extends: {file: common.yaml, service: program}
  image: localhost/holdfast/persys-cloud:1
  env_file: [persys-cloud-settings.env]

# A server: an agent and its container engine. The tests find it by its host name, so its container has that name too.
x-server: &server
  image: localhost/holdfast/persys-cloud:1
  pull_policy: never
  restart: unless-stopped
  labels: {holdfast.dev/faults: allowed}
  privileged: true                 # for the container engine
  user: root
  entrypoint: [/usr/bin/tini, -g, --, bash, -c]
  command:
    - |
      TMPDIR=/var/tmp GOMAXPROCS=1 GOGC=400 engine-start &
      POD_IP=$$(hostname -i) setpriv --reuid=10001 --regid=10001 --clear-groups service-start persys_cloud.agent &
      wait -n
  env_file: [persys-cloud-settings.env, agent-hmac.env]
  tmpfs: ["/run:exec", "/run/podman", "/run/service:uid=10001"]
  volumes: [/var/lib/persys-engine]   # overlay layers cannot be stored on the container's own overlay
  mem_limit: 1g
  healthcheck: {test: [CMD, service-health, "8080"], interval: 3s, timeout: 5s, retries: 2, start_period: 90s}

x-test-credentials: &test-credentials
  extends: {file: common.yaml, service: test-credentials}

services:
  etcd:
    extends: {file: common.yaml, service: confined}
    image: localhost/holdfast/etcd:1
    command:
      - etcd
      - --data-dir=/var/lib/etcd/data
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://127.0.0.1:2379   # unused: clients are configured with the service's name
      - --auto-compaction-mode=periodic
      - --auto-compaction-retention=1h   # holdfast reads the history of records
      - --log-level=warn
    environment: {GOMAXPROCS: "1"}
    volumes: ["etcd-data:/var/lib/etcd"]
    mem_limit: 384m
    healthcheck: {test: [CMD, curl, --fail, --silent, "http://127.0.0.1:2379/health"], interval: 5s, start_period: 60s}

  coredns:
    extends: {file: common.yaml, service: confined}
    image: localhost/holdfast/coredns:1
    command: [-conf, /etc/coredns/Corefile]
    environment: {GOMAXPROCS: "1", ETCD_ENDPOINTS: "etcd:2379"}
    volumes: ["./coredns:/etc/coredns:ro"]
    mem_limit: 128m
    healthcheck: {test: [CMD, curl, --fail, --silent, "http://127.0.0.1:8181/ready"], interval: 5s, start_period: 60s}

  api-gateway:
    <<: *program
    # No Service maps the port 53 to CoreDNS's own. `environment` would hide a sabotage of this setting.
    entrypoint: [/usr/bin/tini, --, bash, -c]
    command: ["COREDNS_ADDR=$${COREDNS_ADDR/%:53/:1053} exec service-start persys_cloud.gateway"]
    deploy: {replicas: 2}
    env_file: [persys-cloud-settings.env, gateway-jwt.env, github-oauth.env]
    volumes:
      - ./persys-ca/ca.crt:/etc/persys/ca.crt:ro
      - ./api-gateway-tls/tls.crt:/etc/persys/tls.crt:ro
      - ./api-gateway-tls/tls.key:/etc/persys/tls.key:ro
    healthcheck: {test: [CMD, service-health, "8585"]}

  prow-scheduler:
    <<: *program
    entrypoint: [/usr/bin/tini, --, bash, -c]
    command: ["POD_IP=$$(hostname -i) exec service-start persys_cloud.scheduler"]
    deploy: {replicas: 2}
    env_file: [persys-cloud-settings.env, agent-hmac.env]
    volumes:
      - ./persys-ca/ca.crt:/etc/persys/ca.crt:ro
      - ./prow-scheduler-tls/tls.crt:/etc/persys/tls.crt:ro
      - ./prow-scheduler-tls/tls.key:/etc/persys/tls.key:ro
    healthcheck: {test: [CMD, service-health, "8084"]}

  persys-agent-0: {<<: *server, hostname: persys-agent-0, container_name: persys-agent-0}
  persys-agent-1: {<<: *server, hostname: persys-agent-1, container_name: persys-agent-1}

  github-stub:
    <<: *program
    command: [persys_cloud.github]
    env_file: [persys-cloud-settings.env, github-oauth.env]
    healthcheck: {test: [CMD, service-health, "8090"]}

  persys-ca: {<<: *test-credentials, env_file: [persys-ca.env]}
  customer-tls: {<<: *test-credentials, env_file: [customer-tls.env]}
  operator-tls: {<<: *test-credentials, env_file: [operator-tls.env]}
  expired-tls: {<<: *test-credentials, env_file: [expired-tls.env]}
  server-only-tls: {<<: *test-credentials, env_file: [server-only-tls.env]}

volumes:
  etcd-data:

# Where the profile differs from profile.yaml.
x-profile:
  workloads:
    agent:
      service: [persys-agent-0, persys-agent-1]
      stateless: "/run holds only the engine's sockets and locks, and the schedulers fill an empty server again"
  own: {agent_secret: prow-scheduler/AGENT_SECRET, token_key: api-gateway/JWT_KEY, dns_port: 1053}
