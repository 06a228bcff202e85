apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: traefik
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: holdfast:gateway
rules:
  - {apiGroups: [""], resources: [namespaces], verbs: [get, list, watch]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [gatewayclasses, gatewayclasses/status], verbs: [get, list, watch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: holdfast:gateway
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast:gateway}
subjects: [{kind: ServiceAccount, name: traefik, namespace: default}]   # kustomize sets the real namespace
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: traefik
rules:
  - {apiGroups: [""], resources: [services, secrets, configmaps], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [gateway.networking.k8s.io], resources: ["*"], verbs: [get, list, watch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: traefik
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: default}]
---
apiVersion: v1
kind: Service
metadata:
  name: traefik
spec:
  selector: {app: traefik}
  ports: [{name: https, port: 443}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: traefik
spec:
  replicas: 1
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      serviceAccountName: traefik
      affinity:
        nodeAffinity:   # single-node faults never target this node
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      terminationGracePeriodSeconds: 2
      securityContext:
        runAsUser: 65534
        runAsGroup: 65534
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "443"}]
      containers:
        - name: traefik
          image: localhost/holdfast/traefik:1
          args:
            - --entrypoints.websecure.address=:443
            - --entrypoints.traefik.address=:9000
            - --ping=true
            - --providers.kubernetesgateway.namespaces=$(NAMESPACE)
            - --providers.kubernetesgateway.statusaddress.hostname=traefik.$(NAMESPACE)
            - --providers.providersthrottleduration=100ms
            - --serverstransport.forwardingtimeouts.dialtimeout=2s
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          ports: [{name: https, containerPort: 443}]
          readinessProbe: {httpGet: {path: /ping, port: 9000}, periodSeconds: 1}
          resources: {requests: {cpu: 10m, memory: 30Mi}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: traefik
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: public
spec:
  gatewayClassName: traefik
  listeners:
    - name: https
      protocol: HTTPS
      port: 443
      allowedRoutes: {namespaces: {from: Same}}
      tls: {mode: Terminate, certificateRefs: [{group: "", kind: Secret, name: site-tls}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: site
spec:
  parentRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]
  hostnames: [site.example.test]
  rules:
    - matches: [{path: {type: PathPrefix, value: /api/}}]
      backendRefs: [{group: "", kind: Service, name: api, port: 80, weight: 1}]
    - matches: [{path: {type: PathPrefix, value: /}}]
      backendRefs: [{group: "", kind: Service, name: portal, port: 80, weight: 1}]
