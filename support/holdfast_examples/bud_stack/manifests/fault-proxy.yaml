# The proxy that injects faults into calls to the four internal services.
apiVersion: v1
kind: ConfigMap
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
data:
  ROUTES: |
    budsim http 3002 budsim:3002
    budcluster http 3003 budcluster:3003
    budmodel http 3004 budmodel:3004
    budmetrics http 3005 budmetrics:3005
---
apiVersion: v1
kind: Service
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
spec:
  selector: {app: fault-proxy}
  ports:
    - {name: budsim, port: 3002}
    - {name: budcluster, port: 3003}
    - {name: budmodel, port: 3004}
    - {name: budmetrics, port: 3005}
    - {name: pages, port: 8404}
    - {name: control, port: 9999}
