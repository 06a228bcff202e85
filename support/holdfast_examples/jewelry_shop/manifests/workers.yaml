# Two Celery workers and one scheduler. Their probes check the age of a heartbeat file that their main loop touches.
# Each probe starts a process, which can take seconds on a busy node even if the worker is healthy.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: celery-worker-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: jewelry-shop, component: celery-worker}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: celery-worker
spec:
  replicas: 2
  progressDeadlineSeconds: 60
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: jewelry-shop, component: celery-worker}}
  template:
    metadata:
      labels: {app: jewelry-shop, component: celery-worker, app.kubernetes.io/version: 1.0.0}
    spec:
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: jewelry-shop, component: celery-worker}}
      containers:
        - name: celery-worker
          image: localhost/holdfast/shop:1
          args: [celery-worker]
          startupProbe:
            exec: {command: [test, -e, /run/shop/tick]}
            periodSeconds: 2
            failureThreshold: 45
          readinessProbe:
            exec: {command: [tick-fresh, "30"]}
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 2
          livenessProbe:
            exec: {command: [tick-fresh, "30"]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 2
            terminationGracePeriodSeconds: 5
          resources:
            requests: {cpu: 50m, memory: 192Mi}
            limits: {cpu: "1", memory: 320Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: celery-beat
spec:
  replicas: 1
  strategy: {type: Recreate}       # with two schedulers, every periodic task would run twice
  selector: {matchLabels: {app: jewelry-shop, component: celery-beat}}
  template:
    metadata:
      labels: {app: jewelry-shop, component: celery-beat, app.kubernetes.io/version: 1.0.0}
    spec:
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      terminationGracePeriodSeconds: 5
      containers:
        - name: celery-beat
          image: localhost/holdfast/shop:1
          args: [celery-beat]
          startupProbe:
            exec: {command: [test, -e, /run/shop/tick]}
            periodSeconds: 2
            failureThreshold: 45
          readinessProbe:
            exec: {command: [tick-fresh, "30"]}
            periodSeconds: 5
            timeoutSeconds: 4
          livenessProbe:
            exec: {command: [tick-fresh, "30"]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            requests: {cpu: 20m, memory: 80Mi}
            limits: {cpu: 300m, memory: 128Mi}
