# The path of a request: ingress -> nginx proxy -> application.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: jewelry-shop-ingress
  annotations:
    # A failed connection is retried at another nginx pod, which is safe because nothing was sent yet.
    projectcontour.io/retry-on: connect-failure
    projectcontour.io/num-retries: "2"
    traefik.ingress.kubernetes.io/router.middlewares: retry-on-connect-failure@file
spec:
  rules:
    - host: jewelry-shop.local     # SHOP_HOST of app-config
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: nginx-service, port: {number: 80}}}
---
apiVersion: v1
kind: Service
metadata:
  name: nginx-service
spec:
  selector: {app: jewelry-shop, component: nginx}
  ports: [{name: http, port: 80, targetPort: 8080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nginx-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: jewelry-shop, component: nginx}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nginx
spec:
  replicas: 2
  progressDeadlineSeconds: 60
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: jewelry-shop, component: nginx}}
  template:
    metadata:
      labels: {app: jewelry-shop, component: nginx, tier: frontend, app.kubernetes.io/version: "1.22"}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: jewelry-shop, component: nginx}}
      volumes:
        - {name: run, emptyDir: {}}
        - {name: template, configMap: {name: nginx-config}}
      containers:
        - name: nginx
          image: localhost/holdfast/nginx:1
          ports: [{name: http, containerPort: 8080}]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: SHOP_HOST, valueFrom: {configMapKeyRef: {name: app-config, key: SHOP_HOST}}}
            - {name: APP_VERSION, valueFrom: {configMapKeyRef: {name: app-config, key: APP_VERSION}}}
          volumeMounts:
            - {name: run, mountPath: /run/nginx}
            - {name: template, mountPath: /etc/nginx-template, readOnly: true}
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}}   # lets the ingress drop this pod
          startupProbe:  # after a power cut, nginx has to wait for DNS, which comes back later
            httpGet: {path: /nginx-health, port: http}
            periodSeconds: 1
            failureThreshold: 90
          readinessProbe:
            httpGet: {path: /nginx-health, port: http}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /nginx-health, port: http}
            periodSeconds: 5
            timeoutSeconds: 1
            failureThreshold: 3
          resources:
            requests: {cpu: 20m, memory: 24Mi}
            limits: {cpu: 300m, memory: 48Mi}
