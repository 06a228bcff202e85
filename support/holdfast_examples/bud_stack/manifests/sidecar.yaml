# Adds Dapr to the application and the cluster service as an ordinary container, without its operator or injector.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # ignored: the patch's target selects the Deployments
spec:
  template:
    metadata:
      annotations: {kubectl.kubernetes.io/default-container: service}
    spec:
      containers:
        - name: service
        - name: daprd
          image: localhost/holdfast/dapr:1
          imagePullPolicy: IfNotPresent
          args:
            - --app-id=$(APP_ID)
            - --app-port=$(APP_PORT)
            - --dapr-listen-addresses=127.0.0.1
            - --dapr-internal-grpc-listen-address=127.0.0.1
            - --dapr-public-port=3501             # serves health and metadata, and nothing else
            - --dapr-block-shutdown-duration=3s   # as long as the service keeps serving after SIGTERM
            - --enable-metrics=false
            - --log-as-json
            - --resources-path=/etc/dapr
            - --config=/etc/dapr/config.yaml
          env:
            - {name: APP_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app.kubernetes.io/name']"}}}
            # Empty for a service that only publishes.
            - {name: APP_PORT, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['bud.dev/messages-port']"}}}
            - {name: DAPR_HOST_IP, value: 127.0.0.1}
            - {name: GOMAXPROCS, value: "1"}      # it mostly waits
            - {name: STATE_KEY_PREFIX, valueFrom: {configMapKeyRef: {name: bud-settings, key: STATE_KEY_PREFIX}}}
            - {name: REDIS_HOST, valueFrom: {configMapKeyRef: {name: bud-settings, key: REDIS_HOST}}}
            - {name: REDIS_ADDRESS, value: "$(REDIS_HOST):6379"}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: bud-redis, key: REDIS_PASSWORD}}}
            - {name: APP_API_TOKEN, valueFrom: {secretKeyRef: {name: bud-app-api-token, key: APP_API_TOKEN}}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          readinessProbe: {httpGet: {path: /v1.0/healthz/outbound, port: 3501}, periodSeconds: 2, timeoutSeconds: 2}
          resources:
            requests: {cpu: 10m, memory: 48Mi}
            limits: {memory: 256Mi}
          volumeMounts: [{name: dapr, mountPath: /etc/dapr, readOnly: true}]
      volumes: [{name: dapr, configMap: {name: bud-dapr}}]
