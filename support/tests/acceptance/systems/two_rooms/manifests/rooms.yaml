apiVersion: v1
kind: Namespace
metadata: {name: set-by-kustomize}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {SABOTAGE: ""}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: hall}
spec:
  replicas: 2
  selector: {matchLabels: {room: hall}}
  template:
    metadata: {labels: {room: hall}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: hall
          image: localhost/holdfast/observer:1
          command: [tini, --, sleep, infinity]
          envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: keys}}]
          resources: {requests: {cpu: 5m, memory: 8Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cellar}
spec:
  replicas: 1
  serviceName: cellar
  selector: {matchLabels: {room: cellar}}
  template:
    metadata: {labels: {room: cellar}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {fsGroup: 10001}
      containers:
        - name: cellar
          image: localhost/holdfast/observer:1
          command: [tini, --, sleep, infinity]
          resources: {requests: {cpu: 5m, memory: 8Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 16Mi}}
