namespace: caches
kustomization: manifests
wait_for: [StatefulSet/redis, StatefulSet/redis-sentinel]
