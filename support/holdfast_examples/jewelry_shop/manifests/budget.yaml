# The namespace and its quota. "need" is the usage at maximum scale, with one surge pod per Deployment and the Job.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    name: jewelry-shop
    app: jewelry-shop
    environment: reference
    holdfast.dev/faults: allowed   # holdfast may inject faults here
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: jewelry-shop-quota
spec:
  hard:
    pods: "30"                     # need 24
    requests.cpu: 1200m            # need 1015m
    limits.cpu: "20"               # need 16.7
    requests.memory: 3200Mi        # need 2688Mi
    limits.memory: 6144Mi          # need 5152Mi
    persistentvolumeclaims: "12"   # need 10
    requests.storage: 5Gi          # need 4544Mi
    services: "16"                 # need 12
    configmaps: "12"               # need 6, one of them made by Kubernetes
    secrets: "10"                  # need 8
---
apiVersion: v1
kind: LimitRange
metadata:
  name: jewelry-shop-limits
spec:
  limits:
    - type: Container
      max: {cpu: "2", memory: 1Gi}
      default: {cpu: 200m, memory: 128Mi}
      defaultRequest: {cpu: 20m, memory: 32Mi}
