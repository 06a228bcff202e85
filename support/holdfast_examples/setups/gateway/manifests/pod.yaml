# The pod settings that all backends share.
- {op: add, path: /spec/template/spec/automountServiceAccountToken, value: false}
- {op: add, path: /spec/template/spec/terminationGracePeriodSeconds, value: 10}
- op: add
  path: /spec/template/spec/volumes
  value: [{name: settings, configMap: {name: nginx}}, {name: scratch, emptyDir: {}}]
- op: add
  path: /spec/template/spec/containers
  value:
    - name: nginx
      image: localhost/holdfast/gateway-backend:1
      args: [/usr/sbin/nginx, -c, /etc/site/nginx.conf, -e, stderr]
      ports: [{name: http, containerPort: 8080}, {name: health, containerPort: 9000}]
      volumeMounts: [{name: settings, mountPath: /etc/site, readOnly: true}, {name: scratch, mountPath: /var/lib/nginx}]
      lifecycle:
        preStop: {sleep: {seconds: 3}}   # time for the gateway to stop sending requests to this pod
      readinessProbe: {httpGet: {path: /healthz, port: health}, periodSeconds: 2, failureThreshold: 2}
      livenessProbe: {httpGet: {path: /healthz, port: health}, periodSeconds: 5, failureThreshold: 3}
      resources:
        requests: {cpu: 5m, memory: 16Mi}
        limits: {memory: 64Mi}
