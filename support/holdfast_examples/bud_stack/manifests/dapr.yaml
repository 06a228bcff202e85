# The components and configuration of the Dapr sidecars.
apiVersion: v1
kind: ConfigMap
metadata:
  name: bud-dapr
  labels: {app: bud-stack}
data:
  messages.yaml: |
    apiVersion: dapr.io/v1alpha1
    kind: Component
    metadata: {name: messages}
    spec:
      type: pubsub.redis
      version: v1
      metadata:
        - {name: redisHost, envRef: REDIS_ADDRESS}
        - {name: redisPassword, envRef: REDIS_PASSWORD}
        - {name: consumerID, value: budapp}
        - {name: concurrency, value: "1"}            # so that steps are shown in their order
        - {name: maxLenApprox, value: "20000"}       # entries of a stream
        - {name: processingTimeout, value: 5s}       # after which an unacknowledged message is delivered again
        - {name: redeliverInterval, value: "2000"}   # milliseconds; "2s" would be silently ignored
  state.yaml: |
    apiVersion: dapr.io/v1alpha1
    kind: Component
    metadata: {name: state}
    spec:
      type: state.redis
      version: v1
      metadata:
        - {name: redisHost, envRef: REDIS_ADDRESS}
        - {name: redisPassword, envRef: REDIS_PASSWORD}
        - {name: keyPrefix, envRef: STATE_KEY_PREFIX}
  config.yaml: |
    apiVersion: dapr.io/v1alpha1
    kind: Configuration
    metadata: {name: sidecar}
    spec:
      nameResolution: {component: kubernetes}        # the default, mdns, multicasts to the whole network
