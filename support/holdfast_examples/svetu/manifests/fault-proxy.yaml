# The fault proxy sits between the monolith and the listings service when a scenario sets LISTINGS_GRPC_URL to it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
data:
  ROUTES: |
    listings grpc 50051 listings:50051
---
apiVersion: v1
kind: Service
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
spec:
  selector: {app: fault-proxy}
  ports:
    - {name: listings, port: 50051}
    - {name: pages, port: 8404}
    - {name: control, port: 9999}
