# CoreDNS runs on every node and serves only that node's pods, so losing another node does not affect DNS. With shared
# replicas, queries to a lost one time out until Kubernetes removes its endpoint. That blocks clients that resolve names
# in their event loop, such as Sentinel, which once took 135 s to elect a new Redis master.
apiVersion: v1
kind: ServiceAccount
metadata: {name: coredns, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: holdfast:coredns}
rules:
  - {apiGroups: [""], resources: [services, namespaces], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: holdfast:coredns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast:coredns}
subjects: [{kind: ServiceAccount, name: coredns, namespace: kube-system}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data:
  # The second block resolves the servers outside the cluster (see outside.py).
  # The third responds to all other queries immediately, because forwarding would time out after 6 s.
  Corefile: |
    cluster.local in-addr.arpa ip6.arpa {
        errors
        health {
            lameduck 2s
        }
        ready
        loadbalance
        kubernetes cluster.local in-addr.arpa ip6.arpa {
            ttl 5
        }
    }
    outside.test {
        hosts /etc/outside/hosts {
            ttl 5
            reload 1s
            no_reverse
        }
    }
    . {
        template ANY ANY {
            rcode NXDOMAIN
        }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: coredns, namespace: kube-system, labels: {k8s-app: kube-dns}}
spec:
  selector: {matchLabels: {k8s-app: kube-dns}}
  template:
    metadata: {labels: {k8s-app: kube-dns}}
    spec:
      priorityClassName: system-cluster-critical
      serviceAccountName: coredns
      dnsPolicy: Default
      tolerations: [{operator: Exists, effect: NoSchedule}]
      containers:
        - name: coredns
          image: localhost/holdfast/coredns:1
          imagePullPolicy: Never
          args: [-conf, /etc/coredns/Corefile]
          ports: [{containerPort: 53, protocol: UDP, name: dns}, {containerPort: 53, protocol: TCP, name: dns-tcp}]
          env: [{name: GOMAXPROCS, value: "1"}]  # see node/init.sh
          # The same request as in kubeadm. It sets the CPU share on a busy node, and Sentinel blocks while it waits for
          # DNS.
          resources: {requests: {cpu: 100m, memory: 40Mi}, limits: {memory: 170Mi}}
          readinessProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 2}
          livenessProbe: {httpGet: {path: /health, port: 8080}, periodSeconds: 10, timeoutSeconds: 5}
          volumeMounts: [{name: config, mountPath: /etc/coredns}, {name: outside, mountPath: /etc/outside, readOnly: true}]
      volumes:
        - {name: config, configMap: {name: coredns}}
        - {name: outside, hostPath: {path: /etc/kubernetes/outside, type: DirectoryOrCreate}}
---
apiVersion: v1
kind: Service
metadata: {name: kube-dns, namespace: kube-system, labels: {k8s-app: kube-dns}}
spec:
  clusterIP: 198.19.128.10
  internalTrafficPolicy: Local
  selector: {k8s-app: kube-dns}
  ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]
