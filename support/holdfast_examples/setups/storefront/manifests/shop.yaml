apiVersion: v1
kind: Namespace
metadata:
  name: storefront
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: shop, namespace: storefront}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: shop}}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: storefront}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: storefront}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: shop
          image: localhost/holdfast/observer:1   # only for its Python
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 20m, memory: 20Mi}, limits: {memory: 128Mi}}
          args: [python3, /opt/shop/shop.py, "prices:80", "stock.inventory:80", "payments.outside.test:8080"]
          envFrom: [{configMapRef: {name: shop-switches}}]
          volumeMounts: [{name: code, mountPath: /opt/shop, readOnly: true}]
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2}
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 5, timeoutSeconds: 5}
      terminationGracePeriodSeconds: 10
      volumes: [{name: code, configMap: {name: shop}}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app: shop}}
