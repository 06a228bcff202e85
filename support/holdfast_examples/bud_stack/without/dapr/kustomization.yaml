# The same platform without sidecars: the application and the cluster service talk to Redis themselves.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: ConfigMap, name: bud-dapr}
    patch: |
      $patch: delete
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: bud-dapr}
  - target: {kind: Deployment, name: budapp|budcluster}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: any}            # ignored: the patch's target selects the Deployments
      spec:
        template:
          metadata:
            annotations: {bud.dev/messages-port: null}
          spec:
            containers:
              - name: service
                env:
                  - {name: DAPR_URL, value: ""}
                  - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: bud-redis, key: REDIS_PASSWORD}}}
              - {name: daprd, $patch: delete}
            volumes:
              - {name: dapr, $patch: delete}
