# The ingress controller of the prebuilt route, on ports 80 and 443 of every node. It takes the namespace and the
# IngressClasses of the compiled route, so that the same profiles, Ingresses and NetworkPolicies work on both.
apiVersion: v1
kind: Namespace
metadata: {name: projectcontour}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: contour}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: public}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: projectcontour}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: holdfast:traefik}
rules:
  - {apiGroups: [""], resources: [services, secrets, nodes, configmaps], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: holdfast:traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast:traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: projectcontour}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: traefik, namespace: projectcontour}
data:
  # An Ingress can opt in to this, like Contour's `retry-on: connect-failure`. Traefik retries a request only if none of
  # it has been sent, so this is also safe for a POST.
  middlewares.yaml: |
    http:
      middlewares:
        retry-on-connect-failure:
          retry: {attempts: 3, retryNonIdempotentMethod: true}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: traefik, namespace: projectcontour, labels: {app: traefik}}
spec:
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      serviceAccountName: traefik
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      containers:
        - name: traefik
          image: localhost/holdfast/traefik:1
          imagePullPolicy: Never
          args:
            - --entrypoints.web.address=:8080
            - --entrypoints.websecure.address=:8443
            - --entrypoints.websecure.http.tls=true
            - --entrypoints.traefik.address=:9000
            - --entrypoints.web.asdefault=true
            - --entrypoints.websecure.asdefault=true
            - --ping=true
            - --providers.kubernetesingress=true
            - --providers.kubernetesingress.allowemptyservices=true # 503 without endpoints, not 404
            - --providers.file.filename=/etc/middlewares/middlewares.yaml
            - --providers.file.watch=false
            - --providers.providersthrottleduration=100ms # the default keeps routing to a deleted pod for 2 s
            # Contour's timeouts, so that an unresponsive pod has the same effect on both install routes.
            - --serverstransport.forwardingtimeouts.dialtimeout=2s
            - --serverstransport.forwardingtimeouts.responseheadertimeout=15s
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --accesslog.filters.statuscodes=500-599
          env: [{name: GOMAXPROCS, value: "1"}, {name: GOGC, value: "200"}] # see node/init.sh
          ports:
            - {name: http, containerPort: 8080, hostPort: 80}
            - {name: https, containerPort: 8443, hostPort: 443}
          securityContext: {runAsUser: 65534, runAsGroup: 65534, runAsNonRoot: true}
          # The request sets Traefik's CPU share on a busy node, and all customer traffic passes through it.
          resources: {requests: {cpu: 100m, memory: 30Mi}}
          readinessProbe: {httpGet: {path: /ping, port: 9000}, periodSeconds: 1}
          volumeMounts: [{name: middlewares, mountPath: /etc/middlewares, readOnly: true}]
      volumes: [{name: middlewares, configMap: {name: traefik}}]
