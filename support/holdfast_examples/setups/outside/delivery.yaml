namespace: outside
kustomization: manifests
wait_for: [Deployment/django]
outside:                           # containers outside the cluster, by the DNS name that pods use
  pages.outside.test:
    image: postgres
    addresses: [198.18.0.101, 198.18.0.102]
    command: [python3, /opt/outside/provider.py, postgres]
  sessions.outside.test:
    image: redis
    addresses: [198.18.0.103, 198.18.0.104]
    command: [python3, /opt/outside/provider.py, redis]
switches:
  configmap: django-switches
  read_by: [Deployment/django]
