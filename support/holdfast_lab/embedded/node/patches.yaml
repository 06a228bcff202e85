# The control plane for a small machine. The stock requests (650m together) would fill a whole node of ours; for the
# settings of Go see init.sh. No liveness checks: on an overloaded machine they end the API server again and again, and
# each start is more load.
kube-apiserver+strategic.yaml:
  spec:
    containers:
      - name: kube-apiserver
        resources: {requests: {cpu: 100m}}
        <<: &all
          env: [{name: GOMAXPROCS, value: "1"}, {name: GOGC, value: "200"}]
          livenessProbe: null
        readinessProbe: {periodSeconds: 3}  # stock: 1, and each look asks etcd
kube-controller-manager+strategic.yaml:
  spec: {containers: [{name: kube-controller-manager, resources: {requests: {cpu: 20m}}, <<: *all}]}
kube-scheduler+strategic.yaml:
  spec: {containers: [{name: kube-scheduler, resources: {requests: {cpu: 20m}}, <<: *all}]}
etcd+strategic.yaml:
  spec:
    containers:
      - name: etcd
        resources: {requests: {cpu: 50m, memory: 100Mi}}
        <<: *all
        # etcd 3.4 has no /readyz.
        readinessProbe: {httpGet: {path: /health}, periodSeconds: 3}
        startupProbe: {httpGet: {path: /health}}
