namespace: django
kustomization: manifests
wait_for: [StatefulSet/orders-db, StatefulSet/redis, Deployment/django, Deployment/worker]
switches:                          # the ConfigMap with the SABOTAGE setting, and the workloads that read it at startup
  configmap: django-switches
  read_by: [Deployment/django, Deployment/worker]
