# Proxies the calls from the gateway and the worker to the stock and price services.
apiVersion: v1
kind: ConfigMap
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
data:
  ROUTES: |
    inventory http 8001 inventory-service:8001
    pricing http 8002 pricing-service:8002
---
apiVersion: v1
kind: Service
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
spec:
  selector: {app: fault-proxy}
  ports:
    - {name: inventory, port: 8001}
    - {name: pricing, port: 8002}
    - {name: pages, port: 8404}
    - {name: control, port: 9999}
