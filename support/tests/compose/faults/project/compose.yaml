# Services with the settings that matter to a fault. Only those that must answer run a server.
x-idle: &idle
  image: python:3.15.1-trixie
  command: [sleep, infinity]
  init: true
  restart: unless-stopped
  labels: {holdfast.dev/faults: allowed}
x-server: &server
  <<: *idle
  init: false  # the server is PID 1
  ports: ["127.0.0.1::8000"]
  command:
    - python3
    - -Sc
    - |
      import signal, socket, sys
      signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("stopping in good order")))
      server = socket.create_server(("", 8000))
      while True:
          with server.accept()[0] as client:
              try:
                  client.sendall(b"hello")
              except OSError:
                  pass

services:
  web: *server
  db: {<<: *server, ports: ["127.0.0.1::8000", "198.18.128.1::8000"]}  # the test host's host.docker.internal
  fragile: {<<: *idle, restart: "no"}
  watched:
    <<: *idle
    healthcheck:  # as a liveness probe would, it kills a server that hangs
      test: [CMD-SHELL, 'for pid in $$(cat /proc/1/task/1/children); do grep -q "^State:.t" /proc/$$pid/status && kill -9 $$pid; done; true']
      interval: 3s
  unlabelled: {<<: *idle, labels: {}}
  hosted: {<<: *idle, network_mode: host}
  owner: *idle
  sharer: {<<: *idle, network_mode: "service:owner"}
  volatile: {<<: *idle, tmpfs: [/tmp, /srv/data]}
